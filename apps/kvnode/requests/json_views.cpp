#include "kvnode/requests/json_views.hpp"

#include "kvnode/backup/backup_service.hpp"
#include "kvnode/requests/comparison_routes.hpp"
#include "kvnode/requests/json_fields.hpp"
#include "kvnode/requests/request_fields.hpp"
#include "kvnode/store/comparison_rule.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <variant>

namespace kvnode {

namespace {

/// The maximum size of a value in /status, in bytes.
constexpr size_t max_status_value = 4096;

/// The maximum size of the commands in a page of the log, in bytes; a page has
/// at least one entry.
constexpr size_t max_log_page_bytes = 4 << 20;

template <class Tag>
json number_or_null(raft::number<Tag> x) {
  return x ? json(x.value) : json(nullptr);
}

json text_or_null(const std::string& x) {
  return x.empty() ? json(nullptr) : json(x);
}

void set_condition(json& to, const condition& from) {
  switch (from.kind) {
    case condition::kind_t::always:
      break;
    case condition::kind_t::absent:
      to["if_none_match"] = "*";
      break;
    case condition::kind_t::present:
      to["if_match"] = "*";
      break;
    case condition::kind_t::version:
      to["if_match"] = raft::to_string(from.version);
      break;
  }
}

json write_view(const command& cmd, size_t max_value) {
  json result;
  result["op"] = cmd.op == command::op_t::put ? "put" : "delete";
  set_text(result, "key", cmd.key);
  if (cmd.op == command::op_t::put) {
    if (cmd.value.size() <= max_value)
      set_text(result, "value", raft::as_text(cmd.value));
    else
      result["value_size"] = cmd.value.size();
  }
  set_condition(result, cmd.only);
  return result;
}

/// Shows a single write as such, and others by the first key that they may write.
json transaction_view(const transaction& from, size_t max_value) {
  if (from.comparisons.empty() && from.success.size() == 1) {
    auto* put = std::get_if<put_key>(&from.success.front());
    if (put != nullptr && !put->keeps_value)
      return write_view({.key = put->key, .value = raft::as_bytes(put->value)},
                        max_value);
    auto* del = std::get_if<delete_keys>(&from.success.front());
    if (del != nullptr && del->keys.end.empty())
      return write_view({.op = command::op_t::del, .key = del->keys.key}, 0);
  }
  json result{{"op", "txn"}};
  for_each_range(from, [&](key_range keys, bool writes) {
    if (writes && result.size() == 1)
      set_text(result, "key", keys.key.substr(0, max_key_size));
  });
  return result;
}

json request_view(const store_request& from, size_t max_value) {
  if (auto* x = std::get_if<transaction>(&from))
    return transaction_view(*x, max_value);
  if (auto* x = std::get_if<grant_lease>(&from))
    return {{"op", "grant"}, {"ttl", x->seconds}};
  if (auto* x = std::get_if<renew_lease>(&from))
    return {{"op", "renew"}, {"lease", std::to_string(x->id)}};
  if (auto* x = std::get_if<revoke_lease>(&from))
    return {{"op", "revoke"}, {"lease", std::to_string(x->id)}};
  if (auto* x = std::get_if<expire_lease>(&from))
    return {{"op", "expire"}, {"lease", std::to_string(x->id)}};
  if (auto* x = std::get_if<compact_history>(&from))
    return {{"op", "compact"}, {"revision", x->revision.value}};
  if (auto* x = std::get_if<member_card>(&from))
    return {{"op", "announce"}, {"member", x->id.value}};
  if (std::holds_alternative<compare_states>(from))
    return {{"op", "compare"}};
  if (auto* x = std::get_if<report_hash>(&from))
    return {{"op", "report"}, {"member", x->member.value}};
  if (auto* x = std::get_if<comparison_verdict>(&from))
    return {{"op", "verdict"}, {"result", to_string(conclusion_of(*x))}};
  return {{"op", "unknown"}};
}

json command_view(raft::bytes_view payload, size_t max_value) {
  auto any = decode_any_command(payload);
  if (!any)
    return json{{"op", "unknown"}, {"size", payload.size()}};
  if (auto* cmd = std::get_if<command>(&*any))
    return write_view(*cmd, max_value);
  return request_view(std::get<store_request>(*any), max_value);
}

json members_view(const raft::configuration& from) {
  auto result = json::array();
  auto is_in = [](auto& xs, raft::server_id id) {
    return std::binary_search(xs.begin(), xs.end(), id);
  };
  for (auto& x : from.members) {
    json member{{"id", x.id.value},
                {"address", x.address},
                {"voter", is_in(from.voters, x.id)}};
    if (x.incarnation)
      member["incarnation"] = fmt::format("{:016x}", x.incarnation.value);
    if (x.promote)
      member["promote"] = true;
    if (x.leave)
      member["leave"] = true;
    if (!from.outgoing.empty())
      member["outgoing_voter"] = is_in(from.outgoing, x.id);
    result.push_back(std::move(member));
  }
  return result;
}

/// Like `members_view`, with the version of this member and of those that it is
/// connected to.
json members_with_versions(const raft::status& from) {
  if (!from.members.value)
    return json::array();
  std::map<raft::server_id, std::string> versions{{from.id, from.version}};
  for (auto& x : from.symptoms.connections)
    versions.emplace(x.id, x.version);
  auto result = members_view(*from.members.value);
  for (auto& member : result) {
    auto& version = versions[raft::server_id{member["id"].get<uint64_t>()}];
    if (!version.empty())
      member["version"] = version;
  }
  return result;
}

json machine_version_view(const raft::machine_version_status& from) {
  auto held_up_by = json::array();
  for (auto id : from.held_up_by)
    held_up_by.push_back(id.value);
  return {{"running", from.running},
          {"since", from.since.value},
          {"oldest", from.oldest},
          {"newest", from.newest},
          {"held_up_by", std::move(held_up_by)}};
}

/// Sets the fields of an entry other than its index and term.
void set_content(json& to, const raft::entry& from, size_t max_value) {
  switch (from.kind()) {
    case raft::entry_kind::noop:
      to["kind"] = "noop";
      return;
    case raft::entry_kind::command:
      to["kind"] = "command";
      to["command"] = command_view(from.payload(), max_value);
      return;
    case raft::entry_kind::operation:
      to["kind"] = "operation";
      return;
    case raft::entry_kind::configuration:
      to["kind"] = "configuration";
      if (from.configuration())
        to["members"] = members_view(*from.configuration());
      return;
  }
}

json entry_view(const raft::entry& from) {
  json result{{"index", from.index().value}, {"term", from.term().value}};
  set_content(result, from, ~size_t{0});
  return result;
}

int64_t ms(raft::timespan x) {
  using namespace std::chrono;
  return duration_cast<milliseconds>(x).count();
}

double us(std::chrono::duration<double, std::micro> x) {
  return x.count();
}

json us_or_null(std::optional<raft::timespan> x) {
  return x ? json(us(*x)) : json(nullptr);
}

json peers_view(const raft::status& from) {
  auto result = json::array();
  for (auto& x : from.peers)
    result.push_back({{"id", x.id.value},
                      {"match_index", x.match_index.value},
                      {"next_index", x.next_index.value},
                      {"state", x.state},
                      {"last_ack_ms", ms(x.last_ack)},
                      {"round_trip_us", us_or_null(x.round_trip)},
                      {"usual_ack_us", us_or_null(x.usual_ack)},
                      {"priority", x.priority}});
  return result;
}

/// Latencies by request and stage, in microseconds.
json stages_view(const raft::status& from) {
  auto result = json::object();
  for (auto& x : from.stages)
    result[std::string{x.request}][std::string{x.stage}]
      = {{"count", x.count},     {"p50", us(x.p50)}, {"p99", us(x.p99)},
         {"max", us(x.largest)}, {"sum", us(x.sum)}, {"below", x.below}};
  return result;
}

json last_log_view(const raft::entry& from) {
  if (!from.index())
    return nullptr;
  json result{{"term", from.term().value}, {"index", from.index().value}};
  set_content(result, from, max_status_value);
  return result;
}

json backup_view(const backup_report& from) {
  if (from.schedule.directory.empty())
    return nullptr;
  json result{{"every_ms", from.schedule.every.count()},
              {"newest", nullptr},
              {"problem", text_or_null(on_one_line(from.problem))}};
  if (auto& x = from.newest)
    result["newest"] = {{"file", on_one_line(x->path)},
                        {"age_ms", ms(from.now - x->time)},
                        {"revision", x->revision},
                        {"bytes", x->bytes}};
  return result;
}

void set_revisions(json& to, const change_source* from) {
  auto known = from != nullptr ? from->present() : change_source::bounds{};
  to["revision"] = known.has_history ? json(known.newest.value) : json{};
  to["compacted"] = known.has_history ? json(known.compacted.value) : json{};
  to["keys"] = known.keys;
}

/// @param next The first key after the page; empty if there is none.
json page_view(json items, std::string_view next) {
  json result{{"items", std::move(items)}};
  if (next.empty())
    result["next"] = nullptr;
  else
    set_text(result, "next", next);
  return result;
}

} // namespace

std::string status_json(const raft::status& from, const http_counters& counts,
                        const change_source* history,
                        const backup_service* backups,
                        const comparison_verdict& compared) {
  json result{
    {"id", from.id.value},
    {"role", raft::to_string(from.role)},
    {"term", from.term.value},
    {"leader", number_or_null(from.leader)},
    {"commit_index", from.commit_index.value},
    {"applied_index", from.applied_index.value},
    {"first_index", from.first_index.value},
    {"last_index", from.last_index.value},
    {"snapshot_index", from.snapshot_index.value},
    {"members", members_with_versions(from)},
  };
  if (from.role == raft::role_name::leader) {
    result["peers"] = peers_view(from);
    result["leader_uptime_ms"]
      = ms(from.leader_uptime.value_or(raft::timespan{}));
  }
  result["last_log"] = last_log_view(from.last_entry);
  result["cluster_id"] = from.cluster ? json(raft::to_string(from.cluster))
                                      : json(nullptr);
  result["incarnation"] = fmt::format("{:016x}", from.incarnation.value);
  result["version"] = from.version;
  result["priority"] = from.priority;
  result["machine_version"] = machine_version_view(from.machine_version);
  set_revisions(result, history);
  result["comparison"] = comparison_view(compared, from);
  result["waiting_for"] = text_or_null(from.waiting_for);
  result["trouble"] = text_or_null(from.trouble);
  result["leader_unreachable"] = from.symptoms.is_leader_unreachable;
  if (backups != nullptr)
    result["backup"] = backup_view(backups->report());
  result["stages_us"] = stages_view(from);
  result["http"] = {{"connections", counts.connections},
                    {"requests", counts.requests}};
  return dump(result);
}

std::string members_json(const raft::status& from) {
  json result{{"index", nullptr}, {"members", members_with_versions(from)}};
  if (from.members.value)
    result["index"] = from.members.index.value;
  return dump(result);
}

std::string change_json(const raft::members_changed& from) {
  return dump({{"index", from.index.value},
               {"members", members_view(from.members)},
               {"losses_survived", from.losses_survived}});
}

std::string entry_json(const raft::entry& from) {
  return entry_view(from).dump(-1, ' ', true, json::error_handler_t::replace);
}

std::string log_json(const raft::log_page& from) {
  auto list = json::array();
  json next = nullptr;
  size_t taken = 0;
  for (auto& x : from.content) {
    // JSON writes a control character in up to six bytes.
    auto text = raft::as_text(x.payload());
    taken += text.size()
             + 5
                 * static_cast<size_t>(std::ranges::count_if(
                   text, [](unsigned char c) { return c < ' '; }));
    if (taken > max_log_page_bytes && !list.empty())
      break;
    list.push_back(entry_view(x));
  }
  if (!list.empty()) {
    auto last = from.content[list.size() - 1].index();
    if (last < from.last_index)
      next = last.value + 1;
  }
  json result{{"first_index", from.first_index.value},
              {"last_index", from.last_index.value},
              {"commit_index", from.commit_index.value},
              {"entries", std::move(list)},
              {"next", std::move(next)}};
  return dump(result);
}

std::string page_json(const answer& from) {
  auto items = json::array();
  for (auto& x : from.items) {
    json view;
    set_text(view, "key", x.key);
    view["value"] = base64(raft::as_text(x.value));
    view["version"] = x.version.value;
    items.push_back(std::move(view));
  }
  return dump(page_view(std::move(items), from.next));
}

std::string page_json(const part_result& from, uint64_t limit,
                      version_t revision) {
  auto items = json::array();
  std::string_view next;
  size_t taken = 0;
  for (auto& x : from.records) {
    taken += x.key.size() + x.value.size();
    if (items.size() == limit || (taken > max_page_bytes && !items.empty())) {
      next = x.key;
      break;
    }
    auto& view = items.emplace_back();
    set_text(view, "key", x.key);
    view["value"] = base64(x.value);
    set_numbers(view, x);
  }
  auto result = page_view(std::move(items), next);
  result["revision"] = revision.value;
  return dump(result);
}

} // namespace kvnode
