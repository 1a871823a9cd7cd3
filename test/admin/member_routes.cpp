#include "caf/raft/admin/operations.hpp"

#include "http/support/played_call.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>

using namespace caf::raft;
using namespace http_testing;

namespace {

plan routed(const std::string& text, std::string_view body = {}) {
  static const route_options options{
    .other_rows = operation_routes(std::make_shared<operations>())};
  return route(request_from(text, body), options);
}

} // namespace

TEST_CASE("only a committed configuration has an entity tag") {
  status current;
  current.members = {index_t{4}, std::make_shared<configuration>()};
  current.commit_index = index_t{9};
  auto get = [&](const std::string& header) {
    return played_call{routed("GET /members" + header)}.reply(current).result();
  };
  CHECK(get("").version == index_t{4});
  CHECK(get(R"( If-None-Match: "4")").status == 304);
  // A new leader may replace an uncommitted configuration.
  current.commit_index = index_t{3};
  CHECK_FALSE(get("").version);
  CHECK(get(R"( If-None-Match: "4")").status == 200);
  CHECK(get(R"( If-Match: "4")").status == 412);
  CHECK(get(" If-Match: *").status == 200);
  // The initial configuration has index zero and a tag; no configuration has
  // none.
  current.members.index = index_t{0};
  CHECK(get(R"( If-None-Match: "0")").status == 304);
  current.members.value = nullptr;
  CHECK(get(R"( If-None-Match: "0")").status == 200);
}

TEST_CASE("a member is missing only if the leader's configuration lacks it") {
  status current;
  configuration members;
  members.members.push_back({server_id{1}, "a:1", {}});
  current.members = {index_t{4},
                     std::make_shared<configuration>(std::move(members))};
  current.commit_index = index_t{9};
  members_changed refusal;
  refusal.code = errc::rejected;
  refusal.index = index_t{4};
  auto answer_for = [&](const std::string& text, std::string_view body = {}) {
    return played_call{routed(text, body)}
      .reply(refusal)
      .reply(current)
      .result()
      .status;
  };
  CHECK(answer_for("DELETE /members/7") == 404);
  CHECK(answer_for("DELETE /members/b:2") == 404);
  CHECK(answer_for("DELETE /members/1") == 409);
  CHECK(answer_for("DELETE /members/a:1") == 409);
  CHECK(answer_for("POST /members/1", R"({"address":"b:2"})") == 409);
  CHECK(played_call{routed("DELETE /members/7")}
          .reply(refusal)
          .time_out()
          .result()
          .status
        == 409);
  // Another configuration may have the member.
  refusal.index = index_t{5};
  CHECK(answer_for("DELETE /members/7") == 409);
  refusal.index = index_t{4};
  current.commit_index = index_t{3};
  CHECK(answer_for("DELETE /members/7") == 409);
  current.members.value = nullptr;
  CHECK(answer_for("DELETE /members/7") == 409);
}
