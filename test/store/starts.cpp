// Starts kvnodes from their command lines, empty and restored, with operators who make
// mistakes and correct them, while members pause, crash and lose each other.

#include "caf/raft/core/membership.hpp"
#include "caf/raft/restored_state.hpp"
#include "caf/raft/testing/sim/memory_directory.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "fixtures/sim_fixture.hpp"
#include "kvnode/commands/as_etcd.hpp"
#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/options/cli.hpp"
#include "kvnode/store/kv_codec.hpp"
#include "kvnode/store/kv_store.hpp"
#include "seeds.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>
#include <string>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

using raft::server_id;
using raft::testing::crash_kind;
using raft::testing::sim_cluster;

constexpr raft::group_id store_group{1};

/// How the operator means to start the cluster.
struct intent {
  size_t members = 3;
  bool as_etcd = false;
  bool is_restored = false;
};

enum class mistake : uint8_t { none, typo_in_list, joins, other_backup };

class careless_start {
public:
  careless_start(uint64_t seed, intent meant)
    : meant_(meant),
      sim(settings_of(seed, meant)) {
    REQUIRE(mkdtemp(home_.data()) != nullptr);
  }

  careless_start(const careless_start&) = delete;

  ~careless_start() {
    std::error_code ignored;
    std::filesystem::remove_all(home_, ignored);
  }

  /// Gives a member a new directory.
  /// @param is_alone The list of the restore has only this member.
  void restore(server_id id, const std::string& value, bool is_alone = false) {
    std::filesystem::remove_all(directory(id));
    replayed_store saved;
    saved.store().apply(
      raft::index_t{5},
      encode(command{.key = "saved", .value = raft::as_bytes(value)}));
    auto members = is_alone ? std::vector{sim_cluster::address(id)}
                            : list(mistake::none, id);
    // The clocks of the machines differ.
    auto now = std::chrono::sys_days{2030y / 1 / 1} + sim.rng()() % 100 * 1s;
    REQUIRE(create_cluster(saved, {.data_dir = directory(id),
                                   .id = id,
                                   .members = members,
                                   .now = now,
                                   .restored_from = raft::cluster_id{9},
                                   .keeps_revisions = meant_.as_etcd,
                                   .on_every_member = !is_alone}));
  }

  void copy_directory(server_id from, server_id to) const {
    std::filesystem::copy(directory(from), directory(to),
                          std::filesystem::copy_options::recursive);
  }

  /// Starts the kvnode at the address of `machine`.
  /// @returns The member that it runs as.
  server_id start(server_id machine, mistake made = mistake::none) {
    auto node = options_of(machine, made).node;
    offered.erase(machine);
    // The real one replaces the process.
    if (node.on_other_id)
      node.on_other_id = [this, machine](server_id x) { offered[machine] = x; };
    offer_restored_state(node);
    if (node.restored) {
      // The simulated disk knows whether the member has joined.
      auto state = *node.restored;
      state.on_joined = nullptr;
      node.restored
        = std::make_shared<const raft::in_machine::restored_state>(state);
    }
    sim.give_node_settings(node.id, node);
    sim.start(node.id);
    return node.id;
  }

  /// Sends a write to a member, and notes what it acknowledges.
  void write(server_id at) {
    auto key = fmt::format("key-{}", ++writes_);
    sim.submit(at, store_group, raft::request_kind::command,
               encode(command{.key = key, .value = raft::as_bytes("written")}),
               2s, [this, at, key](const raft::outcome& x) {
                 if (x.code == raft::errc::none)
                   on_acknowledged(at, key, x.entry.index);
               });
  }

  /// @returns The value; empty if there is none, or no answer.
  std::string read(server_id at, const std::string& key) {
    std::optional<raft::outcome> result;
    sim.submit(at, store_group, raft::request_kind::query,
               encode(query{.key = key}), 10s,
               [&](const raft::outcome& x) { result = x; });
    REQUIRE(sim.run_until([&] { return result.has_value(); }, 20s));
    if (result->code != raft::errc::none)
      return {};
    return std::string{
      raft::as_text(decode_answer(result->answer).value().value)};
  }

