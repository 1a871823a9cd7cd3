#include "kvnode/serve/serve.hpp"

#include "kvnode/api/etcd/etcd_metrics.hpp"
#include "kvnode/api/etcd/probes.hpp"
#include "kvnode/api/http/route_table.hpp"
#include "kvnode/group_reply.hpp"
#include "kvnode/jobs/store_jobs.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/options/client_files.hpp"
#include "kvnode/options/exposure.hpp"
#include "kvnode/process/etcd_directory.hpp"
#include "kvnode/process/host_lookup.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/process/origin_note.hpp"
#include "kvnode/process/rebuild.hpp"
#include "kvnode/process/service_manager.hpp"
#include "kvnode/process/shutdown_delay.hpp"
#include "kvnode/process/signals.hpp"
#include "kvnode/serve/capacity_guard.hpp"
#include "kvnode/serve/client_ports.hpp"
#include "kvnode/serve/job_list.hpp"
#include "kvnode/serve/part_settings.hpp"
#include "kvnode/serve/store_setup.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/actor.hpp>
#include <caf/raft/http/http_server.hpp>
#include <caf/raft/node.hpp>
#include <caf/raft/support/repeated_task.hpp>
#include <caf/raft/support/tcp_socket.hpp>
#include <caf/raft/support/tls_context.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

/// The least that is left of `stop_limit` after a long `--shutdown-delay`.
constexpr auto least_stop_limit = 7s;
constexpr auto node_stop_limit = 7s;
constexpr auto http_stop_limit = 500ms;

/// @param passed The time since the signal.
raft::timespan time_for_stop(raft::timespan passed) {
  return std::max<raft::timespan>(stop_limit - passed, least_stop_limit);
}

/// Whether this machine's own name resolves to a loopback address, as Debian's
/// installer sets it up: then other machines cannot connect.
bool is_hidden_by_name(const std::string& host, const std::string& address) {
  return address.starts_with("127.") && !host.starts_with("127.")
         && host != "localhost";
}

/// Logs the tokens that the member starts without.
void report_left_out(const options& opts, const client_files& files,
                     log_output& lines) {
  if (!files.tokens)
    return;
  for (auto& x : files.tokens->left_out())
    lines.say({raft::log_level::error, {}, opts.tokens + ", " + x});
}

void stop(raft::node& node, http_server& http, const std::vector<job>& jobs,
          raft::timespan limit) {
  // Stop accepting requests. Those that have arrived must reach the group
  // before it stops, since it answers what it has.
  http.finish();
  http.await_taken(http_stop_limit);
  for (auto& x : jobs)
    if (x.finish) {
      http.await_end(http_stop_limit);
      x.finish(http_stop_limit);
      limit -= 2 * http_stop_limit;
    }
  if (!node.stop(
        std::min<raft::timespan>(node_stop_limit, limit - 3 * http_stop_limit)))
    complain("the member did not shut down cleanly");
  // Send the remaining answers.
  if (http.await_end(http_stop_limit))
    return;
  http.finish();
  http.await_end(http_stop_limit);
}

/// Asks the member for its status. It answers as soon as it has read and
/// checked its log. If that is damaged, the process exits meanwhile.
std::future<raft::status_report> status_of(const raft::group_actor& group) {
  return ask_group<raft::status_report>(group, raft::get_status{});
}

/// Waits until the process has to stop. Meanwhile tells the service manager's
/// watchdog that the I/O thread answers and that the log makes progress.
/// @returns The signal.
int serve(const service_manager& manager, const raft::group_actor& group,
          const sigset_t& signals, bool on_terminal) {
  auto limit = manager.watchdog();
  if (!limit)
    return await_end(signals, on_terminal);
  auto interval = std::chrono::ceil<std::chrono::milliseconds>(*limit / 4);
  auto asked = status_of(group);
  for (;;) {
    if (auto signal = await_end(signals, on_terminal, interval))
      return signal;
    if (asked.wait_for(0s) != std::future_status::ready)
      continue;
    if (log_makes_progress(asked.get().value, *limit / 2))
      manager.notify("WATCHDOG=1");
    asked = status_of(group);
  }
}

