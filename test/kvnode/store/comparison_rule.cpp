#include "kvnode/store/comparison_rule.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

using namespace kvnode;

namespace {

using raft::server_id;

/// @param hashes A letter for each voter, or a dash if it has not reported. Member 1
///               leads, and all are alive.
comparison_facts facts_of(std::string_view hashes) {
  comparison_facts result{.entry = raft::index_t{9}, .leader = server_id{1}};
  for (uint64_t i = 1; i <= hashes.size(); ++i) {
    server_id id{i};
    raft::incarnation_t incarnation{100 + i};
    result.members.members.push_back({id, "", incarnation});
    result.members.voters.push_back(id);
    result.alive.insert(id);
    if (auto hash = hashes[i - 1]; hash != '-')
      result.reports[id] = {result.entry, id, incarnation,
                            static_cast<uint64_t>(hash)};
  }
  return result;
}

/// Returns the result, the named members, and the one that is rebuilt.
std::string decided(const comparison_facts& x) {
  auto verdict = judge(x);
  std::string result{to_string(conclusion_of(verdict))};
  for (auto id : diverged_in(verdict))
    result += " " + std::to_string(id.value);
  if (verdict.rebuilt)
    result += ", rebuilds " + std::to_string(verdict.rebuilt.value);
  return result;
}

} // namespace

TEST_CASE("a member is named only if a majority agrees on another hash") {
  for (auto& row : {std::pair{"a", "equal"},
                    {"aaa", "equal"},
                    {"aa-", "equal"},
                    {"a--", "incomplete"},
                    {"---", "incomplete"},
                    {"aa--", "incomplete"},
                    {"ab", "split"},
                    {"ab-", "split"},
                    {"abc", "split"},
                    {"aabb", "split"},
                    {"aab--", "split"},
                    {"aab", "diverged 3, rebuilds 3"},
                    {"baa", "diverged 1, rebuilds 1"},
                    {"aaab", "diverged 4, rebuilds 4"},
                    {"aaab-", "diverged 4, rebuilds 4"},
                    {"abaca", "diverged 2 4, rebuilds 2"}}) {
    std::string hashes = row.first;
    CAPTURE(hashes);
    CHECK(decided(facts_of(hashes)) == row.second);
  }
}

TEST_CASE("a copy is no second opinion") {
  struct row {
    std::string hashes;
    uint64_t copy;
    std::string result;
    bool confirms;
  };
  for (auto& y : {row{"aba", 3, "split", false},
                  {"a-a", 3, "equal", false},
                  {"aaa", 3, "equal", true},
                  {"aab", 3, "diverged 3, rebuilds 3", true},
                  {"aaaab", 1, "diverged 5, rebuilds 5", true},
                  {"aaab-", 1, "split", false}}) {
    CAPTURE(y.hashes);
    auto x = facts_of(y.hashes);
    x.reports.at(server_id{y.copy}).is_copy = true;
    CHECK(decided(x) == y.result);
    CHECK((judge(x).right_hash != 0 && !judge(x).needs_copies) == y.confirms);
  }
}

TEST_CASE("voters that all agree outvote a learner, also as copies") {
  auto x = facts_of("aaab");
  x.members.voters.resize(3);
  x.reports.at(server_id{2}).is_copy = x.reports.at(server_id{3}).is_copy
    = true;
  CHECK(decided(x) == "diverged 4, rebuilds 4");
}

TEST_CASE("learners are judged, but make no majority") {
  auto x = facts_of("aabbb");
  x.members.voters.resize(3);
  CHECK(decided(x) == "diverged 3 4 5, rebuilds 3");
  x = facts_of("a-baa");
  x.members.voters.resize(3);
  CHECK(decided(x) == "split");
}

TEST_CASE("reports of former incarnations and members do not count") {
  auto x = facts_of("aab");
  x.members.members[2].incarnation = raft::incarnation_t{7};
  CHECK(decided(x) == "equal");
  CHECK(!has_all_reports(x));
  x = facts_of("aab");
  x.members.members[1].incarnation = raft::incarnation_t{7};
  CHECK(decided(x) == "split");
  x = facts_of("aab");
  x.members.members.pop_back();
  x.members.voters.pop_back();
  CHECK(decided(x) == "equal");
}

TEST_CASE("a joint configuration needs both majorities, and rebuilds none") {
  auto x = facts_of("aabbb");
  x.members.outgoing = {server_id{1}, server_id{2}, server_id{3}};
  CHECK(decided(x) == "split");
  x = facts_of("aabaa");
  x.members.outgoing = {server_id{1}, server_id{2}, server_id{3}};
  CHECK(decided(x) == "diverged 3");
  x = facts_of("aab");
  x.are_members_committed = false;
  CHECK(decided(x) == "diverged 3");
}

TEST_CASE("no member is rebuilt unless the majority is still alive") {
  auto x = facts_of("aab");
  x.alive.erase(server_id{2});
  CHECK(decided(x) == "diverged 3");
}

TEST_CASE("the leader is rebuilt first") {
  auto x = facts_of("abaca");
  x.leader = server_id{4};
  CHECK(decided(x) == "diverged 2 4, rebuilds 4");
}

TEST_CASE("the next member waits until the last one is a voter again") {
  auto x = facts_of("abaca");
  x.rebuilt = server_id{4};
  CHECK(decided(x) == "diverged 2 4, rebuilds 4");
  x.reports.erase(server_id{4});
  CHECK(decided(x) == "diverged 2 4, rebuilds 4");
  x = facts_of("abaaa");
  x.rebuilt = server_id{4};
  x.members.members[3].returns = true;
  CHECK(decided(x) == "diverged 2");
  x.members.members[3].returns = false;
  CHECK(decided(x) == "diverged 2, rebuilds 2");
  // An operator has removed it.
  x.rebuilt = server_id{6};
  CHECK(decided(x) == "diverged 2, rebuilds 2");
}

TEST_CASE("the leader waits only for members that are alive") {
  auto x = facts_of("aa-");
  CHECK(!has_all_reports(x));
  x.alive.erase(server_id{3});
  CHECK(has_all_reports(x));
}

TEST_CASE("a verdict says who has which hash") {
  CHECK(verdict_text(judge(facts_of("aab")))
        == "The state of member 3 has diverged from that of the majority. At "
           "entry 9, the hash was 0000000000000061 at members 1, 2; "
           "0000000000000062 at member 3. Member 3 is being rebuilt.");
}
