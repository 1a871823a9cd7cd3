// When the log actor commits, syncs, reserves space and gives up. The store
// records how it is called.

#include "caf/raft/node/disk_actors.hpp"

#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>

using namespace caf::raft;
using namespace net;
using namespace std::chrono_literals;

namespace {

constexpr size_t MiB = 1 << 20;

constexpr group_id group{1};

/// Records how it is called. Its reserved space grows by 1 MiB at a time, up to
/// `wanted`.
class noting_store : public storage::log_store {
public:
  const storage::identity& owner() const override {
    return owner_;
  }

  result_of<done> bootstrap(cluster_id cluster,
                            configuration_ptr initial) override {
    if (full)
      return disk_full();
    notes += 'b';
    owner_.cluster = cluster;
    owner_.initial = std::move(initial);
    durable_ = commits_;
    return done{};
  }

  result_of<done> store_founding(bytes record) override {
    if (full)
      return disk_full();
    notes += record.empty() ? 'r' : 'f';
    owner_.founding = std::move(record);
    return done{};
  }

  std::vector<group_id> groups() const override {
    return {};
  }

  result_of<storage::recovered_log> recover(group_id, size_t) override {
    return storage::recovered_log{};
  }

  result_of<done> commit(std::span<const log_write> batch) override {
    size_t bytes = 0;
    for (auto& x : batch)
      bytes += size_in_bytes(x.append);
    if (bytes > ahead_)
      return disk_full();
    ahead_ -= bytes;
    notes += 'c';
    durable_ = commits_++;
    if (meanwhile)
      meanwhile();
    return done{};
  }

  uint64_t durable_commits() const override {
    return durable_;
  }

  result_of<done> sync() override {
    if (broken)
      return failure{errc::storage_failed, "the disk is broken"};
    if (durable_ == commits_)
      return done{};
    notes += 's';
    durable_ = commits_;
    return done{};
  }

  bool needs_seal() const override {
    return has_journal && sealed_ < commits_;
  }

  result_of<done> seal() override {
    if (needs_seal())
      notes += 'e';
    sealed_ = commits_;
    return done{};
  }

  size_t free_space() const override {
    return ahead_;
  }

  bool reclaim_space() override {
    broken |= fails_to_grow && notes.ends_with('s');
    if (!full && !broken && ahead_ < wanted)
      ahead_ += MiB;
    return full || broken || ahead_ >= wanted;
  }

  result_of<entries> read(group_id, index_t, index_t, size_t) const override {
    return entries{};
  }

  /// Called during each commit.
  std::function<void()> meanwhile;
  /// One letter for each successful call: `c` for a commit, `s` for a sync, `b`
  /// for a bootstrap, `e` for a seal, `f` for a record of the founding and `r` for its
  /// removal.
  std::string notes;
  size_t wanted = 32 * MiB;
  bool full = false;
  bool broken = false;
  bool has_journal = false;
  /// Reserving space fails if the last call was a sync.
  bool fails_to_grow = false;

private:
  static failure disk_full() {
    return {errc::no_space, "no space left on device"};
  }

  storage::identity owner_;
  size_t ahead_ = 0;
  uint64_t sealed_ = 0;
  uint64_t commits_ = 0;
  uint64_t durable_ = 0;
};

struct fixture : virtual_process {
  fixture() {
    auto give_up = [this](const failure& why) { end = why.text; };
    log = spawn_log_actor(sys.system(), placement::scheduled, disk, logger{},
                          fatal_handler{give_up});
    run();
  }

  void begin() {
    tell(log, recover_group{group, 0, server.as<log_client>()});
    tell(log, report_stored{group, role.as<stored_listener>()});
  }

  /// Queues a write without letting the log actor run.
  void enqueue(size_t bytes, std::optional<hard_state> state = {}) {
    log_write write;
    write.group = group;
    write.number = write_id{++last_write};
    write.state = state;
    if (bytes > 0)
      write.append
        = {entry::make(index_t{last_write}, term_t{1}, entry_kind::command,
                       caf::raft::bytes(bytes))};
    post_from_outside(log, store{std::move(write)});
  }

  void put(size_t bytes, std::optional<hard_state> state = {}) {
    enqueue(bytes, state);
    run();
  }

  /// @returns The newest write that was reported as stored.
  uint64_t stored() {
    for (auto& x : role.take<log_stored>())
      stored_ = x.up_to->value;
    return stored_;
  }

  std::string notes() {
    return std::exchange(disk->notes, {});
  }

  std::shared_ptr<noting_store> disk = std::make_shared<noting_store>();
  collector<recovered, term_stored, disk_space> server{sys.system()};
  collector<log_stored> role{sys.system()};
  collector<cluster_bootstrapped, founding_stored> node{sys.system()};
  log_actor log;
  uint64_t last_write = 0;
  std::string end;

private:
  uint64_t stored_ = 0;
};

} // namespace

