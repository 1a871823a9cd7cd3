#pragma once

// Offers the commands and queries of a state machine as JSON (docs/library/json.md).

#include "caf/raft/admin.hpp"
#include "caf/raft/admin/json_codec.hpp"
#include "caf/raft/admin/json_offer.hpp"

namespace caf::raft::detail {

template <class Machine, class Request>
bytes request_from_json(const admin::json_input& in) {
  Request x{};
  admin::read_json(in, x);
  if constexpr (Machine::commands::template has<Request>)
    return typed_machine<Machine>::encode_command(x);
  else
    return typed_machine<Machine>::encode_query(x);
}

template <class Answer>
void answer_to_json(bytes_view from, const admin::json_output& out) {
  Answer x{};
  if (!detail::read_answer(from, x))
    out.place.fail("this program cannot decode it");
  admin::write_json(out, x);
}

template <class Machine, class Request>
void offer_request(std::vector<admin::offered_request>& to) {
  constexpr bool is_command = Machine::commands::template has<Request>;
  static_assert(is_command || Machine::queries::template has<Request>,
                "this type is no command or query of the state machine");
  if constexpr (!notice_type<Request>) {
    auto add = [&]<class Answer>(std::type_identity<Answer>) {
      to.push_back({admin::name_of(admin::shape_of<Request>()), is_command,
                    &admin::shape_of<Request>, &admin::shape_of<Answer>,
                    &request_from_json<Machine, Request>,
                    &answer_to_json<Answer>});
    };
    if constexpr (is_command)
      add(std::type_identity<command_answer<Machine, Request>>{});
    else
      add(std::type_identity<query_answer<Machine, Request>>{});
  }
}

template <class Machine, class... Requests>
void offer_requests(admin::json_offer& to, list<Requests...>) {
  (offer_request<Machine, Requests>(to.requests), ...);
}

template <class Machine, class... Requests>
std::shared_ptr<admin::json_offer> offer_of(actor target) {
  static_assert(
    (!notice_type<Requests> && ...),
    "a notice comes from the library, and is never offered to clients");
  auto result = std::make_shared<admin::json_offer>();
  result->target = std::move(target);
  if constexpr (sizeof...(Requests) > 0) {
    offer_requests<Machine>(*result, list<Requests...>{});
  } else {
    offer_requests<Machine>(*result, typename Machine::commands{});
    offer_requests<Machine>(*result, typename Machine::queries{});
  }
  return result;
}

template <class Machine>
in_actor::task<result_of<actor>>
open_offered([[maybe_unused]] scheduled_actor* self, actor catalog,
             std::string name) {
  in_catalog::open which{std::move(name)};
  auto typed = actor_cast<in_catalog::handle_of<Machine>>(std::move(catalog));
  auto group = co_await in_actor::request(typed, which);
  if (!group)
    co_return group.error();
  co_return actor_cast<actor>(*group);
}

} // namespace caf::raft::detail

namespace caf::raft::admin {

/// For `server_settings::json`: offers all groups of a catalog, by their names.
/// @tparam Requests The commands and queries that clients may send. None: all of them,
///                  except for notices of the library.
template <class Machine, class... Requests>
std::shared_ptr<const json_offer>
as_json(const in_catalog::handle_of<Machine>& catalog) {
  auto result
    = detail::offer_of<Machine, Requests...>(actor_cast<actor>(catalog));
  result->open = &detail::open_offered<Machine>;
  return result;
}

/// As above, for one group. It hides a group of this name in the catalog.
/// @param name From 1 to 255 bytes.
/// @param group The handle of a member, or that of a `remote_group`.
template <class Machine, class... Requests>
std::shared_ptr<const json_offer>
as_json(std::string_view name, const group_of<Machine>& group) {
  auto result
    = detail::offer_of<Machine, Requests...>(actor_cast<actor>(group));
  result->name = name;
  return result;
}

} // namespace caf::raft::admin
