#include "caf/raft/cluster/placement.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/patience.hpp"
#include "caf/raft/explain.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace caf::raft;
using namespace std::chrono_literals;

using in_catalog::node_health;

namespace {

/// Nodes are written as digits.
std::string digits_of(const std::vector<server_id>& xs) {
  std::string result;
  for (auto x : xs)
    result += to_string(x);
  return result;
}

std::vector<member> members_at(std::string_view digits) {
  std::vector<member> result;
  for (auto x : digits)
    result.push_back({server_id(x - '0'), {x}, incarnation_t{1}});
  return result;
}

struct placed {
  /// @param zones A letter for each node, or a dash for none.
  explicit placed(std::string_view zones = "-----") {
    in_catalog::table_v1 old;
    state.upgrade({}, old);
    state.runs_version_3 = true;
    state.group_size = 3;
    state.rules = {.replace_after = 1s, .rebalance = true};
    for (auto zone : zones) {
      all += std::to_string(all.size() + 1);
      node(all.size()).profile
        = {zone == '-' ? "" : std::string{zone}, {}, 1, 1};
    }
  }

  in_catalog::node_record& node(uint64_t id) {
    return state.nodes[server_id{id}];
  }

  void set_health(std::string_view nodes, node_health x) {
    for (auto& y : members_at(nodes))
      state.nodes[y.id].contact.health = x;
  }

  /// Groups are named 0, 1, and so on.
  std::string create(std::string_view among) {
    in_catalog::create_group x{std::to_string(state.records.size()),
                               members_at(among)};
    return digits_of(state.apply(++last, x).group.nodes);
  }

  std::string next() const {
    std::string result;
    for (auto& x : next_moves(state, plan_placement(state)).moves)
      result += fmt::format("{}>{} {};", digits_of(x.from), digits_of(x.to),
                            to_string(x.reason));
    return result;
  }

  void begin() {
    state.apply(++last, next_moves(state, plan_placement(state)));
  }

  void report(const std::string& name, const configuration& members) {
    ++last;
    state.apply(last,
                in_catalog::record{name, state.at(name).id, members, last});
  }

  /// @returns The number of moves.
  size_t settle() {
    size_t result = 0;
    while (!next().empty()) {
      begin();
      for (auto& x : plan_placement(state).moves) {
        REQUIRE(++result < 1000);
        report(x.name,
               core::bootstrap_configuration(members_at(digits_of(x.to))));
      }
    }
    return result;
  }

  std::optional<change> change_of_catalog(std::string_view voters) const {
    return change_of_nodes(plan_placement(state),
                           core::bootstrap_configuration(members_at(voters)));
  }

  std::string findings() const {
    std::string result;
    for (auto& x : explain_catalog(plan_placement(state)))
      result += std::string{x.code} + " ";
    return result;
  }

  /// Gives the members of group 0 faults: a letter for each, or a dash for none.
  void break_members(std::string_view faults) {
    for (server_id id; auto fault : faults) {
      auto& machine = state.details["0"].members[++id].machine;
      auto& health = state.nodes[id].contact.health;
      if (fault == 'd')
        health = node_health::down;
      else if (fault == 'f')
        health = node_health::cannot_store;
      else if (fault == 'w')
        state.directories[id] = incarnation_t{3};
      else if (fault == 'h')
        machine = {1, 1, "it has thrown", true, {term_t{1}, index_t{9}}};
      else if (fault == 's')
        machine.problem = in_catalog::cannot_start_text;
      else if (fault == 'b')
        state.stalled[state.at("0").id][id] = "it stays behind";
      else if (fault == 'v')
        machine.problem = "it lacks a version";
    }
  }

  std::string problems() const {
    std::string result;
    for (auto& x : plan_placement(state).problems)
      result += std::string{to_string(x.kind)} + " ";
    return result;
  }

  /// Records that the member of group 0 at this node is on its way to a vote.
  void add_learner(uint64_t id) {
    auto moving = state.at("0").members;
    moving.members.push_back({server_id{id}, std::to_string(id), {}, true});
    report("0", moving);
  }

  void avoid(uint64_t id) {
    state.apply(++last, in_catalog::avoid_nodes{
                          {{"0", state.at("0").id, server_id{id}, "stuck"}}});
  }

  in_catalog::table state;
  index_t last;
  std::string all;
};

} // namespace

