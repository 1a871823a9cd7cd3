#include "kvnode/commands/as_etcd.hpp"
#include "kvnode/commands/commands.hpp"
#include "kvnode/first_process.hpp"
#include "kvnode/options/cli.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/process/rebuild.hpp"
#include "kvnode/process/signals.hpp"
#include "kvnode/process/thread_limit.hpp"
#include "kvnode/serve/serve.hpp"
#include "kvnode/standard_streams.hpp"

#include <fmt/format.h>

#include <malloc.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

namespace {

using namespace kvnode;

struct command_row {
  std::string_view name;
  int (*run)(const argument_list&);
  std::string_view summary;
};

constexpr command_row commands[] = {
  {"restore", run_restore, "Begin a cluster with a backup or archive"},
  {"archive", run_archive, "Check an archive and list its large deletes"},
  {"export", run_export, "Print the keys of a stopped member or backup"},
  {"certs", run_certs, "Make certificates for a cluster"},
  {"log", run_log, "Print or verify the log of a stopped member"},
  {"recover", run_recover, "Make a new cluster when the majority is lost"},
  {"snapshot", run_snapshot, "Describe or restore a backup, as etcdutl does"},
  {"token", run_token, "Make a token for a client"},
};

/// In the columns of the options: cmake/man_page.awk reads this.
std::string list_commands() {
  std::string result = "Commands:\n";
  for (auto& x : commands)
    result += fmt::format("  {:<28}{}\n", x.name, x.summary);
  return result
         + fmt::format("  {:<28}Run a member with the flags of etcd\n", "etcd");
}

/// etcdctl takes its flags before its commands, too.
argument_list with_command_first(argument_list args) {
  auto found = std::ranges::adjacent_find(args, [](auto& x, auto& y) {
    return x == "snapshot" && (y == "status" || y == "restore");
  });
  if (found != args.end() && args.front().starts_with('-'))
    std::rotate(args.begin(), found, found + 2);
  return args;
}

options options_of(const argument_list& args, const environment& variables) {
  auto has_command = !args.empty() && args.front() == "etcd";
  if (!has_command && program_invocation_short_name != std::string_view{"etcd"})
    return parse_command_line(args, variables, list_commands()).value();
  return options_as_etcd({args.begin() + (has_command ? 1 : 0), args.end()},
                         variables);
}

/// A member must stay with one directory, even if a link to it is changed.
std::string without_links(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  auto given = (fs::absolute(path, error) / "").lexically_normal();
  auto real = fs::weakly_canonical(fs::absolute(path, error), error);
  return error || real / "" == given ? path : real.string();
}

int run(const argument_list& args, const sigset_t& signals) {
  for (auto& x : commands)
    if (!args.empty() && args.front() == x.name) {
      // Unlike a member, a command ends at once at a signal.
      pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
      auto status = x.run({args.begin() + 1, args.end()});
      if (status == EXIT_SUCCESS && std::fflush(stdout) != 0)
        return complain(
          "the command has done its work, but cannot write its output");
      return status;
    }
  stop_timer timer{signals};
  environment variables = [](const char* name) { return std::getenv(name); };
  auto opts = options_of(args, variables);
  opts.node.data_dir = without_links(opts.node.data_dir);
  set_log_style({opts.format, opts.node.id});
  for (const auto& x : unknown_variables(variable_names()))
    tell(STDERR_FILENO, raft::log_level::warning,
         fmt::format("the variable {} is ignored, since kvnode has no such "
                     "option",
                     x));
  if (!can_start_threads_of_member())
    return complain(no_threads_text);
  prepare_rebuild(opts.node, args, piped_config_of(opts));
  return serve_member(std::move(opts), variables, signals, timer);
}

} // namespace

int main(int argc, char** argv) {
  kvnode::reserve_standard_streams();
  let_signals_end_first_process();
  // With glibc's allocator (CAF_RAFT_ALLOCATOR): memory is often freed by
  // another thread than the one that allocated it, so an arena for each thread
  // is of no use, and all but the first are slow to grow.
  mallopt(M_ARENA_MAX, 1);
  auto signals = block_signals();
  if (!can_start_first_threads()) {
    std::fprintf(stderr, "kvnode: %s\n", no_threads_text);
    return EXIT_FAILURE;
  }
  auto status = EXIT_SUCCESS;
  try {
    status = run(with_command_first({argv + 1, argv + argc}), signals);
  } catch (const text_wanted& wanted) {
    if (std::fputs(wanted.what(), stdout) < 0 || std::fflush(stdout) != 0)
      status = complain("cannot write the output");
  } catch (const std::exception& ex) {
    status = complain(ex.what());
  }
  flush_output();
  return status;
}
