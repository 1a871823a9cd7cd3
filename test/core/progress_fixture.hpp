#pragma once

#include "caf/raft/core/progress.hpp"

#include "core/fixture.hpp"

// Shared by the tests of `progress`.

namespace caf::raft::core::test::progress_fixture {

inline constexpr auto probe = progress::state_t::probe;
inline constexpr auto replicate = progress::state_t::replicate;
inline constexpr auto snapshot = progress::state_t::snapshot;

inline index_t i(uint64_t x) {
  return index_t{x};
}

/// A follower that has all entries before `next`, with nothing in flight.
inline progress caught_up(uint64_t next) {
  progress x{i(next), t0};
  x.sent(i(next), 0, t0);
  x.acknowledged(i(next - 1), t0);
  REQUIRE(x.state() == replicate);
  REQUIRE(x.inflight_messages() == 0);
  return x;
}

} // namespace caf::raft::core::test::progress_fixture
