#include "kvctl/client/watcher.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/items.hpp"

#include <fmt/format.h>

namespace kvctl {

namespace {

/// One line for each change of an event, with tabs between the columns.
std::string change_rows(const json& event) {
  std::string result;
  for (auto& x : event.at("changes"))
    result += fmt::format("{}\t{}\t{}{}{}\n", event.at("revision").dump(),
                          escaped(x.at("type").get<std::string>()),
                          escaped(key_of(x)), base64_column(x, "value"),
                          base64_column(x.value("previous", json{}), "value"));
  return result;
}

/// One line of JSON for each change, with its revision.
std::string change_lines(const json& event) {
  std::string result;
  for (auto& x : event.at("changes")) {
    json line{{"revision", event.at("revision")}};
    line.update(x);
    line["encoding"] = "base64";
    result += json_line(line);
  }
  return result;
}

uint64_t revision_in(const reply& x) {
  return json::parse(x.body).at("revision").get<uint64_t>();
}

/// @param limit How many changes to wait for; zero: all.
command_result watch(watch_query query, uint64_t limit, const options& opts,
                     const environment& env) {
  auto present = ask_revision(opts, env);
  if (present.end.code != outcome::done)
    return present.end;
  if (query.from == 0)
    query.from = revision_in(present.answer) + 1;
  auto next = query.from;
  uint64_t changes = 0;
  auto is_printed = true;
  auto print = [&](const json& event) {
    changes += event.at("changes").size();
    is_printed = env.print(opts.json ? change_lines(event)
                                     : change_rows(event));
    return is_printed && (limit == 0 || changes < limit);
  };
  auto result = follow(query, opts, env,
                       {.on_change = print,
                        .on_progress = [&](uint64_t x) { next = x; }});
  if (result.code == outcome::not_done)
    result.problem += fmt::format("; --from {} goes on from here", next);
  return is_printed ? result : command_result{outcome::not_done};
}

action prepare_watch(const arguments& args) {
  auto limit = number_in(args, "--limit");
  watch_query query{.key = args.text("KEY"),
                    .is_prefix = args.is_set("--prefix"),
                    .from = number_in(args, "--from"),
                    .with_previous = args.is_set("--previous"),
                    .keys_only = args.is_set("--keys-only")};
  return {std::bind_front(&watch, query, limit)};
}

} // namespace

command_list watch_commands() {
  return {{.name = "watch",
           .help = "Print the changes of keys as they happen",
           .parameters
           = {optional_argument("KEY", "The key", &check_key),
              flag("--prefix",
                   "Watch all keys that begin with KEY; without KEY, all keys"),
              option("--from", "REVISION",
                     "Begin with the changes of this revision [the next one]"),
              flag("--previous", "Also print the value before each change"),
              flag("--keys-only", "Print no values"),
              option("--limit", "N",
                     "End with the revision that has the N-th change")},
           .prepare = &prepare_watch}};
}

} // namespace kvctl
