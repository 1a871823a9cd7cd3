#include "kvnode/store/sparing_view.hpp"

#include <utility>

namespace kvnode {

sparing_view::sparing_view(const std::shared_ptr<kv_state>& of)
  : folder_(of->values->folder()),
    needed_(of->live_bytes() + of->history.bytes() + of->history.name_bytes()),
    keys_(of) {
  folder_.measure_space();
}

bool sparing_view::read(raft::bytes& to, size_t wanted) {
  if (folder_.lacks_space(std::exchange(needed_, 0)))
    throw raft::in_machine::snapshot_postponed{
      "the disk has no room for a copy of the store, which another member "
      "needs. Free some space, or let a member with more space lead (kvctl "
      "leader move)",
      true};
  return keys_.read(to, wanted);
}

} // namespace kvnode
