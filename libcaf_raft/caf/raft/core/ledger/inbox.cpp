#include "caf/raft/core/ledger/inbox.hpp"

#include <algorithm>

namespace caf::raft::core {

bytes encode_receipt(receipt x) {
  if (x.kind != receipt::kind_t::applied)
    x.answer.push_back(static_cast<std::byte>(x.kind));
  return std::move(x.answer);
}

receipt decode_receipt(bytes from) {
  if (from.empty())
    return {};
  auto kind = static_cast<receipt::kind_t>(from.back());
  from.pop_back();
  return {std::min(kind, receipt::kind_t::not_yet), std::move(from)};
}

std::optional<receipt> inbox::look_up(const op::deliver& x) {
  auto& [progress, receipts] = all_[x.sender];
  while (!x.previous.entry && !receipts.empty()
         && receipts.begin()->first < x.position) {
    if (receipts.begin()->second.kind == receipt::kind_t::refused)
      progress.forgotten_refusal = receipts.begin()->first;
    receipts.erase(receipts.begin());
  }
  if (x.position <= progress.taken) {
    auto i = receipts.find(x.position);
    return i == receipts.end() ? receipt{} : i->second;
  }
  if (x.previous > progress.taken)
    return receipt{receipt::kind_t::not_yet};
  return std::nullopt;
}

void inbox::take(const op::deliver& x, const receipt& result) {
  auto& [progress, receipts] = all_.at(x.sender);
  if (!progress.first.entry)
    progress.first = x.position;
  // A sender counts from one again if all earlier messages have come back without a route.
  if (!progress.taken.entry || x.position.number != progress.taken.number + 1)
    progress.without_gap_from = x.position;
  progress.taken = x.position;
  progress.address = x.from.address;
  if (result.kind != receipt::kind_t::applied)
    receipts.emplace_hint(receipts.end(), x.position, result);
}

} // namespace caf::raft::core
