// A cache in a process outside the group. It gets the state once, and then each
// change as it happens, also while members stop. It answers lookups by itself.

#include "../three_nodes.hpp"

#include "caf/raft/remote_group.hpp"

#include <map>
#include <thread>

using namespace caf::raft;
using namespace caf::raft::as_client;

using price_list = std::map<std::string, int64_t>;

struct set_price {
  std::string item;
  int64_t cents = 0;
};

struct all_prices {};

struct shop {
  using commands = list<set_price>;
  using queries = list<all_prices>;
  static constexpr bool snapshots = true;

  index_t apply(index_t index, const set_price& x) {
    prices[x.item] = x.cents;
    return index;
  }

  price_list query(const all_prices&) const {
    return prices;
  }

  price_list prices;
};

CAF_RAFT_REGISTER(shop)

caf::behavior cache(caf::event_based_actor* self, const group_of<shop>& group) {
  follow_state<shop>(group, self, all_prices{});
  auto copy = std::make_shared<shop>();
  return {
    [copy](applied_state, price_list& all) { copy->prices = std::move(all); },
    [self, copy](const applied_command& x) {
      auto apply = [&](auto& y) { copy->apply(x.entry.index(), y); };
      if (!visit_command<shop>(x, apply))
        self->quit(); // The command is of a newer version.
    },
    [copy](const std::string& item) -> int64_t {
      return copy->prices.contains(item) ? copy->prices.at(item) : 0;
    },
    [self](const feed_ended&) { self->quit(); },
  };
}

int main() {
  three_nodes nodes;
  auto members = nodes.spawn_group<shop>();
  std::vector<std::string> addresses;
  addresses.reserve(members.size());
  for (auto& x : members)
    addresses.push_back(
      fmt::format("127.0.0.1:{}", *publish_group(x, 0, "127.0.0.1")));
  check(bool{ask(members[0], set_price{"tea", 300})}, "tea has a price");

  // The other process.
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  remote_group<shop> group{sys, addresses};
  auto prices = caf::actor_cast<handle<caf::result<int64_t>(std::string)>>(
    sys.spawn(cache, *group));
  auto await = [&](const std::string& item, int64_t cents) {
    while (*ask(prices, item) != cents)
      std::this_thread::yield();
    fmt::print("the cache says: {} costs {}\n", item, cents);
  };

  await("tea", 300);
  check(bool{ask(*group, set_price{"milk", 120})}, "milk has a price");
  await("milk", 120);
  auto leader = ask(members[0], get_state{}).value().leader.value - 1;
  nodes.stop(leader % 3);
  check(bool{ask(members[(leader + 1) % 3], set_price{"tea", 320})},
        "the others go on");
  await("tea", 320);
}
