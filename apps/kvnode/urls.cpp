#include "kvnode/urls.hpp"

#include <caf/raft/node_address.hpp>

namespace kvnode {

std::string server_url::host() const {
  auto result = address.substr(0, address.rfind(':'));
  return result.starts_with('[') ? result.substr(1, result.size() - 2) : result;
}

std::optional<server_url> parse_url(std::string_view text) {
  auto uses_tls = text.starts_with("https://");
  if (!uses_tls && !text.starts_with("http://"))
    return std::nullopt;
  auto address = caf::raft::parse_address(
    std::string{"http"}.append(text.substr(text.find(':'))));
  if (!address)
    return std::nullopt;
  return server_url{*address, uses_tls};
}

} // namespace kvnode
