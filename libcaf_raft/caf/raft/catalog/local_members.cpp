#include "caf/raft/catalog/local_members.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/entry_ids.hpp"
#include "caf/raft/handle/awaited_reply.hpp"
#include "caf/raft/remote/remote_gateway.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

/// The pause after a function of the application has failed.
constexpr timespan pause_after_failure = std::chrono::seconds(10);

/// Returns whether a group has a member in at least this state at another node.
bool has_other_member(const table& state, const record& x, server_id me,
                      member_state least) {
  return std::ranges::any_of(judge_group(state, x).members, [&](auto& y) {
    return y.first != me && y.second >= least;
  });
}

/// Returns whether a member has the state of its group, and is to keep it.
bool serves_clients(const record& x, const group_details& details,
                    const member_identity& who) {
  auto* listed = core::find_member(x.members, who.id);
  return core::names(x.members, who) && !listed->promote && !listed->leave
         && std::ranges::count(x.members.removed, who.id) == 0
         && (details.wanted.empty()
             || std::ranges::count(details.wanted, who.id) > 0);
}

} // namespace

local_members::local_members(catalog_copy& catalog)
  : self(catalog.self),
    catalog_(catalog),
    router_(catalog.node.others.router),
    handles_({self,
              catalog.node.others.dial,
              catalog.node.types,
              {catalog.node.cfg.groups.request_timeout}}) {
  // Groups may have left while the node was down. `follow_all` drops their data.
  for (auto id : catalog.node.stored)
    if (id > own_group)
      local(id);
}

// -- following the catalog ----------------------------------------------------

void local_members::follow(group_id id, const std::string& name) {
  auto& state = catalog_.state;
  auto me = catalog_.me();
  auto* x = listed(id, name);
  if (x == nullptr)
    handles_.close_removed(id);
  if (x == nullptr || core::find_member(x->members, me) == nullptr) {
    // A group that is being restored has data before it has a record.
    if (all_.contains(id) && id != state.node_at(me).reserved)
      end(id, false, x == nullptr);
  } else if (auto& own = local(id); own.use && !own.member) {
    start(own, *x);
  } else if (own.use) {
    // With another `joined`, the group has left this node and come back: the data is that
    // of a removed member. A mended member only starts again.
    auto is_same = own.member->joined == state.details_of(name, me).joined;
    if (!is_same || own.member->mended != state.details_of(name).mended)
      end(id, is_same, false);
    else
      tell_recorded(*own.member, *x);
  }
  if (x != nullptr && all_.contains(id))
    all_.at(id).name = name;
  if (x != nullptr && handles_.find(id) != nullptr)
    handles_of(*x);
}

void local_members::follow_all() {
  std::map<group_id, std::string> names;
  for (auto& [id, x] : all_)
    names[id];
  for (auto id : handles_.ids())
    names[id];
  for (auto& [name, x] : catalog_.state.records)
    names[x.id] = name;
  for (auto& [id, name] : names)
    follow(id, name);
}

/// A name may pass to another group, whereas an id is never used again.
const record* local_members::listed(group_id id,
                                    const std::string& name) const {
  auto& all = catalog_.state.records;
  auto i = all.find(name);
  return i != all.end() && i->second.id == id ? &i->second : nullptr;
}

/// Data may be deleted only when no actor can write it any more. So the last owner of `use`
/// begins that, on whichever thread it ends.
local_members::local_group& local_members::local(group_id id) {
  auto release = [id, to = actor_cast<receiver_of<remove_group>>(self)](void*) {
    post_from_outside(to, remove_group{id});
  };
  auto [i, is_new] = all_.try_emplace(id);
  if (is_new)
    i->second.use = {this, release};
  return i->second;
}

const local_members::running* local_members::find(group_id id) const {
  auto i = all_.find(id);
  if (i == all_.end() || !i->second.use || !i->second.member)
    return nullptr;
  return &*i->second.member;
}

// -- starts and ends ----------------------------------------------------------

std::optional<std::string>
local_members::call_application(const std::function<void()>& f) const {
  catalog_.node.running->set_call(std::chrono::steady_clock::now());
  auto result = thrown_by(std::cref(f));
  catalog_.node.running->set_call(std::nullopt);
  return result;
}