  bool do_all_vote() {
    auto leader = sim.leader();
    if (!leader)
      return false;
    auto members = newest_members(sim.disk(leader), store_group).value;
    return std::ranges::all_of(sim.ids(), [&](server_id id) {
      return raft::core::names(*members, {id, sim.disk(id).incarnation()})
             && raft::core::is_voter(*members, id);
    });
  }

  std::set<raft::cluster_id> clusters;
  std::vector<std::string> acknowledged;
  /// The ids with which machines want to start again.
  std::map<server_id, server_id> offered;

private:
  static raft::testing::cluster_settings settings_of(uint64_t seed,
                                                     intent meant) {
    raft::testing::cluster_settings result;
    result.seed = seed;
    result.members = meant.members;
    result.formed = false;
    result.real_files = seed % 5 == 0;
    result.make_machine = [] { return std::make_unique<kv_store>(); };
    return result;
  }

  std::string directory(server_id id) const {
    return fmt::format("{}/{}", home_, id.value);
  }

  std::vector<std::string> list(mistake made, server_id own) const {
    std::vector<std::string> result;
    for (server_id id{1}; id.value <= meant_.members; ++id)
      result.push_back(sim_cluster::address(id));
    // Each typo is another one.
    if (made == mistake::typo_in_list)
      result[own.value % result.size()] = fmt::format("typo-{}:1", own.value);
    return result;
  }

  options options_of(server_id id, mistake made) const {
    auto addresses = list(made, id);
    auto joins = made == mistake::joins;
    if (!meant_.as_etcd)
      return parse_command_line(
               {"--id", to_string(id), "--data-dir", directory(id), "--cluster",
                fmt::format("{}", fmt::join(addresses, ",")),
                fmt::format("--join={}", joins),
                fmt::format("--bootstrap-by-majority={}", meant_.members > 3)})
        .value();
    for (size_t i = 0; i < addresses.size(); ++i)
      addresses[i] = fmt::format("m{}=http://{}", i + 1, addresses[i]);
    auto url = "http://" + sim_cluster::address(id);
    auto next_id = offered.contains(id) ? to_string(offered.at(id)) : "";
    auto variables = [&](std::string_view name) {
      return name == "CAF_RAFT_OFFERED_ID" ? next_id.c_str() : nullptr;
    };
    return options_as_etcd(
      {"--name", "m" + to_string(id), "--data-dir", directory(id),
       "--initial-cluster", fmt::format("{}", fmt::join(addresses, ",")),
       "--initial-advertise-peer-urls", url, "--listen-peer-urls", url},
      variables);
  }

  void on_acknowledged(server_id at, const std::string& key,
                       raft::index_t index) {
    auto cluster = sim.disk(at).cluster();
    clusters.insert(cluster);
    acknowledged.push_back(key);
    auto copies = std::ranges::count_if(sim.ids(), [&](server_id id) {
      return sim.disk(id).cluster() == cluster
             && sim.disk(id).durable_index(store_group) >= index;
    });
    // Those who have missed the founding are learners while they are admitted.
    auto founders
      = std::ranges::count_if(sim.disk(at).initial()->members, [](auto& x) {
          return x.incarnation != raft::absent_incarnation;
        });
    CHECK(2 * static_cast<size_t>(founders) > meant_.members);
    CHECK(2 * copies > founders);
  }

  intent meant_;
  std::string home_ = raft::testing::memory_directory() / "starts-XXXXXX";
  int writes_ = 0;

public:
  sim_cluster sim;
};

