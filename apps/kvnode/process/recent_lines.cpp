#include "kvnode/process/recent_lines.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

namespace kvnode {

void recent_lines::add(std::string line) {
  std::lock_guard guard{mutex_};
  bytes_ += line.size();
  lines_.push_back(std::move(line));
  for (; bytes_ > max_bytes_; ++dropped_) {
    bytes_ -= lines_.front().size();
    lines_.pop_front();
  }
}

std::string recent_lines::report(const option_list& options) const {
  using nlohmann::ordered_json;
  auto given = ordered_json::object();
  for (const auto& [name, value] : options)
    given[name] = value;
  auto text = given.dump(-1, ' ', true, ordered_json::error_handler_t::replace);
  std::lock_guard guard{mutex_};
  return fmt::format(R"({{"options":{},"dropped_lines":{},"log":[{}]}})", text,
                     dropped_, fmt::join(lines_, ","));
}

} // namespace kvnode
