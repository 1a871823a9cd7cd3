#include "kvctl/options.hpp"

#include "kvctl/hints.hpp"

#include "kvnode/text.hpp"

#include <CLI/CLI.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kvctl {

namespace {

constexpr uint16_t usual_port = 9121;

constexpr size_t max_key_size = 4096;

constexpr uint64_t one_day_ms = 24 * 60 * 60 * 1000;

/// The values as given, before they are converted and checked.
struct raw_options {
  std::string endpoints;
  std::string timeout;
  bool json = false;
  std::string output;
  std::string subject;
  bool is_prefix = false;
  /// The command that `help` is about.
  std::vector<std::string> topic;
  /// May be empty, but not missing.
  std::optional<std::string> value;
  std::string file;
  bool if_absent = false;
  bool if_present = false;
  std::string if_version;
  std::string if_index;
  std::string consistency;
  std::string limit;
  std::string id;
  bool learner = false;
  bool wait = false;
  bool dry_run = false;
  std::string tls_ca;
  std::string tls_cert;
  std::string tls_key;
  std::string token_file;
};

// -- the commands -------------------------------------------------------------

/// Adds an option whose value must not be empty, as that of an unset variable.
CLI::Option* add_value(CLI::App& app, const char* name, std::string& to,
                       const char* type, const char* text) {
  auto check = [](const std::string& x) -> std::string {
    return x.empty() ? "the value is missing" : "";
  };
  return app.add_option(name, to, text)->type_name(type)->check(check);
}

void describe_common(CLI::App& app, raw_options& xs) {
  constexpr auto group = "Common options";
  add_value(app, "--endpoints", xs.endpoints, "HOST:PORT,...",
            "HTTP addresses of members, tried in turn, with https:// if they "
            "want TLS; by default those in KVCTL_ENDPOINTS, or 127.0.0.1:9121")
    ->group(group);
  add_value(app, "--timeout", xs.timeout, "TIME",
            "How long each request may take, with all its repetitions: 500ms, "
            "5s, 2m, or a number of milliseconds [10s]")
    ->group(group);
  add_value(app, "--token-file", xs.token_file, "FILE",
            "The token to send, on the first line; by default KVCTL_TOKEN")
    ->group(group);
  add_value(app, "--tls-ca", xs.tls_ca, "FILE",
            "The authority that issues the certificates of https:// members; "
            "by default KVCTL_TLS_CA, or those that the system trusts")
    ->group(group);
  add_value(app, "--tls-cert", xs.tls_cert, "FILE",
            "The certificate to show, if kvnode wants one; by default "
            "KVCTL_TLS_CERT")
    ->group(group);
  add_value(app, "--tls-key", xs.tls_key, "FILE",
            "Its key, if that is in another file; by default KVCTL_TLS_KEY")
    ->group(group);
  app.add_flag("--json", xs.json, "Print JSON")->group(group);
  add_value(app, "-o,--output", xs.output, "FORMAT", "json or text [text]")
    ->group(group);
  // The name that etcdctl has for it. An empty group hides an option.
  add_value(app, "-w,--write-out", xs.output, "FORMAT", "")->group("");
}

CLI::App& add_command(CLI::App& to, raw_options& xs, const char* name,
                      const char* text) {
  auto& result = *to.add_subcommand(name, text);
  result.group("Commands");
  describe_common(result, xs);
  return result;
}

void add_subject(CLI::App& app, raw_options& xs, const char* name,
                 const char* text) {
  app.add_option(name, xs.subject, text)->required()->type_name("");
}

void add_consistency(CLI::App& app, raw_options& xs) {
  add_value(app, "--consistency", xs.consistency, "NAME",
            "linearizable: see every write that was answered before; lease: "
            "the same, faster, but relies on clocks; at-least:VERSION: see the "
            "write that has this version; at-most:MS: see all but the writes "
            "of the last MS milliseconds; local: "
            "read the copy of one member, which may be outdated "
            "[linearizable]");
}

CLI::Option* add_version(CLI::App& app, raw_options& xs) {
  return add_value(app, "--if-version", xs.if_version, "VERSION",
                   "Only if the key has this version");
}

void describe_put(CLI::App& app, raw_options& xs) {
  add_subject(app, xs, "KEY", "The key, 1 to 4096 bytes");
  auto* value = app
                  .add_option_function<std::string>(
                    "VALUE", [&xs](const std::string& x) { xs.value = x; },
                    "The value; -: read it from stdin")
                  ->type_name("");
  add_value(app, "-f,--file", xs.file, "FILE", "Read the value from a file")
    ->excludes(value);
  auto* absent = app.add_flag("--create", xs.if_absent,
                              "Only if the key does not exist");
  auto* present = app.add_flag("--if-exists", xs.if_present,
                               "Only if the key exists");
  auto* version = add_version(app, xs);
  absent->excludes(present);
  absent->excludes(version);
  present->excludes(version);
  app.footer(
    "A KEY or VALUE that may begin with a dash goes after --. There, a "
    "VALUE of -\nstands for itself.");
}

/// Each command with its part of the parser. A command within another one comes
/// after it.
using command_list = std::vector<std::pair<const CLI::App*, command_t>>;

void describe_keys(CLI::App& app, raw_options& xs, command_list& to) {
  auto& get = add_command(app, xs, "get", "Print the value of a key");
  add_subject(get, xs, "KEY", "The key");
  auto* prefix = get.add_flag(
    "--prefix", xs.is_prefix,
    "Print all keys that begin with KEY, each followed by its value");
  add_value(get, "--limit", xs.limit, "N", "At most this many keys")
    ->needs(prefix);
  add_consistency(get, xs);
  to.emplace_back(&get, command_t::get);
  auto& put = add_command(app, xs, "put", "Write a value; prints its version");
  put.alias("set");
  describe_put(put, xs);
  to.emplace_back(&put, command_t::put);
  auto& del = add_command(app, xs, "del", "Delete a key");
  del.alias("delete")->alias("rm");
  add_subject(del, xs, "KEY", "The key");
  add_version(del, xs);
  to.emplace_back(&del, command_t::del);
  auto& list = add_command(app, xs, "list", "List keys in order");
  list.alias("ls");
  list.add_flag("--prefix")->group("");
  list.add_option("PREFIX", xs.subject, "Only keys that begin with this")
    ->type_name("");
  add_value(list, "--limit", xs.limit, "N", "At most this many keys");
  add_consistency(list, xs);
  to.emplace_back(&list, command_t::list);
}

void add_change_options(CLI::App& app, raw_options& xs) {
  app.add_flag("--dry-run", xs.dry_run, "Show the result, change nothing");
  add_value(app, "--if-index", xs.if_index, "INDEX",
            "Only if the members are at this index, as shown by member list "
            "--json");
}

void add_wait(CLI::App& app, raw_options& xs) {
  app.add_flag("--wait", xs.wait,
               "Wait until the member is a voter, as long as kvnode allows");
}

void describe_members(CLI::App& app, raw_options& xs, command_list& to) {
  auto& member = add_command(app, xs, "member", "Show and change the members");
  member.alias("members")->require_subcommand(0, 1);
  to.emplace_back(&member, command_t::member_list);
  auto& list = add_command(member, xs, "list", "List the members");
  list.alias("ls");
  to.emplace_back(&list, command_t::member_list);
  auto& add = add_command(member, xs, "add", "Add a member");
  add_subject(add, xs, "HOST:PORT",
              "Where the member accepts peers, as in kvnode's --cluster");
  add_value(add, "--id", xs.id, "N", "Its id [the next free one]");
  add.add_flag("--learner", xs.learner, "It gets the log, but does not vote");
  add_wait(add, xs);
  add_change_options(add, xs);
  to.emplace_back(&add, command_t::member_add);
  auto& remove = add_command(member, xs, "remove",
                             "Remove a member, which shuts itself down");
  remove.alias("delete")->alias("del")->alias("rm");
  add_subject(remove, xs, "MEMBER", "Its id, or its HOST:PORT for peers");
  add_change_options(remove, xs);
  to.emplace_back(&remove, command_t::member_remove);
  auto& promote = add_command(member, xs, "promote",
                              "Make a learner a voter once it has caught up");
  add_subject(promote, xs, "ID", "Its id");
  add_wait(promote, xs);
  add_change_options(promote, xs);
  to.emplace_back(&promote, command_t::member_promote);
}

void describe_cluster(CLI::App& app, raw_options& xs, command_list& to) {
  auto& leader = add_command(app, xs, "leader", "Show which member leads");
  leader.require_subcommand(0, 1);
  to.emplace_back(&leader, command_t::leader);
  auto& move = add_command(leader, xs, "move", "Let another member lead");
  add_value(move, "ID", xs.subject, "",
            "The new leader [the voter with the most entries]");
  to.emplace_back(&move, command_t::leader_move);
  auto& status = add_command(app, xs, "status",
                             "Show the state of the members at all endpoints");
  to.emplace_back(&status, command_t::status);
  auto& explain = add_command(app, xs, "explain",
                              "Say what the members at all endpoints wait for, "
                              "and what helps");
  to.emplace_back(&explain, command_t::explain);
  auto& health = add_command(
    app, xs, "health", "Fail unless the members at all endpoints can serve");
  to.emplace_back(&health, command_t::health);
  auto& endpoint = add_command(
    app, xs, "endpoint", "The names that etcdctl has for health and status");
  endpoint.require_subcommand(1);
  to.emplace_back(&add_command(endpoint, xs, "health",
                               "The same as kvctl health"),
                  command_t::health);
  to.emplace_back(&add_command(endpoint, xs, "status",
                               "The same as kvctl status"),
                  command_t::status);
}

command_list describe(CLI::App& app, raw_options& xs) {
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  // Before the commands, which inherit it.
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("--version", "kvctl " CAF_RAFT_VERSION,
                       "Print the version and exit");
  describe_common(app, xs);
  app.require_subcommand(1);
  command_list result;
  describe_keys(app, xs, result);
  describe_members(app, xs, result);
  describe_cluster(app, xs, result);
  add_command(app, xs, "help", "Print the help of kvctl or of a command")
    .add_option("COMMAND", xs.topic, "The command")
    ->type_name("");
  add_command(app, xs, "version", "Print the version");
  app.footer(
    "Exit status: 0 done; 1 not found, or a condition does not hold; 2 "
    "invalid;\n3 not done, and safe to repeat; 4 it may or may not be "
    "done.");
  return result;
}

// -- the values ---------------------------------------------------------------

[[noreturn]] void refuse(const char* name, std::string_view value,
                         std::string_view expected) {
  throw CLI::ValidationError{name, fmt::format("'{}' is not valid. Expected {}",
                                               value, expected)};
}

uint64_t number(const char* name, const std::string& text, uint64_t least,
                uint64_t most) {
  auto result = kvnode::parse_number(text);
  if (!result || *result < least || *result > most)
    refuse(name, text,
           fmt::format("a whole number from {} to {}", least, most));
  return *result;
}

uint64_t positive(const char* name, const std::string& text) {
  return number(name, text, 1, ~uint64_t{0});
}

/// Parses `500ms`, `5s`, `2m`, or a number of milliseconds.
std::chrono::milliseconds parse_timeout(std::string_view text) {
  constexpr std::pair<std::string_view, uint64_t> units[]{
    {"", 1}, {"ms", 1}, {"s", 1000}, {"m", 60'000}};
  auto digits = std::min(text.find_first_not_of("0123456789"), text.size());
  auto count = kvnode::parse_number(text.substr(0, digits)).value_or(0);
  for (auto [name, factor] : units)
    if (text.substr(digits) == name && count > 0
        && count <= one_day_ms / factor)
      return std::chrono::milliseconds(count * factor);
  refuse("--timeout", text,
         "a whole number with a unit, such as 500ms, 5s or 2m, up to a day");
}

/// Whether a format of --output is JSON.
bool is_json(std::string_view format) {
  // CLI11 keeps the sign of -o=json.
  if (format.starts_with('='))
    format.remove_prefix(1);
  if (format != "json" && format != "text" && format != "table"
      && format != "simple")
    refuse("--output", format, "json or text");
  return format == "json";
}

/// Parses `HOST`, `HOST:PORT`, `http://HOST:PORT/` or `https://HOST:PORT/`.
/// @param default_port The port of `HOST`; zero: it is not allowed.
std::optional<endpoint> parse_endpoint(std::string_view text,
                                       uint16_t default_port) {
  text = kvnode::trimmed(text);
  auto has_tls = text.starts_with("https://");
  if (has_tls || text.starts_with("http://"))
    text.remove_prefix(text.find("://") + 3);
  if (text.ends_with('/'))
    text.remove_suffix(1);
  if (!kvnode::is_host(text))
    return std::nullopt;
  // The colons within an IPv6 address do not begin a port.
  auto is_literal = text.starts_with('[');
  auto colon = text.find(':', is_literal ? text.find(']') : 0);
  auto host = text.substr(0, colon);
  uint64_t port = default_port;
  if (colon != text.npos)
    port = kvnode::parse_number(text.substr(colon + 1)).value_or(0);
  if (host.empty() || port == 0 || port > 65535)
    return std::nullopt;
  if (is_literal)
    host = host.substr(1, host.size() - 2);
  return endpoint{std::string{host}, static_cast<uint16_t>(port), has_tls};
}

std::vector<endpoint> parse_endpoints(const char* name, std::string_view list) {
  std::vector<endpoint> result;
  while (true) {
    auto end = std::min(list.find(','), list.size());
    auto next = parse_endpoint(list.substr(0, end), usual_port);
    if (!next)
      refuse(name, list.substr(0, end),
             "HOST:PORT or https://HOST:PORT, where a member serves HTTP, with "
             "IPv6 addresses in brackets");
    result.push_back(std::move(*next));
    if (end == list.size())
      return result;
    list.remove_prefix(end + 1);
  }
}

value_source make_source(const raw_options& xs, bool is_literal) {
  using kind = value_source::kind_t;
  if (xs.file == "-" || (xs.value == "-" && !is_literal))
    return {kind::standard_input, {}};
  if (!xs.file.empty())
    return {kind::file, xs.file};
  // This is what `put KEY $UNSET` looks like.
  if (!xs.value)
    throw CLI::ValidationError{
      "VALUE is missing. Expected put KEY VALUE, with '' for an empty value "
      "or - to read it from stdin"};
  return {kind::text, *xs.value};
}

condition make_condition(const raw_options& xs) {
  using kind = condition::kind_t;
  if (xs.if_absent)
    return {kind::absent, 0};
  if (xs.if_present)
    return {kind::present, 0};
  if (!xs.if_version.empty())
    return {kind::version, positive("--if-version", xs.if_version)};
  if (!xs.if_index.empty())
    return {kind::version, number("--if-index", xs.if_index, 0, ~uint64_t{0})};
  return {};
}

void check_subject(command_t command, const std::string& subject) {
  auto is_id = kvnode::parse_number(subject).value_or(0) != 0;
  auto is_address = parse_endpoint(subject, 0).has_value();
  switch (command) {
    case command_t::get:
    case command_t::put:
    case command_t::del:
      if (subject.empty() || subject.size() > max_key_size)
        throw CLI::ValidationError{
          "KEY", fmt::format("it has {} bytes. Expected 1 to {}",
                             subject.size(), max_key_size)};
      break;
    case command_t::member_add:
      if (!is_address)
        refuse("HOST:PORT", subject,
               "the address at which the member accepts peers");
      break;
    case command_t::member_remove:
      if (!is_id && !is_address)
        refuse("MEMBER", subject, "an id or HOST:PORT");
      break;
    case command_t::member_promote:
      if (!is_id)
        refuse("ID", subject, "the id of a member");
      break;
    case command_t::leader_move:
      if (!is_id && !subject.empty())
        refuse("ID", subject, "the id of a member");
      break;
    default:
      break;
  }
}

void check_consistency(const std::string& name) {
  if (!kvnode::parse_read_mode(name))
    refuse("--consistency", name,
           "linearizable, lease, at-least:VERSION, at-most:MS or local");
}

/// Refuses certificates for members without TLS: the user may believe that the
/// token is encrypted.
void check_encryption(const tls_files& files,
                      const std::vector<endpoint>& endpoints) {
  auto is_wanted = !files.authority.empty() || !files.certificate.empty()
                   || !files.key.empty();
  if (is_wanted
      && std::none_of(endpoints.begin(), endpoints.end(),
                      [](auto& x) { return x.has_tls; }))
    throw CLI::ValidationError{"--endpoints",
                               "the --tls options need https://HOST:PORT"};
}

/// @param is_literal Whether the value stands for itself, even if it is `-`.
options make_options(const raw_options& xs, command_t command, bool is_literal,
                     std::string_view usual_endpoints) {
  if (xs.is_prefix)
    command = command_t::list;
  check_subject(command, xs.subject);
  options result;
  result.with_values = xs.is_prefix;
  result.command = command;
  if (!xs.endpoints.empty())
    result.endpoints = parse_endpoints("--endpoints", xs.endpoints);
  else if (!usual_endpoints.empty())
    result.endpoints = parse_endpoints("KVCTL_ENDPOINTS", usual_endpoints);
  else
    result.endpoints.push_back({"127.0.0.1", usual_port});
  if (!xs.timeout.empty())
    result.timeout = parse_timeout(xs.timeout);
  result.timeout_lacks_unit = kvnode::parse_number(xs.timeout).has_value();
  result.json = (!xs.output.empty() && is_json(xs.output)) || xs.json;
  result.subject = xs.subject;
  if (command == command_t::put)
    result.value = make_source(xs, is_literal);
  result.only = make_condition(xs);
  if (!xs.consistency.empty()) {
    check_consistency(xs.consistency);
    result.consistency = xs.consistency;
  }
  if (!xs.limit.empty())
    result.limit = positive("--limit", xs.limit);
  if (!xs.id.empty())
    result.id = positive("--id", xs.id);
  result.learner = xs.learner;
  result.wait = xs.wait;
  result.dry_run = xs.dry_run;
  result.tls = {xs.tls_ca, xs.tls_cert, xs.tls_key};
  check_encryption(result.tls, result.endpoints);
  result.token_file = xs.token_file;
  return result;
}

/// Joins the lines of CLI11's messages.
usage_error bad_usage(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  return {std::string{kvnode::trimmed(text)} + " (see --help)"};
}

// -- mistakes -----------------------------------------------------------------

std::vector<std::string> commands_of(const CLI::App& app) {
  std::vector<std::string> result;
  for (auto* x : app.get_subcommands({}))
    result.push_back(x->get_name());
  return result;
}

std::vector<std::string> options_of(const CLI::App& app) {
  std::vector<std::string> result;
  for (auto* x : app.get_options())
    for (auto& name : x->get_lnames())
      result.push_back("--" + name);
  return result;
}

std::string expected_commands(const CLI::App& app) {
  return fmt::format("Expected one of {}", fmt::join(commands_of(app), ", "));
}

/// Says what is wrong with an argument that the parser has no place for.
std::string unknown_argument(const CLI::App& at, std::string word) {
  auto is_option = word.starts_with('-');
  auto known = is_option ? options_of(at) : commands_of(at);
  if (known.empty())
    return fmt::format("'{}' is one argument too many for {}. A key or value "
                       "with spaces needs quotes",
                       word, at.get_name());
  // Its value may be a secret.
  if (is_option)
    word = word.substr(0, word.find('='));
  auto hint = hint_for(word, known);
  for (auto* inner : at.get_subcommands())
    if (is_option && inner->get_option_no_throw(word) != nullptr)
      hint = "It goes after " + inner->get_name();
  if (hint.empty())
    hint = is_option ? "A key or value that begins with a dash goes after --"
                     : expected_commands(at);
  return fmt::format("'{}' is not a command or option of {}. {}", word,
                     at.get_name(), hint);
}

/// Describes an error of the parser.
std::string mistake_in(const CLI::App& app, const CLI::Error& error) {
  // CLI11 reports what is missing, even if the cause is an unknown argument.
  for (auto& x : app.remaining())
    if (x != "--")
      return unknown_argument(app, x);
  if (auto inner = app.get_subcommands(); !inner.empty())
    return mistake_in(*inner.back(), error);
  if (app.get_require_subcommand_min() > 0)
    return "a command is missing. " + expected_commands(app);
  return error.what();
}

/// Returns the arguments as CLI11 takes them: in reverse order, and with
/// `--prefix=KEY` as a flag and a key.
std::vector<std::string> for_parser(const std::vector<std::string>& args) {
  constexpr std::string_view prefix = "--prefix=";
  std::vector<std::string> result;
  auto is_literal = false;
  for (auto& x : args) {
    is_literal = is_literal || x == "--";
    if (!is_literal && x.starts_with(prefix))
      result.insert(result.end(), {"--prefix", x.substr(prefix.size())});
    else
      result.push_back(x);
  }
  std::reverse(result.begin(), result.end());
  return result;
}

} // namespace

std::string to_string(const endpoint& x) {
  auto is_ipv6 = x.host.find(':') != x.host.npos;
  return is_ipv6 ? fmt::format("[{}]:{}", x.host, x.port)
                 : fmt::format("{}:{}", x.host, x.port);
}

std::variant<options, text_wanted, usage_error>
parse_command_line(const std::vector<std::string>& args,
                   std::string_view usual_endpoints) {
  CLI::App app{"kvctl: reads and writes the keys of a kvnode cluster, and "
               "manages its members",
               "kvctl"};
  raw_options raw;
  auto commands = describe(app, raw);
  auto mark = std::find(args.begin(), args.end(), "--");
  // CLI11 would take the next argument for the value.
  for (auto i = args.begin(); i != mark; ++i)
    if (i->starts_with("--") && i->find('=') == i->size() - 1)
      return bad_usage(*i + " has no value");
  auto reversed = for_parser(args);
  try {
    app.parse(reversed);
    if (app.got_subcommand("version"))
      return parse_command_line({"--version"}, {});
    if (app.got_subcommand("help")) {
      raw.topic.insert(raw.topic.begin(), "--help");
      return parse_command_line(raw.topic, {});
    }
    auto command = command_t::status;
    for (auto& [parser, wanted] : commands)
      if (parser->parsed())
        command = wanted;
    return make_options(raw, command, mark != args.end(), usual_endpoints);
  } catch (const CLI::CallForHelp&) {
    return text_wanted{app.help()};
  } catch (const CLI::CallForVersion& ex) {
    return text_wanted{std::string{ex.what()} + "\n"};
  } catch (const CLI::Error& ex) {
    return bad_usage(mistake_in(app, ex));
  }
}

} // namespace kvctl
