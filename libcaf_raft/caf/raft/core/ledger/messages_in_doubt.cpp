#include "caf/raft/core/ledger/messages_in_doubt.hpp"

#include "caf/raft/fields.hpp"

#include <fmt/format.h>

#include <set>

namespace caf::raft::core {

namespace {

using addressed_group = std::pair<const group_address, summarized_group>;

template <class Key, class Value>
Value value_or_empty(const std::map<Key, Value>& from, const Key& key) {
  auto i = from.find(key);
  return i == from.end() ? Value{} : i->second;
}

void add_doubts(const addressed_group& from, const addressed_group& to,
                std::vector<std::string>& result) {
  auto& sender = from.second;
  auto& receiver = to.second;
  auto sent = value_or_empty(sender.messages.sent, to.first);
  auto got = value_or_empty(receiver.messages.received, sender.messages.sender);
  auto add = [&](channel_position after, channel_position last,
                 const char* fate) {
    if (after >= last)
      return;
    result.push_back(fmt::format(
      "The messages from {} to {} after number {} (entry {}) up to number {} "
      "(entry {}) {}.",
      to_string(from.first), to_string(to.first), after.number,
      after.entry.value, last.number, last.entry.value, fate));
  };
  add(got.taken, sent.acknowledged,
      "are lost: they were delivered, but the receiver no longer has them");
  add(sent.acknowledged, std::min(got.taken, sent.returned),
      "have arrived, but the sender has got them back as undelivered");
  if (!sender.is_restored)
    return;
  add(sent.inherited, got.taken,
      "have arrived, but the sender no longer knows that it has sent them");
  add(sent.acknowledged, std::min(got.forgotten_refusal, sent.inherited),
      "may have been refused, which the sender will not be told again");
}

} // namespace

message_summary summary_of(const group_messages& x, group_life life) {
  message_summary result{x.sent.sender(), x.last_cut};
  for (auto& [id, channel] : x.sent.all()) {
    if (channel.is_overflow)
      continue;
    auto& progress = result.sent[channel.to] = channel.progress;
    if (channel.sent_in != life)
      progress.inherited = progress.sent;
  }
  for (auto& [id, sender] : x.received.all())
    result.received[id] = sender.progress;
  return result;
}

bytes encode_summary(const message_summary& x) {
  return to_fields(x);
}

std::optional<message_summary> decode_summary(bytes_view from) {
  message_summary result;
  if (from.empty() || !from_fields(from, result))
    return std::nullopt;
  return result;
}

std::vector<std::string>
messages_in_doubt(const std::map<group_address, summarized_group>& groups) {
  std::map<sender_id, group_address> senders;
  std::set<std::pair<group_address, group_address>> pairs;
  for (auto& [address, x] : groups) {
    senders[x.messages.sender] = address;
    for (auto& [receiver, progress] : x.messages.sent)
      if (groups.contains(receiver))
        pairs.emplace(address, receiver);
  }
  for (auto& [address, x] : groups)
    for (auto& [id, progress] : x.messages.received)
      if (senders.contains(id))
        pairs.emplace(senders.at(id), address);
  std::vector<std::string> result;
  for (auto& x : pairs) {
    auto& from = *groups.find(x.first);
    auto& to = *groups.find(x.second);
    // Two states from one backup differ only by what earlier restores have reported.
    auto cut = from.second.messages.last_cut;
    if ((from.second.is_restored || to.second.is_restored)
        && (!cut || cut != to.second.messages.last_cut))
      add_doubts(from, to, result);
  }
  return result;
}

} // namespace caf::raft::core
