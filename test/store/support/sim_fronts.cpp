#include "store/support/sim_fronts.hpp"

#include "kvnode/etcd/api.hpp"
#include "kvnode/http/grpc_session.hpp"
#include "kvnode/http/http_session.hpp"
#include "kvnode/http/http_worker.hpp"

#include <fmt/format.h>

#include <functional>
#include <list>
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

/// What the connections of one process share.
class sim_fronts::member {
public:
  member(store_cluster& cluster, raft::server_id id, size_t max_held_bytes)
    : cluster(cluster),
      id(id),
      process(cluster.process(id)),
      content(cluster.process(id)->content) {
    facts->member = id;
    facts->changes = content;
    facts->tokens = cfg.routes.tokens
      = std::make_shared<token_file>(all_tokens());
    facts->progress_interval = std::chrono::seconds(1);
    cfg.open_grpc = etcd::grpc_methods(facts);
    cfg.routes.gateway = etcd::gateway_routes(facts);
    cfg.routes.history = content;
    cfg.has_caught_up = [this] { return facts->has_caught_up.load(); };
    cfg.has_leader = [this] { return facts->has_leader.load(); };
    cfg.request_timeout = std::chrono::seconds(2);
    cfg.stall_timeout = std::chrono::seconds(3);
    cfg.max_held_bytes = max_held_bytes;
    cfg.answers = process.lock()->answers
      = std::make_shared<answer_budget>(max_held_bytes, cfg.request_timeout);
    cfg.answers->count_unread(
      [this]() -> size_t { return statistics.unread_bytes; });
    reads_.emplace(cfg.answers, [this](raft::request_id x) {
      return asked_.at(x).may_wait();
    });
    hub.emplace(
      content, [this] { next_for_hub_ = {}; },
      limits_of_watches(cfg, statistics));
  }

  member(const member&) = delete;
  member& operator=(const member&) = delete;

  ~member();

  bool is_running() const {
    return !process.expired() && serves(cluster, id);
  }

  /// Calls `then` in a later turn.
  void send(ask_store asked, raft::timespan time_left,
            std::function<void(const raft::outcome&)> then,
            std::function<bool()> may_wait = {}) {
    // The simulation counts commands by their bytes, and must not take one of the
    // keeper's for a repetition.
    if (asked.kind == raft::request_kind::command)
      asked.payload.resize(asked.payload.size() + 8);
    raft::batched_request request{.id = ++last_id_,
                                  .kind = asked.kind,
                                  .payload = std::move(asked.payload),
                                  .time_left = time_left,
                                  .mode = asked.mode};
    asked_.emplace(request.id,
                   open_request{std::move(then), std::move(may_wait)});
    reads_->sent(request, cluster.sim.now());
    submit(std::move(request));
  }

  void turn();

  store_cluster& cluster;
  raft::server_id id;
  std::weak_ptr<store_process> process;
  std::shared_ptr<kv_content> content;
  std::shared_ptr<etcd::server_facts> facts
    = std::make_shared<etcd::server_facts>();
  http_settings cfg;
  http_statistics statistics{1};
  std::optional<watch_hub> hub;
  std::list<connection> connections;
  /// The calls of a process that has ended have no last words.
  bool has_ended = false;

private:
  using reply_list = std::vector<raft::outcome>;

  struct open_request {
    std::function<void(const raft::outcome&)> then;
    /// Only for reads.
    std::function<bool()> may_wait;
  };

  void submit(raft::batched_request x);
  void give_replies();
  void check_memory();

  raft::request_id last_id_{};
  std::map<raft::request_id, open_request> asked_;
  std::optional<waiting_reads> reads_;
  std::shared_ptr<reply_list> replies_ = std::make_shared<reply_list>();
  raft::time_point next_for_hub_{};
};

