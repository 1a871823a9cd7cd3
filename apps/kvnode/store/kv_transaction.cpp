#include "kvnode/store/kv_transaction.hpp"

#include "kvnode/store/past_keys.hpp"

#include <algorithm>
#include <compare>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kvnode {

namespace {

/// A record costs this much in a result, besides its key and value.
constexpr uint64_t record_overhead = 64;

/// Comparing so many bytes of a value is one step.
constexpr uint64_t bytes_of_step = 256;

/// Reading a value costs about this much. It counts once a request has read more values than
/// the store has, so that one pass over small values is not refused.
constexpr uint64_t steps_of_rereading = 16;

int64_t number_in(const stored_record& x, key_field field) {
  switch (field) {
    case key_field::writes:
      return static_cast<int64_t>(x.writes);
    case key_field::created:
      return static_cast<int64_t>(x.created.value);
    case key_field::modified:
      return static_cast<int64_t>(x.modified.value);
    case key_field::lease:
      return x.lease;
    default:
      return 0;
  }
}

/// @param order That of a key's field and the wanted one.
bool satisfies(std::strong_ordering order, const key_comparison& wanted) {
  switch (wanted.relation) {
    case key_comparison::relation_t::equal:
      return std::is_eq(order);
    case key_comparison::relation_t::greater:
      return std::is_gt(order);
    case key_comparison::relation_t::less:
      return std::is_lt(order);
    case key_comparison::relation_t::not_equal:
      return std::is_neq(order);
  }
  return false;
}

bool passes_filters(const stored_record& x, const read_keys& asked) {
  auto within = [](version_t y, version_t min, version_t max) {
    return y >= min && (!max || y <= max);
  };
  return within(x.modified, asked.min_modified, asked.max_modified)
         && within(x.created, asked.min_created, asked.max_created);
}

/// A record that a read may return.
struct candidate : stored_record {
  /// Only if the read sorts by it.
  std::string sorted_value{};
};

/// Returns the order of a read's result. Keys break ties, always ascending.
auto order_of_read(const read_keys& asked) {
  return [field = asked.sort_by, descending = asked.descending](
           const candidate& x, const candidate& y) {
    auto order = field == key_field::key ? x.key <=> y.key
                 : field == key_field::value
                   ? x.sorted_value <=> y.sorted_value
                   : number_in(x, field) <=> number_in(y, field);
    return std::is_eq(order) ? x.key < y.key : std::is_gt(order) == descending;
  };
}

bool is_in_key_order(const read_keys& asked) {
  return asked.sort_by == key_field::key && !asked.descending;
}

/// Keeps the first records up to the limit: as a heap, unless they come in order.
/// @param sorted_bytes The size of their `sorted_value`.
void collect_record(candidate x, const read_keys& asked,
                    std::vector<candidate>& records, uint64_t& sorted_bytes,
                    part_result& to) {
  sorted_bytes += x.sorted_value.size();
  records.push_back(std::move(x));
  if (!is_in_key_order(asked))
    std::push_heap(records.begin(), records.end(), order_of_read(asked));
  if (asked.limit == 0 || records.size() <= asked.limit)
    return;
  if (!is_in_key_order(asked))
    std::pop_heap(records.begin(), records.end(), order_of_read(asked));
  sorted_bytes -= records.back().sorted_value.size();
  records.pop_back();
  to.more = true;
}

/// Runs a transaction in two passes. `plan` chooses the branches and makes all
/// checks, on the state before. `run` reads and writes. It fails only by exceeding a
/// limit or by lacking a value, and everything is then taken back.
///
/// After a missed value it goes on as well as it can, so that one fetch gets all of them.
class transaction_run {
public:
  transaction_run(kv_content& content, const value_access& values,
                  version_t entry, const store_clock& clock,
                  transaction_limits limits, request_sender by)
    : content_(content),
      state_(*content.state()),
      values_(values),
      entry_(entry),
      clock_(clock),
      limits_(limits),
      by_(by) {
    // nop
  }

  /// Takes back the leases of a transaction that has not ended. The writer does the same for keys.
  ~transaction_run() {
    for (auto& lease : granted_)
      state_.leases.erase(lease.id);
  }

  transaction_run(const transaction_run&) = delete;
  transaction_run& operator=(const transaction_run&) = delete;

