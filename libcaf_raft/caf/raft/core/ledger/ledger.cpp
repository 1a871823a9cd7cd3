#include "caf/raft/core/ledger/ledger.hpp"

#include "caf/raft/data/operation.hpp"
#include "caf/raft/fields.hpp"

#include <variant>

namespace caf::raft::core {

bytes save(const ledger& x) {
  if (!x.is_used)
    return {};
  // 0.3.0 refuses a ledger with members that it does not know.
  if (x.keys.empty() && !x.messages.is_used())
    return to_fields(std::tuple{x.is_used, x.voids, x.sessions, x.version,
                                x.version_since, x.skipped});
  // `to_fields` would copy all tables first. The writer changes nothing.
  field_writer out;
  out(const_cast<ledger&>(x));
  return out.take();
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
  result.messages.sent.loaded();
  return result;
}

void void_entries::add(index_t index) {
  if (is_complete_from(index))
    indexes_.insert(index);
  if (indexes_.size() > max_size)
    forget_up_to(*indexes_.begin());
}

void void_entries::forget_up_to(index_t last) {
  if (last <= forgotten_)
    return;
  forgotten_ = last;
  indexes_.erase(indexes_.begin(), indexes_.upper_bound(last));
}

void void_entries::merge(const void_entries& other) {
  forget_up_to(other.forgotten_);
  for (auto index : other.indexes_)
    add(index);
}

feed_page page_of(const entries& applied, const void_entries& voids) {
  feed_page result{.next = applied.back().index() + 1};
  for (auto& x : applied) {
    if (voids.contains(x.index()))
      continue;
    if (x.kind() == entry_kind::command)
      result.commands.push_back(x);
    if (x.kind() != entry_kind::operation)
      continue;
    auto inner = decode_operation(x.payload());
    if (inner && std::holds_alternative<op::switch_version>(inner->what)) {
      result.next = x.index() + 1;
      result.has_gap = true;
      break;
    }
    if (inner && has_command(*inner))
      result.commands.push_back(
        entry::make(x.index(), x.term(), entry_kind::command, inner->command));
  }
  return result;
}

} // namespace caf::raft::core
