#include "caf/raft/data/operation.hpp"

#include <cstring>
#include <span>
#include <type_traits>

namespace caf::raft {

namespace {

/// Decodes the type at this position, or one after it.
template <size_t Position = 0>
std::optional<operation> decode_from(size_t position, bytes_view rest) {
  if constexpr (Position == std::variant_size_v<operation::type>) {
    return std::nullopt;
  } else {
    if (position != Position)
      return decode_from<Position + 1>(position, rest);
    std::variant_alternative_t<Position, operation::type> what;
    static_assert(std::has_unique_object_representations_v<decltype(what)>);
    if (rest.size() < sizeof(what))
      return std::nullopt;
    std::memcpy(&what, rest.data(), sizeof(what));
    return operation{what, rest.subspan(sizeof(what))};
  }
}

} // namespace

bytes encode_operation(const operation& x) {
  auto members = std::visit(
    [](auto& what) {
      return bytes_view{std::as_bytes(std::span{&what, 1})};
    },
    x.what);
  bytes result;
  result.reserve(1 + members.size() + x.command.size());
  result.push_back(static_cast<std::byte>(x.what.index()));
  result.insert(result.end(), members.begin(), members.end());
  result.insert(result.end(), x.command.begin(), x.command.end());
  return result;
}

std::optional<operation> decode_operation(bytes_view payload) {
  if (payload.empty())
    return std::nullopt;
  return decode_from(std::to_integer<size_t>(payload[0]), payload.subspan(1));
}

bool is_client_operation(bytes_view payload) {
  auto x = decode_operation(payload);
  if (!x)
    return false;
  auto is = [&]<class... Ts>(Ts...) {
    return (std::holds_alternative<Ts>(x->what) || ...);
  };
  return is(op::once{})
         || (x->command.empty()
             && is(op::open_session{}, op::renew_session{}, op::close_session{},
                   op::settle{}));
}

} // namespace caf::raft
