#pragma once

#include "caf/raft/cluster/founding.hpp"
#include "core/fixture.hpp"

#include <optional>
#include <string>
#include <vector>

namespace caf::raft::core::test {

/// A member of a cluster that begins by majority.
inline founder founder_of(uint64_t id, size_t members = 3) {
  founder result{member_sender(id), {}, true, 1s};
  for (uint64_t i = 1; i <= members; ++i)
    result.list.push_back(make_member(i).address);
  return result;
}

/// The same with a restored state. Each member has another first entry.
inline founder restored_founder_of(uint64_t id, uint64_t state = 7) {
  auto result = founder_of(id);
  result.by_majority = false;
  result.restored = cluster_id{state << 40 | (2 * id + 1)};
  result.first = {term_t{10 + id}, index_t{100 + id}};
  return result;
}

/// Lets members exchange their reports without loss, while time passes.
/// @returns The first cluster that one of them finds chosen.
inline std::optional<proposed_cluster>
agree(std::vector<founding>& members, const std::vector<founder>& settings) {
  for (auto now = t0; now < t0 + 2min; now += 4s)
    for (auto turn = 0; turn < 4; ++turn)
      for (size_t i = 0; i < members.size(); ++i) {
        for (size_t j = 0; j < members.size(); ++j)
          if (j != i)
            members[i].hear(settings[j].self, members[j].report());
        auto step = members[i].next(now, t0, 0x5000);
        if (step.chosen)
          return step.chosen;
        if (step.to_store)
          members[i].on_stored();
      }
  return std::nullopt;
}

} // namespace caf::raft::core::test
