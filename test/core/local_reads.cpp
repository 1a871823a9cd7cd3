#include "caf/raft/core/read_lease.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core::test;

TEST_CASE("after a restart, a state is complete at the end of the log or in a "
          "newer term") {
  auto holds = [](uint64_t term, uint64_t index) {
    constexpr entry_id log_end{term_t{3}, index_t{9}};
    return core::holds_all_committed({term_t{term}, index_t{index}}, log_end);
  };
  CHECK_FALSE(holds(0, 0));
  CHECK_FALSE(holds(3, 8));
  CHECK(holds(3, 9));
  // The end of the log was not committed, and a new leader replaced it.
  CHECK(holds(4, 7));
  CHECK_FALSE(holds(2, 7));
}

TEST_CASE("a new or readmitted member has the state of its group when it has "
          "applied the configuration that names it") {
  auto has_state = [](uint64_t applied, const configuration& members) {
    return core::has_group_state(index_t{applied}, members, member_sender(3));
  };
  CHECK_FALSE(has_state(7, conf({1, 2})));
  auto before = conf({1, 2, 3});
  before.members[2].incarnation = incarnation_t{99};
  CHECK_FALSE(has_state(7, before));
  CHECK(has_state(8, conf({1, 2, 3})));
  CHECK(has_state(8, conf({1, 2}, {}, {3})));
  // An initial member may have been away while the others wrote.
  CHECK_FALSE(has_state(0, conf({1, 2, 3})));
  CHECK(has_state(1, conf({1, 2, 3})));
}
