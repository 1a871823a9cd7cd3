#include "kvnode/api/etcd/rpc.hpp"
#include "kvnode/support/api_fixture.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <string>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::literals;

namespace {

constexpr auto denied = "403 !7 permission denied";
constexpr auto keep_alive = "/etcdserverpb.Lease/LeaseKeepAlive";

} // namespace

// The answers in these tables are those of etcd 3.4.23, but for their revisions. In
// base64, "YQ==" is "a", "Yg==" is "b", and so on.

// clang-format off
TEST_CASE_FIXTURE(api_fixture, "the gateway answers about keys as etcd does") {
  expect({
    {"kv/range", R"({"key":"YQ=="})", "200 {@1}"},
    {"kv/range", "", "400 !3 key is not provided"},
    {"kv/put", R"({"key":"YQ==","value":"+/+/"})", "200 {@2}"},
    {"kv/put", R"({"key":"YQ==","value":"Mg==","prevKv":true,"x":["}"]} more)",
     R"(200 {@3,"prev_kv":{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1","value":"+/+/"}})"},
    {"kv/put", R"({"key":"Yg==","prev_kv":true,"lease":null})", "200 {@4}"},
    {"kv/range", R"({"key":"AA==","range_end":"AA==","limit":"1","sort_order":"DESCEND","sort_target":1})",
     R"(200 {@4,"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"3","version":"2","value":"Mg=="}],"more":true,"count":"2"})"},
    {"kv/range", R"({"key":"AA==","range_end":"AA==","max_mod_revision":-1})", R"(200 {@4,"count":"2"})"},
    {"kv/txn", R"({"compare":[{"key":"YQ==","target":"VALUE","value":"Mg=="}],"success":[
       {"request_range":{"key":"Yg==","count_only":true}},{"requestPut":{"key":"Yw=="}},
       {"request_txn":{"success":[{"request_delete_range":{"key":"Yg=="}}]}}]})",
     R"(200 {@5,"succeeded":true,"responses":[{"response_range":{"header":{"revision":"4"},"count":"1"}},)"
     R"({"response_put":{"header":{"revision":"5"}}},{"response_txn":{"header":{},"succeeded":true,"responses":)"
     R"([{"response_delete_range":{"header":{"revision":"5"},"deleted":"1"}}]}}]})"},
    {"kv/txn", R"({"compare":[{"key":"YQ==","target":"MOD","result":"LESS","mod_revision":3}],"failure":[{"request_txn":{}}]})",
     R"(200 {@5,"responses":[{"response_txn":{"header":{},"succeeded":true}}]})"},
    {"kv/txn", R"({"success":[{}]})", "400 !3 key not found"},
    {"kv/txn", R"({"success":[{"request_put":{"key":"YQ=="}},{"request_put":{"key":"YQ=="}}]})",
     "400 !3 duplicate key given in txn request"},
    {"kv/deleterange", R"({"key":"Yw==","prev_kv":true})",
     R"(200 {@6,"deleted":"1","prev_kvs":[{"key":"Yw==","create_revision":"5","mod_revision":"5","version":"1"}]})"},
    {"kv/deleterange", R"({"key":"Yw=="})", "200 {@6}"},
    {"kv/put", R"({"key":"eg==","ignore_value":true})", "400 !3 key not found"},
    {"kv/put", R"({"key":"YQ==","lease":5})", "404 !5 requested lease not found"},
    {"kv/compaction", R"({"revision":3})", "200 {@6}"},
    {"kv/range", R"({"key":"YQ==","revision":2})", "400 !11 mvcc: required revision has been compacted"},
    {"kv/range", R"({"key":"YQ==","revision":99})", "400 !11 mvcc: required revision is a future revision"},
    {"auth/authenticate", R"({"name":"a"})", "412 !9 authentication is not enabled"},
    {"nothing", "{}", "404 Not Found\n"},
  });
}

TEST_CASE_FIXTURE(api_fixture, "the time of a lease is told when it is known") {
  facts->awaits_lease_ages = true;
  post("lease/timetolive", R"({"ID":6})");
  running->on_alarm();
  channel->settle();
  CHECK(channel->sent.empty());
  facts->awaits_lease_ages = false;
  running->on_alarm();
  channel->settle();
  CHECK(channel->sent.size() == 1);
}

