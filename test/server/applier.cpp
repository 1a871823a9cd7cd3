#include "fixtures/applier_fixture.hpp"

#include <doctest/doctest.h>

#include <set>
#include <stdexcept>

using namespace net;
using namespace std::chrono_literals;

namespace {

constexpr size_t many = 5000;

entries entries_up_to(size_t last) {
  entries result;
  for (size_t i = 1; i <= last; ++i)
    result.push_back(
      entry::make(index_t{i}, term_t{1}, entry_kind::command, {}));
  return result;
}

} // namespace

TEST_CASE("a long log is applied in slices, and other actors run in between") {
  // With a quick state machine the applier shares its thread with the actors
  // that answer heartbeats.
  applier_fixture it;
  SUBCASE("from memory") {
    post_from_outside(it.applier,
                      apply_entries{{index_t{many}}, entries_up_to(many)});
  }
  SUBCASE("from the log") {
    it.tell(it.applier, apply_entries{{index_t{many}}, {}});
    REQUIRE(it.reader.take<read_log>().size() == 1);
    post_from_outside(it.applier,
                      log_read{{}, index_t{1}, entries_up_to(many)});
  }
  size_t turns = 0;
  while (it.applied < many) {
    auto before = it.applied;
    REQUIRE(it.sys.step(it.rng));
    CHECK(it.applied - before <= 512);
    turns += it.applied > before;
  }
  CHECK(turns >= 10);
}

TEST_CASE("large answers are reported in several messages") {
  applier_fixture it{true, {}, 1 << 20};
  it.tell(it.applier, apply_entries{{index_t{20}}, entries_up_to(20)});
  CHECK(it.applied == 20);
  auto reports = it.server.take<entries_applied>();
  CHECK(reports.size() >= 5);
  for (auto& x : reports)
    CHECK(x.answers.size() <= 4);
}

TEST_CASE("large answers to queries are not all in memory at once") {
  applier_fixture it{true, {}, 1 << 20};
  it.tell(it.applier, run_queries{std::vector<query_request>(40)});
  it.run_for(1ms);
  std::vector<size_t> sizes;
  for (auto& x : it.server.take<queries_answered>())
    sizes.push_back(x.answers.size());
  CHECK(sizes == std::vector<size_t>{16, 16, 8});
}

TEST_CASE("a query does not wait for the end of a replay") {
  applier_fixture it;
  post_from_outside(it.applier,
                    apply_entries{{index_t{many}}, entries_up_to(many)});
  REQUIRE(it.sys.step(it.rng));
  post_from_outside(it.applier, run_queries{{{request_id{1}, {}}}});
  auto answered = [&] { return !it.server.take<queries_answered>().empty(); };
  while (!answered())
    REQUIRE(it.sys.step(it.rng));
  CHECK(it.applied < many);
}

TEST_CASE("each entry is applied once and in order, however two roles release "
          "them") {
  applier_fixture it;
  auto all = entries_up_to(6);
  auto release = [&](ptrdiff_t first, ptrdiff_t last) {
    it.tell(it.applier,
            apply_entries{{index_t{static_cast<uint64_t>(last)}},
                          {all.begin() + first - 1, all.begin() + last}});
  };
  release(1, 2);
  // The new role overtakes the old one.
  release(4, 6);
  release(3, 3);
  CHECK(it.applied == 2);
  auto asked = it.reader.take<read_log>();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].first == index_t{3});
  CHECK(asked[0].last == index_t{4});
  it.tell(it.applier, log_read{{}, index_t{3}, entries{all[2]}});
  CHECK(it.applied == 6);
  release(5, 6);
  CHECK(it.applied == 6);
}

