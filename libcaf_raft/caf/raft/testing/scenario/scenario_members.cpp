#include "caf/raft/testing/describe.hpp"
#include "caf/raft/testing/scenario/scenario.hpp"

#include <fmt/format.h>

// Scenario commands that change the members, and `live`.

namespace caf::raft::testing {

/// Lets time pass for the whole cluster and delivers messages. Prints only the
/// results, not the messages.
void scenario::live(const words& args) {
  constexpr auto step = std::chrono::milliseconds(10);
  auto until = sim().now() + parse_duration(argument(args, 0));
  while (sim().now() < until) {
    sim().run_for(step);
    run({});
  }
  messages_.clear();
}

/// Starts a new member with an empty directory. It can be added to the cluster
/// before or afterwards.
void scenario::join(const words& args) {
  auto id = server_id{parse_number(argument(args, 0))};
  if (id.value != sim().ids().size() + 1)
    throw scenario_error(fmt::format("the next new member must have the id {}",
                                     sim().ids().size() + 1));
  sim().add_member(id);
  sim().start(id);
}

/// `add AT ID...`: sends the request to member AT.
void scenario::change(const words& args, change_kind kind, bool voter) {
  if (args.size() < 2)
    throw scenario_error(
      "expected the member to ask, then the members to change");
  raft::change requested;
  requested.kind = kind;
  std::string ids;
  for (size_t i = 1; i < args.size(); ++i) {
    auto id = server_id{parse_number(args[i])};
    auto address = kind == change_kind::address
                     ? fmt::format("new-{}:9021", id.value)
                     : sim_cluster::address(id);
    requested.members.push_back({id, std::move(address), voter});
    ids += " " + args[i];
  }
  auto at = member_that_is_up(args[0]);
  auto say = [this, at, ids](const members_changed& x) {
    auto how = x.code == errc::none
                 ? describe(x.members)
                 : fmt::format("{} ({})", to_string(x.code), x.text);
    answer(fmt::format("{} members{} -> {}", at.value, ids, how));
  };
  sim().change(at, group_, requested, false, {}, say);
}

void scenario::add(const words& args) {
  change(args, change_kind::add);
}

void scenario::add_learner(const words& args) {
  change(args, change_kind::add, false);
}

void scenario::remove(const words& args) {
  change(args, change_kind::remove);
}

void scenario::set_members(const words& args) {
  change(args, change_kind::set);
}

void scenario::promote(const words& args) {
  change(args, change_kind::promote);
}

void scenario::demote(const words& args) {
  change(args, change_kind::demote);
}

void scenario::move(const words& args) {
  change(args, change_kind::address);
}

} // namespace caf::raft::testing
