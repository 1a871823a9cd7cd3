#include "kvctl/client/calls.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/system/input.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/items.hpp"

#include <fmt/format.h>

namespace kvctl {

namespace {

/// The branch that has run, then the results of its parts.
std::string result_rows(const json& branch, const std::string& indent) {
  std::string result = branch.at("succeeded").get<bool>() ? "then\n" : "else\n";
  for (auto& part : branch.at("results"))
    for (auto& x : part.items()) {
      auto& found = x.value();
      result += indent + escaped(x.key()) + ": ";
      if (x.key() == "txn")
        result += result_rows(found, indent + "  ");
      else if (x.key() == "put")
        result += fmt::format("version {}\n", found.at("version").dump());
      else if (found.value("more", false))
        result += fmt::format("{} keys, {} shown\n", found.at("count").dump(),
                              found.value("items", json::array()).size());
      else
        result += fmt::format("{} {}\n", found.at("count").dump(),
                              found.at("count") == 1 ? "key" : "keys");
      for (auto name : {"items", "previous"})
        result += record_rows(found.value(name, json::array()), indent + "  ");
    }
  return result;
}

std::string transaction_text(const json& answer) {
  return fmt::format("revision {}: {}", answer.at("revision").dump(),
                     result_rows(answer, "  "));
}

command_result transact(const std::string& file, const options& opts,
                        const environment& env) {
  request asked{.method = "POST",
                .target = "/txn",
                .effect = effect_t::each,
                .check_with = "kvctl get"};
  if (auto end = read_body(file, env, asked); end.code != outcome::done)
    return end;
  auto done = call(asked, opts, env);
  if (done.end.code != outcome::done)
    return done.end;
  auto answer = json::parse(done.answer.body);
  auto is_printed = env.print(opts.json ? json_line(answer)
                                        : transaction_text(answer));
  if (!answer.at("succeeded").get<bool>())
    return {outcome::refused,
            "a comparison does not hold, so \"else\" has run"};
  return {outcome::done, is_printed ? "" : "the transaction was done"};
}

action prepare_txn(const arguments& args) {
  return {std::bind_front(&transact, args.text("FILE", "-")), effect_t::each};
}

constexpr auto txn_example = R"(Example: {"if": {"key": "a", "version": 7},
          "then": [{"put": {"key": "b", "value": "hello"}}, {"delete": "a"}],
          "else": {"get": "a"}})";

} // namespace

command_list txn_commands() {
  return {{.name = "txn",
           .help = "Compare, read and write several keys in one step",
           .parameters
           = {{.name = "FILE", .help = "The transaction as JSON [stdin]"}},
           .footer = txn_example,
           .prepare = &prepare_txn}};
}

} // namespace kvctl