TEST_CASE_FIXTURE(
  placed, "a new group goes to nodes that are up, if there are enough") {
  set_health("1", node_health::down);
  CHECK(create(all) == "234");
  CHECK(create("123") == "123");
  node(5).is_retiring = true;
  CHECK(create("345") == "34");
}

TEST_CASE("a new group has no majority in one zone if that can be avoided") {
  for (auto [zones, expected] : {std::pair{"aabbc", "135"},
                                 {"aaa--", "145"},
                                 {"aaaab", "125"},
                                 {"aaaaa", "123"}}) {
    placed it{zones};
    CHECK(it.create(it.all) == expected);
  }
}

TEST_CASE(
  "a group leaves a zone that has its majority, and balance keeps to that") {
  placed it{"aabbc"};
  it.create("123");
  CHECK(it.next() == "123>235 zones;");
  for (auto i = 0; i < 9; ++i)
    it.create("135");
  it.settle();
  for (auto& x : plan_placement(it.state).nodes)
    CHECK(x.members == (x.zone == "c" ? 10 : 5));
}

TEST_CASE_FIXTURE(placed, "new nodes get their share with no needless move") {
  for (auto i = 0; i < 50; ++i)
    create("123");
  CHECK(settle() == 60);
  for (auto& x : plan_placement(state).nodes)
    CHECK(x.members == 30);
}

TEST_CASE_FIXTURE(placed,
                  "balance leaves a group alone that is pinned or not whole") {
  create("123");
  create("123");
  REQUIRE(next() != "");
  SUBCASE("pinned") {
    state.details["0"].is_pinned = state.details["1"].is_pinned = true;
  }
  SUBCASE("a node is down") {
    set_health("3", node_health::down);
  }
  CHECK(next() == "");
}

TEST_CASE_FIXTURE(
  placed, "lost nodes come first, and only so many groups move at a time") {
  state.rules = {.replace_after = 1s, .max_moves = 1};
  create("234");
  create("134");
  node(2).is_retiring = true;
  set_health("1", node_health::lost);
  CHECK(next() == "134>345 lost_node;");
  CHECK(findings()
        == "node_missing node_retiring group_lacks_copies groups_move ");
  auto outdated = next_moves(state, plan_placement(state));
  begin();
  CHECK(state.apply(++last, outdated).code == errc::rejected);
  CHECK(next() == "");
  report("1", core::bootstrap_configuration(members_at("345")));
  CHECK(!change_of_catalog(all));
  CHECK(settle() == 1);
  CHECK(change_of_catalog(all)
        == change{change_kind::remove, {{server_id{2}, {}}}});
}

TEST_CASE_FIXTURE(placed,
                  "a group without a majority is named, and does not move") {
  create("123");
  set_health("12", node_health::lost);
  CHECK(next() == "");
  CHECK(findings() == "node_missing node_missing group_without_majority ");
}

TEST_CASE("no move begins while half of the nodes seem lost") {
  placed it{"------"};
  for (auto* nodes : {"145", "245", "345"})
    it.create(nodes);
  it.set_health("123", node_health::lost);
  CHECK(it.next() == "");
  it.node(1).is_retiring = true;
  CHECK(it.settle() == 3);
}

TEST_CASE_FIXTURE(placed,
                  "a group only moves to a node that runs its versions") {
  create("123");
  node(1).is_retiring = true;
  for (uint64_t id : {1, 2, 3, 5})
    node(id).profile.newest = 2;
  CHECK(next() == "123>235 retiring_node;");
  node(5).profile.oldest = 2;
  CHECK(next() == "");
  CHECK(findings() == "node_retiring group_without_place ");
}

TEST_CASE_FIXTURE(placed, "a move to a node that has failed is given up") {
  create("123");
  node(1).is_retiring = true;
  begin();
  CHECK(change_for(state, state.at("0"))->members.back().id == server_id{4});
  auto moving = state.at("0").members;
  moving.members.front().leave = true;
  moving.members.push_back({server_id{4}, "4", {}, true});
  report("0", moving);
  CHECK(!change_for(state, state.at("0")));
  set_health("4", node_health::down);
  CHECK(next() == "123>123 given_up;");
  begin();
  report("0", state.at("0").initial);
  CHECK(next() == "123>235 retiring_node;");
}

