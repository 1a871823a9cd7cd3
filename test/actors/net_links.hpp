#pragma once

#include "caf/raft/testing/sim/sim_connection_hosts.hpp"
#include "caf/raft/wire/codec.hpp"
#include "net_fakes.hpp"
#include "net_handshake.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

// The two ends of a connection, without a network: the test carries the bytes.

namespace net {

using namespace caf::raft;

inline constexpr size_t big_enough = 1 << 20;

/// Keeps the written bytes until the test carries them to the other side.
struct memory_stream : testing::observed_stream {
  void out(const wire::frame_ptr& frame) override {
    write(frame->view());
  }

  void out_sealed(bytes_view sealed, const wire::frame_ptr&) override {
    write(sealed);
  }

  size_t outstanding() const override {
    return stuck;
  }

  void close() override {
    closed = true;
  }

  void write(bytes_view xs) {
    written.insert(written.end(), xs.begin(), xs.end());
  }

  bytes take() {
    return std::exchange(written, {});
  }

  bytes written;
  size_t stuck = 0;
  bool closed = false;
};

/// What both ends have in common.
template <class Host>
struct connection_end {
  template <class T>
  void tell(T msg) {
    process.tell(host, std::move(msg));
  }

  void hear(bytes_view arrived) {
    tell(testing::stream_bytes{
      std::make_shared<const bytes>(arrived.begin(), arrived.end())});
  }

  void end_stream(const std::string& reason) {
    tell(testing::stream_ended{reason});
  }

  virtual_process process;
  std::shared_ptr<memory_stream> stream = std::make_shared<memory_stream>();
  typename Host::handle host;
};

struct outgoing_end : connection_end<testing::sim_outgoing_state> {
  explicit outgoing_end(const hello& me, const tls_policy_ptr& tls = {}) {
    host = spawn_at<testing::sim_outgoing_state>(process.sys.system(),
                                                 placement::scheduled, stream,
                                                 me, owner.as<peer_actor>(),
                                                 tls, std::string{"b:2"});
    process.run();
  }

  void send(const wire::frame_ptr& frame, lane by = lane::small) {
    tell(send_frame{frame, by});
  }

  const std::vector<link_up>& ups() const {
    return owner.all<link_up>();
  }

  const std::vector<link_down>& downs() const {
    return owner.all<link_down>();
  }

  collector<link_up, link_down> owner{process.sys.system()};
};

struct incoming_end : connection_end<testing::sim_incoming_state> {
  explicit incoming_end(const tls_policy_ptr& tls = {}) {
    host = spawn_at<testing::sim_incoming_state>(process.sys.system(),
                                                 placement::scheduled, stream,
                                                 node.as<node_actor>(), tls);
    process.run();
  }

  /// Admits the other side. Its messages for group 1 go to `server`.
  void admit(const welcome& answer) {
    auto routes = std::make_shared<route_table>();
    routes->servers.emplace(group_id{1}, server.as<server_actor>());
    tell(admitted{routes, answer, 1});
  }

  void refuse(const refusal& why) {
    tell(not_admitted{why});
  }

  const std::vector<hello_received>& hellos() const {
    return node.all<hello_received>();
  }

  const std::vector<received>& messages() const {
    return server.all<received>();
  }

  const std::vector<node_message_received>& node_messages() const {
    return node.all<node_message_received>();
  }

  const std::vector<incoming_closed>& downs() const {
    return node.all<incoming_closed>();
  }

  collector<hello_received, node_message_received, incoming_closed> node{
    process.sys.system()};
  collector<received> server{process.sys.system()};
};

/// Both ends of one connection.
struct connection {
  explicit connection(const hello& me = hello_of_1()) : opener(me) {
    // nop
  }

  connection(const tls_policy_ptr& of_opener, const tls_policy_ptr& of_accepter)
    : opener(hello_of_1(), of_opener),
      accepter(of_accepter) {
    // nop
  }

  /// Carries all written bytes to the other side, in pieces of at most `piece`
  /// bytes.
  void exchange(size_t piece = big_enough) {
    carry(*opener.stream, accepter, piece);
    carry(*accepter.stream, opener, piece);
  }

  void exchange_until_quiet(size_t piece = big_enough) {
    while (!opener.stream->written.empty())
      exchange(piece);
  }

  template <class End>
  static void carry(memory_stream& from, End& to, size_t piece) {
    auto content = from.take();
    bytes_view left{content};
    while (!left.empty()) {
      auto n = std::min(piece, left.size());
      to.hear(left.first(n));
      left = left.subspan(n);
    }
  }

  void shake_hands(const welcome& answer = welcome_of_2()) {
    exchange();
    accepter.admit(answer);
    exchange();
    REQUIRE(opener.ups().size() == 1);
  }

  outgoing_end opener;
  incoming_end accepter;
};

inline message some_heartbeat(uint64_t round) {
  heartbeat result;
  result.term = term_t{5};
  result.tenure = tenure_id{6};
  result.round = round_t{round};
  return result;
}

inline wire::frame_ptr heartbeat_frame(uint64_t round) {
  return wire::encode(group_id{1}, some_heartbeat(round));
}

} // namespace net
