#include "kvnode/store/damage_table.hpp"

#include <utility>

namespace kvnode {

void damage_table::add(value_name x) {
  std::lock_guard guard{mutex_};
  if (values_.size() < most_listed)
    values_.insert(std::move(x));
  else if (!values_.contains(x))
    has_overflowed_ = true;
}

void damage_table::erase(const value_name& x) {
  std::lock_guard guard{mutex_};
  repaired_ += values_.erase(x);
}

bool damage_table::has(const value_name& x) const {
  std::lock_guard guard{mutex_};
  return values_.contains(x);
}

std::vector<value_name> damage_table::all() const {
  std::lock_guard guard{mutex_};
  return {values_.begin(), values_.end()};
}

size_t damage_table::size() const {
  std::lock_guard guard{mutex_};
  return values_.size();
}

bool damage_table::has_overflowed() const {
  std::lock_guard guard{mutex_};
  return has_overflowed_;
}

uint64_t damage_table::repaired() const {
  std::lock_guard guard{mutex_};
  return repaired_;
}

std::string describe_damage(const value_name& x) {
  return "a value of revision " + to_string(x.revision) + " fails its checksum";
}

} // namespace kvnode
