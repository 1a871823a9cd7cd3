#include "caf/raft/admin/json_views.hpp"

#include "caf/raft/admin/health.hpp"
#include "caf/raft/admin/json.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>

namespace caf::raft::admin {

namespace {

/// The maximum size of a value in /status, in bytes.
constexpr size_t max_status_value = 4096;

/// The maximum size of the commands in a page of the log, in bytes; a page has
/// at least one entry.
constexpr size_t max_log_page_bytes = 4 << 20;

template <class Tag>
json number_or_null(number<Tag> x) {
  return x ? json(x.value) : json(nullptr);
}

json members_view(const configuration& from) {
  auto result = json::array();
  auto is_in = [](auto& xs, server_id id) {
    return std::binary_search(xs.begin(), xs.end(), id);
  };
  for (auto& x : from.members) {
    json member{{"id", x.id.value},
                {"address", x.address},
                {"voter", is_in(from.voters, x.id)}};
    if (x.incarnation && x.incarnation != absent_incarnation)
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
  std::map<server_id, std::string> versions{{from.id, from.version}};
  for (auto& x : from.symptoms.connections)
    versions.emplace(x.id, x.version);
  auto result = members_view(*from.members.value);
  for (auto& member : result) {
    auto& version = versions[server_id{member["id"].get<uint64_t>()}];
    if (!version.empty())
      member["version"] = version;
  }
  return result;
}

json machine_version_view(const machine_version_status& from) {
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
void set_content(json& to, const entry& from, const command_viewer& commands,
                 size_t max_value) {
  switch (from.kind()) {
    case entry_kind::noop:
      to["kind"] = "noop";
      return;
    case entry_kind::command:
      to["kind"] = "command";
      to["command"] = commands ? commands(from.payload(), max_value)
                               : json{{"size", from.payload().size()}};
      return;
    case entry_kind::operation:
      to["kind"] = "operation";
      return;
    case entry_kind::configuration:
      to["kind"] = "configuration";
      if (from.configuration())
        to["members"] = members_view(*from.configuration());
      return;
  }
}

json entry_view(const entry& from, const command_viewer& commands) {
  json result{{"index", from.index().value}, {"term", from.term().value}};
  set_content(result, from, commands, ~size_t{0});
  return result;
}

int64_t whole_ms(timespan x) {
  using namespace std::chrono;
  return duration_cast<milliseconds>(x).count();
}

double us(std::chrono::duration<double, std::micro> x) {
  return x.count();
}

json us_or_null(std::optional<timespan> x) {
  return x ? json(us(*x)) : json(nullptr);
}

json peers_view(const raft::status& from) {
  auto result = json::array();
  for (auto& x : from.peers)
    result.push_back({{"id", x.id.value},
                      {"match_index", x.match_index.value},
                      {"next_index", x.next_index.value},
                      {"state", x.state},
                      {"last_ack_ms", whole_ms(x.last_ack)},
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

json outbox_view(const symptoms& from) {
  json result{{"messages", from.outbox.messages},
              {"bytes", from.outbox.size_in_bytes},
              {"full_backlogs", from.outbox.full_backlogs},
              {"held", from.outbox.is_held},
              {"stalled", json::array()}};
  for (auto& x : from.stalled_receivers)
    result["stalled"].push_back({{"receiver", x.receiver},
                                 {"messages", x.messages},
                                 {"waited_ms", whole_ms(x.waited)},
                                 {"problem", x.problem}});
  return result;
}

json last_log_view(const entry& from, const command_viewer& commands) {
  if (!from.index())
    return nullptr;
  json result{{"term", from.term().value}, {"index", from.index().value}};
  set_content(result, from, commands, max_status_value);
  return result;
}

} // namespace

json status_view(const raft::status& from, std::span<const reporter> more,
                 const command_viewer& commands) {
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
  if (from.role == role_name::leader) {
    result["peers"] = peers_view(from);
    result["leader_uptime_ms"]
      = whole_ms(from.leader_uptime.value_or(timespan{}));
  }
  result["last_log"] = last_log_view(from.last_entry, commands);
  result["cluster_id"] = from.cluster ? json(raft::to_string(from.cluster))
                                      : json(nullptr);
  result["incarnation"] = fmt::format("{:016x}", from.incarnation.value);
  result["version"] = from.version;
  result["priority"] = from.priority;
  result["machine_version"] = machine_version_view(from.machine_version);
  result["waiting_for"] = text_or_null(from.waiting_for);
  result["trouble"] = text_or_null(from.trouble);
  auto verdict = ailment_of(from, more);
  result["unhealthy"] = text_or_null(verdict ? verdict->text : "");
  result["leader_unreachable"] = from.symptoms.is_leader_unreachable;
  result["stages_us"] = stages_view(from);
  if (from.symptoms.outbox.has_sent)
    result["outbox"] = outbox_view(from.symptoms);
  for (auto& x : more)
    if (x.status)
      x.status(from, result);
  return result;
}

std::string members_json(const raft::status& from) {
  json result{{"index", nullptr}, {"members", members_with_versions(from)}};
  if (from.members.value)
    result["index"] = from.members.index.value;
  return dump(result);
}

std::string change_json(const members_changed& from) {
  return dump({{"index", from.index.value},
               {"members", members_view(from.members)},
               {"losses_survived", from.losses_survived}});
}

std::string entry_json(const entry& from, const command_viewer& commands) {
  return entry_view(from, commands)
    .dump(-1, ' ', true, json::error_handler_t::replace);
}

std::string log_json(const log_page& from, const command_viewer& commands) {
  auto list = json::array();
  json next = nullptr;
  size_t taken = 0;
  for (auto& x : from.content) {
    // JSON writes a control character in up to six bytes.
    auto text = as_text(x.payload());
    taken += text.size()
             + 5
                 * static_cast<size_t>(std::ranges::count_if(
                   text, [](unsigned char c) { return c < ' '; }));
    if (taken > max_log_page_bytes && !list.empty())
      break;
    list.push_back(entry_view(x, commands));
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

} // namespace caf::raft::admin
