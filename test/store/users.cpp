// Users, roles and members by etcd's API, under faults.

#include "seeds.hpp"
#include "store/support/front_clients.hpp"

#include <caf/raft/testing/swarm_faults.hpp>

#include <fmt/format.h>

#include <deque>
#include <list>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

using namespace std::chrono_literals;

std::string token_in(const std::string& answer) {
  auto at = answer.find("kvnode_");
  return at == answer.npos ? "" : answer.substr(at, answer.rfind('"') - at);
}

/// Gives a new user a right, uses it, revokes it, and at once tries it again at any member. If
/// a change gets no answer, it may still come at any time, so the next user follows.
class changing_user final : public front_client {
public:
  changing_user(store_cluster& cluster, sim_fronts& fronts, size_t number)
    : front_client(cluster, fronts),
      round_(number * 10'000) {
    // nop
  }

private:
  void begin() override {
    if (std::exchange(needs_answer_, false) || steps_.empty())
      plan_round();
    auto next = std::move(steps_.front());
    steps_.pop_front();
    next();
  }

  void plan_round() {
    steps_.clear();
    name_ = fmt::format("user-{:07}", ++round_);
    auto is_root = cluster_.draw(3) == 0;
    auto role = is_root ? "root" : name_;
    auto key = base64(name_);
    auto user = fmt::format(
      R"({{"name":"{0}","user":"{0}","password":"p","role":"{1}"}})", name_,
      role);
    change("auth/user/add", user);
    change("auth/role/add", user);
    change("auth/role/grant",
           fmt::format(R"({{"name":"{}","perm":{{"permType":2,"key":"{}"}}}})",
                       name_, key));
    change("auth/user/grant", user);
    change("auth/authenticate", user);
    change("kv/put", fmt::format(R"({{"key":"{}"}})", key), true);
    if (is_root)
      steps_.emplace_back([this] { add_and_remove_member(); });
    constexpr std::array ways{"auth/user/revoke", "auth/user/changepw",
                              "auth/user/delete", "auth/role/delete",
                              "auth/role/revoke"};
    change(ways[cluster_.draw(is_root ? 3 : 5)],
           fmt::format(R"({{"key":"{}",{})", key, user.substr(1)));
    for (auto i = 0; i < 3; ++i)
      steps_.emplace_back([this, is_root] { try_again(is_root); });
  }

  void change(const std::string& path, const std::string& body,
              bool as_user = false) {
    steps_.emplace_back([=, this] {
      token_ = as_user ? session_ : admin_token;
      needs_answer_ = true;
      call("POST /v3/" + path, body, [=, this](const client_call& x) {
        needs_answer_ = x.status() != 200;
        if (as_user && (x.status() == 401 || x.status() == 403))
          cluster_.complain(
            name_ + " is refused although it has the right: " + x.body());
        if (path == "auth/authenticate")
          session_ = token_in(x.body());
      });
    });
  }

  pb::MemberAddRequest new_learner() {
    pb::MemberAddRequest result;
    result.add_peerurls(fmt::format("http://{}:{}", name_, ++last_port_));
    result.set_islearner(true);
    return result;
  }

  static constexpr etcd_method add_method{"etcdserverpb.Cluster/MemberAdd",
                                          "cluster/member/add"};

  void add_and_remove_member() {
    token_ = session_;
    auto wanted = new_learner();
    call<pb::MemberAddResponse>(
      add_method, wanted, 1s, [this, wanted](auto& x) {
        if (x.member().peerurls_size() != 1
            || x.member().peerurls(0) != wanted.peerurls(0)
            || !x.member().islearner())
          cluster_.complain("MemberAdd answers with another member");
        steps_.emplace_front([this, id = x.member().id()] {
          call("POST /v3/cluster/member/remove",
               fmt::format(R"({{"ID":{}}})", id), [this](const client_call& y) {
                 if (y.status() == 404)
                   cluster_.complain("a member that was added is not found");
                 cluster_.seen["member added and removed"] += y.status() == 200;
               });
        });
      });
  }

