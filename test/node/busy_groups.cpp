// Counts the messages of many busy groups. Three nodes, their logs and the client share
// one thread, and no heartbeat is due, so the batches do not depend on the machine. Its
// speed changes only how many timers fire, and the limit has room for all of them.

#include "fixtures/net_support.hpp"

#include "caf/raft/compat/message_count.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/node/node_runtime.hpp"
#include "caf/raft/testing/sim_disk.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <future>
#include <list>
#include <vector>

using namespace caf::raft;
using namespace net;
using namespace std::chrono_literals;

namespace {

constexpr size_t groups = 1000;
constexpr size_t under_way = 2048;

class empty_machine final : public state_machine {
public:
  bytes apply(index_t, bytes_view) override {
    return {};
  }

  bytes query(bytes_view) override {
    return {};
  }
};

/// Keeps commands under way, for one group after the other.
class busy_client {
public:
  using handle = client_actor;
  static constexpr const char* name = "test.busy_client";

  /// @param result Gets the messages for a command; infinity if one has failed.
  busy_client(caf::scheduled_actor* self, std::vector<server_actor> members,
              std::shared_ptr<std::promise<double>> result)
    : self_(self),
      members_(std::move(members)),
      result_(std::move(result)) {
    while (sent_ < under_way)
      send();
  }

  void on(const outcome& x) {
    has_failed_ = has_failed_ || x.code != errc::none;
    if (++answered_ == uncounted)
      before_ = detail::handled_messages;
    if (answered_ == uncounted + counted)
      messages_ = static_cast<double>(detail::handled_messages - before_);
    if (answered_ < uncounted + counted)
      return send();
    if (answered_ < sent_)
      return;
    result_->set_value(has_failed_ ? HUGE_VAL : messages_ / counted);
    self_->quit();
  }

private:
  /// The first commands arrive together, which makes them cheaper.
  static constexpr size_t uncounted = 3 * under_way;
  static constexpr size_t counted = 4 * under_way;

  void send() {
    post(self_, members_[sent_++ % groups],
         submit{{},
                request_kind::command,
                bytes(8),
                10min,
                caf::actor_cast<handle>(self_)});
  }

  caf::scheduled_actor* self_;
  std::vector<server_actor> members_;
  std::shared_ptr<std::promise<double>> result_;
  size_t sent_ = 0;
  size_t answered_ = 0;
  uint64_t before_ = 0;
  double messages_ = 0;
  bool has_failed_ = false;
};

class busy_nodes {
public:
  busy_nodes() {
    auto addresses = free_addresses(3);
    auto initial = std::make_shared<configuration>();
    for (uint64_t id = 1; id <= 3; ++id) {
      initial->members.push_back(
        {server_id{id}, addresses[id - 1], incarnation_t{id}});
      initial->voters.emplace_back(id);
    }
    for (auto& x : initial->members) {
      auto& disk = disks_.emplace_back(x.id, x.incarnation);
      disk.form(cluster_id{1}, initial);
      disk.write_through();
      node_runtime_settings cfg;
      cfg.node.initial_members = addresses;
      cfg.node.address = x.address;
      cfg.node.net = make_tcp_transport(sys_);
      cfg.blocking_place = placement::io_thread;
      auto log = disk.open();
      auto& added = nodes_.emplace_back(sys_, log, disk.snapshots().open(),
                                        cfg);
      REQUIRE(cfg.node.net->listen(x.address, added.actors().node));
    }
    for (uint64_t id = 1; id <= groups; ++id)
      for (auto& x : nodes_)
        members_.push_back(x.add_group(
          {.group = group_id{id},
           .cfg = {.election_timeout = 1h, .heartbeat_interval = 10min},
           .machine = std::make_unique<empty_machine>()}));
    for (auto& x : members_)
      await(x, [](const status& y) {
        return y.members.value
               && std::ranges::count(y.symptoms.connections, true,
                                     &connection_status::connected)
                    == 2;
      });
    for (auto& x : members_at([](size_t group) { return group; })) {
      post_from_outside(x, received{timeout_now{}});
      await(x, [](const status& y) { return bool{y.commit_index}; });
    }
  }

  ~busy_nodes() {
    auto me = caf::actor_cast<stop_listener>(self_);
    for (auto& x : members_) {
      post_from_outside(x, stop_group{1ns, me});
      self_->receive([](const stopped&) {});
    }
    for (auto& x : nodes_) {
      x.stop(me);
      self_->receive([](const stopped&) {});
    }
  }

  /// @param node_of Chooses the node for a group, modulo three. The group's own number
  ///                is that of its leader.
  double messages_for_command(size_t (*node_of)(size_t group)) {
    auto result = std::make_shared<std::promise<double>>();
    auto future = result->get_future();
    spawn_at<busy_client>(sys_, placement::io_thread, members_at(node_of),
                          result);
    REQUIRE(future.wait_for(10min) == std::future_status::ready);
    return future.get();
  }

private:
  struct config : caf::actor_system_config {
    config() {
      configure(*this);
    }
  };

  std::vector<server_actor> members_at(size_t (*node_of)(size_t group)) const {
    std::vector<server_actor> result(groups);
    for (size_t i = 0; i < groups; ++i)
      result[i] = members_[3 * i + node_of(i) % 3];
    return result;
  }

  void await(const server_actor& member, bool (*is_reached)(const status&)) {
    auto end = std::chrono::steady_clock::now() + 5 * patience;
    for (auto done = false; !done;) {
      REQUIRE(std::chrono::steady_clock::now() < end);
      post_from_outside(
        member,
        get_status{
          {}, caf::actor_cast<decltype(get_status::reply_to)>(self_), true});
      self_->receive(
        [&](const status_report& x) { done = is_reached(x.value); });
    }
  }

  std::list<testing::sim_disk> disks_;
  config cfg_;
  caf::actor_system sys_{cfg_};
  caf::scoped_actor self_{sys_};
  std::list<node_runtime> nodes_;
  /// By group, then by node.
  std::vector<server_actor> members_;
};

} // namespace

TEST_CASE_FIXTURE(
  busy_nodes,
  "a command in one of 1,000 busy groups takes at most 20 messages") {
  auto anywhere = messages_for_command([](size_t group) { return group / 3; });
  auto at_leaders = messages_for_command([](size_t group) { return group; });
  MESSAGE("at any member: ", anywhere, ", at the leader: ", at_leaders);
  CHECK(anywhere <= 20);
  CHECK(at_leaders < anywhere);
}
