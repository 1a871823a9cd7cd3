#include "kvnode/store/range_counter.hpp"

#include "kvnode/store/kv_state.hpp"

#include <algorithm>
#include <optional>

namespace kvnode {

namespace {

/// About so many lists can run at once without displacing each other's counts.
constexpr size_t most_known_counts = 64;

/// Bounds the memory for the two names of a range.
constexpr size_t most_bytes_of_range = 16 << 10;

/// Work of this size is not worth avoiding.
constexpr uint64_t few_steps = 64;

/// The positions of the changes that lead from one revision to another.
struct change_span {
  uint64_t from;
  uint64_t to;

  uint64_t size() const {
    return std::max(from, to) - std::min(from, to);
  }
};

/// The ways to count at one revision. Each gives up at little cost if it would have to look
/// at more than `budget` keys or changes.
struct count_attempt {
  const kv_state& state;
  version_t revision;
  uint64_t budget;
  uint64_t& steps;

  std::optional<uint64_t> by_keys(const key_range& keys) const {
    if (revision == state.history.bounds().newest)
      return count_present(keys);
    if (state.live().count(keys, budget) + state.deleted().count(keys, budget)
        > budget)
      return std::nullopt;
    return count_past(state.live(), keys) + count_past(state.deleted(), keys);
  }

  std::optional<uint64_t> from_present(const key_range& keys) const {
    auto changes = changes_from(state.history.bounds().newest);
    auto present = changes.size() <= budget ? count_present(keys)
                                            : std::nullopt;
    if (!present)
      return std::nullopt;
    return replay(changes, keys, *present);
  }

  /// @param count The number of keys from `first` to `keys.end` at the revision `then`.
  std::optional<uint64_t> from_known(const key_range& keys,
                                     std::string_view first, version_t then,
                                     uint64_t count) const {
    auto changes = changes_from(then);
    if (changes.size() > budget)
      return std::nullopt;
    key_range gap{std::min(first, keys.key), std::max(first, keys.key)};
    // No key comes before a single zero, but as an end it would mean all keys.
    auto between = gap.is_open() ? 0 : by_keys(gap);
    if (!between)
      return std::nullopt;
    count = replay(changes, {first, keys.end}, count);
    return first < keys.key ? count - *between : count + *between;
  }

private:
  std::optional<uint64_t> count_present(const key_range& keys) const {
    auto result = state.live().count(keys, budget * keys_of_step);
    if (result > budget * keys_of_step)
      return std::nullopt;
    steps += result / keys_of_step;
    return result;
  }

  uint64_t count_past(const key_order& order, const key_range& keys) const {
    uint64_t result = 0;
    auto at = order.from(keys.key);
    for (auto left = order.count(keys); left > 0; --left, ++steps, at.next()) {
      auto& key = *at.get();
      // This saves the way through the versions of a key that was only overwritten.
      auto is_older = is_live(key.newest)
                      && key.newest->record({}).created <= revision;
      if (is_older || version_at(key, revision, steps) != nullptr)
        ++result;
    }
    return result;
  }

  change_span changes_from(version_t other) const {
    if (other == revision)
      return {};
    return {state.history.position_of(other + 1),
            state.history.position_of(revision + 1)};
  }

  /// Returns what becomes of the count of a range, forwards or backwards.
  uint64_t replay(change_span changes, const key_range& keys,
                  uint64_t count) const {
    auto first = std::min(changes.from, changes.to);
    uint64_t added = 0;
    uint64_t removed = 0;
    for (auto i = first; i < first + changes.size(); ++i, ++steps)
      if (auto& x = state.history.at(i);
          is_live(x.version) != is_live(x.version->older)
          && keys.contains(x.key->name()))
        ++(is_live(x.version) ? added : removed);
    return changes.from < changes.to ? count + added - removed
                                     : count + removed - added;
  }
};

} // namespace

uint64_t range_counter::count(const kv_state& state, const key_range& keys,
                              version_t revision, uint64_t& steps) {
  if (!keys.contains(keys.key))
    return 0;
  std::erase_if(known_, [&](auto& x) {
    return x.revision < state.history.bounds().compacted;
  });
  // A growing budget finds a way that costs at most four times as much as the best one.
  for (count_attempt attempt{state, revision, few_steps, steps};;
       attempt.budget *= 4) {
    for (auto i = known_.rbegin(); i != known_.rend(); ++i) {
      if (i->end != keys.end)
        continue;
      if (auto result = attempt.from_known(keys, i->from, i->revision,
                                           i->count)) {
        // Its list has gone on.
        if (i->revision == revision && i->from <= keys.key)
          known_.erase(std::next(i).base());
        return *result;
      }
    }
    if (auto result = attempt.by_keys(keys))
      return *result;
    if (auto result = attempt.from_present(keys))
      return *result;
  }
}

void range_counter::remember(const key_range& keys, version_t revision,
                             uint64_t count) {
  if (count <= few_steps
      || keys.key.size() + keys.end.size() > most_bytes_of_range)
    return;
  known_count x{std::string{keys.key}, std::string{keys.end}, revision, count};
  std::erase(known_, x);
  if (known_.size() == most_known_counts)
    known_.erase(known_.begin());
  known_.push_back(std::move(x));
}

} // namespace kvnode
