#pragma once

// Helpers for the test cases; the only part of support/ that uses doctest.

#include "process/support/cluster.hpp"
#include "process/support/workload.hpp"

#include "caf/raft/testing/linearizability.hpp"
#include "test_file.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <string>

namespace harness {

#if defined(__SANITIZE_ADDRESS__)
inline constexpr bool has_sanitizer = true;
#elif defined(__has_feature)
inline constexpr bool has_sanitizer = __has_feature(address_sanitizer);
#else
inline constexpr bool has_sanitizer = false;
#endif

/// Whether tests should run fewer rounds (CAF_RAFT_SHORT).
inline bool short_run() {
  return getenv("CAF_RAFT_SHORT") != nullptr;
}

/// Locks the documented ports, 9021, 9121 and those of the Procfile, for one
/// test at a time on this machine. The constructor waits for the lock.
class fixed_ports {
public:
  fixed_ports();

private:
  file_descriptor lock_;
};

/// Reads a whole file; nothing if it does not exist.
std::string contents_of(const std::string& path);

/// Whether a program is installed. Prints a message if not.
bool installed(const std::string& path);

/// Returns the examples in a language from the guides for operators; at least one.
std::vector<std::string> operations_examples(const std::string& language);

/// Prometheus' own tool.
inline const std::string promtool = "/usr/bin/promtool";

/// Where the alert rules and the dashboard are.
inline const std::string monitoring_directory = test_file("../monitoring");

/// Runs promtool until it ends, and checks that it finds no problem.
/// @param directory Its working directory.
/// @param arguments May redirect its input.
void check_with_promtool(const std::string& directory,
                         const std::string& arguments);

/// The number in an environment variable; `otherwise` if it is not set.
uint64_t number_from(const char* variable, uint64_t otherwise);

/// Repeats a write at one member after another, beginning with `first`, until
/// it is acknowledged.
/// @returns How long that took, in seconds.
/// @throws failure after `bound`.
double write_until_done(const cluster& servers, const std::string& key,
                        const std::string& value, size_t first = 1,
                        steady::duration bound = seconds(30));

/// Repeats a read at a member until the answer is 200 or 404.
/// @throws failure after `bound`.
http_answer read_until_answered(const cluster& servers, size_t id,
                                const std::string& key,
                                steady::duration bound = seconds(30));

/// Waits until all members have announced themselves. After that, a new cluster adds
/// no entries by itself.
void await_member_records(const cluster& servers);

/// Stops the clients and checks the results: all members have the same
/// contents, no acknowledged write is missing, and the history is linearizable.
/// All members must be running and connected.
void check_all(const cluster& servers, workload& clients);

/// "median 1.2, min 0.8, max 3.4 s (n = 5)"
std::string spread(std::vector<double> xs, const char* unit);

} // namespace harness
