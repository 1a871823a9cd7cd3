#pragma once

// How all simulations get their seeds, and report those that fail. scripts/simulate
// sets CAF_RAFT_SEEDS to `N` or `FIRST-LAST`; without it, a test runs its usual ones.

#include <doctest/doctest.h>

#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <functional>
#include <string>
#include <tuple>
#include <utility>

class seed_range {
public:
  /// @param simulation Its name in scripts/simulate.
  /// @param usual      How many seeds run unless others are named.
  seed_range(std::string simulation, uint64_t usual)
    : simulation_(std::move(simulation)),
      last_(usual) {
    if (const auto* named = std::getenv("CAF_RAFT_SEEDS")) {
      std::string text = named;
      first_ = std::stoull(text);
      last_ = std::stoull(text.substr(text.find('-') + 1));
      are_named_ = true;
    }
    REQUIRE(first_ <= last_);
  }

  uint64_t size() const {
    return last_ - first_ + 1;
  }

  /// Returns whether a test may demand that its seeds together have reached every
  /// case. A few fresh seeds can miss one by chance.
  bool is_representative() const {
    return !are_named_ || size() >= 100;
  }

  /// Calls `simulate` for each seed. Any failure, also that of an assertion in the
  /// library or a run that never ends, is printed with a line "repeat: COMMAND".
  void run(const std::function<void(uint64_t)>& simulate) const {
    auto* before = std::signal(SIGABRT, print_repeat);
    std::signal(SIGVTALRM, give_up);
    for (auto seed = first_; seed <= last_; ++seed) {
      repeat = "repeat: scripts/simulate " + simulation_ + " "
               + std::to_string(seed) + "\n";
      INFO(repeat);
      limit_cpu(cpu_seconds);
      try {
        simulate(seed);
      } catch (const std::exception& x) {
        FAIL_CHECK(std::string{x.what()});
      }
    }
    limit_cpu(0);
    std::signal(SIGABRT, before);
  }

private:
  /// For one seed. The longest take a minute, with sanitizers.
  static constexpr int cpu_seconds = 600;

  static void limit_cpu(int seconds) {
    itimerval limit{{}, {seconds, 0}};
    setitimer(ITIMER_VIRTUAL, &limit, nullptr);
  }

  static void give_up(int) {
    constexpr char text[] = "the seed does not end\n";
    std::ignore = write(STDERR_FILENO, text, sizeof(text) - 1);
    std::abort();
  }

  static void print_repeat(int) {
    std::ignore = write(STDERR_FILENO, repeat.data(), repeat.size());
  }

  static inline std::string repeat;

  std::string simulation_;
  uint64_t first_ = 1;
  uint64_t last_;
  bool are_named_ = false;
};
