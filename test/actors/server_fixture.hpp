#pragma once

#include "net_node.hpp"
#include "stored_writes.hpp"

#include "caf/raft/server/server_actor.hpp"
#include "caf/raft/testing/sample_store.hpp"

#include <doctest/doctest.h>

namespace net {

constexpr group_id group{1};

/// The server actor of member 1 of three. The test stands in for the actors
/// that it talks to.
struct server_fixture : virtual_process {
  collector<recover_group, report_stored, store> log{sys.system()};
  collector<read_log> reader{sys.system()};
  collector<begin_snapshot, read_chunk, write_chunk> snapshotter{sys.system()};
  collector<remove_group, configuration_known> node{sys.system()};
  collector<send_frame> to_2{sys.system()};
  collector<send_frame> to_3{sys.system()};
  collector<outcome> client{sys.system()};
  collector<members_changed> admin{sys.system()};
  server_actor server;
  /// The role that is told which writes are durable.
  stored_listener role;

  explicit server_fixture(
    const settings& cfg = {}, machine_factory make_machine = [] {
      return std::make_unique<testing::sample_store>();
    }) {
    auto setup = std::make_shared<server_setup>();
    setup->cfg = cfg;
    setup->group = group;
    setup->me = member_of(1);
    setup->disk = log.as<log_actor>();
    setup->reader = reader.as<log_reader_actor>();
    setup->snapshotter = snapshotter.as<snapshotter_actor>();
    setup->node = node.as<node_actor>();
    setup->make_machine = std::move(make_machine);
    server = spawn_at<server_state>(sys.system(), placement::scheduled, setup);
    new_peers peers;
    peers.peers.emplace(server_id{2}, to_2.as<peer_actor>());
    peers.peers.emplace(server_id{3}, to_3.as<peer_actor>());
    tell(server, peers);
    tell(server, peer_changed{server_id{2}, true});
    tell(server, peer_changed{server_id{3}, true});
  }

  /// The log turns out to be empty; the member starts as a follower.
  void begin() {
    tell(server, formed{cluster_id{7}, initial_of_three()});
    tell(server, recovered{storage::recovered_log{}});
    tell(server, snapshot_recovered{std::optional<snapshot_head>{}});
    tell(server, disk_space{64 << 20, {}});
  }

  /// All writes since the last call become durable.
  void store_all() {
    auto orders = log.take<store>();
    REQUIRE(!orders.empty());
    log_write last;
    last.group = group;
    last.number = orders.back().write.number;
    for (auto& x : orders)
      if (x.write.state)
        last.state = x.write.state;
    for (auto& x : log.take<report_stored>())
      role = x.to;
    auto said = reports_of(*this, last);
    for (auto& x : said.terms)
      tell(server, x);
    for (auto& x : said.writes)
      tell(role, x);
  }

  /// A message from another member arrives.
  template <class T>
  void arrive(T msg) {
    tell(server, received{std::move(msg)});
  }

  /// The same, on the given connection of its sender.
  template <class T>
  void arrive_by(uint64_t connection, T msg) {
    tell(server, received{std::move(msg), connection});
  }

  /// A heartbeat arrives from member `id`, the leader of this term.
  void follow(uint64_t id, uint64_t term) {
    arrive(heartbeat{member_of(id), term_t{term}, tenure_id{99}, round_t{1},
                     index_t{}});
    sent(2);
    sent(3);
  }

  /// Makes the member win an election.
  /// @returns Its term.
  term_t lead() {
    follow(2, 1);
    arrive(timeout_now{member_of(2), term_t{1}, tenure_id{99}});
    auto asked = sent<request_vote>(2);
    REQUIRE(asked.size() == 1);
    // Its own vote counts when it is durable.
    store_all();
    for (uint64_t id : {2, 3})
      arrive(vote_result{.from = member_of(id),
                         .term = asked[0].term,
                         .tenure = asked[0].tenure,
                         .granted = true});
    sent(2);
    sent(3);
    return asked[0].term;
  }

  /// A client requests a transfer of leadership.
  void transfer(uint64_t to = 0) {
    tell(server,
         transfer_leadership{
           request_id{1}, server_id{to}, {}, client.as<client_actor>()});
  }

  void submit(request_kind kind, const std::string& text) {
    tell(server,
         caf::raft::submit{
           request_id{1}, kind, to_bytes(text), {}, client.as<client_actor>()});
  }

  /// A client requests a new learner.
  void add_learner() {
    change_members request;
    request.id = request_id{1};
    request.what.kind = change_kind::add;
    request.what.members = {{{}, "d:4", false}};
    request.reply_to = admin.as<change_listener>();
    tell(server, request);
  }

  /// A configuration without member `id` is committed.
  void know_removed(uint64_t id) {
    auto without = std::make_shared<configuration>(*initial_of_three());
    std::erase_if(without->members, [=](auto& x) { return x.id.value == id; });
    std::erase(without->voters, server_id{id});
    without->removed.push_back(server_id{id});
    placed_configuration committed{index_t{5}, without};
    tell(server, members_known{committed, committed, {}});
  }

  /// A client submits a command, which is forwarded to member 2, the leader of
  /// this term.
  /// @returns The forwarded proposal.
  propose forward_to_2(uint64_t term = 1) {
    begin();
    follow(2, term);
    submit(request_kind::command, "put a b");
    auto asked = sent<propose>(2);
    REQUIRE(asked.size() == 1);
    return asked[0];
  }

  /// @returns The messages sent to a member since the last call.
  std::vector<message> sent(uint64_t id) {
    std::vector<message> result;
    auto& to = id == 2 ? to_2 : to_3;
    for (auto& x : to.take<send_frame>()) {
      auto view = x.frame->view();
      wire::frame_reader in{view.size()};
      in.feed(view);
      auto frame = in.next();
      result.push_back(
        wire::decode_group(member_of(1), (**frame).body, (**frame).owner)
          ->body);
    }
    return result;
  }

  template <class T>
  std::vector<T> sent(uint64_t id) {
    std::vector<T> result;
    for (auto& x : sent(id))
      if (auto* msg = std::get_if<T>(&x))
        result.push_back(*msg);
    return result;
  }
};

} // namespace net