TEST_CASE(
  "entries after a snapshot are read even if an earlier read ends after "
  "it was loaded") {
  applier_fixture it;
  it.tell(it.applier, apply_entries{{index_t{5}}, {}});
  REQUIRE(it.reader.take<read_log>().size() == 1);
  snapshot_head head;
  head.last = {term_t{1}, index_t{3}};
  it.tell(it.applier,
          load_snapshot{std::make_shared<const snapshot_head>(head)});
  CHECK(it.reader.take<read_log>().empty());
  it.tell(it.applier,
          log_read{{}, index_t{1}, failure{errc::compacted, "replaced"}});
  auto asked = it.reader.take<read_log>();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].first == index_t{4});
}

TEST_CASE("queries wait until the state machine has its initial state") {
  applier_fixture it{false};
  it.tell(it.applier, run_queries{{{request_id{1}, {}}}});
  it.tell(it.applier, run_queries{{{request_id{2}, {}}}});
  CHECK(it.server.take<queries_answered>().empty());
  it.tell(it.applier, start_applying{});
  CHECK(it.server.take<queries_answered>().size() == 2);
}

TEST_CASE("a state machine that keeps its own state on disk takes no snapshot "
          "of an earlier entry") {
  applier_fixture it{true, index_t{7}};
  auto all = entries_up_to(9);
  auto apply_to = [&](size_t last) {
    auto first = it.released;
    it.released = last;
    it.tell(it.applier,
            apply_entries{{index_t{last}},
                          {all.begin() + static_cast<ptrdiff_t>(first),
                           all.begin() + static_cast<ptrdiff_t>(last)}});
  };
  apply_to(3);
  it.tell(it.applier, take_snapshot{});
  apply_to(6);
  it.run_for(10ms);
  CHECK(it.snapshotter.take<begin_snapshot>().empty());
  // The request waits until the log has reached that entry.
  apply_to(7);
  it.run_for(10ms);
  auto begun = it.snapshotter.take<begin_snapshot>();
  REQUIRE(begun.size() == 1);
  CHECK(begun[0].head.last.index == index_t{7});
  REQUIRE(it.snapshotter.take<write_chunk>().size() == 1);
  apply_to(9);
  it.tell(it.applier, take_snapshot{});
  it.run_for(10ms);
  begun = it.snapshotter.take<begin_snapshot>();
  REQUIRE(begun.size() == 1);
  CHECK(begun[0].head.last.index == index_t{9});
  // Entries that the state machine has are not applied again.
  CHECK(it.applied == 2);
}

TEST_CASE("a command has the latest time before it, also after a snapshot") {
  std::vector<int64_t> times;
  applier_fixture it{true, {}, 0, &times};
  auto time_at = [](uint64_t index, int64_t time) {
    return entry::make(index_t{index}, term_t{1}, wall_time{timespan{time}});
  };
  auto all = entries_up_to(7);
  all[1] = time_at(2, 50);
  all[3] = time_at(4, 30); // The clock of another leader is behind.
  all[5] = time_at(6, 70);
  it.tell(it.applier, apply_entries{{index_t{7}}, all});
  CHECK(times == std::vector<int64_t>{0, 50, 50, 70});
  it.tell(it.applier, take_snapshot{});
  it.run_for(10ms);
  auto begun = it.snapshotter.take<begin_snapshot>();
  REQUIRE(begun.size() == 1);
  CHECK((begun[0].head.time == wall_time{timespan{70}}));

  // Another member loads this snapshot, which has no content, and goes on.
  times.clear();
  applier_fixture other{false, {}, 0, &times};
  auto head = std::make_shared<snapshot_head>(begun[0].head);
  other.tell(other.applier, start_applying{head, head->last, {}, head->last});
  other.tell(other.applier, apply_entries{{index_t{8}}, {entries_up_to(8)[7]}});
  CHECK(times == std::vector<int64_t>{70});
}

TEST_CASE("a restarted member answers no local query before it has applied "
          "what it had before") {
  applier_fixture it{false};
  it.tell(it.applier,
          start_applying{.members = {index_t{}, initial_of_three()},
                         .log_end = entry_id{term_t{1}, index_t{2}}});
  CHECK(it.refuses_local_query());
  it.tell(it.applier, apply_entries{{index_t{1}}, entries_up_to(1)});
  CHECK(it.refuses_local_query());
  it.tell(it.applier, apply_entries{{index_t{2}}, {entries_up_to(2)[1]}});
  CHECK_FALSE(it.refuses_local_query());
}

