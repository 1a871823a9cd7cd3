#include "caf/raft/testing/machine_probe.hpp"
#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "caf/raft/typed_machine.hpp"

#include "../examples/lmdb_store/store.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>

// The state machine of examples/lmdb_store, with real files. Its commits are durable,
// so a crash and a power failure both take all that it has not committed.

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

using machine = typed_machine<example::store>;

struct store_files {
  ~store_files() {
    std::error_code ignored;
    std::filesystem::remove_all(base, ignored);
  }

  std::unique_ptr<machine> open(const std::string& name,
                                size_t per_commit = 1) const {
    return std::make_unique<machine>([&] {
      return example::store{
        base / name, {.commands_per_commit = per_commit, .flushes = false}};
    });
  }

  std::filesystem::path base = std::filesystem::temp_directory_path()
                               / fmt::format("caf_raft_own_disk_{}", getpid());
};

/// What the runs have exercised.
struct coverage {
  size_t starts_with_state = 0;
  size_t chunks_sent = 0;
  size_t wipes = 0;
  size_t power_failures = 0;
  size_t done = 0;
};

/// Appends a new word to the key `words` with each command, and changes other keys.
class word_clients {
public:
  void send(sim_cluster& sim, server_id at) {
    auto key = fmt::format("k{}", sim.rng()() % other_keys);
    auto other = sim.rng()() % 2 == 0
                   ? machine::encode_command(example::erase{key})
                   : machine::encode_command(example::append{key, "x"});
    sim.submit(at, group_id{1}, request_kind::command, std::move(other), 1s,
               [](const outcome&) { /* nop */ });
    auto word = fmt::format("<{}>", fates_.size());
    fates_[word] = errc::outcome_unknown;
    sim.submit(at, group_id{1}, request_kind::command,
               machine::encode_command(example::append{"words", word}), 1s,
               [this, word](const outcome& x) { fates_[word] = x.code; });
  }

  void check(sim_cluster& sim, const std::vector<server_id>& members,
             coverage& seen) {
    auto read = [&](const std::string& key) {
      std::optional<std::string> value;
      auto query = machine::encode_query(example::get{key});
      from_fields(same_everywhere(sim, group_id{1}, query, members), value);
      return value.value_or("");
    };
    for (size_t i = 0; i < other_keys; ++i)
      read(fmt::format("k{}", i));
    auto words = read("words");
    for (auto& x : fates_) {
      auto& word = x.first;
      auto code = x.second;
      CAPTURE(word);
      REQUIRE(words.find(word) == words.rfind(word));
      if (code != errc::outcome_unknown)
        REQUIRE((words.find(word) != std::string::npos)
                == (code == errc::none));
      seen.done += code == errc::none ? 1 : 0;
    }
  }

private:
  static constexpr size_t other_keys = 20;

  std::map<std::string, errc> fates_;
};

void run_with_faults(uint64_t seed, coverage& seen) {
  store_files files;
  word_clients clients;
  sim_cluster* running = nullptr;
  cluster_settings cfg;
  cfg.seed = seed;
  cfg.make_machine_of = [&](server_id id, group_id) {
    // The files are in the member's directory, and are lost with it.
    auto result = files.open(fmt::format("{}-{}", id.value,
                                         running->disk(id).incarnation().value),
                             1 + seed * seed);
    seen.starts_with_state += result->applied_index() ? 1 : 0;
    return result;
  };
  cfg.events = [&](const run_event& x) {
    if (auto* sent = std::get_if<message_sent>(&x.what))
      seen.chunks_sent
        += std::holds_alternative<install_snapshot>(sent->body) ? 1 : 0;
  };
  sim_cluster sim{cfg};
  running = &sim;
  using enum fault_kind;
  swarm_faults faults{
    sim,
    {.kinds = {crash, power, power_of_all, wipe, isolate, stop, stall_disk},
     .usual_gap = 1s,
     .longest = 2s,
     .abrupt_percent = 70}};
  sim.start_all();
  faults.start();
  for (auto i = 0; i < 200; ++i) {
    for (auto id : sim.ids())
      if (sim.is_up(id))
        clients.send(sim, id);
    sim.run_for(100ms);
  }
  faults.stop();
  sim.run_for(15s);
  if (faults.can_recover())
    clients.check(sim, faults.sound(), seen);
  seen.wipes += faults.count(wipe);
  seen.power_failures += faults.count(power) + faults.count(power_of_all);
}

} // namespace

TEST_CASE("a store on its own disk applies each command once, whatever fails") {
  coverage seen;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    run_with_faults(seed, seen);
  }
  MESSAGE(seen.done, " done, ", seen.starts_with_state,
          " starts with a state, ", seen.chunks_sent, " chunks, ", seen.wipes,
          " wipes, ", seen.power_failures, " power failures");
  CHECK(seen.done > 300);
  CHECK(seen.starts_with_state > 20);
  CHECK(seen.chunks_sent > 0);
  CHECK(seen.wipes > 0);
  CHECK(seen.power_failures > 0);
}

TEST_CASE("the view of a store does not see later commands") {
  store_files files;
  auto x = files.open("x");
  for (uint64_t i = 1; i <= 9; ++i)
    x->machine().apply(index_t{i}, example::append{std::to_string(i), "1 2\n"});
  auto whole = *state_of(*x);
  auto view = x->view();
  bytes pieces;
  for (uint64_t i = 10; view->read(pieces, 1); ++i) {
    x->machine().apply(index_t{2 * i}, example::erase{"8"});
    x->machine().apply(index_t{2 * i + 1}, example::append{"9", "later"});
  }
  CHECK(pieces == whole);
}

TEST_CASE(
  "a store that crashes while it loads has its old state or the new one") {
  store_files files;
  auto state_with = [&](const std::string& name, index_t index,
                        const std::string& key) {
    auto x = files.open(name);
    x->machine().apply(index, example::append{key, "a value"});
    return *state_of(*x);
  };
  auto old = state_with("x", index_t{1}, "old");
  auto other = state_with("y", index_t{5}, "other");
  auto wanted = state_with("z", index_t{9}, "wanted");
  for (size_t size = 0; size < other.size(); ++size) {
    auto x = files.open("x");
    CHECK(state_of(*x) == old);
    auto loader = x->loader();
    loader->write(bytes_view{other}.first(size));
    CHECK_THROWS(loader->finish());
  }
  auto x = files.open("x", 100);
  x->machine().apply(index_t{2}, example::append{"uncommitted", "a value"});
  auto loader = x->loader();
  for (auto& byte : wanted)
    loader->write({&byte, 1});
  loader->finish();
  CHECK_FALSE(x->machine().query({"uncommitted"}));
  x.reset();
  x = files.open("x");
  CHECK(x->applied_index() == index_t{9});
  CHECK(state_of(*x) == wanted);
}

TEST_CASE("a store refuses keys that LMDB cannot have") {
  store_files files;
  auto x = files.open("x");
  auto& store = x->machine();
  CHECK_FALSE(store.apply(index_t{1}, example::append{"", "v"}));
  CHECK_FALSE(
    store.apply(index_t{2}, example::append{std::string(512, 'k'), "v"}));
  CHECK_FALSE(store.apply(index_t{3}, example::erase{""}));
  CHECK(store.apply(index_t{4}, example::append{std::string(511, 'k'), ""})
        == 0u);
}
