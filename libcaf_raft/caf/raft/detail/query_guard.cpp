#include "caf/raft/detail/query_guard.hpp"

#include <algorithm>

namespace caf::raft::detail {

bytes query_guard::run(state_machine& machine,
                       const std::function<bytes()>& query) {
  budget_ = std::min(budget_ + budget_per_query, full_budget);
  if (budget_ < 0 && !has_seen_change_)
    return query();
  auto before = read_all(*machine.view());
  budget_ -= std::ssize(before);
  bytes result;
  try {
    result = query();
  } catch (...) {
    restore(machine, before);
    throw;
  }
  restore(machine, before);
  return result;
}

void query_guard::restore(state_machine& machine, const bytes& before) {
  if (read_all(*machine.view()) == before)
    return;
  auto loader = machine.loader();
  loader->write(before);
  loader->finish();
  if (!std::exchange(has_seen_change_, true))
    say_.error("a query has changed the state of the state machine. This is "
               "undone from now on, which slows queries down; earlier ones may "
               "have made the members differ. Declare `query` const");
}

bytes read_all(state_view& from) {
  constexpr size_t piece = 1 << 20;
  bytes result;
  while (from.read(result, piece))
    ; // nop
  return result;
}

} // namespace caf::raft::detail
