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
  // The sender may have been restored to a time before it had its identity.
  auto address = hash_of(from.first);
  for (auto& [id, x] : receiver.messages.received)
    if (x.address == address && x.life != sender.messages.life)
      add(id == sender.messages.sender ? sent.inherited : channel_position{},
          x.taken,
          "have arrived, but the sender no longer knows that it has sent them");
  if (got.life != sender.messages.life && got.without_gap_from > sent.inherited)
    add({}, sent.inherited,
        "cannot be checked: if an older backup was restored before this one, "
        "those that it lacked may be lost");
  // The receiver answers "applied" for all messages up to its last one.
  auto first = value_or_empty(sender.messages.waiting, to.first);
  auto last = std::max(got.forgotten_refusal, got.without_gap_from);
  if (first.entry
      && (first <= got.forgotten_refusal || first < got.without_gap_from))
    add(std::max(sent.acknowledged, sent.returned), std::min(last, sent.sent),
        "may have been refused or returned, but the sender will take them as "
        "delivered");
}

} // namespace

message_summary summary_of(const group_messages& x, group_life life,
                           index_t applied) {
  message_summary result{x.sent.sender(), x.last_cut};
  result.life = life;
  result.first_entry = applied;
  for (auto& [id, channel] : x.sent.all()) {
    if (channel.is_overflow)
      continue;
    auto& progress = result.sent[channel.to] = channel.progress;
    if (channel.sent_in != life)
      progress.inherited = progress.sent;
    for (auto& message : channel.messages) {
      result.waiting.try_emplace(channel.to, message.position);
      if (message.position > progress.inherited)
        result.first_entry = std::min(result.first_entry,
                                      message.position.entry);
    }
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
  std::map<uint64_t, group_address> senders;
  std::set<std::pair<group_address, group_address>> pairs;
  for (auto& [address, x] : groups) {
    senders[hash_of(address)] = address;
    for (auto& [receiver, progress] : x.messages.sent)
      if (groups.contains(receiver))
        pairs.emplace(address, receiver);
  }
  for (auto& [address, x] : groups)
    for (auto& [id, progress] : x.messages.received)
      if (senders.contains(progress.address))
        pairs.emplace(senders.at(progress.address), address);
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

std::optional<group_address>
sender_that_repeats(const std::map<group_address, summarized_group>& groups) {
  std::map<sender_id, const addressed_group*> senders;
  for (auto& x : groups)
    if (x.second.is_restored)
      senders[x.second.messages.sender] = &x;
  for (auto& [address, x] : groups)
    for (auto& [id, got] : x.messages.received)
      if (auto* from = value_or_empty(senders, id);
          from != nullptr && got.life != from->second.messages.life
          && got.taken.entry >= from->second.messages.first_entry)
        return from->first;
  return std::nullopt;
}

} // namespace caf::raft::core
