#include "kvnode/process/rebuild.hpp"

#include "kvnode/process/log_output.hpp"
#include "kvnode/store/diverged_reason.hpp"

#include <caf/raft/configuration.hpp>
#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>
#include <caf/raft/support/watched_files.hpp>

#include <fcntl.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <stdexcept>
#include <system_error>

namespace kvnode {

namespace {

/// Tells the next program of this process why it was started. The same failure
/// again ends the process, so that it cannot restart without end.
constexpr auto restart_variable = "CAF_RAFT_RESTARTED_AFTER";

/// Tells it the id of `start_again_as`.
constexpr auto id_variable = "CAF_RAFT_OFFERED_ID";

struct restart_plan {
  std::string directory;
  bool repairs = false;
  std::string program;
  std::vector<std::string> args;
  /// The file of `--config` if it can be read only once.
  std::string piped_config;
  /// The signal for the end of the parent process. Only one thread has it.
  int orphan_signal = 0;
  std::atomic<bool> is_forbidden = false;
  /// The first thread that ends the process keeps this.
  std::mutex ending;
};

/// Never destroyed, so it works until the process exits.
restart_plan& plan_of_restart() {
  static auto* result = new restart_plan;
  return *result;
}

[[noreturn]] void exit_with_failure() {
  flush_output();
  std::_Exit(EXIT_FAILURE);
}

std::vector<char*> pointers_to(std::vector<std::string>& xs) {
  std::vector<char*> result;
  result.reserve(xs.size() + 1);
  for (auto& x : xs)
    result.push_back(x.data());
  result.push_back(nullptr);
  return result;
}

std::string own_program() {
  std::error_code error;
  auto result = std::filesystem::read_symlink("/proc/self/exe", error);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel gives the path as a number.
  return error ? reinterpret_cast<const char*>(getauxval(AT_EXECFN)) : result;
}

/// Executes kvnode again in this process, so that a service manager or a shell
/// still has it. Blocked signals stay pending, and the new program gets them.
/// @param variable Gets `value` for that program.
[[noreturn]] void execute_again(const char* variable,
                                const std::string& value) {
  auto& plan = plan_of_restart();
  if (plan.is_forbidden)
    exit_with_failure();
  if (auto pipe = plan.piped_config.empty() ? raft::drained_pipe()
                                            : plan.piped_config;
      !pipe.empty()) {
    complain("cannot start again, since " + pipe
             + " can be read only once. Start this member with a regular file "
               "instead");
    exit_with_failure();
  }
  auto prefix = std::string{variable} + "=";
  std::vector variables{prefix + value};
  for (auto** x = environ; *x != nullptr; ++x)
    if (!std::string_view{*x}.starts_with(prefix))
      variables.emplace_back(*x);
  flush_output();
  // Not all libraries mark their sockets to be closed.
  constexpr auto first = STDERR_FILENO + 1;
  if (close_range(first, ~0u, CLOSE_RANGE_CLOEXEC) != 0)
    for (auto fd = first, end = getdtablesize(); fd < end; ++fd)
      fcntl(fd, F_SETFD, FD_CLOEXEC);
  prctl(PR_SET_PDEATHSIG, plan.orphan_signal);
  execve(plan.program.c_str(), pointers_to(plan.args).data(),
         pointers_to(variables).data());
  auto problem = std::generic_category().message(errno);
  complain("cannot execute " + plan.program + " again: " + problem);
  exit_with_failure();
}

/// Without a repair, the member would serve its wrong state, or keep the mark on a right one.
void refuse_diverged(const std::string& directory) {
  auto mark = distrust_mark_in(directory);
  std::string reason;
  std::getline(std::ifstream{mark}, reason);
  auto advice = ". Start it with --repair on, to get the data from the "
                "others. If you know that its files are right, remove "
                + mark;
  if (reason.ends_with(diverged_reason))
    throw std::runtime_error{"this member has diverged: " + reason + advice};
  if (is_distrusted_without_reason(directory))
    throw std::runtime_error{"this member may have diverged" + advice};
}

/// Leaves a mark without its reason only for a divergence, since it counts as one.
raft::result_of<raft::done> distrust(const std::string& directory,
                                     const std::string& reason) {
  auto result = raft::offline::distrust(directory, reason);
  if (reason.ends_with(diverged_reason)
      || !is_distrusted_without_reason(directory))
    return result;
  std::error_code ignored;
  std::filesystem::remove(distrust_mark_in(directory), ignored);
  return raft::failure{raft::errc::no_space,
                       "cannot write " + distrust_mark_in(directory)};
}

} // namespace

void prepare_rebuild(const raft::node_settings& node,
                     const std::vector<std::string>& args,
                     const std::string& piped_config) {
  auto& plan = plan_of_restart();
  if (!node.repair)
    refuse_diverged(node.data_dir);
  plan.directory = node.data_dir;
  plan.repairs = node.repair;
  plan.program = own_program();
  plan.piped_config = piped_config;
  plan.args = args;
  plan.args.insert(plan.args.begin(), program_invocation_name);
  prctl(PR_GET_PDEATHSIG, &plan.orphan_signal);
}

void forbid_restart(int signal) {
  auto& plan = plan_of_restart();
  plan.is_forbidden = true;
  // Another thread may be past its look at that flag.
  if (std::unique_lock{plan.ending, std::try_to_lock})
    return;
  kill(getpid(), signal);
  tell(STDERR_FILENO, raft::log_level::info,
       "this member stops as soon as its restart allows");
  plan.ending.lock();
}

void end_after_failure(const raft::failure& why) {
  auto& plan = plan_of_restart();
  plan.ending.lock();
  auto* before = std::getenv(restart_variable);
  if (!plan.repairs || why.cause != raft::failure_cause::damage
      || (before != nullptr && why.text == before))
    exit_with_failure();
  complain("starting again to examine the data directory");
  execute_again(restart_variable, why.text);
}

void rebuild_member(const std::string& reason) {
  auto& plan = plan_of_restart();
  plan.ending.lock();
  if (!plan.repairs) {
    complain("this member must stop, since --repair is off: " + reason);
    // Damage is found again, and may be mended by hand. A wrong state leaves no other trace.
    if (reason.ends_with(diverged_reason))
      if (auto ok = raft::offline::distrust(plan.directory, reason); !ok)
        complain(ok.error().text);
    exit_with_failure();
  }
  complain("this member starts again to get its data from the others: "
           + reason);
  if (auto ok = distrust(plan.directory, reason); !ok) {
    complain(ok.error().text
             + ". Move the data directory away, and start with an empty one");
    exit_with_failure();
  }
  execute_again(restart_variable, {});
}

void start_again(const std::string& reason) {
  auto& plan = plan_of_restart();
  if (plan.is_forbidden)
    return;
  plan.ending.lock();
  tell(STDERR_FILENO, raft::log_level::warning, "starting again: " + reason);
  execute_again(restart_variable, {});
}

void start_again_as(raft::server_id id) {
  auto& plan = plan_of_restart();
  if (plan.is_forbidden)
    return;
  plan.ending.lock();
  tell(STDERR_FILENO, raft::log_level::info,
       "a running cluster expects member " + to_string(id)
         + " at this address; starting again as that member");
  execute_again(id_variable, to_string(id));
}

raft::server_id offered_id(const environment& variables) {
  const auto* text = variables ? variables(id_variable) : nullptr;
  auto id = text != nullptr ? std::strtoull(text, nullptr, 10) : 0;
  return raft::server_id{id <= raft::max_member_id ? id : 0};
}

} // namespace kvnode
