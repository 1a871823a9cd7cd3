// What the routes answer to the replies of the group.

#include "http/support/http_text.hpp"
#include "kvnode/support/route_text.hpp"

#include <caf/raft/admin/health.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

using namespace kvnode;
using namespace kvnode::testing;
using namespace caf::raft;
using namespace std::chrono_literals;
using nlohmann::json;

namespace {

std::string wire(const http_answer& x, answer_form form = {}) {
  std::string result;
  append(result, x, form);
  return http_testing::undated(result);
}

outcome outcome_of(const kvnode::answer& from) {
  return {request_id{1}, errc::none, encode(from), {}, {}};
}

kvnode::answer of_kind(kvnode::answer::kind_t kind, uint64_t version = 0) {
  kvnode::answer result;
  result.kind = kind;
  result.version = version_t{version};
  return result;
}

/// @param request As for `request_from`.
template <class Reply>
http_answer answer_to(std::string_view request, const Reply& reply,
                      std::string_view body = {}) {
  return played_call{routed(request, body)}.reply(reply).result();
}

/// Removes a member by raftexample's path.
http_answer plain_answer_to(const members_changed& reply) {
  return played_call{routed("DELETE /3")}
    .reply(key_found(0))
    .reply(reply)
    .result();
}

using kind = kvnode::answer::kind_t;

status sample_status() {
  auto members = std::make_shared<configuration>();
  members->members = {{server_id{1}, "127.0.0.1:1", incarnation_t{255}, false},
                      {server_id{2}, "127.0.0.1:2", {}, true}};
  members->voters = {server_id{1}};
  status result;
  result.id = server_id{1};
  result.incarnation = incarnation_t{255};
  result.cluster = cluster_id{0xabc};
  result.role = role_name::leader;
  result.term = term_t{3};
  result.leader = server_id{1};
  result.commit_index = index_t{9};
  result.applied_index = index_t{8};
  result.first_index = index_t{1};
  result.last_index = index_t{9};
  result.members = {index_t{4}, members};
  result.peers
    = {{server_id{2}, index_t{9}, index_t{10}, "replicate", 12ms, 350us}};
  result.leader_uptime = 133148ms;
  result.stages = {{"write", "queue", 7, 1500ns, 20us, 2ms, 2100us, {3}},
                   {"read", "total", 1, 9us, 9us, 9us}};
  auto payload = encode(command{command::op_t::put, "k1", as_bytes("v1"), {}});
  result.last_entry = entry::make(index_t{9}, term_t{3}, entry_kind::command,
                                  payload);
  return result;
}

json parsed(const http_answer& x) {
  return json::parse(x.body());
}

} // namespace

TEST_CASE("a write is answered with the new version or the reason it failed") {
  std::string request = "PUT /kv/a";
  CHECK(wire(answer_to(request, outcome_of(of_kind(kind::done, 12))))
        == "HTTP/1.1 204 No Content\r\nETag: \"12\"\r\n\r\n");
  CHECK(wire(answer_to("DELETE /kv/a", outcome_of(of_kind(kind::done))))
        == "HTTP/1.1 204 No Content\r\n\r\n");
  CHECK(answer_to("DELETE /kv/a", outcome_of(of_kind(kind::not_found))).status
        == 404);
  auto refused = answer_to(request,
                           outcome_of(of_kind(kind::precondition_failed, 3)));
  CHECK(refused.status == 412);
  CHECK(refused.version == version_t{3});
  CHECK(parsed(refused)["error"] == "precondition_failed");
}

TEST_CASE("a read is answered with the value and its version") {
  std::string request = "GET /kv/a";
  auto found = of_kind(kind::found, 7);
  found.value = as_bytes("hello");
  auto result = outcome_of(found);
  auto ok = answer_to(request, result);
  CHECK(wire(ok)
        == "HTTP/1.1 200 OK\r\nETag: \"7\"\r\n"
           "Content-Type: application/octet-stream\r\n"
           "Content-Length: 5\r\n\r\nhello");
  CHECK(wire(ok, {.head = true, .last = true})
        == "HTTP/1.1 200 OK\r\nETag: \"7\"\r\nConnection: close\r\n"
           "Content-Type: application/octet-stream\r\n"
           "Content-Length: 5\r\n\r\n");
  CHECK(wire(ok, {.head = true, .http_1_0 = true}).find("Connection: keep")
        != ~size_t{0});
  request = R"(GET /kv/a If-None-Match: "5", "7")";
  CHECK(wire(answer_to(request, result))
        == "HTTP/1.1 304 Not Modified\r\nETag: \"7\"\r\n\r\n");
  request = R"(GET /kv/a If-None-Match: "6")";
  CHECK(answer_to(request, result).status == 200);
  request = "GET /kv/a If-None-Match: *";
  CHECK(answer_to(request, result).status == 304);
  CHECK(answer_to(request, outcome_of(of_kind(kind::not_found))).status == 404);
}