  void try_again(bool was_root) {
    token_ = session_;
    auto served = [this](auto&) {
      cluster_.complain(name_ + " is served by a right that it has lost");
    };
    auto judge = [this, served](const client_call& x) {
      if (x.status() != 401 && x.status() != 403)
        served(x);
      ++cluster_.seen["refusal"];
      ++successes;
    };
    pb::WatchRequest watch;
    watch.mutable_create_request()->set_key(name_);
    watch.mutable_create_request()->set_start_revision(1);
    pb::PutRequest put;
    put.set_key(name_);
    switch (cluster_.draw(4) + (was_root ? 3 : 0)) {
      case 0:
        return call("GET /kv/" + name_, "", judge);
      case 1:
        return call<pb::PutResponse>(put_method, put, 1s, served);
      case 2:
        return call<pb::WatchResponse>(watch_method, watch, 1s,
                                       [this, served](auto& x) {
                                         is_over_ = true;
                                         if (!x.canceled())
                                           served(x);
                                       });
      case 3:
        return call("PUT /kv/" + name_, "x", judge);
      case 4:
        return call<pb::MemberAddResponse>(add_method, new_learner(), 1s,
                                           served);
      case 5:
        return call("POST /v3/auth/user/list", "{}", judge);
      default:
        return call("DELETE /members/999", "", judge);
    }
  }

  size_t round_;
  int last_port_ = 0;
  std::string name_;
  std::string session_;
  std::deque<std::function<void()>> steps_;
  bool needs_answer_ = false;
};

void enable_users(store_cluster& cluster) {
  using enum user_change::op_t;
  cluster.sim.start_all();
  auto is_enabled = false;
  for (auto i = 0; i < 60 && !is_enabled; ++i) {
    auto at = cluster.running_voters().front();
    if (cluster.process(at)->content->present().takes_senders)
      for (auto x : {user_change{add_user, "root"},
                     {grant_role, "root", "root"},
                     {enable}})
        cluster.ask(at, x);
    cluster.sim.run_for(1s);
    is_enabled = cluster.process(at)->content->needs_users();
  }
  REQUIRE(is_enabled);
}

void run(uint64_t seed, tally& seen) {
  store_cluster cluster{seed, {}, seen, {.compares_states = seed % 4 == 0}};
  enable_users(cluster);
  sim_fronts fronts{cluster, size_t{16} << 20};
  std::deque<changing_user> clients;
  for (size_t i = 0; i < 3; ++i)
    clients.emplace_back(cluster, fronts, i);
  cluster.repeat(10ms, [&] {
    fronts.turn();
    for (auto& x : clients)
      x.turn();
    return true;
  });
  auto plan = survivable_faults(seed);
  // The clients change the members.
  using enum raft::testing::fault_kind;
  plan.kinds = {crash, isolate};
  raft::testing::swarm_faults faults{cluster.sim, plan};
  faults.start();
  cluster.sim.run_for(20s);
  faults.stop();
  clients.front().successes = 0;
  CHECK(
    cluster.sim.run_until([&] { return clients.front().successes > 0; }, 120s));
}

/// Switches the users off and on, each time while a member is down, and questions that
/// member from the moment of its start.
class missed_switches {
public:
  missed_switches(uint64_t seed, tally& seen)
    : cluster_(seed, {}, seen, {.compares_states = false}) {
    cluster_.sim.start_all();
    members_ = cluster_.running_voters();
    cluster_.sim.run_for(5s);
    insist("POST /v3/auth/user/add", root_login);
    insist("POST /v3/auth/user/grant", R"({"user":"root","role":"root"})");
    insist("PUT /kv/a", "secret");
  }

  void run_round() {
    auto& sim = cluster_.sim;
    if (members_.size() < 3)
      return;
    std::swap(members_.back(), members_[cluster_.draw(members_.size())]);
    auto late = members_.back();
    // Without a snapshot, its store is empty until it has a leader.
    if (cluster_.draw(2) == 0)
      sim.snapshot(late, only_group, 1s, [](auto&) {});
    sim.run_for(1s);
    sim.crash(late, raft::testing::crash_kind::process);
    sim.run_for(5s);
    are_enabled_ = !are_enabled_;
    insist(are_enabled_ ? "POST /v3/auth/enable" : "POST /v3/auth/disable",
           "{}");
    session_.clear();
    if (are_enabled_)
      session_ = token_in(insist("POST /v3/auth/authenticate", root_login));
    for (auto other : members_)
      if (other != late)
        sim.network().cut(other, late);
    sim.start(late);
    for (auto turns = cluster_.draw(300); turns > 0; --turns)
      question(late);
    sim.network().mend_all();
    served_ = 0;
    for (auto turns = 0; turns < 3000 && served_ < 20; ++turns)
      question(late);
    CHECK(served_ >= 20);
    while (!open_.empty())
      turn();
  }

private:
  static constexpr auto root_login = R"({"name":"root","password":"p"})";

