#include "caf/raft/testing/sim_remote.hpp"

#include "caf/raft/remote/group_router.hpp"
#include "caf/raft/remote/member_link.hpp"
#include "caf/raft/remote/port_connection.hpp"
#include "caf/raft/remote/remote_client.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <utility>

namespace caf::raft::testing {

namespace {

constexpr group_id remote_group_id{1};

/// The port at which all members publish the group.
constexpr auto published_port = ":4020";

std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

class outcome_receiver {
public:
  using handle = client_actor;
  static constexpr const char* name = "sim.remote_receiver";

  outcome_receiver(scheduled_actor*, std::function<void(const outcome&)> f)
    : receive_(std::move(f)) {
    // nop
  }

  void on(const outcome& x) {
    receive_(x);
  }

private:
  std::function<void(const outcome&)> receive_;
};

/// Hosts one end of a connection, as `tcp_host` does.
template <class Connection>
class remote_socket : byte_stream {
public:
  using handle = typename Connection::template handle_with<std::string>;
  static constexpr const char* name = Connection::name;

  /// @param send Gets the bytes for the other end; an empty text closes the connection.
  remote_socket(scheduled_actor* self,
                std::function<void(std::string_view)> send,
                const typename Connection::setup& env)
    : send_(std::move(send)),
      connection_(self, *this, env) {
    connection_.begin();
  }

  template <class T>
  void take(T& msg) {
    if constexpr (std::is_same_v<T, std::string>)
      connection_.receive(as_bytes(msg));
    else
      connection_.on(msg);
  }

private:
  void out(const wire::frame_ptr& frame) override {
    send_(as_text(frame->view()));
  }

  void out_sealed(bytes_view sealed, const wire::frame_ptr&) override {
    send_(as_text(sealed));
  }

  size_t outstanding() const override {
    return 0;
  }

  void close() override {
    send_({});
  }

