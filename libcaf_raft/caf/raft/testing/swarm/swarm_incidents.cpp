#include "caf/raft/testing/swarm/swarm_incidents.hpp"

#include "caf/raft/core/membership.hpp"
#include "caf/raft/testing/swarm.hpp"
#include "caf/raft/wire/codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace caf::raft::testing {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

class incident_run {
public:
  explicit incident_run(sim_cluster& sim)
    : sim_(sim),
      group_(sim.groups().front()) {
    for (auto id : sim.ids())
      timeout_ = std::max(timeout_, sim.settings_of(id).election_timeout);
  }

  /// Lets the cluster come to rest, and chooses the members.
  bool prepare() {
    if (sim_.network().conditions().bytes_per_second > 0
        || sim_.disk_bytes_per_second() > 0)
      return false;
    for (auto from : sim_.ids())
      for (auto to : sim_.ids())
        sim_.network().slow_down(from, to, {});
    sim_.run_for(3 * timeout_);
    leader_ = sim_.leader(group_);
    before_ = members();
    auto is_settled = [this](const member& x) {
      return !x.promote && !x.leave && sim_.is_up(x.id)
             && x.address == sim_.present_address(x.id)
             && x.incarnation == sim_.disk(x.id).incarnation();
    };
    if (before_.voters.size() < 3 || core::is_joint(before_)
        || !std::all_of(before_.members.begin(), before_.members.end(),
                        is_settled))
      return false;
    term_ = sim_.view(leader_, group_).term;
    auto others = before_.voters;
    std::erase(others, leader_);
    // Not member 1, which might bootstrap a cluster without its directory.
    follower_ = others.back();
    third_ = others.front();
    return true;
  }

  /// The member keeps its place, whether it is up or down meanwhile.
  void second_process() {
    auto is_down_meanwhile = coin();
    if (!is_down_meanwhile)
      run_second_process();
    sim_.crash(follower_, crash_kind::process);
    if (is_down_meanwhile)
      run_second_process();
    sim_.run_for(3 * timeout_);
    sim_.start(follower_);
    demand([this] { return members() == before_; },
           fmt::format("a second process has cost member {} its place",
                       follower_.value));
  }

  /// The leader stops only when the next term has begun, and a write that was
  /// on its way to it is answered.
  void stop_in_transfer() {
    auto is_asked = coin();
    if (is_asked)
      begin_transfer();
    else if (!demote_leader())
      return;
    auto stopped = std::make_shared<bool>(false);
    sim_.stop(leader_, group_, seconds(30), [stopped] { *stopped = true; });
    auto answer = write_at(follower_);
    // The request for the transfer delays the stop, but not the step down.
    demand([&] { return *stopped || (is_asked && !has_same_leader()); },
           "the leader does not stop");
    if (std::ranges::none_of(sim_.ids(), [this](server_id id) {
          return sim_.view(id, group_).term > term_;
        }))
      throw swarm_failure(fmt::format(
        "member {} has stopped during a transfer, without a successor",
        leader_.value));
    demand([&] { return *stopped; }, "the leader does not stop");
    demand([&] { return answer->has_value(); },
           "a write to a leader that has stopped is not answered");
  }

  /// All voters are voters again, whether or not the one that lost its
  /// directory was to leave.
  bool plan_given_up() {
    // The other groups may need that directory.
    if (sim_.groups().size() > 1)
      return false;
    auto leaves = coin() ? follower_ : third_;
    server_id absent{sim_.ids().size() + 1};
    sim_.add_member(absent);
    change plan{.kind = change_kind::set,
                .members = {{absent, sim_.present_address(absent)}}};
    for (auto& x : before_.members)
      if (x.id != leaves)
        plan.members.push_back(
          {x.id, x.address, core::is_voter(before_, x.id)});
    make(plan);
    sim_.crash(follower_, crash_kind::power);
    sim_.wipe(follower_);
    sim_.start(follower_);
    member_identity readmitted{follower_, sim_.disk(follower_).incarnation()};
    demand([&] { return core::names(members(), readmitted); },
           fmt::format("member {} is not readmitted", follower_.value));
    if (leaves != follower_ && coin())
      demand([this] { return members().voters == before_.voters; },
             "a readmitted voter has not got its vote back");
    make(change{.kind = change_kind::remove, .members = {{absent, {}}}});
    demand([this] { return members().voters == before_.voters; },
           "the voters are not those from before a plan that was given up");
    return true;
  }

  /// The status says that the leader is unreachable as long as it is.
  void unheard_member() {
    for (auto& x : before_.members)
      demand_status(x.id, false);
    sim_.network().cut(follower_, leader_);
    if (coin())
      sim_.network().break_connections_from(follower_, leader_);
    sim_.run_for(3 * timeout_);
    demand_status(follower_, true);
    sim_.network().mend(follower_, leader_);
    // Long enough for an attempt to connect that times out, and the next one.
    sim_.run_for(seconds(10));
    demand_status(follower_, false);
  }

