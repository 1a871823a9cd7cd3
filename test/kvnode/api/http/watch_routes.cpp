#include "kvnode/support/route_text.hpp"
#include "kvnode/support/temporary_file.hpp"
#include "kvnode/support/waiting_fixture.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

using namespace kvnode;

namespace {

struct events_fixture : testing::waiting_fixture {
  events_fixture() {
    facts->changes = store.content;
  }

  /// @returns The status.
  unsigned get(std::string_view parameters,
               std::optional<std::string_view> last_event = {}) {
    auto target = "/kv?watch&" + std::string{parameters};
    http_request request;
    request.target = target;
    request.last_event_id = last_event;
    request.authorization = "Bearer secret";
    auto todo = route(request, options);
    if (todo.answer)
      return todo.answer->status;
    stream = &connect();
    stream->channel.failure = failure;
    stream->served = todo.open(stream->channel);
    stream->served->on_message({});
    settle();
    return stream->channel.status;
  }

  std::string heard() {
    settle();
    std::string result;
    for (auto& x : std::exchange(stream->channel.sent, {}))
      result += x;
    return result;
  }

  std::shared_ptr<server_facts> facts = testing::usual_facts();
  route_options options = testing::routes_for(facts);
  raft::errc failure = raft::errc::none;
  client* stream = nullptr;
};

} // namespace

TEST_CASE_FIXTURE(events_fixture, "each revision is one event") {
  put("a1", "old");
  CHECK(get("prefix=a&previous") == 200);
  CHECK(heard() == "id: 2\nevent: ready\ndata: {\"revision\":2}\n\n");
  run(grant_lease{.id = 5, .seconds = 9});
  run(transaction{.success = {put_key{"a\xff", "x", 5}, put_key{"b", "y"},
                              delete_keys{.keys = {"a1"}}}});
  CHECK(
    heard()
    == "id: 4\nevent: change\n"
       R"(data: {"revision":4,"changes":[{"type":"put","key_base64":"Yf8=",)"
       R"("value":"eA==","version":4,"created":4,"writes":1,"lease":"5"},)"
       R"({"type":"delete","key":"a1","version":4,"previous":{"key":"a1",)"
       R"("value":"b2xk","version":2,"created":2,"writes":1}}]})"
       "\n\n");
}

// Without a charset, Python's requests decodes text as Latin-1.
TEST_CASE_FIXTURE(events_fixture, "a stream names its charset") {
  REQUIRE(get("prefix=a") == 200);
  CHECK(stream->channel.content_type == "text/event-stream; charset=utf-8");
}

TEST_CASE_FIXTURE(events_fixture, "a stream resumes after Last-Event-ID") {
  put("a");
  put("a");
  put("ab");
  CHECK(get("key=a&from=1&values=False&previous=False", "2") == 200);
  CHECK(heard()
        == "id: 2\nevent: ready\ndata: {\"revision\":4}\n\n"
           "id: 3\nevent: change\n"
           R"(data: {"revision":3,"changes":[{"type":"put","key":"a",)"
           R"("version":3,"created":2,"writes":2}]})"
           "\n\n");
}

TEST_CASE_FIXTURE(events_fixture,
                  "a stream of another cluster is not resumed") {
  put("a");
  CHECK(get("key=a", "2") == 200);
  CHECK(get("key=a", "3") == 410);
  CHECK(get("key=a&from=2", "3") == 410);
  CHECK(get("key=a&from=4", "3") == 410);
  // Only waits for the future, and so gets no id.
  CHECK(get("key=a&from=4") == 200);
  stream->served->on_alarm();
  CHECK(heard()
        == "event: ready\ndata: {\"revision\":2}\n\n"
           "event: progress\ndata: {\"revision\":2}\n\n");
  INFO("a member without a leader may just be behind");
  failure = raft::errc::no_leader;
  CHECK(get("key=a", "3") == 200);
  heard();
  stream->channel.failure = raft::errc::none;
  stream->served->on_alarm();
  CHECK(heard().starts_with("event: compacted\n"));
  CHECK(stream->channel.end);
}

TEST_CASE_FIXTURE(events_fixture, "a quiet stream shows progress or ends") {
  get("key=a");
  heard();
  put("b");
  settle();
  stream->served->on_alarm();
  CHECK(heard() == "id: 2\nevent: progress\ndata: {\"revision\":2}\n\n");
  stream->channel.failure = raft::errc::no_leader;
  stream->served->on_alarm();
  CHECK(heard() == "");
  CHECK(stream->channel.end);
}

TEST_CASE_FIXTURE(events_fixture, "a stream ends if the member has diverged") {
  facts->comparisons = {store.content, &store.content->comparisons()};
  get("key=a");
  heard();
  store.content->comparisons().set_in_doubt(true);
  SUBCASE("at the next change") {
    put("a");
  }
  SUBCASE("without one") {
    stream->served->on_alarm();
  }
  CHECK(heard() == "");
  CHECK(stream->channel.end);
}

TEST_CASE_FIXTURE(events_fixture, "a stream ends at a compaction") {
  get("key=a");
  heard();
  // More than is kept for watches.
  const std::string value(testing::direct_store::kept_bytes, 'v');
  for (auto i = 0; i < 3; ++i)
    run(transaction{.success = {put_key{"a", value}}});
  run(compact_history{version_t{put("a")}});
  CHECK(heard() == "event: compacted\ndata: {\"compacted\":5}\n\n");
  CHECK(stream->channel.end);
  CHECK(get("key=a&from=2") == 410);
}

TEST_CASE_FIXTURE(events_fixture, "a watch is refused before its stream") {
  for (const auto* x :
       {"key=a&prefix=a", "key=", "from=x", "values=none", "previous=none"})
    CHECK(get(x) == 400);
  CHECK(get("", "x") == 400);
  options.tokens = std::make_shared<token_file>(
    token_list{{"app", token_role::read, hash_of("secret"), "app/"}});
  for (const auto* x : {"", "prefix=app", "key=b"})
    CHECK(get(x) == 403);
  CHECK(get("prefix=app/") == 200);
  failure = raft::errc::no_leader;
  CHECK(get("prefix=app/") == 503);
}

TEST_CASE_FIXTURE(events_fixture,
                  "a stream ends with the rights of its token") {
  token_entry token{"app", token_role::read, hash_of("secret")};
  testing::temporary_file file{line_of(token) + "\n"};
  auto tokens = *token_file::open(file.name());
  options.tokens = tokens;
  auto rewrite = [&] {
    std::ofstream{file.name()} << line_of(token) << '\n';
    REQUIRE(tokens->refresh());
    REQUIRE((*tokens->current() == token_list{token}));
  };
  get("prefix=app/");
  heard();
  token.prefix = "app/";
  rewrite();
  put("app/a");
  CHECK(heard() != "");
  SUBCASE("at the next change") {
    token.prefix = "app/b";
    rewrite();
    put("app/a");
  }
  SUBCASE("or without one") {
    token = {"other", token_role::read, hash_of("other")};
    rewrite();
    stream->served->on_alarm();
  }
  CHECK(heard() == "");
  CHECK(stream->channel.end);
}
