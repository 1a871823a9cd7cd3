#include "kvnode/api/etcd/json_mapping.hpp"
#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/support/waiting_fixture.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>
#include <string_view>
#include <utility>

using namespace kvnode;
using namespace kvnode::etcd;

namespace {

std::string summary(const pb::WatchResponse& x) {
  auto result = fmt::format("#{} @{}", x.watch_id(), x.header().revision());
  if (x.created())
    result += " created";
  if (x.canceled())
    result += " canceled";
  if (x.compact_revision() != 0)
    result += fmt::format(" compacted {}", x.compact_revision());
  if (!x.cancel_reason().empty())
    result += ": " + x.cancel_reason();
  for (auto& y : x.events())
    result += fmt::format(" {}{}{}{}", y.type() == pb::Event::PUT ? '+' : '-',
                          y.kv().key(), y.kv().mod_revision(),
                          y.has_prev_kv() ? "<" + y.prev_kv().value() : "");
  return result + (x.fragment() ? "...;" : ";");
}

// In base64, YQ== is a, Yg== is b, and Yw== is c.
struct stream_fixture : testing::waiting_fixture {
  stream_fixture() {
    facts.member = raft::server_id{7};
    facts.progress_interval = std::chrono::seconds(1);
    put("z");
    open({});
  }

  void open(std::string prefix, bool is_json = false,
            client_library library = client_library::other) {
    stream = &connect();
    stream->served = open_watch({.channel = stream->channel,
                                 .facts = facts,
                                 .is_json = is_json,
                                 .is_stream = true,
                                 .prefix = std::move(prefix),
                                 .library = library});
  }

  void send(std::string_view json) {
    pb::WatchRequest x;
    REQUIRE(from_json(json, x));
    stream->served->on_message(x.SerializeAsString());
  }

  void create(std::string_view fields) {
    send(fmt::format(R"({{"create_request":{{{}}}}})", fields));
  }

  std::string heard() {
    settle();
    std::string result;
    for (auto& bytes : std::exchange(stream->channel.sent, {})) {
      pb::WatchResponse x;
      REQUIRE(x.ParseFromString(bytes));
      result += summary(x);
    }
    return result;
  }

  void make_room() {
    stream->channel.is_full = false;
    stream->served->on_room();
  }

  server_facts facts;
  client* stream = nullptr;
};

} // namespace

TEST_CASE_FIXTURE(stream_fixture, "a stream has watches with ids and filters") {
  create(R"("key":"YQ==","range_end":"Yw==","prev_kv":true,"watch_id":1)");
  create(R"("key":"YQ==","filters":["NOPUT"])");
  create(R"("key":"Yg==","filters":["NODELETE"])");
  CHECK(heard() == "#1 @2 created;#0 @2 created;#2 @2 created;");
  run(transaction{.success = {put_key{"b", "1"}, put_key{"a", "2"}}});
  CHECK(heard() == "#1 @3 +b3 +a3;#2 @3 +b3;");
  send(R"({"cancel_request":{"watch_id":0}})");
  send(R"({"cancel_request":{"watch_id":9}})");
  CHECK(heard() == "#0 @3 canceled;");
  run(transaction{.success = {delete_keys{.keys = {"a", "c"}}}});
  CHECK(heard() == "#1 @4 -a4<2 -b4<1;");
}

TEST_CASE_FIXTURE(stream_fixture, "a refusal has etcd's text") {
  open("a");
  auto refusal = [this](std::string_view fields) {
    create(fields);
    return heard();
  };
  std::string head = "#-1 @2 created canceled: ";
  CHECK(refusal(R"("key":"YQ==","range_end":"YQ==")")
        == head + "mvcc: watcher range is empty;");
  CHECK(refusal(R"("key":"YQ==","range_end":"AA==")")
        == head
             + "rpc error: code = PermissionDenied desc = etcdserver: "
               "permission denied;");
  for (int id = 1; id <= 8; ++id)
    create(fmt::format(R"("key":"YQ==","watch_id":{})", id));
  heard();
  CHECK(refusal(R"("key":"YQ==","watch_id":8)")
        == head + "mvcc: duplicate watch ID provided on the WatchStream;");
  CHECK(refusal(R"("key":"YQ==")") == head + "etcdserver: too many watches;");
}

