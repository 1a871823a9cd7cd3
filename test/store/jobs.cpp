// The jobs of a member, in situations that random faults seldom bring about.

#include "kvnode/jobs/scrubber.hpp"
#include "store/support/comparing_cluster.hpp"

#include <caf/raft/actor.hpp>

#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

using raft::testing::crash_kind;

struct job_scene {
  /// Restarts a follower, and lets it start a further job.
  void start_job(const std::function<void(store_process&)>& start) {
    sim.crash(member, crash_kind::process);
    members.cluster.on_start = [&](auto, store_process& x) { start(x); };
    sim.start(member);
    sim.run_for(500ms);
    members.cluster.on_start = nullptr;
  }

  /// Its searches find damage while `is_damaged` says so.
  void scrub(const std::function<bool()>& is_damaged) {
    scrub_with([is_damaged] {
      return search_result{std::string{is_damaged() ? "a bad entry" : ""}};
    });
  }

  void scrub_with(const std::function<search_result()>& search) {
    start_job([&](store_process& x) {
      start_scrubber(x.group, {.pause = 1s,
                               .search = search,
                               .tell = [this](bool y) { alert = y; },
                               .rebuild = [this](auto&) { ++rebuilds; }});
    });
  }

  int rebuilds = 0;
  std::optional<bool> alert;
  comparing_cluster members{1, 0s};
  raft::testing::sim_cluster& sim = members.sim;
  std::vector<raft::server_id> voters = members.cluster.running_voters();
  raft::server_id member = voters.back();
};

/// What a `played_group` says, and what it has heard.
struct group_script {
  raft::group_event event;
  raft::errc barrier_result = raft::errc::none;
  raft::timespan election_timeout{};
  bool is_leader_unreachable = false;
  raft::subscriber_actor subscriber{};
  int barriers = 0;
  bool was_asked_for_leases = false;
  group_news news{};
};

/// Stands for the group of the store's jobs, and ends with the real one.
class played_group {
public:
  using handle = raft::receiver_of<raft::subscribe, raft::submit,
                                   raft::get_status, raft::stopped>;
  static constexpr const char* name = "played_group";

  played_group(caf::scheduled_actor* self, std::shared_ptr<group_script> script)
    : self_(self),
      script_(std::move(script)) {
    // nop
  }

  void on(const raft::subscribe& x) {
    script_->subscriber = x.who;
    raft::post(self_, x.who, script_->event);
  }

  void on(const raft::submit& x) {
    if (x.kind == raft::request_kind::barrier) {
      ++script_->barriers;
      raft::post(self_, x.reply_to,
                 raft::outcome{.id = x.id, .code = script_->barrier_result});
    } else if (auto query = decode_any_query(x.payload)) {
      auto& request = std::get<store_request>(*query);
      script_->was_asked_for_leases
        |= std::holds_alternative<due_leases>(request);
    }
  }

  void on(const raft::get_status& x) {
    raft::status_report report{};
    report.value.cluster = raft::cluster_id{1};
    report.value.symptoms.is_leader_unreachable
      = script_->is_leader_unreachable;
    report.value.symptoms.election_timeout = script_->election_timeout;
    raft::post(self_, x.reply_to, report);
  }

  void on(raft::stopped) {
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<group_script> script_;
};

/// Runs the store's jobs for some seconds, at a member in the role of a leader.
/// @param known The leader that clients are told of.
/// @param each_second May change the script. The jobs hear of another leader.
group_script
run_store_jobs(raft::server_id known, raft::errc barrier_result,
               bool has_clients = false, raft::timespan election_timeout = 1s,
               const std::function<void(group_script&, int)>& each_second
               = {}) {
  auto script = std::make_shared<group_script>();
  script->election_timeout = election_timeout;
  script->event = {.term = raft::term_t{1},
                   .role = raft::role_name::leader,
                   .leader = known,
                   .commit_index = raft::index_t{1}};
  script->barrier_result = barrier_result;
  job_scene x;
  x.start_job([&](store_process& process) {
    auto& sys = process.group.home_system();
    auto group = raft::spawn_at<played_group>(sys, raft::io_thread_if_any(sys),
                                              script);
    process.group->attach_functor(
      [group] { raft::post_from_outside(group, raft::stopped{}); });
    start_store_jobs(caf::actor_cast<raft::group_actor>(group),
                     {.changes = process.content,
                      .tell = [script](auto& news) { script->news = news; },
                      .has_clients = [=] { return has_clients; }});
  });
  for (auto second = 0; second < 20; ++second) {
    auto leader = script->event.leader;
    if (each_second)
      each_second(*script, second);
    if (script->event.leader != leader)
      raft::post_from_outside(script->subscriber, script->event);
    x.sim.run_for(1s);
  }
  script->subscriber = nullptr;
  return *script;
}

} // namespace

