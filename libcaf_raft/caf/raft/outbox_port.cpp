#include "caf/raft/outbox_port.hpp"

#include "caf/raft/fields.hpp"

#include <fmt/format.h>

#include <stdexcept>

namespace caf::raft {

std::string in_machine::to_string(const group_address& x) {
  return x.id ? raft::to_string(x.id) : fmt::format("{:?}", x.name);
}

std::string_view in_machine::to_string(delivery_failure x) {
  constexpr std::string_view names[] = {"no_such_group", "removed", "refused",
                                        "backlog_full"};
  return x <= delivery_failure::backlog_full ? names[static_cast<size_t>(x)]
                                             : "unknown";
}

bytes in_machine::encode_notice(const notice& x) {
  return to_fields(x);
}

bool in_machine::decode_notice(bytes_view from, notice& to) {
  return from_fields(from, to);
}

in_machine::outbox_port& detail::outbox_link::port() const {
  if (port_ == nullptr)
    throw std::logic_error{
      "this outbox belongs to no group: it is in a copy of the state machine, "
      "or is used in a constructor"};
  return *port_;
}

} // namespace caf::raft
