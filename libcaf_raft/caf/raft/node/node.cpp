#include "caf/raft/node.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/cluster/cluster_bootstrap.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/net/countdown.hpp"
#include "caf/raft/net/repeated_task.hpp"
#include "caf/raft/net/tcp_transport.hpp"
#include "caf/raft/net/tls_context.hpp"
#include "caf/raft/node/catalog_actor.hpp"
#include "caf/raft/node/repair.hpp"
#include "caf/raft/node/stored_codec.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/snapshot_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <random>
#include <set>

namespace caf::raft {

namespace {

// -- from the settings to the parts of a node ---------------------------------

/// Reads the certificate of this member.
/// @returns Null if there is none.
result_of<std::shared_ptr<tls_context>>
open_certificate(const node_settings& cfg, const logger& say) {
  auto& files = cfg.tls.files;
  if (files.certificate.empty())
    return std::shared_ptr<tls_context>{};
  auto is_used = cfg.tls.peers != tls_mode::off;
  auto found = tls_context::open(files, is_used ? tls_purpose::members
                                                : tls_purpose::clients);
  if (!found || !is_used)
    return found;
  auto& address = cfg.members[cfg.id.value - 1];
  auto problem = identity_problem((*found)->present().names, cfg.id, address);
  if (problem.empty()) {
    (*found)->check_next([id = cfg.id, address](auto&, auto& names) {
      return identity_problem(names, id, address);
    });
    return found;
  }
  auto text = fmt::format("other members would refuse {}: {}",
                          files.certificate, problem);
  if (cfg.tls.peers == tls_mode::required)
    return failure{errc::invalid_argument, text};
  say.warning(text);
  return found;
}

void warn_of_wildcards(const node_settings& cfg, const logger& say) {
  if (cfg.members.size() < 2)
    return;
  for (auto& x : cfg.members)
    if (is_wildcard(x))
      say.warning(
        fmt::format("{} in the list of members stands for all "
                    "interfaces: members on other machines cannot "
                    "connect to it. Expected the address of a machine",
                    x));
}

/// Says what follows if a member announces a wildcard; empty for other addresses.
std::string wildcard_problem(const std::string& address) {
  if (!is_wildcard(address))
    return {};
  return fmt::format(
    "the list of members (--cluster) has this member at {}, which stands for "
    "all interfaces: no member on another machine can connect to it. Put "
    "the address of this machine there, and the wildcard in --listen",
    address);
}

/// Keeps the application from waiting on this thread until the end of a scope.
struct node_thread_scope {
  ~node_thread_scope() {
    detail::is_node_thread = before;
  }

