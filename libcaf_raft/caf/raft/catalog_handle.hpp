#pragma once

#include "caf/raft/catalog.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/while_leading.hpp"

namespace caf::raft::in_catalog {

/// The requests that do not depend on the state machine, and further ones.
template <class... More>
using handle_with = handle<
  caf::result<group_info>(create), caf::result<std::vector<group_info>>(list),
  caf::result<group_info>(remove), caf::result<configuration>(get_members),
  caf::result<configuration>(change), caf::result<status>(get_state),
  caf::result<group_info>(move_group), caf::result<void>(retire_node),
  caf::result<group_info>(mend_group), caf::result<void>(drop_versions),
  caf::result<overview>(get_overview), caf::result<std::string>(recover_here),
  caf::result<void>(watch_members), More...>;

/// The handle of a catalog whose groups replicate `Machine` (catalog.hpp). The
/// members of the catalog itself are the nodes that can have groups.
template <class Machine>
using handle_of = handle_with<caf::result<group_of<Machine>>(open)>;

/// Each `handle_of` converts to it.
using any_handle = handle_with<>;

/// Returns the handle of a member that has started. Unlike that from `open`, it ends with
/// the member. None if the catalog has another state machine.
template <class Machine>
group_of<Machine> handle_in(const member_started& x) {
  const auto* found = static_cast<const caf::message*>(x.handle.get());
  if (found == nullptr || !found->match_element<group_of<Machine>>(0))
    return {};
  return found->get_as<group_of<Machine>>(0);
}

/// Calls `f` for each member that runs at the node of a catalog, now or later.
/// `f` must not wait: `ask` is `rejected` there.
/// @returns An actor that ends with the catalog. It can be ignored.
actor for_each_member(const any_handle& catalog,
                      std::function<void(const member_started&)> f);

/// Runs an actor for each group that this node leads, as `raft::while_leading` does for one:
///
///     caf::behavior remind(caf::event_based_actor* self, const group_of<branch>& group,
///                          const std::string& name, term_t term);
///     in_catalog::while_leading<branch>(catalog, remind);
template <class Machine, class F>
void while_leading(const handle_of<Machine>& catalog, F work,
                   timespan lease = usual_work_lease) {
  for_each_member(catalog, [work, lease](const member_started& x) {
    auto group = handle_in<Machine>(x);
    leader_work spawn = [work, group, name = x.group.name](term_t term) {
      return actor_cast<actor>(
        group.home_system().spawn(work, group, name, term));
    };
    raft::while_leading(group, std::move(spawn), lease);
  });
}

} // namespace caf::raft::in_catalog

namespace caf::raft::detail {

/// The type of a catalog's state machines, for code that is not a template.
struct catalog_types {
  machine_requests requests;
  in_machine::versions versions;
  bool uses_time;
  /// Returns the answer to `open`.
  caf::message (*typed_handle)(const actor& front);
  bool has_outbox;
  std::string (*describe_requests)();
};

template <class Machine>
catalog_types catalog_types_of() {
  return {requests_of<Machine>(),
          typed_machine<Machine>::runnable(),
          fit<Machine>::uses_time,
          [](const actor& x) {
            return make_message(actor_cast<group_of<Machine>>(x));
          },
          typed_machine<Machine>::sends_messages(),
          &typed_machine<Machine>::describe_requests};
}

/// Makes the state machine of a group.
using catalog_factory = std::function<std::unique_ptr<state_machine>(
  const in_catalog::group_info&)>;

template <class Machine>
catalog_factory catalog_factory_of(
  const std::function<Machine(const in_catalog::group_info&)>& make) {
  return [make](const in_catalog::group_info& x) {
    return std::unique_ptr<state_machine>{
      new typed_machine<Machine>([&] { return make(x); })};
  };
}

} // namespace caf::raft::detail
