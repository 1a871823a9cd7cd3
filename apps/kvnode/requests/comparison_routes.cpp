#include "kvnode/requests/comparison_routes.hpp"

#include "kvnode/requests/answers.hpp"
#include "kvnode/requests/audit.hpp"
#include "kvnode/requests/store_routes.hpp"
#include "kvnode/store/comparison_rule.hpp"

#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <string>

namespace kvnode {

namespace {

/// Waits for the verdict of its own comparison, or of a later one that has replaced it.
class comparison_call final : public call {
public:
  comparison_call(call_channel& channel, const comparison_table& table)
    : channel_(channel),
      table_(table) {
    // nop
  }

  void on_message(std::string_view) override {
    channel_.ask(raft::request_kind::command, encode_request(compare_states{}),
                 {}, [this](const raft::outcome& x) {
                   if (x.code != raft::errc::none)
                     return channel_.answer(make_answer(reply_plan{}, x));
                   entry_ = x.entry.index;
                   on_alarm();
                 });
  }

  void on_alarm() override {
    channel_.ask_status([this](const raft::status_report& x) {
      auto verdict = table_.news().verdict;
      if (verdict.entry >= entry_)
        channel_.answer(json_answer(dump(comparison_view(verdict, x.value))));
      else if (++looks_ * pause > most_time)
        channel_.answer(
          error_answer(503, "timeout", "the comparison has no verdict yet"));
      else
        channel_.set_alarm(pause);
    });
  }

  void on_stop() override {
    channel_.answer(
      error_answer(503, "stopping", "this member is shutting down"));
  }

private:
  static constexpr std::chrono::milliseconds pause{25};
  static constexpr std::chrono::minutes most_time{10};

  call_channel& channel_;
  const comparison_table& table_;
  raft::index_t entry_{};
  int64_t looks_ = 0;
};

std::vector<raft::member> configured_members(const raft::status& x) {
  return x.members.value ? x.members.value->members
                         : std::vector<raft::member>{};
}

/// Begins a comparison, and answers with its verdict.
plan compare_members(const routed_request& x) {
  auto* table = x.options->comparisons.get();
  if (table == nullptr || !x.access.has_history())
    return store_refusal(store_error::not_switched);
  plan result{open_call{[table](call_channel& channel) {
    return std::make_unique<comparison_call>(channel, *table);
  }}};
  result.then.audit = audit_action("compare the states");
  return result;
}

} // namespace

route_rows comparison_routes() {
  using namespace routing;
  static constexpr route_row rows[] = {
    {"/compare", posting, admins, compare_members},
  };
  return rows;
}

void refuse_if_for_store(plan& x) {
  if (!std::holds_alternative<ask_store>(x.first)
      && !std::holds_alternative<ask_key>(x.first)
      && !std::holds_alternative<open_call>(x.first))
    return;
  auto has_token = x.then.has_token;
  x = {error_answer(503, "diverged",
                    "the state of this member differs from that of the "
                    "majority; nothing was done. Ask another member")};
  x.then.has_token = has_token;
}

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
    return raft::metric{name,
                        help,
                        raft::metric_kind::gauge,
                        {{{}, static_cast<double>(x), 0, {}}}};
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
