#include "caf/raft/assert.hpp"
#include "caf/raft/catalog.hpp"
#include "caf/raft/cluster/cluster_bootstrap.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/detail/thrown_by.hpp"
#include "caf/raft/net/tcp_transport.hpp"
#include "caf/raft/node/node_impl.hpp"
#include "caf/raft/node/repair.hpp"
#include "caf/raft/offline/stored_codec.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/member_note.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/support/headroom.hpp"
#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/wire/founding_codec.hpp"

#include <fmt/format.h>

#include <atomic>
#include <cstdlib>
#include <random>

// From the settings to a running node.

namespace caf::raft {

namespace {

/// With a smaller reserve, the disk would always count as full. Zero reserves nothing.
size_t reserve_of(const node_settings& cfg) {
  constexpr size_t least = 8 << 20;
  return cfg.reserve_bytes == 0 ? 0 : std::max(cfg.reserve_bytes, least);
}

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
  // A certificate that names an id cannot be checked against a guess.
  if (auto named = (*found)->present().names.members;
      cfg.on_other_id && cfg.join && !named.empty()) {
    (*found)->check_next(
      [named, address = cfg.members[cfg.id.value - 1]](auto&, auto& names) {
        auto problem = names.members == named
                         ? ""
                         : identity_problem(names, named.front(), address);
        return problem.empty()
                 ? problem
                 : problem + ". If this member still waits to join, restart it";
      });
    return found;
  }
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
  // A lone member has no peer that could refuse it.
  if (cfg.tls.peers == tls_mode::required && cfg.members.size() > 1)
    return failure{errc::invalid_argument, text};
  say.warning(text);
  return found;
}

/// A list may have a name where the cluster has a number.
void add_numeric_addresses(std::vector<std::string>& to) {
  for (size_t i = 0, count = to.size(); i < count; ++i)
    if (auto found = look_up_address(to[i]))
      to.insert(to.end(), found->begin(), found->end());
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

logger logger_of(const node_settings& cfg) {
  log_line_sink sink = [plain = cfg.log,
                        with_group = cfg.log_lines](const log_line& x) {
    detail::node_thread_scope scope;
    if (with_group)
      with_group(x);
    else if (plain)
      plain(x.level, x.text);
  };
  return {std::move(sink), {}};
}

uint64_t draw_at_random() {
  std::random_device device;
  return (uint64_t{device()} << 32) ^ device();
}

node_runtime_settings runtime_settings_of(const node_settings& cfg,
                                          const logger& say) {
  node_runtime_settings result;
  take_bootstrap_settings(result.node, cfg);
  result.node.is_listening = false;
  result.node.seed = cfg.seed != 0 ? cfg.seed : draw_at_random();
  result.server.run = draw_at_random();
  result.node.balance_rate = cfg.balance_rate;
  result.node.say = say;
  result.node.place = placement::io_thread;
  result.blocking_place = placement::detached;
  result.group_threads = cfg.group_threads;
  result.machine_threads = cfg.machine_threads;
  result.server.list_problem
    = [list = cfg.members, names = cfg.option_names,
       otherwise = wildcard_problem(result.node.address)](
        const configuration& members) {
        auto problem = list_problem(list, members);
        return with_option_names(problem.empty() ? otherwise : problem, names);
      };
  result.server.removed = [say, then = cfg.on_removed](group_id group) {
    if (auto why = then ? thrown_by([&] { then(group); }) : std::nullopt)
      say.of_group(group).error("on_removed has failed: " + *why);
  };
  result.server.bar_directory = [say,
                                 path = cfg.data_dir](const std::string& why) {
    if (auto ok = storage::guarded([&] { storage::mark_outdated(path, why); });
        !ok)
      say.error(ok.error().text);
  };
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

/// 0.3.0 knows no restored state, and would begin an empty cluster with this log. It refuses
/// a log that has a record of promises, so one without any is there until the cluster forms.
result_of<done> bar_older_release(const node_settings& cfg,
                                  storage::log_store& log) {
  auto& owner = log.owner();
  auto no_promises = wire::encode_founding({});
  if (cfg.restored && !owner.cluster && owner.founding.empty())
    return log.store_founding(no_promises);
  // The process before has ended right after it had stored the cluster.
  if (owner.cluster && owner.founding == no_promises)
    return log.store_founding({});
  return done{};
}

/// Returns the newest configuration that a directory with one group has noted, if any.
members_by_group noted_members(const std::string& data_dir,
                               const storage::log_store& log) {
  auto groups = log.groups();
  auto note = storage::read_member_note(data_dir, stored_codec);
  if (groups.size() != 1 || !note || !note->groups.contains(groups.front())
      || note->owner.incarnation != log.owner().incarnation)
    return {};
  return {{groups.front(), {note->groups.at(groups.front()), {}}}};
}

} // namespace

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
  if (auto ok = check_headroom(/* descriptors */ 24, /* threads */ 12); !ok)
    return ok.error();
  std::unique_ptr<node> result{new node};
  auto say = logger_of(cfg);
  result->impl_.reset(new impl{sys, std::move(cfg), std::move(say)});
  if (auto ok = result->impl_->start(); !ok)
    return ok.error();
  return result;
}

result_of<done> node::impl::start() {
  add_numeric_addresses(cfg.other_members);
  auto certificate = open_certificate(cfg, say);
  if (!certificate)
    return certificate.error();
  auto repairs = offline::repair_directory(cfg, say);
  if (!repairs)
    return repairs.error();
  // The cluster exists, so this member must not help to bootstrap another.
  cfg.join = cfg.join || *repairs > 0;
  // The incarnation never comes from the seed: it tells directories apart, and goes into the
  // id of a new cluster.
  storage::store_settings disk{.directory = cfg.data_dir,
                               .id = cfg.id,
                               .incarnation
                               = incarnation_t{draw_at_random() | 1},
                               .codec = stored_codec,
                               .map_size = cfg.map_bytes,
                               .reserve_bytes = reserve_of(cfg),
                               .journal_bytes = cfg.journal_bytes,
                               .max_log_bytes = cfg.max_log_bytes,
                               .takes_unformed = true,
                               .notes_members = true};
  // The log and the snapshots have different threads.
  auto joined = std::make_shared<std::atomic<cluster_id>>();
  disk.on_bootstrap = [joined](cluster_id x) { *joined = x; };
  auto store = storage::open_log_store(disk);
  if (!store)
    return store.error();
  if (auto ok = check_cluster(cfg, (*store)->owner().cluster); !ok)
    return ok;
  auto snapshots = storage::open_snapshot_files(
    cfg.data_dir, disk.codec, cfg.snapshot_map_bytes,
    {(*store)->owner(), [joined] { return joined->load(); }});
  if (!snapshots)
    return snapshots.error();
  if (auto ok = bar_older_release(cfg, **store); !ok)
    return ok;
  auto stored = (*store)->groups();
  stored_groups.insert(stored.begin(), stored.end());
  // A crash may have left only the snapshot of a group that was being dropped.
  for (auto& x : storage::list_snapshots(cfg.data_dir))
    stored_groups.insert(x.first);
  // Until `spawn_catalog`, neither health checks nor backups may overlook its groups.
  running->set_starting(stored_groups.contains(in_catalog::own_group));
  warn_of_wildcards(cfg, say);
  return run(std::move(*store), std::move(*snapshots), *certificate);
}

result_of<done>
node::impl::run(std::shared_ptr<storage::log_store> store,
                std::shared_ptr<storage::snapshot_store> snapshots,
                const std::shared_ptr<tls_context>& certificate) {
  auto runtime = runtime_settings_of(cfg, say);
  address = cfg.listen.empty() ? runtime.node.address : cfg.listen;
  certificates->add(certificate);
  runtime.server.certificate = [all = certificates] {
    return all->most_urgent(std::chrono::system_clock::now());
  };
  auto tls
    = std::make_shared<tls_policy>(tls_policy{cfg.tls.peers, certificate});
  auto net = make_tcp_transport(
    sys, {.is_listen_address = !cfg.listen.empty(),
          .is_alone = cfg.members.size() == 1,
          .say = say,
          .tls = tls,
          .on_closed = [left = closed] { left->report(); }});
  runtime.node.net = net;
  runtime.node.noted = noted_members(cfg.data_dir, *store);
  runtime.node.on_foreign = [to = foreign](const hello& x) { to->add(x); };
  parts.emplace(sys, watch_closing(std::move(store)), std::move(snapshots),
                std::move(runtime));
  watch_files(certificate);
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

void node::impl::watch_files(const std::shared_ptr<tls_context>& certificate) {
  file_task.emplace(
    file_check_interval, [certificate, log = say, disk = parts->actors().disk,
                          snapshotter = parts->actors().snapshotter] {
      if (certificate)
        certificate->watch(log, std::chrono::system_clock::now());
      post_from_outside(disk, check_files{});
      post_from_outside(snapshotter, check_files{});
    });
}

} // namespace caf::raft
