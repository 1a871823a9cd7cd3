#pragma once

#include "kvctl/http/endpoint.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvctl {

/// What happens if a request is sent several times.
enum class effect_t : uint8_t {
  /// It changes nothing, or nothing that a repetition could spoil.
  none,
  /// Its condition holds for one of them at most.
  once,
  /// Each may change something.
  each,
};

struct request {
  std::string method = "GET";
  /// The path and the query string, encoded.
  std::string target = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string body = {};
  effect_t effect = effect_t::none;
  /// If it has an effect: the command that shows the user whether it was done.
  const char* check_with = "";
  /// Whether only a member that knows a leader can serve it.
  bool needs_leader = true;
  /// Whether it only finds out if a member answers. It goes without the token,
  /// and leaves its connection open for the next request.
  bool is_probe = false;
  /// If set, the body of a 200 is a stream without a time limit: this gets its
  /// parts, and an empty one several times a second. It returns false to close the
  /// connection. However the stream ends, the reply is that 200.
  std::function<bool(std::string_view)> listen = {};
  /// A stream that is silent for this long is broken. A watch has an event every few seconds.
  std::chrono::seconds max_silence{15};
  /// Its answer may take minutes, unless the user has set a timeout.
  bool loads_state = false;
};

/// Appends to the query string.
/// @param parameter `NAME` or `NAME=VALUE`, encoded.
void add_query(request& to, const std::string& parameter);

/// Returns a request as it is sent.
/// @param token Empty: none.
std::string wire_text(const endpoint& to, const request& req,
                      std::string_view token = {});

} // namespace kvctl