TEST_CASE_FIXTURE(api_fixture, "the gateway answers about leases as etcd does") {
  expect({
    {"lease/grant", R"({"TTL":100,"ID":7})", R"(200 {@1,"ID":"7","TTL":"100"})"},
    {"lease/grant", R"({"TTL":"50","ID":"-8"})", R"(200 {@1,"ID":"-8","TTL":"50"})"},
    {"lease/grant", R"({"TTL":100,"ID":7})", "412 !9 lease already exists"},
    {"lease/grant", R"({"TTL":9000000001})", "400 !11 too large lease TTL"},
    {"lease/timetolive", R"({"ID":6})", R"(200 {@1,"ID":"6","TTL":"-1"})"},
    {"lease/keepalive", R"({"ID":7} {"ID":6}{"ID":-8})",
     R"(200 {"result":{@1,"ID":"7","TTL":"100"}})" "\n" R"({"result":{@1,"ID":"6"}})" "\n"
     R"({"result":{@1,"ID":"-8","TTL":"50"}})" "\n"},
    {"lease/keepalive", "", "200 "},
    {"kv/lease/revoke", R"({"ID":-8})", "200 {@1}"},
    {"lease/revoke", R"({"ID":-8})", "404 !5 requested lease not found"},
    {"lease/leases", "", R"(200 {@1,"leases":[{"ID":"7"}]})"},
  });
}

