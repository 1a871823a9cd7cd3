#include "kvnode/store/kv_content.hpp"

#include <caf/raft/assert.hpp>

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

/// Only one thread counts, which saves the lock of an atomic addition.
void count_one(std::atomic<uint64_t>& x) {
  x.store(x.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
}

} // namespace

// -- kv_content ---------------------------------------------------------------

void kv_content::swap(std::shared_ptr<kv_state>& other) {
  {
    std::vector<std::unique_lock<std::mutex>> guards;
    guards.reserve(std::size(locks_) + 1);
    for (auto& x : locks_)
      guards.emplace_back(x.mutex);
    guards.emplace_back(state_mutex_);
    state_.swap(other);
    keys_ = state_->live().size();
    needs_users_ = state_->users.is_enabled();
  }
  publish_usage();
  wake_waiters();
}

store_error kv_content::change_users(const user_change& x,
                                     raft::index_t entry) {
  auto result = state_->users.apply(x, entry);
  needs_users_ = state_->users.is_enabled();
  return result;
}

std::shared_ptr<const user_table> kv_content::users() const {
  std::lock_guard guard{state_mutex_};
  return {state_, &state_->users};
}

std::shared_ptr<const kv_state> kv_content::shared_state() const {
  std::lock_guard guard{state_mutex_};
  return state_;
}

bool kv_content::collect_garbage(size_t limit, bool spares_watches) {
  auto kept_from = spares_watches ? version_t{} : first_bookmark();
  for (; limit > 0; --limit) {
    auto x = state_->history.take_garbage(kept_garbage_, kept_from);
    if (!x)
      return false;
    if (!state_->release(*x))
      continue;
    hashed_name name{x->key->name()};
    std::lock_guard guard{locks_[name.part].mutex};
    state_->remove(name, *x->key);
  }
  return true;
}

void kv_content::publish_usage(bool has_refused) {
  constexpr auto relaxed = std::memory_order_relaxed;
  leases_.store(state_->leases.all().size(), relaxed);
  auto size = state_->size();
  data_bytes_.store(size.data, relaxed);
  memory_bytes_.store(size.memory, relaxed);
  history_memory_.store(state_->history_memory(), relaxed);
  memory_limit_.store(state_->limits().memory, relaxed);
  shortage_.store(state_->limits().shortage, relaxed);
  history_bytes_.store(state_->history.bytes(), relaxed);
  limit_.store(state_->limits().data, relaxed);
  folder()->reserve_for(size.memory + state_->history_memory(),
                        size.data + state_->history.bytes());
  auto room = limit_ - data_bytes_ + memory_limit_;
  auto has_changed = std::exchange(room_, room) != room;
  if (has_refused || has_changed)
    is_refusing_.store(has_refused, relaxed);
  if (has_refused)
    ++refusals_;
}

store_usage kv_content::usage() const {
  store_usage result{keys_,          leases_, data_bytes_,
                     history_bytes_, limit_,  refusals_};
  result.puts = puts_;
  result.deletes = deletes_;
  result.memory_bytes = memory_bytes_;
  result.memory_limit = memory_limit_;
  result.shortage = shortage_;
  result.is_refusing = is_refusing_;
  return result;
}

found_key kv_content::find(std::string_view key, raft::bytes& value) const {
  hashed_name name{key};
  // A writer of this key keeps the lock until the history has its revision. For a large
  // transaction that takes seconds, and the caller may be the thread of the heartbeats.
  std::unique_lock guard{locks_[name.part].mutex, std::try_to_lock};
  if (!guard)
    return {.needs_store = true};
  found_key result{.revision = state_->history.newest()};
  auto* found = state_->find(name);
  if (found == nullptr || found->newest->is_delete())
    return result;
  auto record = found->newest->record(key);
  auto place = record.value.size > 0 ? state_->values->locate(record.value)
                                     : value_place{};
  guard.unlock();
  if (place.memory) {
    value.assign(place.memory.get(), place.memory.get() + record.value.size);
  } else {
    value.resize(record.value.size);
    auto& [file, offset, size] = place.on_disk;
    result.needs_store
      = file && !file->read(offset, value, value_file::source::cache);
  }
  result.needs_store = result.needs_store || !is_intact(record.value, value);
  if (!result.needs_store)
    result.record = record.with(raft::as_text(value));
  return result;
}

change_source::bounds kv_content::present() const {
  std::lock_guard guard{state_mutex_};
  auto result = state_->history.present();
  result.keys = keys_;
  result.takes_senders = version_ > 2;
  result.expects_values_on_disk = version_ > 3;
  result.history_memory = history_memory_;
  return result;
}

change_source::progress
kv_content::read(version_t first,
                 const std::function<void(const stored_key_change&)>& each,
                 const std::function<bool()>& go_on) const {
  auto kept = shared_state();
  return kept->history.read(*kept, first, each, go_on);
}

