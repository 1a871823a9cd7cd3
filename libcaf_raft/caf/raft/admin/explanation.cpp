#include "caf/raft/admin/explanation.hpp"

#include "caf/raft/admin/health.hpp"
#include "caf/raft/admin/json.hpp"
#include "caf/raft/explain.hpp"
#include "caf/raft/http/text.hpp"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace caf::raft::admin {

namespace {

json finding_view(const finding& from) {
  json result{{"code", from.code},
              {"level", raft::to_string(from.level)},
              {"text", from.text},
              {"advice", text_or_null(from.advice)},
              {"members", json::array()}};
  for (auto id : from.members)
    result["members"].push_back(id.value);
  return result;
}

std::string explanation_json(const raft::status& from,
                             const std::vector<finding>& findings) {
  json result{{"id", from.id.value},
              {"term", from.term.value},
              {"leader", from.leader ? json(from.leader.value) : json(nullptr)},
              {"findings", json::array()}};
  for (auto& x : findings)
    result["findings"].push_back(finding_view(x));
  if (from.cluster)
    result["cluster_tag"] = tag_of_cluster(from.cluster);
  return dump(result);
}

std::string explanation_text(const raft::status& from,
                             const std::vector<finding>& findings) {
  auto leader = from.leader ? fmt::format("member {} leads", from.leader.value)
                            : "no leader is known";
  auto result = fmt::format("Member {}, term {}: {}.\n", from.id.value,
                            from.term.value, leader);
  if (findings.empty())
    result += "Nothing waits at this member.\n";
  for (auto& x : findings) {
    append_format(result, "\n{}: {} [{}]\n", raft::to_string(x.level),
                  on_one_line(x.text), x.code);
    if (!x.advice.empty())
      result += x.advice + "\n";
  }
  return result;
}

} // namespace

http_answer explanation_answer(const raft::status& from, bool as_text,
                               std::span<const reporter> more) {
  auto findings = raft::explain(from);
  for (auto& x : more)
    if (x.findings)
      x.findings(from, findings);
  auto result = as_text ? text_answer(explanation_text(from, findings))
                        : json_answer(explanation_json(from, findings));
  result.depends_on_accept = true;
  return result;
}

} // namespace caf::raft::admin