TEST_CASE_FIXTURE(stream_fixture, "a watch from now waits for a barrier") {
  stream->channel.failure = raft::errc::no_leader;
  create(R"("key":"YQ==","start_revision":3)");
  create(R"("key":"Yg==")");
  CHECK(heard() == "#0 @2 created;");
  // The member catches up with what others have answered long ago.
  put("a");
  put("b");
  CHECK(heard() == "#0 @4 +a3;");
  stream->channel.failure = raft::errc::none;
  stream->served->on_alarm();
  CHECK(heard() == "#1 @4 created;");
  put("b");
  CHECK(heard() == "#1 @5 +b5;");
}

TEST_CASE_FIXTURE(stream_fixture,
                  "streams share the limit for waiting requests") {
  auto holds = [&](size_t count) {
    auto& all = facts.watches->waiting_bytes;
    open({});
    stream->channel.failure = raft::errc::no_leader;
    for (size_t i = 0; i < count; ++i) {
      auto before = all.load();
      create(R"("key":"YQ==")");
      if (all == before)
        return false;
    }
    return true;
  };
  CHECK(holds(90));
  CHECK_FALSE(holds(20));
  CHECK(holds(10));
  for (auto& x : clients)
    x.served.reset();
  CHECK(facts.watches->waiting_bytes == 0);
}

TEST_CASE_FIXTURE(stream_fixture, "a busy watch leaves room for the others") {
  for (auto* key : {"YQ==", "Yg==", "Yw=="})
    create(fmt::format(R"("key":"{}")", key));
  heard();
  stream->channel.fills_up = true;
  for (auto i = 0; i < 5000; ++i)
    put("a");
  heard();
  put("b");
  put("c");
  CHECK(heard().empty());
  for (auto* next : {"#1 ", "#2 ", "#0 "}) {
    make_room();
    CHECK(heard().substr(0, 3) == next);
  }
  // A new watch does not go first.
  create(R"("key":"Yw==","start_revision":3)");
  put("b");
  heard();
  make_room();
  CHECK(heard().substr(0, 3) == "#1 ");
}

TEST_CASE_FIXTURE(stream_fixture, "a compacted watch is created and canceled") {
  put("a");
  run(compact_history{version_t{remove("a")}});
  create(R"("key":"YQ==","start_revision":3)");
  CHECK(heard() == "#0 @4 created;#0 @4 canceled compacted 4;");
  create(R"("key":"YQ==","start_revision":-1)");
  CHECK(heard() == "#1 @4 created;#1 @4 canceled compacted 4;");
  create(R"("key":"YQ==","start_revision":4,"prev_kv":true)");
  CHECK(heard() == "#2 @4 created;#2 @4 -a4<v;");
}

TEST_CASE_FIXTURE(stream_fixture, "progress is answered after all events") {
  send(R"({"progress_request":{}})");
  CHECK(heard() == "#-1 @2;");
  create(R"("key":"YQ==")");
  heard();
  put("a");
  put("b");
  send(R"({"progress_request":{}})");
  stream->channel.is_full = true;
  CHECK(heard() == "");
  make_room();
  CHECK(heard() == "#0 @4 +a3;#-1 @4;");
}

TEST_CASE_FIXTURE(stream_fixture,
                  "progress is not before the start of any watch") {
  create(R"("key":"YQ==")");
  heard();
  stream->channel.is_full = true;
  put("a");
  send(R"({"progress_request":{}})");
  for (int i = 0; i < 4; ++i)
    put("a", std::string(1 << 20, 'x'));
  heard();
  create(R"("key":"Yg==","start_revision":8)");
  make_room();
  auto all = heard();
  CHECK(all.substr(all.find("#-1")) == "#-1 @7;");
}

TEST_CASE_FIXTURE(stream_fixture, "a quiet watch is told its progress, unless "
                                  "it begins later") {
  create(R"("key":"YQ==","progress_notify":true)");
  create(R"("key":"YQ==","progress_notify":true,"start_revision":9)");
  create(R"("key":"YQ==")");
  heard();
  put("b");
  stream->served->on_alarm();
  CHECK(heard() == "");
  stream->served->on_alarm();
  CHECK(heard() == "#0 @3;");
  stream->channel.is_full = true;
  stream->served->on_alarm();
  stream->served->on_alarm();
  CHECK(heard() == "");
  make_room();
  CHECK(heard() == "#0 @3;");
}

