#include "store/support/sim_fronts.hpp"

#include "kvnode/api/etcd/api.hpp"
#include "kvnode/api/etcd/probes.hpp"
#include "kvnode/api/http/reporters.hpp"
#include "kvnode/api/http/route_table.hpp"

#include <caf/raft/http/group_requests.hpp>
#include <caf/raft/http/http2_session.hpp>
#include <caf/raft/http/http_session.hpp>

#include <fmt/format.h>

#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace kvnode::testing {

namespace {

/// A removed kvnode exits, while its simulated process stays.
bool serves(store_cluster& cluster, raft::server_id id) {
  return cluster.sim.is_up(id) && !cluster.sim.has_ended(id, only_group)
         && cluster.process(id);
}

token_list all_tokens() {
  token_list result{{"admin", token_role::admin, hash_of(admin_token)}};
  for (auto x : {owner_token, other_token})
    result.push_back(
      {std::string{x}, token_role::write, hash_of(x), std::string{x} + '/'});
  return result;
}

} // namespace

/// Stands for `http_worker`.
class sim_fronts::member final : private group_requests::owner {
public:
  member(store_cluster& cluster, raft::server_id id, size_t max_held_bytes,
         bool has_tokens)
    : cluster(cluster),
      id(id),
      process(cluster.process(id)) {
    auto content = process.lock()->content;
    facts->member = id;
    facts->logins.password_cost = 4;
    facts->wall_clock = [&cluster, id] {
      return cluster.sim.wall_clock_of(id);
    };
    facts->changes = content;
    if (has_tokens)
      facts->tokens = std::make_shared<token_file>(all_tokens());
    facts->progress_interval = std::chrono::seconds(1);
    cfg.open_grpc = etcd::grpc_methods(facts);
    cfg.routes.gateway = etcd::gateway_routes(facts);
    add_routes(cfg.routes, facts, {.reporters = {store_reporter(facts)}},
               false);
    etcd::add_probes(cfg.routes, facts);
    cfg.has_caught_up = [this] { return facts->has_caught_up.load(); };
    cfg.has_leader = [this] { return facts->has_leader.load(); };
    cfg.request_timeout = std::chrono::seconds(2);
    cfg.stall_timeout = std::chrono::seconds(3);
    cfg.max_held_bytes = max_held_bytes;
    service_settings service{.changes = content};
    service.answers = process.lock()->answers
      = std::make_shared<answer_budget>(max_held_bytes, cfg.request_timeout);
    // The others ask the store, as all do for long keys.
    if (id.value % 2 == 0)
      service.look_up = [content](std::string_view key, raft::bytes& value) {
        return content->find(key, value);
      };
    add_store_service(cfg, service);
    requests.emplace(cfg, statistics,
                     static_cast<group_requests::owner&>(*this));
  }

  member(const member&) = delete;
  member& operator=(const member&) = delete;

  ~member();

  bool is_running() const {
    return !process.expired() && serves(cluster, id);
  }

  raft::time_point now() const override {
    return cluster.sim.now();
  }

  void add(std::shared_ptr<sim_socket> socket, bool is_http2);

  void turn();

  store_cluster& cluster;
  raft::server_id id;
  std::weak_ptr<store_process> process;
  std::shared_ptr<server_facts> facts = std::make_shared<server_facts>();
  http_settings cfg;
  http_statistics statistics{1};
  std::optional<group_requests> requests;
  /// The calls of a process that has ended have no last words.
  bool has_ended = false;

private:
  struct reply_list {
    std::vector<raft::outcome> outcomes;
    std::vector<raft::status_report> reports;
    std::vector<raft::members_changed> changes;
    std::vector<raft::outcome> work;
  };

  call_table* calls_of(uint64_t number) override;
  void send(raft::group_id, std::vector<raft::batched_request> batch) override;
  void send(raft::group_id, raft::request_id number, group_request& what,
            raft::timespan) override;

  void wake() override {
    next_for_service_ = {};
  }

  void give_replies();
  void check_memory();

  std::map<uint64_t, connection> connections_;
  uint64_t last_connection_ = 0;
  /// A read that is repeated keeps its id.
  raft::request_id last_sent_{};
  std::shared_ptr<reply_list> replies_ = std::make_shared<reply_list>();
  raft::time_point next_for_service_{};
  /// The present outcome has left the service.
  bool is_delivered_ = false;
};

