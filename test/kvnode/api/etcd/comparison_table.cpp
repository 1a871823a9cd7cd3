#include "kvnode/store/comparison_table.hpp"

#include "kvnode/api/etcd/api.hpp"
#include "kvnode/support/fake_channel.hpp"
#include "kvnode/support/route_text.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include <string>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

using raft::server_id;

/// A store whose state takes several pieces.
struct compared_store : store_fixture {
  compared_store() {
    for (int i = 0; i < 100; ++i)
      put("key" + std::to_string(i), std::string(3000, 'v'));
  }

  comparison_progress progress() const {
    return shared->comparisons().progress();
  }

  uint64_t finish() {
    while (progress().is_hashing)
      ask(hash_piece{});
    return progress().own_hash;
  }

  uint64_t hash() {
    ask(compare_states{});
    return finish();
  }

  void decide(index_t entry, uint64_t right_hash) {
    ask(comparison_verdict{entry, {}, right_hash, server_id{3}});
  }
};

const comparison_verdict third_has_diverged{
  index_t{9},
  {{server_id{1}, 10}, {server_id{2}, 10}, {server_id{3}, 11}},
  10,
  server_id{3}};

/// The routes of a member that knows these news.
struct informed_member {
  explicit informed_member(comparison_news news) {
    store.content->comparisons().publish(std::move(news));
    facts->changes = store.content;
    facts->comparisons = {store.content, &store.content->comparisons()};
    options = routes_for(facts);
    status.leader = server_id{1};
  }

  std::string text_of(std::string_view request) const {
    return played_call{route(request_from(request), options)}
      .reply(status)
      .result()
      .text;
  }

  nlohmann::json ask(std::string_view request) const {
    return nlohmann::json::parse(text_of(request));
  }

  /// Returns the last finding.
  nlohmann::json finding() const {
    return ask("GET /explain")["findings"].back();
  }

  direct_store store;
  std::shared_ptr<server_facts> facts = usual_facts();
  route_options options;
  raft::status status;
};

} // namespace

TEST_CASE("the hash is that of the entry, whatever happens meanwhile") {
  compared_store quiet;
  compared_store busy;
  busy.ask(compare_states{});
  size_t pieces = 0;
  for (; busy.progress().is_hashing; ++pieces) {
    busy.put("key" + std::to_string(99 - pieces), "other");
    busy.ask(compact_history{busy.last});
    busy.ask(hash_piece{});
  }
  CHECK(pieces >= 5);
  CHECK(busy.progress().own_hash == quiet.hash());
  CHECK(busy.hash() != quiet.hash());
}

