#include "kvctl/client/calls.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/output.hpp"

#include <string>
#include <vector>

namespace kvctl {

namespace {

std::string state_in_verdict(const json& member, const json& verdict) {
  if (member.at("id") == verdict.at("rebuilt"))
    return "diverged, being rebuilt";
  if (member.at("diverged").get<bool>())
    return "diverged";
  if (member.at("hash").is_null())
    return "no report";
  auto& result = verdict.at("result");
  return result == "split" || result == "incomplete" ? "undecided" : "equal";
}

std::string verdict_table(const json& verdict) {
  std::vector<std::vector<std::string>> rows{{"ID", "HASH", "STATE"}};
  for (auto& x : verdict.at("members"))
    rows.push_back(
      {x.at("id").dump(),
       x.at("hash").is_null() ? "-" : x.at("hash").get<std::string>(),
       state_in_verdict(x, verdict)});
  return table(rows);
}

/// It is `refused` if the states differ, and `not_done` if too few voters take part.
command_result compare(const options& opts, const environment& env) {
  // Members of an older release would only call the path invalid.
  if (auto known = ask_revision(opts, env); known.end.code != outcome::done)
    return known.end;
  // A repetition would let the hashing of a large store begin again.
  request asked{.method = "POST",
                .target = "/compare",
                .effect = effect_t::each,
                .check_with = "kvctl explain"};
  auto done = call(asked, opts, env);
  if (done.end.code != outcome::done)
    return done.end;
  auto verdict = json::parse(done.answer.body);
  auto printed = print_read(env, opts.json ? json_line(verdict)
                                           : verdict_table(verdict));
  auto& result = verdict.at("result");
  if (result == "equal")
    return printed;
  return {result == "incomplete" ? outcome::not_done : outcome::refused,
          verdict.at("text").get<std::string>()};
}

action prepare_compare(const arguments&) {
  return {&compare, effect_t::each};
}

} // namespace

command_list compare_commands() {
  return {{.name = "compare",
           .help = "Have the members compare their states; one that has "
                   "diverged is rebuilt",
           .prepare = &prepare_compare}};
}

} // namespace kvctl
