#include "caf/raft/cluster/dial_order.hpp"

#include <algorithm>

namespace caf::raft {

namespace {

/// As in RFC 8305, section 5.
constexpr timespan attempt_delay = std::chrono::milliseconds(250);

} // namespace

void dial_order::on_found(const std::vector<std::string>& addresses) {
  auto contains = [](auto& xs, auto& x) {
    return std::ranges::find(xs, x) != xs.end();
  };
  auto first_failed = addresses_.end() - static_cast<ptrdiff_t>(failed_);
  std::vector<std::string> result;
  auto keep = [&](auto first, auto last) {
    std::copy_if(first, last, std::back_inserter(result),
                 [&](auto& x) { return contains(addresses, x); });
  };
  keep(addresses_.begin(), first_failed);
  for (auto& x : addresses)
    if (!contains(addresses_, x) && !contains(result, x))
      result.push_back(x);
  auto untried = result.size();
  keep(first_failed, addresses_.end());
  failed_ = result.size() - untried;
  addresses_ = std::move(result);
}

void dial_order::on_answer(const std::string& address) {
  auto i = std::find(addresses_.begin(), addresses_.end(), address);
  if (i == addresses_.end())
    return;
  if (addresses_.end() - i <= static_cast<ptrdiff_t>(failed_))
    --failed_;
  std::rotate(addresses_.begin(), i, i + 1);
}

void dial_order::on_failure(const std::string& address) {
  auto i = std::find(addresses_.begin(), addresses_.end(), address);
  if (i == addresses_.end())
    return;
  if (addresses_.end() - i > static_cast<ptrdiff_t>(failed_))
    ++failed_;
  std::rotate(i, i + 1, addresses_.end());
}

timespan dial_order::time_to_connect(size_t n, timespan handshake) const {
  auto is_last = n + 1 >= addresses_.size();
  auto has_failed = n + failed_ >= addresses_.size();
  return is_last || has_failed ? handshake : std::min(attempt_delay, handshake);
}

} // namespace caf::raft
