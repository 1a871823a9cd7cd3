#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/testing/history.hpp"
#include "caf/raft/timer_table.hpp"

#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace caf::raft::testing {

/// A small key-value store with commands in text form, for clusters without a
/// state machine of their own. The version of a value is the index of the entry
/// that wrote it.
///
///     put KEY VALUE [if VERSION]    ok VERSION | mismatch
///     delete KEY [if VERSION]       ok VERSION | mismatch | absent
///     get KEY                       ok VALUE VERSION | absent
///
/// A key that begins with `timer_prefix` and has a `timer_value` is deleted by a
/// timer.
class sample_store : public state_machine {
public:
  static constexpr std::string_view timer_prefix = "timer/";

  static std::string timer_value(wall_time due, as_client::session_id client);

  /// The reverse of `timer_value`; without a command.
  static in_machine::timer_table::timer timer_of(const std::string& value);

  enum class release {
    /// Uses the first release of this library: does not know the bounds of
    /// nested types.
    with_first_library,
    usual,
    /// Stores one member more of each cell.
    later,
  };

  explicit sample_store(release which = release::usual) : release_(which) {
    // nop
  }

  bytes apply(index_t index, bytes_view command) override;

  bytes query(bytes_view request) override;

  /// Copies the state and returns it in small pieces, whatever size is asked
  /// for, so that other events come between them.
  std::unique_ptr<state_view> view() override;

  std::unique_ptr<state_loader> loader() override;

  bool quick() const override {
    return true;
  }

  in_machine::timer_table* table_of_timers() override {
    return timers_.size() > 0 ? &timers_ : nullptr;
  }

private:
  struct cell {
    std::string value;
    uint64_t version = 0;
  };

  std::string put(index_t index, const operation& x);
  std::string remove(index_t index, const operation& x);
  void store(const std::string& key, cell x);
  void load(bytes_view from);
  template <class Saved>
  void load_cells(bytes_view from);

  release release_;
  std::map<std::string, cell, std::less<>> cells_;
  /// Derived from the cells, by their versions.
  in_machine::timer_table timers_;
};

/// The kind and payload of the request for an operation.
request_kind kind_of(const operation& x);
bytes payload_of(const operation& x);

/// Stores the outcome of a request in its operation.
void take_answer(operation& x, errc code, bytes_view answer);

} // namespace caf::raft::testing
