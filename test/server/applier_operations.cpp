// How the applier applies sessions and timers, entry by entry.

#include "fixtures/applier_fixture.hpp"

#include "caf/raft/data/operation.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/once.hpp"

#include <doctest/doctest.h>

using namespace net;
using namespace std::chrono_literals;

namespace {

constexpr as_client::session_id session{1};

/// An applier whose first entry has opened `session`.
struct with_session : applier_fixture {
  with_session() {
    REQUIRE(apply(op::open_session{10s}).code == errc::none);
  }

  applied_answer apply(operation::type what) {
    auto next = entry::make(++last, term_t{1}, entry_kind::operation,
                            encode_operation({what}));
    tell(applier, apply_entries{{last}, {next}});
    auto report = server.take<entries_applied>().at(0);
    was_void = report.voids.contains(last);
    return report.answers.at(0);
  }

  index_t applied_at(uint64_t number) {
    auto result = apply(op::settle{session, number});
    as_client::fate found;
    REQUIRE(result.code == errc::none);
    REQUIRE(from_fields(result.answer, found));
    return found.index;
  }

  index_t last;
  /// Whether subscribers are kept from the newest entry.
  bool was_void = false;
};

} // namespace

TEST_CASE_FIXTURE(with_session, "a repeated command is not applied again") {
  auto first = apply(op::once{session, 1});
  auto second = apply(op::once{session, 1});
  CHECK(applied == 1);
  CHECK(second.code == errc::none);
  CHECK(second.original == first.entry);
  CHECK(applied_at(1) == first.entry.index);
}

TEST_CASE_FIXTURE(with_session, "only a command that was not applied is void") {
  apply(op::once{session, 1});
  CHECK_FALSE(was_void);
  apply(op::once{session, 1});
  CHECK(was_void);
  apply(op::once{session, 2});
  CHECK_FALSE(was_void);
}

TEST_CASE_FIXTURE(with_session, "a command that comes after the question for "
                                "its fate is not applied") {
  CHECK_FALSE(applied_at(1));
  CHECK(apply(op::once{session, 1}).code == errc::rejected);
  CHECK(applied == 0);
}

TEST_CASE_FIXTURE(with_session, "a forgotten command has no fate") {
  apply(op::once{session, 1});
  SUBCASE("its client was done with it") {
    apply(op::once{.session = session, .number = 2, .done_below = 2});
  }
  SUBCASE("its session has ended") {
    apply(op::close_session{session});
  }
  CHECK(apply(op::settle{session, 1}).code == errc::session_ended);
}

TEST_CASE_FIXTURE(with_session, "a timer fires only while it is set") {
  auto kept = timers.at(wall_time::min(), {});
  auto cancelled = timers.at(wall_time::min(), {});
  timers.cancel(cancelled);
  apply(op::fire{cancelled.value});
  CHECK(applied == 0);
  CHECK(was_void);
  apply(op::fire{kept.value});
  CHECK(applied == 1);
  apply(op::fire{kept.value});
  CHECK(applied == 1);
}

TEST_CASE("a key outlives the answer of a machine with its own disk") {
  applier_fixture x{true, index_t{1}};
  entries both;
  for (auto index : {index_t{1}, index_t{2}})
    both.push_back(entry::make(index, term_t{1}, entry_kind::operation,
                               encode_operation({op::keyed{.lifetime = 1s}})));
  x.tell(x.applier, apply_entries{{index_t{2}}, both});
  auto report = x.server.take<entries_applied>().at(0);
  CHECK(x.applied == 0);
  CHECK(report.voids.contains(index_t{2}));
  CHECK(static_cast<key_verdict>(report.answers.at(1).answer.at(0))
        == key_verdict::answer_lost);
}
