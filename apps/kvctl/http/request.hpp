#pragma once

#include "kvctl/options.hpp"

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
  /// Whether it only finds out if a member answers. It goes without the token,
  /// and leaves its connection open for the next request.
  bool is_probe = false;
  /// If set, the body of a 200 is a stream without a time limit: this gets its
  /// parts, and an empty one several times a second. It returns false to close the
  /// connection. However the stream ends, the reply is that 200.
  std::function<bool(std::string_view)> listen = {};
};

/// Makes the request of a command; for `put` and `txn` without the body, for `list` that
/// of the first page.
request make_request(const options& opts);

/// Requests a page of keys.
/// @param start The first key of the page; empty: the first one of all.
/// @param limit The maximum number of keys; zero: as many as kvnode returns.
request page_request(const options& opts, std::string_view start,
                     uint64_t limit);

request grant_request(uint64_t seconds);

request renew_request(const std::string& lease);

request revoke_request(const std::string& lease);

/// Returns a request as it is sent.
/// @param token Empty: none.
std::string wire_text(const endpoint& to, const request& req,
                      std::string_view token = {});

} // namespace kvctl
