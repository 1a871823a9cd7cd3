#include "kvctl/options.hpp"

#include "kvctl/cli/hints.hpp"
#include "kvctl/grammar.hpp"

#include "kvnode/text.hpp"
#include "kvnode/units.hpp"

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

constexpr std::chrono::seconds one_day = std::chrono::hours{24};

constexpr std::chrono::seconds max_ttl{9'000'000'000};

constexpr uint64_t usual_lock_seconds = 10;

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

std::chrono::milliseconds parse_timeout(std::string_view text) {
  auto time = kvnode::parse_time(text);
  if (!time || time->count() == 0 || *time > one_day)
    refuse("--timeout", text,
           "a time with a unit, such as 500ms, 5s or 2m, up to a day");
  return *time;
}

uint64_t parse_ttl(std::string_view text, command_t command) {
  constexpr std::chrono::seconds second{1};
  auto is_lock = command == command_t::lock;
  auto time = kvnode::parse_time(text, second);
  if (!time || *time < second || (*time % second).count() != 0
      || *time > (is_lock ? one_day : max_ttl))
    refuse(command == command_t::lease_grant ? "TIME" : "--ttl", text,
           fmt::format("whole seconds with a unit, such as 30s, 5m or 2h{}",
                       is_lock ? ", up to a day" : ""));
  return static_cast<uint64_t>(*time / second);
}

/// A bare number could be milliseconds, as for --timeout, or seconds, as for --ttl.
std::chrono::milliseconds parse_max_wait(std::string_view text) {
  auto time = kvnode::parse_time(text);
  if (!time || *time > 365 * one_day
      || kvnode::parse_number(text).value_or(0) > 0)
    refuse("--max-wait", text, "0, or a time with a unit, such as 30s or 5m");
  return *time;
}

void check_lease(const char* name, std::string_view id) {
  if (kvnode::parse_number(id.substr(id.starts_with('-') ? 1 : 0)).value_or(0)
      == 0)
    refuse(name, id,
           "the id of a lease as a decimal number. printf %d 0xID converts one "
           "of etcdctl");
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
    case command_t::watch:
    case command_t::lock:
      if (subject.empty() || subject.size() > max_key_size)
        throw CLI::ValidationError{
          command == command_t::lock ? "NAME" : "KEY",
          fmt::format("it has {} bytes. Expected 1 to {}", subject.size(),
                      max_key_size)};
      break;
    case command_t::lease_renew:
    case command_t::lease_show:
    case command_t::lease_revoke:
      check_lease("ID", subject);
      break;
    case command_t::support:
      if (subject.empty())
        refuse("FILE", subject, "the name of a file, or -");
      break;
    case command_t::backup:
    case command_t::backup_verify:
      if (subject.empty())
        throw CLI::ValidationError{
          "FILE is missing. Expected backup FILE or backup verify FILE"};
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

/// Returns the name as all releases of kvnode know it: without a unit.
std::string parse_consistency(const std::string& name) {
  auto mode = kvnode::parse_read_mode(name);
  if (!mode)
    refuse("--consistency", name,
           "linearizable, lease, at-least:VERSION, at-most:TIME or local");
  if (mode->kind != caf::raft::read_as::kind::at_most)
    return name;
  return fmt::format("at-most:{}", mode->age / std::chrono::milliseconds{1});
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

/// Sets the options of watches, transactions and leases.
void set_coordination(const raw_options& xs, options& to) {
  if (to.command == command_t::txn || to.command == command_t::import_keys)
    to.value = xs.file.empty() || xs.file == "-"
                 ? value_source{value_source::kind_t::standard_input, {}}
                 : value_source{value_source::kind_t::file, xs.file};
  if (!xs.ttl.empty())
    to.ttl = parse_ttl(xs.ttl, to.command);
  else if (to.command == command_t::lock)
    to.ttl = usual_lock_seconds;
  if (!xs.max_wait.empty())
    to.max_wait = parse_max_wait(xs.max_wait);
  if (!xs.lease.empty())
    check_lease("--lease", xs.lease);
  to.lease = xs.lease;
  if (!xs.from.empty())
    to.from = positive("--from", xs.from);
  to.is_prefix = xs.is_prefix;
  to.with_previous = xs.with_previous;
  to.keys_only = xs.keys_only;
}

/// @param is_literal Whether the value stands for itself, even if it is `-`.
options make_options(const raw_options& xs, command_t command, bool is_literal,
                     std::string_view usual_endpoints) {
  if (xs.is_prefix && command == command_t::get)
    command = command_t::list;
  if (!xs.is_prefix)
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
  if (!xs.consistency.empty())
    result.consistency = parse_consistency(xs.consistency);
  if (!xs.limit.empty())
    result.limit = positive("--limit", xs.limit);
  if (!xs.id.empty())
    result.id = positive("--id", xs.id);
  set_coordination(xs, result);
  result.overwrites = xs.overwrites;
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

/// Removes the command of `lock NAME COMMAND...` from the arguments, and returns
/// it. Its options are not ours.
std::vector<std::string> take_program(const CLI::App& lock,
                                      std::vector<std::string>& args) {
  constexpr size_t own_words = 2;
  size_t words = 0;
  auto is_literal = false;
  for (auto i = args.begin(); i != args.end(); ++i) {
    auto is_mark = !is_literal && *i == "--";
    if (!is_literal && !is_mark && i->starts_with('-')) {
      auto* option = lock.get_option_no_throw(*i);
      if (option != nullptr && option->get_expected_min() > 0
          && i + 1 != args.end())
        ++i;
    } else if (words == own_words) {
      std::vector<std::string> result{i + (is_mark ? 1 : 0), args.end()};
      args.erase(i, args.end());
      return result;
    } else if (is_mark) {
      is_literal = true;
    } else if (++words == 1 && *i != "lock") {
      break;
    }
  }
  return {};
}

} // namespace

std::optional<endpoint> parse_url(std::string_view text) {
  return parse_endpoint(text, 0);
}

std::string to_string(const endpoint& x) {
  auto is_ipv6 = x.host.find(':') != x.host.npos;
  return is_ipv6 ? fmt::format("[{}]:{}", x.host, x.port)
                 : fmt::format("{}:{}", x.host, x.port);
}

std::variant<options, text_wanted, usage_error>
parse_command_line(std::vector<std::string> args,
                   std::string_view usual_endpoints) {
  CLI::App app{"kvctl: reads and writes the keys of a kvnode cluster, and "
               "manages its members",
               "kvctl"};
  raw_options raw;
  auto commands = describe_commands(app, raw);
  auto program = take_program(*app.get_subcommand("lock"), args);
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
    auto result = make_options(raw, command, mark != args.end(),
                               usual_endpoints);
    result.program = std::move(program);
    return result;
  } catch (const CLI::CallForHelp&) {
    return text_wanted{app.help()};
  } catch (const CLI::CallForVersion& ex) {
    return text_wanted{std::string{ex.what()} + "\n"};
  } catch (const CLI::Error& ex) {
    return bad_usage(mistake_in(app, ex));
  }
}

} // namespace kvctl
