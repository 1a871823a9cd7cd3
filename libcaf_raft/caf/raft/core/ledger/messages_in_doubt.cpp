#include "caf/raft/core/ledger/messages_in_doubt.hpp"

#include "caf/raft/fields.hpp"

#include <fmt/format.h>

namespace caf::raft::core {

namespace {

/// The messages of one life of a sender to one receiver, as each side knows them.
struct both_sides {
  sent_summary of_sender;
  inbox_progress of_receiver;
};

struct message_stream {
  group_address from;
  group_address to;
  group_life life;

  auto operator<=>(const message_stream&) const = default;
};

std::map<message_stream, both_sides>
streams_among(const std::map<group_address, summarized_group>& groups) {
  std::map<message_stream, both_sides> result;
  std::map<uint64_t, group_address> senders;
  for (auto& [address, x] : groups) {
    senders[hash_of(address)] = address;
    for (auto& [receiver, lives] : x.messages.sent)
      if (groups.contains(receiver))
        for (auto& [life, sent] : lives)
          result[{address, receiver, life}].of_sender = sent;
  }
  for (auto& [address, x] : groups)
    for (auto& [life, got] : x.messages.received)
      if (auto i = senders.find(got.address); i != senders.end())
        result[{i->second, address, life}].of_receiver = got;
  return result;
}

channel_position just_before(channel_position x) {
  return {x.entry - 1, x.number - 1};
}

/// @param may_be_recovered The sender's state may come from entries that were never committed.
void add_doubts(const message_stream& stream, const both_sides& known,
                bool may_be_recovered, std::vector<std::string>& result) {
  auto& sent = known.of_sender.progress;
  auto& got = known.of_receiver;
  auto first = sent.first.entry ? sent.first : got.first;
  auto add = [&](channel_position after, channel_position last,
                 const std::string& fate) {
    if (after >= last)
      return;
    // Lower numbers belong to earlier lives.
    after = std::max(after, just_before(first));
    result.push_back(fmt::format(
      "The messages from {} to {} after number {} (entry {}) up to number {} "
      "(entry {}) {}.",
      to_string(stream.from), to_string(stream.to), after.number,
      after.entry.value, last.number, last.entry.value, fate));
  };
  add(got.taken, sent.acknowledged,
      "are lost, except for any that came back as undelivered: the receiver "
      "no longer has them");
  auto add_arrived = [&](channel_position after, channel_position last,
                         const std::string& but) {
    auto has_gap = got.without_gap_from > std::max(first, after)
                   && got.without_gap_from.number != after.number + 1;
    add(after, last,
        (has_gap ? "may have arrived (the receiver has missed some), but "
                 : "have arrived, but ")
          + but);
  };
  add_arrived(sent.acknowledged, std::min(got.taken, sent.returned),
              "the sender has got them back as undelivered");
  add_arrived(sent.sent, got.taken,
              "the sender no longer knows that it has sent them");
  // The restore that has left this gap may have been undone since.
  if (got.without_gap_from > first)
    add({}, std::min(sent.acknowledged, just_before(got.without_gap_from)),
        "cannot be checked: the receiver has missed some, which came back or "
        "were lost in an earlier restore");
  // The receiver answers "applied" for all messages up to its last one.
  auto waiting = known.of_sender.waiting;
  auto settled = std::max(sent.acknowledged, sent.returned);
  // Of two logs that end in the same term, one begins with the other.
  if (may_be_recovered && waiting.entry && got.taken > settled
      && got.taken.term != sent.sent.term)
    add(
      settled, got.taken,
      "cannot be checked: the sender's copy may have entries that were never "
      "committed, so the receiver may have got other messages in their place");
  auto last = std::max(got.forgotten_refusal, got.without_gap_from);
  if (waiting.entry
      && (waiting <= got.forgotten_refusal || waiting < got.without_gap_from))
    add(settled, std::min(last, sent.sent),
        "may have been refused or returned, but the sender will take them as "
        "delivered");
}

} // namespace

message_summary summary_of(const group_messages& x) {
  message_summary result{x.last_cut};
  for (auto& [id, channel] : x.sent.all()) {
    if (channel.is_overflow)
      continue;
    auto& lives = result.sent[channel.to];
    for (auto& [life, progress] : channel.progress)
      lives[life].progress = progress;
    for (auto& message : channel.messages)
      if (auto& waiting = lives[message.sent_in].waiting; !waiting.entry)
        waiting = message.position;
  }
  for (auto& [life, sender] : x.received.all())
    result.received[life] = sender.progress;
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
  std::vector<std::string> result;
  for (auto& [stream, known] : streams_among(groups)) {
    auto& from = groups.at(stream.from);
    auto& to = groups.at(stream.to);
    // Two states from one backup differ only by what earlier restores have reported. The cut of
    // a running group proves nothing, since a repeated hold may arrive after its backup has ended.
    auto cut = from.messages.last_cut;
    auto is_one_backup = from.is_restored && to.is_restored && cut
                         && cut == to.messages.last_cut;
    if ((from.is_restored || to.is_restored) && !is_one_backup)
      add_doubts(stream, known, from.is_restored && !cut, result);
  }
  return result;
}

} // namespace caf::raft::core
