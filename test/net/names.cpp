#include "fixtures/net_sockets.hpp"
#include "fixtures/net_support.hpp"

#include <doctest/doctest.h>

#include <sys/socket.h>

#include <filesystem>
#include <iterator>
#include <map>
#include <string>
#include <variant>
#include <vector>

// How nodes find each other by name. The test plays the name server.

using namespace caf::raft;
using namespace net;

namespace {

using list = std::vector<std::string>;

/// Lookups get all the time that they need.
const tcp_settings patient{.handshake = patience, .lookup = patience};

/// A connection does not wait for a name server that is silent.
const tcp_settings no_wait_for_names{.handshake = patience,
                                     .lookup = std::chrono::milliseconds(20)};

/// A look-up of an unknown host blocks until the host is `set`, or until
/// `answer_late`.
class name_server {
public:
  ~name_server() {
    // Ends the look-ups that still block.
    std::lock_guard guard{state_->mutex};
    state_->is_over = true;
    state_->changed.notify_all();
  }

  /// @param addresses With or without a port; without one the port of the
  /// look-up is used. Empty: the host has no address.
  void set(const std::string& host, const list& addresses) {
    std::lock_guard guard{state_->mutex};
    state_->hosts[host] = addresses;
    state_->changed.notify_all();
  }

  /// Look-ups of this host block from now on.
  void forget(const std::string& host) {
    std::lock_guard guard{state_->mutex};
    state_->hosts.erase(host);
  }

  /// Waits for the first look-up. Answers all so far, but no later ones.
  void answer_late(const list& addresses) {
    std::unique_lock guard{state_->mutex};
    state_->changed.wait_for(guard, patience,
                             [&] { return state_->asked > 0; });
    state_->late_answer = addresses;
    state_->late_until = state_->asked;
    state_->changed.notify_all();
  }

  lookup_function look_up() const {
    return [state = state_](const std::string& name) -> result_of<list> {
      auto parts = split_address(name);
      std::unique_lock guard{state->mutex};
      auto number = ++state->asked;
      state->changed.notify_all();
      state->changed.wait(guard, [&] {
        return state->is_over || number <= state->late_until
               || state->hosts.count(parts->host) > 0;
      });
      auto known = state->hosts.find(parts->host);
      auto result = known != state->hosts.end() ? known->second
                                                : state->late_answer;
      if (result.empty())
        return failure{errc::invalid_argument, "no address for " + parts->host};
      for (auto& x : result)
        if (x.find(':') == x.npos)
          x += ":" + parts->port;
      return result;
    };
  }

private:
  struct shared_state {
    std::mutex mutex;
    std::condition_variable changed;
    std::map<std::string, list> hosts;
    uint64_t asked = 0;
    list late_answer;
    uint64_t late_until = 0;
    bool is_over = false;
  };

  std::shared_ptr<shared_state> state_ = std::make_shared<shared_state>();
};

/// The name server, and the lines for people.
struct surroundings {
  tcp_settings settings_of(const std::string& name, tcp_settings cfg) const {
    cfg.say = logger{[to = lines](log_level, std::string_view line) {
                       to->push(std::string{line});
                     },
                     name + ": "};
    cfg.look_up = names.look_up();
    return cfg;
  }

  name_server names;
  std::shared_ptr<event_queue<std::string>> lines
    = std::make_shared<event_queue<std::string>>();
};

/// The server admits all connections.
struct fixture : surroundings, two_transports {
  explicit fixture(const tcp_settings& connecting = patient)
    : two_transports(settings_of("server", tcp_settings{}),
                     settings_of("client", connecting), welcome_of_2()) {
    // nop
  }

  ~fixture() {
    for (auto& x : connections)
      post_from_outside(x, stop{});
  }

  void connect(const std::string& to) {
    connections.push_back(client->connect(to, hello_of_1(), owner));
  }

  /// Connects, with as many attempts as needed.
  void connect_in_the_end(const std::string& to) {
    auto until = std::chrono::steady_clock::now() + patience;
    auto is_up = false;
    while (!is_up && std::chrono::steady_clock::now() < until) {
      connect(to);
      auto event = on_link->next();
      is_up = event && std::holds_alternative<link_up>(*event);
    }
    REQUIRE(is_up);
  }

  bool says(const std::string& part) {
    return lines
      ->wait_for<std::string>([&](auto& x) { return x.find(part) != x.npos; })
      .has_value();
  }

  std::vector<outgoing_connection_actor> connections;
};

/// A socket that is bound to a free port.
struct local_socket {
  explicit local_socket(bool listens) {
    if (listens)
      REQUIRE(listener.listen(0));
  }

  const std::string& address() const {
    return listener.addresses().front();
  }

  tcp_listener listener = free_port();
};

std::string port_of(const std::string& address) {
  return address.substr(address.rfind(':') + 1);
}

} // namespace

// -- connecting -----------------------------------------------------------------

TEST_CASE("a name server that does not answer delays no other look-up") {
  fixture f{no_wait_for_names};
  f.names.set("n2", {f.listen()});
  f.connect("dead:1");
  CHECK(f.next_down().reason
        == "no address for 'dead': its name server has not answered");
  f.connect_in_the_end("n2:1");
}

TEST_CASE("a late answer of the name server is used for the next attempt") {
  fixture f{no_wait_for_names};
  auto address = f.listen();
  f.connect("n2:1");
  f.next_down();
  f.names.answer_late({address});
  // The look-ups of these attempts block.
  f.connect_in_the_end("n2:1");
}

