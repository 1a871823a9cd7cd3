// Causes the fault of each alert, and asks Prometheus' own tool whether the alert fires.
// The members are simulated, since some faults have to last for minutes.

#include "caf/raft/testing/sim_cluster.hpp"
#include "kvnode/archive/archiver.hpp"
#include "kvnode/process/damage_counts.hpp"
#include "kvnode/support/scrape.hpp"
#include "process/support/testing.hpp"

#include <caf/raft/http/failures.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

using namespace harness;
using namespace std::chrono_literals;

namespace {

namespace raft = caf::raft;

using raft::server_id;

constexpr raft::group_id group{1};

/// How often Prometheus asks each member.
constexpr raft::timespan scrape_interval = 15s;

/// More entries than a member may be behind.
constexpr size_t many_entries = 10'500;

const std::string& alert_rules() {
  static const std::string result
    = contents_of(monitoring_directory + "/alerts.yml");
  return result;
}

raft::testing::cluster_settings slow_cluster() {
  raft::testing::cluster_settings result;
  result.group = raft::settings{};
  // The members live for more than an hour altogether.
  result.group.heartbeat_interval = 1s;
  result.group.election_timeout = 10s;
  // So that old entries have to be read from the disk.
  result.group.recent_log_bytes = 64 << 10;
  return result;
}

/// A simulated cluster whose metrics are collected as Prometheus does it.
class scraped_cluster {
public:
  scraped_cluster() : sim(slow_cluster()) {
    sim.start_all();
    REQUIRE(sim.run_until([this] { return bool{sim.leader()}; }, 60s));
    for (auto id : sim.ids())
      http[id].max_connections = 100;
    for (auto id : sim.ids())
      http[id].capacity
        = kvnode::capacity_report{.store = {.limit = 1000},
                                  .usable_memory = 1000,
                                  .disk = {.size = 1000, .free = 500}};
  }

  server_id follower() const {
    return sim.leader() == server_id{1} ? server_id{2} : server_id{1};
  }

  /// Writes keys at a member, and counts the answers as its HTTP server does.
  void write(server_id at, size_t count) {
    auto note = [this, at](const raft::outcome& x) {
      auto is_done = x.code == raft::errc::none;
      auto status = is_done
                      ? 204u
                      : kvnode::failure_answer(x.code,
                                               kvnode::request_effect::changes)
                          .status;
      ++http[at].answers[{kvnode::http_method::put, status}];
    };
    for (size_t i = 0; i < count; ++i)
      sim.submit(at, group, raft::request_kind::command,
                 raft::to_bytes(fmt::format("put k{} 1", ++written_)), 10s,
                 note);
  }

  /// Lets time pass, while each member gets a write before each scrape.
  void run_for(raft::timespan time) {
    for (; time >= scrape_interval; time -= scrape_interval) {
      for (auto id : sim.ids())
        if (answers(id))
          write(id, 1);
      if (repeated)
        repeated();
      sim.run_for(scrape_interval);
      for (auto id : sim.ids())
        scrape(id);
      ++scrapes_;
    }
  }

  /// The time of the last scrape, as `promtool` counts it.
  raft::timespan end() const {
    return static_cast<int64_t>(scrapes_ - 1) * scrape_interval;
  }

  /// All series in the form that `promtool test rules` reads.
  json series() const {
    auto result = json::array();
    for (auto& [name, values] : series_) {
      auto all = values;
      all.resize(scrapes_, "stale");
      json one{{"series", name},
               {"values", fmt::format("{}", fmt::join(all, " "))}};
      result.push_back(one);
    }
    return result;
  }

  raft::testing::sim_cluster sim;
  /// The simulation has no HTTP server.
  std::map<server_id, kvnode::testing::member_numbers> http;
  /// When the certificates of all members expire, if they have any.
  std::optional<raft::wall_time> certificates_end;
  /// Is called before each scrape.
  std::function<void()> repeated;

private:
  bool answers(server_id id) const {
    return sim.is_up(id) && !sim.is_paused(id);
  }

  std::optional<raft::status> status_of(server_id id) {
    if (!answers(id))
      return std::nullopt;
    auto found = std::make_shared<std::optional<raft::status>>();
    sim.ask_status(id, group, [=](const raft::status& x) { *found = x; });
    sim.run_until([&] { return found->has_value(); }, 1s);
    return *found;
  }

