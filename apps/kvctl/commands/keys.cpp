#include "kvctl/client/calls.hpp"
#include "kvctl/client/requests.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/system/input.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/items.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace kvctl {

namespace {

constexpr auto consistency_option = option(
  "--consistency", "NAME",
  "linearizable: see every write that was answered before; lease: "
  "the same, faster, but relies on clocks; at-least:VERSION: see the "
  "write that has this version; at-most:TIME: see all but the "
  "writes of that time; local: read the copy of one member, which may be "
  "outdated [linearizable]");

constexpr auto limit_option = option("--limit", "N", "At most this many keys");

constexpr auto if_version_option = option("--if-version", "VERSION",
                                          "Only if the key has this version");

// -- list ---------------------------------------------------------------------

/// The maximum number of keys in a page of kvnode.
constexpr uint64_t max_page_items = 1000;

struct listing {
  std::string prefix;
  std::string consistency;
  /// The maximum number of keys; zero: all.
  uint64_t limit = 0;
  /// Whether to print keys and values instead of a table.
  bool with_values = false;
  /// That of the first page, so that all pages show one moment; zero before that page.
  uint64_t revision = 0;
};

/// @param start The first key of the page; empty: the first one of all.
/// @param limit The maximum number of keys; zero: as many as kvnode returns.
request page_request(const listing& wanted, std::string_view start,
                     uint64_t limit) {
  auto size = limit == 0 ? max_page_items : std::min(limit, max_page_items);
  request result{.target = fmt::format("/kv?limit={}", size)};
  if (!wanted.prefix.empty())
    add_query(result, "prefix=" + percent_encoded(wanted.prefix));
  if (!start.empty())
    add_query(result, "start=" + percent_encoded(start));
  if (wanted.revision != 0)
    add_query(result, fmt::format("revision={}", wanted.revision));
  // Another member may take over, and may not have that revision yet.
  auto may_lag = wanted.consistency == "local"
                 || wanted.consistency.starts_with("at-");
  set_consistency(result, may_lag && wanted.revision != 0
                            ? fmt::format("at-least:{}", wanted.revision)
                            : wanted.consistency);
  return result;
}

/// The first key of the next page, if there is one.
std::optional<std::string> next_of(const json& page) {
  if (page.contains("next_base64"))
    return base64_decoded(page.at("next_base64").get<std::string>());
  auto& next = page.at("next");
  return next.is_null() ? std::nullopt : std::optional{next.get<std::string>()};
}

/// Returns the size of a value that is given in base64, in bytes.
size_t decoded_size(std::string_view text) {
  return std::min(text.find('='), text.size()) * 3 / 4;
}

/// No version is above the revision, which is the same for all pages.
size_t version_width(const json& page) {
  return std::max<size_t>(
    10, fmt::formatted_size("{}", page.value("revision", uint64_t{0})));
}

std::string list_heading(const json& page) {
  return fmt::format("{:>{}}  {:>10}  {}\n", "VERSION", version_width(page),
                     "BYTES", "KEY");
}

std::string list_rows(const json& page) {
  std::string result;
  for (auto& x : page.at("items"))
    result += fmt::format("{:>{}}  {:>10}  {}\n",
                          x.at("version").get<uint64_t>(), version_width(page),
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

std::string json_lines(const json& items) {
  std::string result;
  for (auto& x : items)
    result += json_line(x);
  return result;
}

command_result list_keys(listing wanted, options opts, const environment& env) {
  auto* rows_of = wanted.with_values ? &value_rows : &list_rows;
  std::string start;
  for (auto left = wanted.limit;;) {
    auto found = call(page_request(wanted, start, left), opts, env,
                      !start.empty());
    if (found.end.code != outcome::done && !start.empty())
      return {outcome::not_done,
              "the list is incomplete: " + found.end.problem};
    if (found.end.code != outcome::done)
      return found.end;
    move_to_front(opts.endpoints, found.endpoint);
    auto page = json::parse(found.answer.body);
    auto& items = page.at("items");
    for (auto& x : items)
      x["encoding"] = "base64";
    auto heading = start.empty() && !wanted.with_values ? list_heading(page)
                                                        : "";
    if (!env.print(opts.json ? json_lines(items) : heading + rows_of(page)))
      return {outcome::not_done};
    auto next = next_of(page);
    if (!next || (wanted.limit != 0 && items.size() >= left))
      return {};
    left -= wanted.limit != 0 ? items.size() : 0;
    wanted.revision = page.value("revision", uint64_t{0});
    start = std::move(*next);
  }
}

action prepare_list(const arguments& args) {
  listing wanted{.prefix = args.text("PREFIX"),
                 .consistency = consistency_in(args),
                 .limit = number_in(args, "--limit")};
  return {std::bind_front(&list_keys, wanted)};
}

command list_command() {
  return {.name = "list",
          .aliases = {"ls"},
          .help = "List keys in order",
          .parameters
          = {flag("--prefix", ""),
             optional_argument("PREFIX", "Only keys that begin with this"),
             limit_option, consistency_option},
          .prepare = &prepare_list};
}

// -- get ----------------------------------------------------------------------

/// Returns the value in the form of `GET /kv`.
json item_of(const std::string& key, const reply& answer) {
  json result;
  if (kvnode::is_utf8(key))
    result["key"] = key;
  else
    result["key_base64"] = kvnode::base64(key);
  result["value"] = kvnode::base64(answer.body);
  result["version"] = answer.version.value_or(0);
  result["encoding"] = "base64";
  return result;
}

command_result get_key(const std::string& key, const std::string& consistency,
                       const options& opts, const environment& env) {
  request asked{.target = "/kv/" + percent_encoded(key)};
  set_consistency(asked, consistency);
  auto found = call(asked, opts, env);
  if (found.end.code != outcome::done)
    return found.end;
  if (opts.json)
    return print_read(env, json_line(item_of(key, found.answer)));
  if (!env.on_terminal)
    return print_read(env, found.answer.body);
  auto text = escaped(found.answer.body, "\n\t\\");
  return print_read(env, text.ends_with('\n') ? text : text + "\n");
}

action prepare_get(const arguments& args) {
  auto key = args.text("KEY");
  auto consistency = consistency_in(args);
  if (!args.is_set("--prefix"))
    return {std::bind_front(&get_key, key, consistency)};
  listing wanted{.prefix = key,
                 .consistency = consistency,
                 .limit = number_in(args, "--limit"),
                 .with_values = true};
  return {std::bind_front(&list_keys, wanted)};
}

command get_command() {
  auto prefix
    = flag("--prefix",
           "Print all keys that begin with KEY, each followed by its value");
  auto limit = limit_option;
  limit.needs = prefix.name;
  return {.name = "get",
          .help = "Print the value of a key",
          .parameters = {argument("KEY", "The key", &check_key), prefix, limit,
                         consistency_option},
          .prepare = &prepare_get};
}

// -- put and del --------------------------------------------------------------

request write_request(const char* method, const arguments& args) {
  request result{.method = method,
                 .target = "/kv/" + percent_encoded(args.text("KEY")),
                 .effect = effect_t::each,
                 .check_with = "kvctl get"};
  if (args.has("--if-version"))
    require_version(result, number_in(args, "--if-version"));
  return result;
}

request put_request(const arguments& args) {
  auto result = write_request("PUT", args);
  result.body = args.text("VALUE");
  if (args.is_set("--create"))
    require_absence(result);
  if (args.is_set("--if-exists"))
    result.headers.emplace_back("If-Match", "*");
  if (args.has("--ttl"))
    add_query(result, fmt::format("ttl={}", ttl_in(args, "--ttl")));
  if (args.has("--lease")) {
    check_lease(args, "--lease");
    add_query(result, "lease=" + args.text("--lease"));
  }
  return result;
}

bool is_creation(const request& x) {
  return std::ranges::any_of(x.headers, [](auto& header) {
    return header.first == "If-None-Match";
  });
}

command_result write_key(const request& asked, const options& opts,
                         const environment& env) {
  auto written = call(asked, opts, env);
  // kvnode speaks of a different version, whatever the condition was.
  if (written.end.code == outcome::refused && written.answer.version
      && is_creation(asked))
    return {outcome::refused, fmt::format("the key already exists (version {})",
                                          *written.answer.version)};
  // A deleted key has no version.
  if (written.end.code != outcome::done || !written.answer.version)
    return written.end;
  json result;
  result["version"] = *written.answer.version;
  env.print(opts.json ? json_line(result)
                      : fmt::format("version {}\n", *written.answer.version));
  return written.end;
}

/// @param file Has the value; empty: the request has it.
command_result put_key(request asked, const std::string& file, bool has_lease,
                       const options& opts, const environment& env) {
  if (!file.empty())
    if (auto end = read_body(file, env, asked); end.code != outcome::done)
      return end;
  // A member of an older release would write a key that never ends.
  if (has_lease)
    if (auto known = ask_revision(opts, env); known.end.code != outcome::done)
      return known.end;
  return write_key(asked, opts, env);
}

action prepare_put(const arguments& args) {
  // This is what `put KEY $UNSET` looks like.
  if (!args.has("VALUE") && !args.has("--file"))
    throw bad_argument{
      "VALUE is missing. Expected put KEY VALUE, with '' for an empty value "
      "or - to read it from stdin"};
  auto is_stdin = args.text("VALUE") == "-" && !args.is_literal;
  auto file = is_stdin ? "-" : args.text("--file");
  auto has_lease = args.has("--ttl") || args.has("--lease");
  auto asked = put_request(args);
  return {std::bind_front(&put_key, asked, file, has_lease), asked.effect};
}

command put_command() {
  return {.name = "put",
          .aliases = {"set"},
          .help = "Write a value; prints its version",
          .parameters
          = {argument("KEY", "The key, 1 to 4096 bytes", &check_key),
             optional_argument("VALUE", "The value; -: read it from stdin"),
             option("-f,--file", "FILE", "Read the value from a file"),
             flag("--create", "Only if the key does not exist"),
             flag("--if-exists", "Only if the key exists"), if_version_option,
             option("--ttl", "TIME",
                    "Delete the key after this time, unless it is written "
                    "again: 30s, 5m, 2h, or a number of seconds"),
             option("--lease", "ID", "Delete the key with this lease")},
          .exclusive = {{"VALUE", "--file"},
                        {"--create", "--if-exists", "--if-version"},
                        {"--ttl", "--lease"}},
          .footer = "A KEY or VALUE that may begin with a dash goes after --. "
                    "There, a VALUE of -\nstands for itself.",
          .prepare = &prepare_put};
}

action prepare_del(const arguments& args) {
  auto asked = write_request("DELETE", args);
  return {std::bind_front(&write_key, asked), asked.effect};
}

command del_command() {
  return {.name = "del",
          .aliases = {"delete", "rm"},
          .help = "Delete a key",
          .parameters = {argument("KEY", "The key", &check_key),
                         if_version_option},
          .prepare = &prepare_del};
}

} // namespace

command_list key_commands() {
  return {get_command(), put_command(), del_command(), list_command()};
}

} // namespace kvctl
