#include "caf/raft/typed_machine.hpp"

namespace caf::raft::detail {

void throw_unknown_command(index_t entry) {
  throw std::invalid_argument("entry " + to_string(entry)
                              + " holds no command of this state machine");
}

bytes with_prefix(size_t prefix, bytes rest) {
  rest.insert(rest.begin(), static_cast<std::byte>(prefix));
  return rest;
}

} // namespace caf::raft::detail