TEST_CASE("an empty value is answered with 200") {
  std::string request = "GET /kv/a";
  auto result = outcome_of(of_kind(kind::found, 7));
  CHECK(wire(answer_to(request, result)).ends_with("Length: 0\r\n\r\n"));
}

TEST_CASE("a list is answered as JSON with values in base64") {
  kvnode::answer page = of_kind(kind::page);
  page.items = {{"a", version_t{3}, as_bytes("hi")},
                {"\xff", version_t{4}, as_bytes("")}};
  page.next = "b";
  auto result = outcome_of(page);
  auto answer = answer_to("GET /kv", result);
  CHECK(answer.text
        == R"({"items":[{"key":"a","value":"aGk=","version":3},)"
           R"({"key_base64":"/w==","value":"","version":4}],"next":"b"})");
  page.items.clear();
  page.next = {};
  CHECK(answer_to("GET /kv", outcome_of(page)).text
        == R"({"items":[],"next":null})");
}

TEST_CASE("every error code has a status, a name and a message") {
  struct row {
    errc code;
    unsigned of_write;
    unsigned of_read;
  };
  for (auto& x : std::vector<row>{
         {errc::no_leader, 503, 503},
         {errc::overloaded, 429, 429},
         {errc::no_space, 503, 503},
         {errc::outcome_unknown, 504, 503},
         {errc::rejected, 409, 409},
         {errc::invalid_argument, 400, 400},
         {errc::too_large, 413, 413},
         {errc::compacted, 404, 404},
         {errc::storage_failed, 504, 503},
         {errc::wrong_cluster, 503, 503},
         {errc::removed, 503, 503},
       }) {
    CAPTURE(to_string(x.code));
    for (auto text : {"", "because \xff"}) {
      outcome result{.id = request_id{1}, .code = x.code, .text = text};
      auto answer = answer_to("PUT /kv/a", result);
      CHECK(answer.status == x.of_write);
      // An invalid request has the same name wherever it was detected.
      auto name = x.of_write == 400 ? "bad_request" : to_string(x.code);
      CHECK(parsed(answer)["error"] == name);
      CHECK_FALSE(parsed(answer)["message"].get<std::string>().empty());
      auto retry = x.of_write == 429 || x.of_write == 503;
      CHECK((wire(answer).find("Retry-After: 1\r\n") != std::string::npos)
            == retry);
      CHECK(answer_to("GET /kv/a", result).status == x.of_read);
      CHECK(answer_to("GET /kv", result).status == x.of_read);
    }
  }
}

TEST_CASE("a late answer is 504 for writes and 503 for reads") {
  auto late = [](std::string_view request) {
    return played_call{routed(request)}.time_out().result();
  };
  for (auto x :
       {"PUT /kv/a", "POST /leadership", "POST /snapshot", "DELETE /members/3"})
    CHECK_MESSAGE(late(x).status == 504, x);
  CHECK(played_call{routed("DELETE /3")}
          .reply(key_found(0))
          .time_out()
          .result()
          .status
        == 504);
  for (auto x :
       {"GET /kv/a", "GET /kv", "GET /status", "GET /members", "GET /metrics",
        "GET /health", "GET /livez", "GET /explain", "GET /log", "DELETE /3"}) {
    CAPTURE(x);
    CHECK(late(x).status == 503);
    CHECK(parsed(late(x))["error"] == "timeout");
  }
  CHECK(parsed(late("GET /health"))["health"] == "false");
}

TEST_CASE("a membership change is answered with its result") {
  raft::members_changed result;
  result.index = index_t{7};
  result.members = *sample_status().members.value;
  result.losses_survived = 1;
  auto done = answer_to("POST /members/a:1", result);
  CHECK(done.status == 200);
  CHECK(done.version == version_t{7});
  CHECK(parsed(done)["index"] == 7);
  CHECK(parsed(done)["losses_survived"] == 1);
  CHECK(parsed(done)["members"].size() == 2);
  CHECK(plain_answer_to(result).status == 204);
  result.code = errc::rejected;
  result.text = "because";
  CHECK(answer_to("POST /members/a:1", result).status == 409);
  CHECK(answer_to(R"(POST /members/a:1 If-Match: "5")", result).status == 412);
  CHECK(answer_to(R"(POST /members/a:1 If-Match: "7")", result).status == 409);
  result.code = errc::outcome_unknown;
  CHECK(answer_to("POST /members/a:1", result).status == 504);
  result.code = errc::removed;
  CHECK(answer_to("POST /members/a:1", result).status == 503);
}

