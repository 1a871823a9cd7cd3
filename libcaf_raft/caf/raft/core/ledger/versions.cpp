#include "caf/raft/core/ledger/versions.hpp"

#include <algorithm>

namespace caf::raft::core {

bool takes_effect(const op::switch_version& x, uint64_t running) {
  if (x.from == 0)
    return running == 1 && x.version > 1;
  return x.from == running && x.version == running + 1;
}

uint64_t missing_version(const in_machine::versions& own, uint64_t running,
                         const entry& next, index_t in_machine) {
  auto is_operation = next.kind() == entry_kind::operation;
  auto x = is_operation ? decode_operation(next.payload()) : std::nullopt;
  auto* to = x ? std::get_if<op::switch_version>(&x->what) : nullptr;
  auto switches = to != nullptr && takes_effect(*to, running);
  if (switches && to->version > own.newest)
    return to->version;
  if (next.index() <= in_machine)
    return 0;
  auto needed = switches && to->from == 0 ? to->version : running;
  auto needs_state = switches || in_machine
                     || next.kind() == entry_kind::command
                     || (x && has_command(*x));
  return needs_state && !own.has(needed) ? needed : 0;
}

std::vector<server_id>
unable_to_run(uint64_t version, const configuration& members,
              const announced_versions& known, unheard others) {
  std::vector<server_id> result;
  for (auto& x : members.members) {
    // A member that has missed the bootstrap may never come.
    auto is_absent = x.incarnation == absent_incarnation;
    auto i = is_absent ? std::ranges::find(known, x.id,
                                           [](auto& y) { return y.first.id; })
                       : known.find({x.id, x.incarnation});
    if (i == known.end() ? others == unheard::unable && !is_absent
                         : !i->second.has(version))
      result.push_back(x.id);
  }
  return result;
}

uint64_t next_version(const in_machine::versions& own, uint64_t running) {
  return std::max(running + 1, own.oldest);
}

std::optional<op::switch_version>
next_switch(const in_machine::versions& own, uint64_t running,
            const configuration& members, const announced_versions& known) {
  auto version = next_version(own, running);
  // A new group can do nothing until it begins, so it waits for nobody who is away.
  auto begins = running < own.oldest;
  auto others = begins ? unheard::able : unheard::unable;
  if (!own.has(version)
      || !unable_to_run(version, members, known, others).empty())
    return std::nullopt;
  return op::switch_version{.version = version, .from = begins ? 0 : running};
}

} // namespace caf::raft::core
