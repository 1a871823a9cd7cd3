#include "caf/raft/core/ledger/ledger.hpp"

#include "caf/raft/fields.hpp"

namespace caf::raft::core {

bytes save(const ledger& x) {
  return x.is_used ? to_fields(x) : bytes{};
}

std::optional<ledger> load_ledger(bytes_view from) {
  ledger result;
  if (from.empty())
    return result;
  field_reader in{from, true};
  in(result);
  if (!in.at_end())
    return std::nullopt;
  result.sessions.loaded();
  return result;
}

} // namespace caf::raft::core