TEST_CASE("the status has all documented fields") {
  played_call call{routed("GET /status")};
  call.statistics.of(0).requests = 5;
  auto answer = call.reply(sample_status()).result();
  CHECK(answer.text.starts_with(
    R"({"id":1,"role":"leader","term":3,"leader":1,"commit_index":9,)"
    R"("applied_index":8,"first_index":1,"last_index":9,"snapshot_index":0,)"
    R"("members":[{"id":1,"address":"127.0.0.1:1","voter":true,)"));
  auto all = parsed(answer);
  CHECK(all["members"][1]["voter"] == false);
  CHECK(all["members"][1]["promote"] == true);
  CHECK(all["peers"]
        == json::parse(R"([{"id":2,"match_index":9,"next_index":10,)"
                       R"("state":"replicate","last_ack_ms":12,)"
                       R"("round_trip_us":350.0,"usual_ack_us":null,)"
                       R"("priority":0}])"));
  CHECK(all["leader_uptime_ms"] == 133148);
  CHECK(all["last_log"]
        == json::parse(R"({"term":3,"index":9,"kind":"command",)"
                       R"("command":{"op":"put","key":"k1","value":"v1"}})"));
  CHECK(all["cluster_id"] == "0000000000000abc");
  CHECK(all["incarnation"] == "00000000000000ff");
  CHECK(all["waiting_for"].is_null());
  CHECK(all["trouble"].is_null());
  CHECK(all["leader_unreachable"] == false);
  auto& queue = all["stages_us"]["write"]["queue"];
  CHECK(queue["sum"] == 2100.0);
  CHECK(queue["below"].size() == latency_bounds);
  CHECK(queue["below"][0] == 3);
  for (auto* x : {&queue, &all["stages_us"]["read"]["total"]}) {
    x->erase("sum");
    x->erase("below");
  }
  CHECK(all["stages_us"]
        == json::parse(R"({"write":{"queue":{"count":7,"p50":1.5,"p99":20.0,)"
                       R"("max":2000.0}},"read":{"total":{"count":1,)"
                       R"("p50":9.0,"p99":9.0,"max":9.0}}})"));
  CHECK(all["http"]["requests"] == 5);
}

TEST_CASE("status and members have the versions that the member knows") {
  auto x = sample_status();
  x.version = "0.2.0";
  x.symptoms.connections = {{.id = server_id{2}, .address = {}, .problem = {}}};
  for (auto request : {"GET /status", "GET /members"}) {
    auto members = [&] { return parsed(answer_to(request, x))["members"]; };
    x.symptoms.connections[0].version = "0.1.0";
    CHECK(members()[0]["version"] == "0.2.0");
    CHECK(members()[1]["version"] == "0.1.0");
    x.symptoms.connections[0].version.clear();
    CHECK_FALSE(members()[1].contains("version"));
  }
  auto all = parsed(answer_to("GET /status", x));
  CHECK(all["version"] == "0.2.0");
}

TEST_CASE("pages of other origins read the status if they name the cluster") {
  std::string request = "GET /status";
  CHECK(answer_to(request, sample_status()).header.empty());
  request = "GET /status?cluster=0000000000000abd";
  CHECK(answer_to(request, sample_status()).header.empty());
  request = "GET /status?cluster=0000000000000abc";
  CHECK(answer_to(request, sample_status()).header
        == "Access-Control-Allow-Origin: *\r\n");
  // A member without a cluster has no id to name.
  request = "GET /status?cluster=0000000000000000";
  CHECK(answer_to(request, status{}).header.empty());
}

TEST_CASE(
  "followers and members without a cluster omit fields from the status") {
  auto follower = sample_status();
  follower.role = role_name::follower;
  follower.leader = {};
  auto all = parsed(answer_to("GET /status", follower));
  CHECK(all["leader"].is_null());
  CHECK_FALSE(all.contains("peers"));
  CHECK_FALSE(all.contains("leader_uptime_ms"));
  status waiting;
  waiting.waiting_for = "waits for member 2";
  all = parsed(answer_to("GET /status", waiting));
  CHECK(all["members"] == json::array());
  CHECK(all["cluster_id"].is_null());
  CHECK(all["last_log"].is_null());
  CHECK(all["waiting_for"] == "waits for member 2");
  CHECK(answer_to("GET /members", waiting).text
        == R"({"index":null,"members":[]})");
}

