#include "kvnode/service/login_limit.hpp"

#include <algorithm>

namespace kvnode {

/// A clock that is set back must not lock anybody out.
uint64_t login_limit::failures::left_at(uint64_t now) const {
  return count - std::min(count, std::max(now, time) - std::min(now, time));
}

bool login_limit::may_try(const std::string& client, uint64_t now) const {
  std::lock_guard guard{mutex_};
  auto found = clients_.find(client);
  return found == clients_.end() || found->second.left_at(now) < max_failures;
}

void login_limit::count_failure(const std::string& client, uint64_t now) {
  std::lock_guard guard{mutex_};
  std::erase_if(clients_,
                [now](auto& x) { return x.second.left_at(now) == 0; });
  auto& own = clients_[client];
  own = {own.left_at(now) + 1, now};
}

} // namespace kvnode
