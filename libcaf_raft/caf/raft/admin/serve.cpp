#include "caf/raft/admin.hpp"

#include "caf/raft/admin/application_routes.hpp"
#include "caf/raft/admin/health.hpp"
#include "caf/raft/admin/request_router.hpp"
#include "caf/raft/data/loopback.hpp"
#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/credentials.hpp"
#include "caf/raft/http/http_server.hpp"
#include "caf/raft/http/tls_stream.hpp"
#include "caf/raft/support/headroom.hpp"
#include "caf/raft/support/repeated_task.hpp"
#include "caf/raft/support/tls_context.hpp"

#include <fmt/format.h>

#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

namespace caf::raft::admin {

namespace {

/// An open port, or a token that could not be withdrawn, must not go unnoticed.
logger log_of(const node& x) {
  if (x.config().log || x.config().log_lines)
    return x.log();
  log_line_sink to_stderr = [](const log_line& line) {
    if (line.level == log_level::warning || line.level == log_level::error)
      fmt::print(stderr, "caf_raft: {}\n", on_one_line(line.text));
  };
  return {to_stderr, {}};
}

result_of<tcp_listener> listen_as(const server_settings& cfg) {
  auto is_ipv6 = cfg.host.find(':') != cfg.host.npos
                 && !cfg.host.starts_with('[');
  auto address = is_ipv6 ? fmt::format("[{}]:{}", cfg.host, cfg.port)
                         : fmt::format("{}:{}", cfg.host, cfg.port);
  auto refuse = [&](const failure& x) {
    return failure{x.code,
                   fmt::format("cannot serve HTTP on {}: {}", address, x.text)};
  };
  auto found = look_up_address(address);
  if (!found)
    return refuse(found.error());
  auto result = tcp_listener::bind(with_both_families(*found));
  if (!result)
    return refuse(result.error());
  if (auto ok = result->listen(SOMAXCONN); !ok)
    return refuse(ok.error());
  return result;
}

/// Operators and monitoring need little, and the memory and the files of the process
/// belong to the application.
http_settings modest_settings() {
  http_settings result;
  result.max_on_io_thread = 0;
  result.max_held_bytes = result.max_pending_bytes = 32 << 20;
  result.max_all_waiting_bytes = 8 << 20;
  return result;
}

class running_server {
public:
  explicit running_server(server_settings cfg) : cfg_(std::move(cfg)) {
    // nop
  }

  ~running_server() {
    if (!http_)
      return;
    constexpr auto limit = std::chrono::milliseconds(500);
    http_->finish();
    if (!http_->await_end(limit)) {
      http_->finish();
      http_->await_end(limit);
    }
    http_.reset();
    audit_->write_counts();
  }

  result_of<done> start(node& of) {
    if (cfg_.max_connections == 0)
      return failure{errc::invalid_argument,
                     "max_connections must be at least 1"};
    if (auto ok = check_headroom(/* descriptors */ 16, /* threads */ 8); !ok)
      return ok;
    auto say = log_of(of);
    auto groups = of.groups();
    auto files = open_client_files(cfg_.tls, cfg_.tokens, say);
    if (!files)
      return files.error();
    cfg_.reporters.push_back(reporter_of(*files));
    auto routes = routes_of(cfg_, groups, say);
    if (!routes)
      return routes.error();
    of.report_certificate({files->certificate});
    auto listener = listen_as(cfg_);
    if (!listener)
      return listener.error();
    address_ = listener->addresses().front();
    if (!files->tokens && cfg_.tls.authority.empty()
        && !std::ranges::all_of(listener->addresses(), is_loopback))
      say.warning(fmt::format(
        "everyone who can connect to {} may read the log and change the "
        "members. Set server_settings::tokens",
        address_));
    audit_ = std::make_shared<audit_log>(
      [say](const audit_line& x) { say.info(text_of(x)); });
    auto http = modest_settings();
    http.max_connections = cfg_.max_connections;
    http.routes = std::move(*routes);
    http.routes.tokens = files->tokens;
    http.routes.origins.hosts = known_hosts(cfg_.host, of.config().members);
    http.routes.origins.is_encrypted = files->certificate != nullptr;
    http.open_stream = make_stream_opener(
      files->certificate ? tls_mode::required : tls_mode::off,
      files->certificate);
    http.audit = audit_;
    if (!cfg_.json.empty())
      router_.emplace(of.system(), cfg_.json);
    auto find = [this, groups](group_id id) {
      if (!id && router_)
        return router_->target();
      auto found = groups->find(id);
      return found ? group_target{found->member} : group_target{};
    };
    http_.emplace(of.system(), group_finder{find}, http, listener->release());
    refusal_counts_.emplace(audit_log::interval,
                            [this] { audit_->write_counts(); });
    if (files->certificate || files->tokens)
      file_checks_.emplace(file_check_interval,
                           [say, x = *files] { x.refresh(say); });
    return done{};
  }

  const std::string& address() const {
    return address_;
  }

  void announce_shutdown() {
    http_->announce_shutdown();
  }

private:
  /// The routes refer to it.
  server_settings cfg_;
  std::string address_;
  std::shared_ptr<audit_log> audit_;
  std::optional<request_router> router_;
  std::optional<http_server> http_;
  std::optional<repeated_task> refusal_counts_;
  std::optional<repeated_task> file_checks_;
};

/// The end of a server needs the I/O thread, on which callbacks of the application run.
class server_owner final : public server {
public:
  server_owner(actor_system& sys, std::shared_ptr<running_server> x)
    : sys_(sys),
      server_(std::move(x)) {
    // nop
  }

  ~server_owner() override {
    // The actor system waits for that thread.
    if (!detail::may_wait(sys_, "~server", detail::all_groups))
      sys_.spawn<detached>([x = std::make_shared<decltype(server_)>(
                              std::move(server_))] { x->reset(); });
  }

  const std::string& address() const override {
    return server_->address();
  }

  void announce_shutdown() override {
    server_->announce_shutdown();
  }

private:
  actor_system& sys_;
  std::shared_ptr<running_server> server_;
};

} // namespace

result_of<std::unique_ptr<server>> serve(node& of, server_settings cfg) {
  auto result = std::make_shared<running_server>(std::move(cfg));
  if (auto ok = result->start(of); !ok)
    return ok.error();
  return std::unique_ptr<server>{
    std::make_unique<server_owner>(of.system(), std::move(result))};
}

} // namespace caf::raft::admin