TEST_CASE("a single write is synced at once") {
  fixture f;
  f.begin();
  f.put(100);
  CHECK(f.notes() == "cs");
  CHECK(f.stored() == 1);
}

TEST_CASE("writes that wait together are committed together") {
  fixture f;
  f.begin();
  for (int i = 0; i < 5; ++i)
    f.enqueue(100);
  f.run();
  CHECK(f.notes() == "cs");
  CHECK(f.stored() == 5);
}

TEST_CASE("small writes are committed apart from large ones, and are durable "
          "before these begin") {
  fixture f;
  f.begin();
  for (size_t bytes : {100, 100, 1 << 20, 1 << 20, 100, 32 << 10, 100})
    f.enqueue(bytes);
  f.run();
  CHECK(f.notes() == "csccsccs");
  CHECK(f.stored() == 7);
}

TEST_CASE(
  "while more writes wait, each commit makes the previous one durable") {
  fixture f;
  f.begin();
  f.disk->meanwhile = [&] {
    if (f.disk->notes.size() > 8)
      return;
    f.enqueue(100);
    f.enqueue(100);
  };
  f.put(100);
  CHECK(f.notes() == "cccccccccs");
  CHECK(f.stored() == 17);
}

TEST_CASE("a term or a vote is synced at once, even if more writes wait") {
  fixture f;
  f.begin();
  f.disk->meanwhile = [&] {
    if (f.disk->notes.size() == 1)
      f.enqueue(100);
  };
  f.put(0, hard_state{term_t{1}, server_id{1}});
  CHECK(f.notes() == "cscs");
  CHECK(f.stored() == 2);
}

TEST_CASE("the server is told of durable terms only") {
  fixture f;
  f.begin();
  f.put(100);
  CHECK(f.server.take<term_stored>().empty());
  f.enqueue(0, hard_state{term_t{3}, server_id{}});
  f.enqueue(0, hard_state{term_t{4}, server_id{1}});
  f.put(100);
  auto terms = f.server.take<term_stored>();
  REQUIRE(terms.size() == 1);
  CHECK(*terms[0].newest == term_t{4});
  CHECK(f.stored() == 4);
}

TEST_CASE("a new role is told what is already durable") {
  fixture f;
  collector<log_stored> next{f.sys.system()};
  f.begin();
  f.put(100);
  f.put(100);
  f.tell(f.log, report_stored{group, next.as<stored_listener>()});
  auto told = next.take<log_stored>();
  REQUIRE(told.size() == 1);
  CHECK(*told[0].up_to == write_id{2});
  CHECK(f.stored() == 2);
  // From now on, only the new one is told.
  f.put(100);
  CHECK(next.take<log_stored>().size() == 1);
  CHECK(f.stored() == 2);
}

TEST_CASE("a full disk does not delay earlier commits") {
  fixture f;
  f.begin();
  f.disk->full = true;
  f.disk->meanwhile = [&] {
    if (f.last_write == 1)
      f.enqueue(64 * MiB);
  };
  f.put(MiB);
  CHECK(f.notes() == "cs");
  CHECK(f.stored() == 1);
  f.run_for(10s);
  CHECK(f.notes().empty());
  f.disk->full = false;
  f.disk->wanted = 128 * MiB;
  f.run_for(300ms);
  CHECK(f.notes() == "cs");
  CHECK(f.stored() == 2);
}

TEST_CASE("reserved space is replenished even while more writes wait") {
  fixture f;
  f.begin();
  REQUIRE(f.disk->free_space() == 32 * MiB);
  f.disk->meanwhile = [&] {
    if (f.last_write < 20)
      f.enqueue(4 * MiB);
  };
  f.put(4 * MiB);
  CHECK(f.notes() == std::string(20, 'c') + "s");
  CHECK(f.stored() == 20);
}

TEST_CASE("a full disk delays the bootstrap of a cluster") {
  fixture f;
  f.disk->full = true;
  f.tell(f.log, bootstrap_cluster{cluster_id{9}, nullptr,
                                  f.node.as<bootstrap_client>()});
  f.run_for(10s);
  CHECK(f.end.empty());
  CHECK(f.node.take<cluster_bootstrapped>().empty());
  f.disk->full = false;
  f.run_for(300ms);
  auto said = f.node.take<cluster_bootstrapped>();
  REQUIRE(said.size() == 1);
  CHECK(said.front().cluster == cluster_id{9});
  f.run_for(10s);
  CHECK(f.notes() == "b");
}