  bool before = std::exchange(detail::is_node_thread, true);
};

logger logger_of(const node_settings& cfg) {
  log_line_sink sink = [plain = cfg.log,
                        with_group = cfg.log_lines](const log_line& x) {
    node_thread_scope scope;
    if (with_group)
      with_group(x);
    else if (plain)
      plain(x.level, x.text);
  };
  return {std::move(sink), {}};
}

node_runtime_settings runtime_settings_of(const node_settings& cfg,
                                          const logger& say, uint64_t seed) {
  node_runtime_settings result;
  result.node.initial_members = cfg.members;
  result.node.address = cfg.members[cfg.id.value - 1];
  result.node.join = cfg.join;
  result.node.bootstrap_wait = cfg.bootstrap_wait;
  result.node.is_listening = false;
  result.node.expected_cluster = cfg.cluster;
  result.node.seed = seed;
  result.node.balance_rate = cfg.balance_rate;
  result.node.say = say;
  result.node.place = placement::io_thread;
  result.blocking_place = placement::detached;
  result.group_threads = cfg.group_threads;
  result.machine_threads = cfg.machine_threads;
  result.server.list_problem
    = [list = cfg.members, otherwise = wildcard_problem(result.node.address)](
        const configuration& members) {
        auto problem = list_problem(list, members);
        return problem.empty() ? otherwise : problem;
      };
  result.server.removed = cfg.on_removed;
  result.server.fatal = [say, has_log = cfg.log || cfg.log_lines,
                         die = cfg.on_fatal](const failure& error) {
    auto text = "this member must stop: " + error.text;
    say.error(text);
    if (!has_log)
      detail::write_last_words("caf_raft: " + text);
    if (die)
      die(error);
    else
      std::_Exit(EXIT_FAILURE);
  };
  return result;
}

/// Checks that the data directory belongs to the cluster that the settings expect.
result_of<done> check_cluster(const node_settings& cfg, cluster_id stored) {
  if (!cfg.cluster || !stored || cfg.cluster == stored)
    return done{};
  return failure{errc::wrong_cluster,
                 fmt::format("the data directory {} belongs to cluster {}, "
                             "not to {}. Correct the cluster id, or, if "
                             "that data is not needed, empty the directory",
                             cfg.data_dir, to_string(stored),
                             to_string(cfg.cluster))};
}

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

/// Wraps an object so that `closed` counts down when its last user releases it.
template <class T>
std::shared_ptr<T>
watch_closing(std::shared_ptr<T> x, const std::shared_ptr<countdown>& closed) {
  closed->expect_another();
  return {x.get(), [x, closed](T*) mutable {
            x = nullptr;
            closed->report();
          }};
}

} // namespace

// -- the node -----------------------------------------------------------------

struct node::impl {
  /// Passes the members of other clusters from the I/O thread to the application.
  class foreign_members {
  public:
    void add(const hello& x) {
      constexpr size_t limit = 128;
      std::lock_guard guard{mutex_};
      std::erase_if(all_, [&](auto& known) {
        return known.id == x.id && known.cluster == x.cluster;
      });
      if (all_.size() == limit)
        all_.erase(all_.begin());
      all_.push_back({x.id, x.cluster, x.newest_configuration == index_t{}});
    }

    std::vector<foreign_member> take() {
      std::lock_guard guard{mutex_};
      return std::exchange(all_, {});
    }

  private:
    std::mutex mutex_;
    std::vector<foreign_member> all_;
  };

  actor_system& sys;
  node_settings cfg;
  logger say = logger_of(cfg);
  std::string address{};
  /// Guards the members below, which the actor of the catalog uses, too. That
  /// actor holds it while it calls `spawn_group`.
  std::recursive_mutex mutex{};
  /// Whether the `node` is destroyed or stopped.
  bool has_ended = false;
  /// The settings that the catalog adds to its present call of `spawn_group`.
  group_settings from_catalog{};
  std::optional<node_runtime> parts{};
  std::map<group_id, server_actor> groups{};
  /// The typed handles of state machines that have a thread of their own.
  std::map<group_id, std::shared_ptr<detail::handle_id>> handles{};
  /// Groups that the data directory contains, or will contain.
  std::set<group_id> stored_groups{};
  /// For each description of types, the group that was last started with it.
  std::map<std::string, group_id> newest_with_types{};
  /// Reads the certificate again when it changes.
  std::optional<repeated_task> certificate_task{};
  /// Counts down when all state machines are destroyed, and when the ports and
  /// the data directory are closed: another node may open them then.
  std::shared_ptr<countdown> closed = std::make_shared<countdown>();
  std::shared_ptr<foreign_members> foreign
    = std::make_shared<foreign_members>();

