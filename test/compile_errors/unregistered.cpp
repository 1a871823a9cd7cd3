// An application that has forgotten to register a state machine gets one error,
// however it uses the group.

#include "caf/raft/node.hpp"

#include <vector>

namespace {

struct add {
  int number = 0;
};

struct total {
  int number = 0;
};

struct receipt {
  int number = 0;
};

// error: write CAF_RAFT_REGISTER(its_class) after the class
struct counter {
  using commands = caf::raft::list<add>;
  using queries = caf::raft::list<total>;

  receipt apply(caf::raft::index_t, const add&) {
    return {};
  }

  std::vector<receipt> query(const total&) const {
    return {};
  }
};

} // namespace

bool use(caf::raft::node& node) {
  auto group = *node.spawn_group<counter>();
  return caf::raft::ask(group, add{}) && caf::raft::ask(group, total{});
}
