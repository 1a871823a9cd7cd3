#include "caf/raft/http/http2_head.hpp"

#include "caf/raft/http/grpc_text.hpp"

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <cstdint>

namespace caf::raft::admin {

namespace {

bool passes(int (*check)(const uint8_t*, size_t), std::string_view x) {
  return check(reinterpret_cast<const uint8_t*>(x.data()), x.size()) != 0;
}

} // namespace

void http2_head::clear() {
  for (auto* x : {&method, &path, &authority, &lines, &user_agent})
    x->clear();
  for (auto* x : {&has_length, &has_invalid_line, &has_token, &needs_leader,
                  &has_grpc_content})
    *x = false;
  timeout.reset();
}

void http2_head::add(std::string_view name, std::string_view value,
                     size_t limit) {
  if (name == ":path") {
    path = value;
  } else if (name == ":method") {
    method = value;
  } else if (name == ":authority" || (name == "host" && authority.empty())) {
    authority = value;
  } else if (name == "content-type") {
    has_grpc_content = is_grpc_content(value);
  } else if (name == "grpc-timeout") {
    timeout = parse_grpc_timeout(value);
  } else if (name == "user-agent") {
    user_agent = value;
  } else if (name == "hasleader") {
    needs_leader = value == "true";
  } else if (name == "token" || (name == "authorization" && !has_token)) {
    token = value;
    has_token = true;
  }
  if (is_grpc() || name.starts_with(':') || name == "host"
      || lines.size() > limit)
    return;
  if (!passes(nghttp2_check_header_name, name)
      || !passes(nghttp2_check_header_value, value)
      || name == "transfer-encoding")
    has_invalid_line = true;
  has_length = has_length || name == "content-length";
  lines.append(name).append(": ").append(value).append("\r\n");
}

std::optional<std::string> http2_head::as_http_1(bool is_chunked) const {
  if (has_invalid_line || !passes(nghttp2_check_method, method)
      || !passes(nghttp2_check_path, path)
      || !passes(nghttp2_check_authority, authority))
    return std::nullopt;
  return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}{}\r\n", method, path,
                     authority, lines,
                     is_chunked ? "Transfer-Encoding: chunked\r\n" : "");
}

} // namespace caf::raft::admin