  struct open_call {
    std::unique_ptr<client_call> call;
    std::string_view target;
    bool has_right = false;
  };

  std::string insist(std::string_view target, std::string_view body) {
    for (auto attempts = 0;; ++attempts) {
      client_call x{fronts_, members_.front(), session_, target, body};
      for (; !x.has_ended(); x.read())
        turn();
      if (x.status() / 100 == 2)
        return x.body();
      REQUIRE_MESSAGE(attempts < 100, x.body());
    }
  }

  void question(raft::server_id at) {
    constexpr std::pair<std::string_view, std::string_view> all[]
      = {{"GET /kv/a", ""},
         {"GET /kv/a?consistency=at-least:1", ""},
         {"PUT /kv/b", "x"},
         {"POST /v3/kv/put", R"({"key":"Yg=="})"},
         {"POST /v3/kv/range", R"({"key":"YQ==","serializable":true})"},
         {"POST /v3/auth/user/list", "{}"}};
    if (cluster_.draw(3) == 0) {
      auto [target, body] = all[cluster_.draw(std::size(all))];
      auto token = cluster_.draw(2) == 0 ? session_ : "";
      open_.push_back(
        {std::make_unique<client_call>(fronts_, at, token, target, body),
         target, token == session_});
    }
    turn();
  }

  void turn() {
    cluster_.sim.run_for(10ms);
    fronts_.turn();
    std::erase_if(open_, [this](const open_call& x) {
      x.call->read();
      if (x.call->has_ended())
        judge(x);
      return x.call->has_ended();
    });
  }

  /// A member may put anybody off, but its final answers must be right.
  void judge(const open_call& x) {
    auto status = x.call->status();
    auto is_served = status / 100 == 2;
    served_ += is_served ? 1 : 0;
    if (status >= 500)
      ++cluster_.seen["client put off"];
    else if (is_served != x.has_right)
      cluster_.complain(fmt::format(
        "{} gets {} for {}: {}", x.has_right ? "a right client" : "a stranger",
        status, x.target, x.call->body()));
  }

  store_cluster cluster_;
  sim_fronts fronts_{cluster_, size_t{16} << 20, /* has_tokens */ false};
  std::vector<raft::server_id> members_;
  std::list<open_call> open_;
  bool are_enabled_ = false;
  /// That of root; empty while users are disabled.
  std::string session_;
  size_t served_ = 0;
};

} // namespace

TEST_CASE("no request is served by a right that was revoked before it began") {
  seed_range seeds{"users", 6};
  tally seen;
  seeds.run([&](uint64_t seed) { run(seed, seen); });
  MESSAGE(summary_of(seen));
  if (seeds.is_representative())
    CHECK(seen["member added and removed"] > 0);
}

TEST_CASE("a session lasts at all members for as long as it is used at one") {
  tally seen;
  store_cluster cluster{1, {}, seen, {}};
  enable_users(cluster);
  sim_fronts fronts{cluster, size_t{16} << 20};
  auto members = cluster.running_voters();
  std::string token{admin_token};
  auto post = [&](raft::server_id at, const std::string& path) {
    client_call x{fronts,
                  at,
                  token,
                  "POST /v3/auth/" + path,
                  R"({"name":"root","password":"p"})",
                  false};
    while (!x.has_ended()) {
      cluster.sim.run_for(10ms);
      fronts.turn();
      x.read();
    }
    return std::pair{x.status(), x.body()};
  };
  post(members.front(), "user/changepw");
  SUBCASE("with right clocks") {
  }
  SUBCASE("and no longer if the clock of the login is ahead") {
    cluster.sim.move_date(members.front(), 24h);
  }
  SUBCASE("and no longer at a member whose clock is behind") {
    cluster.sim.move_date(members.back(), -24h);
  }
  token = token_in(post(members.front(), "authenticate").second);
  cluster.sim.run_for(3min);
  CHECK(post(members.front(), "user/list").first == 200);
  cluster.sim.run_for(3min);
  CHECK(post(members.back(), "user/list").first == 200);
  cluster.sim.run_for(5min + 5s);
  CHECK(post(members.back(), "user/list").first == 401);
}

TEST_CASE("a member that has missed a switch of the users misjudges nobody") {
  seed_range seeds{"users", 6};
  tally seen;
  seeds.run([&](uint64_t seed) {
    missed_switches it{seed, seen};
    for (auto i = 0; i < 4; ++i)
      it.run_round();
  });
  if (seeds.is_representative())
    CHECK(seen["client put off"] > 0);
}
