#include "kvnode/service/server_facts.hpp"

#include "kvnode/store/comparison_table.hpp"

namespace kvnode {

bool server_facts::has_diverged() const {
  return comparisons != nullptr && comparisons->is_wrong();
}

void server_facts::check_health(std::optional<ailment>& verdict) const {
  // As the findings have it.
  if (comparisons != nullptr && comparisons->news().is_wrong)
    verdict = {"diverged", std::string{diverged_text}};
  else if (!verdict && !has_caught_up)
    verdict = {"catching_up",
               "this member has not caught up with the leader since its start"};
}

} // namespace kvnode
