#pragma once

// Commands are described as plain data, so that only parser.cpp compiles CLI11.

#include "kvctl/cli/arguments.hpp"
#include "kvctl/client/options.hpp"
#include "kvctl/client/subjects.hpp"
#include "kvctl/system/environment.hpp"

#include <functional>
#include <vector>

namespace kvctl {

/// An option or a positional argument.
struct parameter {
  enum class kind_t : uint8_t {
    flag,
    value,
    /// All words after the first argument, even those that look like options.
    program,
  };

  using check_t = void (*)(const arguments&, const char* name);

  kind_t kind = kind_t::value;
  /// `KEY`, `--limit`, or `-f,--file`, which `arguments` has as `--file`.
  const char* name = "";
  /// What the help calls the value of an option.
  const char* type = "";
  /// Empty: the help leaves the parameter out.
  const char* help = "";
  bool is_required = false;
  /// Most values may not, since that is what an unset variable looks like.
  bool may_be_empty = false;
  /// Runs before the common options are read, also if the value was not given.
  check_t check = nullptr;
  /// An earlier option without which this one is refused.
  const char* needs = nullptr;
  /// The option that this one is another name for.
  const char* same_as = nullptr;
};

constexpr parameter flag(const char* name, const char* help) {
  return {.kind = parameter::kind_t::flag, .name = name, .help = help};
}

constexpr parameter option(const char* name, const char* type,
                           const char* help) {
  return {.name = name, .type = type, .help = help};
}

constexpr parameter optional_argument(const char* name, const char* help,
                                      parameter::check_t check = nullptr) {
  return {.name = name, .help = help, .may_be_empty = true, .check = check};
}

constexpr parameter argument(const char* name, const char* help,
                             parameter::check_t check) {
  auto result = optional_argument(name, help, check);
  result.is_required = true;
  return result;
}

/// A command whose arguments are checked and bound.
struct action {
  /// May throw `json::exception` if an answer is not one of kvnode.
  command_function run;
  /// Unless this is `none`, such an answer leaves the outcome unknown.
  effect_t effect = effect_t::none;
  /// The parser copies it from the command.
  subject_t subject = subject_t::store;
};

struct command {
  const char* name = "";
  std::vector<const char*> aliases{};
  const char* help = "";
  std::vector<parameter> parameters{};
  /// Groups of parameters that exclude each other.
  std::vector<std::vector<const char*>> exclusive{};
  /// The end of its help.
  const char* footer = "";
  /// Reads the arguments, without any I/O. Null: a subcommand is required.
  /// @throws bad_argument
  action (*prepare)(const arguments&) = nullptr;
  subject_t subject = subject_t::store;
  std::vector<command> subcommands{};
};

using command_list = std::vector<command>;

/// The `prepare` of a command without parameters that changes nothing.
template <auto Run>
action without_arguments(const arguments&) {
  return {Run};
}

command_result run_command(const action& wanted, const options& opts,
                           const environment& env);

} // namespace kvctl