TEST_CASE("the time of leases begins only when the leader takes requests") {
  CHECK(!run_store_jobs({}, raft::errc::none).was_asked_for_leases);
  CHECK(
    run_store_jobs(raft::server_id{1}, raft::errc::none).was_asked_for_leases);
}

TEST_CASE(
  "a member stands still if its barriers fail for longer than an election") {
  constexpr raft::server_id leader{1};
  constexpr auto fails = raft::errc::no_leader;
  CHECK(run_store_jobs(leader, fails, true).news.stands_still);
  CHECK(!run_store_jobs(leader, fails, true, 15s).news.stands_still);
  CHECK(!run_store_jobs({}, fails, true).news.stands_still);
  auto quiet = run_store_jobs(leader, raft::errc::none, true);
  CHECK(!quiet.news.stands_still);
  CHECK((quiet.barriers > 2 && quiet.barriers < 10));
  // Without clients, only that of the start is needed.
  CHECK(run_store_jobs(leader, raft::errc::none).barriers == 1);
}

TEST_CASE("a member stands still although its leader comes and goes") {
  auto flap = [](group_script& x, int second) {
    x.event.leader = raft::server_id{second % 5 == 1 ? 0U : 1U};
  };
  auto after = [&](raft::errc barrier) {
    return run_store_jobs(raft::server_id{1}, barrier, true, 1s, flap).news;
  };
  CHECK(after(raft::errc::no_leader).stands_still);
  CHECK(!after(raft::errc::none).stands_still);
}

TEST_CASE("a follower notices whether it reaches its leader") {
  run_store_jobs(
    {}, raft::errc::none, false, 1s, [](group_script& x, int second) {
      x.event.role = raft::role_name::follower;
      x.event.leader = raft::server_id{2};
      if (second % 2 == 0)
        CHECK(x.news.is_leader_unreachable == x.is_leader_unreachable);
      x.is_leader_unreachable = second >= 6 && second < 12;
    });
}

TEST_CASE("a member has not caught up until a barrier succeeds") {
  auto late = run_store_jobs(raft::server_id{1}, raft::errc::no_leader);
  CHECK(!late.news.has_caught_up);
  CHECK(late.barriers > 1);
  CHECK(
    run_store_jobs(raft::server_id{1}, raft::errc::none).news.has_caught_up);
}

TEST_CASE_FIXTURE(job_scene, "damage that a snapshot mends costs no rebuild") {
  scrub([searches = std::make_shared<int>()] { return ++*searches == 1; });
  sim.run_for(40s);
  CHECK(alert == false);
  CHECK(rebuilds == 0);
}

TEST_CASE_FIXTURE(job_scene, "an incomplete search does not change the alert") {
  search_result next = raft::failure{raft::errc::outcome_unknown, "too busy"};
  scrub_with([&] {
    auto result = next;
    next = raft::failure{raft::errc::outcome_unknown, "too busy"};
    return result;
  });
  sim.run_for(5s);
  CHECK(!alert);
  next = std::string{"a bad entry"};
  sim.run_for(20s);
  CHECK(alert == true);
  CHECK(rebuilds == 0);
}

TEST_CASE_FIXTURE(job_scene, "a restarted member learns the time of leases") {
  members.cluster.ask(member, grant_lease{7, 60});
  sim.run_for(20s);
  start_job([](auto&) {});
  auto process = members.cluster.process(member);
  REQUIRE(sim.run_until([&] { return !process->news.awaits_lease_ages; }, 2s));
  int64_t left = 0;
  members.cluster.ask(member, describe_lease{7}, [&](const store_result& x) {
    left = x.leases.at(0).seconds_left;
  });
  sim.run_for(500ms);
  CHECK((left >= 38 && left <= 40));
}

TEST_CASE_FIXTURE(job_scene,
                  "a rebuild waits until the others are a majority") {
  REQUIRE(voters.size() == 3);
  scrub([] { return true; });
  sim.crash(voters[1], crash_kind::process);
  sim.run_for(30s);
  CHECK(alert == true);
  CHECK(rebuilds == 0);
  sim.start(voters[1]);
  CHECK(sim.run_until([this] { return rebuilds == 1; }, 2min));
}

TEST_CASE_FIXTURE(job_scene,
                  "a late record of the process before is replaced") {
  members.cluster.keeps_urls = true;
  // The second start finds its record.
  for (int i = 0; i < 2; ++i) {
    start_job([](auto&) {});
    sim.run_for(5s);
  }
  auto stored = false;
  members.cluster.ask(voters.front(), member_record{member, "former"},
                      [&](auto& x) { stored = x.error == store_error::none; });
  sim.run_for(5s);
  REQUIRE(stored);
  std::string name;
  members.cluster.ask(member, describe_store{}, [&](const store_result& x) {
    for (auto& y : x.members)
      if (y.id == member)
        name = y.name;
  });
  sim.run_for(500ms);
  CHECK(name == "member");
}
