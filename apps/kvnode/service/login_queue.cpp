#include "kvnode/service/login_queue.hpp"

#include <algorithm>

namespace kvnode {

namespace {

constexpr std::chrono::milliseconds pause_per_attempt{5};
constexpr size_t longest_look_ahead = 50;

/// A clock that is set back must not lock anybody out.
uint64_t seconds_between(uint64_t x, uint64_t y) {
  return std::max(x, y) - std::min(x, y);
}

bool is_abandoned(const auto& x) {
  return x.second.expired();
}

} // namespace

struct login_queue::attempt {
  std::pair<std::string, std::string> client;
  std::string guess;
  position place{};
  stage now = stage::waiting;
};

uint64_t login_queue::client::failures_at(uint64_t now) const {
  return failures - std::min(failures, seconds_between(now, counted_at));
}

login_queue::ticket login_queue::join(const std::string& host,
                                      const std::string& user,
                                      const std::string& guess, uint64_t now) {
  std::lock_guard guard{mutex_};
  forget(now);
  auto result = std::make_shared<attempt>(attempt{{host, user}, guess});
  if (waiting_.size() >= max_waiting && !clients_.contains(result->client))
    return nullptr;
  auto& own = clients_[result->client];
  if (auto known = own.wrong.find(guess); known != own.wrong.end()) {
    known->second = now;
    result->now = stage::wrong;
    return result;
  }
  if (auto same = own.open.find(guess); same != own.open.end())
    if (auto shared = same->second.lock())
      return shared;
  if (own.failures_at(now) >= max_failures || waiting_.size() >= max_waiting)
    return nullptr;
  own.failures = own.failures_at(now) + 1;
  own.counted_at = now;
  own.open[guess] = result;
  auto& round = next_rounds_[host];
  round = std::max(round, round_);
  result->place = {round++, ++attempts_};
  waiting_.emplace(result->place, result);
  return result;
}

login_queue::progress login_queue::poll(const ticket& x) {
  std::lock_guard guard{mutex_};
  if (x->now == stage::chosen)
    return {stage::waiting, 4 * pause_per_attempt};
  if (x->now != stage::waiting)
    return {x->now};
  std::erase_if(running_, [](auto& y) { return is_abandoned(y); });
  size_t ahead = 0;
  for (auto i = waiting_.begin();
       i->first != x->place && ahead < places_ + longest_look_ahead;) {
    if (is_abandoned(*i)) {
      i = waiting_.erase(i);
    } else {
      ++ahead;
      ++i;
    }
  }
  if (running_.size() + ahead >= places_)
    return {stage::waiting, pause_per_attempt * static_cast<int>(ahead + 1)};
  running_.insert(waiting_.extract(x->place));
  round_ = std::max(round_, x->place.first);
  x->now = stage::chosen;
  return {stage::chosen};
}

void login_queue::finish(const ticket& x, std::optional<bool> fits,
                         uint64_t now) {
  std::lock_guard guard{mutex_};
  running_.erase(x->place);
  if (!fits) {
    x->now = stage::waiting;
    waiting_.emplace(x->place, x);
    return;
  }
  x->now = *fits ? stage::right : stage::wrong;
  auto& own = clients_[x->client];
  own.open.erase(x->guess);
  if (!*fits)
    own.wrong[x->guess] = now;
  else if (own.failures > 0)
    --own.failures;
}

/// Does its work once a second.
void login_queue::forget(uint64_t now) {
  if (std::exchange(forgot_at_, now) == now)
    return;
  auto is_old = [now](uint64_t x) {
    return seconds_between(now, x) > memory_seconds;
  };
  for (auto& [name, x] : clients_) {
    std::erase_if(x.open, [](auto& y) { return is_abandoned(y); });
    std::erase_if(x.wrong, [&](auto& y) { return is_old(y.second); });
  }
  std::erase_if(clients_, [&](auto& x) {
    auto& own = x.second;
    return own.open.empty() && own.wrong.empty() && own.failures_at(now) == 0;
  });
  std::erase_if(waiting_, [](auto& x) { return is_abandoned(x); });
  std::erase_if(next_rounds_, [this](auto& x) {
    return x.second <= round_ || waiting_.empty();
  });
}

} // namespace kvnode
