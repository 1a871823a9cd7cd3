#include "store/support/true_history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <utility>

namespace kvnode::testing {

namespace {

/// Returns the least true time in which a member's clock can advance this far.
raft::timespan at_least(raft::timespan x) {
  return x - x / 1000;
}

template <class T>
const T* request_as(const store_request* x) {
  return x == nullptr ? nullptr : std::get_if<T>(x);
}

} // namespace

std::string text_of(const key_record& x) {
  return fmt::format("{}={} (created {}, modified {}, write {}, lease {})",
                     x.key, x.value, x.created.value, x.modified.value,
                     x.writes, x.lease);
}

std::string text_of(const key_change& x) {
  return fmt::format("{} after {}", text_of(x.now),
                     x.before.writes == 0 ? "nothing" : text_of(x.before));
}

store_result result_in(raft::bytes_view answer) {
  auto result = decode_result(answer);
  if (!result)
    throw std::runtime_error{result.error().text};
  return std::move(*result);
}

true_history::true_history(history_limits limits, tally& seen,
                           complaint complain)
  : limits_(limits),
    seen_(seen),
    complain_(std::move(complain)) {
  // nop
}

void true_history::applied(raft::state_machine& store,
                           const raft::entry_info& entry,
                           const store_request* request,
                           const store_result& result, raft::time_point now) {
  if (entry.index <= last_ && damaged_ == &store)
    damaged_ = nullptr;
  if (entry.index <= last_ || damaged_ == &store)
    return;
  if (!note_keys(store, entry.index, now)) {
    damaged_ = &store;
    return;
  }
  last_ = entry.index;
  if (result.error != store_error::none && newest() == entry.index)
    complain_(fmt::format("entry {} fails, but changes keys", last_.value));
  if (auto* x = request_as<renew_lease>(request);
      x && result.error == store_error::none && leases_.contains(x->id))
    leases_.at(x->id).renewed = now;
  note_leases(store, entry, request, now);
  note_compaction(store, now);
}

void true_history::elected(raft::term_t term, raft::time_point now) {
  elections_.try_emplace(term, now);
}

// -- keys ---------------------------------------------------------------------

/// @returns False if a value that this entry has written is damaged.
bool true_history::note_keys(raft::state_machine& store, version_t index,
                             raft::time_point now) {
  constexpr std::string_view zero{"\0", 1};
  state after{.since = now};
  auto read = [&](const transaction& x) {
    after.answer = store.query(encode_request(x, {.is_trusted = true}));
    return result_in(after.answer);
  };
  key_range all{zero, zero};
  auto found = read({.success = {read_keys{.keys = all}}});
  // The clients of this member may hear of the entry before another member applies it.
  if (found.error == store_error::value_damaged && !states_.empty())
    found = read({.success = {read_keys{.keys = all, .min_modified = index},
                              read_keys{.keys = all, .keys_only = true}}});
  if (found.error == store_error::value_damaged)
    return false;
  auto& parts = found.transaction.parts;
  for (auto& x : parts.at(0).records)
    after.keys.emplace(x.key, x);
  for (auto x : parts.back().records)
    if (!after.keys.contains(x.key)) {
      x.value = states_.rbegin()->second.keys.at(x.key).value;
      after.keys.emplace(x.key, x);
    }
  check_sum(after);
  auto is_first = states_.empty();
  if (!is_first)
    compare(states_.rbegin()->second, after, index);
  if (is_first || !after.changes.empty())
    states_.emplace(is_first ? found.revision : index, std::move(after));
  if (found.revision != newest())
    complain_(fmt::format("the newest revision is {}, but the last change {}",
                          found.revision.value, newest().value));
  return true;
}

void true_history::compare(const state& before, state& after, version_t index) {
  for (auto& [key, old] : before.keys)
    if (!after.keys.contains(key))
      after.changes[key] = {{.key = key, .modified = index}, old};
  for (auto& [key, x] : after.keys) {
    auto i = before.keys.find(key);
    auto old = i == before.keys.end() ? key_record{} : i->second;
    if (x.modified == old.modified && text_of(x) == text_of(old))
      continue;
    after.changes[key] = {x, old};
    if (x.modified != index || x.writes != old.writes + 1
        || x.created != (old.writes == 0 ? index : old.created))
      complain_(fmt::format("entry {} writes {}", index.value,
                            text_of(after.changes[key])));
  }
}

void true_history::check_sum(const state& x) {
  int64_t sum = 0;
  for (auto& [key, record] : x.keys)
    if (key.starts_with(account_prefix))
      sum += std::stoll(std::string{record.value});
  // The accounts are opened in one entry, and never closed.
  auto are_open = x.keys.contains(std::string{account_prefix} + "0");
  if (sum != (are_open ? number_of_accounts * first_balance : 0))
    complain_(fmt::format("the sum of the accounts is {} after entry {}", sum,
                          last_.value));
}

std::optional<key_record> true_history::find(std::string_view key,
                                             version_t revision) const {
  auto& keys = std::prev(states_.upper_bound(revision))->second.keys;
  auto i = keys.find(key);
  return i == keys.end() ? std::nullopt : std::optional{i->second};
}

std::string_view true_history::oldest_key(key_range keys) const {
  key_record result{.created = newest() + 1};
  for (auto& [key, x] : states_.rbegin()->second.keys)
    if (keys.contains(key) && x.created < result.created)
      result = x;
  return result.key;
}

std::vector<std::string> true_history::range_at(key_range keys,
                                                version_t revision) const {
  std::vector<std::string> result;
  for (auto& [key, x] : std::prev(states_.upper_bound(revision))->second.keys)
    if (keys.contains(key))
      result.push_back(text_of(x));
  return result;
}

std::optional<version_t> true_history::next_change(key_range keys,
                                                   version_t first) const {
  for (auto i = states_.lower_bound(first); i != states_.end(); ++i)
    for (auto& x : i->second.changes)
      if (keys.contains(x.first))
        return i->first;
  return std::nullopt;
}

std::vector<std::string> true_history::changes_at(key_range keys,
                                                  version_t revision) const {
  std::vector<std::string> result;
  for (auto& [key, x] : states_.at(revision).changes)
    if (keys.contains(key))
      result.push_back(text_of(x));
  std::sort(result.begin(), result.end());
  return result;
}

// -- leases -------------------------------------------------------------------

void true_history::note_leases(raft::state_machine& store,
                               const raft::entry_info& entry,
                               const store_request* request,
                               raft::time_point now) {
  auto answer
    = store.query(encode_request(list_leases{}, {.is_trusted = true}));
  std::map<lease_id, lease_time> alive;
  for (auto& x : result_in(answer).leases) {
    lease_time granted{now, std::chrono::seconds(x.granted_seconds)};
    alive[x.id] = leases_.contains(x.id) ? leases_.at(x.id) : granted;
  }
  for (auto& x : leases_)
    if (!alive.contains(x.first))
      check_end(x.first, entry, request, now);
  leases_ = std::move(alive);
  if (auto* x = request_as<expire_lease>(request); x && leases_.contains(x->id))
    ++seen_[x->term == entry.term ? "expiry after a renewal"
                                  : "expiry in a later term"];
  for (auto& [key, x] : states_.rbegin()->second.keys)
    if (x.lease != 0 && !leases_.contains(x.lease))
      complain_(fmt::format("{} has outlived its lease", text_of(x)));
}

void true_history::check_end(lease_id id, const raft::entry_info& entry,
                             const store_request* request,
                             raft::time_point now) {
  if (auto* x = request_as<revoke_lease>(request); x && x->id == id) {
    ++seen_["lease revoked"];
    return;
  }
  if (auto* x = request_as<expire_lease>(request); !x || x->id != id)
    return complain_(fmt::format("lease {} vanishes", id));
  ++seen_["lease expired"];
  if (newest() == entry.index && states_.at(entry.index).changes.size() > 1)
    ++seen_["lease expired with several keys"];
  auto& time = leases_.at(id);
  if (now < time.renewed + at_least(time.length))
    complain_(fmt::format("lease {} ends too soon after its renewal", id));
  // Its holder could not renew it without a leader.
  auto election = elections_.try_emplace(entry.term, now).first->second;
  if (now < election + at_least(time.length))
    complain_(fmt::format("lease {} ends too soon after an election", id));
}

// -- history ------------------------------------------------------------------

void true_history::note_compaction(raft::state_machine& store,
                                   raft::time_point now) {
  auto answer
    = store.query(encode_request(describe_store{}, {.is_trusted = true}));
  auto found = result_in(answer);
  if (found.history_bytes > 2 * limits_.bytes)
    overfull_at_ = newest();
  auto before = std::exchange(compacted_, found.compacted);
  if (before == compacted_)
    return;
  if (compacted_ < before)
    return complain_("the compacted revision falls");
  if (allowed_.contains(compacted_)) {
    ++seen_["compaction by a client"];
    return;
  }
  if (compacted_ > newest())
    return complain_("a compaction passes the newest revision");
  // Until then, a client could read a revision that is now compacted.
  auto age = now - states_.lower_bound(compacted_)->second.since;
  auto least = std::min<raft::timespan>(limits_.age, least_history_age);
  if (age >= at_least(least))
    ++seen_["compaction by age"];
  else if (compacted_ <= overfull_at_)
    ++seen_["compaction by size"];
  else
    complain_(fmt::format("the history before revision {} ends too soon",
                          compacted_.value));
}

} // namespace kvnode::testing
