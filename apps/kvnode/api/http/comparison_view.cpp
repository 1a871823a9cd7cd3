#include "kvnode/api/http/comparison_view.hpp"

#include "kvnode/store/comparison_rule.hpp"

#include <fmt/format.h>

#include <map>
#include <string>

namespace kvnode {

namespace {

std::vector<raft::member> configured_members(const raft::status& x) {
  return x.members.value ? x.members.value->members
                         : std::vector<raft::member>{};
}

} // namespace

json comparison_view(const comparison_verdict& from,
                     const raft::status& member) {
  if (!from.entry)
    return nullptr;
  std::map<raft::server_id, json> hashes;
  for (auto& x : configured_members(member))
    hashes[x.id] = nullptr;
  for (auto& [id, hash] : from.hashes)
    hashes[id] = fmt::format("{:016x}", hash);
  auto diverged = diverged_in(from);
  auto members = json::array();
  for (auto& [id, hash] : hashes)
    members.push_back(
      {{"id", id.value}, {"hash", hash}, {"diverged", diverged.contains(id)}});
  return {{"index", from.entry.value},
          {"result", to_string(conclusion_of(from))},
          {"members", std::move(members)},
          {"rebuilt", from.rebuilt ? json(from.rebuilt.value) : json(nullptr)},
          {"text", verdict_text(from)}};
}

std::vector<raft::finding> comparison_findings(const comparison_news& from) {
  std::vector<raft::finding> result;
  auto named = diverged_in(from.verdict);
  if (conclusion_of(from.verdict) == comparison_result::split)
    result.push_back(
      {"states_differ", raft::log_level::warning, verdict_text(from.verdict),
       "No member is rebuilt. Start the missing voters and run kvctl compare, "
       "or decide by hand which state is right (docs/operate/comparing.md)."});
  else if (!named.empty())
    result.push_back(
      {"member_diverged",
       from.is_wrong ? raft::log_level::error : raft::log_level::warning,
       verdict_text(from.verdict),
       "Members are rebuilt one at a time, while a majority of the others is "
       "up. If this lasts, read the log of the member.",
       {named.begin(), named.end()}});
  else if (from.is_wrong)
    result.push_back(
      {"member_diverged", raft::log_level::error,
       "The state of this member had diverged before its restart.",
       "It serves again when a comparison has confirmed its state. Start the "
       "missing voters, and run kvctl compare at another member."});
  for (auto id : from.named_of_late)
    if (!named.contains(id))
      result.push_back(
        {"member_had_diverged",
         raft::log_level::info,
         fmt::format("Within the last hour, the state of member {} differed "
                     "from that of the majority.",
                     id.value),
         "Check the memory of its machine. Clients may have read wrong values "
         "there.",
         {id}});
  return result;
}

std::vector<raft::metric> comparison_metrics(const comparison_news& from,
                                             const raft::status& member) {
  auto gauge = [](std::string_view name, std::string_view help, uint64_t x) {
    return single_metric(name, help, static_cast<double>(x));
  };
  auto found = conclusion_of(from.verdict);
  std::vector result{
    gauge("kvnode_compared_index",
          "The entry at which the members have last compared their states.",
          from.verdict.entry.value),
    gauge("kvnode_states_differ", "1 if the states differed then.",
          found == comparison_result::diverged
            || found == comparison_result::split)};
  // A counter has to exist before it rises, or `increase` misses that.
  auto counts = from.times_named;
  for (auto& x : configured_members(member))
    counts.emplace(x.id, 0);
  raft::metric named{"kvnode_divergences_total",
                     "How often a member has diverged from the majority.",
                     raft::metric_kind::counter,
                     {}};
  for (auto& [id, count] : counts)
    named.samples.push_back({{{"member", std::to_string(id.value)}},
                             static_cast<double>(count),
                             0,
                             {}});
  if (!counts.empty())
    result.push_back(std::move(named));
  return result;
}

} // namespace kvnode
