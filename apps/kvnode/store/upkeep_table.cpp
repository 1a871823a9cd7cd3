#include "kvnode/store/upkeep_table.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

/// A check reads whole pages.
constexpr uint64_t least_checked_bytes = 4096;

/// While pieces follow each other quickly, only one in so many tidies the files.
constexpr uint64_t pieces_between_tidyings = 32;

/// Whether a version is only kept for watches. Other members may have freed it.
/// @pre The state has it.
bool is_garbage(const kv_state& state, const value_name& name) {
  auto compacted = state.history.bounds().compacted;
  if (name.revision >= compacted)
    return false;
  uint64_t steps = 0;
  const auto* oldest = version_at(*state.find(hashed_name{name.key}),
                                  compacted - 1, steps);
  return oldest == nullptr || oldest->modified() != name.revision;
}

} // namespace

void upkeep_table::do_piece(kv_state& state, const collector& collect) {
  follow(state);
  free_space(state, collect);
  if (fetch_ && fetch_->is_finished())
    judge_checked(state);
  if (!fetch_)
    check_next(state);
  is_busy_ = has_garbage_ || scrub_.order != 0 || !asked_.empty()
             || cleaned_order_ < shrinks.given;
}

/// Begins anew if the store has loaded a snapshot.
void upkeep_table::follow(const kv_state& state) {
  if (followed_.lock() == state.values)
    return;
  followed_ = state.values;
  scrub_ = {};
  starting_ = {};
  shrink_order_ = cleaned_order_;
  fetch_ = nullptr;
  checking_.clear();
}

void upkeep_table::free_space(const kv_state& state, const collector& collect) {
  auto& values = *state.values;
  if (shrink_order_ > cleaned_order_)
    if (auto problem = values.end_of_shrink()) {
      std::lock_guard guard{mutex_};
      cleaning_problem_ = std::move(*problem);
      cleaned_order_ = shrink_order_;
    }
  if (starting_.order == 0 && shrinks.given > shrink_order_)
    starting_ = {shrinks.given, state.history.begin()};
  has_garbage_ = collect(has_damaged_garbage_ || starting_.order != 0
                         || values.folder().is_tight()
                         || values.folder().lacks_files());
  has_damaged_garbage_ = has_damaged_garbage_ && has_garbage_;
  if (starting_.order != 0
      && state.history.first() >= starting_.end_of_garbage) {
    shrink_order_ = std::exchange(starting_, {}).order;
    values.shrink();
  }
  if (!is_busy_ || ++pieces_ % pieces_between_tidyings == 0)
    values.tidy();
}

std::string upkeep_table::cleaning_problem() {
  std::lock_guard guard{mutex_};
  return cleaning_problem_;
}

void upkeep_table::end_shrink(uint64_t order, std::string problem) {
  std::lock_guard guard{mutex_};
  shrink_problem_ = std::move(problem);
  shrinks.done = order;
}

std::string upkeep_table::shrink_problem() {
  std::lock_guard guard{mutex_};
  return shrink_problem_;
}

// -- checks -------------------------------------------------------------------

void upkeep_table::check_next(kv_state& state) {
  checking_bytes_ = 0;
  for (auto i = asked_.begin();
       i != asked_.end() && checking_bytes_ < checked_bytes;) {
    const auto* found = state.find_version(*i);
    if (found != nullptr)
      check(state, found->record(i->key));
    i = found != nullptr ? std::next(i) : asked_.erase(i);
  }
  check_damaged(state);
  if (scrub_.order == 0 && scrubs.given > scrubs.done)
    scrub_ = {.order = scrubs.given, .unlisted = state.damage.unlisted()};
  // Damage that stays must not hold up a scrub.
  checking_bytes_ = 0;
  if (scrub_.order != 0)
    scrub_.has_all_keys ? scrub_history(state) : scrub_keys(state);
  if (checking_.empty())
    return;
  std::vector<file_place> places;
  for (auto& x : checking_)
    if (x.place.on_disk.file)
      places.push_back(x.place.on_disk);
  fetch_ = std::make_shared<value_fetch>(
    state.values->folder().fetches(), std::move(places), fetch_kind::from_disk);
  fetch_->is_finished();
}

