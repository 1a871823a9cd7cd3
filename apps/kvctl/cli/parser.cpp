#include "kvctl/cli/parser.hpp"

#include "kvctl/cli/common_options.hpp"
#include "kvctl/cli/hints.hpp"

#include "kvnode/help_option.hpp"
#include "kvnode/text.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace kvctl {

namespace {

// -- the grammar --------------------------------------------------------------

/// Keeps CLI11 from taking a word for syntax. No argument can contain it.
constexpr std::string_view text_mark{"\0text:", 6};

std::string marked_as_text(const std::string& word) {
  return std::string{text_mark} + word;
}

std::string without_mark(const std::string& word) {
  return word.substr(word.starts_with(text_mark) ? text_mark.size() : 0);
}

std::string missing_if_empty(const std::string& value) {
  return value.empty() ? "the value is missing" : "";
}

CLI::Option* add_value(CLI::App& app, const parameter& x, arguments& to) {
  std::string name = x.same_as != nullptr ? x.same_as : x.name;
  auto& value = to.values[name.substr(name.find(',') + 1)];
  auto* result = app.add_option_function<std::string>(
    x.name, [&value](const std::string& text) { value = without_mark(text); },
    x.help);
  result->type_name(x.type)->required(x.is_required);
  // `take_program` has removed it, unless it took a name such as -1 for an option.
  if (x.kind == parameter::kind_t::program)
    result->check([](const std::string&) -> std::string {
      return "a name that begins with a dash goes after --";
    });
  return x.may_be_empty ? result : result->check(&missing_if_empty);
}

void add_parameters(CLI::App& app, const std::vector<parameter>& all,
                    const char* group, arguments& to) {
  for (auto& x : all) {
    auto* added = x.kind == parameter::kind_t::flag
                    ? app.add_flag(x.name, to.flags[x.name], x.help)
                    : add_value(app, x, to);
    // An empty group hides an option.
    added->group(*x.help == '\0' ? "" : group);
    if (x.needs != nullptr)
      added->needs(app.get_option(x.needs));
  }
}

CLI::App& add_command(CLI::App& parent, const command& x, arguments& to) {
  auto& app = *parent.add_subcommand(x.name, x.help);
  app.group("Commands")->footer(x.footer);
  for (auto* name : x.aliases)
    app.alias(name);
  add_parameters(app, common_parameters(), "Common options", to);
  add_parameters(app, x.parameters, "Options", to);
  for (auto& names : x.exclusive)
    for (size_t i = 0; i < names.size(); ++i)
      for (size_t j = 0; j < i; ++j)
        app.get_option(names[i])->excludes(app.get_option(names[j]));
  if (!x.subcommands.empty())
    app.require_subcommand(x.prepare == nullptr ? 1 : 0, 1);
  for (auto& inner : x.subcommands)
    add_command(app, inner, to);
  return app;
}

/// @param topic Gets the command that `help` is about.
void describe(CLI::App& app, const command_list& commands, arguments& to,
              std::vector<std::string>& topic) {
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  // Before the commands, which inherit it.
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.set_version_flag("--version", "kvctl " CAF_RAFT_VERSION,
                       "Print the version and exit");
  add_parameters(app, common_parameters(), "Common options", to);
  app.require_subcommand(1);
  for (auto& x : commands)
    add_command(app, x, to);
  command help{.name = "help",
               .help = "Print the help of kvctl or of a command"};
  add_command(app, help, to)
    .add_option("COMMAND", topic, "The command")
    ->type_name("");
  add_command(app, {.name = "version", .help = "Print the version"}, to);
  app.footer(
    "Exit status: 0 done; 1 not found, or a condition does not hold; 2 "
    "invalid;\n3 not done, and safe to repeat; 4 it may or may not be "
    "done.");
}

// -- mistakes -----------------------------------------------------------------

/// Joins the lines of CLI11's messages.
usage_error bad_usage(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  return {std::string{kvnode::trimmed(text)} + " (see --help)"};
}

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
  if (is_option && std::ranges::find(known, word) != known.end())
    return fmt::format("'{}' must come before --", word);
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
      return unknown_argument(app, without_mark(x));
  if (auto inner = app.get_subcommands(); !inner.empty())
    return mistake_in(*inner.back(), error);
  if (app.get_require_subcommand_min() > 0)
    return "a command is missing. " + expected_commands(app);
  return error.what();
}

// -- parsing ------------------------------------------------------------------

