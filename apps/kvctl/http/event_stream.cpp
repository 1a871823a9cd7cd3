#include "kvctl/http/event_stream.hpp"

#include "kvnode/text.hpp"

#include <algorithm>
#include <utility>

namespace kvctl {

void event_stream::append(std::string_view bytes) {
  searched_ -= taken_;
  text_.erase(0, std::exchange(taken_, 0));
  text_ += bytes;
}

std::optional<stream_event> event_stream::next() {
  auto end = text_.find("\n\n", searched_);
  if (end == text_.npos) {
    searched_ = std::max(taken_ + 1, text_.size()) - 1;
    return std::nullopt;
  }
  auto lines = std::string_view{text_}.substr(taken_, end + 1 - taken_);
  searched_ = taken_ = end + 2;
  stream_event result;
  while (!lines.empty()) {
    auto line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(line.size() + 1);
    auto value = kvnode::trimmed(line.substr(line.find(':') + 1));
    if (line.starts_with("event:"))
      result.name = value;
    else if (line.starts_with("id:"))
      result.id = value;
    else if (line.starts_with("data:"))
      result.data = value;
  }
  return result;
}

} // namespace kvctl
