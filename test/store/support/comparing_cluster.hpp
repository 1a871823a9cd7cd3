#pragma once

#include "caf/raft/testing/same_everywhere.hpp"
#include "kvnode/jobs/comparer.hpp"
#include "kvnode/store/comparison_rule.hpp"
#include "store/support/store_cluster.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kvnode::testing {

using namespace std::chrono_literals;

/// A state diverges by getting a member record with this id. No answer to a client shows
/// it, but snapshots keep and spread it.
inline constexpr raft::server_id stray_record{99};

/// Checks that only members with a stray member record are named or rebuilt.
struct comparing_cluster {
  comparing_cluster(uint64_t seed, raft::timespan interval,
                    history_limits limits = {.age = 2s},
                    const store_options& options = {})
    : cluster(seed, limits, seen, options) {
    cluster.on_start = [this, interval](raft::server_id id, store_process& x) {
      auto say = [this, id](raft::log_level level, std::string_view text) {
        if (level == raft::log_level::error)
          errors[id] += text;
      };
      x.content->comparisons().set_in_doubt(is_marked[id]);
      start_comparer(
        x.group,
        {.interval = interval,
         .content = x.content,
         .log = {raft::log_sink{say}, ""},
         .rebuild = [this, id](auto&) { rebuild(id); },
         .is_copy = is_copy[id],
         .keep_is_copy = [this, id](bool value) { is_copy[id] = value; }});
    };
    sim.start_all();
    REQUIRE(sim.run_until([this] { return !!cluster.truth.newest(); }, 10s));
    sim.run_for(1s);
  }

  bool has_stray_record(raft::server_id id) {
    auto x = cluster.process(id);
    return x && x->content->state()->member_records.contains(stray_record);
  }

  void diverge(raft::server_id id) {
    cluster.process(id)->content->state()->member_records[stray_record]
      = {std::to_string(++strays), ""};
    had_stray_record.insert(id);
  }

  /// Then the majority may be wrong.
  bool has_spread() const {
    return 2 * had_stray_record.size() > sim.ids().size();
  }

  comparison_news news_at(raft::server_id id) {
    auto x = cluster.process(id);
    return x ? x->content->comparisons().news() : comparison_news{};
  }

  void check_names() {
    for (auto id : sim.ids())
      if (has_stray_record(id))
        had_stray_record.insert(id);
    for (auto id : sim.ids())
      for (auto named : diverged_in(news_at(id).verdict))
        if (!had_stray_record.contains(named) && !has_spread())
          cluster.complain(fmt::format("member {} is named", named.value));
  }

  void rebuild(raft::server_id id) {
    if (!sim.is_up(id))
      return;
    if (!has_stray_record(id) && !has_spread())
      cluster.complain(fmt::format("member {} is rebuilt in vain", id.value));
    if (!rebuilt.empty() && rebuilt.back() != id && !is_voter(rebuilt.back()))
      cluster.complain("two members are rebuilt at once");
    rebuilt.push_back(id);
    sim.at(sim.now(), [this, id] {
      if (sim.is_up(id))
        sim.crash(id, raft::testing::crash_kind::process);
      sim.wipe(id);
      is_marked[id] = false;
      sim.start(id);
    });
  }

  /// Whether a leader has had the present incarnation of the member as a voter.
  bool is_voter(raft::server_id id) {
    return std::any_of(
      known_members.begin(), known_members.end(), [&](auto& conf) {
        return std::count(conf.voters.begin(), conf.voters.end(), id) > 0
               && conf.members.at(id.value - 1).incarnation
                    == sim.disk(id).incarnation();
      });
  }

  /// Notes the configurations of leaders, and checks the verdicts.
  void watch() {
    cluster.repeat(20ms, [this] {
      check_names();
      for (auto id : sim.ids())
        if (auto x = cluster.process(id))
          is_marked[id] = x->content->comparisons().is_wrong();
      if (auto id = sim.leader(); id && sim.is_up(id))
        sim.ask_status(id, only_group, [this](const raft::status& x) {
          if (known_members.empty() || known_members.back() != *x.members.value)
            known_members.push_back(*x.members.value);
        });
      return is_watching;
    });
  }

  /// The padding lets the simulation tell this command from those of the leaders.
  void request_at(raft::server_id id) {
    auto payload = encode_request(compare_states{});
    payload.resize(payload.size() + 8);
    sim.submit(id, only_group, raft::request_kind::command, payload, 2s,
               [](const raft::outcome&) {});
  }

  uint64_t comparisons_within(raft::timespan time) {
    std::set<raft::index_t> entries{news_at(raft::server_id{1}).verdict.entry};
    for (auto end = sim.now() + time; sim.now() < end; sim.run_for(200ms))
      entries.insert(news_at(raft::server_id{1}).verdict.entry);
    return entries.size() - 1;
  }

  void check_equal() {
    // A leader's snapshots may leave no state with a majority, and only the alarm.
    auto has_copies = std::ranges::any_of(is_copy,
                                          [](auto& x) { return x.second; });
    if ((has_spread() || has_copies)
        && conclusion_of(news_at(sim.leader()).verdict)
             == comparison_result::split)
      return;
    same_everywhere(sim, only_group, encode_request(describe_store{}),
                    sim.ids());
    for (auto id : sim.ids()) {
      CHECK((has_spread() || !has_stray_record(id)));
      CHECK(diverged_in(news_at(id).verdict).empty());
      CHECK_FALSE(news_at(id).is_wrong);
    }
  }

  tally seen;
  std::set<raft::server_id> had_stray_record;
  std::vector<raft::server_id> rebuilt;
  std::vector<raft::configuration> known_members;
  std::map<raft::server_id, std::string> errors;
  std::map<raft::server_id, bool> is_copy;
  /// Whether a member's directory has the mark of a wrong state. `watch` keeps it.
  std::map<raft::server_id, bool> is_marked;
  int strays = 0;
  bool is_watching = true;
  store_cluster cluster;
  raft::testing::sim_cluster& sim = cluster.sim;
};

} // namespace kvnode::testing
