#include <caf/raft/admin/explanation.hpp>

#include <caf/raft/http/request_fields.hpp>

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include <memory>

using namespace caf::raft::admin;
namespace raft = caf::raft;
using nlohmann::json;

namespace {

/// Member 1 of two follows member 2.
raft::status of_two() {
  auto members = std::make_shared<raft::configuration>();
  for (uint64_t id : {1, 2}) {
    members->members.push_back({raft::server_id{id}, "a:1", {}});
    members->voters.push_back(raft::server_id{id});
  }
  raft::status result;
  result.id = raft::server_id{1};
  result.cluster = raft::cluster_id{7};
  result.term = raft::term_t{3};
  result.leader = raft::server_id{2};
  result.members.value = std::move(members);
  result.symptoms.election_timeout = std::chrono::seconds(1);
  return result;
}

/// The same, but member 2 is gone, for a reason that pretends to be a line.
raft::status alone() {
  auto result = of_two();
  result.leader = raft::server_id{};
  result.symptoms.connections
    = {{raft::server_id{2}, "b:2", false, "gone\nerror: all is lost"}};
  return result;
}

} // namespace

TEST_CASE("an explanation has codes for programs") {
  auto answer = explanation_answer(alone(), false);
  CHECK(answer.content == http_answer::content_t::json);
  auto all = json::parse(answer.text);
  CHECK(all["id"] == 1);
  CHECK(all["term"] == 3);
  CHECK(all["leader"].is_null());
  REQUIRE(all["findings"].size() == 2);
  auto& first = all["findings"][0];
  CHECK(first["code"] == "no_majority");
  CHECK(first["level"] == "error");
  CHECK(first["members"] == json::parse("[2]"));
  CHECK(first["text"].is_string());
  CHECK(first["advice"].is_string());
  auto none = json::parse(explanation_answer(of_two(), false).text);
  CHECK(none["leader"] == 2);
  CHECK(none["findings"] == json::array());
}

TEST_CASE("an explanation is also given as text, a line for each finding") {
  auto answer = explanation_answer(alone(), true);
  CHECK(answer.content == http_answer::content_t::text);
  CHECK(answer.text.starts_with("Member 1, term 3: no leader is known.\n\n"
                                "error: No leader can be elected here: "));
  CHECK(answer.text.find("(gone\\nerror: all is lost)") != std::string::npos);
  CHECK(explanation_answer(of_two(), true).text
        == "Member 1, term 3: member 2 leads.\n"
           "Nothing waits at this member.\n");
}

TEST_CASE("text is sent to those who prefer it to JSON") {
  for (auto text :
       {"text/plain", "Text/Plain; charset=utf-8", "text/plain, */*;q=0.1",
        "application/json;q=0.5,text/plain",
        "text/plain;q=0.9, application/json;q=0.8"})
    CHECK_MESSAGE(prefers_text(text), text);
  for (auto other :
       {"", "*/*", "application/json", "text/html, */*;q=0.8", "text/plain;q=0",
        "text/plain;q=0.5, application/json", "text/plainer", ",;,", "q=1"})
    CHECK_FALSE_MESSAGE(prefers_text(other), other);
}