/// Transfers leadership if this member leads. Does not wait for the outcome: if
/// it fails, the shutdown tries again.
void hand_over(const raft::group_actor& group) {
  auto asked = status_of(group);
  if (asked.wait_for(http_stop_limit) == std::future_status::ready
      && asked.get().value.role == raft::role_name::leader)
    raft::post_from_outside(group, raft::transfer_leadership{});
}

/// Returns the names of what a member needs for itself alone.
std::vector<std::string> resources_of(const options& opts) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  auto directory = fs::absolute(opts.node.data_dir, ignored);
  std::vector result{fs::weakly_canonical(directory, ignored).string()};
  if (opts.http_port != 0)
    result.push_back(fmt::format("{}:{}", opts.http_host, opts.http_port));
  return result;
}

/// Keeps the service manager waiting until the result is destroyed. Reading the
/// log may take minutes; all other steps of the start have its usual time limit.
std::unique_ptr<raft::repeated_task>
ask_for_time(const service_manager& manager) {
  auto ask = [&manager] {
    manager.notify("EXTEND_TIMEOUT_USEC=30000000\nSTATUS=reading the log");
  };
  ask();
  return std::make_unique<raft::repeated_task>(5s, ask);
}

/// Waits until `--host` has an address; empty if a signal came first.
auto await_http_host(const client_port& at, const service_manager& manager,
                     const shutdown_delay::signal_waiter& await_signal) {
  auto find = [host = at.host, port = at.port] {
    return find_host(host, port);
  };
  auto report = [&](auto& reason) {
    auto text = fmt::format("--host: {}. Retrying", reason);
    complain(text);
    manager.notify("STATUS=" + on_one_line(text));
  };
  return await_host({find, await_signal, report});
}

void report_predecessor() {
  tell(STDERR_FILENO, raft::log_level::info,
       "waiting for the end of the kvnode that has this data directory or HTTP "
       "address");
}

/// Serves on while clients turn to other members.
void delay_shutdown(const options& opts, const raft::group_actor& group,
                    http_server& http, log_output& lines,
                    shutdown_delay& delay) {
  http.announce_shutdown();
  lines.say({raft::log_level::info,
             {},
             fmt::format("shutting down in {} ms, or at the next signal",
                         opts.shutdown_delay.count())});
  hand_over(group);
  delay.wait(opts.shutdown_delay);
}

/// Warns if fewer or more clients can connect than the operator may expect.
void warn_of_reach(log_output& lines, options opts, const client_port& at,
                   const std::vector<std::string>& addresses) {
  opts.http_host = at.host;
  opts.client_tls = at.tls;
  auto warn = [&](const std::string& text) {
    lines.say({raft::log_level::warning, {}, text});
  };
  if (is_hidden_by_name(opts.http_host, addresses.front()))
    warn(fmt::format("HTTP is reachable from this machine only: {} resolves "
                     "to {} here. Use --host 0.0.0.0 to serve all machines",
                     opts.http_host, addresses.front()));
  if (auto text = exposure_warning(opts, addresses); !text.empty())
    warn(text);
}

void warn_of_ciphers(log_output& lines, const options& opts) {
  auto unused = opts.ciphers;
  // Those of TLS 1.3 name no exchange of keys, and are always on.
  std::erase_if(unused, [](auto& x) {
    return raft::admin::is_good_cipher(x) || x.find("_WITH_") == x.npos;
  });
  if (!unused.empty())
    lines.say({raft::log_level::warning,
               {},
               fmt::format("these cipher suites are too weak to be offered: {}",
                           fmt::join(unused, ", "))});
}

