#include "caf/raft/core/work_lease.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr term_t ours{5};

/// Asks and answers every 100 ms, until `end`.
void confirm_until(work_lease& lease, time_point begin, time_point end) {
  for (auto now = begin; now <= end; now += 100ms)
    if (lease.wants_confirmation(now)) {
      lease.asked(now);
      lease.answered(true);
    }
}

/// A member that leads since `t0` with a lease of 900 ms.
struct leading {
  leading() {
    lease.role_is(true, ours, t0);
  }

  work_lease lease{900ms};
};

} // namespace

TEST_CASE("a member that does not lead asks nothing and does not work") {
  work_lease lease{900ms};
  lease.role_is(false, ours, t0);
  CHECK_FALSE(lease.wants_confirmation(t0));
  CHECK_FALSE(lease.may_work(t0 + 10s));
  CHECK_FALSE(lease.next_change(t0));
}

TEST_CASE("a new leader works only when the lease of any earlier one is over") {
  leading it;
  confirm_until(it.lease, t0, t0 + 1200ms);
  CHECK_FALSE(it.lease.may_work(t0 + 1199ms));
  CHECK(it.lease.may_work(t0 + 1200ms) == ours);
}

TEST_CASE("the work ends with the lease, counted from the last question that "
          "was confirmed") {
  leading it;
  confirm_until(it.lease, t0, t0 + 1800ms);
  REQUIRE(it.lease.wants_confirmation(t0 + 2100ms));
  it.lease.asked(t0 + 2100ms);
  SUBCASE("the answer comes late") {
    it.lease.answered(true);
    CHECK(it.lease.may_work(t0 + 2999ms) == ours);
    CHECK_FALSE(it.lease.may_work(t0 + 3s));
  }
  SUBCASE("no answer comes") {
    // The question before was asked at 1800 ms.
    CHECK(it.lease.may_work(t0 + 2699ms) == ours);
    CHECK_FALSE(it.lease.may_work(t0 + 2700ms));
  }
  SUBCASE("the member does not lead any more") {
    it.lease.answered(false);
    it.lease.role_is(false, ours + 1, t0 + 2200ms);
    CHECK_FALSE(it.lease.may_work(t0 + 2200ms));
  }
}

TEST_CASE("a leader that is confirmed again works again") {
  leading it;
  confirm_until(it.lease, t0, t0 + 1800ms);
  CHECK_FALSE(it.lease.may_work(t0 + 5s));
  confirm_until(it.lease, t0 + 5s, t0 + 5s);
  CHECK(it.lease.may_work(t0 + 5s) == ours);
}

TEST_CASE("the confirmations of one term do not count in the next one") {
  leading it;
  confirm_until(it.lease, t0, t0 + 1800ms);
  it.lease.asked(t0 + 2100ms);
  it.lease.role_is(true, ours + 1, t0 + 2200ms);
  // The answer to the question of the last term.
  it.lease.answered(true);
  CHECK_FALSE(it.lease.may_work(t0 + 2200ms));
  confirm_until(it.lease, t0 + 2200ms, t0 + 3400ms);
  CHECK_FALSE(it.lease.may_work(t0 + 3399ms));
  CHECK(it.lease.may_work(t0 + 3400ms) == ours + 1);
}

TEST_CASE("a timer is set for the next question, the begin and the end of the "
          "work") {
  leading it;
  it.lease.asked(t0);
  // An answer may take long: nothing is asked meanwhile.
  CHECK(it.lease.next_change(t0) == t0 + 1200ms);
  it.lease.answered(true);
  CHECK(it.lease.next_change(t0) == t0 + 225ms);
  CHECK(it.lease.next_change(t0 + 225ms) == t0 + 900ms);
  CHECK(it.lease.next_change(t0 + 900ms) == t0 + 1200ms);
  CHECK_FALSE(it.lease.next_change(t0 + 1200ms));
}

TEST_CASE("a late event of an earlier term does not end the work") {
  leading it;
  it.lease.role_is(false, ours - 1, t0);
  confirm_until(it.lease, t0, t0 + 1200ms);
  CHECK(it.lease.may_work(t0 + 1200ms) == ours);
}

TEST_CASE("even with a lease of zero, there is a pause between questions") {
  work_lease lease{0ms};
  lease.role_is(true, ours, t0);
  lease.asked(t0);
  lease.answered(true);
  CHECK_FALSE(lease.wants_confirmation(t0));
  CHECK(lease.next_change(t0) == t0 + 1ms);
}