  std::function<void(std::string_view)> send_;
  Connection connection_;
};

} // namespace

sim_remote::sim_remote(uint64_t seed) : rng_(seed) {
  // nop
}

sim_remote::~sim_remote() {
  // The cluster is gone.
  sim_ = nullptr;
  connections_.clear();
  client_ = nullptr;
  receiver_ = nullptr;
  sys_ = nullptr;
}

// -- the members --------------------------------------------------------------

application_start sim_remote::publisher() {
  return [this](server_id member, group_id group, const group_actor& handle) {
    if (group != remote_group_id)
      return std::shared_ptr<void>{};
    auto router = spawn_group_router(handle.home_system());
    post_from_outside(router, group_published{group_id{}, handle});
    routers_[member] = actor_cast<actor>(router);
    return std::shared_ptr<void>{this, [this, member](void*) {
                                   member_ended(member);
                                 }};
  };
}

void sim_remote::member_ended(server_id member) {
  routers_.erase(member);
  if (silent_.count(member) == 0)
    return break_connections(member);
  // The client does not hear of it.
  for (auto& [unused, x] : connections_)
    if (x.member == member)
      x.at_member.host = nullptr;
}

std::optional<server_id>
sim_remote::member_at(const std::string& address) const {
  for (auto& [id, unused] : routers_)
    if (host_of(sim_->present_address(id)) == host_of(address))
      return id;
  return std::nullopt;
}

// -- the client ---------------------------------------------------------------

void sim_remote::start(sim_cluster& sim, const std::vector<server_id>& members,
                       timespan interval) {
  sim_ = &sim;
  interval_ = interval;
  sys_ = std::make_unique<sim_system>(sim.now());
  std::vector<std::string> addresses;
  addresses.reserve(members.size());
  for (auto id : members)
    addresses.push_back(host_of(sim.address(id)) + published_port);
  auto on_dial = [this](const dial_remote& msg) { dial(msg); };
  std::function<void(const outcome&)> on_outcome = [this](const outcome& x) {
    // Requests may end with the process.
    auto found = open_.extract(x.id);
    if (sim_ != nullptr && !found.empty())
      found.mapped()(x);
  };
  auto& sys = sys_->system();
  receiver_ = spawn_at<outcome_receiver>(sys, placement::scheduled,
                                         std::move(on_outcome));
  client_ = spawn_remote_client(sys, placement::scheduled, on_dial,
                                std::move(addresses));
  tick();
}

void sim_remote::submit(request_kind kind, bytes payload, timespan time_left,
                        outcome_handler f, const read_as::mode& mode) {
  auto& rules = sim_->rules();
  if (kind == request_kind::command)
    rules.on_submitted(remote_group_id, payload);
  open_[++last_request_] = [&rules, kind, payload,
                            f = std::move(f)](const outcome& x) {
    if (kind == request_kind::command && x.code == errc::none)
      rules.on_done(remote_group_id, x.entry);
    else if (kind == request_kind::command && x.code != errc::outcome_unknown)
      rules.on_not_done(remote_group_id, payload);
    f(x);
  };
  post_from_outside(client_,
                    raft::submit{last_request_, kind, std::move(payload),
                                 time_left, receiver_, mode});
}

/// Lets the process of the client run until it waits.
void sim_remote::run() {
  sys_->advance_to(sim_->now());
  while (sys_->step(rng_))
    ; // nop
  while (sys_->next_timer() && *sys_->next_timer() <= sys_->now()) {
    sys_->fire_next_timer();
    while (sys_->step(rng_))
      ; // nop
  }
}

void sim_remote::tick() {
  run();
  sim_->at(sim_->now() + interval_, [this] { tick(); });
}

// -- connections --------------------------------------------------------------

timespan sim_remote::latency() {
  return std::chrono::microseconds(100 + rng_() % 900);
}

void sim_remote::dial(const dial_remote& msg) {
  if (sim_ == nullptr)
    return;
  sim_->at(sim_->now() + latency(), [this, msg] {
    auto member = member_at(msg.address);
    if (!member || silent_.count(*member) > 0) {
      post_from_outside(msg.reply_to,
                        remote_found{msg.address, {}, "no member is there"});
      return;
    }
    auto number = ++last_connection_;
    auto& x = connections_[number];
    x.member = *member;
    auto towards = [&](end_of_connection end) {
      return std::bind_front(&sim_remote::send, this, number, end);
    };
    auto router = actor_cast<group_router_actor>(routers_.at(*member));
    x.at_member.host = spawn_at<remote_socket<port_connection>>(
      router.home_system(), placement::scheduled,
      towards(&connection::at_client), port_connection::setup{router});
    x.at_client.host = spawn_at<remote_socket<member_link>>(
      sys_->system(), placement::scheduled, towards(&connection::at_member),
      member_link::setup{msg});
  });
}

void sim_remote::send(uint64_t number, end_of_connection to,
                      std::string_view text) {
  auto i = connections_.find(number);
  auto client_closes = text.empty() && to == &connection::at_member;
  if (sim_ == nullptr || i == connections_.end()
      || (silent_.count(i->second.member) > 0 && !client_closes))
    return;
  auto& due = (i->second.*to).due;
  do {
    // Some frames arrive in pieces, between which the connection may break.
    auto is_cut = text.size() > 1 && rng_() % 8 == 0;
    std::string piece{
      text.substr(0, is_cut ? 1 + rng_() % text.size() : text.size())};
    text.remove_prefix(piece.size());
    due = std::max(due + timespan{1}, sim_->now() + latency());
    sim_->at(due, [this, number, to, piece] {
      auto x = connections_.find(number);
      if (x != connections_.end() && piece.empty())
        close(number);
      else if (x != connections_.end())
        post_from_outside((x->second.*to).host, piece);
    });
  } while (!text.empty());
}

void sim_remote::close(uint64_t number) {
  auto found = connections_.extract(number);
  for (auto* end : {&found.mapped().at_client, &found.mapped().at_member})
    anon_send_exit(end->host, exit_reason::remote_link_unreachable);
}

void sim_remote::break_connections(server_id member) {
  std::vector<uint64_t> numbers;
  for (auto& [number, x] : connections_)
    if (x.member == member)
      numbers.push_back(number);
  for (auto number : numbers)
    close(number);
}

void sim_remote::silence(server_id member) {
  silent_.insert(member);
}

void sim_remote::end_silence() {
  for (auto id : std::exchange(silent_, {}))
    break_connections(id);
}

} // namespace caf::raft::testing