TEST_CASE("a founder's promises stay until its first state is durable") {
  fixture f;
  auto node = f.node.as<bootstrap_client>();
  f.disk->full = true;
  f.tell(f.log, store_founding{{.promised = {1, incarnation_t{3}}}, node});
  f.tell(f.log, bootstrap_cluster{cluster_id{9}, nullptr, node, true});
  CHECK(f.node.take<founding_stored>().empty());
  f.disk->full = false;
  f.run_for(300ms);
  CHECK(f.node.take<founding_stored>().size() == 1);
  CHECK(f.notes() == "fb");
  log_write first{group, write_id{1}, hard_state{}, {}, {}, log_base{}};
  f.tell(f.log,
         bootstrap_cluster{cluster_id{9}, nullptr, node, false, {first}});
  CHECK(f.notes() == "bcsr");
  CHECK(f.node.take<cluster_bootstrapped>().size() == 2);
}

TEST_CASE("a full disk is retried four times a second") {
  fixture f;
  f.begin();
  f.disk->full = true;
  f.put(64 * MiB);
  f.tell(f.log, bootstrap_cluster{cluster_id{9}, nullptr,
                                  f.node.as<bootstrap_client>()});
  auto timers = 0;
  for (auto end = f.sys.now() + 10s;
       f.sys.next_timer() && *f.sys.next_timer() <= end; ++timers) {
    f.sys.fire_next_timer();
    f.run();
  }
  CHECK(timers == 40);
}

TEST_CASE("more space is noticed without a write if there is little") {
  fixture f;
  f.disk->wanted = 5 * MiB;
  f.begin();
  f.server.take<disk_space>();
  f.disk->wanted = 32 * MiB;
  f.run_for(1s);
  auto said = f.server.take<disk_space>();
  REQUIRE(!said.empty());
  CHECK(said.back().free_space == 32 * MiB);
}

TEST_CASE("a need for space is answered only when the answer changes") {
  fixture f;
  f.begin();
  f.disk->full = true;
  f.server.take<disk_space>();
  auto answers_to = [&](size_t bytes) {
    std::vector<std::string> result;
    for (int i = 0; i < 3; ++i)
      f.tell(f.log, need_space{group, bytes});
    for (auto& x : f.server.take<disk_space>())
      result.emplace_back(x.problem.empty() ? "fine" : "full");
    return result;
  };
  CHECK(answers_to(2 * MiB) == std::vector<std::string>{"fine"});
  CHECK(answers_to(40 * MiB) == std::vector<std::string>{"full"});
  f.tell(f.log, report_stored{group, f.role.as<stored_listener>()});
  CHECK(f.server.take<disk_space>().at(0).problem.empty());
}

TEST_CASE("a failure to reserve space ends the member at once") {
  fixture f;
  f.begin();
  f.disk->fails_to_grow = true;
  f.disk->wanted = 64 * MiB;
  f.put(100);
  CHECK(f.notes() == "cs");
  CHECK(f.end == "the disk is broken");
}

TEST_CASE("the newest commit is sealed in a pause, and at the end") {
  fixture f;
  collector<stopped> owner{f.sys.system()};
  f.disk->has_journal = true;
  f.begin();
  for (auto i = 0; i < 4; ++i) {
    f.put(100);
    f.run_for(200ms);
  }
  CHECK(f.notes() == "cscscscs");
  f.run_for(300ms);
  CHECK(f.notes() == "e");
  f.run_for(10s);
  f.enqueue(100);
  post_from_outside(f.log, stop_log{owner.as<stop_listener>()});
  f.run();
  CHECK(f.notes() == "cse");
}

TEST_CASE("a log actor that stops stores all queued writes") {
  fixture f;
  collector<stopped> owner{f.sys.system()};
  f.begin();
  f.enqueue(100);
  f.enqueue(1 << 20);
  post_from_outside(f.log, stop_log{owner.as<stop_listener>()});
  f.run();
  CHECK(f.notes() == "cscs");
  CHECK(f.stored() == 2);
  CHECK(owner.take<stopped>().size() == 1);
}

TEST_CASE("a group is dropped after its writes, and hears nothing afterwards") {
  fixture f;
  collector<stopped> listener{f.sys.system()};
  f.begin();
  f.enqueue(100);
  post_from_outside(f.log, drop_group{group, listener.as<stop_listener>()});
  f.disk->meanwhile = [&] { CHECK(listener.take<stopped>().empty()); };
  f.run();
  CHECK(f.notes() == "cs");
  CHECK(listener.take<stopped>().size() == 1);
  f.server.take<disk_space>();
  f.disk->wanted *= 2;
  f.tell(f.log, wake{});
  CHECK(f.server.take<disk_space>().empty());
}

TEST_CASE("only a new group is told of the space when it starts") {
  fixture f;
  f.begin();
  f.server.take<disk_space>();
  collector<recovered, term_stored, disk_space> other{f.sys.system()};
  f.tell(f.log, recover_group{group_id{2}, 0, other.as<log_client>()});
  CHECK(f.server.take<disk_space>().empty());
  CHECK(other.take<disk_space>().at(0).free_space == f.disk->wanted);
}
