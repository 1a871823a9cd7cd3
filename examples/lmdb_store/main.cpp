// Restarts a member whose state machine (store.hpp) keeps its state in LMDB. It
// has no snapshot, and applies only the commands since its last commit.
//
//     lmdb_store [COMMANDS_BEFORE_THE_CHECKPOINT COMMANDS_AFTER_IT]

#include "../three_nodes.hpp"
#include "store.hpp"

#include <atomic>
#include <thread>

using namespace std::chrono_literals;
using caf::raft::ask;

std::atomic<size_t> commands_applied;
std::atomic<size_t> snapshots_loaded;

/// Counts the work of the store.
struct counted_store : example::store {
  using store::store;

  template <class Command>
  auto apply(caf::raft::index_t index, const Command& x) {
    ++commands_applied;
    return store::apply(index, x);
  }

  auto loader() {
    ++snapshots_loaded;
    return store::loader();
  }
};

CAF_RAFT_REGISTER(counted_store)

using handle = caf::raft::group_of<counted_store>;

handle spawn_store(three_nodes& nodes, size_t i) {
  caf::raft::settings cfg;
  cfg.snapshot_entries = 0; // This example takes its checkpoint itself.
  auto make = [&] {
    return counted_store{nodes.directory(i) / "machine-state", {}};
  };
  return *nodes[i].spawn_group(make, cfg);
}

/// Appends to the keys from `first` up to `end`, many at a time.
void fill(const handle& group, size_t first, size_t end) {
  caf::scoped_actor self{group.home_system()};
  auto send = [&](size_t key) {
    return self->request(group, 60s,
                         example::append{fmt::format("{:09}", key), "text"});
  };
  while (first < end) {
    std::vector<decltype(send(0))> open;
    while (first < end && open.size() < 500)
      open.push_back(send(first++));
    for (auto& x : open)
      x.receive(
        [](std::optional<uint64_t> size) {
          check(size == 4u, "the key is new");
        },
        [](const caf::error& why) { check(false, to_string(why)); });
  }
}

int main(int argc, char** argv) {
  size_t before = argc > 2 ? std::stoull(argv[1]) : 2500;
  size_t after = argc > 2 ? std::stoull(argv[2]) : 1200;
  three_nodes nodes;
  std::array groups{spawn_store(nodes, 0), spawn_store(nodes, 1),
                    spawn_store(nodes, 2)};
  fill(groups[2], 0, before);
  check(*ask(groups[2], caf::raft::make_snapshot{}) > before,
        "a checkpoint is taken");
  check(ask(groups[2], caf::raft::get_state{})->snapshot.size < 1000,
        "it is no copy of the state");
  fill(groups[2], before, before + after);
  example::get newest{fmt::format("{:09}", before + after - 1)};
  for (auto& x : groups)
    check(*ask(x, newest) == "text", "every member has the newest key");

  nodes.stop(2);
  commands_applied = snapshots_loaded = 0;
  auto begin = std::chrono::steady_clock::now();
  nodes.start(2);
  groups[2] = spawn_store(nodes, 2);
  auto passed = [&] {
    return (std::chrono::steady_clock::now() - begin) / 1ms;
  };
  ask(groups[2], caf::raft::get_state{}).value();
  auto log_checked = passed();
  // A member refuses local reads until it has its state again.
  while (!ask(groups[2], caf::raft::read_as::local{}, newest))
    std::this_thread::yield();
  fmt::print(
    "log checked after {} ms, state complete after {} ms; {} of {} commands "
    "applied, {} snapshots loaded\n",
    log_checked, passed(), commands_applied.load(), before + after,
    snapshots_loaded.load());
  check(ask(groups[2], caf::raft::read_as::local{}, newest)->value == "text",
        "the newest key is there again");
  check(commands_applied < 1000 && snapshots_loaded == 0,
        "only the newest are applied");
}
