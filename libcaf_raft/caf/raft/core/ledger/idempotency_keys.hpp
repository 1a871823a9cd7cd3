#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/key_verdict.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/stored_as.hpp"
#include "caf/raft/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace caf::raft::core {

/// The time by which keys expire. It stands still from the last key of a term to the first
/// of the next: an entry may wait out an outage in the log, while its client repeats it.
struct key_time {
  wall_time read(term_t of_entry, wall_time now) {
    if (std::exchange(term, of_entry) != of_entry)
      skipped += now - last;
    last = now;
    return now - skipped;
  }

  term_t term{};
  wall_time last{};
  timespan skipped{};
};

/// The keys of the commands that a group has applied lately, by replicated time.
///
/// Unlike the numbers of a session, keys have no order, so a forgotten key looks like a
/// new one. Therefore no key is forgotten early: a full table refuses new ones.
///
/// Members may keep different answers, so nothing else depends on those. `max_keys`
/// decides what is applied: it is part of the format of the log.
class idempotency_keys {
public:
  static constexpr size_t max_keys = 262144;

  /// Answers up to this size stay as long as their keys.
  static constexpr size_t small_answer_bytes = 64;

  /// The largest answer that is kept, and the size of all that are not small. Beyond
  /// that, those whose keys end first are dropped.
  static constexpr size_t max_answer_bytes = 1 << 20;
  static constexpr size_t max_answer_bytes_in_all = 8 << 20;

  struct past {
    /// With `applied`, the caller has to apply the command and `keep` its key.
    key_verdict verdict = key_verdict::applied;
    /// Valid until the next change.
    bytes_view answer{};
  };

  /// Frees some keys whose time is up, and looks this one up.
  past use(const op::keyed& x, wall_time now);

  /// Notes what repetitions are to be told.
  /// @pre `use` has just returned `applied`.
  void keep(const op::keyed& x, wall_time now, past result);

  bool empty() const {
    return kept_.empty();
  }

  /// Returns a fixed header and the answer for each key. `fields` would hold up the
  /// applier many times as long.
  bytes save() const;

  /// @returns Whether the bytes come from `save`.
  /// @pre `empty()`
  bool load(bytes_view from);

private:
  using digest = decltype(op::keyed::key);
  using end_of_key = std::pair<wall_time, digest>;

  struct kept_key {
    uint64_t request = 0;
    key_verdict verdict = key_verdict::repeated;
    std::string answer{};
  };

  /// @returns Whether the key is new.
  bool add(const end_of_key& at, uint64_t request, past result);
  void forget(end_of_key at);
  void drop_first_large_answer();

  std::map<end_of_key, kept_key> kept_;
  std::map<digest, wall_time> ends_;
  std::set<end_of_key> large_answers_;
  size_t large_answer_bytes_ = 0;
};

} // namespace caf::raft::core

template <>
struct caf::raft::stored_as<caf::raft::core::idempotency_keys> {
  using type = bytes;

  static type write(const core::idempotency_keys& x) {
    return x.save();
  }

  static bool read(const type& from, core::idempotency_keys& to) {
    return to.load(from);
  }
};
