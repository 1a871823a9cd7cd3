#include "kvnode/store/kv_export.hpp"

#include "kvnode/store/kv_view.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace kvnode {

// -- export_table -------------------------------------------------------------

value_fetch_ptr export_table::serve(raft::bytes_view query,
                                    const std::shared_ptr<kv_state>& state,
                                    bool has_diverged) {
  uint64_t id = 0;
  std::memcpy(&id, query.data(), sizeof(id));
  std::lock_guard guard{mutex_};
  auto found = open_.find(id);
  if (found == open_.end())
    return {};
  if (!has_diverged)
    return found->second->go_on(state);
  found->second->fail("this member's state differs from that of the majority");
  return {};
}

void export_table::end_all() {
  std::lock_guard guard{mutex_};
  for (auto& [id, x] : open_)
    if (x->view_)
      x->fail("the store has switched to a new version meanwhile");
}

void export_table::count_pinned(const kv_state& state) {
  std::lock_guard guard{mutex_};
  for (auto& [id, x] : open_)
    if (x->view_)
      x->count_pinned(state);
}

// -- kv_export ----------------------------------------------------------------

kv_export::kv_export(export_table& table, export_limits limits)
  : table_(table),
    limits_(limits) {
  std::lock_guard guard{table_.mutex_};
  id_ = ++table_.last_id_;
  table_.open_.emplace(id_, this);
  table_.is_in_use_ = true;
}

// A state that the store has replaced is freed here, after the lock is released.
kv_export::~kv_export() {
  std::lock_guard guard{table_.mutex_};
  table_.open_.erase(id_);
  table_.is_in_use_ = !table_.open_.empty();
}

raft::bytes kv_export::query() const {
  raft::bytes result(sizeof(id_) + 1);
  std::memcpy(result.data(), &id_, sizeof(id_));
  return result;
}

raft::result_of<kv_export::piece> kv_export::take() {
  std::lock_guard guard{table_.mutex_};
  if (failure_)
    return *failure_;
  auto content = std::exchange(next_.content, {});
  auto result = next_;
  result.content = std::move(content);
  return result;
}

value_fetch_ptr kv_export::go_on(const std::shared_ptr<kv_state>& state) {
  auto is_first = !state_ && !failure_;
  if (is_first) {
    state_ = state;
    view_ = std::make_unique<kv_view>(state);
    counted_ = state->history.begin();
    // The history is there already, but may be compacted all at once.
    most_pinned_ = {std::max(limits_.pinned_bytes, state->live_bytes())
                      + state->history.bytes(),
                    state->spare_memory(limits_.pinned_bytes / 2)
                      + state->history_memory()};
    next_.revision = state->history.bounds().newest;
    next_.keys = state->live().size();
  }
  if (!view_ || !next_.content.empty())
    return nullptr;
  if (fail_if_replaced(*state))
    return nullptr;
  try {
    next_.is_last = !view_->read(next_.content, limits_.piece_bytes);
  } catch (const raft::in_machine::snapshot_postponed& x) {
    fail(x.what());
  }
  if (next_.is_last)
    view_.reset();
  // The outcome of the first query has to name the index of the view.
  return view_ && !is_first && next_.content.empty() ? view_->fetch() : nullptr;
}

/// The export would keep a whole second state, with its files.
bool kv_export::fail_if_replaced(const kv_state& present) {
  if (state_.get() == &present)
    return false;
  fail("this member has loaded a snapshot of the leader meanwhile");
  state_ = nullptr;
  return true;
}

void kv_export::count_pinned(const kv_state& present) {
  if (fail_if_replaced(present))
    return;
  auto& history = state_->history;
  for (; counted_ < history.begin(); ++counted_) {
    auto& x = history.at(counted_);
    auto* old = x.version->older;
    auto of_key
      = x.version->is_delete() ? sizeof(stored_key) + x.key->name().size() : 0;
    pinned_
      = pinned_
        + (old != nullptr ? size_with_value(
             sizeof(x) + stored_version::usual_size + of_key, old->value().size)
                          : size_with_value(sizeof(x)));
  }
  auto& folder = state_->values->folder();
  auto fills_disk = folder.lacks_space()
                    && pinned_.data > folder.cfg().least_file_bytes;
  if (pinned_.data > most_pinned_.data || pinned_.memory > most_pinned_.memory
      || fills_disk)
    fail("it was too slow: the values that were replaced meanwhile take too "
         "much space");
}

void kv_export::fail(std::string reason) {
  view_.reset();
  failure_ = raft::failure{raft::errc::overloaded, std::move(reason)};
}

} // namespace kvnode