  /// Opens the certificate and the directory, and starts the actors.
  result_of<done> start() {
    auto certificate = open_certificate(cfg, say);
    if (!certificate)
      return certificate.error();
    auto repairs = offline::repair_directory(cfg, say);
    if (!repairs)
      return repairs.error();
    // The cluster exists, so this member must not help to bootstrap another.
    cfg.join = cfg.join || *repairs > 0;
    std::random_device device;
    auto drawn = (uint64_t{device()} << 32) ^ device();
    // With a fixed seed, too, each repair needs a new incarnation.
    std::mt19937_64 rng{cfg.seed != 0 ? cfg.seed + (*repairs << 32) : drawn};
    storage::store_settings disk{.directory = cfg.data_dir,
                                 .id = cfg.id,
                                 .incarnation = incarnation_t{rng() | 1},
                                 .codec = stored_codec,
                                 .map_size = cfg.map_bytes,
                                 .reserve_bytes = cfg.reserve_bytes,
                                 .journal_bytes = cfg.journal_bytes,
                                 .max_log_bytes = cfg.max_log_bytes};
    auto store = storage::open_log_store(disk);
    if (!store)
      return store.error();
    if (auto ok = check_cluster(cfg, (*store)->owner().cluster); !ok)
      return ok;
    auto snapshots = storage::open_snapshot_files(cfg.data_dir, disk.codec,
                                                  cfg.snapshot_map_bytes);
    if (!snapshots)
      return snapshots.error();
    auto stored = (*store)->groups();
    stored_groups.insert(stored.begin(), stored.end());
    // A crash may have left only the snapshot of a group that was being dropped.
    for (auto& x : storage::list_snapshots(cfg.data_dir))
      stored_groups.insert(x.first);
    warn_of_wildcards(cfg, say);
    auto runtime = runtime_settings_of(cfg, say, rng());
    address = cfg.listen.empty() ? runtime.node.address : cfg.listen;
    if (*certificate)
      watch(*certificate, runtime.server);
    auto tls
      = std::make_shared<tls_policy>(tls_policy{cfg.tls.peers, *certificate});
    auto net = make_tcp_transport(
      sys, {.is_listen_address = !cfg.listen.empty(),
            .is_alone = cfg.members.size() == 1,
            .say = say,
            .tls = tls,
            .on_closed = [left = closed] { left->report(); }});
    runtime.node.net = net;
    runtime.node.on_foreign = [to = foreign](const hello& x) { to->add(x); };
    parts.emplace(sys,
                  watch_closing<storage::log_store>(std::move(*store), closed),
                  std::move(*snapshots), std::move(runtime));
    // It must not wait for a group of another actor system, either.
    sys.middleman().backend().post([] { detail::is_node_thread = true; });
    auto listening = net->listen(address, parts->actors().node);
    if (!listening) {
      stop(std::chrono::seconds(1));
      return listening.error();
    }
    address = *listening;
    return done{};
  }

  /// Keeps the certificate up to date, and reports it in the status.
  void watch(const std::shared_ptr<tls_context>& certificate,
             server_setup& server) {
    using std::chrono::system_clock;
    server.certificate = [certificate] {
      return certificate->status(system_clock::now());
    };
    certificate_task.emplace(file_check_interval, [certificate, log = say] {
      certificate->watch(log, system_clock::now());
    });
  }

  /// Says that commands that a group accepts may never fit on the disk. This is
  /// no error: its commands may all be smaller.
  void warn_of_large_commands(size_t max_bytes, group_id group) const {
    auto fits = storage::space_for_records(cfg.reserve_bytes);
    if (max_bytes > fits)
      say.warning(fmt::format(
        "group {} accepts commands of up to {} bytes "
        "(settings::max_command_bytes), but in the disk space that is reserved "
        "(node_settings::reserve_bytes) only {} certainly fit. Larger commands "
        "may be refused with no_space for ever",
        group.value, max_bytes, fits));
  }