void local_members::start(local_group& own, const record& x) {
  auto& node = catalog_.node;
  auto& details = catalog_.state.details_of(x.name);
  auto joined = catalog_.state.details_of(x.name, catalog_.me()).joined;
  member_order order{x.info(),
                     node.cfg.groups,
                     own.use,
                     std::make_shared<configuration>(x.initial),
                     {actor_cast<catalog_listener>(self), joined,
                      details.first_version, node.cfg.halt_failed_groups,
                      node.cfg.placement.move_bytes_per_second}};
  order.cfg.skip_entries = raft::to_string(details.skipped);
  result_of<started> result
    = failure{errc::update_pending,
              fmt::format("the group needs version {} of the state machine",
                          details.first_version)};
  // As a leader, it would begin the group with an older version than the others expect.
  if (details.first_version <= node.types.versions.newest)
    if (auto error = call_application([&] { result = node.start(order); }))
      result = failure{errc::machine_failed,
                       "the state machine cannot be made: " + *error};
  if (!result)
    return note_failed_start(own, x, result.error());
  auto gateway = actor_cast<actor>(
    spawn_remote_gateway(result->front, io_thread_if_any(self->system())));
  own.member = running{*result, x.name, joined, details.mended, gateway};
  post(self, router_, gateway_changed{x.id, gateway, false, x.name});
  tell_recorded(*own.member, x);
  tell_watchers(member_started{order.group});
}

void local_members::note_failed_start(local_group& own, const record& x,
                                      const failure& why) {
  if (own.member.error() != why)
    catalog_.node.actors.say.of_group(x.id).error(why.text);
  own.member = why;
  if (!std::exchange(own.starts_later, true))
    start_later(x.id);
  report_failed_start(x, why.text);
}

void local_members::report_failed_start(const record& x, std::string_view why) {
  auto& state = catalog_.state;
  // Each report causes another attempt, whose text may differ again.
  auto known = state.details_of(x.name, catalog_.me());
  if (!state.is_upgraded
      || known.machine.problem.starts_with(cannot_start_text))
    return;
  machine_state machine{known.machine.running, known.machine.needed,
                        std::string{cannot_start_text}
                          + std::string{why.substr(0, max_problem_bytes)}};
  catalog_.commit(report_machine{x.name, x.id, catalog_.me(), known.joined,
                                 state.details_of(x.name).mended, machine});
}

task<> local_members::start_later(group_id id) {
  co_await in_actor::sleep_for(self, pause_after_failure);
  if (auto i = all_.find(id); i != all_.end()) {
    i->second.starts_later = false;
    if (auto name = i->second.name; listed(id, name) != nullptr)
      follow(id, name);
  }
}

/// The member needs `joined` to tell the present members from former ones on the same nodes.
void local_members::tell_recorded(running& to, const record& x) const {
  if (!catalog_.state.is_upgraded
      || std::exchange(to.recorded, x.members_at) == x.members_at)
    return;
  members_recorded news{x.members_at};
  for (auto& [id, y] : catalog_.state.details_of(x.name).members)
    news.joined.emplace_back(id, y.joined);
  post(self, to.member, std::move(news));
}

/// Only asks the member to stop. `ended` goes on when all its actors are gone.
task<> local_members::end(group_id id, bool keeps_data, bool is_removed) {
  auto& own = all_.at(id);
  own.keeps_data = keeps_data;
  if (!std::exchange(own.use, nullptr) || !own.member)
    co_return;
  auto member = own.member->member;
  post(self, router_, gateway_changed{id, own.member->gateway, true, own.name});
  // Requests that reach the member after its end would get no answer.
  if (auto* open = handles_.find(id)) {
    local_member_changed none;
    std::ignore = co_await in_actor::request(open->client, none);
  }
  // A group that is removed has no member left to transfer leadership to.
  auto limit = is_removed ? timespan{}
                          : catalog_.node.cfg.groups.election_timeout;
  post(self, member, stop_group{limit, {}});
  if (keeps_data)
    watch_restart(id);
}

/// A member cannot end while its state machine blocks, and reports nothing meanwhile.
task<> local_members::watch_restart(group_id id) {
  co_await in_actor::sleep_for(
    self, pause_after_failure + catalog_.node.cfg.groups.election_timeout);
  if (auto i = all_.find(id); i != all_.end() && !i->second.use)
    if (auto* x = listed(id, i->second.name))
      report_failed_start(*x, "the former one does not end. Restart the node");
}