TEST_CASE_FIXTURE(
  placed, "a new leader keeps the health of a node until it knows better") {
  using enum node_health;
  status leader;
  leader.members.value = std::make_shared<configuration>(
    core::bootstrap_configuration(members_at("12")));
  in_catalog::options cfg{.placement = {.replace_after = 10s}};
  for (auto [before, has_answered, silence, after] :
       {std::tuple{lost, false, 0s, lost},
        {lost, false, 2s, lost},
        {lost, true, 0s, up},
        {up, false, 0s, up},
        {up, true, 2s, down},
        {down, true, 10s, lost}}) {
    set_health("2", before);
    leader.peers = {{server_id{2}, index_t(has_answered), {}, {}, silence}};
    CHECK(news_of_nodes(state, leader, cfg)->all.at(server_id{2}).health
          == after);
  }
  // It answers, but its release is too old for the table.
  leader.peers = {{server_id{2}, index_t{1}, {}, {}, 0s}};
  leader.machine_version.left_behind = {server_id{2}};
  CHECK(news_of_nodes(state, leader, cfg)->all.at(server_id{2}).health == down);
}

TEST_CASE_FIXTURE(
  placed, "a node that cannot start its members holds up no other move") {
  state.rules = {.max_moves = 1};
  create("123");
  create("123");
  node(1).is_retiring = true;
  begin();
  auto moving = state.at("0").members;
  moving.members.push_back({server_id{4}, "4", {}, true});
  report("0", moving);
  CHECK(next() == "");
  state.details["0"].members[server_id{4}].machine.problem = "too many groups";
  CHECK(next() == "123>235 retiring_node;");
  CHECK(findings() == "node_retiring member_cannot_run groups_move ");
}

TEST_CASE_FIXTURE(
  placed, "a requested move that can get no majority gives way to a repair") {
  create("123");
  state.apply(++last,
              in_catalog::move_group{"0", {server_id{2}, server_id{3}}});
  SUBCASE("the node is lost") {
    set_health("3", node_health::lost);
  }
  SUBCASE("the node is down, and retired") {
    set_health("3", node_health::down);
    node(3).is_retiring = true;
  }
  SUBCASE("the node cannot store, and is retired") {
    set_health("3", node_health::cannot_store);
    node(3).is_retiring = true;
  }
  begin();
  CHECK(next() == "123>124 lost_node;");
}

TEST_CASE_FIXTURE(
  placed, "a requested move away from a retired node waits for its target") {
  create("123");
  state.apply(++last, in_catalog::move_group{
                        "0", {server_id{1}, server_id{2}, server_id{5}}});
  node(3).is_retiring = true;
  set_health("35", node_health::down);
  CHECK(next() == "");
}

TEST_CASE("a retirement waits for the zone of a new node if that can matter") {
  placed it{"aabcc"};
  it.state.rules = {};
  it.create("134");
  it.node(4).is_retiring = true;
  auto profile = std::exchange(it.node(5).profile, {});
  CHECK(it.next() == "");
  CHECK(it.problems() == "no_place ");
  SUBCASE("the node tells its zone") {
    it.node(5).profile = profile;
    CHECK(it.next() == "134>135 retiring_node;");
  }
  SUBCASE("the node is retired") {
    it.node(5).is_retiring = true;
    CHECK(it.next() == "134>123 retiring_node;");
  }
  SUBCASE("the node is down") {
    it.set_health("5", node_health::down);
    CHECK(it.next() == "");
  }
  SUBCASE("a group that lacks a copy waits only for a node that is up") {
    it.set_health("4", node_health::down);
    CHECK(it.next() == "");
    it.set_health("5", node_health::down);
    CHECK(it.next() == "134>123 lost_node;");
  }
  SUBCASE("another node is as good") {
    it.node(2).profile.zone = "d";
    CHECK(it.next() == "134>123 retiring_node;");
  }
}

TEST_CASE_FIXTURE(placed, "a retired learner does not wait for a voter") {
  node(3).is_retiring = node(4).is_retiring = true;
  CHECK(change_of_catalog("123")
        == change{change_kind::remove, {{server_id{4}, {}}}});
}

TEST_CASE_FIXTURE(
  placed, "a group that begins beside a retiring node gets its size later") {
  state.rules = {};
  node(3).is_retiring = true;
  CHECK(create("123") == "12");
  CHECK(next() == "12>124 too_few_members;");
}

