#include "caf/raft/admin/json.hpp"

namespace caf::raft::admin {

std::string dump(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

} // namespace caf::raft::admin
