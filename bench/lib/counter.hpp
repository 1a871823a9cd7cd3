#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

// A replicated counter behind the typed handle: its members and its clients.

namespace bench {

/// Runs a member that publishes the group, until stdin ends. It answers the line
/// "leads" with "yes" or "no". After "HOW N MS" it keeps N requests open for that
/// long, and answers with their rate. HOW is "plain" or "once" for commands, and
/// "linearizable", "lease" or "local" for queries. After "serve PORT" it takes
/// `/groups/north/deposit` as JSON.
/// @param args ID DIRECTORY PORT ADDRESS...
int become_counter(const std::vector<std::string>& args);

/// Clients that increment the counter, each with a `remote_group` of its own and
/// one command at a time. They repeat only what is certainly not done.
class counting_clients {
public:
  /// @param count How many increments they make in all.
  counting_clients(const std::vector<std::string>& addresses, size_t clients,
                   uint64_t count);

  ~counting_clients();

  /// Lets them go on until this many increments are answered.
  /// @param meanwhile Called after a quarter of them.
  /// @throws harness::failure if they make no progress.
  void run_until(uint64_t done, const std::function<void()>& meanwhile = {});

  /// Reads the counter.
  uint64_t total();

  /// How often a client had to ask for the fate of a command.
  uint64_t fates() const;

  /// Returns whether each number from 1 to `count` was the answer to an increment.
  bool has_each_answer_once() const;

private:
  struct impl;

  std::unique_ptr<impl> impl_;
};

} // namespace bench
