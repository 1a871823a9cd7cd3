// A group for each tenant (docs/library/groups.md). The first request of a tenant
// creates its group, at whichever node it arrives. The groups have their leaders on
// all nodes, and sleep while there are no requests.

#include "../three_nodes.hpp"

#include <map>

using namespace caf::raft;

struct deposit {
  int64_t amount = 0;
};

struct account {
  using commands = list<deposit>;
  using queries = list<>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const deposit& x) {
    return balance += x.amount;
  }

  int64_t balance = 0;
};

CAF_RAFT_REGISTER(account)

group_of<account> account_of(const std::string& tenant,
                             const in_catalog::handle_of<account>& catalog) {
  ask(catalog, in_catalog::create{tenant}).value(); // Unless it exists.
  return *ask(catalog, in_catalog::open{tenant});
}

int main() {
  three_nodes nodes;
  auto catalogs = nodes.spawn_catalog<account>();
  std::map<uint64_t, int> led_by;
  for (size_t i = 0; i < 20; ++i) {
    auto group = account_of(fmt::format("tenant-{}", i), catalogs[i % 3]);
    check(*ask(group, deposit{5}) == 5, "each tenant has its own account");
    ++led_by[ask(group, get_state{})->leader.value];
  }
  for (auto [node, groups] : led_by)
    fmt::print("node {} leads {} groups\n", node, groups);
  check(*ask(account_of("tenant-0", catalogs[1]), deposit{1}) == 6,
        "all nodes have the same account");
  ask(catalogs[2], in_catalog::remove{"tenant-0"}).value();
  check(ask(catalogs[0], in_catalog::list{})->size() == 19, "a tenant is gone");
  check(*ask(account_of("tenant-0", catalogs[0]), deposit{1}) == 1,
        "a removed account begins anew");
}
