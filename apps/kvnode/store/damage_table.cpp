#include "kvnode/store/damage_table.hpp"

#include <utility>

namespace kvnode {

void damage_table::add(value_name x) {
  std::lock_guard guard{mutex_};
  if (values_.size() < most_listed)
    values_.insert(std::move(x));
  else if (!values_.contains(x))
    ++unlisted_;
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

damage_extent damage_table::extent() const {
  std::lock_guard guard{mutex_};
  if (unlisted_ > checked_unlisted_)
    return damage_extent::many;
  return values_.empty() ? damage_extent::none : damage_extent::some;
}

uint64_t damage_table::unlisted() const {
  std::lock_guard guard{mutex_};
  return unlisted_;
}

void damage_table::note_checked(uint64_t unlisted) {
  std::lock_guard guard{mutex_};
  checked_unlisted_ = unlisted;
}

uint64_t damage_table::repaired() const {
  std::lock_guard guard{mutex_};
  return repaired_;
}

std::string describe_damage(const value_name& x) {
  return "a value of revision " + to_string(x.revision) + " fails its checksum";
}

} // namespace kvnode
