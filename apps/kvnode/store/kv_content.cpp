#include "kvnode/store/kv_content.hpp"

#include <vector>

namespace kvnode {

std::unique_lock<std::mutex> kv_content::lock(size_t part) {
  return std::unique_lock{locks_[part].mutex};
}

void kv_content::swap(std::shared_ptr<kv_state>& other) {
  std::vector<std::unique_lock<std::mutex>> guards;
  for (auto& x : locks_)
    guards.emplace_back(x.mutex);
  state_.swap(other);
}

raft::bytes kv_content::get(std::string_view key) const {
  auto part = kv_state::part_of(key);
  std::lock_guard guard{locks_[part].mutex};
  auto& known = state_->parts[part];
  auto at = known.find(key);
  answer result;
  if (at == known.end()) {
    result.kind = answer::kind_t::not_found;
  } else {
    result.kind = answer::kind_t::found;
    result.version = at->second.version;
    result.value = at->second.value;
  }
  return encode(result);
}

version_t kv_content::find(std::string_view key, raft::bytes& value) const {
  auto part = kv_state::part_of(key);
  std::lock_guard guard{locks_[part].mutex};
  auto& known = state_->parts[part];
  auto at = known.find(key);
  if (at == known.end())
    return version_t{};
  value.assign(at->second.value.begin(), at->second.value.end());
  return at->second.version;
}

} // namespace kvnode
