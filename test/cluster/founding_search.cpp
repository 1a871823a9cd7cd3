// Searches all runs of three founders, with the real rules.
//
// A member acts on what it has stored, on one report of each other member or on none, and on
// whether its timer has run out. So one step of the search starts a member anew from its
// record, gives it any reports that the others have ever made, asks it what to do before and
// after its timer, and completes the write. A report stays available for ever. That covers all
// orders, losses and repetitions of messages, and any number of pauses, crashes and restarts.
// A write that a crash interrupts is a step that is not taken: the search checks that the
// report does not change before the write is durable.
//
// The bounds: three members, no lost directory, and three ballots in all; two with
// CAF_RAFT_SHORT.

#include "caf/raft/cluster/founding.hpp"
#include "caf/raft/core/membership.hpp"
#include "founders.hpp"

#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <unordered_set>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

class search {
public:
  search(std::vector<founder> members, int ballots)
    : members_(std::move(members)),
      most_ballots_(ballots) {
    // nop
  }

  void run() {
    std::vector<world> open{{}};
    while (!open.empty() && problem.empty()) {
      auto from = open.back();
      open.pop_back();
      visit(from, open);
    }
  }

  size_t states() const {
    return seen_.size();
  }

  /// The first violation.
  std::string problem;
  size_t with_choice = 0;

private:
  /// For each member, the number of its history.
  using world = std::array<uint32_t, 3>;

  /// All records that a member has stored, by their numbers.
  struct history {
    std::vector<uint32_t> records{0};
    int ballots = 0;
  };

  /// What a member can do next: the records that it can store, and the clusters that it can
  /// find chosen.
  struct options {
    std::set<uint32_t> records;
    std::set<uint32_t> chosen;
  };

  template <class T>
  static uint32_t number_in(std::vector<T>& all, const T& x) {
    auto found = std::ranges::find(all, x);
    if (found == all.end())
      found = all.insert(found, x);
    return static_cast<uint32_t>(found - all.begin());
  }

  static uint64_t key_of(uint64_t i, uint64_t x, uint64_t y, uint64_t z) {
    return i << 60 | x << 40 | y << 20 | z;
  }

  uint32_t record_of(const world& at, size_t i) const {
    return histories_[at[i]].records.back();
  }

  /// @param heard For the next member and the one after it: its record plus one, or zero.
  const options& steps(size_t i, uint32_t own, std::array<uint32_t, 2> heard) {
    auto [found, is_new]
      = steps_.try_emplace(key_of(i, own, heard[0], heard[1]));
    if (!is_new)
      return found->second;
    founding x{members_[i], records_[own]};
    for (size_t k = 0; k < 2; ++k)
      if (auto& other = members_[(i + 1 + k) % 3]; heard[k] != 0)
        x.hear(other.self, founding{other, records_[heard[k] - 1]}.report());
    auto before = x.report();
    // Each ballot draws another id.
    auto random = records_[own].promised.round << 12;
    auto step = x.next(t0, t0, random);
    if (step.ask_at)
      step = x.next(*step.ask_at, t0, random);
    if (x.report() != before)
      problem = "a member reports what it has not stored";
    if (step.to_store)
      found->second.records.insert(number_in(records_, *step.to_store));
    if (step.chosen) {
      step.chosen->number = {};
      found->second.chosen.insert(number_in(clusters_, *step.chosen));
    }
    return found->second;
  }

  const options& options_of(const world& at, size_t i) {
    auto first = at[(i + 1) % 3];
    auto second = at[(i + 2) % 3];
    auto own = record_of(at, i);
    auto [found, is_new] = options_.try_emplace(key_of(i, own, first, second));
    auto& result = found->second;
    auto& xs = histories_[first].records;
    auto& ys = histories_[second].records;
    for (size_t x = 0; is_new && x <= xs.size(); ++x)
      for (size_t y = 0; y <= ys.size(); ++y) {
        auto& some = steps(
          i, own, {x == 0 ? 0 : xs[x - 1] + 1, y == 0 ? 0 : ys[y - 1] + 1});
        result.records.insert(some.records.begin(), some.records.end());
        result.chosen.insert(some.chosen.begin(), some.chosen.end());
      }
    return result;
  }

