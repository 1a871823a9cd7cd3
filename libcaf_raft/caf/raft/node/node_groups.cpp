#include "caf/raft/catalog/catalog_actor.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/node/node_impl.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/support/headroom.hpp"

#include <fmt/format.h>

#include <algorithm>

// How a node starts the members of groups, for the application and for the catalog.

namespace caf::raft {

struct detail::catalog_start {
  std::string name;
  group_settings setup;
};

namespace {

/// Checks that the versions of a state machine fit each other.
result_of<done> check_versions(const group_settings& x) {
  auto versions = x.machine->runnable_versions();
  if (versions.oldest == 0 || versions.oldest > versions.newest)
    return failure{errc::invalid_argument,
                   "the versions of a state machine begin at 1, and the oldest "
                   "must not be above the newest"};
  auto types = x.types();
  auto conflict = detail::type_conflict(types, types,
                                        detail::types_of::published_group);
  if (!conflict.empty())
    return failure{errc::invalid_argument,
                   "the versions of the state machine do not fit each other: "
                     + conflict};
  return done{};
}

/// Lists a member until it ends.
void list_while_it_runs(const std::shared_ptr<running_groups>& all,
                        const running_group& x) {
  all->add(x);
  x.member->attach_functor(
    [list = std::weak_ptr{all}, id = x.id, member = x.member.id()] {
      if (auto found = list.lock())
        found->remove(id, member);
    });
}

} // namespace

result_of<done> node::impl::check_group_id(group_id group,
                                           bool is_in_catalog) const {
  if (!parts)
    return failure{errc::rejected, "the node is stopped"};
  if (!group)
    return failure{errc::invalid_argument, "group id 0 is invalid"};
  if (groups.count(group) > 0)
    return failure{errc::invalid_argument,
                   fmt::format("group {} is already running on this node, or "
                               "has left it. Restart the node to run it again",
                               group.value)};
  auto& stored = stored_groups;
  // A catalog would delete other groups that have ids from its range.
  auto first = stored.lower_bound(in_catalog::own_group);
  if (!is_in_catalog && first != stored.end()
      && std::min(*first, group) == in_catalog::own_group && *first != group)
    return failure{errc::invalid_argument,
                   "beside a catalog, no group may have an id above 10^12"};
  if (stored.size() >= cfg.max_groups && !stored.contains(group))
    return failure{errc::rejected,
                   fmt::format("cannot add group {}: the data directory "
                               "contains {} groups, and "
                               "node_settings::max_groups is {}",
                               group.value, stored.size(), cfg.max_groups)};
  return done{};
}

/// Says that commands that a group accepts may never fit on the disk. This is
/// no error: its commands may all be smaller.
void node::impl::warn_of_large_commands(size_t max_bytes,
                                        group_id group) const {
  auto fits = storage::space_for_records(cfg.reserve_bytes);
  if (max_bytes > fits)
    say.warning(fmt::format(
      "group {} accepts commands of up to {} bytes "
      "(settings::max_command_bytes), but in the disk space that is reserved "
      "(node_settings::reserve_bytes) only {} certainly fit. Larger commands "
      "may be refused with no_space for ever",
      group.value, max_bytes, fits));
}

result_of<group_actor> node::spawn_group(const machine_factory& make,
                                         settings cfg, group_id group) {
  return spawn_member(make, std::move(cfg), group, nullptr);
}

result_of<group_actor> node::spawn_member(const machine_factory& make,
                                          settings cfg, group_id group,
                                          detail::catalog_start* from) {
  if (auto ok = detail::may_wait(impl_->sys, "spawn_group"); !ok)
    return ok.error();
  std::lock_guard guard{impl_->mutex};
  auto setup = from != nullptr ? std::move(from->setup) : group_settings{};
  if (auto ok = validate(cfg); !ok)
    return ok.error();
  cfg.election_timeout = std::min(cfg.election_timeout, longest_wait);
  if (cfg.election_jitter)
    cfg.election_jitter = std::min(*cfg.election_jitter, longest_wait);
  if (auto ok = impl_->check_group_id(group, setup.initial != nullptr); !ok)
    return ok.error();
  impl_->warn_of_large_commands(cfg.max_command_bytes, group);
  setup.group = group;
  setup.cfg = std::move(cfg);
  setup.machine = make();
  if (!setup.machine)
    return failure{errc::invalid_argument, "the factory has returned null"};
  // The factory may have called the node.
  if (auto ok = impl_->check_group_id(group, setup.initial != nullptr); !ok)
    return ok.error();
  // With an event loop, a thread takes three descriptors.
  auto needs_thread = impl_->parts->needs_thread_for(setup);
  if (needs_thread)
    if (auto ok = check_headroom(/* descriptors */ 8, /* threads */ 4); !ok)
      return ok.error();
  if (auto ok = check_versions(setup); !ok)
    return ok.error();
  auto types = setup.types();
  auto like = std::exchange(impl_->newest_with_types[types], group);
  if (auto ok = storage::keep_types(impl_->cfg.data_dir, group, types,
                                    impl_->stored_groups.contains(group), like);
      !ok)
    return ok.error();
  auto has_thread = std::make_shared<countdown>(setup.machine->quick() ? 0 : 1);
  if (!setup.machine->quick()) {
    auto handle = impl_->handles[group] = std::make_shared<detail::handle_id>();
    setup.on_machine_thread = [handle, has_thread] {
      detail::note_machine_thread(handle);
      has_thread->report();
    };
  }
  setup.machine_use = impl_->watch_closing(setup.machine_use);
  auto result = impl_->parts->add_group(std::move(setup));
  // Otherwise the check for the next group could take that thread. The wait has a limit, since
  // a callback on the I/O thread may be waiting for our mutex.
  if (needs_thread)
    has_thread->wait_for(std::chrono::seconds(1));
  impl_->groups.emplace(group, result);
  impl_->stored_groups.insert(group);
  list_while_it_runs(impl_->running,
                     {group, from != nullptr ? from->name : "", result});
  return group_actor{result};
}

result_of<done>
node::spawn_with_front(const machine_factory& make, settings& cfg,
                       group_id group, detail::catalog_start* from,
                       const machine_facts& facts, actor& front) {
  if (!facts.has_known_messages)
    return failure{errc::invalid_argument,
                   "CAF does not know all messages of the state machine: use "
                   "CAF_RAFT_REGISTER, or call caf::init_global_meta_objects "
                   "for their type ids before you create an actor system"};
  if (facts.uses_time && !cfg.wall_clock)
    cfg.wall_clock = [] { return std::chrono::system_clock::now(); };
  auto make_guarded = [&] {
    auto result = make();
    if (result && facts.guard_queries != nullptr)
      facts.guard_queries(
        *result,
        warn(group,
             "a query of the state machine of group {} is not const. If it "
             "changes the state, as operator[] of a map does, the members "
             "can differ. Declare it as `query(const T&) const`"));
    return result;
  };
  detail::session_options options{.request_timeout = cfg.request_timeout};
  auto member = spawn_member(make_guarded, std::move(cfg), group, from);
  if (!member)
    return member.error();
  // A warning of the compiler would be hidden, since it comes from an installed
  // header; at the call of an application it would end builds with -Werror.
  if (facts.grows_silently)
    warn(group, "the state machine of group {} has no snapshots, so its log "
                "grows without limit. List its "
                "state in a friend `fields`, or set `static constexpr bool "
                "snapshots = false` if this is intended");
  front = detail::spawn_front(*member, options, facts.requests);
  std::lock_guard guard{impl_->mutex};
  if (auto i = impl_->handles.find(group); i != impl_->handles.end())
    *i->second = front.id();
  return done{};
}

logger node::warn(group_id group, const char* problem) const {
  auto result = impl_->say.of_group(group);
  result.warning(fmt::format(fmt::runtime(problem), group.value));
  return result;
}

void node::impl::forget(group_id group, bool keeps_data) {
  std::lock_guard guard{mutex};
  groups.erase(group);
  handles.erase(group);
  if (!keeps_data)
    stored_groups.erase(group);
}

std::shared_ptr<void> node::impl::enter_application() {
  std::lock_guard guard{mutex};
  if (has_ended)
    return nullptr;
  calls->expect_another();
  return {this, [left = calls](void*) { left->report(); }};
}

result_of<actor> node::start_catalog(const in_catalog::options& cfg,
                                     const detail::catalog_factory& make,
                                     const machine_facts& facts,
                                     const detail::catalog_types& types) {
  if (auto ok = in_catalog::check_options(cfg); !ok)
    return ok.error();
  // For its group, its actor and the calls of the application.
  if (auto ok = check_headroom(/* descriptors */ 0, /* threads */ 6); !ok)
    return ok.error();
  auto half_dropped = storage::guarded(
    [this] { return storage::half_dropped_groups(impl_->cfg.data_dir); });
  if (!half_dropped)
    return half_dropped.error();
  auto own = spawn_group<in_catalog::table>(cfg.catalog, in_catalog::own_group);
  if (!own)
    return own.error();
  in_catalog::host host{
    cfg,
    impl_->parts->actors(),
    impl_->stored_groups,
    types,
    make,
    impl_->running,
    in_catalog::start_relay(impl_->parts->actors(), impl_->parts->draw()),
    in_catalog::spawn_caller(impl_->sys, placement::detached)};
  host.actors.say = impl_->say;
  // A crash may have come between the removal of a log and that of its snapshot.
  for (auto& [group, x] : storage::list_snapshots(impl_->cfg.data_dir))
    host.stored.insert(group);
  host.start
    = [=, this, self = impl_](
        const in_catalog::member_order& x) -> result_of<in_catalog::started> {
    auto id = x.group.id;
    std::unique_lock guard{self->mutex};
    if (auto ok = self->check_group_id(id, true); !ok)
      return ok.error();
    // The node must be able to stop while the factory blocks.
    guard.unlock();
    auto machine = make(x.group);
    guard.lock();
    if (self->has_ended)
      return failure{errc::rejected, "the node is stopped"};
    detail::catalog_start from{
      x.group.name,
      {.machine_use = x.use, .initial = x.initial, .from_catalog = x.setup}};
    auto own_cfg = x.cfg;
    actor front;
    auto ok = spawn_with_front([&] { return std::move(machine); }, own_cfg, id,
                               &from, facts, front);
    if (!ok)
      return ok.error();
    auto i = self->handles.find(id);
    return in_catalog::started{self->groups.at(id),
                               actor_cast<published_group>(front),
                               i == self->handles.end() ? nullptr : i->second};
  };
  host.forget = [self = impl_, on_drop = cfg.on_drop](group_id group,
                                                      bool keeps_data) {
    if (on_drop && !keeps_data)
      on_drop(group);
    self->forget(group, keeps_data);
  };
  host.mark_drop = std::bind_front(&storage::mark_drop, impl_->cfg.data_dir);
  host.half_dropped = std::move(*half_dropped);
  host.hold_open = [self = impl_] {
    return self->watch_closing(std::shared_ptr<void>{self});
  };
  host.enter = [self = impl_] { return self->enter_application(); };
  return in_catalog::spawn_catalog_actor(impl_->sys, placement::detached, *own,
                                         host);
}

} // namespace caf::raft
