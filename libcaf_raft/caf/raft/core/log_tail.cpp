#include "caf/raft/core/log_tail.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// Returns the first term or configuration that begins after an entry.
template <class List>
auto first_after(List& xs, index_t index) {
  return std::ranges::upper_bound(xs, index, {}, &List::value_type::index);
}

/// Checks the conditions on which the answers of `log_tail` rely.
void check(const log_tail::contents& xs) {
  CAF_RAFT_ASSERT(xs.base_configuration != nullptr);
  CAF_RAFT_ASSERT(xs.base_configuration_index <= xs.base.index);
  CAF_RAFT_ASSERT(xs.last_index >= xs.base.index);
  CAF_RAFT_ASSERT(xs.term_starts.empty() == (xs.last_index == xs.base.index));
  if (!xs.term_starts.empty()) {
    CAF_RAFT_ASSERT(xs.term_starts.front().index == xs.base.index + 1);
    CAF_RAFT_ASSERT(xs.term_starts.front().term >= xs.base.term);
    CAF_RAFT_ASSERT(xs.term_starts.back().index <= xs.last_index);
  }
  for (size_t i = 1; i < xs.term_starts.size(); ++i) {
    CAF_RAFT_ASSERT(xs.term_starts[i - 1].index < xs.term_starts[i].index);
    CAF_RAFT_ASSERT(xs.term_starts[i - 1].term < xs.term_starts[i].term);
  }
  auto before = xs.base.index;
  for (auto& x : xs.configurations) {
    CAF_RAFT_ASSERT(x.value != nullptr);
    CAF_RAFT_ASSERT(x.index > before && x.index <= xs.last_index);
    before = x.index;
  }
  for (size_t i = 0; i < xs.recent.size(); ++i)
    CAF_RAFT_ASSERT(xs.recent[i].index() + (xs.recent.size() - 1 - i)
                    == xs.last_index);
}

} // namespace

log_tail::log_tail(contents xs) {
  check(xs);
  base_ = xs.base;
  term_starts_ = std::move(xs.term_starts);
  last_index_ = xs.last_index;
  configurations_ = {{xs.base_configuration_index, xs.base_configuration}};
  for (auto& x : xs.configurations)
    configurations_.push_back(std::move(x));
  sizes_ = std::move(xs.sizes);
  recent_bytes_ = size_in_bytes(xs.recent);
  recent_.assign(xs.recent.begin(), xs.recent.end());
  max_recent_bytes_ = xs.max_recent_bytes;
  forget_old_entries();
}

// -- queries ------------------------------------------------------------------

entry_id log_tail::last() const {
  auto term = term_starts_.empty() ? base_.term : term_starts_.back().term;
  return {term, last_index_};
}

std::optional<term_t> log_tail::term_at(index_t index) const {
  if (index < base_.index || index > last_index_)
    return std::nullopt;
  if (index == base_.index)
    return base_.term;
  return std::prev(first_after(term_starts_, index))->term;
}

bool log_tail::has(entry_id id) const {
  return term_at(id.index) == id.term;
}

entry_id log_tail::last_not_above(entry_id bound) const {
  auto allowed = [&](const entry_id& start) {
    return start.index <= bound.index && start.term <= bound.term;
  };
  // Both indexes and terms of the runs ascend, so the runs that begin within
  // the bound come first.
  auto end = std::ranges::partition_point(term_starts_, allowed);
  if (end == term_starts_.begin())
    return base_;
  auto run_ends = end == term_starts_.end() ? last_index_ : end->index - 1;
  return {std::prev(end)->term, std::min(bound.index, run_ends)};
}

const placed_configuration& log_tail::configuration_at(index_t index) const {
  auto i = first_after(configurations_, index);
  return i == configurations_.begin() ? *i : *std::prev(i);
}

// -- changes ------------------------------------------------------------------

void log_tail::append(std::span<const entry> xs, write_id with) {
  if (xs.empty())
    return;
  CAF_RAFT_ASSERT(with > stored_ && with <= newest_write_);
  CAF_RAFT_ASSERT(unstored_.empty() || unstored_.back().write <= with);
  if (unstored_.empty() || unstored_.back().write != with)
    unstored_.push_back({last_index_ + 1, with});
  for (auto& x : xs) {
    auto before = last();
    CAF_RAFT_ASSERT(x.index() == before.index + 1);
    CAF_RAFT_ASSERT(x.term() >= before.term);
    if (term_starts_.empty() || x.term() != before.term)
      term_starts_.push_back(x.id());
    if (x.kind() == entry_kind::configuration) {
      CAF_RAFT_ASSERT(x.configuration() != nullptr);
      configurations_.push_back({x.index(), x.configuration()});
    }
    sizes_.add(x.index(), x.record().size());
    recent_.push_back(x);
    recent_bytes_ += x.record().size();
    last_index_ = x.index();
  }
  forget_old_entries();
}