TEST_CASE_FIXTURE(placed,
                  "a member with a new directory may need old versions again") {
  create("123");
  state.details["0"].members[server_id{1}].machine = {2, 2};
  auto members = state.at("0").members;
  ++members.members.front().incarnation;
  report("0", members);
  CHECK(state.details_of("0", server_id{1}).machine.needed == 1);
}

TEST_CASE_FIXTURE(
  placed, "a lost node loses its vote in the catalog if that costs nothing") {
  set_health("1", node_health::lost);
  CHECK(!change_of_catalog("123"));
  CHECK(change_of_catalog("1234")
        == change{change_kind::demote, {{server_id{1}, {}}}});
  CHECK(!change_of_catalog("2345"));
}

// -- the health of groups -----------------------------------------------------

TEST_CASE("a group is judged by what its members are") {
  struct row {
    const char* faults;
    size_t copies;
    bool has_data;
    bool can_commit;
    const char* problems;
  };
  // Down, full disk, wiped, halted, cannot start, lacks the version.
  for (auto x : {row{"---", 3, true, true, ""},
                 {"d--", 2, true, true, "too_few_copies "},
                 {"f--", 2, true, true, "too_few_copies "},
                 {"w--", 2, true, true, "too_few_copies "},
                 {"h--", 2, true, true, "halted "},
                 {"s--", 2, true, true, "cannot_run "},
                 {"v--", 2, true, true, "cannot_run "},
                 {"ww-", 1, false, false, "no_majority "},
                 {"wd-", 1, false, false, "no_majority "},
                 {"ff-", 1, true, false, "no_majority "},
                 {"sd-", 1, true, false, "cannot_run no_majority "},
                 {"hv-", 1, true, true, "halted "},
                 {"hhh", 0, true, true, "halted "}}) {
    std::string faults = x.faults;
    CAPTURE(faults);
    placed it;
    it.create("123");
    it.break_members(faults);
    auto health = judge_group(it.state, it.state.at("0"));
    CHECK(health.wanted == 3);
    CHECK(health.copies == x.copies);
    CHECK(health.has_data == x.has_data);
    CHECK(health.can_commit == x.can_commit);
    CHECK(bool{health.halted_at.index} == (faults == "hhh"));
    CHECK(it.problems() == x.problems);
  }
}

TEST_CASE("a group can commit if one voter has links to a majority") {
  struct row {
    const char* faults;
    /// The reporting node, and the node that it misses.
    std::vector<int> links;
    const char* problems;
  };
  for (auto& x : {row{"---", {14, 52}, ""},
                  {"---", {21}, "broken_link "},
                  {"---", {12, 13}, "broken_link "},
                  {"---", {12, 23, 31}, "no_majority "},
                  {"d--", {12, 31}, "too_few_copies "},
                  {"d--", {32}, "no_majority "}}) {
    placed it;
    it.create("123");
    it.break_members(x.faults);
    for (auto link : x.links)
      it.state.broken_links[server_id(link / 10)].emplace(link % 10);
    CHECK(it.problems() == x.problems);
  }
}

TEST_CASE_FIXTURE(placed, "a problem says what has become of each member") {
  create("123");
  break_members("wf-");
  state.disk_problems[server_id{2}] = "the disk is full";
  CHECK(plan_placement(state).problems.at(0).text
        == "1 of 3 copies work; node 1 has lost its directory; at node 2, the "
           "disk is full");
  CHECK(findings() == "node_cannot_store group_without_majority ");
}

TEST_CASE_FIXTURE(placed, "a group that has too few nodes to grow is named") {
  set_health("345", node_health::lost);
  CHECK(create(all) == "12");
  CHECK(problems() == "too_few_copies ");
}

TEST_CASE_FIXTURE(placed, "a group remembers a copy that has lost its vote, "
                          "although the move that replaces it fails") {
  create("123");
  auto members = state.at("0").members;
  members.voters.pop_back();
  members.members.back().promote = members.members.back().returns = true;
  report("0", members);
  CHECK(problems() == "too_few_copies ");
  set_health("3", node_health::lost);
  begin();
  auto two = core::bootstrap_configuration(members_at("12"));
  report("0", two);
  add_learner(4);
  set_health("4", node_health::down);
  begin();
  report("0", two);
  CHECK(problems() == "too_few_copies ");
  CHECK(next() == "12>125 too_few_members;");
}

