#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/key_verdict.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace caf::raft::core {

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

  /// Forgets the keys whose time is up, and looks this one up.
  past use(const op::keyed& x, wall_time now);

  /// Notes what repetitions are to be told.
  /// @pre `use` has just returned `applied`.
  void keep(const op::keyed& x, wall_time now, past result);

  bool empty() const {
    return kept_.empty();
  }

  /// Restores what `fields` leaves out.
  void loaded();

  template <class Archive>
  friend void fields(Archive& ar, idempotency_keys& x) {
    ar(x.kept_);
  }

private:
  using digest = decltype(op::keyed::key);
  using by_end = std::set<std::pair<wall_time, digest>>;

  struct kept_key {
    uint64_t request = 0;
    wall_time ends{};
    key_verdict verdict = key_verdict::repeated;
    std::string answer{};
  };

  void add_to_indexes(const digest& key, const kept_key& x);
  void drop_first_large_answer();

  std::map<digest, kept_key> kept_;
  by_end ends_;
  by_end large_answers_;
  size_t large_answer_bytes_ = 0;
};

} // namespace caf::raft::core
