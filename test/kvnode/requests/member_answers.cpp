#include "kvnode/requests/answers.hpp"

#include <doctest/doctest.h>

#include <memory>

using namespace kvnode;
using namespace caf::raft;

TEST_CASE("only a committed configuration has an entity tag") {
  http_counters counts;
  status current;
  current.members = {index_t{4}, std::make_shared<configuration>()};
  current.commit_index = index_t{9};
  reply_plan plain;
  plain.kind = answer_kind::members;
  auto known = plain;
  known.known.versions = {4};
  auto get = [&](const reply_plan& plan) {
    return make_answer(plan, current, counts);
  };
  CHECK(get(plain).version == version_t{4});
  CHECK(get(known).status == 304);
  // A new leader may replace an uncommitted configuration.
  current.commit_index = index_t{3};
  CHECK_FALSE(get(plain).version);
  CHECK(get(known).status == 200);
  auto only = plain;
  only.only = entity_tags{};
  only.only->versions = {4};
  CHECK(get(only).status == 412);
  only.only->any = true;
  CHECK(get(only).status == 200);
  // The initial configuration has index zero and a tag; no configuration has
  // none.
  known.known.versions = {0};
  current.members.index = index_t{0};
  CHECK(get(known).status == 304);
  current.members.value = nullptr;
  CHECK(get(known).status == 200);
}

TEST_CASE("a member is missing only if the leader's configuration lacks it") {
  status current;
  configuration members;
  members.members.push_back({server_id{1}, "a:1", {}});
  current.members = {index_t{4},
                     std::make_shared<configuration>(std::move(members))};
  current.commit_index = index_t{9};
  auto answer_for = [&](const wanted_member& x, uint64_t newest = 4) {
    auto step = find_member(x, index_t{newest},
                            error_answer(409, "rejected", "the last voter"));
    auto next = step.then.next_by_status(current);
    return std::get<http_answer>(next.first).status;
  };
  CHECK(answer_for({server_id{7}, {}}) == 404);
  CHECK(answer_for({{}, "b:2"}) == 404);
  CHECK(answer_for({server_id{1}, {}}) == 409);
  CHECK(answer_for({{}, "a:1"}) == 409);
  // This one is to move.
  CHECK(answer_for({server_id{1}, "b:2"}) == 409);
  // Another configuration may have the member.
  CHECK(answer_for({server_id{7}, {}}, 5) == 409);
  current.commit_index = index_t{3};
  CHECK(answer_for({server_id{7}, {}}) == 409);
  current.members.value = nullptr;
  CHECK(answer_for({server_id{7}, {}}) == 409);
}