TEST_CASE("a member is healthy if it knows a leader and can serve") {
  auto health = [&](const status& x) { return answer_to("GET /health", x); };
  auto good = sample_status();
  CHECK(health(good).status == 200);
  CHECK(parsed(health(good))
        == json{{"status", "ok"},
                {"leader", 1},
                {"cluster_tag", "e29c2c65"},
                {"health", "true"}});
  auto alone = good;
  alone.leader = {};
  CHECK(health(alone).status == 503);
  CHECK(parsed(health(alone))["health"] == "false");
  auto full = good;
  full.trouble = "the disk is full";
  CHECK(health(full).status == 503);
  CHECK(parsed(health(full))["message"] == "the disk is full");
  auto stuck = good;
  stuck.symptoms.commit_waits = std::chrono::hours(1);
  CHECK(parsed(health(stuck))["error"] == "commit_waits");
  stuck.symptoms.is_machine_stuck = true;
  CHECK(parsed(health(stuck))["error"] == "machine_stuck");
  auto cut_off = good;
  cut_off.symptoms.is_leader_unreachable = true;
  CHECK(health(cut_off).status == 503);
  CHECK(parsed(health(cut_off))["error"] == "leader_unreachable");
  auto waiting = good;
  waiting.waiting_for = "member 2";
  CHECK(parsed(health(waiting))["message"] == "member 2");
}

TEST_CASE("a member is live whatever it waits for") {
  status stuck;
  stuck.waiting_for = "member 2";
  stuck.trouble = "the disk is full";
  auto answer = answer_to("GET /livez", stuck);
  CHECK(answer.status == 200);
  CHECK(parsed(answer) == json{{"status", "live"}});
}