/// They may have been repaired, or replaced and compacted.
void upkeep_table::check_damaged(kv_state& state) {
  auto all = state.damage.all();
  std::rotate(all.begin(), std::ranges::upper_bound(all, last_damaged_),
              all.end());
  for (auto i = all.begin(); i != all.end() && checking_bytes_ < checked_bytes;
       ++i) {
    last_damaged_ = *i;
    if (const auto* found = state.find_version(*i); found == nullptr)
      state.damage.erase(*i);
    else if (is_garbage(state, *i))
      has_damaged_garbage_ = true;
    else
      check(state, found->record(i->key));
  }
}

void upkeep_table::scrub_keys(kv_state& state) {
  for (auto at = state.live().from(scrub_.next_key); auto* key = at.get();
       at.next()) {
    if (checking_bytes_ >= checked_bytes) {
      scrub_.next_key = key->name();
      return;
    }
    check(state, key->newest->record(key->name()));
  }
  scrub_.has_all_keys = true;
  scrub_.end_of_changes = state.history.end();
}

void upkeep_table::scrub_history(kv_state& state) {
  auto& next = scrub_.next_change;
  next = std::max(next, state.history.begin());
  // Only now, when all values of the pieces before have been judged.
  if (next >= scrub_.end_of_changes) {
    state.damage.note_checked(scrub_.unlisted);
    scrubs.done = std::exchange(scrub_, {}).order;
    return;
  }
  for (; next < scrub_.end_of_changes && checking_bytes_ < checked_bytes;
       ++next)
    if (auto& x = state.history.at(next); x.version->older != nullptr)
      check(state, x.version->older->record(x.key->name()));
    else
      checking_bytes_ += stored_version::usual_size;
}

void upkeep_table::check(kv_state& state, const stored_record& x) {
  checking_bytes_ += std::max<uint64_t>(x.value.size, least_checked_bytes);
  if (x.value.size > 0)
    checking_.push_back({{std::string{x.key}, x.modified},
                         x.value,
                         state.values->locate(x.value, true)});
}

void upkeep_table::judge_checked(kv_state& state) {
  for (auto& [name, value, place] : checking_) {
    auto content = place.memory
                     ? raft::bytes_view{place.memory.get(), value.size}
                     : fetch_->find(place.on_disk).value();
    auto is_good = is_intact(value, content);
    auto is_asked = asked_.erase(name) > 0;
    if (is_good && is_asked) {
      std::lock_guard guard{mutex_};
      copies_.push_back({name, std::string{raft::as_text(content)}});
    }
    if (is_good && state.damage.has(name)) {
      // The page cache may have been the damaged copy.
      state.values->heal(value, {content.begin(), content.end()});
      state.damage.erase(name);
    } else if (!is_good) {
      if (place.on_disk.file)
        place.on_disk.file->note_damage(place.on_disk.offset, value);
      state.damage.add(name);
      // The page cache, or the store's memory, may also have the last good one.
      raft::bytes cached(value.size);
      if (auto& at = place.on_disk;
          at.file && at.file->read(at.offset, cached, value_file::source::cache)
          && is_intact(value, cached))
        state.values->heal(value, std::move(cached));
      else if (auto newest = state.values->locate(value).memory;
               newest && is_intact(value, {newest.get(), value.size}))
        state.values->heal(value, {newest.get(), newest.get() + value.size});
    }
  }
  checking_.clear();
  fetch_ = nullptr;
}

// -- repairs ------------------------------------------------------------------

void upkeep_table::take(const value_repair& x, kv_state& state) {
  value_name name{std::string{x.key}, x.revision};
  if (x.value.empty()) {
    if (asked_.size() < damage_table::most_listed && !state.damage.has(name))
      asked_.insert(std::move(name));
    return;
  }
  // Another member has answered.
  asked_.erase(name);
  const auto* found = state.damage.has(name) ? state.find_version(name)
                                             : nullptr;
  auto content = raft::as_bytes(x.value);
  if (found != nullptr && is_intact(found->value(), content))
    state.values->heal(found->value(), {content.begin(), content.end()});
}

std::vector<value_copy> upkeep_table::take_copies() {
  std::lock_guard guard{mutex_};
  return std::exchange(copies_, {});
}

} // namespace kvnode
