#include "caf/raft/offline/first_snapshots.hpp"

#include "caf/raft/offline/replayed_group.hpp"

#include <algorithm>

namespace caf::raft {

namespace {

void write_first_snapshot(storage::snapshot_store& to, snapshot_head head,
                          const offline::first_state& x) {
  auto content = ledger_of(x, head.last.index);
  head.ledger_size = content.size();
  head.time = x.time;
  auto view = view_of_state(x);
  to.take(x.group, head).value();
  for (auto more = true; more || !content.empty();) {
    while (more && content.size() < snapshot_chunk_bytes)
      more = view->read(content, snapshot_chunk_bytes - content.size());
    auto size = std::min(content.size(), snapshot_chunk_bytes);
    if (size > 0)
      to.write(x.group, bytes_view{content}.first(size)).value();
    content.erase(content.begin(), content.begin() + size);
  }
  to.finish(x.group).value();
}

} // namespace

std::vector<log_write>
write_first_snapshots(storage::snapshot_store& to, entry_id first,
                      const configuration_ptr& members,
                      const std::vector<offline::first_state>& groups) {
  std::vector<log_write> result;
  result.reserve(groups.size());
  for (const auto& x : groups) {
    write_first_snapshot(to, {first, members, first.index}, x);
    result.push_back({x.group, write_id{1}, hard_state{first.term, server_id{}},
                      index_t{}, entries{},
                      log_base{first, members, first.index}});
  }
  return result;
}

} // namespace caf::raft
