#include "kvctl/client/reports.hpp"
#include "kvctl/commands/families.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace kvctl {

namespace {

/// Judges by their answers to `/health` or `/explain`. Older releases may have no tag.
bool are_of_several_clusters(const std::vector<member_status>& members) {
  std::set<std::string> tags;
  for (auto& x : members)
    if (x.status.contains("cluster_tag"))
      tags.insert(x.status.at("cluster_tag").dump());
  return tags.size() > 1;
}

/// Shows what the members at all endpoints say.
/// @param text_of Formats it for people.
command_result
show_all(const options& opts, const environment& env, const report_kind& kind,
         std::string (*text_of)(const std::vector<member_status>&)) {
  auto members = ask_all(opts, env, kind);
  auto all = json::array();
  for (auto& x : members) {
    json one;
    one["endpoint"] = x.endpoint;
    if (has_status(x))
      one[kind.name] = x.status;
    else
      one["error"] = x.problem;
    all.push_back(std::move(one));
  }
  auto result = print_read(env, opts.json ? json_line(all) : text_of(members));
  if (kind.needs_all && !std::ranges::all_of(members, &has_status))
    return without_status(
      members,
      std::ranges::any_of(members, &has_status)
        ? "not all endpoints are healthy. kvctl explain says what helps"
        : "no endpoint is healthy. kvctl explain says what helps; if the "
          "majority of a kvnode cluster is lost for good, see kvnode recover");
  // Each of them would accept writes.
  if (are_of_several_clusters(members))
    return {outcome::not_done,
            "the endpoints belong to different clusters or groups, "
            "each with its own data. kvctl status names them"};
  if (std::none_of(members.begin(), members.end(), &has_status))
    return without_status(
      members, fmt::format("no endpoint has told its state. {}", name_members));
  return result;
}

// -- status -------------------------------------------------------------------

/// Returns what is most worth knowing about a member; empty if all is well.
std::string note_of(const json& status) {
  for (const auto* field : {"trouble", "waiting_for"})
    if (!status.at(field).is_null())
      return cell(status.at(field));
  auto is_kvnode = !status.contains("application");
  if (status.at("leader").is_null())
    return is_kvnode
             ? "no leader. If the majority is lost for good, see kvnode recover"
             : "no leader";
  if (auto why = status.value("unhealthy", json{}); !why.is_null())
    return cell(why);
  if (is_set(status.value("capacity", json::object()), "full"))
    return "the store is full";
  if (auto backup = status.value("backup", json{});
      backup.contains("problem") && !backup.at("problem").is_null())
    return "backups fail: " + cell(backup.at("problem"));
  auto versions = status.value("machine_version", json::object());
  if (!versions.value("held_up_by", json::array()).empty())
    return fmt::format("the {} stays at version {} for members {}",
                       is_kvnode ? "store" : "state machine",
                       versions.at("running").dump(),
                       versions.at("held_up_by").dump());
  return {};
}

std::vector<std::string> status_row(const member_status& x) {
  auto& from = x.status;
  if (from.is_null())
    return {x.endpoint, "-", "-", "-", "-", "-", "-", "-", x.problem};
  return {x.endpoint, cell(from.at("id")), cell(from.at("role")),
          cell(from.at("term")), cell(from.at("leader")),
          cell(from.at("commit_index")), cell(from.at("applied_index")),
          // Later versions say which they are.
          cell(from.value("version", json("0.1.0"))), note_of(from)};
}

std::string last_answer(const json& peer) {
  // Until the first answer, the time counts from when the leader began to ask.
  auto has_answered = peer.at("match_index") != 0
                      || !peer.value("round_trip_us", json{}).is_null();
  return has_answered ? cell(peer.at("last_ack_ms")) + " ms ago" : "none yet";
}

/// How far the other members are, as the leader knows; empty without others.
std::string peers_table(const json& leader) {
  std::vector<std::vector<std::string>> rows{
    {"PEER", "STORED", "STATE", "LAST ANSWER"}};
  for (auto& x : leader.at("peers"))
    rows.push_back({cell(x.at("id")), cell(x.at("match_index")),
                    cell(x.at("state")), last_answer(x)});
  return rows.size() == 1 ? "" : "\n" + table(rows);
}

/// Names the cluster of each endpoint if there are several, as when the lost members of
/// a recovered cluster are back; otherwise empty.
std::string clusters_table(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{{"ENDPOINT", "CLUSTER"}};
  for (auto& x : members)
    if (x.status.contains("cluster_id") && !x.status.at("cluster_id").is_null())
      rows.push_back({x.endpoint, cell(x.status.at("cluster_id"))});
  auto differs = [&](auto& row) { return row[1] != rows[1][1]; };
  if (std::none_of(rows.begin() + 1, rows.end(), differs))
    return "";
  return "\nThe endpoints belong to different clusters, each with its own "
         "data:\n"
         + table(rows);
}

/// Returns the id of a member's group, and its name if it has one.
std::string group_cell(const member_status& x) {
  if (!x.status.contains("group"))
    return "-";
  auto name = x.status.value("group_name", json{});
  auto id = cell(x.status.at("group"));
  return name.is_null() ? id : fmt::format("{} ({})", id, cell(name));
}

/// Adds the second column, unless the members are those of kvnode.
void add_group_column(const std::vector<member_status>& members,
                      std::vector<std::vector<std::string>>& rows) {
  if (std::ranges::none_of(members,
                           [](auto& x) { return x.status.contains("group"); }))
    return;
  for (size_t i = 0; i < rows.size(); ++i)
    rows[i].insert(rows[i].begin() + 1,
                   i == 0 ? "GROUP" : group_cell(members[i - 1]));
}

std::string status_text(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{{"ENDPOINT", "MEMBER", "ROLE",
                                              "TERM", "LEADER", "COMMITTED",
                                              "APPLIED", "VERSION", "NOTE"}};
  for (auto& x : members)
    rows.push_back(status_row(x));
  add_group_column(members, rows);
  auto result = table(rows);
  if (are_of_several_groups(members))
    return fmt::format("{}\nNote: {}\n", result, name_group);
  if (auto mixed = clusters_table(members); !mixed.empty())
    return result + mixed;
  if (auto leader = find_leader(members); leader && leader->endpoint)
    result += peers_table(members[*leader->endpoint].status);
  return result;
}

command_result show_status(const options& opts, const environment& env) {
  return show_all(opts, env, status_report, &status_text);
}

// -- explain ------------------------------------------------------------------

void add_findings(const member_status& x,
                  std::vector<std::vector<std::string>>& to) {
  if (x.status.is_null()) {
    to.push_back({x.endpoint, "-", "-", x.problem});
    return;
  }
  auto id = cell(x.status.at("id"));
  auto& findings = x.status.at("findings");
  if (findings.empty())
    to.push_back({x.endpoint, id, "-", "nothing waits"});
  for (auto& found : findings) {
    to.push_back(
      {x.endpoint, id, cell(found.at("level")),
       cell(found.at("text")) + " [" + cell(found.at("code")) + "]"});
    if (!found.at("advice").is_null())
      to.push_back({"", "", "", cell(found.at("advice"))});
  }
}

std::string explanation_text(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{
    {"ENDPOINT", "MEMBER", "LEVEL", "EXPLANATION"}};
  for (auto& x : members)
    add_findings(x, rows);
  return table(rows);
}

command_result show_explanation(const options& opts, const environment& env) {
  report_kind kind{"/explain", "findings", "explanation", busy_limit};
  return show_all(opts, env, kind, &explanation_text);
}

// -- health -------------------------------------------------------------------

/// Returns the codes of the findings in an answer to `/health`.
std::string health_note(const json& health) {
  std::string result;
  for (auto& x : health.value("findings", json::array()))
    result += cell(x) + ", ";
  return result.empty() ? result : result + "see kvctl explain";
}

std::string health_text(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{{"ENDPOINT", "HEALTHY", "NOTE"}};
  for (auto& x : members)
    rows.push_back({x.endpoint, x.status.is_null() ? "no" : "yes",
                    x.status.is_null() ? x.problem : health_note(x.status)});
  return table(rows);
}

command_result show_health(const options& opts, const environment& env) {
  report_kind kind{.target = "/health",
                   .field = "status",
                   .name = "health",
                   .limit = status_limit,
                   .needs_all = true};
  return show_all(opts, env, kind, &health_text);
}

} // namespace

command_list status_commands() {
  return {
    {.name = "status",
     .help = "Show the state of the members at all endpoints",
     .prepare = &without_arguments<show_status>,
     .subject = subject_t::members},
    {.name = "explain",
     .help = "Say what the members at all endpoints wait for, and what helps",
     .prepare = &without_arguments<show_explanation>,
     .subject = subject_t::members},
    {.name = "health",
     .help = "Fail unless the members at all endpoints can serve",
     .prepare = &without_arguments<show_health>,
     .subject = subject_t::members}};
}

command_list endpoint_commands() {
  command health{.name = "health",
                 .help = "The same as kvctl health",
                 .prepare = &without_arguments<show_health>,
                 .subject = subject_t::members};
  command status{.name = "status",
                 .help = "The same as kvctl status",
                 .prepare = &without_arguments<show_status>,
                 .subject = subject_t::members};
  return {{.name = "endpoint",
           .help = "The names that etcdctl has for health and status",
           .subcommands = {health, status}}};
}

} // namespace kvctl
