#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/offline/replayed_group.hpp"
#include "caf/raft/testing/machine_probe.hpp"
#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "caf/raft/typed_machine.hpp"

#include "../../examples/lmdb_store/store.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>

// Machines that are durable by themselves: that of examples/lmdb_store with real files, whose
// commits are atomic, and one with a journal whose writes are torn.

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

struct journal {
  std::string lines;
  size_t flushed = 0;
};

/// Has the commands of the example, and appends a line to its journal for each.
class journal_store {
public:
  using commands = example::store::commands;
  using queries = example::store::queries;

  explicit journal_store(journal& file) : file_(&file) {
    // Without the line that was torn.
    file.lines.resize(file.lines.rfind('\n') + 1);
    read();
  }

  std::optional<uint64_t> apply(index_t index, const example::append& x) {
    file_->lines += fmt::format("{} {} {}\n", index.value, x.key, x.text);
    applied_ = index;
    return (values_[x.key] += x.text).size();
  }

  bool apply(index_t index, const example::erase& x) {
    file_->lines += fmt::format("{} {} -\n", index.value, x.key);
    applied_ = index;
    return values_.erase(x.key) > 0;
  }

  std::optional<std::string> query(const example::get& x) const {
    auto found = values_.find(x.key);
    return found != values_.end() ? std::optional{found->second} : std::nullopt;
  }

  index_t applied_index() const {
    return applied_;
  }

  index_t make_durable() {
    file_->flushed = file_->lines.size();
    return applied_;
  }

  std::unique_ptr<state_view> view() {
    return std::make_unique<whole_view>(to_bytes(file_->lines));
  }

  std::unique_ptr<state_loader> loader() {
    return std::make_unique<whole_loader>([this](bytes_view from) {
      *file_ = {std::string{as_text(from)}, from.size()};
      read();
    });
  }

private:
  void read() {
    values_.clear();
    std::istringstream in{file_->lines};
    for (std::string key, text; in >> applied_.value >> key >> text;)
      if (text == "-")
        values_.erase(key);
      else
        values_[key] += text;
  }

  journal* file_;
  index_t applied_;
  std::map<std::string, std::string> values_;
};

std::unique_ptr<state_machine> open_journal(journal& file) {
  return std::make_unique<typed_machine<journal_store>>(
    [&file] { return journal_store{file}; });
}

/// The same machine in a program from before `make_durable`.
struct earlier_journal : typed_machine<journal_store> {
  using typed_machine::typed_machine;

  in_machine::checkpoints* own_checkpoints() override {
    return nullptr;
  }
};

/// An even earlier program, whose snapshots have no indexes.
struct journal_in_memory : earlier_journal {
  using earlier_journal::earlier_journal;