  std::optional<store_result> operator()(const transaction& x) {
    store_result result;
    auto error = plan(x, result.transaction);
    if (must_wait())
      return std::nullopt;
    if (error != store_error::none)
      return store_result{.error = error};
    if (writes_ > 0)
      writer_.emplace(content_, entry_,
                      writes_ == 1 ? kv_writer::extent::one_key
                                   : kv_writer::extent::many_keys);
    auto before = state_.size();
    run(x, result.transaction);
    if (must_wait())
      return std::nullopt;
    if (is_exhausted())
      return store_result{.error = store_error::too_much};
    auto after = state_.size()
                 - size_with_value(ending_leases_ * cost_of_lease);
    if (exceeds_limits(before, after, state_.limits()))
      return store_result{.error = store_error::no_space};
    if (writer_)
      writer_->commit();
    result.leases = std::exchange(granted_, {});
    return is_result_lost_ ? store_result{.error = store_error::result_dropped}
                           : std::move(result);
  }

private:
  bool is_exhausted() const {
    return used_.steps > limits_.steps || used_.deletes > limits_.deletes
           || used_.result_bytes > limits_.result_bytes
           || used_.sorted_bytes > limits_.sorted_bytes;
  }

  /// For work that 0.3.0 does not count.
  void add_newer_steps(uint64_t count) {
    used_.steps += limits_.counts_as_before ? 0 : count;
  }

  version_t newest() const {
    return writer_ && writer_->has_changes() ? entry_
                                             : state_.history.bounds().newest;
  }

  /// Calls `f` with each key of a range and its record, until it returns false.
  /// @param past A revision before the newest; zero: the present.
  template <class F>
  void scan(const key_range& keys, version_t past, F f) {
    auto visit = [&](stored_key& key) {
      ++used_.steps;
      auto* found = version_at(key, past ? past : version_t{UINT64_MAX},
                               used_.steps);
      return found == nullptr || f(key, found->record(key.name()));
    };
    auto goes_on_after = [&](stored_key* key) {
      return key != nullptr && !is_exhausted() && keys.contains(key->name())
             && visit(*key);
    };
    if (keys.end.empty()) {
      if (auto* key = state_.find(hashed_name{keys.key});
          key != nullptr && !past_.is_gone(*key))
        goes_on_after(key);
    } else if (!past) {
      for (auto at = state_.live().from(keys.key); goes_on_after(at.get());)
        at.next();
    } else {
      for (auto at = state_.all_from(keys.key); !is_exhausted(); at.next()) {
        past_.skip_gone(at, keys);
        if (!goes_on_after(at.get()))
          break;
      }
    }
  }

  // -- the first pass ---------------------------------------------------------

  store_error plan(const transaction& x, part_result& result) {
    result.succeeded = std::all_of(x.comparisons.begin(), x.comparisons.end(),
                                   [this](auto& y) { return holds(y); });
    if (is_exhausted())
      return store_error::too_much;
    auto& branch = result.succeeded ? x.success : x.failure;
    result.parts.resize(branch.size());
    for (size_t i = 0; i < branch.size(); ++i) {
      auto error = std::visit(
        [&](auto& part) { return this->plan(part, result.parts[i]); },
        branch[i]);
      if (error != store_error::none)
        return error;
    }
    return store_error::none;
  }

  bool holds(const key_comparison& x) {
    std::optional<bool> result;
    scan(x.keys, {}, [&](stored_key&, const stored_record& found) {
      used_.steps += x.value.size() / bytes_of_step;
      result = holds(x, found);
      return *result;
    });
    return result ? *result : holds(x, {});
  }

  /// @param found Empty for a missing key.
  bool holds(const key_comparison& x, const stored_record& found) {
    using enum key_comparison::relation_t;
    if (x.field != key_field::value)
      return satisfies(number_in(found, x.field) <=> x.number, x);
    if (found.writes == 0)
      return false;
    // Most values that differ need not be read for that.
    auto asks_equality = x.relation == equal || x.relation == not_equal;
    if (asks_equality && !is_intact(found.value, raft::as_bytes(x.value)))
      return x.relation == not_equal;
    if (!asks_equality)
      add_newer_steps(found.value.size / bytes_of_step);
    try {
      auto value = peek(found);
      return !value || satisfies(*value <=> x.value, x);
    } catch (const damaged_value&) {
      if (!asks_equality || !entry_)
        throw;
      // Its size and checksum match, which is also all that a repair can check.
      return x.relation == equal;
    }
  }

  store_error plan(const read_keys& x, part_result&) const {
    return check_revision(state_, x.revision);
  }

