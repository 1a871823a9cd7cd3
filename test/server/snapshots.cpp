#include "fixtures/server_fixture.hpp"

#include <algorithm>

using namespace caf::raft;
using namespace net;

namespace {

/// A member that has found a snapshot at its start, and has yet to load it.
struct restarted_server : server_fixture {
  explicit restarted_server(bool is_of_first_release) {
    snapshot_head found{.last = {term_t{1}, index_t{5}},
                        .members = initial_of_three(),
                        .members_index = {},
                        .size = 8,
                        .is_of_first_release = is_of_first_release};
    tell(server, formed{cluster_id{7}, initial_of_three()});
    tell(server, recovered{storage::recovered_log{}});
    tell(server, snapshot_recovered{std::optional{found}});
    tell(server, disk_space{64 << 20, {}});
  }

  void request() {
    tell(server,
         request_snapshot{request_id{1}, 2s, client.as<client_actor>()});
  }

  void load() {
    auto wanted = snapshotter.take<read_chunk>();
    REQUIRE(wanted.size() == 1);
    chunk_ptr content = std::make_shared<const bytes>(8);
    tell(wanted[0].reply_to, chunk_read{wanted[0].head, 0, content, {}});
  }
};

} // namespace

TEST_CASE("a snapshot of the first release is taken again on request") {
  auto is_first = true;
  SUBCASE("by the first release") {
  }
  SUBCASE("by a later one") {
    is_first = false;
  }
  restarted_server it{is_first};
  it.request();
  it.load();
  it.run_for(10ms);
  CHECK(it.client.take<outcome>().size() == (is_first ? 0 : 1));
  auto begun = it.snapshotter.take<begin_snapshot>();
  REQUIRE(begun.size() == 1);
  it.tell(it.server, snapshot_taken{begun[0].head});
  CHECK(it.client.take<outcome>().size() == (is_first ? 1 : 0));
  // Now it has a snapshot of its own.
  it.request();
  CHECK(it.client.take<outcome>().size() == 1);
}

TEST_CASE("a request for a snapshot ends at its deadline, and a failed "
          "snapshot is tried again") {
  restarted_server it{true};
  it.request();
  it.load();
  it.run_for(1900ms);
  CHECK(it.snapshotter.take<begin_snapshot>().size() == 1);
  CHECK(it.client.take<outcome>().empty());
  it.run_for(200ms);
  CHECK(it.client.take<outcome>().at(0).code == errc::outcome_unknown);
  it.tell(it.server, snapshot_taken{failure{errc::no_space, "full"}});
  it.run_for(9s);
  CHECK(it.snapshotter.take<begin_snapshot>().empty());
  it.run_for(2s);
  CHECK(it.snapshotter.take<begin_snapshot>().size() == 1);
}

TEST_CASE("entries are compacted only after they were applied") {
  settings cfg;
  cfg.snapshot_keep_entries = 0;
  server_fixture it{cfg};
  // The member starts with two entries that its applier has to read.
  storage::recovered_log log;
  log.state.term = term_t{1};
  log.term_starts = {{term_t{1}, index_t{1}}};
  log.last_index = index_t{2};
  it.tell(it.server, formed{cluster_id{7}, initial_of_three()});
  it.tell(it.server, recovered{log});
  it.tell(it.server, snapshot_recovered{std::optional<snapshot_head>{}});
  it.tell(it.server, disk_space{64 << 20, {}});
  it.arrive(
    heartbeat{member_of(2), term_t{1}, tenure_id{99}, round_t{1}, index_t{2}});
  auto wanted = it.reader.take<read_log>();
  REQUIRE(wanted.size() == 1);
  auto head = std::make_shared<snapshot_head>();
  head->last = {term_t{1}, index_t{2}};
  head->members = initial_of_three();
  it.tell(it.server, chunk_received{head, 1, true});
  auto compactions = [&] {
    auto writes = it.log.take<store>();
    return std::count_if(writes.begin(), writes.end(),
                         [](auto& x) { return x.write.base.has_value(); });
  };
  // Each new role is told of the newest snapshot.
  it.follow(3, 2);
  CHECK(compactions() == 0);
  entries found;
  for (uint64_t i = 1; i <= 2; ++i)
    found.push_back(
      entry::make(index_t{i}, term_t{1}, entry_kind::noop, bytes{}));
  it.tell(wanted[0].reply_to, log_read{wanted[0].id, index_t{1}, found});
  CHECK(compactions() == 1);
}