  std::unique_ptr<state_view> view() override {
    bytes all;
    earlier_journal::view()->read(all, 1 << 20);
    std::istringstream in{std::string{as_text(all)}};
    std::string lines;
    for (std::string index, rest; in >> index && std::getline(in, rest);)
      lines += "0" + rest + "\n";
    return std::make_unique<whole_view>(to_bytes(lines));
  }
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

using disk_opener = std::function<std::unique_ptr<state_machine>(
  const std::string& name, random_source& rng)>;

void run_with_faults(uint64_t seed, const disk_opener& open, coverage& seen) {
  word_clients clients;
  sim_cluster* running = nullptr;
  cluster_settings cfg;
  cfg.seed = seed;
  cfg.make_machine_of = [&](server_id id, group_id) {
    // The files are in the member's directory, and are lost with it.
    auto result = open(fmt::format("{}-{}", id.value,
                                   running->disk(id).incarnation().value),
                       running->rng());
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
  if (faults.can_recover()) {
    clients.check(sim, faults.sound(), seen);
    for (auto id : faults.sound())
      if (auto* kept = sim.disk(id).snapshots().newest(group_id{1}))
        CHECK(kept->is_checkpoint);
  }
  seen.wipes += faults.count(wipe);
  seen.power_failures += faults.count(power) + faults.count(power_of_all);
}

} // namespace

TEST_CASE("a store on its own disk applies each command once, whatever fails") {
  coverage seen;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    store_files files;
    run_with_faults(
      seed,
      [&](auto& name, auto&) { return files.open(name, 1 + seed * seed); },
      seen);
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

TEST_CASE("a machine may lose or tear all that it has not made durable") {
  coverage seen;
  size_t torn = 0;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    std::map<std::string, journal> files;
    auto open = [&](const std::string& name, random_source& rng) {
      auto& [lines, flushed] = files[name];
      lines.resize(flushed + rng() % (lines.size() - flushed + 1));
      torn += !lines.empty() && lines.back() != '\n' ? 1 : 0;
      return open_journal(files[name]);
    };
    run_with_faults(seed, open, seen);
  }
  CHECK(seen.done > 300);
  CHECK(seen.chunks_sent > 0);
  CHECK(torn > 10);
}

TEST_CASE("a member whose machine cannot use its checkpoint does not start") {
  journal file;
  std::string failure;
  word_clients clients;
  cluster_settings cfg;
  cfg.members = 1;
  auto is_earlier = false;
  cfg.make_machine_of = [&](server_id,
                            group_id) -> std::unique_ptr<state_machine> {
    if (!is_earlier)
      return open_journal(file);
    return std::make_unique<earlier_journal>(
      [&] { return journal_store{file}; });
  };
  cfg.events = [&](const run_event& x) {
    if (auto* failed = std::get_if<member_failed>(&x.what))
      failure = failed->why;
  };
  sim_cluster sim{cfg};
  sim.start_all();
  while (file.flushed == 0
         || !sim.disk(server_id{1}).snapshots().newest(group_id{1})) {
    clients.send(sim, server_id{1});
    sim.run_for(100ms);
  }
  sim.crash(server_id{1}, crash_kind::process);
  std::string reason = "Put the database back";
  SUBCASE("its database is lost") {
    file = {};
  }
  SUBCASE("the program has no make_durable") {
    is_earlier = true;
    reason = "not durable by itself";
  }
  sim.start(server_id{1});
  sim.run_for(1s);
  CHECK(failure.find(reason) != failure.npos);
}

TEST_CASE("a state without an index outlives the loss of its database") {
  journal file;
  word_clients clients;
  cluster_settings cfg;
  cfg.members = 1;
  cfg.group.snapshot_entries = 1000;
  auto is_earlier = true;
  cfg.make_machine_of = [&](server_id,
                            group_id) -> std::unique_ptr<state_machine> {
    if (!is_earlier)
      return open_journal(file);
    return std::make_unique<journal_in_memory>(
      [&] { return journal_store{file}; });
  };
  sim_cluster sim{cfg};
  const server_id only{1};
  auto newest = [&] { return *sim.disk(only).snapshots().newest(group_id{1}); };
  auto take_snapshot = [&] {
    sim.snapshot(only, group_id{1}, 1s, [](auto&) {});
    sim.run_for(1s);
  };
  sim.start_all();
  sim.run_for(3s);
  clients.send(sim, only);
  sim.run_for(1s);
  take_snapshot();
  is_earlier = false;
  coverage seen;
  for (auto i = 0; i < 3; ++i) {
    sim.crash(only, crash_kind::process);
    file = {};
    sim.start(only);
    sim.run_for(3s);
    take_snapshot();
    clients.check(sim, {only}, seen);
  }
  CHECK(seen.done == 3);
  INFO("the first command makes the snapshot needless");
  clients.send(sim, only);
  sim.run_for(1s);
  CHECK(newest().is_checkpoint);
}

TEST_CASE("what a durable machine has applied is committed without a leader") {
  std::map<server_id, journal> files;
  word_clients clients;
  cluster_settings cfg;
  cfg.make_machine_of = [&](server_id id, group_id) {
    return open_journal(files[id]);
  };
  sim_cluster sim{cfg};
  sim.start_all();
  const server_id first{1};
  sim.run_for(5s);
  clients.send(sim, first);
  sim.run_for(1s);
  auto committed = [&] {
    index_t result;
    sim.ask_status(first, group_id{1},
                   [&](const status& x) { result = x.commit_index; });
    sim.run_for(1s);
    return result;
  };
  auto before = committed();
  REQUIRE(before > index_t{1});
  for (auto id : sim.ids())
    sim.crash(id, crash_kind::process);
  sim.start(first);
  sim.run_for(1s);
  CHECK(committed() == before);
}

TEST_CASE("only what needs the machine's disk waits for it") {
  /// Has to read the value of the key "cold" from its disk.
  struct slow_store : sample_store {
    explicit slow_store(const bool& is_read) : has_it(is_read) {
      // nop
    }

    bool lacks(bytes_view request, in_machine::disk_wait& wait) const {
      if (!has_it && as_text(request).find("cold") != std::string::npos)
        wait = [this] { return has_it; };
      return wait != nullptr;
    }

    bytes try_apply(const entry_info& entry, bytes_view command,
                    in_machine::disk_wait& wait) override {
      return lacks(command, wait) ? bytes{} : apply_entry(entry, command);
    }

    bytes try_query(bytes_view request, in_machine::disk_wait& wait) override {
      return lacks(request, wait) ? bytes{} : query(request);
    }

    const bool& has_it;
  };
  auto is_read = false;
  cluster_settings cfg;
  cfg.members = 1;
  cfg.make_machine_of = [&](server_id, group_id) {
    return std::make_unique<slow_store>(is_read);
  };
  sim_cluster sim{cfg};
  sim.start_all();
  sim.run_for(3s);
  std::string answered;
  auto send = [&](request_kind kind, const std::string& text) {
    sim.submit(server_id{1}, group_id{1}, kind, to_bytes(text), 10s,
               [&answered, text](const outcome& x) {
                 answered += x.code == errc::none ? text + ", " : "failure, ";
               });
    sim.run_for(100ms);
  };
  send(request_kind::query, "get cold");
  send(request_kind::command, "put a 1");
  send(request_kind::query, "get a");
  CHECK(std::exchange(answered, {}) == "put a 1, get a, ");
  send(request_kind::command, "put cold 1");
  send(request_kind::command, "put b 1");
  send(request_kind::local_query, "get b");
  CHECK(std::exchange(answered, {}) == "get b, ");
  is_read = true;
  sim.run_for(100ms);
  CHECK(answered == "get cold, put cold 1, put b 1, ");
}

TEST_CASE("each commit of a store has the index of its last command") {
  store_files files;
  {
    auto x = files.open("x", 2);
    for (uint64_t i = 1; i <= 3; ++i)
      x->machine().apply(index_t{i}, example::append{"a", "x"});
  }
  auto x = files.open("x");
  CHECK(x->applied_index() == index_t{2});
  CHECK(x->machine().query(example::get{"a"}) == "xx");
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

namespace {

/// Has three entries, each of which appends its index to the key `k`.
struct stopped_journal_store : offline::stopped_member {
  result_of<done>
  read_log(group_id, index_t first,
           const std::function<bool(const entry&)>& each) override {
    for (auto i = first; i <= index_t{3}; ++i)
      each(entry::make(
        i, term_t{1}, entry_kind::command,
        machine::encode_command(example::append{"k", to_string(i)})));
    return done{};
  }

  result_of<done>
  read_snapshot(group_id,
                const std::function<void(bytes_view)>& each) override {
    each(as_bytes(with_checkpoint.empty() ? "1 k 1\n" : "1"));
    return done{};
  }
};

} // namespace

TEST_CASE("a recovery takes a member's database, but not that of a trial") {
  stopped_journal_store member;
  offline::stored_group stored;
  stored.last = {term_t{1}, index_t{3}};
  stored.snapshot = {term_t{1}, index_t{1}};
  SUBCASE("without a snapshot") {
    stored.snapshot = {};
  }
  SUBCASE("with a whole snapshot") {
    // nop
  }
  SUBCASE("with a checkpoint") {
    member.with_checkpoint.insert(stored.group);
  }
  journal file{"1 k 1\n2 k 2\n"};
  offline::replay(member, stored, open_journal(file), {});
  CHECK(file.lines == "1 k 1\n2 k 2\n3 k 3\n");
  file.lines += "200000000000000 k trial\n";
  CHECK_THROWS(offline::replay(member, stored, open_journal(file), {}));
}
