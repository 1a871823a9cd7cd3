#include "caf/raft/core/ledger/channels.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// The id of a channel is its number, followed by so many bits of its receiver's hash. So a
/// member that has opened its channels in another order does not confuse them.
constexpr auto receiver_bits = 24;

uint64_t number_of(channel_id x) {
  return x.value >> receiver_bits;
}

channel_id first_id_of(uint64_t number) {
  return channel_id{number << receiver_bits};
}

bool has_no_room(const channels::channel& x) {
  return !x.is_overflow
         && (x.messages.size() >= in_machine::max_backlog
             || x.size_in_bytes >= in_machine::max_backlog_bytes);
}

group_id route_in(group_life life, const channels::channel& x) {
  return x.routed_in == life ? x.route : group_id{};
}

/// The name counts then. A receiver keeps one position for each sender, so it would take the
/// messages of a second channel for repetitions.
bool has_name_and_id(const group_address& x) {
  return x.id && !x.name.empty();
}

bool have_same_types(const queued_message& x, const queued_message& y) {
  auto& ours = x.content.types.text;
  auto& theirs = y.content.types.text;
  return ours == theirs || (ours && theirs && *ours == *theirs);
}

} // namespace

uint64_t hash_of(const group_address& x) {
  // FNV-1a
  auto result = 0xcbf29ce484222325 ^ x.id.value;
  for (auto c : x.name)
    result = (result ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return result;
}

channel_id channels::add(group_life life, entry_id entry,
                         const group_address& to,
                         in_machine::outgoing_message x) {
  if (has_name_and_id(to))
    return add(life, entry, to.name, std::move(x));
  auto overflows = total_.full > 0 && is_full(to);
  auto& id = index_of(overflows)[to];
  if (!id) {
    id = last_ = first_id_of(number_of(last_) + 1)
                 + hash_of(to) % (1 << receiver_bits);
    all_[id] = {to, overflows};
  }
  auto& queue = all_.at(id);
  channel_position position{entry.index, ++queue.last_number, entry.term};
  auto& progress = queue.progress[life];
  if (!progress.first.entry)
    progress.first = position;
  progress.sent = position;
  queue.size_in_bytes += x.command.size();
  total_.size_in_bytes += x.command.size();
  ++total_.messages;
  queue.messages.push_back({life, position, std::move(x)});
  total_.full += has_no_room(queue) ? 1 : 0;
  return id;
}

size_t channels::backlog(const group_address& to) const {
  if (has_name_and_id(to))
    return backlog(to.name);
  auto i = by_receiver_.find(to);
  return i == by_receiver_.end() ? 0 : all_.at(i->second).messages.size();
}

bool channels::is_full(const group_address& to) const {
  if (has_name_and_id(to))
    return is_full(to.name);
  auto i = by_receiver_.find(to);
  return i != by_receiver_.end() && has_no_room(all_.at(i->second));
}

bool channels::is_overflow(channel_id id) const {
  auto i = all_.find(id);
  return i != all_.end() && i->second.is_overflow;
}

bool channels::is_empty(channel_id id) const {
  auto i = all_.find(id);
  return i == all_.end() || i->second.messages.empty();
}

void channels::route(group_life life, const op::route& x) {
  auto i = all_.find(x.channel);
  if (i == all_.end() || route_in(life, i->second) != x.from)
    return;
  i->second.route = x.to;
  i->second.routed_in = life;
  total_.has_route = true;
}

void channels::forget_routes(const successors& all) {
  for (auto& [id, x] : all_)
    if (auto i = all.find(hash_of(x.to)); i != all.end() && x.route < i->second)
      x.routed_in = {};
}

bool channels::knows(const settled_range& x) const {
  auto i = all_.lower_bound(first_id_of(number_of(x.channel)));
  if (i == all_.end() || number_of(i->first) != number_of(x.channel))
    return x.channel <= last_;
  if (i->first != x.channel)
    return false;
  auto& queue = i->second;
  return x.last.number <= queue.last_number - queue.messages.size()
         || std::ranges::find(queue.messages, x.last, &queued_message::position)
              != queue.messages.end();
}

bool channels::settle(group_life life, const settled_range& x) {
  auto i = all_.find(x.channel);
  if (i == all_.end())
    return false;
  auto& queue = i->second;
  auto& messages = queue.messages;
  if (messages.empty() || messages.front().position != x.first)
    return false;
  // Another leader may have found a receiver since, and given it these messages.
  if (route_in(life, queue) != x.route)
    return false;
  total_.full -= has_no_room(queue) ? 1 : 0;
  auto& progress = queue.progress.at(messages.front().sent_in);
  // By their numbers: the messages of a later life may have lower entries.
  while (!messages.empty()
         && messages.front().position.number <= x.last.number) {
    auto size = messages.front().content.command.size();
    queue.size_in_bytes -= size;
    total_.size_in_bytes -= size;
    --total_.messages;
    messages.pop_front();
  }
  total_.full += has_no_room(queue) ? 1 : 0;
  (x.is_returned != 0 ? progress.returned : progress.acknowledged) = x.last;
  if (messages.empty() && !queue.route) {
    index_of(queue.is_overflow).erase(queue.to);
    all_.erase(i);
  }
  return true;
}

std::optional<message_batch> channels::next_batch(group_life life,
                                                  channel_id id) const {
  if (is_empty(id))
    return std::nullopt;
  auto& queue = all_.at(id);
  message_batch result{.sender = queue.messages.front().sent_in,
                       .channel = id,
                       .to = queue.to,
                       .route = route_in(life, queue),
                       .was_routed = static_cast<bool>(queue.route),
                       .is_overflow = queue.is_overflow,
                       .backlog = queue.messages.size()};
  size_t size = 0;
  size_t answers = 0;
  for (auto& x : queue.messages) {
    if (result.messages.size() == max_batch || size >= max_batch_bytes
        || answers == max_batch_answers || x.sent_in != result.sender
        || !have_same_types(x, queue.messages.front()))
      break;
    size += x.content.command.size();
    answers += x.content.on_answer ? 1 : 0;
    result.messages.push_back(x);
  }
  return result;
}

void channels::loaded() {
  for (auto& [id, x] : all_)
    index_of(x.is_overflow)[x.to] = id;
}

} // namespace caf::raft::core