TEST_CASE_FIXTURE(stream_fixture, "no header is ahead of the events") {
  std::string large(300 << 10, 'x');
  for (auto* key : {"a", "a", "b", "a"})
    put(key, large);
  create(R"("key":"YQ==","start_revision":3)");
  CHECK(heard() == "#0 @6 created;#0 @3 +a3;#0 @4 +a4;#0 @6 +a6;");
}

TEST_CASE_FIXTURE(stream_fixture, "a quiet watch learns where it can resume") {
  create(R"("key":"YQ==")");
  heard();
  put("b");
  auto after_two_ticks = [this] {
    settle();
    stream->served->on_alarm();
    stream->served->on_alarm();
    return heard();
  };
  CHECK(after_two_ticks() == "");
  SUBCASE("when its member stops") {
    stream->served->on_stop();
    CHECK(heard() == "#0 @3;");
    CHECK(stream->channel.end == grpc_code::unavailable);
  }
  SUBCASE("when the history is about to pass it") {
    run(compact_history{version_t{2}});
    put("b");
    CHECK(after_two_ticks() == "#0 @5;");
    CHECK(after_two_ticks() == "");
  }
}

TEST_CASE_FIXTURE(stream_fixture,
                  "Python gets no progress that it has not asked for") {
  open({}, false, client_library::python);
  create(R"("key":"YQ==")");
  heard();
  put("b");
  run(compact_history{version_t{2}});
  put("b");
  settle();
  stream->served->on_alarm();
  stream->served->on_alarm();
  stream->served->on_stop();
  CHECK(heard() == "");
}

TEST_CASE_FIXTURE(stream_fixture,
                  "a compaction cancels no watch that was up to date") {
  create(R"("key":"YQ==")");
  create(R"("key":"Yg==")");
  heard();
  put("a");
  run(compact_history{version_t{put("a")}});
  CHECK(heard() == "#0 @4 +a3 +a4;");
}

TEST_CASE_FIXTURE(stream_fixture, "fragments are cut between events") {
  std::string value(900 << 10, 'x');
  run(transaction{.success = {put_key{"a", value}, put_key{"aa", value},
                              put_key{"ab", value}}});
  std::string range = R"("key":"YQ==","range_end":"Yg==","start_revision":3)";
  create(range + R"(,"fragment":true)");
  CHECK(heard() == "#0 @3 created;#0 @3 +a3 +aa3...;#0 @3 +ab3;");
  create(range);
  CHECK(heard() == "#1 @3 created;#1 @3 +a3 +aa3 +ab3;");
}

TEST_CASE_FIXTURE(stream_fixture, "events in JSON have the fields of etcd") {
  run(grant_lease{.id = -5, .seconds = 9});
  run(transaction{.success = {put_key{"a", "b", -5}}});
  put("a", "");
  remove("a");
  put("b");
  open({}, true);
  stream->served->on_message(
    R"({"create_request":{"key":"YQ==","start_revision":4,"prev_kv":true,)"
    R"("watch_id":3}})");
  stream->served->on_end_of_input();
  settle();
  std::string first = R"({"key":"YQ==","create_revision":"4","mod_revision":)"
                      R"("4","version":"1","value":"Yg==","lease":"-5"})";
  std::string second = R"({"key":"YQ==","create_revision":"4",)"
                       R"("mod_revision":"5","version":"2"})";
  REQUIRE(stream->channel.sent.size() == 2);
  CHECK(stream->channel.sent[1]
        == R"({"result":{"header":{"member_id":"7","revision":"7"},)"
           R"("watch_id":"3","events":[{"kv":)"
             + first + R"(},{"kv":)" + second + R"(,"prev_kv":)" + first
             + R"(},{"type":"DELETE","kv":{"key":"YQ==","mod_revision":"6"},)"
             + R"("prev_kv":)" + second + "}]}}\n");
  CHECK(!stream->channel.end);
}
