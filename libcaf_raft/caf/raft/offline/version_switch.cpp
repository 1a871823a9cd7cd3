#include "caf/raft/offline/version_switch.hpp"

#include "caf/raft/data/operation.hpp"

#include <variant>

namespace caf::raft::offline {

result_of<std::optional<version_switch>> version_switch_in(const entry& x) {
  auto decoded = decode_operation(x.payload());
  if (!decoded || has_command(*decoded))
    return failure{errc::rejected,
                   "the operation is unknown, or has a command"};
  auto* found = std::get_if<op::switch_version>(&decoded->what);
  return found != nullptr
           ? std::optional{version_switch{found->version, found->from}}
           : std::nullopt;
}

} // namespace caf::raft::offline