TEST_CASE_FIXTURE(
  placed, "a node that has failed a group is the last choice for all others") {
  state.rules.rebalance = false;
  create("123");
  create("123");
  node(1).is_retiring = true;
  avoid(4);
  CHECK(next() == "123>235 retiring_node;123>235 retiring_node;");
  set_health("5", node_health::down);
  CHECK(next() == "123>234 retiring_node;");
  CHECK(problems() == "no_place ");
  node(1).is_retiring = false;
  state.rules.rebalance = true;
  CHECK(next() == "");
  state.apply(++last, in_catalog::remove{"0"});
  CHECK(state.avoided.empty());
}

TEST_CASE_FIXTURE(placed,
                  "a move is taken back even if the group has begun it") {
  create("123");
  state.apply(++last, in_catalog::move_group{"0", {server_id{1}}});
  state.apply(++last, in_catalog::move_group{"0", state.at("0").info().nodes});
  CHECK(plan_placement(state).moves.empty());
  SUBCASE("that move") {
    report("0", core::bootstrap_configuration(members_at("1")));
    CHECK(digits_of(state.details_of("0").wanted) == "123");
  }
  SUBCASE("but no other change") {
    report("0", core::bootstrap_configuration(members_at("124")));
    CHECK(plan_placement(state).moves.empty());
  }
  CHECK(state.withdrawn.empty());
}

TEST_CASE_FIXTURE(placed,
                  "a group gets the requested copies if a target is lost") {
  create("1");
  state.details["0"].grows_to = 0;
  state.apply(++last, in_catalog::move_group{
                        "0", {server_id{1}, server_id{2}, server_id{3}}});
  set_health("3", node_health::lost);
  settle();
  CHECK(digits_of(state.at("0").info().nodes) == "124");
}

TEST_CASE_FIXTURE(
  placed, "a requested move that is given up is named until the next one") {
  create("123");
  in_catalog::move_group request{"0",
                                 {server_id{2}, server_id{3}, server_id{4}}};
  state.apply(++last, request);
  add_learner(4);
  avoid(4);
  CHECK(next() == "123>123 given_up;");
  begin();
  report("0", state.at("0").initial);
  CHECK(findings() == "move_given_up ");
  state.apply(++last, request);
  CHECK(next() == "");
  CHECK(problems() == "");
}

TEST_CASE_FIXTURE(
  placed,
  "a move is stuck when its new member gets no further than it has been") {
  create("123");
  add_learner(4);
  in_catalog::progress_watch watch{{}};
  status leader;
  leader.role = role_name::leader;
  leader.last_index = index_t{100};
  time_point now;
  auto is_stuck_at = [&](uint64_t entry, uint64_t chunks) {
    leader.peers = {{server_id{4}, index_t{entry}, {}, {}}};
    leader.symptoms.snapshots_sent = {{server_id{4}, chunks, 9}};
    now += 20s;
    return !watch.look(state, state.at("0"), leader, now).begun.empty();
  };
  for (uint64_t chunks = 0; chunks < 4; ++chunks)
    CHECK(!is_stuck_at(0, chunks));
  SUBCASE("the snapshot begins again") {
    CHECK(!is_stuck_at(0, 1));
    CHECK(is_stuck_at(0, 2));
  }
  SUBCASE("it catches up, and waits for another one") {
    for (uint64_t entry : {50, 60, 100, 100, 100})
      CHECK(!is_stuck_at(entry, 0));
  }
  SUBCASE("this member does not lead") {
    leader.role = role_name::follower;
    for (auto i = 0; i < 3; ++i)
      CHECK(!is_stuck_at(0, 0));
  }
}

