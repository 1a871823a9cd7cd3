#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kvctl {

struct stream_event {
  std::string name{};
  std::string id{};
  std::string data{};
};

/// Splits server-sent events, as kvnode writes them: with a line feed after each
/// line, and one line of data.
class event_stream {
public:
  void append(std::string_view bytes);

  /// @returns `nullopt` until a further event is complete.
  std::optional<stream_event> next();

  /// The bytes that `next` has not returned.
  size_t waiting() const {
    return text_.size() - taken_;
  }

private:
  std::string text_;
  size_t taken_ = 0;
  /// No event ends before this position.
  size_t searched_ = 0;
};

} // namespace kvctl
