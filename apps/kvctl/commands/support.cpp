#include "kvctl/client/calls.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/output.hpp"

#include <caf/raft/backup/new_file.hpp>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <map>
#include <set>
#include <stdexcept>

namespace kvctl {

namespace {

// -- the parts of a member ----------------------------------------------------

/// Asks the endpoints without a probe: a slow member may be what the report is about.
std::vector<reply> ask_patiently(const std::vector<endpoint>& to,
                                 const request& asked, const options& opts,
                                 const environment& env) {
  auto limit = std::min(busy_limit, opts.timeout);
  return env.send_to_all(to, asked,
                         {std::min(limit, status_limit), limit, limit});
}

/// Returns the JSON of a successful answer if it has this field; otherwise null.
json body_with(const reply& x, const char* field) {
  if (judge(effect_t::none, x) != outcome::done)
    return nullptr;
  auto result = json::parse(x.body, nullptr, false);
  return result.is_object() && result.contains(field) ? result : json{};
}

void note_missing(json& member, std::string_view part, const reply& x) {
  auto reason = reason_of(x);
  if (judge(effect_t::none, x) == outcome::done)
    reason = "this is not kvnode";
  // This is how older members answer POST /support.
  else if (x.status == 400 && x.body.find("on a bare path") != x.body.npos)
    reason = "this member runs an older release; get them from its machine";
  else if (!x.advice.empty())
    reason += ". " + x.advice;
  member["problems"].push_back(fmt::format("{}: {}", part, reason));
}

/// The last entry of the log is the only part of a status with a key or a value.
json without_user_data(json status) {
  if (auto& last = status["last_log"]; last.contains("command"))
    last["command"] = {{"op", last["command"].value("op", "unknown")}};
  return status;
}

/// Adds all parts but the status.
void add_details(std::vector<json>& members, const std::vector<endpoint>& at,
                 const options& opts, const environment& env) {
  auto explained = ask_patiently(at, {.target = "/explain"}, opts, env);
  auto metrics = ask_patiently(at, {.target = "/metrics"}, opts, env);
  auto own = ask_patiently(at, {.method = "POST", .target = "/support"}, opts,
                           env);
  for (size_t i = 0; i < members.size(); ++i) {
    auto& to = members[i];
    if (auto x = body_with(explained[i], "findings"); !x.is_null())
      to["explain"] = std::move(x);
    else
      note_missing(to, "explain", explained[i]);
    if (auto x = body_with(own[i], "log"); !x.is_null())
      to.update(x);
    else
      note_missing(to, "log and options", own[i]);
    if (judge(effect_t::none, metrics[i]) == outcome::done)
      to["metrics"] = metrics[i].body;
    else
      note_missing(to, "metrics", metrics[i]);
  }
}

// -- finding the members ------------------------------------------------------

bool is_on_this_machine(const endpoint& x) {
  return x.host == "localhost" || x.host == "::1" || x.host.starts_with("127.");
}

/// Whether the token may go to an address that a member has announced: with the
/// same protection as the one that the user has named. The loopback address of
/// another machine leads to something else here.
bool may_follow(const endpoint& announced, const endpoint& told_by) {
  return announced.has_tls == told_by.has_tls
         && (!is_on_this_machine(announced) || is_on_this_machine(told_by));
}

/// Null if the member has none yet.
json cluster_of(const json& status) {
  return status.value("cluster_id", json{});
}

class support_collector {
public:
  support_collector(const options& opts, const environment& env)
    : opts_(opts),
      env_(env) {
    // nop
  }

  /// Returns an object for each member, and for each endpoint without one.
  json run() {
    ask_status(opts_.endpoints);
    for (const auto& x : reached_)
      if (auto cluster = cluster_of(x.at("status")); !cluster.is_null())
        clusters_.insert(std::move(cluster));
    if (auto more = find_others(); !more.empty())
      ask_status(more);
    note_mixed_clusters();
    if (!reached_.empty())
      add_details(reached_, reached_at_, opts_, env_);
    for (auto id : missing())
      note_unreached(id);
    json result = reached_;
    std::stable_sort(result.begin(), result.end(),
                     [](auto& x, auto& y) { return x.at("id") < y.at("id"); });
    for (auto& x : silent_)
      result.push_back(std::move(x));
    return result;
  }

  bool has_reached_any() const {
    return !reached_.empty();
  }

  /// Whether an endpoint has refused the request, for example for its token.
  bool was_refused() const {
    return was_refused_;
  }

private:
  void ask_status(const std::vector<endpoint>& at) {
    auto replies = ask_patiently(at, {.target = "/status"}, opts_, env_);
    for (size_t i = 0; i < at.size(); ++i) {
      auto status = body_with(replies[i], "role");
      json member{{"id", nullptr},
                  {"endpoint", to_string(at[i])},
                  {"problems", json::array()}};
      if (status.is_null()) {
        was_refused_ |= judge(effect_t::none, replies[i]) == outcome::invalid;
        note_missing(member, "status", replies[i]);
        silent_.push_back(std::move(member));
        continue;
      }
      if (auto its = cluster_of(status);
          !its.is_null() && !clusters_.empty() && !clusters_.contains(its)) {
        member["problems"].push_back("status: another cluster answers here");
        silent_.push_back(std::move(member));
        continue;
      }
      member["id"] = status.at("id");
      member["status"] = without_user_data(std::move(status));
      reached_.push_back(std::move(member));
      reached_at_.push_back(at[i]);
    }
  }