TEST_CASE_FIXTURE(placed, "a voter that does not catch up is no copy") {
  create("123");
  in_catalog::stall_watch watch{{}};
  status leader;
  leader.role = role_name::leader;
  time_point now;
  // The log grows by 100 entries for each look.
  auto copies_at = [&](uint64_t entry, uint64_t chunks = 0) {
    leader.last_index = leader.last_index + 100;
    leader.peers = {{server_id{3}, index_t{entry}, {}, {}}};
    leader.symptoms.snapshots_sent = {{server_id{3}, chunks, 9}};
    now += 6s;
    if (auto news = watch.look(state, state.at("0"), leader, now))
      state.apply(++last, *news);
    return judge_group(state, state.at("0")).copies;
  };
  for (uint64_t chunks : {1, 2, 3, 1})
    CHECK(copies_at(0, chunks) == 3);
  SUBCASE("until it has caught up, also under another leader") {
    CHECK(copies_at(0, 2) == 2);
    watch = in_catalog::stall_watch{{}};
    CHECK(copies_at(50) == 2);
    CHECK(copies_at(600) == 3);
    CHECK(!watch.is_waiting());
  }
  SUBCASE("and no part of a majority") {
    copies_at(0);
    break_members("d--");
    CHECK(problems() == "no_majority ");
    state.apply(++last, in_catalog::remove{"0"});
    CHECK(state.stalled.empty());
  }
  SUBCASE("a fault of its whole node needs no report") {
    break_members("--f");
    copies_at(0);
    CHECK(state.stalled.empty());
  }
}

TEST_CASE_FIXTURE(placed, "a voter is not blamed for its leader's snapshot") {
  create("123");
  status leader;
  leader.id = server_id{1};
  leader.role = role_name::leader;
  leader.last_index = index_t{100};
  leader.peers = {{server_id{3}, {}, {}, "snapshot"}};
  SUBCASE("that gives no bytes") {
    leader.symptoms.snapshot_bytes = 0;
  }
  SUBCASE("that has failed") {
    leader.symptoms.snapshot_problem = "no room";
  }
  in_catalog::stall_watch watch{{}};
  watch.look(state, state.at("0"), leader, {});
  auto news = watch.look(state, state.at("0"), leader, time_point{} + 11s);
  CHECK(news.value()
          .voters.at(server_id{3})
          .starts_with("the member waits for a snapshot"));
}

TEST_CASE("a member that stays broken is replaced if another one works") {
  for (auto [faults, expected] : {std::pair{"h--", "123>234 too_few_members;"},
                                  {"f--", "123>234 too_few_members;"},
                                  {"s--", "123>234 too_few_members;"},
                                  {"b--", "123>234 too_few_members;"},
                                  {"d--", ""},
                                  {"hhh", ""}}) {
    placed it;
    it.create("123");
    it.break_members(faults);
    in_catalog::fault_watch watch;
    time_point now;
    watch.look(it.state, now);
    CHECK(watch.due(it.state, {}, now + 999ms).begun.empty());
    CHECK(it.next() == "");
    it.state.apply(++it.last, watch.due(it.state, {}, now + 1s));
    CHECK(it.next() == expected);
    // The node gets another try some time after the member has left it.
    it.settle();
    watch.look(it.state, now + 2s);
    CHECK(watch.due(it.state, {}, now + 1min).ended.empty());
    it.state.apply(++it.last, watch.due(it.state, {}, now + 3min));
    CHECK(it.state.avoided.empty());
  }
}

TEST_CASE(
  "no entry is skipped that a member with a full disk may have applied") {
  for (auto [faults, expected] :
       {std::pair{"hhh", errc::none}, {"hhf", errc::rejected}}) {
    placed it;
    it.create("123");
    it.break_members(faults);
    in_catalog::mend_group request{"0", {term_t{1}, index_t{9}}};
    CHECK(it.state.apply(++it.last, request).code == expected);
  }
}

TEST_CASE("a voter that is down prevents a skip until its node retires") {
  placed it;
  it.create("123");
  it.break_members("hhd");
  in_catalog::mend_group request{"0", {term_t{1}, index_t{9}}};
  CHECK(it.state.apply(++it.last, request).code == errc::rejected);
  it.state.apply(++it.last, in_catalog::retire_node{server_id{3}});
  CHECK(it.state.apply(++it.last, request).code == errc::none);
}

TEST_CASE_FIXTURE(placed,
                  "the only voter that may not have halted is not replaced") {
  state.rules = {.replace_after = 1s};
  create("123");
  break_members("hh-");
  set_health("3", node_health::lost);
  CHECK(next() == "");
  node(3).is_retiring = true;
  CHECK(next().starts_with("123>124"));
}

TEST_CASE("groups leave a node that was removed from the catalog") {
  placed x{"----"};
  x.state.rules = {};
  x.create("123");
  x.state.nodes.erase(server_id{1});
  CHECK(x.next().starts_with("123>234 "));
}

