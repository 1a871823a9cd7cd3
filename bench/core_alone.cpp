// Measures how many empty commands the Raft rules alone (core/) can commit:
// three members in one thread, without actors, network, disk or clients.

#include "lib/figures.hpp"

#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/leader.hpp"

#include "core/witness.hpp"

#include <fmt/format.h>

#include <chrono>
#include <deque>
#include <memory>
#include <stdexcept>
#include <vector>

using namespace bench;
namespace raft = caf::raft;
namespace core = caf::raft::core;

namespace {

constexpr size_t batch_size = 4096;
constexpr uint64_t leader_id = 1;
constexpr uint64_t follower_ids[]{2, 3};
constexpr raft::term_t term{1};

using steady = std::chrono::steady_clock;

raft::member_identity member_of(uint64_t id) {
  return {raft::server_id{id}, raft::incarnation_t{100 + id}};
}

raft::configuration_ptr all_members() {
  raft::configuration result;
  for (uint64_t id = 1; id <= 3; ++id) {
    raft::member each;
    each.id = raft::server_id{id};
    each.incarnation = member_of(id).incarnation;
    result.members.push_back(each);
    result.voters.push_back(each.id);
  }
  return std::make_shared<const raft::configuration>(std::move(result));
}

/// The state of a member of a new cluster.
core::raft_state new_tenure(uint64_t id) {
  core::log_tail::contents empty;
  empty.base_configuration = all_members();
  core::raft_state result;
  result.group = raft::group_id{1};
  result.me = member_of(id);
  result.term = term;
  result.tenure = raft::tenure_id{id};
  result.log = core::log_tail{std::move(empty)};
  return result;
}

/// Replaces a member's disk and state machine: has the newest entries, and
/// counts the applied commands.
class memory {
public:
  /// Counts as durable at once.
  raft::durable<raft::write_id> store(const raft::log_write& write) {
    entries_.insert(entries_.end(), write.append.begin(), write.append.end());
    return raft::durability_witness::make(write.number);
  }

  /// Applies all entries up to `last` and discards them.
  void apply(raft::index_t last) {
    while (!entries_.empty() && entries_.front().index() <= last) {
      if (entries_.front().kind() == raft::entry_kind::command)
        ++applied_;
      entries_.pop_front();
    }
  }

  uint64_t applied() const {
    return applied_;
  }

private:
  std::deque<raft::entry> entries_;
  uint64_t applied_ = 0;
};

class follower {
public:
  follower(uint64_t id, raft::time_point now, const raft::settings& cfg)
    : rules_(core::become_follower(new_tenure(id), now, cfg, 0)) {
    // nop
  }

  raft::server_id id() const {
    return rules_.state.me.id;
  }

  /// @returns The acknowledgement.
  raft::append_result take(const raft::append_entries& msg,
                           raft::time_point now) {
    auto outcome = core::on_append(rules_, msg, now, SIZE_MAX);
    if (outcome.write)
      outcome.answer = core::acknowledge(rules_, memory_.store(*outcome.write));
    memory_.apply(core::applicable_index(rules_.state));
    return outcome.answer.value();
  }

  uint64_t hear(const raft::commit_notice& msg) {
    core::on_commit_notice(rules_, msg);
    memory_.apply(core::applicable_index(rules_.state));
    return memory_.applied();
  }

private:
  core::follower rules_;
  memory memory_;
};

raft::time_point now() {
  return raft::time_point{steady::now().time_since_epoch()};
}

class cluster {
public:
  cluster() : leader_(core::become_leader(new_tenure(leader_id), now())) {
    for (auto id : follower_ids)
      followers_.emplace_back(id, now(), cfg_);
    // Replicate the first entry of the new leader.
    replicate();
  }

  /// Commits this many commands.
  void commit(size_t count) {
    for (size_t i = 0; i < count; ++i)
      core::propose(leader_, {});
    replicate();
  }

  /// The number of commands that every member has applied.
  uint64_t applied() {
    for (auto& x : followers_) {
      auto& self = leader_.state;
      if (x.hear({self.me, self.term, self.tenure,
                  core::commit_for(leader_, record_of(x))})
          != memory_.applied())
        throw std::runtime_error{"a member has not applied everything"};
    }
    return memory_.applied();
  }

private:
  core::peer_record& record_of(const follower& x) {
    return leader_.peers.at(x.id());
  }

  /// Stores all new entries at all members, and commits them.
  void replicate() {
    auto at = now();
    auto write = core::take_write(leader_);
    for (auto& x : followers_)
      while (auto range = core::next_append(leader_, record_of(x), at, cfg_))
        core::on_append_result(leader_, x.take(message_of(*range), at), at);
    if (write)
      leader_.state.log.stored(memory_.store(*write));
    core::update_commit(leader_);
    memory_.apply(core::applicable_index(leader_.state));
  }

  raft::append_entries message_of(const core::append_range& range) const {
    auto& self = leader_.state;
    raft::append_entries result;
    result.from = self.me;
    result.term = self.term;
    result.tenure = self.tenure;
    result.prev = range.prev;
    result.commit = self.commit_index;
    if (range.first != range.last)
      result.entries = self.log
                         .recent(range.first, range.last, cfg_.max_append_bytes,
                                 cfg_.max_append_entries)
                         .value();
    return result;
  }

  raft::settings cfg_;
  core::leader leader_;
  memory memory_;
  std::vector<follower> followers_;
};

void measure(const options& opts, figures& got) {
  cluster members;
  auto start = steady::now();
  auto end = start + opts.span;
  uint64_t done = 0;
  for (; steady::now() < end; done += batch_size)
    members.commit(batch_size);
  std::chrono::duration<double> took = steady::now() - start;
  if (members.applied() != done)
    throw std::runtime_error{"not everything was committed"};
  auto rate = static_cast<double>(done) / took.count();
  got.add("rate", rate);
  got.add("ns", 1e9 / rate);
}

void run(const options& opts) {
  figures got;
  for (size_t run = 0; run < opts.runs; ++run)
    measure(opts, got);
  fmt::print("commits/s {} (target: 1,000,000)\n", got.show("rate", 0));
  fmt::print("ns each   {}\n", got.show("ns", 0));
  fmt::print(
    "included: encoding of entries with checksums, rules and logs of the "
    "leader and both followers,\n"
    "a state machine that counts commands at all three\n"
    "not included: actors, encoding of messages, network, disk, clients\n");
  got.print_json(opts, "core_alone");
}

} // namespace

int main(int argc, char** argv) {
  return answer(
    argc, argv,
    "The Raft rules alone, three members in one thread, empty commands in "
    "batches of 4,096: how many commits a second?",
    run);
}