/// Stands for `http_connection`.
class sim_fronts::connection final : public http_session::host {
public:
  connection(member& owner, uint64_t number, std::shared_ptr<sim_socket> socket,
             bool is_http2)
    : owner_(owner),
      number_(number),
      socket_(std::move(socket)) {
    auto& all = owner.statistics;
    if (is_http2)
      session_ = &http2_.emplace(owner.cfg, all, all.of(0), *this);
    else
      session_ = &http_.emplace(owner.cfg, all, all.of(0), *this);
  }

  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  ~connection() {
    socket_->is_closed = true;
  }

  void take_events() {
    if (!socket_->to_member.empty() && session_->wants_input()) {
      session_->receive(std::exchange(socket_->to_member, {}));
      changed();
    }
    if (alarm_ <= now()) {
      session_->expire();
      changed();
    }
  }

  /// @returns False if the connection has ended.
  bool end_turn() {
    auto room = [this] {
      return socket_->capacity - socket_->to_client.size();
    };
    if (std::exchange(is_changed_, false) || (has_unread() && room() > 0)) {
      while (session_->go_on() && room() > 0) {
        auto part = session_->unsent().substr(0, room());
        socket_->to_client += part;
        session_->sent(part.size());
      }
      alarm_ = session_->end_turn();
    }
    return !socket_->is_closed && !session_->is_over()
           && !session_->is_lingering();
  }

  bool has_unread() const {
    return !session_->unsent().empty();
  }

  call_table& calls() {
    return session_->calls();
  }

private:
  raft::time_point now() const override {
    return owner_.cluster.sim.now();
  }

  raft::time_point look_at_clock() override {
    return now();
  }

  void ask(raft::request_id id, raft::group_id group, group_request& request,
           raft::timespan time_left) override {
    if (owner_.has_ended)
      return;
    if (auto* x = std::get_if<ask_machine>(&request); x != nullptr && x->undo)
      x->undo = [&seen = owner_.cluster.seen,
                 undo = x->undo](const raft::outcome& y) {
        auto command = undo(y);
        seen["request undone"] += command.empty() ? 0 : 1;
        return command;
      };
    owner_.requests->ask(number_, id, group, request, time_left);
  }

  void changed() override {
    is_changed_ = true;
  }

  server_view server() override {
    return owner_.requests->server();
  }

  member& owner_;
  uint64_t number_;
  std::shared_ptr<sim_socket> socket_;
  raft::time_point alarm_ = raft::time_point::max();
  bool is_changed_ = true;
  protocol_session* session_ = nullptr;
  // The last members: their calls use the others until they are destroyed.
  std::optional<http_session> http_;
  std::optional<http2_session> http2_;
};

sim_fronts::member::~member() {
  has_ended = true;
  connections_.clear();
}

void sim_fronts::member::add(std::shared_ptr<sim_socket> socket,
                             bool is_http2) {
  ++last_connection_;
  connections_.try_emplace(last_connection_, *this, last_connection_,
                           std::move(socket), is_http2);
}

call_table* sim_fronts::member::calls_of(uint64_t number) {
  is_delivered_ = true;
  auto found = connections_.find(number);
  return found == connections_.end() ? nullptr : &found->second.calls();
}

void sim_fronts::member::send(raft::group_id,
                              std::vector<raft::batched_request> batch) {
  for (auto& x : batch) {
    if (x.id <= last_sent_)
      ++cluster.seen["read repeated"];
    last_sent_ = std::max(last_sent_, x.id);
    // The simulation counts commands by their bytes, and must not take one of the
    // job's for a repetition.
    if (x.kind == raft::request_kind::command)
      x.payload.resize(x.payload.size() + 8);
    auto keep = [to = std::weak_ptr{replies_},
                 number = x.id](const raft::outcome& reply) {
      if (auto replies = to.lock())
        replies->outcomes.emplace_back(reply).id = number;
    };
    cluster.sim.submit(id, only_group, x.kind, std::move(x.payload),
                       x.time_left, keep, x.mode);
  }
}

