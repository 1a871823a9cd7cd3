#include "kvctl/views.hpp"

#include "kvctl/text/encoding.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace kvctl {

namespace {

/// The number of characters of UTF-8 text.
size_t width_of(std::string_view text) {
  return static_cast<size_t>(
    std::count_if(text.begin(), text.end(), [](char c) {
      return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
    }));
}

/// A field as people read it: text without quotes, and a dash for null.
std::string cell(const json& value) {
  if (value.is_null())
    return "-";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

/// Returns the size of a value that is given in base64, in bytes.
size_t decoded_size(std::string_view text) {
  return std::min(text.find('='), text.size()) * 3 / 4;
}

bool is_set(const json& member, const char* field) {
  return member.contains(field) && member.at(field).get<bool>();
}

std::string vote_of(const json& member) {
  auto votes = member.at("voter").get<bool>();
  if (!votes && is_set(member, "outgoing_voter"))
    return "voter until the change is complete";
  if (is_set(member, "promote"))
    return "learner, becomes a voter";
  if (is_set(member, "leave"))
    return "voter, will be removed";
  return votes ? "voter" : "learner";
}

/// Returns what is most worth knowing about a member; empty if all is well.
std::string note_of(const json& status) {
  for (const auto* field : {"trouble", "waiting_for"})
    if (!status.at(field).is_null())
      return cell(status.at(field));
  if (status.at("leader").is_null())
    return "no leader. If the majority is lost for good, see kvnode recover";
  if (is_set(status.value("capacity", json::object()), "full"))
    return "the store is full";
  if (auto backup = status.value("backup", json{});
      backup.contains("problem") && !backup.at("problem").is_null())
    return "backups fail: " + cell(backup.at("problem"));
  auto versions = status.value("machine_version", json::object());
  if (!versions.value("held_up_by", json::array()).empty())
    return "the store stays at version " + versions.at("running").dump()
           + " for members " + versions.at("held_up_by").dump();
  return {};
}

/// Returns the codes of the findings in an answer to `/health`.
std::string health_note(const json& health) {
  std::string result;
  for (auto& x : health.value("findings", json::array()))
    result += cell(x) + ", ";
  return result.empty() ? result : result + "see kvctl explain";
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
      {x.endpoint, id, cell(found.at("level")), cell(found.at("text"))});
    if (!found.at("advice").is_null())
      to.push_back({"", "", "", cell(found.at("advice"))});
  }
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
         "keys:\n"
         + table(rows);
}

} // namespace

std::string json_line(const json& x) {
  return x.dump(-1, ' ', true, json::error_handler_t::replace) + "\n";
}

std::string table(const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths;
  for (auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], width_of(escaped(row[i])));
  }
  std::string result;
  for (auto& row : rows) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) {
      auto text = escaped(row[i]);
      line += text + std::string(widths[i] - width_of(text) + 2, ' ');
    }
    result += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  }
  return result;
}

std::string key_of(const json& item) {
  if (item.contains("key_base64"))
    return base64_decoded(item.at("key_base64").get<std::string>());
  return item.at("key").get<std::string>();
}

std::optional<std::string> next_of(const json& page) {
  if (page.contains("next_base64"))
    return base64_decoded(page.at("next_base64").get<std::string>());
  auto& next = page.at("next");
  return next.is_null() ? std::nullopt : std::optional{next.get<std::string>()};
}

std::string list_heading() {
  return fmt::format("{:>10}  {:>10}  {}\n", "VERSION", "BYTES", "KEY");
}

std::string list_rows(const json& page) {
  std::string result;
  for (auto& x : page.at("items"))
    result += fmt::format("{:>10}  {:>10}  {}\n",
                          x.at("version").get<uint64_t>(),
                          decoded_size(x.at("value").get<std::string>()),
                          escaped(key_of(x)));
  return result;
}

std::string value_rows(const json& page) {
  std::string result;
  for (auto& x : page.at("items"))
    result
      += fmt::format("{}\n{}\n", escaped(key_of(x)),
                     escaped(base64_decoded(x.at("value").get<std::string>())));
  return result;
}

std::string members_table(const json& members) {
  // The answer to a change has no versions.
  auto has_versions
    = std::any_of(members.begin(), members.end(),
                  [](const json& x) { return x.contains("version"); });
  std::vector<std::vector<std::string>> rows{
    {"ID", "ADDRESS", "VOTE", has_versions ? "VERSION" : ""}};
  for (auto& x : members)
    rows.push_back({cell(x.at("id")), cell(x.at("address")), vote_of(x),
                    has_versions ? cell(x.value("version", json{})) : ""});
  return table(rows);
}

std::optional<known_leader>
find_leader(const std::vector<member_status>& members) {
  const json* newest = nullptr;
  auto term_of = [](const json& x) { return x.at("term").get<uint64_t>(); };
  for (auto& x : members)
    if (!x.status.is_null() && !x.status.at("leader").is_null()
        && (newest == nullptr || term_of(x.status) > term_of(*newest)))
      newest = &x.status;
  if (newest == nullptr)
    return std::nullopt;
  known_leader result;
  result.id = newest->at("leader").get<uint64_t>();
  for (auto& x : newest->at("members"))
    if (x.at("id").get<uint64_t>() == result.id)
      result.address = x.at("address").get<std::string>();
  for (size_t i = 0; i < members.size(); ++i) {
    auto& status = members[i].status;
    if (!status.is_null() && status.at("id").get<uint64_t>() == result.id
        && status.at("role").get<std::string>() == "leader")
      result.endpoint = i;
  }
  return result;
}

std::string status_text(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{{"ENDPOINT", "MEMBER", "ROLE",
                                              "TERM", "LEADER", "COMMITTED",
                                              "APPLIED", "VERSION", "NOTE"}};
  for (auto& x : members)
    rows.push_back(status_row(x));
  auto result = table(rows);
  if (auto mixed = clusters_table(members); !mixed.empty())
    return result + mixed;
  if (auto leader = find_leader(members); leader && leader->endpoint)
    result += peers_table(members[*leader->endpoint].status);
  return result;
}

std::string health_text(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{{"ENDPOINT", "HEALTHY", "NOTE"}};
  for (auto& x : members)
    rows.push_back({x.endpoint, x.status.is_null() ? "no" : "yes",
                    x.status.is_null() ? x.problem : health_note(x.status)});
  return table(rows);
}

std::string explanation_text(const std::vector<member_status>& members) {
  std::vector<std::vector<std::string>> rows{
    {"ENDPOINT", "MEMBER", "LEVEL", "EXPLANATION"}};
  for (auto& x : members)
    add_findings(x, rows);
  return table(rows);
}

} // namespace kvctl
