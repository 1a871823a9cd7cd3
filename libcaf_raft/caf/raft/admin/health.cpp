#include "caf/raft/admin/health.hpp"

#include "caf/raft/admin/json.hpp"
#include "caf/raft/data/awaited_vote.hpp"
#include "caf/raft/http/tokens.hpp"
#include "caf/raft/support/client_credentials.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <ctime>

namespace caf::raft::admin {

namespace {

/// Returns "2026-01-31T12:00:00Z".
std::string utc_text(wall_time x) {
  auto seconds = std::chrono::floor<std::chrono::seconds>(x.time_since_epoch());
  return fmt::format("{:%FT%TZ}", fmt::gmtime(seconds.count()));
}

/// For people who check by hand that it is renewed.
json certificate_view(const status& member) {
  if (!member.certificate)
    return nullptr;
  auto& x = *member.certificate;
  return {{"expires", utc_text(x.expires)},
          {"days_left", x.left / std::chrono::hours(24)}};
}

std::optional<ailment> ailment_of_member(const status& x) {
  // A single slow write must not take all members out of a load balancer.
  constexpr int timeouts_for_disk = 3;
  if (!x.waiting_for.empty())
    return ailment{"no_leader", x.waiting_for};
  if (!x.trouble.empty())
    return ailment{"trouble", x.trouble};
  if (x.symptoms.log_waits > timeouts_for_disk * x.symptoms.election_timeout)
    return ailment{"disk_stuck", "the disk of this member stores nothing"};
  if (x.symptoms.is_machine_stuck)
    return ailment{"machine_stuck", machine_is_stuck_text};
  if (!x.leader)
    return ailment{"no_leader", "this member knows no leader"};
  if (x.symptoms.is_leader_unreachable)
    return ailment{"leader_unreachable",
                   fmt::format("this member cannot reach the leader, member {}",
                               x.leader.value)};
  if (x.symptoms.commit_waits > timeouts_for_disk * x.symptoms.election_timeout)
    return ailment{"commit_waits",
                   "no majority stores the entries of the leader"};
  if (awaits_its_vote(x))
    return ailment{"catching_up",
                   "this member does not count for the majority yet"};
  return std::nullopt;
}

json healthy_view(const status& member, std::span<const reporter> reporters) {
  json result{{"status", "ok"}, {"leader", member.leader.value}};
  if (member.cluster)
    result["cluster_tag"] = tag_of_cluster(member.cluster);
  if (!member.symptoms.list_problem.empty())
    result["warning"] = member.symptoms.list_problem;
  std::vector<finding> findings;
  for (auto& x : reporters)
    if (x.findings)
      x.findings(member, findings);
  // Anyone may ask, and the texts have sizes and paths.
  for (auto& x : findings)
    result["findings"].push_back(x.code);
  return result;
}

} // namespace

std::string tag_of_cluster(cluster_id x) {
  auto hash = hash_of(raft::to_string(x));
  return fmt::format("{:02x}", fmt::join(hash.begin(), hash.begin() + 4, ""));
}

bool awaits_its_vote(const status& x) {
  return x.members.value && awaits_vote(*x.members.value, x.id, x.incarnation);
}

std::optional<ailment> ailment_of(const status& member,
                                  std::span<const reporter> more) {
  auto result = ailment_of_member(member);
  for (auto& x : more)
    if (x.health)
      x.health(member, result);
  return result;
}

metric health_metric(const status& member, std::span<const reporter> more) {
  return {"raft_healthy",
          "1 if the member passes its health check.",
          metric_kind::gauge,
          {{{}, ailment_of(member, more) ? 0.0 : 1.0}}};
}

reporter reporter_of(const client_files& files) {
  auto add = [files](const status& member, std::vector<finding>& to) {
    constexpr auto advice
      = "Correct the file before the next start. The log says what is wrong.";
    if (files.tokens && files.tokens->is_outdated())
      to.push_back(
        {"tokens_refused", log_level::error,
         "The file of tokens cannot be used, so the former tokens stay valid.",
         advice});
    if (member.certificate && member.certificate->is_outdated)
      to.push_back({"certificate_refused", log_level::error,
                    "A changed file for TLS cannot be used, so the former "
                    "certificate, authority and revocation list stay in use.",
                    advice});
  };
  return {.findings = add};
}

http_answer health_answer(const status* member, const health_check& check) {
  std::optional<ailment> verdict;
  if (member == nullptr)
    verdict = {"timeout", "no answer in time; nothing was done"};
  else if (check.is_stopping)
    verdict = {"stopping", "this member is shutting down"};
  else
    verdict = ailment_of(*member, check.reporters);
  // Clients of etcd look at this field, and some expect it at the very beginning.
  json view{{"health", verdict ? "false" : "true"}};
  view.update(verdict
                ? json{{"error", verdict->code}, {"message", verdict->text}}
                : healthy_view(*member, check.reporters));
  // Also with an error: that it has expired may be why there is no leader.
  if (check.is_verbose && member != nullptr)
    view["certificate"] = certificate_view(*member);
  auto result = json_answer(dump(view));
  result.status = verdict ? 503 : 200;
  return result;
}

http_answer live_answer() {
  return json_answer(R"({"status":"live"})");
}

} // namespace caf::raft::admin