/// Sets what this process does when the member logs, is removed or fails.
void handle_events(raft::node_settings& node, log_output& lines) {
  // A removed member shuts down cleanly, and at once: it cannot serve.
  node.on_removed = [&lines, path = node.data_dir](raft::group_id) {
    lines.say({raft::log_level::warning,
               {},
               fmt::format("a removed member cannot serve again. For a new "
                           "member here, remove the whole data directory {}, "
                           "and add that member to the cluster",
                           path)});
    kill(getpid(), SIGINT);
  };
  // A start that fails may have dropped or corrected data, which no later one can report.
  node.log_lines = [&lines](const raft::log_line& x) {
    lines.say(x, raft::log_level::warning);
  };
  node.on_fatal = &end_after_failure;
}

std::string describe_member(const options& opts, const std::string& for_clients,
                            const std::string& for_peers) {
  auto scheme = opts.client_tls == raft::tls_mode::off ? "http" : "https";
  return fmt::format(
    "member {} serves HTTP on {}://{}, peers on {}, data in {}",
    opts.node.id.value, scheme, for_clients, for_peers, opts.node.data_dir);
}

/// Tells people and systemd that the member serves. It does not wait for a
/// leader: the first start of a cluster may take longer than systemd waits for
/// a service, and must not depend on the order in which machines are started.
void announce_start(const std::string& news, const service_manager& manager,
                    log_output& lines) {
  tell(STDOUT_FILENO, raft::log_level::info, news);
  lines.begin();
  manager.notify("READY=1\nSTATUS=" + on_one_line(news));
}

/// The parts of the process that exist before the member starts.
struct process_parts {
  options& opts;
  const sigset_t& signals;
  stop_timer& timer;
  bool on_terminal;
  shutdown_delay::signal_waiter await_signal;
  log_output& lines;
  const service_manager& manager;
  const client_files& files;
  shutdown_delay& delay;
  client_ports& ports;
};

/// Runs the HTTP server and the jobs until a signal comes, and then stops the member.
/// @param jobs Those that run already.
int serve_clients(const process_parts& process, raft::node& node,
                  const member_parts& member, http_settings& http_cfg,
                  std::vector<job>& jobs) {
  auto& opts = process.opts;
  auto& lines = process.lines;
  auto& group = member.group;
  auto& sys = group.home_system();
  // Connections wait in the backlog until they are accepted.
  auto sockets = process.ports.listen();
  if (!sockets)
    return complain(sockets.error().text);
  start_jobs(job_start::when_log_is_read, member, jobs);
  operations reports;
  for (auto& x : jobs)
    reports.reporters.push_back(x.reports);
  etcd::add_etcd_metrics(reports, member.facts);
  member.facts->reporters = reports.reporters;
  add_routes(http_cfg.routes, member.facts, reports, opts.ckite);
  etcd::add_probes(http_cfg.routes, member.facts);
  add_monitoring_routes(http_cfg.routes, opts);
  http_server http{sys, group_target{group}, http_cfg, *sockets};
  announce_start(describe_member(opts, process.ports.main_address(),
                                 node.address()),
                 process.manager, lines);
  log_origin_note(opts.node.data_dir, lines);
  process.timer.end_of_start();
  auto signal = serve(process.manager, group, process.signals,
                      process.on_terminal);
  // The other signals come from people, who do not want to wait. Further signals change
  // nothing: a terminal and a Procfile runner may both send one.
  auto delay = signal == SIGTERM ? opts.shutdown_delay : 0ms;
  process.timer.exit_after(delay + time_for_stop(delay));
  forbid_restart(signal);
  process.delay.begin();
  auto since = std::chrono::steady_clock::now();
  process.manager.notify("STOPPING=1");
  for (auto& x : jobs)
    x.wind_down();
  if (delay > 0ms)
    delay_shutdown(opts, group, http, lines, process.delay);
  else
    lines.say({raft::log_level::info, {}, "shutting down"});
  auto& folder = *member.content->folder();
  await_removed_files(folder, [&](auto limit) {
    process.timer.exit_after(limit + stop_limit);
    process.manager.notify(
      fmt::format("EXTEND_TIMEOUT_USEC={}",
                  std::chrono::microseconds{limit + 15s}.count()));
  });
  auto limit = time_for_stop(std::chrono::steady_clock::now() - since);
  process.timer.exit_after(limit);
  stop(node, http, jobs, limit);
  http_cfg.audit->write_counts();
  // A checkpoint may have ended during the stop.
  folder.check_names();
  return folder.would_lose_values()
           ? complain("the next start will miss a file of values")
           : EXIT_SUCCESS;
}

