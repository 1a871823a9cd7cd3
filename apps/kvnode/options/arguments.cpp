#include "kvnode/options/arguments.hpp"

#include "kvnode/help_option.hpp"
#include "kvnode/options/config_reader.hpp"
#include "kvnode/options/option_variables.hpp"
#include "kvnode/text.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>

namespace kvnode {

namespace {

void take_value(const option_row& row, const std::string& value) {
  try {
    row.value.take(value);
  } catch (const invalid_option& ex) {
    throw CLI::ValidationError{row.name, ex.what()};
  }
}

CLI::Option* add_with_value(CLI::App& app, const option_row& row) {
  auto take_all = [&row](const CLI::results_t& values) {
    for (auto& x : values)
      take_value(row, x);
    return true;
  };
  auto is_positional = !row.name.starts_with('-');
  auto* result = app.add_option(row.name, CLI::callback_t{take_all}, row.help);
  result->type_name(row.value.type)->required(is_positional || row.is_required);
  if (row.value.may_repeat)
    result->expected(1, -1)->allow_extra_args(is_positional);
  if (!is_positional && !row.help.ends_with(']'))
    result->default_str(row.value.usual);
  return result;
}

void add_config_file(CLI::App& app) {
  auto check = [](const std::string& value) {
    std::string path;
    try {
      file_name(path).take(value);
    } catch (const invalid_option& ex) {
      throw CLI::ValidationError{ex.what()};
    }
    return path;
  };
  app
    .set_config("--config", "",
                "Read options from a file, one per line without "
                "dashes: port = 9121")
    ->type_name("FILE")
    ->transform(check);
  app.allow_config_extras(CLI::config_extras_mode::error);
  app.config_formatter(std::make_shared<config_reader>(app));
}

void add_table(CLI::App& app, const option_table& table) {
  for (auto& row : table.rows) {
    auto* added = row.value.flag != nullptr
                    ? app.add_flag(row.name, *row.value.flag, row.help)
                    : add_with_value(app, row);
    for (auto& other : row.excludes)
      added->excludes(other);
  }
  if (table.is_main) {
    add_config_file(app);
    app.set_version_flag("--version", "kvnode " CAF_RAFT_VERSION,
                         "Print the version and exit");
  }
  app.set_help_flag("-h,--help", "Print this help and exit");
  app.footer(table.footer);
}

/// Returns the options that were given.
option_list parse_with(CLI::App& app, const argument_list& args) {
  // CLI11 would take the next argument for the value.
  for (auto& x : args)
    if (x.starts_with("--") && x.ends_with('=')
        && app.get_option_no_throw(x.substr(0, x.size() - 1)))
      throw invalid_option{x + " has no value. Omit it to use the default"};
  argument_list reversed{args.rbegin(), args.rend()};
  try {
    app.parse(reversed);
  } catch (const CLI::Error& ex) {
    // These two end the parse with an error of their own, unless a value does so first.
    if (auto* version = app.get_version_ptr(); version && version->count() > 0)
      throw text_wanted{"kvnode " CAF_RAFT_VERSION "\n"};
    if (app.get_help_ptr()->count() == 0)
      throw invalid_option{std::string{ex.what()} + " (see --help)"};
    if (std::ranges::none_of(args, asks_for_help))
      throw invalid_option{"options begin with two dashes (see --help)"};
    throw text_wanted{app.help()};
  }
  option_list result;
  for (const auto* x : app.get_options())
    if (x->count() > 0)
      result.emplace_back(
        x->get_name(),
        trimmed(fmt::format("{}", fmt::join(x->results(), ","))));
  return result;
}

} // namespace

void read_arguments(const option_table& table, const argument_list& args,
                    const environment& variables,
                    const std::function<void(const option_list&)>& finish) {
  CLI::App app{table.purpose, table.command};
  add_table(app, table);
  option_variables more{app, args, variables};
  auto all = more.as_arguments();
  all.insert(all.end(), args.begin(), args.end());
  try {
    auto given = parse_with(app, all);
    if (finish)
      finish(given);
  } catch (const invalid_option& ex) {
    auto text = more.with_names(ex.what());
    // CLI11's messages may have several lines.
    std::ranges::replace(text, '\n', ' ');
    throw invalid_option{text};
  }
}

} // namespace kvnode
