#include "fixtures/server_fixture.hpp"

#include "caf/raft/feed.hpp"
#include "caf/raft/fields.hpp"

#include <caf/send.hpp>

using namespace caf::raft;
using namespace caf::raft::as_client;
using namespace net;

namespace {

entry entry_at(uint64_t index, entry_kind kind = entry_kind::command) {
  return entry::make(index_t{index}, term_t{1}, kind, as_bytes("x"));
}

/// A server with a subscriber. The test applies entries, and reads the log.
struct subscription_fixture : server_fixture {
  explicit subscription_fixture(uint64_t from = 1) {
    begin();
    tell(server,
         subscribe_applied{subscriber.as<applied_subscriber>(), index_t{from}});
  }

  void apply_up_to(uint64_t last) {
    tell(server, entries_applied{.last = index_t{last}});
  }

  /// Takes the only order to read the log.
  read_log order() {
    auto all = reader.take<read_log>();
    REQUIRE(all.size() == 1);
    return all[0];
  }

  void answer(const read_log& order, result_of<entries> content) {
    tell(server, log_read{order.id, order.first, std::move(content)});
  }

  std::vector<uint64_t> heard() {
    std::vector<uint64_t> result;
    for (auto& x : subscriber.take<applied_command>())
      result.push_back(x.entry.index().value);
    return result;
  }

  collector<applied_command, commands_compacted> subscriber{sys.system()};
};

/// A server that a feed polls.
struct poll_fixture : subscription_fixture {
  poll_fixture() : subscription_fixture(1000) {
    // nop
  }

  void poll(uint64_t from, bool wants_members = false) {
    submit(request_kind::feed, std::string{as_text(to_fields(
                                 feed_request{index_t{from}, wants_members}))});
  }

  feed_answer page() {
    auto all = client.take<outcome>();
    REQUIRE(all.size() == 1);
    feed_answer result;
    REQUIRE(from_fields(all[0].answer, result));
    return result;
  }
};

} // namespace

TEST_CASE(
  "a subscriber gets applied commands in order, without other entries") {
  subscription_fixture it;
  CHECK(it.reader.take<read_log>().empty());
  it.apply_up_to(3);
  auto order = it.order();
  CHECK(order.first == index_t{1});
  CHECK(order.last == index_t{4});
  it.answer(order,
            entries{entry_at(1, entry_kind::noop), entry_at(2), entry_at(3)});
  CHECK(it.heard() == std::vector<uint64_t>{2, 3});
  CHECK(it.reader.take<read_log>().empty());
  it.apply_up_to(4);
  CHECK(it.order().first == index_t{4});
}

TEST_CASE("a subscription may begin with an entry that does not exist yet") {
  subscription_fixture it{5};
  it.apply_up_to(4);
  CHECK(it.reader.take<read_log>().empty());
  it.apply_up_to(6);
  CHECK(it.order().first == index_t{5});
}

TEST_CASE("the next commands are read when a slow subscriber has handled those "
          "before") {
  subscription_fixture it;
  auto handle = it.subscriber.as<applied_subscriber>();
  auto* job = testing::sim_system::job_of(handle);
  it.apply_up_to(9);
  it.sys.hold(job);
  it.answer(it.order(), entries{entry_at(1), entry_at(2)});
  it.apply_up_to(10);
  CHECK(it.heard().empty());
  CHECK(it.reader.take<read_log>().empty());
  it.sys.release(job);
  it.run();
  CHECK(it.heard() == std::vector<uint64_t>{1, 2});
  auto order = it.order();
  CHECK(order.first == index_t{3});
  CHECK(order.last == index_t{11});
}

TEST_CASE("a subscriber is told if the next commands are gone") {
  subscription_fixture it;
  it.apply_up_to(9);
  SUBCASE("compacted") {
    it.answer(it.order(), failure{errc::compacted, ""});
  }
  SUBCASE("damaged") {
    it.answer(it.order(), failure{.code = errc::storage_failed,
                                  .text = "",
                                  .cause = failure_cause::damage});
  }
  auto told = it.subscriber.take<commands_compacted>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].last == index_t{9});
  it.apply_up_to(10);
  CHECK(it.order().first == index_t{10});
}

TEST_CASE("a subscription ends with its subscriber") {
  subscription_fixture it;
  it.apply_up_to(1);
  caf::anon_send_exit(it.subscriber.as<caf::actor>(),
                      caf::exit_reason::user_shutdown);
  it.run();
  it.answer(it.order(), entries{entry_at(1)});
  it.apply_up_to(2);
  CHECK(it.reader.take<read_log>().empty());
}

