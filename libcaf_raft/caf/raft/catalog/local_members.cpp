#include "caf/raft/catalog/local_members.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/patience.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/entry_ids.hpp"
#include "caf/raft/handle/awaited_reply.hpp"
#include "caf/raft/running_groups.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

/// The pause after a function of the application has failed.
constexpr timespan pause_after_failure = std::chrono::seconds(10);

/// Requests stop waiting for a member when one call of the application takes this long.
constexpr timespan longest_call = std::chrono::minutes(1);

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
  for (auto id : catalog.node.half_dropped)
    local(id).is_half_dropped = true;
}

// -- following the catalog ----------------------------------------------------

void local_members::follow(group_id id, const std::string& name) {
  if (is_stopped_) {
    if (auto* own = find(id))
      post(self, own->member,
           stop_group{catalog_.node.cfg.groups.election_timeout, {}});
    return;
  }
  auto& state = catalog_.state;
  auto me = catalog_.me();
  auto* x = listed(id, name);
  if (x == nullptr)
    close_handles(id);
  if (is_starting(id)) {
    // `start` comes back here.
  } else if (listed_here(id, name) == nullptr) {
    // A group that is being restored has data before it has a record.
    if (all_.contains(id) && id != state.node_at(me).reserved)
      end(id, false, x == nullptr);
  } else if (auto& own = local(id); own.is_half_dropped) {
    end(id, false, false);
  } else if (own.use && !own.member) {
    start(*x);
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
  if (listed_here(id, name) != nullptr && (is_starting(id) || !all_.at(id).use))
    watch_start(id);
  if (x != nullptr && handles_.find(id) != nullptr)
    handles_of(*x);
}

void local_members::follow_all() {
  // An earlier process may have let the application make files for a restore.
  if (auto id = catalog_.state.node_at(catalog_.me()).reserved)
    local(id);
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

task<> local_members::stop_all() {
  is_stopped_ = true;
  follow_all();
  return await_starts(until::started);
}

/// A name may pass to another group, whereas an id is never used again.
const record* local_members::listed(group_id id,
                                    const std::string& name) const {
  auto& all = catalog_.state.records;
  auto i = all.find(name);
  return i != all.end() && i->second.id == id ? &i->second : nullptr;
}

const record* local_members::listed_here(group_id id,
                                         const std::string& name) const {
  auto* x = listed(id, name);
  return x != nullptr && core::find_member(x->members, catalog_.me()) != nullptr
           ? x
           : nullptr;
}

bool local_members::is_starting(group_id id) const {
  auto i = all_.find(id);
  return i != all_.end() && i->second.is_starting;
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

member_order local_members::order_for(const record& x) const {
  auto& node = catalog_.node;
  auto& details = catalog_.state.details_of(x.name);
  auto joined = catalog_.state.details_of(x.name, catalog_.me()).joined;
  member_order order{x.info(),
                     node.cfg.groups,
                     all_.at(x.id).use,
                     std::make_shared<configuration>(x.initial),
                     {actor_cast<catalog_listener>(self), joined,
                      details.first_version, node.cfg.halt_failed_groups,
                      node.cfg.placement.move_bytes_per_second, x.name}};
  order.cfg.skip_entries = raft::to_string(details.skipped);
  return order;
}

task<> local_members::start(record x) {
  // The entry stays, since `follow` ends no member that is starting.
  auto& own = all_.at(x.id);
  auto order = order_for(x);
  auto details = catalog_.state.details_of(x.name);
  // As a leader, it would begin the group with an older version than the others expect.
  if (details.first_version > catalog_.node.types.versions.newest) {
    note_failed_start(
      own, x,
      {errc::update_pending,
       fmt::format("the group needs version {} of the state machine",
                   details.first_version)});
    co_return;
  }
  own.is_starting = true;
  auto call = catalog_.application.run<started>(
    [order](const host& node) { return node.start(order); });
  auto result = co_await call;
  own.is_starting = own.is_reported = false;
  own.late_at.reset();
  resume_waiting(own);
  // Its duties have waited for the end of the start.
  post_self(self, machine_changed{x.id});
  if (result) {
    own.member = running{*result, x.name, order.setup.joined, details.mended};
    result->member->attach_functor(
      [id = x.id, to = self->address()](const error& why) {
        if (!why)
          post_from_outside(actor_cast<catalog_listener>(to),
                            machine_changed{id});
      });
    post(self, router_, group_published{x.id, result->front, false, x.name});
    tell_watchers(start_event(order.group, *result));
  } else if (listed_here(x.id, x.name) != nullptr) {
    auto why = result.error();
    if (why.code == errc::machine_failed)
      why.text.insert(0, "the state machine cannot be made: ");
    note_failed_start(own, x, why);
    co_return;
  }
  follow(x.id, x.name);
}

bool local_members::has_to_wait(group_id id, until enough) const {
  auto* x = is_starting(id) ? listed_here(id, all_.at(id).name) : nullptr;
  if (x == nullptr)
    return false;
  if (enough == until::started || !all_.at(id).is_reported)
    return true;
  // The copy may not have the report yet, and still count this member.
  auto health = judge_group(catalog_.state, *x);
  auto works = [&](server_id other) {
    return other != catalog_.me() && health.is(other, member_state::works);
  };
  return enough == until::dispensable && !core::is_quorum(x->members, works)
         && catalog_.application.blocked_for() < longest_call;
}

task<> local_members::await_start(group_id id, until enough) {
  while (has_to_wait(id, enough)) {
    auto ticket = self->new_request_id(message_priority::normal);
    all_.at(id).waiting.push_back(ticket);
    std::ignore = co_await catalog_copy::suspend(ticket);
  }
}

task<> local_members::await_starts(until enough) {
  std::vector<group_id> ids;
  for (auto& [id, x] : all_)
    if (x.is_starting)
      ids.push_back(id);
  for (auto id : ids)
    co_await await_start(id, enough);
}

void local_members::resume_waiting(local_group& own) {
  for (auto id : std::exchange(own.waiting, {}))
    catalog_.resume(id);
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

task<> local_members::report_failed_start(record x, std::string_view why) {
  auto& state = catalog_.state;
  // Each report causes another attempt, whose text may differ again.
  auto known = state.details_of(x.name, catalog_.me());
  machine_state machine{known.machine.running, known.machine.needed,
                        std::string{cannot_start_text}
                          + std::string{why.substr(0, max_problem_bytes)}};
  if (!state.is_upgraded
      || (known.machine.problem.starts_with(cannot_start_text)
          && (!may_be_slow(known.machine) || may_be_slow(machine))))
    co_return;
  report_machine report{
    x.name, x.id, catalog_.me(), known.joined, state.details_of(x.name).mended,
    machine};
  std::ignore = co_await catalog_.commit(report);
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
  post(self, router_, group_published{id, own.member->front, true, own.name});
  // Requests that reach the member after its end would get no answer.
  if (auto* open = handles_.find(id)) {
    local_member_changed none;
    std::ignore = co_await in_actor::request(open->client, none);
  }
  // A group that is removed has no member left to transfer leadership to.
  auto limit = is_removed ? timespan{}
                          : catalog_.node.cfg.groups.election_timeout;
  post(self, member, stop_group{limit, {}});
}

void local_members::restart_if_ended(group_id id) {
  auto* own = find(id);
  if (own != nullptr && own->member->getf(abstract_actor::is_terminated_flag)
      && !is_stopped_ && !catalog_.node.running->is_stopping())
    end(id, true, false);
}

bool local_members::is_late_at(group_id id, time_point due) const {
  return all_.contains(id) && all_.at(id).late_at == due;
}

/// Reports a member that waits for the application: for a factory, or for the end of its
/// predecessor, whose state machine or `on_drop` may block.
task<> local_members::watch_start(group_id id) {
  if (all_.at(id).late_at)
    co_return;
  auto patience = patience_with_start(catalog_.node.cfg);
  auto due = now(self) + patience;
  all_.at(id).late_at = due;
  // A report may be lost, so it is repeated.
  for (;;) {
    co_await in_actor::sleep_for(self, patience);
    auto* x = is_late_at(id, due) ? listed_here(id, all_.at(id).name) : nullptr;
    if (x != nullptr) {
      auto report = report_failed_start(
        *x, is_starting(id) ? waits_for_factory_text
                            : "the former one does not end. Restart the node");
      co_await report;
    }
    if (!is_late_at(id, due))
      co_return;
    all_.at(id).is_reported = true;
    resume_waiting(all_.at(id));
  }
}

/// Takes a step of the deletion of a group's data.
/// @returns False if the node has stopped.
task<bool> local_members::call_until_done(group_id id,
                                          std::function<void(const host&)> f) {
  for (;;) {
    auto call = catalog_.application.run<done>([f](const host& x) {
      f(x);
      return done{};
    });
    auto ok = co_await call;
    if (ok || ok.error().code != errc::machine_failed)
      co_return static_cast<bool>(ok);
    catalog_.node.actors.say.of_group(id).error(
      "on_drop, or the removal of the group's data, has failed: "
      + ok.error().text);
    co_await in_actor::sleep_for(self, pause_after_failure);
  }
}

task<> local_members::ended(group_id id) {
  auto& node = catalog_.node;
  auto& own = all_.at(id);
  auto keeps_data = own.keeps_data;
  if (own.member)
    tell_watchers(member_ended{own.name, id});
  // The log stays as long as the files of the state machine may.
  auto forget = call_until_done(id, [=](const host& x) {
    if (!keeps_data)
      x.mark_drop(id, true);
    x.forget(id, keeps_data);
  });
  auto is_forgotten = co_await forget;
  // Otherwise the node has stopped. Its next run drops the data.
  if (!is_forgotten)
    co_return;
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
  if (!keeps_data) {
    auto unmark
      = call_until_done(id, [id](const host& x) { x.mark_drop(id, false); });
    auto is_unmarked = co_await unmark;
    if (!is_unmarked)
      co_return;
  }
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

/// The catalog no longer lists this group. Its handles go on if it was replaced.
void local_members::close_handles(group_id id) {
  auto* open = handles_.find(id);
  if (open == nullptr)
    return;
  auto next = catalog_.state.at(open->name);
  if (!catalog_.state.query(has_replaced{next.name, next.id, id}))
    return handles_.close_removed(id);
  handles_.replace(id, next.info());
  handles_of(next);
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
  if (!x.id && catalog_.state.awaits_restore(name))
    return failure{errc::no_leader, "the group is not restored yet"};
  if (!x.id)
    return failure{errc::rejected, "there is no group of this name"};
  // Requests are relayed only from version 2 of the table on.
  if (!catalog_.state.is_upgraded
      && core::find_member(x.members, catalog_.me()) == nullptr)
    return failure{
      errc::rejected,
      "this node has no member of it, and not all nodes are updated yet"};
  if (auto i = all_.find(x.id);
      i != all_.end() && i->second.use && !i->second.member
      && !i->second.is_starting
      && !(catalog_.state.is_upgraded
           && has_other_member(catalog_.state, x, catalog_.me(),
                               member_state::halted)))
    return i->second.member.error();
  return handles_.handle_of(handles_of(x));
}

member_started local_members::start_event(group_info group,
                                          const started& x) const {
  auto typed = catalog_.node.types.typed_handle(actor_cast<actor>(x.front));
  return {std::move(group), std::make_shared<caf::message>(std::move(typed))};
}

void local_members::add_watcher(const watch_members& msg) {
  // A weak reference, since watchers do not unsubscribe.
  std::erase_if(watchers_, [](const weak_actor_ptr& x) { return !x.lock(); });
  watchers_.push_back(actor_cast<weak_actor_ptr>(msg.who));
  for (auto& [id, x] : all_)
    if (x.member)
      post(self, msg.who,
           start_event({x.name, id, catalog_.state.at(x.name).info().nodes},
                       *x.member));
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