/// Returns the arguments as CLI11 takes them: in reverse order, and with
/// `--prefix=KEY` as a flag and a key.
std::vector<std::string> for_parser(const std::vector<std::string>& args) {
  constexpr std::string_view prefix = "--prefix=";
  std::vector<std::string> result;
  auto is_literal = false;
  for (auto& x : args) {
    is_literal = is_literal || x == "--";
    if (!is_literal && x.starts_with(prefix))
      result.insert(result.end(),
                    {"--prefix", marked_as_text(x.substr(prefix.size()))});
    else if (x == "++") // For CLI11, the end of a command.
      result.push_back(marked_as_text(x));
    else
      result.push_back(x);
  }
  std::reverse(result.begin(), result.end());
  return result;
}

/// Removes a program, as in `lock NAME COMMAND...`, from the arguments and returns
/// it. Its options are not ours.
std::vector<std::string> take_program(const CLI::App& app,
                                      std::vector<std::string>& args) {
  constexpr size_t own_words = 2;
  size_t words = 0;
  auto is_literal = false;
  for (auto i = args.begin(); i != args.end(); ++i) {
    auto is_mark = !is_literal && *i == "--";
    if (!is_literal && !is_mark && i->starts_with('-')) {
      auto* option = app.get_option_no_throw(*i);
      if (option != nullptr && option->get_expected_min() > 0
          && i + 1 != args.end())
        ++i;
    } else if (words == own_words) {
      std::vector<std::string> result{i + (is_mark ? 1 : 0), args.end()};
      args.erase(i, args.end());
      return result;
    } else if (is_mark) {
      is_literal = true;
    } else if (++words == 1 && *i != app.get_name()) {
      break;
    }
  }
  return {};
}

/// Returns the innermost command on the command line; null if none of these is there.
const command* find_parsed(const CLI::App& app, const command_list& commands) {
  for (auto& x : commands)
    if (auto* parser = app.get_subcommand(x.name); parser->parsed()) {
      auto* inner = find_parsed(*parser, x.subcommands);
      return inner != nullptr ? inner : &x;
    }
  return nullptr;
}

invocation make_invocation(const command& wanted, const arguments& args,
                           std::string_view usual_endpoints,
                           std::string_view usual_group) {
  for (auto& x : wanted.parameters)
    if (x.check != nullptr)
      x.check(args, x.name);
  invocation result;
  result.opts = options_in(args, usual_endpoints);
  result.opts.group = group_in(args, wanted, usual_group);
  result.wanted = wanted.prepare(args);
  result.wanted.subject = wanted.subject;
  check_encryption(result.opts);
  return result;
}

} // namespace

std::variant<invocation, text_wanted, usage_error>
parse_command_line(const command_list& commands, std::vector<std::string> args,
                   std::string_view usual_endpoints,
                   std::string_view usual_group) {
  CLI::App app{"kvctl: reads and writes the keys of a kvnode cluster, and "
               "manages its members",
               "kvctl"};
  arguments given;
  std::vector<std::string> topic;
  describe(app, commands, given, topic);
  for (auto& x : commands)
    for (auto& wanted : x.parameters)
      if (wanted.kind == parameter::kind_t::program && given.program.empty())
        given.program = take_program(*app.get_subcommand(x.name), args);
  auto mark = std::find(args.begin(), args.end(), "--");
  given.is_literal = mark != args.end();
  // CLI11 would take the next argument for the value.
  for (auto i = args.begin(); i != mark; ++i)
    if (i->starts_with("--") && i->find('=') == i->size() - 1)
      return bad_usage(*i + " has no value");
  auto reversed = for_parser(args);
  try {
    app.parse(reversed);
    if (auto* wanted = find_parsed(app, commands))
      return make_invocation(*wanted, given, usual_endpoints, usual_group);
    if (app.got_subcommand("version"))
      return parse_command_line(commands, {"--version"}, {});
    topic.insert(topic.begin(), "--help");
    return parse_command_line(commands, topic, {});
  } catch (const bad_argument& ex) {
    return bad_usage(ex.what());
  } catch (const CLI::CallForHelp&) {
    if (std::ranges::none_of(args, kvnode::asks_for_help))
      return bad_usage("a key or value that begins with a dash goes after --");
    return text_wanted{app.help()};
  } catch (const CLI::CallForVersion& ex) {
    return text_wanted{std::string{ex.what()} + "\n"};
  } catch (const CLI::Error& ex) {
    return bad_usage(mistake_in(app, ex));
  }
}

} // namespace kvctl
