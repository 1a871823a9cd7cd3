#include "caf/raft/cluster/id_search.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

using enum introduction_verdict;

/// Member 3, to which members 1, 2, … have given these answers.
id_search after(const std::vector<introduction_verdict>& verdicts) {
  id_search result{server_id{3}, t0 + 2s};
  for (size_t i = 0; i < verdicts.size(); ++i)
    result.on_answer({member_sender(i + 1), verdicts[i], ""});
  return result;
}

} // namespace

TEST_CASE("an id that nobody confirms gives way to the expected one") {
  CHECK_FALSE(after({}).takes(server_id{2}, t0 + 1s));
  CHECK(after({}).takes(server_id{2}, t0 + 2s));
  CHECK(after({differs}).takes(server_id{4}, t0 + 2s));
  for (uint64_t id : {uint64_t{0}, uint64_t{3}, max_member_id + 1})
    CHECK_FALSE(after({}).takes(server_id{id}, t0 + 2s));
}

TEST_CASE("a member with an outdated configuration does not take an id away") {
  CHECK_FALSE(after({waiting, not_a_member}).takes(server_id{2}, t0 + 1min));
  CHECK_FALSE(after({lost_directory, differs}).takes(server_id{5}, t0 + 1min));
}

TEST_CASE("a removed id gives way to a higher one, whoever confirms it") {
  CHECK(after({lost_directory, not_a_member}).takes(server_id{4}, t0));
}

TEST_CASE("an answer counts only while its sender is connected") {
  auto x = after({waiting});
  x.on_gone(server_id{1});
  CHECK(x.takes(server_id{2}, t0 + 2s));
}
