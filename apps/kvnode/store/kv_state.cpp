#include "kvnode/store/kv_state.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace kvnode {

kv_state::~kv_state() {
  history.compact(version_t{UINT64_MAX});
  while (auto x = history.take_garbage())
    release(*x);
  for (auto* order : {&live_, &deleted_})
    for (auto at = order->from(""); auto* key = at.get(); at.next())
      stored_key::destroy(key);
}

uint64_t kv_state::cost_of(const stored_key& key) {
  if (!is_live(key.newest))
    return 0;
  return cost_of_key + key.name().size() + key.newest->value().size()
         + (key.newest->lease() != 0 ? cost_of_attachment : 0);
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
  set_newest(key, stored_version::make(x, key.newest));
  return {&key, key.newest};
}

void kv_state::undo(const stored_change& x) {
  set_newest(*x.key, x.version->older);
  stored_version::destroy(x.version);
  if (x.key->newest == nullptr)
    remove(hashed_name{x.key->name()}, *x.key);
}

bool kv_state::release(const stored_change& x) {
  stored_version::destroy(std::exchange(x.version->older, nullptr));
  return x.version->is_delete() && x.key->newest == x.version;
}

void kv_state::remove(const hashed_name& name, stored_key& key) {
  if (auto* order = order_for(key.newest))
    order->erase(&key);
  parts_[name.part].erase(name);
  stored_key::destroy(&key);
}

key_order* kv_state::order_for(const stored_version* x) {
  if (x == nullptr)
    return nullptr;
  return x->is_delete() ? &deleted_ : &live_;
}

void kv_state::set_newest(stored_key& key, stored_version* x) {
  auto* old = std::exchange(key.newest, x);
  if (is_live(old)) {
    live_bytes_ -= key.name().size() + old->value().size();
    leased_keys_ -= old->lease() != 0 ? 1 : 0;
  }
  if (is_live(x)) {
    live_bytes_ += key.name().size() + x->value().size();
    leased_keys_ += x->lease() != 0 ? 1 : 0;
  }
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