TEST_CASE("a group with a stuck member is not started again") {
  placed it;
  it.create("123");
  it.break_members("h--");
  it.state.details["0"].members[server_id{2}].machine.problem
    = in_catalog::stuck_text;
  auto answer = it.state.apply(++it.last, in_catalog::mend_group{"0"});
  CHECK(answer.code == errc::rejected);
  CHECK(it.state.details["0"].mended == 0);
}

TEST_CASE_FIXTURE(placed, "a move keeps a copy that works") {
  create("123");
  break_members("h--");
  CHECK(state.apply(++last, in_catalog::move_group{"0", {server_id{1}}}).code
        == errc::rejected);
  CHECK(state.apply(++last, in_catalog::move_group{"0", {server_id{2}}}).code
        == errc::none);
}

TEST_CASE_FIXTURE(placed,
                  "a retired node that is down leaves before the others") {
  node(1).is_retiring = node(3).is_retiring = true;
  set_health("3", node_health::down);
  CHECK(change_of_catalog("123")
        == change{change_kind::remove, {{server_id{3}, {}}}});
}

TEST_CASE("a node shows no plan while its copy gets no news") {
  status own;
  CHECK(!in_catalog::follows_catalog(own));
  own.leader = server_id{2};
  CHECK(in_catalog::follows_catalog(own));
  for (auto symptom :
       {&symptoms::is_leader_unreachable, &symptoms::is_machine_stuck}) {
    auto ailing = own;
    ailing.symptoms.*symptom = true;
    CHECK(!in_catalog::follows_catalog(ailing));
  }
  own.symptoms.commit_waits = 1h;
  CHECK(!in_catalog::follows_catalog(own));
}

TEST_CASE_FIXTURE(placed, "a learner that has not halted prevents a skip") {
  create("123");
  auto members = core::bootstrap_configuration(members_at("123"));
  members.voters.pop_back();
  report("0", members);
  in_catalog::mend_group request{"0", {term_t{1}, index_t{9}}};
  break_members("hh-");
  CHECK(state.apply(++last, request).code == errc::rejected);
  break_members("hhh");
  CHECK(state.apply(++last, request).code == errc::none);
}

TEST_CASE("an emptied node awaits its vote in the groups that can heal") {
  placed x;
  x.create("123");
  auto waits = [&](uint64_t node, uint64_t directory) {
    return in_catalog::readmission::awaited
           == readmission_of(x.state, x.state.at("0"),
                             {server_id{node}, incarnation_t{directory}});
  };
  CHECK_FALSE(waits(3, 1));
  CHECK_FALSE(waits(4, 3));
  CHECK(waits(3, 3));
  auto& all = x.state.records.at("0").members;
  auto& own = all.members.back();
  own.incarnation = incarnation_t{3};
  own.promote = own.returns = true;
  all.voters.pop_back();
  CHECK(waits(3, 3));
  own.returns = false;
  CHECK_MESSAGE(waits(3, 3), "a move has made it a new member");
  std::swap(own.promote, own.leave);
  CHECK_MESSAGE(waits(3, 3), "it is the source of a move");
  own.leave = false;
  x.break_members("-d-");
  all.outgoing = all.voters;
  all.voters.push_back(own.id);
  CHECK(waits(3, 3));
  SUBCASE("until the change has ended") {
    all.outgoing.clear();
  }
  SUBCASE("unless the group has lost its majority") {
    x.break_members("-w-");
  }
  SUBCASE("or its member cannot start") {
    x.break_members("--s");
  }
  CHECK_FALSE(waits(3, 3));
}

TEST_CASE("groups that have left a full disk do not come back at once") {
  placed x{"----"};
  constexpr server_id full{4};
  x.create("123");
  x.create("123");
  x.state.directories[full] = incarnation_t{1};
  x.state.disk_problems[full] = "it is full";
  x.state.avoided[x.state.at("0").id][full] = {"it is full"};
  auto needs_it = false;
  SUBCASE("for the balance") {
    CHECK(x.next() == "");
  }
  SUBCASE("unless they lack a copy") {
    needs_it = true;
    x.set_health("3", node_health::lost);
  }
  x.state.apply(++x.last, in_catalog::report_disk{full, incarnation_t{1}, ""});
  CHECK(x.state.avoided.empty() == needs_it);
  CHECK(x.next().empty() != needs_it);
}
