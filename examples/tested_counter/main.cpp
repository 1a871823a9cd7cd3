// Tests a state machine in a simulated cluster of five members with all kinds
// of faults. The simulation runs in one thread and does not wait for real time.
// The same seed reproduces the same run.

#include "caf/raft/testing/machine_trial.hpp"

#include <fmt/format.h>

#include <cstdlib>

struct add {
  int64_t amount = 0;
};

struct total {};

struct counter {
  using commands = caf::raft::list<add>;
  using queries = caf::raft::list<total>;
  static constexpr bool snapshots = true; // All members are the state.

  int64_t apply(caf::raft::index_t, const add& x) {
    return sum += x.amount;
  }

  int64_t query(const total&) const {
    return sum;
  }

  int64_t sum = 0;
};

int main(int argc, char** argv) {
  using namespace caf::raft::testing;
  auto first = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1;
  auto last = argc > 1 ? first : 10;
  for (auto seed = first; seed <= last; ++seed) {
    try {
      auto x = try_machine<counter>(
        seed, [] { return add{1}; }, total{});
      fmt::print("seed {}: {} faults, {} done, {} unknown, the counter is {}\n",
                 seed, x.faults, x.done, x.unknown, x.answer);
      if (x.done == 0 || x.answer < x.done || x.answer > x.done + x.unknown)
        return 1;
    } catch (const invariant_violated& x) {
      fmt::print("{}\n", x.what());
      return 1;
    }
  }
}
