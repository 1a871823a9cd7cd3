#include "caf/raft/core/ledger/delivery.hpp"

#include "caf/raft/data/operation.hpp"

namespace caf::raft::core {

namespace {

void add_settled(settlement& to, const message_batch& batch,
                 const queued_message& x) {
  if (!to.rest)
    to.rest = {batch.channel, batch.route, x.position, {}};
  to.rest->last = x.position;
  ++to.count;
}

bytes command_of(std::byte place, const in_machine::notice& x) {
  auto result = encode_notice(x);
  result.insert(result.begin(), place);
  return result;
}

/// Ends the present range with a command for the sender.
void add_notice(settlement& to, uint8_t place, const in_machine::notice& x) {
  auto command = command_of(std::byte{place}, x);
  to.notices.push_back(
    encode_operation({op::notify{to.rest.value()}, command}));
  to.rest.reset();
}

} // namespace

bytes delivery_of(named_sender from, const message_batch& batch, size_t place,
                  bool refuses, uint64_t version) {
  auto& x = batch.messages[place];
  op::deliver what{batch.sender, x.position, {}};
  what.from = from;
  what.version = version;
  if (place > 0)
    what.previous = batch.messages[place - 1].position;
  if (refuses)
    what.mode = delivery_mode::refuse;
  else if (x.content.on_answer)
    what.mode = delivery_mode::apply_and_answer;
  return encode_operation({what, refuses ? bytes_view{} : x.content.command});
}

settlement settle_delivered(const message_batch& batch,
                            std::span<const receipt> receipts) {
  settlement result;
  for (auto& got : receipts) {
    if (got.kind == receipt::kind_t::not_yet)
      break;
    auto& message = batch.messages[result.count];
    auto& x = message.content;
    add_settled(result, batch, message);
    if (got.kind == receipt::kind_t::refused)
      add_notice(result, x.on_failure,
                 {batch.to, x.command, std::nullopt,
                  in_machine::delivery_failure::refused});
    else if (x.on_answer && got.kind == receipt::kind_t::answered)
      add_notice(result, *x.on_answer, {batch.to, x.command, got.answer});
    else if (x.on_answer)
      add_notice(result, *x.on_answer, {batch.to, x.command});
  }
  return result;
}

settlement settle_returned(const message_batch& batch,
                           in_machine::delivery_failure reason) {
  settlement result;
  for (auto& x : batch.messages) {
    add_settled(result, batch, x);
    result.rest.value().is_returned = 1;
    add_notice(result, x.content.on_failure,
               {batch.to, x.content.command, std::nullopt, reason});
  }
  return result;
}

bytes acknowledgment_of(std::span<const settled_range> ranges) {
  return encode_operation(
    {op::acknowledge{ranges.size()}, std::as_bytes(ranges)});
}

void fit_notice(bytes& payload, size_t max_size) {
  if (payload.size() <= max_size)
    return;
  auto whole = decode_operation(payload).value();
  op::notify what{std::get<op::notify>(whole.what).range, 1};
  auto place = whole.command[0];
  in_machine::notice x;
  decode_notice(whole.command.subspan(1), x);
  payload
    = encode_operation({what, command_of(place, {{}, {}, x.answer, x.reason})});
  if (payload.size() > max_size)
    payload = encode_operation({what, command_of(place, {.reason = x.reason})});
}

std::optional<bytes> whole_notice(const channels& sent,
                                  const settled_range& range,
                                  bytes_view shortened) {
  in_machine::notice result;
  auto i = sent.all().find(range.channel);
  if (i == sent.all().end() || shortened.empty()
      || !decode_notice(shortened.subspan(1), result))
    return std::nullopt;
  for (auto& x : i->second.messages)
    if (x.position == range.last) {
      result.receiver = i->second.to;
      result.command = x.content.command;
      return command_of(shortened[0], result);
    }
  return std::nullopt;
}

} // namespace caf::raft::core
