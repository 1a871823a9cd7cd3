#include "caf/raft/testing/sent_once.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

namespace caf::raft::testing {

namespace {

/// A configuration may name a new incarnation of a member. The leader then
/// starts over with that member, at this very entry.
bool begins_with_members(const message& msg) {
  auto* x = std::get_if<append_entries>(&msg);
  return x != nullptr && !x->entries.empty()
         && x->entries.front().configuration() != nullptr;
}

} // namespace

std::optional<sent_once::piece>
sent_once::piece_of(uint64_t connection, server_id to, const envelope& msg) {
  if (auto* x = std::get_if<append_entries>(&msg.body)) {
    auto first = x->prev.index.value + 1;
    if (!x->entries.empty())
      return piece{{msg.group, to, connection, x->tenure, {}},
                   first,
                   first + x->entries.size()};
  }
  if (auto* x = std::get_if<install_snapshot>(&msg.body))
    if (x->chunk)
      return piece{{msg.group, to, connection, x->tenure, x->head.last.index},
                   x->number,
                   x->number + 1};
  return std::nullopt;
}

std::optional<std::string> sent_once::on_sent(uint64_t number,
                                              uint64_t connection, server_id to,
                                              const envelope& msg) {
  auto* answer = std::get_if<append_result>(&msg.body);
  if (answer != nullptr && !answer->success) {
    follower by{msg.group, answer->from.id, answer->tenure};
    refusals_[number] = by;
    refused_up_to_[by] = sent_up_to_[by];
  }
  if (auto* x = std::get_if<install_result>(&msg.body);
      x != nullptr && x->code != errc::none)
    forget_chunks(msg.group, *x);
  auto next = piece_of(connection, to, msg);
  if (!next)
    return std::nullopt;
  count(*next, msg.body);
  auto first_message = first_message_.try_emplace(next->of, number).first;
  auto same = std::find_if(underway_.begin(), underway_.end(), [&](auto& x) {
    auto& before = x.second;
    return before.of == next->of && before.first < next->last
           && next->first < before.last;
  });
  if (same == underway_.end()) {
    underway_.emplace(number, *next);
    return std::nullopt;
  }
  auto again = std::max(same->second.first, next->first);
  auto is_excused = begins_with_members(msg.body)
                    || same->first == first_message->second
                    || refused_.erase({msg.group, to, next->of.tenure}) > 0;
  // The leader starts over, so it may repeat everything on its way there.
  std::erase_if(underway_, [&](auto& x) { return x.second.of == next->of; });
  underway_.emplace(number, *next);
  if (is_excused)
    return std::nullopt;
  return fmt::format("{} {} is sent to member {} again while it is on its way "
                     "there",
                     next->of.snapshot ? "chunk" : "entry", again, to.value);
}

void sent_once::on_gone(uint64_t number) {
  underway_.erase(number);
  if (auto i = refusals_.find(number); i != refusals_.end()) {
    refused_.insert(i->second);
    refusals_.erase(i);
  }
}

void sent_once::forget_chunks(group_id group, const install_result& refusal) {
  auto& present = transfers_[{group, refusal.from.id, refusal.tenure}];
  if (refusal.code == errc::no_space
      && present.of.snapshot == refusal.last.index)
    present.is_refused = true;
  std::erase_if(times_sent_, [&](auto& x) {
    auto& of = x.first;
    return of.group == group && of.to == refusal.from.id
           && of.tenure == refusal.tenure && of.snapshot == refusal.last.index;
  });
}

void sent_once::count(const piece& next, const message& msg) {
  auto& sent = times_sent_[next.of];
  follower to{next.of.group, next.of.to, next.of.tenure};
  uint64_t refused = 0;
  if (!next.of.snapshot) {
    refused = refused_up_to_[to];
    sent_up_to_[to] = std::max(sent_up_to_[to], next.last);
  }
  auto add = [&](uint64_t number, size_t size) {
    bytes_sent_ += size;
    if (sent[number] >= (number < refused ? 2 : 1))
      bytes_sent_again_ += size;
    else
      ++sent[number];
  };
  if (auto* x = std::get_if<append_entries>(&msg))
    for (auto& y : x->entries)
      add(y.index().value, y.record().size());
  if (auto* x = std::get_if<install_snapshot>(&msg)) {
    add(x->number, x->chunk->size());
    count_given_up(next.of, x->number + 1 == x->head.chunks());
  }
}

void sent_once::count_given_up(const stream& of, bool is_last) {
  auto& present = transfers_[{of.group, of.to, of.tenure}];
  if (present.of != of) {
    // A member that connects again may have lost its directory.
    auto is_given_up = !present.is_finished && !present.is_refused
                       && present.of.connection == of.connection;
    present.given_up = is_given_up ? present.given_up + 1 : 0;
    most_given_up_ = std::max(most_given_up_, present.given_up);
    present.of = of;
    present.is_refused = false;
  }
  present.is_finished = is_last;
}

} // namespace caf::raft::testing
