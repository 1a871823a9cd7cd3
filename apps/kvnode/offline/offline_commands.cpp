#include "kvnode/offline/offline_commands.hpp"

#include "kvnode/offline/log_command.hpp"
#include "kvnode/offline/recover_command.hpp"
#include "kvnode/offline/restore_command.hpp"
#include "kvnode/process/log_output.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <map>
#include <string_view>

namespace kvnode {

std::optional<int> run_offline_command(const std::vector<std::string>& args) {
  using runner = int (*)(const std::vector<std::string>&);
  const std::map<std::string_view, runner> commands{
    {"log", &run_log_command}, {"recover", &run_recover},
    {"archive", &run_archive}, {"export", &run_export},
    {"restore", &run_restore},
  };
  auto found = args.empty() ? commands.end() : commands.find(args.front());
  if (found == commands.end())
    return std::nullopt;
  // Unlike a member, a command ends at once at a signal.
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  return found->second(args);
}

std::optional<int> parse_arguments(CLI::App& app,
                                   const std::vector<std::string>& args) {
  app.set_help_flag("-h,--help", "Print this help and exit");
  // CLI11 takes them in reverse order, without the name of the command.
  std::vector<std::string> reversed{args.rbegin(), std::prev(args.rend())};
  try {
    app.parse(reversed);
  } catch (const CLI::CallForHelp&) {
    fmt::print("{}", app.help());
    return EXIT_SUCCESS;
  } catch (const CLI::Error& ex) {
    return complain(std::string{ex.what()} + " (see --help)");
  }
  return std::nullopt;
}

void make_output_private() {
  struct stat about {};
  if (fstat(STDOUT_FILENO, &about) == 0 && S_ISREG(about.st_mode)
      && about.st_size == 0)
    fchmod(STDOUT_FILENO, S_IRUSR | S_IWUSR);
}

} // namespace kvnode
