#include "kvnode/store/kv_state.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace kvnode {

kv_state::kv_state(std::shared_ptr<value_folder> folder)
  : values(value_store::make(std::move(folder))) {
  // nop
}

kv_state::~kv_state() {
  history.compact(version_t{UINT64_MAX});
  while (auto x = history.take_garbage())
    stored_version::destroy(x->version->older);
  for (auto* order : {&live_, &deleted_})
    for (auto at = order->from(""); auto* key = at.get(); at.next())
      stored_key::destroy(key);
}

store_size kv_state::cost_of(const stored_key& key) {
  if (!is_live(key.newest))
    return {};
  return size_with_value(cost_of_key + key.name().size()
                           + (key.newest->lease() != 0 ? cost_of_attachment
                                                       : 0),
                         key.newest->value().size);
}

uint64_t kv_state::history_memory() const {
  auto changes = history.end() - history.begin();
  // Further deleted keys are compacted already, and only kept for watches.
  return changes * memory_of_change + history.name_bytes()
         + std::min<uint64_t>(deleted_.size(), changes) * cost_of_key
         + std::min(deleted_name_bytes_, history.name_bytes());
}

uint64_t kv_state::spare_memory(uint64_t least) const {
  auto limit = limits_.memory != UINT64_MAX ? limits_.memory : limits_.data;
  return std::max(least, limit - std::min(limit, size().memory));
}

const stored_version* kv_state::find_version(const value_name& name) const {
  const auto* key = find(hashed_name{name.key});
  uint64_t steps = 0;
  const auto* found = key != nullptr ? version_at(*key, name.revision, steps)
                                     : nullptr;
  return found != nullptr && found->modified() == name.revision ? found
                                                                : nullptr;
}

void kv_state::update_limits() {
  std::vector<member_limits> all;
  all.reserve(member_records.size());
  for (auto& [id, x] : member_records)
    all.push_back(x.limits);
  limits_ = limits_of_cluster(all);
}

std::string_view kv_state::last_name() const {
  return std::max(live_.last(), deleted_.last());
}

kv_state::cursor kv_state::all_from(std::string_view name) const {
  cursor result;
  result.live_ = live_.from(name);
  result.deleted_ = deleted_.from(name);
  result.choose();
  return result;
}

stored_key* kv_state::add(const hashed_name& name) {
  auto* result = stored_key::make(name.text);
  parts_[name.part].insert(name, result);
  return result;
}

stored_change kv_state::write(stored_key& key, const key_record& x) {
  return attach(
    key, {{}, values->add(x.value), x.created, x.modified, x.writes, x.lease});
}

stored_change kv_state::attach(stored_key& key, const stored_record& x) {
  set_newest(key, stored_version::make(x, key.newest));
  return {&key, key.newest};
}

void kv_state::undo(const stored_change& x) {
  set_newest(*x.key, x.version->older);
  values->release(x.version->value());
  stored_version::destroy(x.version);
  if (x.key->newest == nullptr)
    remove(hashed_name{x.key->name()}, *x.key);
}

bool kv_state::release(const stored_change& x) {
  if (x.version->older != nullptr)
    values->release(x.version->older->value());
  stored_version::destroy(std::exchange(x.version->older, nullptr));
  return x.version->is_delete() && x.key->newest == x.version;
}

void kv_state::remove(const hashed_name& name, stored_key& key) {
  if (auto* order = order_for(key.newest))
    order->erase(&key);
  count(key, key.newest, -1);
  parts_[name.part].erase(name);
  stored_key::destroy(&key);
}

key_order* kv_state::order_for(const stored_version* x) {
  if (x == nullptr)
    return nullptr;
  return x->is_delete() ? &deleted_ : &live_;
}

/// Adds the newest version of a key to the sums, or subtracts it.
void kv_state::count(const stored_key& key, const stored_version* x, int sign) {
  if (x == nullptr)
    return;
  auto times = static_cast<uint64_t>(sign);
  (x->is_delete() ? deleted_name_bytes_ : name_bytes_) += times
                                                          * key.name().size();
  value_bytes_ += times * x->value().size;
  leased_keys_ += x->lease() != 0 ? times : 0;
}

void kv_state::set_newest(stored_key& key, stored_version* x) {
  auto* old = std::exchange(key.newest, x);
  count(key, old, -1);
  count(key, x, 1);
  auto* from = order_for(old);
  auto* to = order_for(x);
  if (from == to)
    return;
  if (from != nullptr)
    from->erase(&key);
  if (to != nullptr)
    to->insert(&key);
}

} // namespace kvnode
