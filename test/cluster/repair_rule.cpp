#include "caf/raft/cluster/admission.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;

TEST_CASE("a member gives up its data only if the others are a majority") {
  struct row {
    std::vector<uint64_t> voters;
    std::vector<uint64_t> outgoing;
    /// A learner that gets its vote back.
    uint64_t returning;
    bool may_member_1;
  };
  const std::vector<row> rows{
    {{1}, {}, 0, false},
    {{1, 2}, {}, 0, false},
    {{1, 2, 3}, {}, 0, true},
    {{1, 2, 3, 4}, {}, 0, true},
    {{2}, {}, 0, true},
    {{2}, {}, 1, true},
    {{1, 2}, {}, 3, true},
    {{1, 2, 3}, {1, 2}, 0, false},
    {{1, 2}, {1, 2, 3}, 0, false},
    {{2, 3, 4}, {1, 2, 3}, 0, true},
  };
  for (auto& x : rows) {
    CAPTURE(&x - rows.data());
    configuration members;
    for (uint64_t id = 1; id <= 4; ++id)
      members.members.push_back({.id = server_id{id},
                                 .address = {},
                                 .incarnation = {},
                                 .returns = id == x.returning});
    for (auto id : x.voters)
      members.voters.emplace_back(id);
    for (auto id : x.outgoing)
      members.outgoing.emplace_back(id);
    CHECK(can_be_readmitted(members, server_id{1}) == x.may_member_1);
  }
}

TEST_CASE("a voter that has missed the bootstrap cannot readmit another") {
  configuration members{.members = {{server_id{3}, "c:1", absent_incarnation}},
                        .voters = {server_id{1}, server_id{2}, server_id{3}}};
  CHECK_FALSE(can_be_readmitted(members, server_id{1}));
  members.members[0].incarnation = incarnation_t{3};
  CHECK(can_be_readmitted(members, server_id{1}));
}
