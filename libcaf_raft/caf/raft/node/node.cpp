#include "caf/raft/node.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/compat/scheduler.hpp"
#include "caf/raft/core/cluster_bootstrap.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/net/certificate_watch.hpp"
#include "caf/raft/net/countdown.hpp"
#include "caf/raft/net/repeated_task.hpp"
#include "caf/raft/net/tcp_transport.hpp"
#include "caf/raft/node/node_runtime.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/storage/type_files.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <caf/send.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <random>
#include <set>
#include <utility>

namespace caf::raft {

// -- the node -----------------------------------------------------------------

namespace {

uint64_t draw_seed() {
  std::random_device device;
  return (uint64_t{device()} << 32) ^ device();
}

/// Normalizes the addresses and checks the settings as far as possible without
/// the disk.
result_of<done> tidy(node_settings& cfg) {
  auto bad = [](std::string text) {
    return failure{errc::invalid_argument, std::move(text)};
  };
  for (auto& x : cfg.members) {
    auto address = parse_address(x);
    if (!address)
      return address.error();
    x = *address;
  }
  // Later members list all addresses that were ever used.
  auto is_initial = !cfg.join && cfg.id.value <= max_members;
  auto longest = is_initial ? max_members : max_member_id;
  if (cfg.members.size() > longest)
    return bad(fmt::format("the list of members has {} entries. At most {} are "
                           "supported",
                           cfg.members.size(), longest));
  if (cfg.id.value == 0 || cfg.id.value > cfg.members.size())
    return bad(fmt::format("id {} is not in the list of members. The id is the "
                           "position in that list: 1 to {}",
                           cfg.id.value, cfg.members.size()));
  // A joining member may reuse the address of a member that was removed.
  auto& own = cfg.members[cfg.id.value - 1];
  std::set<std::string> seen;
  for (auto& x : cfg.members)
    if (!seen.insert(x).second && !(cfg.join && x == own))
      return bad(fmt::format("the list of members contains {} twice", x));
  if (!cfg.listen.empty()) {
    auto address = parse_address(cfg.listen);
    if (!address)
      return address.error();
    cfg.listen = *address;
  }
  cfg.bootstrap_wait = std::clamp(cfg.bootstrap_wait, timespan{}, longest_wait);
  if (cfg.data_dir.empty())
    return bad("the data directory is not set");
  // The working directory may change before a file is opened.
  std::error_code code;
  cfg.data_dir = std::filesystem::absolute(cfg.data_dir, code).string();
  if (code)
    return bad("cannot find the working directory: " + code.message());
  if (cfg.journal_bytes != 0 && cfg.journal_bytes < 256 << 10)
    return bad(fmt::format("a journal of {} bytes is too small. Expected at "
                           "least 256 KiB, or 0 for none",
                           cfg.journal_bytes));
  auto& files = cfg.tls.files;
  if (cfg.tls.peers != tls_mode::off
      && (files.certificate.empty() || files.key.empty()
          || files.authority.empty()))
    return bad("TLS between members needs a certificate, its key, and the "
               "authority that issues the certificates of all members");
  return done{};
}

/// Reads the certificate of this member.
/// @returns Null if there is none.
result_of<std::shared_ptr<tls_context>>
open_certificate(const node_settings& cfg, const logger& log) {
  using result = std::shared_ptr<tls_context>;
  auto& files = cfg.tls.files;
  if (files.certificate.empty())
    return result{};
  auto is_used = cfg.tls.peers != tls_mode::off;
  auto found = tls_context::open(files, is_used ? tls_purpose::members
                                                : tls_purpose::clients);
  if (!found || !is_used)
    return found;
  auto problem_of = [id = cfg.id, address = cfg.members[cfg.id.value - 1]](
                      const certificate_names& names) {
    return identity_problem(names, id, address);
  };
  auto problem = problem_of((*found)->names());
  if (problem.empty()) {
    (*found)->check_next(
      [problem_of](const tls_texts&, const certificate_names& names) {
        return problem_of(names);
      });
    return found;
  }
  auto text = fmt::format("other members would refuse {}: {}",
                          files.certificate, problem);
  if (cfg.tls.peers == tls_mode::required)
    return failure{errc::invalid_argument, text};
  log.warning(text);
  return found;
}

void warn_of_wildcards(const node_settings& cfg, const logger& log) {
  if (cfg.members.size() < 2)
    return;
  for (auto& x : cfg.members)
    if (is_wildcard(x))
      log.warning(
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

storage::store_settings disk_of(const node_settings& cfg,
                                incarnation_t incarnation) {
  storage::store_settings result;
  result.directory = cfg.data_dir;
  result.id = cfg.id;
  result.incarnation = incarnation;
  result.codec = {&wire::encode_configuration, &wire::decode_configuration};
  result.map_size = cfg.map_bytes;
  result.reserve_bytes = cfg.reserve_bytes;
  result.journal_bytes = cfg.journal_bytes;
  result.max_groups = cfg.max_groups;
  return result;
}

/// Keeps the application from waiting on this thread until the end of a scope.
struct node_thread_scope {
  ~node_thread_scope() {
    detail::is_node_thread = before;
  }

  bool before = std::exchange(detail::is_node_thread, true);
};

logger logger_of(const node_settings& cfg) {
  log_line_sink sink = [log = cfg.log,
                        log_lines = cfg.log_lines](const log_line& x) {
    node_thread_scope scope;
    if (log_lines)
      log_lines(x);
    else if (log)
      log(x.level, x.text);
  };
  return {std::move(sink), {}};
}

node_runtime_settings runtime_settings_of(const node_settings& cfg,
                                          uint64_t seed) {
  node_runtime_settings result;
  result.initial_members = cfg.members;
  result.address = cfg.members[cfg.id.value - 1];
  result.join = cfg.join;
  result.bootstrap_wait = cfg.bootstrap_wait;
  result.is_listening = false;
  result.expected_cluster = cfg.cluster;
  result.list_problem = [list = cfg.members,
                         otherwise = wildcard_problem(result.address)](
                          const configuration& members) {
    auto problem = core::list_problem(list, members);
    return problem.empty() ? otherwise : problem;
  };
  result.seed = seed;
  result.where = {placement::io_thread, placement::detached,
                  placement::detached, placement::detached,
                  placement::detached};
  result.log = logger_of(cfg);
  result.removed = cfg.on_removed;
  auto has_log = cfg.log || cfg.log_lines;
  result.fatal = [log = result.log, has_log,
                  die = cfg.on_fatal](const failure& error) {
    auto text = "this member must stop: " + error.text;
    log.error(text);
    if (!has_log)
      detail::write_last_words("caf_raft: " + text);
    if (die)
      die(error);
    else
      std::_Exit(EXIT_FAILURE);
  };
  return result;
}

/// Wraps a store so that `closed` counts down when its last user releases it.
std::shared_ptr<storage::log_store>
watch_closing(std::unique_ptr<storage::log_store> store,
              const std::shared_ptr<countdown>& closed) {
  closed->expect(1);
  return {store.release(), [closed](storage::log_store* x) {
            delete x;
            closed->report();
          }};
}

/// Counts down with each `stopped` message.
class stop_watch {
public:
  using handle = stop_listener;
  static constexpr const char* name = "raft.stop_watch";

  stop_watch(scheduled_actor*, std::shared_ptr<countdown> ended)
    : ended_(std::move(ended)) {
    // nop
  }

  handle::behavior_type make_behavior() {
    return {
      [this](stopped) { ended_->report(); },
    };
  }

private:
  std::shared_ptr<countdown> ended_;
};

} // namespace

struct node::impl {
  actor_system& sys;
  std::string address;
  std::string data_dir;
  logger log;
  std::shared_ptr<tcp_transport> net;
  std::unique_ptr<node_runtime> parts;
  std::map<group_id, server_actor> groups;
  /// The typed handles of state machines that have a thread of their own.
  std::map<group_id, std::shared_ptr<detail::handle_id>> handles;
  /// Groups that the data directory contains, or will contain.
  std::set<group_id> stored_groups;
  unsigned max_groups = 0;
  size_t reserve_bytes = 0;
  /// Reads the certificate again when it changes.
  std::unique_ptr<repeated_task> certificate_task;
  /// Counts down when all state machines are destroyed, and when the data
  /// directory is closed: another node may open it
  /// then.
  std::shared_ptr<countdown> closed = std::make_shared<countdown>();
  bool stopped = false;

  explicit impl(actor_system& system) : sys(system) {
    // nop
  }

  /// Keeps the certificate up to date, and reports it in the status.
  void watch(const std::shared_ptr<tls_context>& certificate,
             node_runtime_settings& cfg);

  /// Says that commands that a group accepts may never fit on the disk. This is
  /// no error: its commands may all be smaller.
  void warn_of_large_commands(const settings& cfg, group_id group) const;

  bool stop(timespan limit);
};

namespace {

wall_time wall_clock_now() {
  return wall_time{std::chrono::system_clock::now()};
}

} // namespace

void node::impl::watch(const std::shared_ptr<tls_context>& certificate,
                       node_runtime_settings& cfg) {
  cfg.certificate = [certificate] {
    return status_of(certificate->period(), wall_clock_now());
  };
  auto watch = std::make_shared<certificate_watch>(certificate, cfg.log);
  certificate_task = std::make_unique<repeated_task>(
    file_check_interval, [watch] { watch->check(wall_clock_now()); });
}

void node::impl::warn_of_large_commands(const settings& cfg,
                                        group_id group) const {
  auto fits = storage::space_for_records(reserve_bytes);
  if (cfg.max_command_bytes > fits)
    log.warning(fmt::format(
      "group {} accepts commands of up to {} bytes "
      "(settings::max_command_bytes), but in the disk space that is reserved "
      "(node_settings::reserve_bytes) only {} certainly fit. Larger commands "
      "may be refused with no_space for ever",
      group.value, cfg.max_command_bytes, fits));
}

void configure(actor_system_config& cfg) {
  init_global_meta_objects();
  configure_system(cfg);
  detail::use_patient_clock(cfg);
}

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
  if (auto ok = tidy(cfg); !ok)
    return ok.error();
  auto log = logger_of(cfg);
  auto certificate = open_certificate(cfg, log);
  if (!certificate)
    return certificate.error();
  std::mt19937_64 rng{cfg.seed != 0 ? cfg.seed : draw_seed()};
  auto incarnation = incarnation_t{rng() | 1};
  auto store = storage::open_log_store(disk_of(cfg, incarnation));
  if (!store)
    return store.error();
  auto& identity = (*store)->owner();
  if (cfg.cluster && identity.cluster && cfg.cluster != identity.cluster)
    return failure{errc::wrong_cluster,
                   fmt::format("the data directory {} belongs to cluster {}, "
                               "not to {}. Correct the cluster id, or, if "
                               "that data is not needed, empty the directory",
                               cfg.data_dir, to_string(identity.cluster),
                               to_string(cfg.cluster))};
  auto snapshots = storage::open_snapshot_files(
    cfg.data_dir, disk_of(cfg, incarnation).codec);
  if (!snapshots)
    return snapshots.error();
  auto result = std::make_unique<impl>(sys);
  auto stored = (*store)->groups();
  result->stored_groups.insert(stored.begin(), stored.end());
  result->data_dir = cfg.data_dir;
  result->max_groups = cfg.max_groups;
  result->reserve_bytes = cfg.reserve_bytes;
  auto runtime = runtime_settings_of(cfg, rng());
  warn_of_wildcards(cfg, runtime.log);
  auto address = cfg.listen.empty() ? runtime.address : cfg.listen;
  result->log = runtime.log;
  if (*certificate)
    result->watch(*certificate, runtime);
  result->net = std::make_shared<tcp_transport>(
    sys, tcp_limits{},
    tcp_names{!cfg.listen.empty(), cfg.members.size() == 1, runtime.log},
    std::make_shared<tls_policy>(tls_policy{cfg.tls.peers, *certificate}));
  result->parts = std::make_unique<node_runtime>(
    sys, watch_closing(std::move(*store), result->closed),
    std::move(*snapshots), result->net, std::move(runtime));
  // It must not wait for a group of another actor system, either.
  sys.middleman().backend().post([] { detail::is_node_thread = true; });
  auto listening = result->net->listen(address, result->parts->node());
  if (!listening) {
    result->stop(std::chrono::seconds(1));
    return listening.error();
  }
  result->address = *listening;
  return std::unique_ptr<node>{new node(std::move(result))};
}

node::node(std::unique_ptr<impl> ptr) : impl_(std::move(ptr)) {
  // nop
}

node::~node() {
  auto& sys = impl_->sys;
  auto end = [self = impl_.release()] {
    std::unique_ptr<impl>(self)->stop(std::chrono::seconds(5));
  };
  if (detail::may_wait(sys, "~node", detail::all_groups))
    end();
  else
    sys.spawn<detached>(end); // The actor system waits for it.
}

result_of<group_actor> node::spawn_group(const machine_factory& make,
                                         settings cfg, group_id group) {
  if (auto ok = detail::may_wait(impl_->sys, "spawn_group"); !ok)
    return ok.error();
  if (auto ok = validate(cfg); !ok)
    return ok.error();
  cfg.election_timeout = std::min(cfg.election_timeout, longest_wait);
  if (cfg.election_jitter)
    cfg.election_jitter = std::min(*cfg.election_jitter, longest_wait);
  if (impl_->stopped)
    return failure{errc::rejected, "the node is stopped"};
  if (!group)
    return failure{errc::invalid_argument, "group id 0 is invalid"};
  if (impl_->groups.count(group) > 0)
    return failure{errc::invalid_argument,
                   fmt::format("group {} is already running on this node, or "
                               "has left it. Restart the node to run it again",
                               group.value)};
  auto& stored = impl_->stored_groups;
  if (stored.size() >= impl_->max_groups && !stored.contains(group))
    return failure{errc::rejected,
                   fmt::format("cannot add group {}: the data directory "
                               "contains {} groups, and "
                               "node_settings::max_groups is {}",
                               group.value, stored.size(), impl_->max_groups)};
  impl_->warn_of_large_commands(cfg, group);
  group_settings setup;
  setup.group = group;
  setup.cfg = std::move(cfg);
  setup.machine = make();
  if (auto ok = storage::keep_types(impl_->data_dir, group, setup.types(),
                                    stored.contains(group));
      !ok)
    return ok.error();
  if (!setup.machine->quick())
    setup.on_machine_thread =
      [handle = impl_->handles[group] = std::make_shared<detail::handle_id>()] {
        detail::note_machine_thread(handle);
      };
  impl_->closed->expect_another();
  setup.machine_use
    = {nullptr, [closed = impl_->closed](std::nullptr_t) { closed->report(); }};
  auto result = impl_->parts->add_group(std::move(setup));
  impl_->groups.emplace(group, result);
  stored.insert(group);
  return group_actor{result};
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

void node::note_handle(group_id group, actor_id handle) {
  if (auto i = impl_->handles.find(group); i != impl_->handles.end())
    *i->second = handle;
}

void node::warn_of_growing_log(group_id group) const {
  impl_->log.warning(fmt::format(
    "the state machine of group {} has no snapshots, so its log grows without "
    "limit. List its state in a friend `fields`, or set `static constexpr bool "
    "snapshots = false` if this is intended",
    group.value));
}

logger node::warn_of_changing_queries(group_id group) const {
  auto result = impl_->log.of_group(group);
  result.warning(fmt::format(
    "a query of the state machine of group {} is not const. If it changes the "
    "state, as operator[] of a map does, the members can differ. Declare it as "
    "`query(const T&) const`",
    group.value));
  return result;
}

bool node::impl::stop(timespan limit) {
  limit = std::clamp(limit, timespan{}, longest_wait);
  if (stopped)
    return closed->wait_until(std::chrono::steady_clock::now() + limit);
  stopped = true;
  auto deadline = std::chrono::steady_clock::now() + limit;
  // Groups transfer their leadership and answer clients while the connections
  // still work. A group that this member was removed from has ended already and
  // sends no `stopped`, so count the ends of the actors instead.
  auto groups_ended = std::make_shared<countdown>();
  groups_ended->expect(groups.size());
  auto sink = spawn_at<stop_watch>(sys, placement::io_thread,
                                   std::make_shared<countdown>());
  for (auto& [id, x] : groups) {
    x->attach_functor([groups_ended] { groups_ended->report(); });
    post_from_outside(x, stop_group{limit * 3 / 4, sink});
  }
  auto in_order = groups_ended->wait_until(deadline);
  anon_send_exit(sink, exit_reason::user_shutdown);
  auto ended = std::make_shared<countdown>();
  ended->expect(1);
  auto me = spawn_at<stop_watch>(sys, placement::io_thread, ended);
  parts->stop(me);
  in_order = ended->wait_until(deadline) && in_order;
  anon_send_exit(me, exit_reason::user_shutdown);
  groups.clear();
  parts.reset();
  return closed->wait_until(deadline) && in_order;
}

} // namespace caf::raft