void log_tail::truncate(index_t from) {
  CAF_RAFT_ASSERT(from > base_.index);
  if (from > last_index_)
    return;
  // The base's configuration is before `from`, so it stays.
  while (configurations_.back().index >= from)
    configurations_.pop_back();
  while (!term_starts_.empty() && term_starts_.back().index >= from)
    term_starts_.pop_back();
  while (!unstored_.empty() && unstored_.back().first >= from)
    unstored_.pop_back();
  while (!recent_.empty() && recent_.back().index() >= from) {
    recent_bytes_ -= recent_.back().record().size();
    recent_.pop_back();
  }
  sizes_.remove_from(from);
  last_index_ = from - 1;
}

log_base log_tail::compact(index_t last) {
  auto term = term_at(last);
  CAF_RAFT_ASSERT(term.has_value());
  CAF_RAFT_ASSERT(last <= durable_index());
  auto run = first_after(term_starts_, last);
  // The run that continues after the new base begins there.
  auto next = last + 1;
  if (last < last_index_ && (run == term_starts_.end() || run->index != next)) {
    --run;
    *run = {run->term, next};
  }
  term_starts_.erase(term_starts_.begin(), run);
  auto conf = first_after(configurations_, last);
  if (conf != configurations_.begin())
    configurations_.erase(configurations_.begin(), std::prev(conf));
  sizes_.remove_up_to(last);
  base_ = {*term, last};
  forget_old_entries();
  return {base_, configurations_.front().value, configurations_.front().index};
}

void log_tail::reset(const log_base& base, write_id with) {
  CAF_RAFT_ASSERT(base.id.index > base_.index);
  CAF_RAFT_ASSERT(base.members != nullptr);
  CAF_RAFT_ASSERT(with > stored_ && with <= newest_write_);
  base_ = base.id;
  last_index_ = base.id.index;
  term_starts_.clear();
  configurations_.assign(1, {base.members_index, base.members});
  sizes_ = {};
  recent_.clear();
  recent_bytes_ = 0;
  // Nothing is durable before the write is stored.
  unstored_.assign(1, {index_t{1}, with});
}

void log_tail::stored(const durable<write_id>& up_to) {
  CAF_RAFT_ASSERT(*up_to <= newest_write_);
  stored_ = std::max(stored_, *up_to);
  while (!unstored_.empty() && unstored_.front().write <= stored_)
    unstored_.pop_front();
  forget_old_entries();
}

// -- the newest entries -------------------------------------------------------

std::optional<entries> log_tail::recent(index_t first, index_t last,
                                        size_t max_bytes,
                                        size_t max_entries) const {
  CAF_RAFT_ASSERT(last <= last_index_ + 1);
  if (first >= last)
    return entries{};
  auto most = std::clamp<uint64_t>(max_entries, 1, last - first);
  auto found = extent_of(first, first + most, max_bytes);
  if (!found)
    return std::nullopt;
  auto i = recent_.begin()
           + static_cast<std::ptrdiff_t>(first - recent_.front().index());
  return entries(i, i + static_cast<std::ptrdiff_t>(found->count));
}

std::optional<batch_size> log_tail::extent_of(index_t first, index_t last,
                                              size_t max_bytes) const {
  CAF_RAFT_ASSERT(last <= last_index_ + 1);
  batch_size result;
  if (first >= last)
    return result;
  if (recent_.empty() || first < recent_.front().index())
    return std::nullopt;
  auto i = recent_.begin()
           + static_cast<std::ptrdiff_t>(first - recent_.front().index());
  for (auto n = last - first; n > 0; --n, ++i) {
    auto size = i->record().size();
    if (result.count > 0 && result.bytes + size > max_bytes)
      break;
    ++result.count;
    result.bytes += size;
  }
  return result;
}

void log_tail::forget_old_entries() {
  auto is_old = [this](index_t x) {
    auto memory = recent_bytes_ + recent_.size() * entry_overhead;
    return x <= base_.index
           || (memory > max_recent_bytes_ && x <= durable_index());
  };
  while (!recent_.empty() && is_old(recent_.front().index())) {
    recent_bytes_ -= recent_.front().record().size();
    recent_.pop_front();
  }
}

} // namespace caf::raft::core
