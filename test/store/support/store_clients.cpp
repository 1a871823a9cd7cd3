#include "store/support/store_clients.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kvnode::testing {

namespace {

using namespace std::chrono_literals;

constexpr lease_id lease_never_granted = -1;

std::string account(uint64_t number) {
  return fmt::format("{}{}", account_prefix, number % number_of_accounts);
}

} // namespace

void store_clients::start() {
  std::vector<std::string> names(number_of_accounts);
  auto balance = std::to_string(first_balance);
  transaction opening;
  for (size_t i = 0; i < names.size(); ++i)
    opening.success.emplace_back(
      put_key{.key = names[i] = account(i), .value = balance});
  auto& sim = cluster_.sim;
  ask(opening, [this](const store_result& x) {
    opened_ = x.revision;
    is_running_ = true;
  });
  if (!sim.run_until([this] { return is_running_; }, 10s))
    cluster_.complain("the accounts cannot be opened");
  auto every = [this](raft::timespan longest, void (store_clients::*f)()) {
    cluster_.repeat(longest, [this, f] {
      if (is_running_)
        (this->*f)();
      return is_running_;
    });
  };
  every(100ms, &store_clients::transfer);
  every(300ms, &store_clients::write_plain_key);
  every(1500ms, &store_clients::hold_lease);
  every(200ms, &store_clients::read_past);
  every(20s, &store_clients::compact);
  cluster_.on_due = [this](raft::server_id leader, const expire_lease& x) {
    race_with_expiry(leader, x.id);
  };
}

void store_clients::stop() {
  is_running_ = false;
  cluster_.on_due = nullptr;
}

void store_clients::transfer() {
  auto first = cluster_.draw(number_of_accounts);
  auto from = account(first);
  auto to = account(first + 1 + cluster_.draw(number_of_accounts - 1));
  auto write = [this](const store_result& read) {
    auto& x = read.transaction.parts.at(0).records.at(0);
    auto& y = read.transaction.parts.at(1).records.at(0);
    auto unchanged = [](const key_record& z) {
      return key_comparison{.keys = {z.key},
                            .field = key_field::modified,
                            .number = static_cast<int64_t>(z.modified.value)};
    };
    auto amount = static_cast<int64_t>(1 + cluster_.draw(20));
    auto less = std::to_string(std::stoll(std::string{x.value}) - amount);
    auto more = std::to_string(std::stoll(std::string{y.value}) + amount);
    // Then the second half fails, and the first must not happen.
    auto lease = cluster_.draw(10) == 0 ? lease_never_granted : 0;
    ask(
      transaction{.comparisons = {unchanged(x), unchanged(y)},
                  .success = {put_key{.key = x.key, .value = less},
                              put_key{y.key, more, lease}}},
      [this](const store_result& done) {
        ++cluster_.seen[done.error != store_error::none ? "transfer refused"
                        : done.transaction.succeeded    ? "transfer done"
                                                     : "transfer in conflict"];
      });
  };
  // Stale balances cause conflicts.
  cluster_.ask(cluster_.any_member(),
               transaction{.success = {read_keys{.keys = {from}},
                                       read_keys{.keys = {to}}}},
               write, raft::read_as::at_least{opened_});
}

/// Uses the commands of version 1, as `PUT` and `DELETE /kv/KEY` do.
void store_clients::write_plain_key() {
  if (cluster_.draw(15) == 0)
    return ask(transaction{.success = {delete_keys{{"plain/", "plain0"}}}});
  auto key = fmt::format("plain/{}", cluster_.draw(4));
  auto value = fmt::format("{:>{}}", ++last_number_, cluster_.draw(40) + 1);
  auto payload
    = cluster_.draw(4) == 0
        ? encode(command{.op = command::op_t::del, .key = key})
        : encode(command{.key = key, .value = raft::as_bytes(value)});
  if (auto at = cluster_.any_member())
    cluster_.sim.submit(at, only_group, raft::request_kind::command, payload,
                        2s, [](const raft::outcome&) { /* nop */ });
}

void store_clients::hold_lease() {
  auto id = ++last_number_;
  auto seconds = min_lease_seconds + static_cast<int64_t>(cluster_.draw(2));
  ask(grant_lease{id, seconds}, [this, id, seconds](auto&) {
    // The shared key moves from one lease to the next.
    auto own = fmt::format("leased/{}", id);
    ask(transaction{.success = {put_key{own, "own", id},
                                put_key{"leased/shared", own, id},
                                put_key{own + "/more", "", id}}});
    keep_alive(id, seconds * 1s);
  });
}

void store_clients::keep_alive(lease_id id, raft::timespan length) {
  cluster_.repeat(length, [this, id] {
    auto choice = cluster_.draw(10);
    if (!is_running_ || choice < 4)
      return false;
    if (choice == 4) {
      ask(revoke_lease{id});
      return false;
    }
    ask(renew_lease{id}, [this](const store_result& x) {
      if (x.error == store_error::none)
        ++cluster_.seen["lease renewed"];
    });
    return true;
  });
}

/// The two races that chance would hardly ever cause: a renewal or an election comes
/// between the leader's look at its clock and its command.
void store_clients::race_with_expiry(raft::server_id leader, lease_id id) {
  auto& sim = cluster_.sim;
  auto choice = cluster_.draw(12);
  sim.after(0, [this, &sim, leader, id, choice] {
    if (!sim.is_up(leader) || sim.is_paused(leader))
      return;
    if (choice < 3) {
      cluster_.ask(leader, renew_lease{id});
    } else if (choice == 3) {
      sim.pause(leader);
      sim.at(sim.now() + 2500ms, [&sim, leader] { sim.resume(leader); });
    }
  });
}

/// Returns a revision from a little before the compacted one up to the newest.
version_t store_clients::draw_past() {
  auto oldest = cluster_.truth.compacted().value;
  auto newest = cluster_.truth.newest().value;
  auto first = std::max(oldest, opened_.value + 10) - 10;
  return version_t{first + cluster_.draw(newest - first + 1)};
}

void store_clients::read_past() {
  constexpr key_range all{"a", "z"};
  auto revision = draw_past();
  auto check = [this, all, revision](const store_result& x) {
    auto is_gone = revision < x.compacted;
    if (x.error != (is_gone ? store_error::compacted : store_error::none))
      return cluster_.complain(
        fmt::format("a read of revision {}, with history from {}, gets: {}",
                    revision.value, x.compacted.value, to_string(x.error)));
    ++cluster_.seen[is_gone ? "range compacted" : "range in the past"];
    if (is_gone)
      return;
    std::vector<std::string> got;
    for (auto& record : x.transaction.parts.at(0).records)
      got.push_back(text_of(record));
    if (auto expected = cluster_.truth.range_at(all, revision); got != expected)
      cluster_.complain(fmt::format("revision {} has {} instead of {}",
                                    revision.value, got, expected));
  };
  // A number in a gap is in the future until the change after it is applied.
  auto known = cluster_.truth.next_change(all, revision).value_or(revision);
  cluster_.ask(cluster_.any_member(),
               transaction{.success = {read_keys{all, revision}}}, check,
               raft::read_as::at_least{known});
}

void store_clients::compact() {
  auto revision = draw_past();
  cluster_.truth.allow_compaction(revision);
  // Not by `sim_cluster::submit`, which counts commands by their bytes, and would take
  // a job's equal one for a repetition of this one.
  if (auto process = cluster_.process(cluster_.any_member()))
    raft::post_from_outside(
      process->group,
      raft::submit{.payload = encode_request(compact_history{revision})});
}

} // namespace kvnode::testing
