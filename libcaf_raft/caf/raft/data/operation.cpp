#include "caf/raft/data/operation.hpp"

#include "caf/raft/list.hpp"

#include <cstring>
#include <span>
#include <type_traits>

namespace caf::raft {

namespace {

template <class... Ts>
list<Ts...> alternatives_of(std::variant<Ts...>);

using operation_types = decltype(alternatives_of(operation::type{}));

} // namespace

bytes encode_operation(const operation& x) {
  auto bytes_of = [](auto& what) -> bytes_view {
    return std::as_bytes(std::span{&what, 1});
  };
  auto members = std::visit(bytes_of, x.what);
  bytes result;
  result.reserve(1 + members.size() + x.command.size());
  result.push_back(static_cast<std::byte>(x.what.index()));
  result.insert(result.end(), members.begin(), members.end());
  result.insert(result.end(), x.command.begin(), x.command.end());
  return result;
}

std::optional<operation> decode_operation(bytes_view payload) {
  std::optional<operation> result;
  auto decode = [&]<class T>(std::type_identity<T>) {
    static_assert(std::has_unique_object_representations_v<T>);
    if (payload.size() <= sizeof(T))
      return;
    // In place: each member decodes every command of a session several times.
    std::memcpy(&result.emplace().what.emplace<T>(), payload.data() + 1,
                sizeof(T));
    auto& rest = list<op::acknowledge, op::summarize>::has<T> ? result->items
                                                              : result->command;
    rest = payload.subspan(1 + sizeof(T));
  };
  if (!payload.empty())
    operation_types::visit(std::to_integer<size_t>(payload[0]), decode);
  return result;
}

bool is_message_operation(bytes_view payload) {
  auto x = decode_operation(payload);
  return x && x->what.index() >= operation_types::place<op::deliver>()
         && x->what.index() <= operation_types::place<op::summarize>();
}

bool is_client_operation(bytes_view payload) {
  auto x = decode_operation(payload);
  if (x && std::holds_alternative<op::keyed>(x->what))
    return true;
  // The operations of sessions come first, and `settle` is the last of them.
  return x && x->what.index() <= operation_types::place<op::settle>()
         && (x->command.empty() || std::holds_alternative<op::once>(x->what));
}

} // namespace caf::raft