TEST_CASE("the hash does not depend on where the reads of a view end") {
  compared_store busy;
  busy.put("z");
  busy.ask(compact_history{busy.last});
  compared_store quiet;
  load(quiet.store, bytes_of(busy.store));
  auto view = busy.store.view();
  for (size_t i = 0; i < 10'000; ++i)
    busy.put("key5", "later");
  busy.shared->comparisons().begin(busy.last, {}, std::move(view));
  CHECK(busy.finish() == quiet.hash());
}

TEST_CASE("hashing ends before writes have replaced half of the store") {
  for (size_t size : {10, 3000, 60'000}) {
    compared_store x;
    x.ask(compare_states{});
    for (size_t written = 0; written < 200'000; written += size + 128)
      x.put("key5", std::string(size, 'w'));
    CHECK(x.progress().own_hash == compared_store{}.hash());
  }
}

TEST_CASE("a member that has diverged gives no keys and no backups") {
  compared_store x;
  auto facts = std::make_shared<server_facts>();
  facts->has_caught_up = true;
  facts->changes = x.shared;
  facts->comparisons = {x.shared, &x.shared->comparisons()};
  auto options = routes_for(facts);
  auto check_refusals = [&](bool expected) {
    for (auto* text : {"GET /kv/a", "PUT /kv/a", "GET /kv", "GET /kv?watch"}) {
      auto todo = route(request_from(text), options);
      CHECK((todo.answer && todo.answer->status == 503) == expected);
    }
    CHECK(!route(request_from("GET /status"), options).answer);
    direct_store other;
    fake_channel channel{other};
    auto served = etcd::grpc_methods(facts)({.path = "/etcdserverpb.KV/Range"},
                                            channel);
    served->on_message("\x0a\x01k");
    CHECK(static_cast<bool>(channel.end) == expected);
    channel.settle();
    kv_export backup{x.shared->exports};
    x.store.query(backup.query());
    CHECK(!backup.take() == expected);
  };
  auto hash = x.hash();
  check_refusals(false);
  x.decide(x.last, hash + 1);
  check_refusals(true);
  load(x.store, bytes_of(x.store));
  check_refusals(false);
}

TEST_CASE("a flipped bit in memory changes the hash") {
  compared_store x;
  x.put("key7", "new");
  auto right = x.hash();
  auto* key = x.shared->state()->find(hashed_name{"key7"});
  auto& byte = const_cast<char&>(key->name().back());
  byte ^= 1;
  CHECK(x.hash() != right);
  byte ^= 1;
  for (auto* version : {key->newest, key->newest->older}) {
    auto modified = version->modified();
    version->set_modified(version_t{modified.value ^ 1});
    CHECK(x.hash() != right);
    version->set_modified(modified);
    // It stands for the value, whose own bits each read checks.
    auto checksum = version->value().checksum;
    version->set_checksum(checksum ^ 1);
    CHECK(x.hash() != right);
    version->set_checksum(checksum);
  }
  CHECK(x.hash() == right);
}

TEST_CASE("a comparison changes neither snapshots nor revisions") {
  compared_store x;
  auto before = bytes_of(x.store);
  auto hash = x.hash();
  report_hash report{x.last, server_id{2}, raft::incarnation_t{5}, hash};
  x.ask(report);
  x.ask(report_hash{index_t{1}, server_id{3}, {}, hash});
  CHECK(x.progress().reports == std::map{std::pair{report.member, report}});
  x.decide(report.entry, hash);
  CHECK(!x.progress().is_open());
  CHECK(!x.progress().is_wrong);
  CHECK(bytes_of(x.store) == before);
}

TEST_CASE("a member is wrong only by the hash of its present state") {
  compared_store x;
  x.ask(compare_states{});
  auto entry = x.last;
  SUBCASE("the hash differs") {
    x.decide(entry, x.finish() + 1);
    CHECK(x.progress().is_wrong);
    auto hash = x.hash();
    CHECK(x.progress().is_wrong);
    x.decide(x.last, hash);
  }
  SUBCASE("the verdict is replayed before the hash is complete") {
    x.ask(hash_piece{});
    x.decide(entry, 1);
    CHECK(!x.progress().is_hashing);
  }
  SUBCASE("there is no majority") {
    x.finish();
    x.decide(entry, 0);
  }
  SUBCASE("a snapshot has replaced the state") {
    auto other = x.finish() + 1;
    load(x.store, bytes_of(x.store));
    x.decide(entry, other);
  }
  SUBCASE("the verdict is that of an earlier comparison") {
    x.decide(entry, x.hash() + 1);
    CHECK(x.progress().is_open());
  }
  SUBCASE("a second leader decides again") {
    auto hash = x.finish();
    x.decide(entry, hash);
    x.decide(entry, hash + 1);
  }
  CHECK(!x.progress().is_wrong);
}

TEST_CASE("status, explanation and metrics name a member that has diverged") {
  comparison_news news{.verdict = third_has_diverged,
                       .times_named = {{server_id{3}, 1}},
                       .named_of_late = {server_id{3}}};
  informed_member other{news};
  auto shown = other.ask("GET /status")["comparison"];
  CHECK(shown["result"] == "diverged");
  CHECK(shown["rebuilt"] == 3);
  CHECK(shown["members"][2].dump()
        == R"({"diverged":true,"hash":"000000000000000b","id":3})");
  CHECK(other.finding()["code"] == "member_diverged");
  CHECK(other.finding()["members"].dump() == "[3]");
  CHECK(other.ask("GET /health")["status"] == "ok");
  auto metrics = other.text_of("GET /metrics");
  CHECK(metrics.find("\nkvnode_divergences_total{member=\"3\"} 1")
        != metrics.npos);
  CHECK(metrics.find("\nkvnode_states_differ 1") != metrics.npos);
  news.is_wrong = true;
  informed_member itself{news};
  CHECK(itself.ask("GET /readyz")["error"] == "diverged");
  CHECK(itself.finding()["level"] == "error");
  news.verdict.right_hash = 0;
  news.verdict.rebuilt = {};
  news.named_of_late = {};
  CHECK(informed_member{news}.finding()["code"] == "states_differ");
  CHECK(informed_member{{.named_of_late = {server_id{3}}}}.finding()["code"]
        == "member_had_diverged");
  CHECK(informed_member{{}}.ask("GET /status")["comparison"].is_null());
}

TEST_CASE("POST /compare waits for a verdict that is not older than itself") {
  informed_member x{{.verdict = {.entry = index_t{1}}}};
  auto todo = route(request_from("POST /compare"), x.options);
  fake_channel channel{x.store};
  auto served = todo.open(channel);
  served->on_message({});
  channel.settle();
  REQUIRE(channel.alarm);
  CHECK(!channel.end);
  SUBCASE("the verdict comes") {
    x.store.content->comparisons().publish({.verdict = third_has_diverged});
    served->on_alarm();
    channel.settle();
    CHECK(nlohmann::json::parse(channel.sent.at(0))["index"] == 9);
  }
  SUBCASE("it compares again if a snapshot may have skipped the verdict") {
    auto& table = x.store.content->comparisons();
    auto first = table.progress().entry;
    table.forget_state();
    for (auto i = 0; i < 3; ++i) {
      served->on_alarm();
      channel.settle();
    }
    CHECK(table.progress().entry == first + 1);
  }
  SUBCASE("none comes") {
    while (!channel.end) {
      served->on_alarm();
      channel.settle();
    }
    CHECK(channel.status == 504);
  }
  SUBCASE("the member stops, which does not end the comparison") {
    served->on_stop();
    CHECK(channel.status == 504);
  }
}

TEST_CASE("a store of version 1 is not compared") {
  informed_member x{{}};
  x.facts->changes = std::make_shared<kv_content>();
  auto todo = route(request_from("POST /compare"), x.options);
  CHECK(todo.answer.value().status == 503);
}