/// Stands for `http_connection`.
class sim_fronts::connection final : public http_session::host {
public:
  connection(member& owner, std::shared_ptr<sim_socket> socket, bool is_grpc)
    : owner_(owner),
      socket_(std::move(socket)) {
    auto& all = owner.statistics;
    if (is_grpc)
      session_ = &grpc_.emplace(owner.cfg, all, all.of(0), *this);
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

private:
  raft::time_point now() const override {
    return owner_.cluster.sim.now();
  }

  raft::time_point look_at_clock() override {
    return now();
  }

  void ask(raft::request_id id, plan::step& request,
           raft::timespan time_left) override {
    if (std::holds_alternative<ask_status>(request))
      return fetch_status([this, id](auto& x) {
        http_->on(id, raft::status_report{id, x});
      });
    auto may_wait = [this, id] { return http_->may_wait(id); };
    submit(request, time_left, may_wait, [this, id](auto& x) {
      http_->on(id, x);
      return true;
    });
  }

  void ask_for_call(raft::request_id id, plan::step& request,
                    raft::timespan time_left) override {
    if (std::holds_alternative<ask_status>(request))
      return fetch_status([this, id](auto& x) {
        session_->calls().on(id, raft::status_report{id, x});
      });
    auto may_wait = [this, id] { return session_->calls().awaits(id); };
    submit(request, time_left, may_wait,
           [this, id](auto& x) { return session_->calls().on(id, x); });
  }

  void ask_metrics(raft::request_id, const raft::status&) override {
    owner_.cluster.complain("no client asks for metrics");
  }

  void changed() override {
    is_changed_ = true;
  }

  watch_hub& watches() override {
    return *owner_.hub;
  }

  void fetch_status(const std::function<void(const raft::status&)>& give) {
    auto then = [self = std::weak_ptr{alive_}, give](const raft::status& x) {
      if (auto to = self.lock()) {
        give(x);
        (*to)->changed();
      }
    };
    owner_.cluster.sim.ask_status(owner_.id, only_group, then, true);
  }

  void submit(plan::step& request, raft::timespan time_left,
              const std::function<bool()>& may_wait,
              std::function<bool(const raft::outcome&)> then) {
    if (owner_.has_ended)
      return;
    if (auto* one = std::get_if<ask_key>(&request))
      request = ask_store{one->kind, encode(query{.key = one->key}), one->mode};
    auto& asked = std::get<ask_store>(request);
    auto undo = std::move(asked.undo);
    owner_.send(
      std::move(asked), time_left,
      [&owner = owner_, self = std::weak_ptr{alive_}, then = std::move(then),
       undo](const raft::outcome& x) {
        auto to = self.lock();
        if (to)
          (*to)->changed();
        if ((to && then(x)) || !undo)
          return;
        if (auto command = undo(x); !command.empty()) {
          ++owner.cluster.seen["request undone"];
          owner.send({.payload = std::move(command)}, owner.cfg.request_timeout,
                     [](auto&) {});
        }
      },
      [self = std::weak_ptr{alive_}, may_wait] {
        return !self.expired() && may_wait();
      });
  }

  member& owner_;
  std::shared_ptr<sim_socket> socket_;
  std::shared_ptr<connection*> alive_ = std::make_shared<connection*>(this);
  raft::time_point alarm_ = raft::time_point::max();
  bool is_changed_ = true;
  protocol_session* session_ = nullptr;
  // The last members: their calls use the others until they are destroyed.
  std::optional<http_session> http_;
  std::optional<grpc_session> grpc_;
};

sim_fronts::member::~member() {
  has_ended = true;
  connections.clear();
  cfg.answers->count_unread(nullptr);
}

void sim_fronts::member::submit(raft::batched_request x) {
  auto on_outcome = [to = std::weak_ptr{replies_},
                     number = x.id](const raft::outcome& reply) {
    if (auto replies = to.lock())
      replies->emplace_back(reply).id = number;
  };
  cluster.sim.submit(id, only_group, x.kind, std::move(x.payload), x.time_left,
                     on_outcome, x.mode);
}

void sim_fronts::member::give_replies() {
  for (auto& x : std::exchange(*replies_, {})) {
    if (reads_->hold(x))
      ++cluster.seen["read waits for memory"];
    else
      asked_.extract(x.id).mapped().then(x);
    cfg.answers->give_back(x.answer.size());
  }
  std::vector<raft::batched_request> again;
  for (auto& x : reads_->turn(cluster.sim.now(), again))
    asked_.extract(x.id).mapped().then(x);
  for (auto& x : again) {
    ++cluster.seen["read repeated"];
    submit(std::move(x));
  }
}

void sim_fronts::member::turn() {
  auto& news = process.lock()->news;
  facts->term = news.term.value;
  facts->has_leader = news.has_leader;
  facts->has_caught_up = news.has_caught_up;
  give_replies();
  for (auto& x : connections)
    x.take_events();
  if (auto now = cluster.sim.now(); next_for_hub_ <= now) {
    next_for_hub_ = raft::time_point::max();
    auto wanted = hub->turn(now, cluster.draw(2) == 0);
    next_for_hub_ = std::min(next_for_hub_, wanted);
  }
  check_memory();
  for (auto i = connections.begin(); i != connections.end();)
    i = i->end_turn() ? std::next(i) : connections.erase(i);
}

/// One batch of events may pass the budget, and each client may have small answers.
void sim_fronts::member::check_memory() {
  size_t unread = statistics.unread_bytes;
  if (unread > cfg.max_held_bytes)
    ++cluster.seen["turn without memory"];
  auto limit = cfg.max_held_bytes
               + limits_of_watches(cfg, statistics).revision_bytes
               + 2 * guaranteed_bytes * connections.size();
  if (unread > limit)
    cluster.complain(
      fmt::format("member {} holds {} bytes for its clients, and may hold {}",
                  id.value, unread, limit));
}

sim_fronts::sim_fronts(store_cluster& cluster, size_t max_held_bytes)
  : cluster_(cluster),
    max_held_bytes_(max_held_bytes) {
  // nop
}

sim_fronts::~sim_fronts() = default;

sim_fronts::member* sim_fronts::find(raft::server_id id) {
  auto& known = members_[id];
  if (known && !known->is_running())
    known.reset();
  if (!known && serves(cluster_, id))
    known = std::make_unique<member>(cluster_, id, max_held_bytes_);
  return known.get();
}

std::shared_ptr<sim_socket> sim_fronts::connect(raft::server_id id,
                                                bool is_grpc) {
  auto result = std::make_shared<sim_socket>();
  if (auto* to = find(id))
    to->connections.emplace_back(*to, result, is_grpc);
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