void sim_fronts::member::send(raft::group_id, raft::request_id number,
                              group_request& what, raft::timespan time_left) {
  if (auto* x = std::get_if<ask_work>(&what)) {
    x->run();
    return replies_->work.push_back({.id = number});
  }
  if (auto* x = std::get_if<ask_change>(&what))
    return cluster.sim.change(
      id, only_group, x->change, x->wait_for_voters, time_left,
      [to = std::weak_ptr{replies_}, number](const raft::members_changed& y) {
        if (auto replies = to.lock())
          replies->changes.emplace_back(y).id = number;
      });
  if (!std::holds_alternative<ask_status>(what))
    return cluster.complain("this request of a client is not simulated");
  auto keep = [to = std::weak_ptr{replies_}, number](const raft::status& x) {
    if (auto replies = to.lock())
      replies->reports.push_back({number, x});
  };
  cluster.sim.ask_status(id, only_group, keep, true);
}

void sim_fronts::member::give_replies() {
  auto arrived = std::exchange(*replies_, {});
  for (auto& x : arrived.outcomes) {
    is_delivered_ = false;
    requests->on_batched(raft::outcome{x});
    // Only the outcome of a command has a term.
    if (!is_delivered_ && x.code == raft::errc::none && !x.entry.term)
      ++cluster.seen["read waits for memory"];
  }
  for (auto& x : arrived.reports)
    requests->on(x);
  for (auto& x : arrived.changes)
    requests->on(x);
  for (auto& x : arrived.work)
    requests->on(x);
  // A read that has to wait needs a turn.
  if (!arrived.outcomes.empty())
    wake();
}

void sim_fronts::member::turn() {
  auto& news = process.lock()->news;
  facts->term = news.term.value;
  facts->has_leader = news.has_leader;
  facts->is_leader_unreachable = news.is_leader_unreachable;
  facts->has_caught_up = news.has_caught_up;
  facts->stands_still = news.stands_still;
  process.lock()->has_clients |= facts->has_clients.exchange(false);
  give_replies();
  for (auto& [number, x] : connections_)
    x.take_events();
  if (next_for_service_ <= now()) {
    next_for_service_ = raft::time_point::max();
    auto wanted = requests->server().part->turn(now());
    next_for_service_ = std::min(next_for_service_, wanted);
  }
  check_memory();
  for (auto i = connections_.begin(); i != connections_.end();)
    i = i->second.end_turn() ? std::next(i) : connections_.erase(i);
  requests->flush();
}

/// One batch of events, of twice its size, may pass the budget, and each client may have small answers.
void sim_fronts::member::check_memory() {
  size_t unread = statistics.unread_bytes;
  if (unread > cfg.max_held_bytes)
    ++cluster.seen["turn without memory"];
  auto limit = 3 * cfg.max_held_bytes
               + 2 * guaranteed_bytes * connections_.size();
  if (unread > limit)
    cluster.complain(
      fmt::format("member {} holds {} bytes for its clients, and may hold {}",
                  id.value, unread, limit));
}

sim_fronts::sim_fronts(store_cluster& cluster, size_t max_held_bytes,
                       bool has_tokens)
  : cluster_(cluster),
    max_held_bytes_(max_held_bytes),
    has_tokens_(has_tokens) {
  // nop
}

sim_fronts::~sim_fronts() = default;

sim_fronts::member* sim_fronts::find(raft::server_id id) {
  auto& known = members_[id];
  if (known && !known->is_running()) {
    had_users_[id] = known->facts->has_users();
    known.reset();
  }
  if (!known && serves(cluster_, id)) {
    known = std::make_unique<member>(cluster_, id, max_held_bytes_,
                                     has_tokens_);
    known->facts->had_users = had_users_[id];
  }
  return known.get();
}

std::shared_ptr<sim_socket> sim_fronts::connect(raft::server_id id,
                                                bool is_http2) {
  auto result = std::make_shared<sim_socket>();
  if (auto* to = find(id))
    to->add(result, is_http2);
  else
    result->is_closed = true;
  return result;
}

void sim_fronts::turn() {
  for (auto id : cluster_.sim.ids())
    if (auto* x = find(id); x != nullptr && !cluster_.sim.is_paused(id))
      x->turn();
}

} // namespace kvnode::testing
