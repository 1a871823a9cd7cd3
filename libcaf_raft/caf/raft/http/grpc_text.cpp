#include "caf/raft/http/grpc_text.hpp"

#include "caf/raft/http/text.hpp"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <cstdint>

namespace caf::raft::admin {

void append_grpc_prefix(std::string& to, size_t message_size) {
  to += '\0';
  for (int shift : {24, 16, 8, 0})
    to += static_cast<char>(message_size >> shift);
}

size_t grpc_message_size(std::string_view prefix) {
  size_t result = 0;
  for (auto x : prefix.substr(1, grpc_prefix_size - 1))
    result = result << 8 | static_cast<uint8_t>(x);
  return result;
}

bool is_grpc_content(std::string_view content_type) {
  auto type = content_type.substr(0, content_type.find(';'));
  return type == "application/grpc" || type == "application/grpc+proto";
}

std::optional<timespan> parse_grpc_timeout(std::string_view text) {
  using namespace std::chrono_literals;
  constexpr std::string_view letters = "HMSmun";
  constexpr timespan units[] = {1h, 1min, 1s, 1ms, 1us, 1ns};
  constexpr timespan longest = 24h * 365;
  if (text.empty())
    return std::nullopt;
  auto unit = letters.find(text.back());
  uint32_t count = 0;
  auto [end, error] = std::from_chars(text.data(), &text.back(), count);
  if (error != std::errc{} || end != &text.back()
      || unit == std::string_view::npos || count > longest / units[unit])
    return std::nullopt;
  return units[unit] * count;
}

std::string encode_grpc_message(std::string_view text) {
  constexpr size_t max_size = 1024;
  text = text.substr(0, max_size);
  std::string result;
  for (auto& x : text) {
    // HTTP/2 allows no space at either end of a value.
    auto is_inner = &x != &text.front() && &x != &text.back();
    if ((x > ' ' && x <= '~' && x != '%') || (x == ' ' && is_inner))
      result += x;
    else
      append_format(result, "%{:02X}", static_cast<uint8_t>(x));
  }
  return result;
}

} // namespace caf::raft::admin