  /// A write is refused, since the member could not learn its outcome.
  bool full_follower() {
    sim_.fill_disk(follower_, 0);
    // The member notices with its next entry.
    write_at(leader_);
    sim_.run_for(seconds(2));
    if (status_of(follower_).trouble.empty())
      return false;
    auto answer = write_at(follower_);
    demand(
      [&] { return answer->has_value(); },
      fmt::format("member {} does not refuse a write although its disk is full",
                  follower_.value));
    return true;
  }

private:
  bool coin() {
    return sim_.rng()() % 2 == 0;
  }

  void demand(const std::function<bool()>& condition, const std::string& text) {
    if (!sim_.run_until(condition, seconds(60)))
      throw swarm_failure(fmt::format("a minute after an incident, {}", text));
  }

  /// The newest configuration of the leader; empty if there is none.
  configuration members() const {
    auto leader = sim_.leader(group_);
    return leader ? *newest_members(sim_.disk(leader), group_).value
                  : configuration{};
  }

  bool has_same_leader() const {
    return sim_.leader(group_) == leader_
           && sim_.view(leader_, group_).term == term_;
  }

  /// Asks for a change once, and waits for the answer.
  errc ask_for(const change& wanted) {
    auto code = std::make_shared<std::optional<errc>>();
    sim_.change(leader_, group_, wanted, false, seconds(30),
                [code](const members_changed& x) { *code = x.code; });
    demand([&] { return code->has_value(); }, "a change is not answered");
    return **code;
  }

  /// A change is refused while the leader makes one of its own.
  void make(const change& wanted) {
    for (auto tries = 0; ask_for(wanted) != errc::none; ++tries) {
      if (tries == 100)
        throw swarm_failure("a healthy cluster does not change its members");
      sim_.run_for(milliseconds(100));
    }
  }

  /// The successor lacks an entry, so it cannot be told to campaign at once.
  void begin_transfer() {
    write_at(leader_);
    sim_.settle();
    sim_.transfer(leader_, group_, third_, seconds(5),
                  [](const outcome&) { /* the stop is checked */ });
    // Otherwise the stop would reach the role first.
    sim_.settle();
  }

  /// @returns Whether the leader now transfers leadership by itself.
  bool demote_leader() {
    return ask_for(
             change{.kind = change_kind::demote, .members = {{leader_, {}}}})
             == errc::none
           && has_same_leader();
  }

  /// The write has more time than `demand`, so it cannot end by its deadline.
  std::shared_ptr<std::optional<errc>> write_at(server_id id) {
    auto code = std::make_shared<std::optional<errc>>();
    sim_.submit(id, group_, request_kind::command, to_bytes("put last v"),
                seconds(300), [code](const outcome& x) { *code = x.code; });
    return code;
  }

  status status_of(server_id id) {
    auto found = std::make_shared<std::optional<status>>();
    sim_.ask_status(id, group_, [found](const status& x) { *found = x; });
    demand([&] { return found->has_value(); }, "a status is not reported");
    return **found;
  }

  /// Demands nothing if there was an election meanwhile.
  void demand_status(server_id id, bool is_unreachable) {
    auto found = status_of(id);
    if (has_same_leader() && found.leader == leader_
        && found.symptoms.is_leader_unreachable != is_unreachable)
      throw swarm_failure(fmt::format(
        "member {} {} reach the leader, but its status says otherwise",
        id.value, is_unreachable ? "cannot" : "can"));
  }

  /// Introduces a process with an empty directory to the leader. It claims the
  /// id and the address of the follower, but does not listen there.
  void run_second_process() {
    sim_.tell(
      remark{fmt::format("a second process has the id {}", follower_.value)});
    auto& net = sim_.network();
    member_identity second{follower_, incarnation_t{sim_.rng()() | 1}};
    hello greeting;
    greeting.version = wire::protocol_version;
    greeting.id = second.id;
    greeting.incarnation = second.incarnation;
    greeting.address = sim_.present_address(follower_);
    greeting.to = leader_;
    introduce introduction{
      second, greeting.address, sim_.disk(leader_).incarnation(), {}};
    auto towards = net.open(second, sim_.present_address(leader_));
    net.send_bytes(towards, wire::encode(node_message{greeting})->view());
    for (auto i = 0; i < 3; ++i) {
      sim_.run_for(seconds(1));
      net.send_bytes(towards, wire::encode(node_message{introduction})->view());
    }
    net.close(towards);
    sim_.run_for(seconds(1));
  }

  sim_cluster& sim_;
  group_id group_;
  /// The longest election timeout of any member.
  timespan timeout_{};
  configuration before_;
  server_id leader_;
  term_t term_;
  /// Two other voters.
  server_id follower_;
  server_id third_;
};

} // namespace

bool run_incident(sim_cluster& sim, incident kind) {
  incident_run run{sim};
  if (kind == incident::none || !run.prepare())
    return false;
  sim.tell(remark{"an incident begins"});
  switch (kind) {
    case incident::second_process:
      run.second_process();
      return true;
    case incident::stop_in_transfer:
      run.stop_in_transfer();
      return true;
    case incident::plan_given_up:
      return run.plan_given_up();
    case incident::unheard_member:
      run.unheard_member();
      return true;
    default:
      return run.full_follower();
  }
}

} // namespace caf::raft::testing