/// Does one thing to a member.
void disturb(careless_start& it, const intent& meant,
             std::set<server_id>& wrongly_restored) {
  auto& sim = it.sim;
  auto draw = [&](uint64_t bound) { return sim.rng()() % bound; };
  server_id id{1 + draw(meant.members)};
  server_id other{1 + draw(meant.members)};
  if (!sim.is_up(id)) {
    auto made = static_cast<mistake>(draw(3) == 0 ? draw(4) : 0);
    // With etcd's flags, the list of the restore counts.
    if (meant.as_etcd && meant.is_restored && made == mistake::typo_in_list)
      made = mistake::none;
    if (made == mistake::other_backup && meant.is_restored
        && sim.disk(id).operations() == 0 && wrongly_restored.empty()) {
      it.restore(id, "of another day");
      wrongly_restored.insert(id);
    }
    it.start(id, made);
    return;
  }
  switch (draw(8)) {
    case 0:
      return sim.crash(id,
                       draw(2) == 0 ? crash_kind::process : crash_kind::power);
    case 1:
      return sim.is_paused(id) ? sim.resume(id) : sim.pause(id);
    case 2:
      return id != other ? sim.network().cut(id, other) : void();
    case 3:
      return sim.network().mend_all();
    default:
      return sim.is_paused(id) ? sim.resume(id) : it.write(id);
  }
}

/// @returns Whether writes were acknowledged before the mistakes were corrected.
bool run(uint64_t seed) {
  intent meant{seed % 3 == 0 ? 5U : 3U, seed % 2 == 0, seed / 2 % 2 == 0};
  careless_start it{seed, meant};
  auto& sim = it.sim;
  for (auto id : sim.ids())
    if (meant.is_restored)
      it.restore(id, "yes");
  std::set<server_id> wrongly_restored;
  for (auto i = 0; i < 80; ++i) {
    disturb(it, meant, wrongly_restored);
    // Often just while a member stores something, as the founders do.
    auto stored = [&] {
      uint64_t result = 0;
      for (auto id : sim.ids())
        result += sim.disk(id).operations();
      return result;
    };
    sim.run_until([&, before = stored()] { return stored() != before; },
                  sim.rng()() % 1200 * 1ms);
  }
  auto has_served = !it.acknowledged.empty();
  sim.network().mend_all();
  for (auto id : sim.ids()) {
    if (sim.is_up(id))
      sim.crash(id, crash_kind::process);
    if (wrongly_restored.contains(id)) {
      sim.wipe(id);
      it.restore(id, "yes");
    }
    it.start(id);
  }
  REQUIRE(sim.run_until([&] { return it.do_all_vote(); }, 2min));
  for (auto id : sim.ids()) {
    it.clusters.insert(sim.disk(id).cluster());
    CHECK(it.read(id, "saved") == (meant.is_restored ? "yes" : ""));
  }
  for (auto& key : it.acknowledged)
    CHECK(it.read(server_id{1}, key) == "written");
  CHECK(it.clusters.size() == 1);
  return has_served;
}

/// The last machine still runs etcd, while the others are started again and again.
void run_beside_etcd(uint64_t seed) {
  intent meant{.as_etcd = true, .is_restored = seed % 2 == 0};
  careless_start it{seed, meant};
  auto& sim = it.sim;
  auto& net = sim.network();
  constexpr server_id of_etcd{3};
  // A firewall may let only one direction pass.
  auto answers = seed / 2 % 2 == 0;
  if (answers)
    net.listen(sim_cluster::address(of_etcd), of_etcd, [&](auto towards) {
      auto back = raft::testing::sim_network::other(towards);
      net.send_bytes(back, raft::as_bytes("HTTP/1.1 400 Bad Request\r\n\r\n"));
      net.close(back);
      return raft::testing::stream_owner{};
    });
  for (auto id : sim.ids())
    if (meant.is_restored)
      it.restore(id, "yes");
  // etcd calls its peers ten times a second.
  for (auto i = 0; i < 300; ++i, sim.run_for(100ms))
    for (auto id : {server_id{1}, server_id{2}}) {
      if (!sim.is_up(id) && sim.rng()() % 10 == 0)
        it.start(id);
      else if (sim.is_up(id) && sim.rng()() % 150 == 0)
        sim.crash(id, crash_kind::process);
      if (!answers) {
        auto call = net.open({of_etcd, {}}, sim_cluster::address(id));
        net.send_bytes(
          call, raft::as_bytes("GET /raft/stream/message/3 HTTP/1.1\r\n\r\n"));
        net.close(call);
      }
      REQUIRE_MESSAGE(!sim.disk(id).cluster(), "a cluster begins beside etcd");
    }
  net.stop_listening(of_etcd);
  for (auto id : sim.ids()) {
    // As the members advise, only an empty cluster needs another start.
    if (sim.is_up(id) && !meant.is_restored)
      sim.crash(id, crash_kind::process);
    if (!sim.is_up(id))
      it.start(id);
  }
  REQUIRE(sim.run_until([&] { return it.do_all_vote(); }, 2min));
  CHECK(it.read(of_etcd, "saved") == (meant.is_restored ? "yes" : ""));
}

