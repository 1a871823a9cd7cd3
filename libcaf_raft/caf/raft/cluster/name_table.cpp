#include "caf/raft/cluster/name_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace caf::raft {

void name_table::want(const std::string& name) {
  if (names_.count(name) == 0 && names_.size() >= max_names) {
    // Forgets the name that was wanted longest ago, of those without a queued or
    // running lookup.
    auto oldest = std::ranges::min_element(names_, {}, [](auto& x) {
      return std::pair{x.second.state != lookup::idle, x.second.wanted};
    });
    if (oldest->second.state == lookup::idle)
      names_.erase(oldest);
  }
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
  if (auto i = names_.find(name); i != names_.end())
    i->second.order.on_tried(address, answered);
}

dial_order name_table::order_of(const std::string& name) const {
  auto i = names_.find(name);
  return i != names_.end() ? i->second.order : dial_order{};
}

std::string name_table::problem_with(const std::string& name) const {
  auto i = names_.find(name);
  return i != names_.end() ? i->second.problem : "";
}

void dial_order::on_found(const std::vector<std::string>& addresses) {
  auto is_gone = [&](auto& x) { return std::ranges::count(addresses, x) == 0; };
  std::erase_if(addresses_, is_gone);
  std::erase_if(failed_, is_gone);
  for (auto& x : addresses)
    if (std::ranges::count(addresses_, x) == 0)
      addresses_.insert(addresses_.end() - std::ssize(failed_), x);
}

void dial_order::on_tried(const std::string& address, bool answered) {
  if (std::erase(addresses_, address) == 0)
    return;
  addresses_.insert(answered ? addresses_.begin() : addresses_.end(), address);
  if (answered)
    failed_.erase(address);
  else
    failed_.insert(address);
}

timespan dial_order::time_to_connect(size_t n, timespan handshake) const {
  // As in RFC 8305, section 5.
  constexpr timespan attempt_delay = std::chrono::milliseconds(250);
  auto is_last = n + 1 >= addresses_.size();
  auto has_failed = n + failed_.size() >= addresses_.size();
  return is_last || has_failed ? handshake : std::min(attempt_delay, handshake);
}

} // namespace caf::raft