  uint32_t extended(size_t i, uint32_t before, uint32_t record) {
    auto [found, is_new] = extended_.try_emplace(
      key_of(i, before, record, 0), static_cast<uint32_t>(histories_.size()));
    if (is_new) {
      auto next = histories_[before];
      auto promised = records_[record].promised;
      next.ballots += promised.owner == members_[i].self.incarnation
                      && promised != records_[next.records.back()].promised;
      next.records.push_back(record);
      histories_.push_back(std::move(next));
    }
    return found->second;
  }

  void visit(const world& at, std::vector<world>& open) {
    std::set<uint32_t> chosen;
    for (size_t i = 0; i < 3; ++i) {
      auto& next = options_of(at, i);
      chosen.insert(next.chosen.begin(), next.chosen.end());
      // A member may have found a cluster chosen at any earlier time.
      auto earlier = at;
      while (earlier[i] != 0) {
        earlier[i] = before_.at(earlier[i]);
        auto& then = options_of(earlier, i).chosen;
        chosen.insert(then.begin(), then.end());
      }
      for (auto record : next.records) {
        auto to = at;
        to[i] = extended(i, at[i], record);
        before_[to[i]] = at[i];
        auto ballots = 0;
        for (auto x : to)
          ballots += histories_[x].ballots;
        if (ballots <= most_ballots_
            && seen_.insert(key_of(0, to[0], to[1], to[2])).second)
          open.push_back(to);
      }
    }
    with_choice += chosen.size();
    if (chosen.size() > 1)
      problem = "two clusters are chosen";
    check_records(at, chosen.empty() ? nullptr : &clusters_[*chosen.begin()]);
  }

  void check_records(const world& at, const proposed_cluster* chosen) {
    auto key = key_of(chosen != nullptr, record_of(at, 0), record_of(at, 1),
                      record_of(at, 2));
    if (!checked_.insert(key).second)
      return;
    std::vector<founding> members;
    auto holders = 0;
    for (size_t i = 0; i < 3; ++i) {
      auto own = members.emplace_back(members_[i], records_[record_of(at, i)])
                   .report()
                   .accepted;
      holders += chosen != nullptr && own && own->cluster == chosen->cluster
                 && own->first == chosen->first
                 && names(chosen->initial, members_[i].self);
    }
    if (chosen != nullptr
        && (holders < 2 || chosen->initial.voters != ids({1, 2, 3})))
      problem = "a cluster is chosen that no majority of the list has";
    auto in_the_end = agree(members, members_);
    if (!in_the_end)
      problem = "the members are stuck, although all are connected";
    else if (chosen != nullptr && in_the_end->cluster != chosen->cluster)
      problem = "the members later choose another cluster";
  }

  std::vector<founder> members_;
  int most_ballots_;
  std::vector<founding_record> records_{{}};
  std::vector<proposed_cluster> clusters_;
  std::vector<history> histories_{{}};
  std::map<uint32_t, uint32_t> before_;
  std::map<uint64_t, options> steps_;
  std::map<uint64_t, options> options_;
  std::map<uint64_t, uint32_t> extended_;
  std::unordered_set<uint64_t> seen_;
  std::unordered_set<uint64_t> checked_;
};

} // namespace

TEST_CASE("in no order of events do three founders choose two clusters") {
  std::vector<founder> members;
  auto ballots = std::getenv("CAF_RAFT_SHORT") != nullptr ? 2 : 3;
  SUBCASE("restored, by majority") {
    members = {restored_founder_of(1), restored_founder_of(2),
               restored_founder_of(3)};
  }
  SUBCASE("empty, and one member needs all") {
    members = {founder_of(1), founder_of(2), founder_of(3)};
    members[0].by_majority = false;
  }
  search all{members, ballots};
  all.run();
  MESSAGE(all.states(), " states");
  CHECK(all.problem == "");
  CHECK(all.with_choice > 100);
}
