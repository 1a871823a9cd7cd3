// An actor that sends several requests in a row with co_await. It books two seats,
// and gives the first one back if the second one is taken.

#include "../three_nodes.hpp"

#include "caf/raft/task.hpp"

#include <future>
#include <set>

namespace raft = caf::raft;

using raft::as_client::once;
using raft::in_actor::request;
using raft::in_actor::task;

struct book {
  int32_t seat = 0;
};

struct give_back {
  int32_t seat = 0;
};

struct theater {
  using commands = raft::list<book, give_back>;
  using queries = raft::list<>;
  static constexpr bool snapshots = true;

  bool apply(raft::index_t, const book& x) {
    return taken.insert(x.seat).second;
  }

  bool apply(raft::index_t, const give_back& x) {
    return taken.erase(x.seat) > 0;
  }

  std::set<int32_t> taken;
};

CAF_RAFT_REGISTER(theater)

/// The first parameter tells a task in which actor it runs.
task<bool> book_pair(caf::scheduled_actor*, raft::group_of<theater> group,
                     int32_t seat) {
  auto first = co_await request(group, once{}, book{seat});
  if (!first.value())
    co_return false;
  auto second = co_await request(group, once{}, book{seat + 1});
  if (second.value())
    co_return true;
  auto returned = co_await request(group, once{}, give_back{seat});
  check(returned.value(), "the first seat was ours");
  co_return false;
}

task<> find_pair(caf::scheduled_actor* self, raft::group_of<theater> group,
                 std::promise<int32_t> found) {
  for (int32_t seat = 1;; ++seat) {
    auto is_booked = co_await book_pair(self, group, seat);
    if (is_booked) {
      found.set_value(seat);
      co_return;
    }
  }
}

int main() {
  three_nodes nodes;
  auto groups = nodes.spawn_group<theater>();
  check(*raft::ask(groups[0], book{2}), "somebody else has seat 2");
  std::promise<int32_t> found;
  auto result = found.get_future();
  auto clerk = nodes.system().spawn([&](caf::event_based_actor* self) {
    find_pair(self, groups[1], std::move(found));
  });
  auto seat = result.get();
  fmt::print("booked seats {} and {}\n", seat, seat + 1);
  check(seat == 3, "these are the first two free seats side by side");
  check(*raft::ask(groups[2], book{1}), "seat 1 was given back");
}