  /// Members are told apart by their ids, so one may stand in for another.
  void note_mixed_clusters() {
    for (auto& x : reached_)
      if (auto its = cluster_of(x.at("status"));
          its.is_null() && !clusters_.empty())
        x["problems"].push_back(
          "this member may be missing: the node here has no cluster yet");
      else if (clusters_.size() > 1)
        x["problems"].push_back(
          "members may be missing: the endpoints are of several clusters, this "
          "one of "
          + cell(its));
  }

  /// Returns the members that others know of, but that have not answered.
  std::set<uint64_t> missing() const {
    std::set<uint64_t> result;
    for (const auto& x : reached_)
      for (const auto& member : x.at("status").at("members"))
        result.insert(member.at("id").get<uint64_t>());
    for (const auto& x : reached_)
      result.erase(x.at("id").get<uint64_t>());
    return result;
  }

  /// Returns the endpoints that missing members have announced, if they are new.
  std::vector<endpoint> find_others() {
    auto wanted = missing();
    if (wanted.empty())
      return {};
    auto replies = ask_patiently(
      reached_at_, {.method = "POST", .target = "/v3/cluster/member/list"},
      opts_, env_);
    for (size_t i = 0; i < replies.size(); ++i)
      if (auto list = body_with(replies[i], "members"); !list.is_null())
        for (const auto& member : list["members"])
          note_announced(member, reached_at_[i]);
    std::vector<endpoint> result;
    for (const auto& [id, at] : announced_)
      if (wanted.contains(id) && std::ranges::count(opts_.endpoints, at) == 0
          && std::ranges::count(result, at) == 0)
        result.push_back(at);
    return result;
  }

  void note_announced(const json& member, const endpoint& told_by) {
    auto id = std::strtoull(member.value("ID", "").c_str(), nullptr, 10);
    for (const auto& url : member.value("clientURLs", json::array()))
      if (auto at = parse_endpoint(url.get<std::string>());
          at && may_follow(*at, told_by))
        announced_.emplace(id, *at);
  }

  void note_unreached(uint64_t id) {
    if (auto at = announced_.find(id); at != announced_.end())
      for (auto& x : silent_)
        if (x["id"].is_null() && x["endpoint"] == to_string(at->second)) {
          x["id"] = id;
          return;
        }
    silent_.push_back(
      {{"id", id},
       {"endpoint", nullptr},
       {"problems",
        json::array({"no endpoint that has answered is this "
                     "member; if it runs, add it to --endpoints"})}});
  }

  const options& opts_;
  const environment& env_;
  std::vector<json> reached_;
  /// The endpoint of each of them.
  std::vector<endpoint> reached_at_;
  std::vector<json> silent_;
  /// Those of the endpoints that the user has named.
  std::set<json> clusters_;
  std::map<uint64_t, endpoint> announced_;
  bool was_refused_ = false;
};

// -- the file -----------------------------------------------------------------

std::string support_problems(const json& member) {
  std::string result;
  for (const auto& x : member.at("problems"))
    result += (result.empty() ? "" : "; ") + x.get<std::string>();
  return result;
}

/// Says for each member what the file lacks.
std::string support_summary(const json& members, const std::string& path,
                            const options& opts) {
  std::vector<std::vector<std::string>> rows{{"ID", "ENDPOINT", "MISSING"}};
  auto brief = json::array();
  for (const auto& x : members) {
    const auto& id = x.at("id");
    const auto& at = x.at("endpoint");
    auto problems = support_problems(x);
    rows.push_back({id.is_null() ? "-" : id.dump(), cell(at),
                    problems.empty() ? "nothing" : problems});
    brief.push_back(
      {{"id", id}, {"endpoint", at}, {"problems", x.at("problems")}});
  }
  return opts.json ? json_line(brief)
                   : table(rows) + "wrote " + escaped(path) + "\n";
}

command_result collect_support(const std::string& path, const options& opts,
                               const environment& env) {
  support_collector collector{opts, env};
  auto members = collector.run();
  if (!collector.has_reached_any()) {
    std::string reasons;
    for (const auto& x : members)
      reasons += fmt::format("{}: {}. ", x.at("endpoint").get<std::string>(),
                             support_problems(x));
    if (collector.was_refused())
      return {outcome::invalid, reasons + "Nothing was written"};
    return {outcome::not_done, reasons + name_members};
  }
  json all{{"kvctl", CAF_RAFT_VERSION},
           {"time", fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr)))},
           {"members", members}};
  auto text = all.dump(1, ' ', true, json::error_handler_t::replace) + "\n";
  if (path == "-")
    return print_read(env, text);
  try {
    caf::raft::in_backup::new_file file{path};
    file.write(text);
    file.commit();
  } catch (const std::runtime_error& x) {
    return {outcome::not_done, x.what()};
  }
  env.print(support_summary(members, path, opts));
  return {};
}

void check_support_file(const arguments& args, const char* name) {
  if (args.text(name).empty())
    refuse(name, "", "the name of a file, or -");
}

action prepare_support(const arguments& args) {
  return {std::bind_front(&collect_support, args.text("FILE"))};
}

} // namespace

command_list support_commands() {
  return {
    {.name = "support",
     .help = "Write the logs, status, metrics and options of "
             "all members to a file, without values or secrets",
     .parameters = {argument("FILE", "The file to write, as JSON; - for stdout",
                             &check_support_file)},
     .prepare = &prepare_support,
     .subject = subject_t::members}};
}

} // namespace kvctl
