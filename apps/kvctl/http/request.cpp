#include "kvctl/http/request.hpp"

#include <fmt/format.h>

namespace kvctl {

void add_query(request& to, const std::string& parameter) {
  auto is_first = to.target.find('?') == to.target.npos;
  to.target += (is_first ? "?" : "&") + parameter;
}

std::string wire_text(const endpoint& to, const request& req,
                      std::string_view token) {
  auto result = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n", req.method,
                            req.target, to_string(to));
  if (!req.is_probe)
    result += "Connection: close\r\n";
  if (!token.empty() && !req.is_probe)
    result += fmt::format("Authorization: Bearer {}\r\n", token);
  for (auto& [name, value] : req.headers)
    result += fmt::format("{}: {}\r\n", name, value);
  if (!req.body.empty() || req.method == "PUT" || req.method == "POST")
    result += fmt::format("Content-Length: {}\r\n", req.body.size());
  return result + "\r\n" + req.body;
}

} // namespace kvctl