  bool stop(timespan limit) {
    std::lock_guard guard{mutex};
    has_ended = true;
    certificate_task.reset();
    limit = std::clamp(limit, timespan{}, longest_wait);
    auto deadline = std::chrono::steady_clock::now() + limit;
    // Groups transfer their leadership and answer clients while the connections
    // still work. A group that this member was removed from has ended already
    // and sends no `stopped`, so count the ends of the actors instead.
    auto groups_ended = std::make_shared<countdown>(groups.size());
    for (auto& [id, x] : groups) {
      x->attach_functor([groups_ended] { groups_ended->report(); });
      post_from_outside(x, stop_group{limit * 3 / 4, stop_listener{}});
    }
    auto in_order = groups_ended->wait_until(deadline);
    if (parts) {
      // For the ports. The log keeps the directory open until all writes are
      // durable.
      closed->expect_another();
      parts->stop(stop_listener{});
    }
    groups.clear();
    parts.reset();
    return closed->wait_until(deadline) && in_order;
  }
};

result_of<std::unique_ptr<node>> node::start(actor_system& sys,
                                             node_settings cfg) {
  if (auto ok = detail::may_wait(sys, "node::start"); !ok)
    return ok.error();
  if (!sys.has_middleman())
    return failure{errc::invalid_argument,
                   "the actor system has no middleman: call "
                   "caf::raft::configure on its configuration"};
  if (!detail::is_message_type<raft::submit>())
    return failure{errc::invalid_argument,
                   "CAF does not know the messages of the library: call "
                   "caf::raft::configure before you create an actor system"};
  if (auto ok = detail::tidy(cfg); !ok)
    return ok.error();
  std::unique_ptr<node> result{new node};
  result->impl_.reset(new impl{sys, std::move(cfg)});
  if (auto ok = result->impl_->start(); !ok)
    return ok.error();
  return result;
}

node::~node() {
  auto& sys = impl_->sys;
  std::lock_guard guard{impl_->mutex};
  impl_->has_ended = true;
  auto end = [self = impl_] { self->stop(std::chrono::seconds(5)); };
  if (detail::may_wait(sys, "~node", detail::all_groups))
    end();
  else
    sys.spawn<detached>(end); // The actor system waits for it.
}

result_of<group_actor> node::spawn_group(const machine_factory& make,
                                         settings cfg, group_id group) {
  if (auto ok = detail::may_wait(impl_->sys, "spawn_group"); !ok)
    return ok.error();
  std::lock_guard guard{impl_->mutex};
  auto setup = std::exchange(impl_->from_catalog, {});
  if (auto ok = validate(cfg); !ok)
    return ok.error();
  cfg.election_timeout = std::min(cfg.election_timeout, longest_wait);
  if (cfg.election_jitter)
    cfg.election_jitter = std::min(*cfg.election_jitter, longest_wait);
  if (!impl_->parts)
    return failure{errc::rejected, "the node is stopped"};
  if (!group)
    return failure{errc::invalid_argument, "group id 0 is invalid"};
  if (impl_->groups.count(group) > 0)
    return failure{errc::invalid_argument,
                   fmt::format("group {} is already running on this node, or "
                               "has left it. Restart the node to run it again",
                               group.value)};
  auto& stored = impl_->stored_groups;
  // A catalog would delete other groups that have ids from its range.
  auto first = stored.lower_bound(in_catalog::own_group);
  if (!setup.initial && first != stored.end()
      && std::min(*first, group) == in_catalog::own_group && *first != group)
    return failure{errc::invalid_argument,
                   "beside a catalog, no group may have an id above 10^12"};
  if (stored.size() >= impl_->cfg.max_groups && !stored.contains(group))
    return failure{errc::rejected,
                   fmt::format("cannot add group {}: the data directory "
                               "contains {} groups, and "
                               "node_settings::max_groups is {}",
                               group.value, stored.size(),
                               impl_->cfg.max_groups)};
  impl_->warn_of_large_commands(cfg.max_command_bytes, group);
  setup.group = group;
  setup.cfg = std::move(cfg);
  setup.machine = make();
  if (auto ok = check_versions(setup); !ok)
    return ok.error();
  auto types = setup.types();
  auto like = std::exchange(impl_->newest_with_types[types], group);
  if (auto ok = storage::keep_types(impl_->cfg.data_dir, group, types,
                                    stored.contains(group), like);
      !ok)
    return ok.error();
  if (!setup.machine->quick())
    setup.on_machine_thread =
      [handle = impl_->handles[group] = std::make_shared<detail::handle_id>()] {
        detail::note_machine_thread(handle);
      };
  setup.machine_use = watch_closing(setup.machine_use, impl_->closed);
  auto result = impl_->parts->add_group(std::move(setup));
  impl_->groups.emplace(group, result);
  stored.insert(group);
  return group_actor{result};
}

result_of<actor> node::start_catalog(const in_catalog::options& cfg,
                                     const detail::group_starter& start) {
  if (cfg.members == 0)
    return failure{errc::invalid_argument, "a group needs at least one member"};
  if (!cfg.groups.skip_entries.empty())
    return failure{errc::invalid_argument,
                   "skip_entries would skip these entries in every group"};
  if (auto ok = validate(cfg.groups); !ok)
    return ok.error();
  auto own = spawn_group<in_catalog::table>(cfg.catalog, in_catalog::own_group);
  if (!own)
    return own.error();
  in_catalog::host host{cfg, impl_->parts->actors(), impl_->stored_groups};
  // A crash may have come between the removal of a log and that of its snapshot.
  for (auto& [group, x] : storage::list_snapshots(impl_->cfg.data_dir))
    host.stored.insert(group);
  host.start = [self = impl_,
                start](auto group,
                       group_settings setup) -> result_of<in_catalog::started> {
    std::lock_guard guard{self->mutex};
    if (self->has_ended)
      return failure{errc::rejected, "the node is stopped"};
    self->from_catalog = std::move(setup);
    auto result = start(group);
    self->from_catalog = {};
    if (result)
      return in_catalog::started{self->groups.at(group.id), *result};
    self->say.of_group(group.id).error(result.error().text);
    return result.error();
  };
  host.forget = [self = impl_, on_drop = cfg.on_drop](group_id group) {
    std::lock_guard guard{self->mutex};
    if (on_drop && !self->has_ended)
      on_drop(group);
    self->groups.erase(group);
    self->handles.erase(group);
    self->stored_groups.erase(group);
  };
  return in_catalog::spawn_catalog_actor(impl_->sys, placement::detached, *own,
                                         host);
}

bool node::drain(bool on, timespan limit) {
  if (!impl_->parts)
    return true;
  auto done = std::make_shared<countdown>(1);
  post_from_outside(impl_->parts->actors().node,
                    drain_node{on, [done] { done->report(); }});
  return on && detail::may_wait(impl_->sys, "node::drain", detail::all_groups)
         && done->wait_for(std::min(limit, longest_wait));
}

bool node::stop(timespan limit) {
  auto ok = detail::may_wait(impl_->sys, "node::stop", detail::all_groups);
  // Not to the log, whose function may be the caller.
  if (!ok)
    detail::write_last_words("caf_raft: " + ok.error().text);
  return ok && impl_->stop(limit);
}

const std::string& node::address() const {
  return impl_->address;
}

std::vector<foreign_member> node::take_foreign_members() {
  return impl_->foreign->take();
}

result_of<done> node::spawn_with_front(const machine_factory& make,
                                       settings& cfg, group_id group,
                                       const machine_facts& facts,
                                       actor& front) {
  if (!facts.has_known_messages)
    return failure{errc::invalid_argument,
                   "CAF does not know all messages of the state machine: use "
                   "CAF_RAFT_REGISTER, or call caf::init_global_meta_objects "
                   "for their type ids before you create an actor system"};
  if (facts.uses_time && !cfg.wall_clock)
    cfg.wall_clock = [] { return std::chrono::system_clock::now(); };
  auto make_guarded = [&] {
    auto result = make();
    if (facts.guard_queries != nullptr)
      facts.guard_queries(
        *result,
        warn(group,
             "a query of the state machine of group {} is not const. If it "
             "changes the state, as operator[] of a map does, the members "
             "can differ. Declare it as `query(const T&) const`"));
    return result;
  };
  detail::session_options options{.request_timeout = cfg.request_timeout};
  auto member = spawn_group(machine_factory{make_guarded}, std::move(cfg),
                            group);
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

} // namespace caf::raft