TEST_CASE("a subscriber gets no void commands") {
  subscription_fixture it;
  entries_applied report{.last = index_t{3}};
  report.voids.add(index_t{2});
  SUBCASE("they are left out") {
    it.tell(it.server, report);
    it.answer(it.order(), entries{entry_at(1), entry_at(2), entry_at(3)});
    CHECK(it.heard() == std::vector<uint64_t>{1, 3});
  }
  SUBCASE("it loses its place where they are not known") {
    report.voids.forget_up_to(index_t{1});
    it.tell(it.server, report);
    it.answer(it.order(), entries{entry_at(1), entry_at(2), entry_at(3)});
    CHECK(it.heard().empty());
    CHECK(it.subscriber.take<commands_compacted>().size() == 1);
  }
}

TEST_CASE("a poll waits for the next command, but only for a second") {
  poll_fixture it;
  it.apply_up_to(2);
  it.poll(3);
  it.run_for(std::chrono::milliseconds(900));
  CHECK(it.client.take<outcome>().empty());
  SUBCASE("one is applied") {
    it.apply_up_to(3);
    it.answer(it.order(), entries{entry_at(3)});
    auto page = it.page();
    CHECK(page.commands.size() == 1);
    CHECK(page.next == index_t{4});
  }
  SUBCASE("none is") {
    it.run_for(std::chrono::milliseconds(100));
    auto page = it.page();
    CHECK(page.commands.empty());
    CHECK(page.next == index_t{3});
  }
  it.run_for(std::chrono::seconds(2));
  CHECK(it.client.take<outcome>().empty());
}

TEST_CASE("a poll for members is answered when newer ones are committed") {
  poll_fixture it;
  it.poll(1, true);
  it.apply_up_to(4);
  CHECK(it.client.take<outcome>().empty());
  it.know_removed(3);
  auto page = it.page();
  CHECK(page.next == index_t{6});
  CHECK(!page.members.empty());
  it.poll(6, true);
  CHECK(it.client.take<outcome>().empty());
}

TEST_CASE("many polls read in turns, and less at a time") {
  poll_fixture it;
  for (auto i = 0; i < 256; ++i)
    it.poll(1);
  it.apply_up_to(1);
  auto orders = it.reader.take<read_log>();
  REQUIRE(orders.size() == 64);
  CHECK(orders[0].max_bytes <= 64 << 10);
  it.answer(orders[0], entries{entry_at(1)});
  CHECK(it.page().commands.size() == 1);
  CHECK(it.order().first == index_t{1});
}

TEST_CASE("a member refuses polls that are invalid or too many") {
  poll_fixture it;
  auto expected = errc::invalid_argument;
  SUBCASE("invalid") {
    it.submit(request_kind::feed, "x");
  }
  SUBCASE("too many") {
    expected = errc::overloaded;
    for (auto i = 0; i <= 4096; ++i)
      it.poll(1);
  }
  auto all = it.client.take<outcome>();
  REQUIRE(all.size() == 1);
  CHECK(all[0].code == expected);
}

TEST_CASE("a restarted member reports no members that its log has replaced") {
  server_fixture it;
  placed_configuration later{index_t{2}, initial_of_three()};
  storage::recovered_log log;
  log.state.term = term_t{1};
  log.term_starts = {{term_t{1}, index_t{1}}};
  log.last_index = later.index;
  log.configurations = {later};
  it.tell(it.server, formed{cluster_id{7}, initial_of_three()});
  it.tell(it.server, recovered{log});
  it.tell(it.server, snapshot_recovered{std::optional<snapshot_head>{}});
  it.tell(it.server, disk_space{64 << 20, {}});
  collector<members_committed, feed_ended> watcher{it.sys.system()};
  follow_members(it.server, watcher.as<caf::actor>());
  it.run_for(std::chrono::milliseconds(10));
  CHECK(watcher.take<members_committed>().empty());
  it.tell(it.server, members_known{later, later, {}});
  it.run_for(std::chrono::milliseconds(10));
  CHECK(watcher.take<members_committed>().at(0).index == later.index);
}

TEST_CASE("an actor at a member hears of changes up to the removal of that") {
  server_fixture it;
  it.begin();
  collector<members_committed, feed_ended> watcher{it.sys.system()};
  follow_members(it.server, watcher.as<caf::actor>());
  it.run_for(std::chrono::milliseconds(10));
  auto first = watcher.take<members_committed>();
  REQUIRE(first.size() == 1);
  CHECK(first[0].members == *initial_of_three());
  it.know_removed(1);
  it.run_for(std::chrono::seconds(10));
  auto last = watcher.take<members_committed>();
  REQUIRE(last.size() == 1);
  CHECK(last[0].index == index_t{5});
  CHECK(last[0].members.members.size() == 2);
  auto ends = watcher.take<feed_ended>();
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].reason.code == errc::removed);
}