void kv_content::add_bookmark(const std::shared_ptr<const bookmark>& x) {
  std::lock_guard guard{waiters_mutex_};
  std::erase_if(bookmarks_, [](auto& y) { return y.expired(); });
  bookmarks_.push_back(x);
}

version_t kv_content::first_bookmark() {
  std::lock_guard guard{waiters_mutex_};
  auto result = no_revision;
  for (auto& x : bookmarks_)
    if (auto kept = x.lock())
      result = std::min(result, kept->load());
  return result;
}

void kv_content::wake_after(const void* owner, version_t seen,
                            std::function<void()> wake) {
  std::lock_guard guard{waiters_mutex_};
  std::erase_if(waiters_, [&](auto& x) { return x.owner == owner; });
  if (!wake)
    return;
  // First, so that the store sees this or `present` sees the store's change.
  has_waiters_ = true;
  if (present().newest > seen)
    wake();
  else
    waiters_.push_back({owner, seen, std::move(wake)});
}

void kv_content::wake_waiters() {
  if (!has_waiters_)
    return;
  std::lock_guard guard{waiters_mutex_};
  auto newest = state_->history.bounds().newest;
  for (;;) {
    auto due = std::find_if(waiters_.begin(), waiters_.end(),
                            [&](auto& x) { return x.seen < newest; });
    if (due == waiters_.end())
      break;
    auto wake = std::move(due->wake);
    waiters_.erase(due);
    wake();
  }
  has_waiters_ = !waiters_.empty();
}

// -- kv_writer ----------------------------------------------------------------

kv_writer::~kv_writer() {
  auto& changes = content_.pending_;
  for (; !changes.empty(); changes.pop_back())
    state_.undo(changes.back());
  unlock();
  if (changes.capacity() > max_transaction_parts)
    changes.shrink_to_fit();
}

void kv_writer::put(const hashed_name& name, stored_key* known,
                    std::string_view value, lease_id lease) {
  key_record next{.value = value,
                  .created = revision_,
                  .modified = revision_,
                  .writes = 1,
                  .lease = lease};
  // Version 1 does not count, since its snapshots lack these numbers.
  if (known != nullptr && state_.history.bounds().has_history
      && is_live(known->newest)) {
    auto old = known->newest->record({});
    next.created = old.created;
    next.writes = old.writes + 1;
  }
  lock(name.part);
  auto* key = known != nullptr ? known : state_.add(name);
  content_.pending_.push_back(state_.write(*key, next));
}

void kv_writer::erase(stored_key& key) {
  lock(keys_ == extent::one_key ? hashed_name{key.name()}.part : 0);
  content_.pending_.push_back(state_.write(key, {.modified = revision_}));
}

void kv_writer::commit() {
  // More than an entry adds, so that garbage never piles up.
  constexpr size_t extra_garbage = 16;
  auto& changes = content_.pending_;
  if (changes.empty())
    return;
  state_.history.append(changes);
  content_.keys_.store(state_.live().size(), std::memory_order_relaxed);
  unlock();
  if (!state_.leases.all().empty())
    move_keys_between_leases();
  // A large value needs the space of many small ones.
  auto count = changes.size();
  for (auto& x : changes) {
    count += x.version->value().size / cost_of_key;
    count_one(x.version->is_delete() ? content_.deletes_ : content_.puts_);
  }
  changes.clear();
  content_.wake_waiters();
  content_.collect_garbage(count + extra_garbage);
}

void kv_writer::lock(size_t part) {
  auto is_one = keys_ == extent::one_key;
  if (end_locked_ > 0) {
    CAF_RAFT_ASSERT(!is_one);
    return;
  }
  first_locked_ = is_one ? part : 0;
  end_locked_ = is_one ? part + 1 : num_key_parts;
  for (auto i = first_locked_; i < end_locked_; ++i)
    content_.locks_[i].mutex.lock();
}

void kv_writer::unlock() {
  for (auto i = first_locked_; i < end_locked_; ++i)
    content_.locks_[i].mutex.unlock();
  end_locked_ = 0;
}

void kv_writer::move_keys_between_leases() {
  auto& leases = state_.leases;
  auto old_lease = [](const stored_change& x) {
    return x.version->older != nullptr ? x.version->older->lease() : 0;
  };
  // First all that arrive, so that no lease ends which gets another key.
  for (auto& x : content_.pending_)
    if (auto id = x.version->lease(); id != 0 && id != old_lease(x))
      leases.find(id)->keys.insert(x.key->name());
  for (auto& x : content_.pending_) {
    auto id = old_lease(x);
    if (id == 0 || id == x.version->lease())
      continue;
    auto* left = leases.find(id);
    left->keys.erase(x.key->name());
    if (left->ends_with_keys && left->keys.empty())
      leases.erase(id);
  }
}

} // namespace kvnode