  store_error plan(const put_key& x, part_result&) {
    ++writes_;
    if (x.keeps_value || x.keeps_lease) {
      auto* key = state_.find(hashed_name{x.key});
      if (key == nullptr || key->newest->is_delete())
        return store_error::key_not_found;
    }
    if (x.lease == 0)
      return store_error::none;
    auto* lease = state_.leases.find(x.lease);
    if (lease == nullptr)
      return store_error::lease_not_found;
    return may_attach(*lease, by_.prefix) ? store_error::none
                                          : store_error::denied;
  }

  store_error plan(const delete_keys& x, part_result&) {
    writes_ += x.keys.end.empty() ? 1 : 2;
    return store_error::none;
  }

  // -- the second pass --------------------------------------------------------

  void run(const transaction& x, part_result& result) {
    auto& branch = result.succeeded ? x.success : x.failure;
    for (size_t i = 0; i < branch.size() && !is_exhausted(); ++i) {
      std::visit([&](auto& part) { this->run(part, result.parts[i]); },
                 branch[i]);
      result.parts[i].revision = newest();
    }
    result.revision = newest();
  }

  void run(const read_keys& x, part_result& result) {
    auto past = x.revision < newest() ? x.revision : version_t{};
    // A command must take the same steps at all members, also at those of 0.3.0. So it
    // counts the past by visiting each key.
    auto may_stop = (!past || !entry_) && !x.keys.end.empty();
    uint64_t before_last_record = 0;
    auto has_stopped = false;
    uint64_t taken = 0;
    // A query with a limit goes on at `more`, so its page may be shorter.
    auto may_cut = !entry_ && x.limit > 0 && is_in_key_order(x);
    auto needed = used_.result_bytes;
    std::vector<candidate> records;
    uint64_t sorted_bytes = 0;
    scan(x.keys, past, [&](stored_key&, const stored_record& found) {
      ++result.count;
      if (x.count_only || (is_in_key_order(x) && result.more)) {
        has_stopped = may_stop;
        return !may_stop;
      }
      if (!passes_filters(found, x))
        return true;
      if (x.sort_by == key_field::value)
        used_.steps += found.value.size / bytes_of_step;
      if (!is_in_key_order(x))
        add_newer_steps(found.key.size() / bytes_of_step);
      auto bytes = found.key.size() + (x.keys_only ? 0 : found.value.size);
      needed += record_overhead + bytes;
      if (may_cut && needed > std::min(limits_.page_bytes, limits_.result_bytes)
          && !records.empty()) {
        result.more = true;
        return true;
      }
      candidate next{found};
      if (x.sort_by == key_field::value)
        next.sorted_value = peek(found).value_or("");
      collect_record(std::move(next), x, records, sorted_bytes, result);
      used_.sorted_bytes = std::max(used_.sorted_bytes, sorted_bytes);
      if (!result.more)
        before_last_record = result.count - 1;
      taken += bytes;
      auto size = records.size();
      if (x.page_bytes > 0 && is_in_key_order(x)
          && (size == x.limit || (size > 1 && taken > x.page_bytes)))
        return false;
      return size * record_overhead <= limits_.result_bytes;
    });
    give_records(records, x, result);
    if (has_stopped)
      count_range(x.keys, past ? past : newest(), before_last_record, result);
  }

  void give_records(std::vector<candidate>& records, const read_keys& asked,
                    part_result& to) {
    if (!is_in_key_order(asked))
      std::sort_heap(records.begin(), records.end(), order_of_read(asked));
    // First the size, so that a result that is too large reads nothing.
    for (auto& record : records) {
      if (asked.keys_only)
        record.value = {};
      count_in_result(record);
    }
    to.records.reserve(records.size());
    for (auto& record : records)
      to.records.push_back(load_for_result(record));
  }

  /// Sets the `count` of a read that has stopped before the end of its range.
  /// @param before_last_record How many keys of the range precede the last record.
  void count_range(const key_range& keys, version_t revision,
                   uint64_t before_last_record, part_result& result) {
    if (entry_) {
      result.count = state_.live().count(keys);
      used_.steps += result.count / keys_of_step;
      return;
    }
    result.count = state_.counter.count(state_, keys, revision, used_.steps);
    // The next page begins right after the last record.
    auto from = result.records.empty() ? keys.key : result.records.back().key;
    state_.counter.remember({from, keys.end}, revision,
                            result.count - before_last_record);
  }