/// Replaces member 5 by member 6 at the same address, unknown to member 1. The machine then
/// starts empty with its old flags, and is called by both ids.
void run_with_new_id(uint64_t seed) {
  using raft::testing::change_at;
  careless_start it{seed, {.members = 5, .as_etcd = true}};
  auto& sim = it.sim;
  constexpr server_id outdated{1};
  constexpr server_id current{2};
  constexpr server_id machine{5};
  constexpr server_id successor{6};
  for (auto id : sim.ids())
    it.start(id);
  REQUIRE(sim.run_until([&] { return it.do_all_vote(); }, 2min));
  it.write(current);
  sim.run_for(2s);
  sim.crash(machine, crash_kind::process);
  sim.wipe(machine);
  for (auto id = current; id < machine; ++id) {
    sim.network().cut(id, outdated);
    sim.network().cut(outdated, id);
  }
  sim.run_for(10s);
  REQUIRE(change_at(sim, current, {raft::change_kind::remove, {{machine, {}}}})
          == raft::errc::none);
  sim.add_member(successor);
  sim.change(current, store_group,
             {raft::change_kind::add,
              {{successor, sim_cluster::address(machine)}}},
             false, 10s, [](auto&) {});
  sim.run_for(2s);
  // The outdated member has the first word.
  for (auto id = current; id < machine; ++id)
    sim.pause(id);
  sim.at(sim.now() + sim.rng()() % 8000 * 1ms, [&] {
    for (auto id = current; id < machine; ++id)
      sim.resume(id);
  });
  auto runs_as = it.start(machine);
  for (auto i = 0; i < 600 && !sim.disk(successor).cluster(); ++i) {
    if (it.offered.contains(machine) || (i < 100 && sim.rng()() % 50 == 0)) {
      sim.crash(runs_as, crash_kind::process);
      runs_as = it.start(machine);
    }
    sim.run_for(100ms);
    REQUIRE_MESSAGE(!sim.disk(machine).cluster(), "a removed id is taken");
  }
  REQUIRE(sim.disk(successor).cluster() == sim.disk(current).cluster());
  CHECK(it.read(successor, it.acknowledged.at(0)) == "written");
}

} // namespace

TEST_CASE("careless starts end in one cluster that has all its data") {
  seed_range seeds{"starts", 24};
  size_t have_served = 0;
  seeds.run([&](uint64_t seed) { have_served += run(seed) ? 1 : 0; });
  MESSAGE(have_served, " of ", seeds.size(), " served among the mistakes");
  if (seeds.is_representative())
    CHECK(have_served > 0);
}

TEST_CASE("a copy of a restored directory does not start as another member") {
  careless_start it{1, {.as_etcd = true}};
  it.restore(server_id{1}, "yes", /* is_alone */ true);
  it.copy_directory(server_id{1}, server_id{2});
  CHECK_THROWS_WITH(it.start(server_id{2}),
                    doctest::Contains("was written for another member"));
}

TEST_CASE("no cluster begins while etcd runs at the address of a peer") {
  seed_range{"starts", 8}.run(run_beside_etcd);
}

TEST_CASE("a machine ends with the id that its cluster has committed") {
  seed_range{"starts", 8}.run(run_with_new_id);
}
