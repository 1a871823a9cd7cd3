#include "caf/raft/cluster/listening.hpp"

#include <algorithm>

namespace caf::raft {

namespace {

/// Names that always mean this machine (RFC 6761, section 6.3).
bool is_localhost(std::string_view host) {
  return host == "localhost" || host == "localhost."
         || host.starts_with("localhost.") || host.ends_with(".localhost");
}

bool is_number(std::string_view host) {
  return host.find(':') != std::string_view::npos
         || host.find_first_not_of("0123456789.") == std::string_view::npos;
}

} // namespace

bool is_name_on_loopback(const own_address& own) {
  return !own.is_explicit && !is_number(own.host) && !is_localhost(own.host)
         && !own.found.empty()
         && std::all_of(own.found.begin(), own.found.end(), &is_loopback);
}

std::vector<std::string> where_to_listen(const own_address& own,
                                         bool members_elsewhere) {
  if (members_elsewhere && is_name_on_loopback(own))
    return {"0.0.0.0:" + own.port, "[::]:" + own.port};
  return own.found;
}

} // namespace caf::raft