  void run(const put_key& x, part_result& result) {
    hashed_name name{x.key};
    past_.note_put(x.key);
    auto* key = state_.find(name);
    stored_record old;
    if (key != nullptr && is_live(key->newest))
      old = key->newest->record(key->name());
    if (x.wants_previous && old.writes > 0) {
      count_in_result(old);
      result.records.push_back(load_for_result(old));
    }
    // The copy takes memory that the size of the request does not bound.
    if (x.keeps_value)
      count_in_result(old);
    auto lease = x.keeps_lease ? old.lease : x.lease;
    if (x.own_lease_seconds != 0) {
      lease = state_.leases.grant(0,
                                  {.seconds = x.own_lease_seconds,
                                   .renewed = entry_,
                                   .ends_with_keys = true,
                                   .owner = std::string{by_.prefix}},
                                  clock_(), by_.salt);
      granted_.push_back({lease, state_.leases.find(lease)->seconds});
    }
    if (lease != old.lease)
      leave_lease(old.lease);
    try {
      writer_->put(name, key, x.keeps_value ? peek(old).value_or("") : x.value,
                   lease);
    } catch (const damaged_value&) {
      // The state is as at the other members, and has one more value to repair.
      writer_->put(name, key, std::string(old.value.size, '\0'), lease);
      key->newest->set_checksum(old.value.checksum);
      state_.damage.add({std::string{x.key}, entry_});
    }
  }

  void run(const delete_keys& x, part_result& result) {
    std::vector<stored_key*> keys;
    scan(x.keys, {}, [&](stored_key& key, const stored_record& found) {
      ++used_.deletes;
      keys.push_back(&key);
      if (x.wants_previous)
        count_in_result(found);
      return true;
    });
    if (is_exhausted())
      return;
    result.count = keys.size();
    for (auto* key : keys) {
      if (x.wants_previous)
        result.records.push_back(
          load_for_result(key->newest->record(key->name())));
      leave_lease(key->newest->lease());
      writer_->erase(*key);
    }
  }

  /// A key's own lease ends only with the commit, but its size is needed before.
  void leave_lease(lease_id id) {
    auto* lease = id != 0 ? state_.leases.find(id) : nullptr;
    if (lease != nullptr && lease->ends_with_keys && lease->keys.size() == 1)
      ++ending_leases_;
  }

  void count_in_result(const stored_record& x) {
    used_.result_bytes += record_overhead + x.key.size() + x.value.size;
  }

  // -- values -----------------------------------------------------------------

  /// Reads a value that the effect of the transaction depends on.
  std::optional<std::string_view> peek(const stored_record& x) {
    if (++values_read_ > state_.live().size())
      add_newer_steps(steps_of_rereading);
    auto result = values_.reader.peek(state_, x);
    lacks_input_ = lacks_input_ || !result;
    return result;
  }

  key_record load_for_result(const stored_record& x) {
    if (is_exhausted() || is_result_lost_)
      return x.with({});
    try {
      auto missed = values_.reader.missed();
      auto result = values_.reader.load(state_, x);
      if (missed == 0 && values_.reader.missed() > 0 && values_.is_awaited)
        is_result_lost_ = !values_.is_awaited();
      return result;
    } catch (const damaged_value&) {
      if (!entry_)
        throw;
      // The command must take effect here as at all other members.
      is_result_lost_ = true;
      return x.with({});
    }
  }

  bool must_wait() const {
    return lacks_input_
           || (values_.reader.missed() > 0 && !is_result_lost_
               && !is_exhausted());
  }

  kv_content& content_;
  kv_state& state_;
  const value_access& values_;
  version_t entry_;
  const store_clock& clock_;
  transaction_limits limits_;
  request_sender by_;
  past_keys past_{state_};
  transaction_limits used_{.result_bytes = 0,
                           .steps = 0,
                           .deletes = 0,
                           .sorted_bytes = 0};
  /// Above one if it may write several keys.
  size_t writes_ = 0;
  uint64_t ending_leases_ = 0;
  uint64_t values_read_ = 0;
  bool lacks_input_ = false;
  bool is_result_lost_ = false;
  std::optional<kv_writer> writer_;
  std::vector<lease_record> granted_;
};

} // namespace

store_error check_revision(const kv_state& state, version_t revision) {
  auto& bounds = state.history.bounds();
  if (revision > bounds.newest)
    return store_error::future_revision;
  return revision && revision < bounds.compacted ? store_error::compacted
                                                 : store_error::none;
}

std::optional<store_result>
run_transaction(kv_content& content, const value_access& values,
                const transaction& x, version_t entry, const store_clock& clock,
                transaction_limits limits, const request_sender& by) {
  if (auto error = check(x, by.max_parts != 0 ? by.max_parts
                                              : max_transaction_parts);
      error != store_error::none)
    return store_result{.error = error};
  return transaction_run{content, values, entry, clock, limits, by}(x);
}

} // namespace kvnode