TEST_CASE("the last known address is used while the name server is silent") {
  fixture f{no_wait_for_names};
  f.names.set("n2", {f.listen()});
  f.connect_in_the_end("n2:1");
  SUBCASE("no answer") {
    f.names.forget("n2");
  }
  SUBCASE("there is no address") {
    f.names.set("n2", {});
  }
  f.connect_in_the_end("n2:1");
}

TEST_CASE("all addresses of a name are tried") {
  fixture f;
  local_socket closed{false};
  f.names.set("n2", {closed.address(), f.listen()});
  f.connect_in_the_end("n2:1");
  f.names.set("n3", {closed.address()});
  f.connect("n3:1");
  CHECK(f.next_down().reason == closed.address() + ": Connection refused");
}

TEST_CASE("the next address is tried when one accepts no connection") {
  fixture f;
  // The kernel drops all connections after the first one.
  local_socket full{true};
  auto first = raw_connection(full.address());
  f.names.set("n2", {full.address(), f.listen()});
  f.connect_in_the_end("n2:1");
}

TEST_CASE(
  "an address where nobody answers the hello is tried last the next time") {
  fixture f{{.handshake = std::chrono::seconds(1), .lookup = patience}};
  local_socket silent{true};
  f.names.set("n2", {silent.address(), f.listen()});
  f.connect("n2:1");
  CHECK(f.next_down().reason == "no answer in time");
  f.connect_in_the_end("n2:1");
}

TEST_CASE("an address where nobody answers until the peer gives up is tried "
          "last the next time") {
  fixture f;
  local_socket silent{true};
  f.names.set("n2", {silent.address(), f.listen()});
  f.connect("n2:1");
  tcp_socket arrivals{silent.listener.release().front()};
  await(arrivals, POLLIN);
  post_from_outside(f.connections.front(), wake{handshake_timer});
  CHECK(f.next_down().reason == "no answer in time");
  f.connect_in_the_end("n2:1");
}

TEST_CASE("a connection that is given up at once gives back its socket") {
  auto descriptors = [] {
    std::filesystem::directory_iterator all{"/proc/self/fd"};
    return std::distance(begin(all), end(all));
  };
  auto before = descriptors();
  {
    fixture f;
    local_socket silent{true};
    f.names.set("n2", {silent.address()});
    tcp_socket arrivals{silent.listener.release().front()};
    // The peer often sees a connection before our own loop does.
    for (int i = 0; i < 20; ++i) {
      f.connect("n2:1");
      await(arrivals, POLLIN);
      post_from_outside(f.connections.back(), wake{handshake_timer});
      CHECK(f.next_down().reason == "no answer in time");
      tcp_socket accepted{accept(arrivals.fd(), nullptr, nullptr)};
    }
  }
  CHECK(descriptors() == before);
}

TEST_CASE("a blocked look-up does not delay the shutdown") {
  name_server names;
  {
    process p;
    auto tcp = make_tcp_transport(p.sys, {.look_up = names.look_up()});
    auto events = std::make_shared<link_events>();
    auto owner = spawn_at<link_owner>(p.sys, placement::io_thread, events);
    tcp->connect("dead:1", hello{}, owner);
    CHECK(events->wait_for<link_down>());
    post_from_outside(owner, stop{});
  }
  // The look-up still blocks.
  names.set("dead", {});
}

// -- listening ------------------------------------------------------------------

TEST_CASE("a node whose name has no address listens as soon as it has one") {
  fixture f;
  SUBCASE("the name server does not answer") {
    // nop
  }
  SUBCASE("the name has no address yet") {
    f.names.set("n1", {});
  }
  auto at = f.server->listen("n1:0", f.admitter);
  REQUIRE(at);
  CHECK(*at == "n1:0");
  CHECK(f.says("server: other members cannot connect yet: no address for"));
  f.names.set("n1", {"127.0.0.1"});
  CHECK(f.at_door->wait_for<listening>());
  CHECK(f.says("server: listening for other members at 127.0.0.1:"));
}

TEST_CASE("a node at a loopback address accepts on all interfaces once a peer "
          "is on another machine") {
  fixture f;
  f.names.set("n1", {"127.0.1.1"});
  // Free at all addresses.
  auto port = free_port("0.0.0.0").port();
  REQUIRE(f.server->listen("n1:" + port, f.admitter));
  CHECK(accepts("127.0.1.1:" + port));
  CHECK_FALSE(accepts("127.0.0.1:" + port));
  CHECK(f.says("server: listening for other members at 127.0.1.1:" + port
               + ". n1 resolves to a loopback address on this machine, so "
                 "other machines cannot connect"));
  // It connects to an address that is not a loopback one (but leads to this
  // machine).
  local_socket closed{false};
  f.server->connect("0.0.0.0:" + port_of(closed.address()), hello{},
                    peer_actor{});
  CHECK(f.says("server: listening for other members at 0.0.0.0:" + port));
  CHECK(accepts("127.0.0.1:" + port));
}

TEST_CASE("a node without other members accepts on all interfaces") {
  fixture f;
  f.names.set("n1", {"127.0.1.1"});
  auto alone = make_tcp_transport(f.server_process.sys,
                                  f.settings_of("alone", {.is_alone = true}));
  auto at = alone->listen("n1:0", f.admitter);
  REQUIRE(at);
  CHECK(accepts("127.0.0.1:" + port_of(*at)));
}