  void scrape(server_id id) {
    auto target = fmt::format(R"(job="kvnode",instance="{}")", id.value);
    auto member = status_of(id);
    add("up", target, member ? "1" : "0");
    if (!member)
      return;
    if (certificates_end) {
      member->certificate.emplace();
      member->certificate->expires = *certificates_end;
    }
    std::istringstream text{kvnode::testing::scrape(*member, http[id])};
    for (std::string line; std::getline(text, line);)
      if (auto end = line.rfind(' ');
          !line.starts_with('#') && end != line.npos)
        add(line.substr(0, end), target, line.substr(end + 1));
  }

  /// Notes a value, if any alert needs it.
  /// @param name The name of a series, with its labels.
  void add(std::string name, const std::string& target, std::string value) {
    if (alert_rules().find(name.substr(0, name.find('{'))) == std::string::npos)
      return;
    if (name.ends_with('}'))
      name.replace(name.size() - 1, 1, "," + target + "}");
    else
      name += "{" + target + "}";
    auto& values = series_[name];
    values.resize(scrapes_, "stale");
    values.push_back(std::move(value));
  }

  size_t written_ = 0;
  size_t scrapes_ = 0;
  /// The values of all scrapes. "stale" means that there was none.
  std::map<std::string, std::vector<std::string>> series_;
};

struct fault {
  std::string alert;
  std::function<void(scraped_cluster&)> cause;
  /// When the alert has to fire at the latest.
  raft::timespan lasts;
};

void crash(scraped_cluster& x, server_id id) {
  x.sim.crash(id, raft::testing::crash_kind::process);
}

/// Leaves one member.
void crash_majority(scraped_cluster& x) {
  for (auto id : {server_id{1}, server_id{2}})
    crash(x, id);
}

/// Restarts a member that can read neither a snapshot nor its old entries.
void restart_without_old_entries(scraped_cluster& x) {
  auto id = x.follower();
  x.write(x.sim.leader(), many_entries);
  x.sim.run_for(30s);
  crash(x, id);
  x.sim.start(id);
  x.sim.stall_reader(id);
}

void transfer_leadership(scraped_cluster& x) {
  if (auto leader = x.sim.leader())
    x.sim.transfer(leader, group, server_id{}, 5s, [](const raft::outcome&) {});
}

/// The simulated members have no archives.
void show_archive(scraped_cluster& x,
                  const kvnode::archive::writer::numbers& counts) {
  x.http[x.follower()].more = kvnode::archive::archive_metrics(counts);
}

std::vector<fault> all_faults() {
  return {
    {"KvnodeDown", [](auto& x) { crash(x, x.follower()); }, 2min},
    {"KvnodeNoLeader", crash_majority, 2min},
    {"KvnodeWaiting",
     [](auto& x) {
       // Nobody adds it to the cluster.
       x.sim.add_member(server_id{4});
       x.sim.start(server_id{4});
     },
     6min},
    {"KvnodeUnhealthy", [](auto& x) { x.sim.stall_disk(x.follower()); }, 7min},
    {"KvnodeElections",
     [](auto& x) { x.repeated = [&x] { transfer_leadership(x); }; }, 3min},
    {"KvnodeMemberSilent", [](auto& x) { x.sim.pause(x.follower()); }, 2min},
    {"KvnodeMemberBehind",
     [](auto& x) {
       x.sim.stall_disk(x.follower());
       x.write(x.sim.leader(), many_entries);
     },
     11min},
    {"KvnodeApplyingBehind", restart_without_old_entries, 6min},
    {"KvnodeSlowDisk", [](auto& x) { x.sim.slow_disk(x.follower(), 200ms); },
     12min},
    {"KvnodeDiskFull", [](auto& x) { x.sim.fill_disk(x.follower(), 0); }, 1min},
    {"KvnodeDiskSpaceLow",
     [](auto& x) { x.sim.fill_disk(x.follower(), 5 << 20); }, 2min},
    {"KvnodeDiskFillsUp",
     [](auto& x) {
       x.repeated = [&x] { --x.http[server_id{1}].capacity->disk.free; };
     },
     6min},
    {"KvnodeStoreNearlyFull",
     [](auto& x) { x.http[x.follower()].capacity->store.data_bytes = 810; },
     3min},
    {"KvnodeStoreFull",
     [](auto& x) { x.http[x.follower()].capacity->store.data_bytes = 1000; },
     1min},
    {"KvnodeMemoryLow",
     [](auto& x) { x.http[x.follower()].capacity->used_memory = 900; }, 3min},
    {"KvnodeSnapshotFailed",
     [](auto& x) {
       auto id = x.follower();
       x.sim.fill_disk(id, 5 << 20);
       x.sim.snapshot(id, group, 5s, [](const raft::outcome&) {});
     },
     1min},
    {"KvnodeBackupsStopped",
     [](auto& x) {
       auto& report = x.http[x.follower()].backups.emplace();
       report.schedule = {.directory = "missing", .every = 1s};
       x.repeated = [&report] { report.now += scrape_interval; };
     },
     6min},
    {"KvnodeDamage",
     [](auto& x) {
       x.http[x.follower()].reporters = {kvnode::damage_reporter()};
       kvnode::damage_so_far().is_damaged = true;
     },
     1min},
    // test/store/comparing.cpp shows that a divergence leads to such news.
    {"KvnodeMemberDiverged",
     [](auto& x) {
       x.http[x.sim.leader()].comparisons.times_named[x.follower()] = 1;
     },
     1min},
    {"KvnodeStatesDiffer",
     [](auto& x) {
       x.http[x.sim.leader()].comparisons.verdict
         = {raft::index_t{9}, {{server_id{1}, 7}, {server_id{2}, 8}}};
     },
     11min},
    {"KvnodeRequestsFail", crash_majority, 7min},
    {"KvnodeArchiveStopped",
     [](auto& x) { show_archive(x, {.complete_at = raft::wall_time{1min}}); },
     11min},
    {"KvnodeArchiveGap",
     [](auto& x) {
       show_archive(x, {});
       x.run_for(scrape_interval);
       show_archive(x, {.gaps = 1});
     },
     1min},
    // Time begins with 1970 for promtool.
    {"KvnodeCertificateExpires",
     [](auto& x) { x.certificates_end = raft::wall_time{7 * 24h}; }, 1min},
    {"KvnodeConnections",
     [](auto& x) { x.http[x.follower()].connections = 90; }, 6min},
  };
}

/// Checks that an alert does not fire before a fault, and does at its end.
void check_alert(const std::string& alert, const scraped_cluster& from) {
  auto series = fmt::format(R"({{alertname="{}"}})", alert);
  auto firing = fmt::format("max by (alertname) "
                            R"((ALERTS{{alertname="{}",alertstate="firing"}}))",
                            alert);
  json before{
    {"expr", firing}, {"eval_time", "45s"}, {"exp_samples", json::array()}};
  json sample{{"labels", series}, {"value", 1}};
  json after{{"expr", firing},
             {"eval_time", fmt::format("{}s", from.end() / 1s)},
             {"exp_samples", json::array({sample})}};
  json test{{"interval", "15s"},
            {"input_series", from.series()},
            {"promql_expr_test", json::array({before, after})}};
  json file{{"rule_files", json::array({monitoring_directory + "/alerts.yml"})},
            {"evaluation_interval", "15s"},
            {"tests", json::array({test})}};
  temporary_directory home;
  // Every JSON text is a YAML text.
  std::ofstream{home.path() + "/test.yml"} << file;
  check_with_promtool(home.path(), "test rules test.yml");
}

} // namespace

TEST_CASE("each alert is tried by causing its fault") {
  size_t count = 0;
  for (auto at = alert_rules().find("- alert:"); at != std::string::npos;
       at = alert_rules().find("- alert:", at + 1))
    ++count;
  CHECK(all_faults().size() == count);
}

TEST_CASE("each alert fires because of its fault, and not before") {
  if (!installed(promtool))
    return;
  for (auto& x : all_faults()) {
    CAPTURE(x.alert);
    scraped_cluster members;
    members.run_for(1min);
    x.cause(members);
    members.run_for(x.lasts);
    check_alert(x.alert, members);
  }
}
