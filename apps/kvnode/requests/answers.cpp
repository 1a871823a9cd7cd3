#include "kvnode/requests/answers.hpp"

#include "kvnode/backup/backup_service.hpp"
#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/requests/comparison_routes.hpp"
#include "kvnode/requests/damage_counts.hpp"
#include "kvnode/requests/explanation.hpp"
#include "kvnode/requests/store_routes.hpp"
#include "kvnode/store/key_table.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <string>

namespace kvnode {

namespace {

using raft::errc;

/// Whether a request only reads, so that a failed one has changed nothing.
bool changes_nothing(answer_kind kind) {
  return kind != answer_kind::write && kind != answer_kind::transaction
         && kind != answer_kind::leadership && kind != answer_kind::snapshot
         && kind != answer_kind::change && kind != answer_kind::plain_change;
}

unsigned status_of(errc code, answer_kind kind) {
  switch (code) {
    case errc::none:
      return 200;
    case errc::invalid_argument:
      return 400;
    case errc::compacted:
      return 404;
    case errc::rejected:
    case errc::session_ended:
      return 409;
    case errc::too_large:
      return 413;
    case errc::overloaded:
      return 429;
    case errc::outcome_unknown:
    case errc::storage_failed:
    case errc::machine_failed:
      // After a failed write, the contents of the disk are unknown.
      return changes_nothing(kind) ? 503 : 504;
    case errc::no_leader:
    case errc::no_space:
    case errc::wrong_cluster:
    case errc::removed:
    case errc::update_pending:
      return 503;
  }
  return 503;
}

/// The default message of an error code.
std::string_view explain(errc code, answer_kind kind) {
  switch (code) {
    case errc::none:
      return "done";
    case errc::no_leader:
      return "no leader or no majority; nothing was done";
    case errc::overloaded:
      return "too many requests are waiting; nothing was done";
    case errc::no_space:
      return "no space left on the disk; nothing was done";
    case errc::outcome_unknown:
      return changes_nothing(kind)
               ? "no answer in time; nothing was done"
               : "no answer in time; the change may or may not take effect";
    case errc::rejected:
      return "not possible in the current state";
    case errc::invalid_argument:
      return "the request is invalid";
    case errc::too_large:
      return "the value is too large";
    case errc::compacted:
      return "this part of the log has been compacted";
    case errc::storage_failed:
      return "the disk of this member failed";
    case errc::wrong_cluster:
      return "this member belongs to another cluster";
    case errc::removed:
      return "this member was removed from the cluster";
    case errc::session_ended:
      return "the session has ended";
    case errc::update_pending:
      return "a member is not updated yet; nothing was done";
    case errc::machine_failed:
      return "the state machine of this member failed";
  }
  return "";
}

std::string_view name_of(errc code, answer_kind kind) {
  if (code == errc::outcome_unknown && changes_nothing(kind))
    return "timeout";
  if (code == errc::invalid_argument)
    return "bad_request";
  return raft::to_string(code);
}

http_answer failed(errc code, answer_kind kind, const std::string& text) {
  return error_answer(status_of(code, kind), name_of(code, kind),
                      text.empty() ? explain(code, kind) : text);
}

/// Adds the ways to this member's data if a local read has come before a leader.
std::string with_ways_out(const reply_plan& plan, const raft::outcome& x) {
  if (x.code != errc::no_leader || !plan.is_local || x.text.empty())
    return x.text;
  return x.text
         + ". consistency=at-least:1 reads its last snapshot, which may be "
           "older than earlier answers. If the majority is lost for good, stop "
           "this member: kvnode export writes all its keys, and kvnode recover "
           "makes a new cluster of them";
}

/// The version in the ETag of a key; none if the key does not exist.
std::optional<version_t> tag_of(version_t version) {
  return version ? std::optional{version} : std::nullopt;
}

http_answer written(const answer& from) {
  http_answer result;
  result.status = 204;
  result.version = tag_of(from.version);
  return result;
}

/// Applies If-Match and If-None-Match to a read (RFC 9110, 13.2.2).
/// @param found The answer without these conditions, with its version if it has
///              one.
http_answer checked(const reply_plan& plan, http_answer found) {
  auto fits = [&](const entity_tags& xs) {
    return found.version ? xs.fit(*found.version) : xs.any;
  };
  if (plan.only && !fits(*plan.only)) {
    auto result = error_answer(412, "precondition_failed",
                               "the version does not match");
    result.version = found.version;
    return result;
  }
  if (!fits(plan.known))
    return found;
  http_answer result;
  result.status = 304;
  result.version = found.version;
  return result;
}

http_answer found(const reply_plan& plan, const answer& from) {
  http_answer result;
  result.version = from.version;
  result.content = http_answer::content_t::octets;
  result.view = raft::as_text(from.value);
  return checked(plan, std::move(result));
}

http_answer of_store(const reply_plan& plan, const answer& from) {
  switch (from.kind) {
    case answer::kind_t::done:
      return written(from);
    case answer::kind_t::not_found:
      return error_answer(404, "not_found", "key not found");
    case answer::kind_t::precondition_failed:
      return precondition_failed(from.version);
    case answer::kind_t::found:
      return found(plan, from);
    case answer::kind_t::page:
      return json_answer(page_json(from));
    case answer::kind_t::no_space:
      return store_refusal(store_error::no_space);
    case answer::kind_t::busy:
      return store_refusal(store_error::busy);
  }
  return failed(errc::storage_failed, plan.kind, {});
}

http_answer of_request(const reply_plan& plan, const raft::bytes& from) {
  auto result = decode_result(from);
  if (!result)
    return failed(errc::storage_failed, plan.kind, result.error().text);
  return result->error == store_error::none ? plan.show(plan, *result)
                                            : store_refusal(result->error);
}

http_answer of_store(const reply_plan& plan, const raft::bytes& from) {
  if (plan.show)
    return of_request(plan, from);
  auto decoded = decode_answer(from);
  return decoded
           ? of_store(plan, *decoded)
           : failed(errc::storage_failed, plan.kind, decoded.error().text);
}

template <class Answer>
http_answer of_read_or_write(const reply_plan& plan, const Answer& from,
                             const raft::read_as::stamp& stamp) {
  auto result = of_store(plan, from);
  if (plan.stamped)
    result.stamp = stamp;
  return result;
}

/// Returns "2026-01-31T12:00:00Z".
std::string utc_text(raft::wall_time x) {
  auto seconds
    = std::chrono::duration_cast<std::chrono::seconds>(x.time_since_epoch());
  time_t time = seconds.count();
  std::tm parts{};
  gmtime_r(&time, &parts);
  char text[32];
  return {text, std::strftime(text, sizeof(text), "%FT%TZ", &parts)};
}

/// The certificate as JSON, for people who check by hand that it is renewed.
std::string certificate_json(const raft::status& status) {
  if (!status.certificate)
    return "null";
  auto& x = *status.certificate;
  return fmt::format(R"({{"expires":"{}","days_left":{}}})",
                     utc_text(x.expires), x.left / std::chrono::hours(24));
}

/// @param findings Those of the store. It serves in spite of them.
http_answer of_health(const reply_plan& plan, const raft::status& status,
                      const comparison_news& compared,
                      const std::vector<raft::finding>& findings) {
  // A single slow write must not take all members out of a load balancer.
  constexpr int timeouts_for_disk = 3;
  if (compared.is_wrong)
    return error_answer(
      503, "diverged",
      "the state of this member differs from that of the majority");
  if (!status.waiting_for.empty())
    return error_answer(503, "no_leader", status.waiting_for);
  if (!status.trouble.empty())
    return error_answer(503, "trouble", status.trouble);
  if (status.symptoms.log_waits
      > timeouts_for_disk * status.symptoms.election_timeout)
    return error_answer(503, "disk_stuck",
                        "the disk of this member stores nothing");
  if (!status.leader)
    return error_answer(503, "no_leader", "this member knows no leader");
  if (status.symptoms.is_leader_unreachable)
    return error_answer(
      503, "leader_unreachable",
      fmt::format("this member cannot reach the leader, member {}",
                  status.leader.value));
  if (plan.is_catching_up)
    return error_answer(
      503, "catching_up",
      "this member has not caught up with the leader since its start");
  nlohmann::ordered_json result{{"status", "ok"},
                                {"leader", status.leader.value}};
  // Enough to tell clusters apart. The id itself is for those with a token.
  if (status.cluster)
    result["cluster_tag"] = fmt::format(
      "{:08x}", sip_hash({status.cluster.value, 0}, "health") >> 32);
  if (!status.symptoms.list_problem.empty())
    result["warning"] = status.symptoms.list_problem;
  // Anyone may ask, and the texts have sizes and paths.
  for (auto& x : findings)
    result["findings"].push_back(x.code);
  return json_answer(result.dump());
}

/// Adds the field that clients of etcd look at.
http_answer with_verdict(http_answer health) {
  health.text.insert(health.text.size() - 1,
                     fmt::format(R"(,"health":"{}")", health.status == 200));
  return health;
}

/// Adds the certificate, also to an error: that it has expired may be why there
/// is no leader.
http_answer with_certificate(http_answer health, const raft::status& status) {
  health.text.insert(health.text.size() - 1,
                     fmt::format(R"(,"certificate":{})",
                                 certificate_json(status)));
  return health;
}

http_answer with_capacity(http_answer status, const reply_plan& plan) {
  if (plan.capacity != nullptr)
    status.text.insert(status.text.size() - 1,
                       R"(,"capacity":)"
                         + capacity_json(plan.capacity->report()));
  return status;
}

std::vector<raft::finding> store_findings(const reply_plan& plan,
                                          const comparison_news& compared) {
  auto result = comparison_findings(compared);
  if (plan.capacity != nullptr)
    for (auto& x : findings_of(plan.capacity->report()))
      result.push_back(std::move(x));
  if (plan.backups != nullptr)
    if (auto found = backup_finding(plan.backups->report()))
      result.push_back(std::move(*found));
  if (damage_so_far().is_damaged)
    result.push_back(
      {"disk_damaged", raft::log_level::warning,
       "The disk of this member has damage, or cannot be searched for it.",
       "Do not restart this member: its memory has a good copy. Take a backup, "
       "and keep the others running. Its log says what it does."});
  return result;
}

http_answer of_status(const reply_plan& plan, const raft::status& status,
                      const http_counters& counts) {
  auto compared = plan.comparisons != nullptr ? plan.comparisons->news()
                                              : comparison_news{};
  switch (plan.kind) {
    case answer_kind::members: {
      auto result = json_answer(members_json(status));
      // An uncommitted configuration may be replaced by another one at the same
      // index.
      if (status.members.value && status.members.index <= status.commit_index)
        result.version = status.members.index;
      return checked(plan, std::move(result));
    }
    case answer_kind::health: {
      auto result = with_verdict(
        plan.is_stopping
          ? error_answer(503, "stopping", "this member is shutting down")
          : of_health(plan, status, compared, store_findings(plan, compared)));
      return plan.verbose ? with_certificate(std::move(result), status)
                          : result;
    }
    case answer_kind::live:
      return json_answer(R"({"status":"live"})");
    case answer_kind::explanation:
      return explanation_answer(status, plan.as_text,
                                store_findings(plan, compared));
    default:
      return with_capacity(json_answer(status_json(status, counts, plan.history,
                                                   plan.backups,
                                                   compared.verdict)),
                           plan);
  }
}

/// Returns true if this member knows the configuration at this index, and the
/// wanted member is not in it.
bool lacks(const raft::status& status, raft::index_t newest,
           const raft::wanted_member& member) {
  auto& known = status.members;
  // An uncommitted one may differ from that of the leader.
  if (known.value == nullptr || known.index != newest
      || newest > status.commit_index)
    return false;
  auto& all = known.value->members;
  return std::none_of(all.begin(), all.end(), [&](const raft::member& x) {
    return member.id ? x.id == member.id : x.address == member.address;
  });
}

} // namespace

http_answer make_answer(const reply_plan& plan, const raft::outcome& result) {
  if (result.code != errc::none)
    return failed(result.code, plan.kind, with_ways_out(plan, result));
  if (plan.kind == answer_kind::snapshot)
    return json_answer(
      fmt::format(R"({{"index":{}}})", result.entry.index.value));
  if (plan.kind != answer_kind::leadership)
    return of_read_or_write(plan, result.answer, result.stamp);
  return json_answer(plan.to ? fmt::format(R"({{"leader":{}}})", plan.to.value)
                             : std::string{"{}"});
}

http_answer make_answer(const reply_plan& plan, const looked_up& reply) {
  return of_read_or_write(plan, reply.result, reply.stamp);
}

bool is_healthy(const raft::status& status, const comparison_news& compared,
                bool has_caught_up) {
  reply_plan plan;
  plan.is_catching_up = !has_caught_up;
  return of_health(plan, status, compared, {}).status == 200;
}

http_answer key_answer(const reply_plan& plan, const answer& from) {
  return of_store(plan, from);
}

std::string timing_text(const reply_plan& plan, const raft::stage_times& times,
                        raft::time_point now) {
  std::string result;
  auto add = [&](std::string_view name, raft::timespan x) {
    using milliseconds = std::chrono::duration<double, std::milli>;
    if (x.count() > 0)
      append_format(result, "{}{};dur={:.3f}", result.empty() ? "" : ", ", name,
                    milliseconds(x).count());
  };
  add("parse", plan.taken - plan.arrived);
  add("queue", times.queue);
  add("forward", times.forward);
  add("append", times.append);
  add("quorum", times.quorum);
  add("apply", times.apply);
  add("total", now - plan.arrived);
  return result;
}

http_answer make_answer(const reply_plan& plan, const raft::status& status,
                        const http_counters& counts) {
  auto result = of_status(plan, status, counts);
  // Lets the console of one member show the others. Pages of other origins
  // cannot do that, since they do not know the cluster's id.
  if (status.cluster && plan.cors.empty()
      && plan.cluster == raft::to_string(status.cluster))
    result.header = "Access-Control-Allow-Origin: *\r\n";
  return result;
}

http_answer make_answer(const raft::log_page& page) {
  if (page.code != errc::none)
    return failed(page.code, answer_kind::log, page.text);
  return json_answer(log_json(page));
}

http_answer make_answer(const reply_plan& plan,
                        const raft::members_changed& change) {
  // Only a leader's answer has an index to compare with.
  if (change.code == errc::rejected && plan.only_at
      && *plan.only_at != change.index) {
    auto result = error_answer(412, "precondition_failed", change.text);
    result.version = change.index;
    return result;
  }
  if (change.code != errc::none)
    return failed(change.code, plan.kind, change.text);
  http_answer result;
  if (plan.kind == answer_kind::plain_change)
    result.status = 204;
  else
    result = json_answer(change_json(change));
  result.version = change.index;
  return result;
}

plan find_member(const raft::wanted_member& member, raft::index_t newest,
                 const http_answer& refusal) {
  plan result{ask_status{}, answer_kind::status};
  result.then.next_by_status = [=](const raft::status& status) -> plan {
    if (!lacks(status, newest, member))
      return refusal;
    return error_answer(
      404, "not_found",
      member.id ? fmt::format("there is no member {}", member.id.value)
                : fmt::format("there is no member at {}", member.address));
  };
  return result;
}

http_answer late_answer(const reply_plan& plan) {
  auto result = failed(errc::outcome_unknown, plan.kind, {});
  return plan.kind == answer_kind::health ? with_verdict(std::move(result))
                                          : result;
}

} // namespace kvnode