TEST_CASE_FIXTURE(api_fixture, "a body of countless renewals starts few of them") {
  std::string body;
  for (auto i = 0; i <= 100'000; ++i)
    body += "{}";
  auto before = store.last;
  CHECK(post("lease/keepalive", body).starts_with("429 "));
  CHECK(store.last - before == 256);
}

TEST_CASE_FIXTURE(api_fixture, "a token holds for all that a request touches") {
  require_tokens({{"all", token_role::write}, {"reader", token_role::read},
                  {"a", token_role::admin, {}, "a"}});
  expect({
    {"kv/range", R"({"key":"YQ=="})", "400 !3 user name is empty"},
    {"lease/grant", "{}", "400 !3 user name is empty"},
    {"maintenance/status", "{}", "400 !3 user name is empty"},
    {"auth/authenticate", R"({"name":"all","password":"a"})", "400 !3 authentication failed, invalid user ID or password"},
    {"auth/authenticate", R"({"name":"a","password":"a"})", R"(200 {@1,"token":"a"})"},
  });
  token = "other";
  expect({{"kv/range", R"({"key":"YQ=="})", "401 !16 invalid auth token"}});
  token = "Bearer all";
  post("lease/grant", R"({"TTL":100,"ID":7})");
  expect({
    {"kv/put", R"({"key":"Yg==","lease":7})", "200 {@3}"},
    {"maintenance/transfer-leadership", R"({"targetID":1})", denied},
  });
  token = "reader";
  expect({
    {"kv/txn", R"({"success":[{"request_range":{"key":"YQ=="}}]})",
     R"(200 {@3,"succeeded":true,"responses":[{"response_range":{"header":{"revision":"3"}}}]})"},
    {"kv/txn", R"({"failure":[{"request_put":{"key":"YQ=="}}]})", denied},
    {"lease/revoke", R"({"ID":7})", denied},
  });
  token = "a";
  history->takes_senders = true;
  expect({
    {"kv/range", R"({"key":"YQ==","range_end":"Yg=="})", "200 {@3}"},
    {"kv/range", R"({"key":"YQ==","range_end":"YgA="})", denied},
    {"kv/range", R"({"key":"YQ==","range_end":"AA=="})", denied},
    {"kv/deleterange", R"({"key":"Yg=="})", denied},
    {"kv/txn", R"({"compare":[{"key":"Yg=="},{"key":"YQ=="}]})", denied},
    {"kv/txn", R"({"failure":[{"request_txn":{"success":[{"request_range":{"key":"Yg=="}}]}}]})", denied},
    {"kv/txn", R"({"success":[{"request_txn":{"success":[{"request_put":{"key":"YQ==","lease":7}}]}}]})", denied},
    {"lease/leases", "", denied},
    {"kv/compaction", R"({"revision":2})", denied},
    {"maintenance/hash", "", denied},
    {"maintenance/transfer-leadership", R"({"targetID":1})", denied},
    {"lease/grant", R"({"TTL":100,"ID":8})", R"(200 {@3,"ID":"8","TTL":"100"})"},
    {"kv/put", R"({"key":"YQ==","lease":8})", "200 {@6}"},
    {"kv/put", R"({"key":"YQ==","lease":6})", "404 !5 requested lease not found"},
    {"lease/revoke", R"({"ID":7})", denied},
    {"lease/revoke", R"({"ID":8})", "200 {@9}"},
  });
  CHECK(post("lease/timetolive", R"({"ID":7,"keys":true})").find("keys") == std::string::npos);
}
// clang-format on

TEST_CASE_FIXTURE(api_fixture, "the deepest transaction gets a whole answer") {
  auto nest = [](const std::string& x) {
    return R"({"success":[{"request_txn":)" + x + "}]}";
  };
  std::string deep = R"({"success":[{"request_put":{"key":"YQ=="}},)"
                     R"({"request_range":{"key":"YQ=="}}]})";
  for (int i = 0; i < 30; ++i)
    deep = nest(deep);
  CHECK(post("kv/txn", deep).find(R"("count":"1")") != deep.npos);
  CHECK(post("kv/txn", nest(deep)).find("too deeply") != deep.npos);
}

TEST_CASE_FIXTURE(api_fixture, "the gateway refuses values of another type") {
  CHECK(post("kv/txn", R"({"success":{}})").starts_with("400 "));
  for (const auto* field :
       {R"("limit":2.0)", R"("limit":9223372036854775808)", R"("limit":"1x")",
        R"("keys_only":"true")", R"("range_end":"YQ")", R"("range_end":"-_-_")",
        R"("sort_order":"descend")", R"("sort_target":9)", R"("limit":)"}) {
    CAPTURE(field);
    auto answer = post("kv/range", R"({"key":"YQ==",)"s + field + "}");
    CHECK(answer.ends_with(R"("code":3})"));
  }
}

TEST_CASE_FIXTURE(api_fixture, "many small parts are refused early") {
  auto parts = [&](size_t count) {
    return post(
      "kv/txn",
      fmt::format(R"({{"success":[{}]}})",
                  fmt::join(std::vector<std::string>(count, "{}"), ",")));
  };
  CHECK(parts(129) == expanded("400 !3 too many operations in txn request"));
  CHECK(parts(60'000).find("too many elements") != std::string::npos);
  auto commas = R"({"key":"YQ==","x":"\")" + std::string(200'000, ',') + "\"}";
  CHECK(post("kv/range", commas) == expanded("200 {@1}"));
}

TEST_CASE_FIXTURE(api_fixture, "clients do not repeat a slow MoveLeader") {
  open("/etcdserverpb.Maintenance/MoveLeader");
  pb::MoveLeaderRequest request;
  request.set_targetid(1);
  deliver(request);
  // The member catches up first.
  channel->answer_next();
  channel->failure = raft::errc::outcome_unknown;
  channel->settle();
  CHECK(channel->end == grpc_code::unknown);
  CHECK(channel->end_text.ends_with("leader transfer took too long"));
}

TEST_CASE("an answer invites a repetition only if nothing was done") {
  auto invites = [](auto code) {
    std::string text;
    append(text, etcd::json_error(etcd::error_of(code), false), {});
    return text.find("Retry-After") != std::string::npos;
  };
  CHECK(invites(raft::errc::no_leader));
  CHECK_FALSE(invites(raft::errc::outcome_unknown));
  CHECK_FALSE(invites(store_error::result_dropped));
}

TEST_CASE_FIXTURE(api_fixture,
                  "a null does not hide the other name of a field") {
  expect({{"kv/put", R"({"key":"YQ==","ignore_value":null,"ignoreValue":true})",
           "400 !3 key not found"}});
}

TEST_CASE_FIXTURE(api_fixture, "failures of the group have etcd's texts") {
  using raft::errc;
  for (auto [code, text] :
       {std::pair{errc::no_leader, "503 !14 no leader"},
        {errc::outcome_unknown, "503 !14 request timed out"},
        {errc::storage_failed, "503 !14 request timed out"},
        {errc::removed, "503 !14 server stopped"},
        {errc::overloaded, "429 !8 too many requests"},
        {errc::no_space, "429 !8 mvcc: database space exceeded"},
        {errc::too_large, "400 !3 request is too large"}}) {
    failure = code;
    expect({{"kv/put", R"({"key":"YQ=="})", text}});
  }
  failure = errc::no_leader;
  expect(
    {{"lease/keepalive", R"({"ID":1})",
      R"(503 {"error":{"grpc_code":14,"http_code":503,"message":)"
      R"("etcdserver: no leader","http_status":"Service Unavailable"}})"}});
  facts->max_value = 2;
  expect({{"kv/put", R"({"key":"YQ==","value":"YWJj"})",
           "400 !3 request is too large"}});
}

TEST_CASE_FIXTURE(api_fixture,
                  "a serializable read asks the leader only for the future") {
  direct_store lagging;
  own_copy = &lagging;
  post("kv/put", R"({"key":"Yg=="})");
  expect({{"kv/range", R"({"key":"YQ==","serializable":true})", "200 {@1}"},
          {"kv/range", R"({"key":"YQ=="})", "200 {@2}"},
          {"kv/range", R"({"key":"YQ==","serializable":true,"revision":2})",
           "200 {@2}"}});
}

TEST_CASE_FIXTURE(api_fixture, "a nested transaction is never serializable") {
  direct_store lagging;
  own_copy = &lagging;
  post("kv/put", R"({"key":"Yg=="})");
  auto is_local = [&](const std::string& parts) {
    auto answer = post("kv/txn", R"({"success":[)" + parts + "]}");
    REQUIRE(answer.starts_with("200 "));
    return answer.find(R"("revision":"2")") == answer.npos;
  };
  std::string read = R"({"request_range":{"key":"YQ==","serializable":true}})";
  CHECK(is_local(read));
  CHECK(!is_local(R"({"request_txn":{"success":[)" + read + "]}}"));
  CHECK(!is_local(read + R"(,{"request_txn":{}})"));
}

TEST_CASE_FIXTURE(api_fixture, "a call waits for the switch of the store") {
  history->is_switched = false;
  CHECK(post("kv/put", R"({"key":"YQ=="})") == "0 ");
  running->on_alarm();
  channel->settle();
  CHECK(store.last.value == 1);
  SUBCASE("and is served after it") {
    history->is_switched = true;
    running->on_alarm();
    channel->settle();
    CHECK("200 " + channel->sent.at(0) == expanded("200 {@2}"));
  }
  SUBCASE("but not for long") {
    for (int i = 0; i < 200 && !channel->end; ++i)
      running->on_alarm();
    channel->settle();
    CHECK(channel->status == 503);
    CHECK(store.last.value == 1);
  }
}

TEST_CASE_FIXTURE(api_fixture, "members and status need no leader") {
  store.run(raft::request_kind::command,
            encode_request(member_record{raft::server_id{2}, "<two>",
                                         "http://a:1,http://b:1"}));
  own_copy = &store;
  failure = raft::errc::no_leader;
  status.members.value
    = std::make_shared<raft::configuration>(raft::configuration{
      {{raft::server_id{2}, "a:2", {}}, {raft::server_id{3}, "c:2", {}}},
      {raft::server_id{2}}});
  CHECK(post("cluster/member/list", "")
          .ends_with(R"("members":[{"ID":"2","name":"\u003ctwo\u003e",)"
                     R"("peerURLs":["http://a:2"],"clientURLs":["http://a:1",)"
                     R"("http://b:1"]},{"ID":"3","peerURLs":["http://c:2"],)"
                     R"("isLearner":true}]})"));
  status.cluster.value = 1;
  CHECK(post("maintenance/status", "").find(R"(["etcdserver: no leader"])")
        != std::string::npos);
  CHECK(post("cluster/member/list", R"({"linearizable":true})")
        == expanded("503 !14 no leader"));
  CHECK(post("maintenance/downgrade", "").starts_with("501 "));
  // Patroni needs only the URLs for clients.
  require_tokens({{"all", token_role::admin}});
  auto list = post("cluster/member/list", "");
  CHECK(list.find("clientURLs") != list.npos);
  CHECK(list.find("peerURLs") == list.npos);
}

TEST_CASE_FIXTURE(api_fixture,
                  "a list of members without a named voter is refused") {
  facts->name = "two";
  raft::configuration all{{{raft::server_id{1}, "a:2", {}}},
                          {raft::server_id{1}}};
  SUBCASE("at a member that was removed, or is not listed yet") {
    // nop
  }
  SUBCASE("at a learner") {
    all.members.push_back({facts->member, "b:2", {}});
  }
  status.members.value = std::make_shared<raft::configuration>(all);
  CHECK(post("cluster/member/list", "").starts_with("503 "));
}

TEST_CASE_FIXTURE(api_fixture, "a call of gRPC gets one message and a status") {
  open("/etcdserverpb.KV/Nothing");
  CHECK(running == nullptr);
  pb::PutRequest request;
  request.set_key("a");
  open("/etcdserverpb.KV/Put");
  deliver(request);
  deliver(request);
  channel->settle();
  CHECK(channel->end == grpc_code::ok);
  pb::PutResponse response;
  REQUIRE(response.ParseFromString(channel->sent.at(0)));
  CHECK(response.header().revision() == 2);
  CHECK(store.last.value == 2);
  open("/etcdserverpb.KV/Put");
  running->on_message("\xff");
  CHECK(channel->end == grpc_code::internal);
  open("/etcdserverpb.KV/Put");
  running->on_end_of_input();
  CHECK(channel->end == grpc_code::internal);
  facts->has_leader = false;
  open("/etcdserverpb.KV/Put", true);
  deliver(request);
  CHECK(channel->end_text == "etcdserver: no leader");
}

TEST_CASE_FIXTURE(api_fixture,
                  "Defragment fails at a member that cannot catch up") {
  facts->content = std::make_shared<kv_content>();
  facts->has_caught_up = false;
  facts->has_leader = false;
  require_tokens({{"all", token_role::admin}});
  token = "all";
  open("/etcdserverpb.Maintenance/Defragment");
  deliver(pb::Empty{});
  CHECK(channel->end_text == "etcdserver: no leader");
}

TEST_CASE_FIXTURE(api_fixture,
                  "a watch can be resumed after a member could not catch up") {
  facts->has_caught_up = false;
  // Go's client logs in before each stream.
  for (const auto* method :
       {"/etcdserverpb.Watch/Watch", "/etcdserverpb.Auth/Authenticate"}) {
    auto end_of = [&](raft::errc barrier, bool needs_leader, bool has_leader) {
      failure = barrier;
      facts->has_leader = true;
      open(method, needs_leader);
      deliver(pb::Empty{});
      facts->has_leader = has_leader;
      channel->settle();
      CHECK(channel->end == grpc_code::unavailable);
      return channel->end_text;
    };
    auto behind = etcd::member_is_behind().text;
    CHECK(end_of(raft::errc::overloaded, true, true) == behind);
    CHECK(end_of(raft::errc::no_leader, true, true) == behind);
    CHECK(end_of(raft::errc::no_leader, false, false) == behind);
    CHECK(end_of(raft::errc::no_leader, true, false)
          == "etcdserver: no leader");
  }
}

TEST_CASE_FIXTURE(
  api_fixture,
  "a member that stands still sends only the clients of streams away") {
  for (auto stands_still : {false, true}) {
    facts->stands_still = stands_still;
    facts->has_clients = false;
    open("/etcdserverpb.Maintenance/Status");
    CHECK(facts->has_clients);
    CHECK_FALSE(channel->is_sent_away);
    open(keep_alive);
    CHECK(channel->is_sent_away == stands_still);
    CHECK_FALSE(channel->end);
  }
}

TEST_CASE_FIXTURE(api_fixture,
                  "only renewals leave a member that cannot reach its leader") {
  auto behind = etcd::member_is_behind().text;
  facts->is_leader_unreachable = true;
  for (auto needs_leader : {false, true}) {
    open(keep_alive, needs_leader);
    deliver(pb::LeaseRequest{});
    running->on_alarm();
    CHECK_FALSE(channel->end);
    running->on_alarm();
    CHECK(channel->end_text == (needs_leader ? behind : ""));
  }
  // After `no leader`, Go's client would not resume a watch.
  open("/etcdserverpb.Watch/Watch", true);
  CHECK_FALSE(channel->end);
}

TEST_CASE_FIXTURE(api_fixture, "a stream ends when its premises do") {
  require_tokens({{"all", token_role::write}});
  open("/etcdserverpb.Auth/Authenticate");
  CHECK(running->is_from_stranger());
  token = "all";
  open(keep_alive, true);
  CHECK_FALSE(running->is_from_stranger());
  deliver(pb::LeaseRequest{});
  channel->settle();
  REQUIRE(channel->alarm);
  facts->has_leader = false;
  running->on_alarm();
  REQUIRE(!channel->end);
  SUBCASE("the member stays without a leader") {
    for (int i = 0; i < 5; ++i)
      running->on_alarm();
    CHECK(channel->end_text == "etcdserver: no leader");
  }
  SUBCASE("the token has other rights") {
    require_tokens({{"all", token_role::read}});
    running->on_alarm();
    CHECK(channel->end == grpc_code::unauthenticated);
  }
  SUBCASE("the member has diverged") {
    auto table = std::make_shared<comparison_table>();
    table->set_in_doubt(true);
    facts->comparisons = table;
    SUBCASE("and the client asks") {
      deliver(pb::LeaseRequest{});
    }
    SUBCASE("and the client waits") {
      running->on_alarm();
    }
    CHECK(channel->end_text == diverged_text);
  }
  SUBCASE("the member stops") {
    running->on_stop();
    CHECK(channel->end_text == "etcdserver: server stopped");
  }
}

TEST_CASE_FIXTURE(api_fixture, "keys keep the paths that are also etcd's") {
  auto version = R"(200 {"etcdserver":"3.6.5","etcdcluster":"3.6.0"})"s;
  CHECK(get("/version") == version);
  CHECK(get("/v3/kv/range") == "405 Method Not Allowed\n");
  CHECK(get("/v3/other") == "200 not for the gateway");
  CHECK(send(request_for(http_method::put, "/v3/kv/put"))
        == "200 not for the gateway");
  own_copy = &store;
  failure = raft::errc::no_leader;
  CHECK(get("/version") == version);
  store.run(raft::request_kind::command,
            encode(command{.key = "version", .value = raft::as_bytes("7"sv)}));
  CHECK(get("/version").starts_with("503 "));
  failure = raft::errc::none;
  CHECK(get("/version") == "200 7");
  CHECK(get("/version?revision=1").starts_with("404 "));
  auto of_patroni = request_for(http_method::get, "/version");
  of_patroni.user_agent = "Patroni/3.0.2 Python/3.11.2 Linux";
  CHECK(send(of_patroni) == version);
  require_tokens({{"all", token_role::read}, {"a", token_role::read, {}, "a"}});
  CHECK(get("/version") == version);
  token = "Bearer a";
  CHECK(get("/version") == version);
  token = "Bearer all";
  CHECK(get("/version") == "200 7");
}

TEST_CASE_FIXTURE(api_fixture, "foreign pages cannot use the gateway") {
  auto request = request_for(http_method::post, "/v3alpha/kv/put",
                             R"({"key":"YQ=="})");
  request.host = "localhost:1";
  request.origin = "http://localhost:2";
  CHECK(send(request).starts_with("403 "));
  request.origin = "http://localhost:1";
  CHECK(send(request) == expanded("200 {@2}"));
}

TEST_CASE_FIXTURE(api_fixture, "answers have the fields of etcd 3.6") {
  auto alarms = post("maintenance/alarm", R"({"action":"GET"})");
  CHECK((alarms.starts_with(R"(200 {"header":)") && alarms.ends_with("}}")));
  status.cluster.value = 1;
  CHECK(post("maintenance/status", "")
          .ends_with(R"("storageVersion":"3.6.0","downgradeInfo":{}})"));
  post("kv/put", R"({"key":"YQ=="})");
  CHECK(post("maintenance/hashkv", "").ends_with(R"("hash_revision":"2"})"));
  CHECK(post("maintenance/hashkv", R"({"revision":1})")
          .ends_with(R"("hash_revision":"1"})"));
  CHECK(post("maintenance/alarm", R"({"action":"ACTIVATE","alarm":"NOSPACE"})")
          .starts_with("501 "));
}

TEST_CASE_FIXTURE(api_fixture,
                  "only a member that has caught up denies alarms") {
  failure = raft::errc::no_leader;
  CHECK(post("maintenance/alarm", "").starts_with("503 "));
  CHECK(post("maintenance/alarm", R"({"action":"DEACTIVATE"})")
          .starts_with("200 "));
}

TEST_CASE_FIXTURE(api_fixture, "a newcomer does not pass for a voter") {
  CHECK(post("maintenance/status", "").starts_with("503 "));
  status.cluster.value = 1;
  status.id.value = 3;
  status.leader.value = 2;
  status.waiting_for = "the state";
  status.members.value = std::make_shared<raft::configuration>(
    raft::configuration{{{raft::server_id{1}, "a:2", {}}},
                        {raft::server_id{1}}});
  auto told = post("maintenance/status", "");
  CHECK(told.find(R"("errors":["the state"])") != told.npos);
  CHECK(told.find(R"("isLearner":true)") != told.npos);
}

TEST_CASE_FIXTURE(api_fixture, "status and probe tell that writes hang") {
  status.cluster.value = 1;
  status.leader.value = 2;
  constexpr auto probe = R"({"key":"aGVhbHRo"})";
  CHECK(post("kv/range", probe).starts_with("200 "));
  CHECK(post("maintenance/status", "").find("errors") == std::string::npos);
  SUBCASE("at its own disk") {
    status.symptoms.log_waits = std::chrono::hours(1);
  }
  SUBCASE("at the disks of the others") {
    status.symptoms.commit_waits = std::chrono::hours(1);
  }
  CHECK(post("kv/range", probe).starts_with("503 "));
  CHECK(post("kv/range", R"({"key":"YQ=="})").starts_with("200 "));
  CHECK(post("maintenance/status", "").find("errors") != std::string::npos);
}

TEST_CASE_FIXTURE(api_fixture,
                  "a linearizable MemberList has only committed members") {
  auto only = [](uint64_t id) {
    raft::configuration result;
    result.members.emplace_back().id = raft::server_id{id};
    result.voters = {raft::server_id{2}};
    return std::make_shared<raft::configuration>(result);
  };
  auto pass_time = [&] {
    channel->alarm.reset();
    running->on_alarm();
    channel->settle();
  };
  status.commit_index = raft::index_t{7};
  status.members = {raft::index_t{8}, only(6)};
  CHECK(post("cluster/member/list", "").find(R"("ID":"6")") != ""sv.npos);
  post("cluster/member/list", R"({"linearizable":true})");
  REQUIRE(channel->sent.empty());
  SUBCASE("the change is undone") {
    channel->report.value.members = {raft::index_t{1}, only(5)};
    pass_time();
    CHECK(channel->sent.at(0).find(R"("ID":"5")") != ""sv.npos);
  }
  SUBCASE("the change is committed") {
    channel->report.value.commit_index = raft::index_t{8};
    pass_time();
    CHECK(channel->sent.at(0).find(R"("ID":"6")") != ""sv.npos);
  }
  SUBCASE("the change stays open") {
    for (auto i = 0; i < 1000 && channel->alarm; ++i)
      pass_time();
    CHECK(channel->status == 503);
  }
}

TEST_CASE_FIXTURE(api_fixture, "an open call ends with its token") {
  token = "old";
  for (const auto* path :
       {"/etcdserverpb.KV/Range", "/etcdserverpb.KV/Put",
        "/etcdserverpb.Watch/Watch", "/etcdserverpb.Maintenance/Status"}) {
    CAPTURE(path);
    require_tokens({{"old", token_role::admin}});
    open(path);
    require_tokens({{"new", token_role::admin}});
    running->on_message("");
    channel->settle();
    CHECK(channel->end == grpc_code::unauthenticated);
  }
}