TEST_CASE("a new member answers no local query before it has applied the entry "
          "that admits it") {
  applier_fixture it{false};
  auto before = std::make_shared<configuration>(*initial_of_three());
  before->members[0].incarnation = incarnation_t{99};
  it.tell(it.applier, start_applying{.members = {index_t{}, before}});
  CHECK(it.refuses_local_query());
  it.tell(it.applier, apply_entries{{index_t{1}}, entries_up_to(1)});
  CHECK(it.refuses_local_query());
  auto admission = entry::make(index_t{2}, term_t{1}, initial_of_three(), {});
  it.tell(it.applier, apply_entries{{index_t{2}}, {admission}});
  CHECK_FALSE(it.refuses_local_query());
  // Its removal is not a reason to refuse what it has accepted before.
  auto removal = entry::make(index_t{3}, term_t{1}, before, {});
  it.tell(it.applier, apply_entries{{index_t{3}}, {removal}});
  CHECK_FALSE(it.refuses_local_query());
}

namespace {

/// The content of a snapshot whose ledger is larger than a chunk, and its head.
struct large_ledger {
  large_ledger() {
    core::ledger ledger;
    ledger.is_used = true;
    for (uint64_t i = 1; i <= snapshot_chunk_bytes / 16; ++i)
      ledger.skipped.insert({term_t{1}, index_t{i}});
    saved = core::save(ledger);
    content = saved;
    content.resize(3 * snapshot_chunk_bytes);
    head->last = {term_t{1}, index_t{5}};
    head->size = content.size();
    head->ledger_size = saved.size();
  }

  /// Starts the applier with the snapshot.
  /// @returns How many chunks it has read.
  size_t load_at(applier_fixture& it) const {
    it.tell(it.applier, start_applying{head, head->last, {}, head->last});
    size_t count = 0;
    for (auto& x : it.snapshotter.take<read_chunk>()) {
      auto chunk = bytes_view{content}.subspan(x.number * snapshot_chunk_bytes,
                                               snapshot_chunk_bytes);
      chunk_read answer;
      answer.head = head;
      answer.number = x.number;
      answer.chunk = std::make_shared<const bytes>(chunk.begin(), chunk.end());
      it.tell(it.applier, answer);
      ++count;
    }
    return count;
  }

  bytes saved;
  bytes content;
  std::shared_ptr<snapshot_head> head = std::make_shared<snapshot_head>();
};

} // namespace

TEST_CASE("a ledger of several chunks is loaded and saved again, also beside a "
          "machine that needs no snapshot") {
  large_ledger from;
  for (auto has : {index_t{2}, index_t{5}}) {
    applier_fixture it{false, has};
    CHECK(from.load_at(it) == (has == index_t{5} ? 2 : 3));
    REQUIRE(it.server.take<snapshot_loaded>().size() == 1);
    it.tell(it.applier, take_snapshot{});
    it.run_for(100ms);
    CHECK(it.snapshotter.take<begin_snapshot>().at(0).head.ledger_size
          == from.saved.size());
    bytes written;
    for (auto& x : it.snapshotter.take<write_chunk>())
      written.insert(written.end(), x.chunk->begin(), x.chunk->end());
    auto expected = from.saved;
    expected.resize(expected.size() + 5);
    CHECK(written == expected);
  }
}

TEST_CASE("a member waits at an operation or a ledger of a later release") {
  applier_fixture it{false};
  SUBCASE("an operation") {
    auto all = entries_up_to(2);
    all[0] = entry::make(index_t{1}, term_t{1}, entry_kind::operation,
                         bytes{std::byte{200}});
    it.tell(it.applier, start_applying{});
    it.tell(it.applier, apply_entries{{index_t{2}}, all});
  }
  SUBCASE("a ledger") {
    large_ledger from;
    from.head->ledger_size += 8;
    from.load_at(it);
    it.tell(it.applier, apply_entries{{index_t{6}}, {entries_up_to(6)[5]}});
  }
  CHECK(it.applied == 0);
  CHECK(it.reader.take<read_log>().empty());
  auto told = it.server.take<version_changed>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].value.problem.find("later release") != std::string::npos);
}

