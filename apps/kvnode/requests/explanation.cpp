#include "kvnode/requests/explanation.hpp"

#include "kvnode/text.hpp"

#include <caf/raft/explain.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

namespace kvnode {

namespace {

using nlohmann::ordered_json;

ordered_json finding_view(const raft::finding& from) {
  ordered_json result{{"code", from.code},
                      {"level", raft::to_string(from.level)},
                      {"text", from.text},
                      {"advice", from.advice.empty()
                                   ? ordered_json(nullptr)
                                   : ordered_json(from.advice)},
                      {"members", ordered_json::array()}};
  for (auto id : from.members)
    result["members"].push_back(id.value);
  return result;
}

std::string explanation_json(const raft::status& from,
                             const std::vector<raft::finding>& findings) {
  ordered_json result{{"id", from.id.value},
                      {"term", from.term.value},
                      {"leader", from.leader ? ordered_json(from.leader.value)
                                             : ordered_json(nullptr)},
                      {"findings", ordered_json::array()}};
  for (auto& x : findings)
    result["findings"].push_back(finding_view(x));
  // Messages of the system may not be UTF-8.
  return result.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

std::string explanation_text(const raft::status& from,
                             const std::vector<raft::finding>& findings) {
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
                               const std::vector<raft::finding>& more) {
  auto findings = raft::explain(from);
  for (auto& x : findings)
    if (x.code == "no_majority")
      x.advice += " If they are lost for good, stop the others: kvnode recover "
                  "makes a new cluster of their data.";
    else if (x.code == "no_cluster" || x.code == "vote_missing")
      x.advice
        += " If most voters have lost their data, stop all: kvnode recover "
           "takes what is left, also from the folders damaged-N.";
  findings.insert(findings.end(), more.begin(), more.end());
  auto result = json_answer(as_text ? explanation_text(from, findings)
                                    : explanation_json(from, findings));
  if (as_text)
    result.content = http_answer::content_t::text;
  result.depends_on_accept = true;
  return result;
}

} // namespace kvnode
