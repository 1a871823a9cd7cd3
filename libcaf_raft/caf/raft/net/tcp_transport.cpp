#include "caf/raft/net/tcp_transport.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/cluster/listening.hpp"
#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/net/tcp_connection_actor.hpp"
#include "caf/raft/wire/codec.hpp"

#include <caf/io/abstract_broker.hpp>
#include <caf/io/system_messages.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/socket.h>

#include <algorithm>
#include <future>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

namespace {

constexpr int peer_backlog = 128;

/// How long the start of a node waits for a lookup of its own name.
constexpr timespan own_name_patience = std::chrono::seconds(1);

/// How long to wait before another attempt when the address is unknown or in
/// use.
constexpr timespan listen_retry_interval = std::chrono::seconds(1);

using acceptor_actor
  = receiver_of<listen_at, stop_accepting, node_is_elsewhere, name_resolved,
                wake, io::new_connection_msg, io::acceptor_closed_msg, stop>;

/// Owns the listening sockets, and spawns a broker for each connection.
///
/// If the host name of this machine has no address yet, waits for one. If the
/// name resolves to a loopback address but members run on other machines,
/// listens on all interfaces (cluster/listening.hpp).
class acceptor_state {
public:
  using handle = acceptor_actor;
  static constexpr const char* name = "raft.acceptor";

  acceptor_state(scheduled_actor* self, tcp_settings cfg,
                 resolver_actor resolver)
    : self_(self),
      cfg_(std::move(cfg)),
      resolver_(std::move(resolver)) {
    CAF_RAFT_ASSERT(broker_ != nullptr);
  }

  void on(const listen_at& msg) {
    on(stop_accepting{});
    wanted_ = msg;
    auto all = parse_listen_addresses(msg.address);
    if (!all)
      return on_failure(all.error());
    wanted_.address = all->front();
    further_.assign(all->begin() + 1, all->end());
    auto parts = split_address(wanted_.address);
    if (!parts)
      return on_failure(parts.error());
    own_ = {parts->host, parts->port, {}, cfg_.is_listen_address};
    find_address();
  }

  void on(const stop_accepting& msg) {
    close();
    if (msg.then)
      self_->system().middleman().backend().post(msg.then);
    wanted_ = {};
    own_ = {};
  }

  void on(node_is_elsewhere) {
    if (!std::exchange(nodes_elsewhere_, true) && !doormen_.empty()
        && is_name_on_loopback(own_))
      open();
  }

  void on(const name_resolved& msg) {
    if (!wanted_.owner || msg.name != wanted_.address || !doormen_.empty())
      return;
    own_.found = msg.addresses.addresses();
    if (!own_.found.empty())
      return open();
    if (wanted_.answer)
      cfg_.say.warning(fmt::format(
        "other members cannot connect yet: {}. Trying again", msg.problem));
    answer(wanted_.address);
    check_again_later();
  }

  void on(wake msg) {
    if (msg.generation != timer_)
      return;
    if (doormen_.empty())
      find_address();
    else
      say_where();
  }

  void on(const io::new_connection_msg& msg) {
    std::erase_if(slots_, [](auto& x) { return x.expired(); });
    if (slots_.size() >= cfg_.max_incoming && !make_way())
      return turn_away(msg.handle);
    slots_.push_back(spawn_incoming(self_->system(), cfg_,
                                    broker_->take(msg.handle), wanted_.owner));
  }

  void on(const io::acceptor_closed_msg&) {
    close();
    check_again_later();
  }

  void on(stop) {
    self_->quit();
  }

private:
  // -- listening --------------------------------------------------------------

  void find_address() {
    if (auto number = numeric_address(wanted_.address); !number.empty()) {
      own_.found = {number};
      return open();
    }
    post(self_, resolver_,
         resolve_name{wanted_.address, own_name_patience,
                      actor_cast<name_receiver>(self_)});
  }

  void open() {
    close();
    auto addresses = where_to_listen(own_, nodes_elsewhere_);
    // Of the addresses of a name, one is enough. Each further address must work, too.
    if (!further_.empty())
      if (auto trial = tcp_listener::bind(addresses); !trial)
        return on_failure(trial.error());
    std::vector<std::string> needed;
    for (const auto& x : further_)
      addresses.push_back(needed.emplace_back(numeric_address(x)));
    auto sockets = tcp_listener::bind(with_both_families(addresses), needed);
    if (!sockets)
      return on_failure(sockets.error());
    if (auto ok = sockets->listen(peer_backlog); !ok)
      return on_failure(ok.error());
    own_.port = sockets->port();
    listening_at_ = sockets->addresses();
    for (auto x : sockets->release())
      doormen_.push_back(broker_->add_doorman(x));
    post(self_, wanted_.owner, listening{});
    answer(wanted_.address.substr(0, wanted_.address.rfind(':') + 1)
           + own_.port);
    // A loopback address is enough if all members run on this machine. We know
    // that after we have connected to them.
    if (is_name_on_loopback(own_) && !nodes_elsewhere_)
      check_again_later();
    else
      say_where();
  }