TEST_CASE("a machine with a disk of its own is upgraded once") {
  auto all = entries_up_to(3);
  auto operation = encode_operation({op::switch_version{2, 1}});
  for (uint64_t i : {2u, 3u})
    all[i - 1] = entry::make(index_t{i}, term_t{1}, entry_kind::operation,
                             operation);
  for (auto has : {index_t{1}, index_t{2}}) {
    applier_fixture it{true, has};
    it.tell(it.applier, apply_entries{{index_t{3}}, all});
    CHECK(it.applied == (has == index_t{1} ? 1 : 0));
    auto told = it.server.take<version_changed>();
    REQUIRE(told.size() == 1);
    CHECK(told[0].value.since == index_t{2});
  }
}

TEST_CASE("no query reaches a disk that turns out to be too new") {
  applier_fixture it{true, index_t{3}};
  for (uint64_t i : {1u, 2u}) {
    auto next = entry::make(index_t{i}, term_t{1}, entry_kind::operation,
                            encode_operation({op::switch_version{i + 1, i}}));
    it.tell(it.applier, apply_entries{{index_t{i}}, {next}});
    it.tell(it.applier, run_queries{{{request_id{i}, {}, false}}});
    auto answer = it.server.take<queries_answered>().at(0).answers.at(0);
    CHECK(answer.too_early == (i == 2));
  }
}

TEST_CASE("the old version answers no query from a disk that may be upgraded") {
  auto all = entries_up_to(3);
  all[1] = entry::make(index_t{2}, term_t{1}, entry_kind::operation,
                       encode_operation({op::switch_version{2, 1}}));
  applier_fixture it{true, index_t{3}};
  for (uint64_t i : {1u, 2u}) {
    it.tell(it.applier, apply_entries{{index_t{i}}, {all[i - 1]}});
    it.tell(it.applier, run_queries{{{request_id{i}, {}, false}}});
    auto answer = it.server.take<queries_answered>().at(0).answers.at(0);
    CHECK(answer.too_early == (i == 1));
  }
}

TEST_CASE("a command that throws is named, and can be skipped") {
  entry_id bad{term_t{1}, index_t{2}};
  auto all = entries_up_to(3);
  all[1] = entry::make(bad.index, bad.term, entry_kind::command, bytes(1));
  SUBCASE("it is not skipped, also if another term is named") {
    applier_fixture it{true, {}, 0, nullptr, {{term_t{7}, bad.index}}};
    it.tell(it.applier, apply_entries{{index_t{3}}, all});
    REQUIRE(it.failures.size() == 1);
    CHECK(it.failures[0].code == errc::machine_failed);
    CHECK(it.failures[0].text.find("entry 2: a bug") != std::string::npos);
    CHECK(it.failures[0].text.ends_with("(--skip-entries) set to 2@1"));
  }
  SUBCASE("it is skipped") {
    applier_fixture it{true, {}, 0, nullptr, {bad}};
    it.tell(it.applier, apply_entries{{index_t{3}}, all});
    CHECK(it.failures.empty());
    CHECK(it.applied == 2);
    auto report = it.server.take<entries_applied>().at(0);
    CHECK(report.answers.at(1).code == errc::rejected);
    CHECK(report.answers.at(2).code == errc::none);
    CHECK(report.voids.contains(bad.index));
  }
  SUBCASE("a machine with a disk of its own has applied it") {
    applier_fixture it{true, bad.index, 0, nullptr, {bad}};
    it.tell(it.applier, apply_entries{{index_t{3}}, all});
    CHECK(it.applied == 0);
    CHECK_FALSE(it.server.take<version_changed>().at(0).value.problem.empty());
  }
}