/// Starts the node and the store, and waits until the log is read.
int run_member(const process_parts& process) {
  auto& opts = process.opts;
  disk_threads threads;
  auto content = make_content(opts, threads.runner());
  auto facts = make_facts(opts, process.files, content,
                          process.ports.main_address());
  auto http_cfg = make_http_settings(opts, facts);
  http_cfg.open_stream = process.ports.make_opener(opts, process.files);
  auto refusal_counts = connect_log(http_cfg, *facts, opts, process.lines);
  capacity_guard capacity{opts, http_cfg, content, opts.node.log_lines};
  facts->capacity = capacity.watch();
  auto service = make_service_settings(content, http_cfg);
  service.watches.counts = facts->watches;
  service.watches.per_member = capacity.max_watches();
  add_store_service(http_cfg, service);
  caf::actor_system_config cfg;
  raft::configure(cfg);
  if (opts.no_polling)
    cfg.set("raft.poll-time", raft::timespan{});
  caf::actor_system sys{cfg};
  auto patience = ask_for_time(process.manager);
  if (auto ok = prepare_values(opts, *content); !ok)
    return complain(ok.error().text);
  auto node_cfg = opts.node;
  offer_restored_state(node_cfg);
  auto node = raft::node::start(sys, std::move(node_cfg));
  if (!node)
    return complain(node.error().text);
  refuse_unsettled_restore(opts.node.data_dir);
  mark_as_migrated(opts);
  (*node)->report_certificate({process.files.certificate});
  auto group = (*node)->spawn_group(
    store_factory(opts, content, service.answers), opts.group);
  if (!group)
    return complain(group.error().text);
  member_parts member{opts, process.files, *group, content, facts};
  std::vector<job> jobs;
  start_jobs(job_start::with_group, member, jobs);
  status_of(*group).wait();
  patience.reset();
  return serve_clients(process, **node, member, http_cfg, jobs);
}

} // namespace

int serve_member(options opts, const environment& variables,
                 const sigset_t& signals, stop_timer& timer) {
  refuse_directory_of_etcd(opts.node.data_dir);
  raft::init_global_meta_objects<caf::id_block::kvnode_jobs>();
  log_output lines{opts.level};
  service_manager manager{variables, getpid()};
  handle_events(opts.node, lines);
  auto on_terminal = has_terminal();
  auto files = open_client_files(opts);
  if (!files)
    return complain(files.error().text);
  report_left_out(opts, *files, lines);
  warn_of_ciphers(lines, opts);
  auto await_signal = [&](std::chrono::milliseconds limit) {
    return await_end(signals, on_terminal, limit) != 0;
  };
  shutdown_delay delay{resources_of(opts), await_signal};
  if (!delay.await_predecessors(stop_limit, &report_predecessor))
    return EXIT_SUCCESS;
  client_ports ports;
  for (const auto& x : opts.ports) {
    auto host = await_http_host(x, manager, await_signal);
    if (!host)
      return EXIT_SUCCESS;
    auto bound = *host ? ports.bind(x, **host) : *host;
    if (!bound)
      return complain(bound.error().text);
    if (!x.only_monitors)
      warn_of_reach(lines, opts, x, *bound);
  }
  return run_member({.opts = opts,
                     .signals = signals,
                     .timer = timer,
                     .on_terminal = on_terminal,
                     .await_signal = await_signal,
                     .lines = lines,
                     .manager = manager,
                     .files = *files,
                     .delay = delay,
                     .ports = ports});
}

} // namespace kvnode