task<> local_members::ended(group_id id) {
  auto& node = catalog_.node;
  auto& own = all_.at(id);
  auto keeps_data = own.keeps_data;
  if (own.member)
    tell_watchers(member_ended{own.name, id});
  // The log stays as long as the files of the state machine may.
  for (;;) {
    auto error = call_application([&] { node.forget(id, keeps_data); });
    if (!error)
      break;
    node.actors.say.of_group(id).error("on_drop has failed: " + *error);
    co_await in_actor::sleep_for(self, pause_after_failure);
  }
  post(self, node.actors.node, drop_group{id, {}, keeps_data});
  awaited_reply<stopped> log{self};
  post(self, node.actors.disk, drop_group{id, log.address(), keeps_data});
  auto is_done = co_await log.get();
  if (is_done && !keeps_data) {
    awaited_reply<stopped> snapshots{self};
    post(self, node.actors.snapshotter, drop_group{id, snapshots.address()});
    is_done = co_await snapshots.get();
  }
  // Otherwise the node has stopped.
  if (!is_done)
    co_return;
  auto name = own.name;
  all_.erase(id);
  if (keeps_data)
    local(id);
  // The group may have come back meanwhile, and `follow` starts no member while one ends.
  if (keeps_data || listed(id, name) != nullptr)
    follow(id, name);
}

// -- the application ----------------------------------------------------------

const open_groups::group& local_members::handles_of(const record& x) {
  auto group = x.info();
  std::vector<std::string> addresses;
  auto health = judge_group(catalog_.state, x);
  // Such a member would refuse a request, or take it and never apply it.
  auto is_stuck = [&](server_id id) {
    return catalog_.state.is_stalled(x.id, id)
           || (health.copies > 0 && health.is(id, member_state::cannot_store));
  };
  for (auto id : group.nodes)
    if (!is_stuck(id))
      addresses.push_back(relay_address(id));
  auto& result = handles_.open(group, std::move(addresses));
  if (auto* own = find(x.id)) {
    auto me = identity_in_group(catalog_.node.actors.me, own->joined);
    auto& state = catalog_.state;
    // If no member works, this one says why.
    auto serves
      = serves_clients(x, state.details_of(x.name), me)
        && ((own->applies && !is_stuck(me.id))
            || !has_other_member(state, x, me.id, member_state::works));
    post(self, result.client, local_member_changed{own->member, serves});
    if (own->own_handle)
      *own->own_handle = result.front.id();
  }
  return result;
}

/// The status may be that of a member which has been replaced since it was asked.
void local_members::note_machine(group_id id, const server_actor& member,
                                 bool applies) {
  if (auto* found = find(id); found == nullptr || found->member != member)
    return;
  auto& own = all_.at(id);
  if (std::exchange(own.member->applies, applies) != applies
      && handles_.find(id) != nullptr)
    if (auto* x = listed(id, own.name))
      handles_of(*x);
}

result_of<caf::message> local_members::open(const std::string& name) {
  auto x = catalog_.state.at(name);
  if (!x.id)
    return failure{errc::rejected, "there is no group of this name"};
  // Nodes with 0.2.0 take no relayed requests.
  if (!catalog_.state.is_upgraded
      && core::find_member(x.members, catalog_.me()) == nullptr)
    return failure{
      errc::rejected,
      "this node has no member of it, and not all nodes are updated yet"};
  // A member that could not start tries again.
  follow(x.id, name);
  if (auto i = all_.find(x.id);
      i != all_.end() && i->second.use && !i->second.member
      && !(catalog_.state.is_upgraded
           && has_other_member(catalog_.state, x, catalog_.me(),
                               member_state::halted)))
    return i->second.member.error();
  return handles_.handle_of(handles_of(x));
}

void local_members::add_watcher(const watch_members& msg) {
  // A weak reference, since watchers do not unsubscribe.
  watchers_.push_back(actor_cast<weak_actor_ptr>(msg.who));
  for (auto& [id, x] : all_)
    if (x.member)
      post(
        self, msg.who,
        member_started{{x.name, id, catalog_.state.at(x.name).info().nodes}});
}

template <class Event>
void local_members::tell_watchers(const Event& x) {
  std::erase_if(watchers_, [&](const weak_actor_ptr& watcher) {
    auto to = actor_cast<receiver_of<Event>>(watcher.lock());
    post(self, to, x);
    return !to;
  });
}

} // namespace caf::raft::in_catalog