TEST_CASE("a verbose health check tells when the certificate expires") {
  std::string request = "GET /health?verbose";
  auto member = sample_status();
  CHECK(parsed(answer_to(request, member))["certificate"].is_null());
  member.certificate = certificate_status{
    wall_time{std::chrono::seconds{1'767'225'600}}, 100h, 365 * 24h};
  CHECK(parsed(answer_to(request, member))["certificate"]
        == json{{"expires", "2026-01-01T00:00:00Z"}, {"days_left", 4}});
  // That may be the reason.
  member.leader = {};
  member.certificate->left = -25h;
  auto answer = answer_to(request, member);
  CHECK(answer.status == 503);
  CHECK(parsed(answer)["error"] == "no_leader");
  CHECK(parsed(answer)["certificate"]["days_left"] == -1);
}

TEST_CASE("a joint configuration shows its outgoing voters") {
  auto status = sample_status();
  auto joint = std::make_shared<configuration>(*status.members.value);
  joint->outgoing = {server_id{2}};
  status.members.value = joint;
  auto all = parsed(answer_to("GET /members", status));
  CHECK(all["index"] == 4);
  CHECK(all["members"][0]["outgoing_voter"] == false);
  CHECK(all["members"][1]["outgoing_voter"] == true);
}

TEST_CASE("the log shows the contents of commands and configurations") {
  log_page page;
  page.first_index = index_t{1};
  page.last_index = index_t{9};
  page.commit_index = index_t{8};
  auto add = [&](entry_kind kind, const bytes& payload) {
    page.content.push_back(
      entry::make(index_t{page.content.size() + 1}, term_t{2}, kind, payload));
  };
  add(entry_kind::noop, {});
  add(entry_kind::command, encode(command{command::op_t::put,
                                          "k",
                                          as_bytes("\xff"),
                                          {condition::kind_t::absent, {}}}));
  add(entry_kind::command,
      encode(command{command::op_t::del,
                     "\xfe",
                     {},
                     {condition::kind_t::version, version_t{5}}}));
  add(entry_kind::command, bytes(16, std::byte{0xff}));
  auto configuration = sample_status().members.value;
  page.content.push_back(
    entry::make(index_t{5}, term_t{2}, configuration, bytes(8)));
  auto all = parsed(answer_to("GET /log", page));
  CHECK(all["last_index"] == 9);
  CHECK(all["commit_index"] == 8);
  CHECK(all["next"] == 6);
  auto& list = all["entries"];
  CHECK(list[0] == json::parse(R"({"index":1,"term":2,"kind":"noop"})"));
  CHECK(list[1]["command"]
        == json::parse(R"({"op":"put","key":"k","value_base64":"/w==",)"
                       R"("if_none_match":"*"})"));
  CHECK(
    list[2]["command"]
    == json::parse(R"({"op":"delete","key_base64":"/g==","if_match":"5"})"));
  CHECK(list[3]["command"]["op"] == "unknown");
  CHECK(list[4]["kind"] == "configuration");
  CHECK(list[4]["members"][0]["address"] == "127.0.0.1:1");
}

TEST_CASE("a page of the log is bounded in bytes") {
  log_page page;
  page.last_index = index_t{3};
  std::string value(3 << 20, 'x');
  auto payload = encode(command{command::op_t::put, "k", as_bytes(value), {}});
  for (uint64_t i = 1; i <= 3; ++i)
    page.content.push_back(
      entry::make(index_t{i}, term_t{1}, entry_kind::command, payload));
  auto all = parsed(answer_to("GET /log", page));
  CHECK(all["entries"].size() == 1);
  CHECK(all["next"] == 2);
  page.content.erase(page.content.begin(), page.content.begin() + 2);
  CHECK(parsed(answer_to("GET /log", page))["next"].is_null());
}

TEST_CASE("the status shows only the size of a large value") {
  auto status = sample_status();
  std::string value(1 << 20, 'x');
  status.last_entry = entry::make(
    index_t{9}, term_t{3}, entry_kind::command,
    encode(command{command::op_t::put, "k", as_bytes(value), {}}));
  auto all = parsed(answer_to("GET /status", status));
  CHECK(all["last_log"]["command"]["value_size"] == value.size());
  CHECK_FALSE(all["last_log"]["command"].contains("value"));
}

TEST_CASE("a snapshot is answered with its last index") {
  outcome result;
  result.entry = {term_t{3}, index_t{70}};
  CHECK(answer_to("POST /snapshot", result).text == R"({"index":70})");
}

TEST_CASE("a transfer is answered with the new leader") {
  CHECK(answer_to("POST /leadership", outcome{}, R"({"to":2})").text
        == R"({"leader":2})");
  CHECK(answer_to("POST /leadership", outcome{}).text == "{}");
}

TEST_CASE("the ETag of a membership change is the index of the configuration") {
  raft::members_changed result;
  result.index = raft::index_t{7};
  result.members.members.push_back({raft::server_id{1}, "a:1", {}});
  result.members.voters.push_back(raft::server_id{1});
  std::string request = "POST /members/a:1";
  auto ok = wire(answer_to(request, result));
  CHECK(ok.find("200 OK") != std::string::npos);
  CHECK(ok.find("ETag: \"7\"\r\n") != std::string::npos);
  CHECK(ok.find("\"losses_survived\":0") != std::string::npos);
  CHECK(plain_answer_to(result).status == 204);
  // The initial configuration has index zero.
  result.index = raft::index_t{};
  CHECK(wire(answer_to(request, result)).find("ETag: \"0\"\r\n")
        != std::string::npos);
  result.code = errc::rejected;
  result.text = "the last voter stays";
  CHECK(answer_to(request, result).status == 409);
  request = R"(POST /members/a:1 If-Match: "0")";
  CHECK(answer_to(request, result).status == 409);
  request = R"(POST /members/a:1 If-Match: "5")";
  CHECK(answer_to(request, result).status == 412);
  result.code = errc::removed;
  CHECK(answer_to(request, result).status == 503);
  result.code = errc::outcome_unknown;
  CHECK(answer_to(request, result).status == 504);
}

TEST_CASE("a member that is to vote is healthy only when its vote counts") {
  constexpr raft::server_id one{1};
  constexpr raft::server_id two{2};
  raft::status own;
  own.id = two;
  own.incarnation = raft::incarnation_t{5};
  own.leader = one;
  raft::configuration all{{{one, "a:1", raft::incarnation_t{1}},
                           {two, "b:1", raft::incarnation_t{3}}},
                          {one, two}};
  auto is_healthy = [&] {
    own.members.value = std::make_shared<raft::configuration>(all);
    return !raft::admin::ailment_of(own);
  };
  CHECK_FALSE_MESSAGE(is_healthy(), "its former directory is listed");
  all.members[1].incarnation = own.incarnation;
  CHECK(is_healthy());
  all.outgoing = {one};
  CHECK_FALSE_MESSAGE(is_healthy(), "it is being promoted");
  std::swap(all.outgoing, all.voters);
  CHECK_MESSAGE(is_healthy(), "it is being demoted");
  all.outgoing.clear();
  CHECK_MESSAGE(is_healthy(), "it stays a learner");
  all.members[1].promote = true;
  CHECK_FALSE(is_healthy());
  all.members[0].leave = true;
  CHECK_FALSE_MESSAGE(is_healthy(), "it waits for other new members");
  std::swap(all.members[1].promote, all.members[1].leave);
  CHECK_FALSE_MESSAGE(is_healthy(), "it has lost its vote before it leaves");
}
