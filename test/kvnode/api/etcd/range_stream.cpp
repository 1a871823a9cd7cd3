#include "kvnode/api/etcd/json_mapping.hpp"
#include "kvnode/support/api_fixture.hpp"

using namespace kvnode;
using namespace kvnode::testing;

namespace {

struct stream_fixture : api_fixture {
  stream_fixture() {
    for (auto* key : {"a", "b", "c", "d", "e"})
      write(put_key{key, std::string(150'000, *key)});
  }

  void write(const transaction_part& x) {
    store.run(raft::request_kind::command,
              encode_request(transaction{.success = {x}}));
  }

  /// @param fields In JSON; they replace those of a request for all keys.
  void begin(const std::string& method, std::string_view fields = "{}") {
    pb::RangeRequest request;
    request.set_key("a");
    request.set_range_end("z");
    REQUIRE(etcd::from_json(fields, request));
    open("/etcdserverpb.KV/" + method);
    deliver(request);
  }

  std::string whole(std::string_view fields = "{}") {
    begin("Range", fields);
    channel->settle();
    return channel->sent.at(0);
  }

  std::string merged() {
    channel->settle();
    REQUIRE(channel->end == grpc_code::ok);
    pb::RangeStreamResponse all;
    for (auto& x : channel->sent) {
      CHECK(!all.range_response().has_header());
      REQUIRE(all.MergeFromString(x));
    }
    return all.range_response().SerializeAsString();
  }
};

} // namespace

TEST_CASE_FIXTURE(stream_fixture,
                  "the answers of RangeStream add up to that of Range") {
  for (std::string_view fields :
       {"{}", R"({"limit":1})", R"({"limit":3})", R"({"limit":5})",
        R"({"limit":6})", R"({"revision":4})", R"({"revision":5,"limit":3})",
        R"({"keys_only":true})", R"({"count_only":true,"limit":2})",
        R"({"range_end":""})", R"({"range_end":"AA=="})", R"({"key":"eA=="})",
        R"({"serializable":true})"}) {
    CAPTURE(fields);
    auto expected = whole(fields);
    begin("RangeStream", fields);
    CHECK((merged() == expected));
  }
}

TEST_CASE_FIXTURE(stream_fixture,
                  "RangeStream waits for its client at one revision") {
  auto expected = whole();
  begin("RangeStream");
  channel->is_full = true;
  channel->settle();
  CHECK(channel->sent.size() == 1);
  write(delete_keys{{"d"}});
  write(put_key{"f", "new"});
  channel->is_full = false;
  running->on_room();
  SUBCASE("and goes on") {
    CHECK((merged() == expected));
  }
  SUBCASE("until that is compacted") {
    store.run(raft::request_kind::command,
              encode_request(compact_history{store.last}));
    channel->settle();
    CHECK(channel->end == grpc_code::out_of_range);
  }
}

TEST_CASE_FIXTURE(stream_fixture, "RangeStream reads nothing beyond its end") {
  // From "a" up to and with "a". The client may have no right to the next key.
  begin("RangeStream", R"({"range_end":"YQA="})");
  channel->settle();
  CHECK(channel->end == grpc_code::ok);
  CHECK(channel->requests.size() == 1);
}

TEST_CASE_FIXTURE(stream_fixture,
                  "RangeStream refuses sorting, filters and foreign keys") {
  for (auto fields :
       {R"({"sort_order":"DESCEND"})", R"({"min_mod_revision":2})"}) {
    begin("RangeStream", fields);
    CHECK(channel->end == grpc_code::unimplemented);
  }
  require_tokens({{token = "a", token_role::read, {}, "a"}});
  begin("RangeStream");
  CHECK(channel->end == grpc_code::permission_denied);
}
