#include "caf/raft/remote/shared_connections.hpp"

#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/net/resolver_actor.hpp"
#include "caf/raft/remote/caf_protocol.hpp"
#include "caf/raft/remote/member_link.hpp"
#include "caf/raft/remote/tcp_host.hpp"
#include "caf/raft/remote/transport_plan.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace caf::raft {

namespace {

/// Keeps one connection to each address. It tries our protocol first, each time.
///
/// CAF's middleman makes one connection after the other, and a machine that is
/// gone blocks it for minutes. So only addresses that accept connections are used.
class shared_connections_state {
public:
  using handle
    = receiver_of<dial_remote, name_resolved, remote_found, remote_lost, stop>;
  static constexpr const char* name = "raft.shared_connections";

  shared_connections_state(scheduled_actor* self, transport_plan plan)
    : self_(self),
      plan_(std::move(plan)),
      resolver_(spawn_resolver(
        self->system(), std::bind_front(&find_open_address, patience_ms))) {
    // nop
  }

  void on(const dial_remote& msg) {
    auto& x = all_[msg.address];
    if (x.last.link || now(self_) < x.next_attempt)
      return answer(msg.reply_to, x.last);
    x.waiting.push_back(msg.reply_to);
    if (x.waiting.size() == 1)
      post(self_, resolver_,
           resolve_name{msg.address, std::nullopt, actor_cast<handle>(self_)});
  }

  void on(const name_resolved& msg) {
    if (!resolver_)
      return;
    if (!msg.problem.empty())
      return finish({msg.name, {}, msg.problem});
    auto& x = all_[msg.name];
    x.numeric = msg.addresses.addresses().front();
    if (!plan_.uses_own_protocol)
      return connect_with_caf(msg.name);
    auto socket = begin_connect(x.numeric);
    if (!socket)
      return finish({msg.name, {}, socket.error().text});
    // The certificates of `over_tls` need no host names.
    x.own_link = spawn_for_socket<member_link>(
      self_->system(), std::move(*socket),
      {.order = {msg.name, actor_cast<handle>(self_)},
       .tls = plan_.tls,
       .checks_host = !plan_.middleman,
       .token = plan_.token});
  }

  void on(const remote_found& msg) {
    if (!msg.speaks_caf || !plan_.middleman || !resolver_)
      return finish(msg);
    if (!std::exchange(has_warned_, true))
      plan_.say.warning("the member at " + msg.address
                        + " speaks only CAF's protocol, so this client "
                          "uses it. When all members run 0.4.0, turn it off "
                          "with remote_client_options");
    connect_with_caf(msg.address);
  }

  void on(const remote_lost& msg) {
    all_.erase(msg.address);
  }

  /// The actor system waits for this actor. So it must not end before the middleman
  /// has connected, but need not wait for a lookup or a handshake.
  void on(stop) {
    for (auto& [address, x] : all_)
      post(self_, x.own_link, stop{});
    limit_wait_for_peers(self_->system());
    post(self_, std::exchange(resolver_, nullptr), stop{});
    if (connecting_ > 0)
      after_earlier_requests(self_, plan_.middleman, [this] { self_->quit(); });
    else
      self_->quit();
  }

private:
  /// How long a machine may take to accept a connection.
  static constexpr int patience_ms = 1000;

  /// For this long, a failure also answers those who ask later.
  static constexpr timespan pause = std::chrono::milliseconds(300);

  struct connection {
    remote_found last;
    /// Of the newest attempt.
    std::string numeric;
    receiver_of<stop> own_link;
    time_point next_attempt = time_point::min();
    /// Not empty during an attempt.
    std::vector<remote_listener> waiting;
  };

  void connect_with_caf(const std::string& address) {
    auto parts = split_address(all_[address].numeric);
    if (!parts)
      return finish({address, {}, parts.error().text});
    ++connecting_;
    find_published(
      self_, plan_.middleman, parts->host,
      static_cast<uint16_t>(std::stoul(parts->port)),
      [this, address](const actor& port, const std::string& reason) {
        --connecting_;
        finish({address, port, reason, errc::none, /* speaks_caf */ true});
      });
  }

  void finish(const remote_found& result) {
    auto& x = all_[result.address];
    x.last = result;
    x.next_attempt = now(self_) + pause;
    if (result.link)
      result.link->attach_functor(
        [to = actor_cast<handle>(self_), address = result.address] {
          post_from_outside(to, remote_lost{address});
        });
    for (auto& client : std::exchange(x.waiting, {}))
      answer(client, result);
  }

  void answer(const remote_listener& client, remote_found x) {
    if (x.link && x.speaks_caf)
      x.link = spawn_caf_link(actor_cast<actor>(client), x.link);
    post(self_, client, std::move(x));
  }

  scheduled_actor* self_;
  transport_plan plan_;
  bool has_warned_ = false;
  /// None once this actor stops.
  resolver_actor resolver_;
  std::map<std::string, connection> all_;
  size_t connecting_ = 0;
};

/// All dialers of a transport share this, so the actor stops with the last client.
struct connections_owner {
  ~connections_owner() {
    post_from_outside(connections, stop{});
  }

  shared_connections_state::handle connections;
};

/// Clients share connections only if they have the same token and certificate.
result_of<std::shared_ptr<connections_owner>>
connections_of(actor_system& sys, const remote_transport& by) {
  using key = std::tuple<const void*, const void*, std::vector<std::string>>;
  static std::mutex mutex;
  static std::map<key, std::weak_ptr<connections_owner>> all;
  auto middleman = by(sys);
  std::vector<std::string> options;
  if (auto* x = by.target<remote_client_options>())
    options = {x->token, x->tls.certificate, x->tls.key, x->tls.authority,
               x->tls.revoked};
  std::lock_guard guard{mutex};
  std::erase_if(all, [](auto& x) { return x.second.expired(); });
  auto& known
    = all[{&sys, actor_cast<actor_control_block*>(middleman), options}];
  auto result = known.lock();
  if (result)
    return result;
  auto plan = plan_for_client(by, middleman);
  if (!plan)
    return plan.error();
  known = result = std::make_shared<connections_owner>();
  result->connections
    = spawn_at<shared_connections_state>(sys, placement::io_thread, *plan);
  return result;
}

} // namespace

remote_dialer shared_dialer(actor_system& sys, const remote_transport& by) {
  if (!sys.has_middleman())
    throw_failure({errc::invalid_argument,
                   "a remote_group needs CAF's middleman: call "
                   "caf::raft::configure, or use sim_remote in a simulation"});
  return
    [&sys, by, owner = connections_of(sys, by)](const dial_remote& x) mutable {
      // A file may have been missing.
      if (!owner)
        owner = connections_of(sys, by);
      if (owner)
        return post_from_outside((*owner)->connections, x);
      auto& why = owner.error();
      post_from_outside(
        x.reply_to,
        remote_found{x.address, {}, "cannot be used: " + why.text, why.code});
    };
}

} // namespace caf::raft
