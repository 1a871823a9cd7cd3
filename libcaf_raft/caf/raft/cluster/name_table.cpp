#include "caf/raft/cluster/name_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

void name_table::want(const std::string& name) {
  if (names_.count(name) == 0 && names_.size() >= max_names)
    forget_one();
  auto& x = names_[name];
  if (x.wanted == 0)
    x.problem = fmt::format("no address for '{}': its name server has not "
                            "answered",
                            name.substr(0, name.rfind(':')));
  x.wanted = ++last_wanted_;
  if (x.state != lookup::idle)
    return;
  x.state = lookup::due;
  due_.push_back(name);
}

std::optional<std::string> name_table::next_lookup() {
  if (due_.empty() || under_way_ >= max_lookups)
    return std::nullopt;
  auto result = std::move(due_.front());
  due_.pop_front();
  names_[result].state = lookup::under_way;
  ++under_way_;
  return result;
}

void name_table::on_result(const std::string& name,
                           const result_of<std::vector<std::string>>& found) {
  auto i = names_.find(name);
  if (i == names_.end() || i->second.state != lookup::under_way)
    return;
  --under_way_;
  auto& x = i->second;
  x.state = lookup::idle;
  x.problem = found ? "" : found.error().text;
  if (found)
    x.order.on_found(*found);
}

void name_table::on_tried(const std::string& name, const std::string& address,
                          bool answered) {
  auto i = names_.find(name);
  if (i == names_.end())
    return;
  if (answered)
    i->second.order.on_answer(address);
  else
    i->second.order.on_failure(address);
}

dial_order name_table::order_of(const std::string& name) const {
  auto i = names_.find(name);
  return i != names_.end() ? i->second.order : dial_order{};
}

std::string name_table::problem_with(const std::string& name) const {
  auto i = names_.find(name);
  return i != names_.end() ? i->second.problem : "";
}

/// Forgets the name that was wanted longest ago, of those without a queued or
/// running lookup.
void name_table::forget_one() {
  auto oldest = names_.end();
  for (auto i = names_.begin(); i != names_.end(); ++i)
    if (i->second.state == lookup::idle
        && (oldest == names_.end() || i->second.wanted < oldest->second.wanted))
      oldest = i;
  if (oldest != names_.end())
    names_.erase(oldest);
}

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