  /// Closes the sockets, and cancels the timer.
  void close() {
    for (auto x : std::exchange(doormen_, {}))
      broker_->close(x);
    ++timer_;
  }

  /// At startup the error is returned, since the operator must correct the
  /// settings. Later it may be temporary, so try again.
  void on_failure(const failure& error) {
    auto text = fmt::format("cannot listen at {}: {}", wanted_.address,
                            error.text);
    if (wanted_.answer) {
      answer(failure{errc::invalid_argument, text});
      return on(stop_accepting{});
    }
    cfg_.say.error(text + ". Trying again");
    check_again_later();
  }

  void answer(const result_of<std::string>& address) {
    if (auto f = std::exchange(wanted_.answer, nullptr))
      when_sockets_are_watched(self_->system(), [f, address] { f(address); });
  }

  void check_again_later() {
    wake_at(self_, now(self_) + listen_retry_interval, wake{++timer_});
  }

  void say_where() const {
    auto text = fmt::format("listening for other members at {}",
                            fmt::join(listening_at_, " and "));
    if (!is_name_on_loopback(own_))
      return cfg_.say.info(text);
    text += fmt::format(". {} resolves to a loopback address on this machine, ",
                        own_.host);
    if (nodes_elsewhere_)
      text += fmt::format("which other machines cannot reach: {}",
                          fmt::join(own_.found, ", "));
    else
      text
        += "so other machines cannot connect (--listen sets another address)";
    cfg_.say.info(text);
  }

  // -- too many connections ---------------------------------------------------

  /// Ends the oldest connection that was not admitted. Members are admitted
  /// within moments, so unknown nodes that open many silent connections cannot
  /// keep members out.
  bool make_way() {
    for (auto i = slots_.begin(); i != slots_.end(); ++i) {
      if (auto slot = i->lock(); slot && !slot->is_admitted) {
        post(self_, slot->connection, give_way{});
        slots_.erase(i);
        return true;
      }
    }
    return false;
  }

  void turn_away(io::connection_handle connection) {
    auto answer = wire::encode(
      node_message{refusal{refusal_reason::busy, "too many connections"}});
    auto fd = static_cast<int>(connection.id());
    auto text = answer->view();
    // The kernel always accepts this few bytes, so one call is enough.
    static_cast<void>(::send(fd, text.data(), text.size(), MSG_NOSIGNAL));
    ::shutdown(fd, SHUT_RDWR);
    broker_->close(connection);
  }

  scheduled_actor* self_;
  io::abstract_broker* broker_ = dynamic_cast<io::abstract_broker*>(self_);
  tcp_settings cfg_;
  resolver_actor resolver_;
  /// Some node runs, or may run, on another machine.
  bool nodes_elsewhere_ = cfg_.is_alone;
  /// Has no owner while no connections are accepted.
  listen_at wanted_;
  own_address own_;
  /// The addresses after the first one, which is in `wanted_`.
  std::vector<std::string> further_;
  std::vector<io::accept_handle> doormen_;
  /// Numeric addresses, for people.
  std::vector<std::string> listening_at_;
  uint64_t timer_ = 0;
  /// Oldest first; some may have ended.
  std::vector<std::weak_ptr<connection_slot>> slots_;
};

class tcp_transport : public transport {
public:
  tcp_transport(actor_system& sys, const tcp_settings& cfg)
    : sys_(sys),
      cfg_(cfg),
      resolver_(spawn_resolver(sys, cfg.look_up)),
      acceptor_(
        spawn_at<acceptor_state>(sys, placement::io_thread, cfg, resolver_)) {
    // nop
  }

  ~tcp_transport() override {
    post_from_outside(acceptor_, stop{});
    post_from_outside(resolver_, stop{});
  }

  outgoing_connection_actor connect(const std::string& address, const hello& me,
                                    peer_actor owner) override {
    return spawn_outgoing(sys_, {cfg_, address, resolver_, acceptor_}, me,
                          std::move(owner));
  }

  result_of<std::string> listen(const std::string& address,
                                node_actor owner) override {
    auto done = std::make_shared<std::promise<result_of<std::string>>>();
    auto result = done->get_future();
    post_from_outside(acceptor_,
                      listen_at{std::move(owner), address,
                                [done](auto& x) { done->set_value(x); }});
    return result.get();
  }

  void stop_listening() override {
    post_from_outside(acceptor_, stop_accepting{cfg_.on_closed});
  }

private:
  actor_system& sys_;
  tcp_settings cfg_;
  resolver_actor resolver_;
  acceptor_actor acceptor_;
};

} // namespace

std::shared_ptr<transport> make_tcp_transport(actor_system& sys,
                                              const tcp_settings& cfg) {
  return std::make_shared<tcp_transport>(sys, cfg);
}

} // namespace caf::raft
