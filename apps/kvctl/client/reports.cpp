#include "kvctl/client/reports.hpp"

#include <set>

namespace kvctl {

std::vector<member_status> ask_all(const options& opts, const environment& env,
                                   const report_kind& kind) {
  request asked{.target = kind.target};
  auto replies = send_to_running(asked, kind.limit, opts, env);
  std::vector<member_status> result;
  for (size_t i = 0; i < replies.size(); ++i) {
    auto& x = result.emplace_back();
    x.endpoint = to_string(opts.endpoints[i]);
    if (auto code = judge(asked.effect, replies[i]); code != outcome::done) {
      x.problem = reason_of(replies[i]);
      x.is_refused = code == outcome::invalid;
      x.is_not_found = code == outcome::refused;
      x.has_advice = !replies[i].advice.empty();
      if (x.has_advice)
        x.problem += ". " + replies[i].advice;
      continue;
    }
    auto status = json::parse(replies[i].body, nullptr, false);
    if (status.is_object() && status.contains(kind.field))
      x.status = std::move(status);
    else
      x.problem = "this is not kvnode";
  }
  return result;
}

bool has_status(const member_status& x) {
  return !x.status.is_null();
}

command_result without_status(const std::vector<member_status>& members,
                              std::string problem) {
  for (auto& x : members)
    if (x.is_refused)
      return {outcome::invalid, x.endpoint + ": " + x.problem};
  for (auto& x : members)
    if (x.has_advice)
      return {outcome::not_done, x.endpoint + ": " + x.problem};
  return {outcome::not_done, std::move(problem)};
}

bool are_of_several_groups(const std::vector<member_status>& members) {
  std::set<uint64_t> ids;
  for (auto& x : members)
    if (x.status.contains("group"))
      ids.insert(x.status.at("group").get<uint64_t>());
  return ids.size() > 1;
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

} // namespace kvctl
