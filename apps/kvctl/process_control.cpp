#include "kvctl/process_control.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string_view>

namespace kvctl {

namespace {

bool is_in_foreground() {
  auto terminal = ::open("/dev/tty", O_RDONLY | O_CLOEXEC);
  if (terminal < 0)
    return false;
  auto result = tcgetpgrp(terminal) == getpgrp();
  ::close(terminal);
  return result;
}

std::vector<char*> pointers_to(std::vector<std::string>& xs) {
  std::vector<char*> result(xs.size() + 1);
  std::transform(xs.begin(), xs.end(), result.begin(),
                 [](std::string& x) { return x.data(); });
  return result;
}

/// Adds the variables of this process that have other names.
void add_inherited(std::vector<std::string>& to) {
  auto given = static_cast<ptrdiff_t>(to.size());
  for (auto** next = environ; *next != nullptr; ++next) {
    std::string_view line = *next;
    auto name = line.substr(0, line.find('=') + 1);
    if (std::none_of(to.begin(), to.begin() + given,
                     [&](auto& x) { return x.starts_with(name); }))
      to.emplace_back(line);
  }
}

class real_processes final : public process_control {
public:
  real_processes() {
    sigemptyset(&awaited_);
    for (auto x : {SIGINT, SIGTERM, SIGCHLD})
      sigaddset(&awaited_, x);
    // Under nohup it stays ignored.
    struct sigaction present {};
    sigaction(SIGHUP, nullptr, &present);
    if (present.sa_handler != SIG_IGN)
      sigaddset(&awaited_, SIGHUP);
    // If it were ignored, the command would leave no exit status.
    std::signal(SIGCHLD, SIG_DFL);
    pthread_sigmask(SIG_BLOCK, &awaited_, &former_);
  }

  int start(std::vector<std::string> command,
            std::vector<std::string> variables) override {
    add_inherited(variables);
    auto arguments = pointers_to(command);
    auto all_variables = pointers_to(variables);
    // In another group, the command could not read the terminal.
    has_group_ = !is_in_foreground();
    int report[2];
    if (pipe2(report, O_CLOEXEC) != 0)
      return errno;
    auto parent = getpid();
    auto child = fork();
    if (child == 0)
      become(arguments, all_variables, parent, report[1]);
    auto error = child < 0 ? errno : 0;
    ::close(report[1]);
    // The pipe closes without a word once the command runs.
    if (child > 0 && ::read(report[0], &error, sizeof(error)) <= 0)
      child_ = child;
    ::close(report[0]);
    return error;
  }

  event wait(std::chrono::milliseconds limit) override {
    auto ms = std::max<int64_t>(limit.count(), 0);
    timespec time{.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1'000'000};
    siginfo_t info{};
    auto signal = sigtimedwait(&awaited_, &info, &time);
    if (signal > 0 && signal != SIGCHLD) {
      // A terminal sends its signals to the whole group.
      if (has_group_ || info.si_code != SI_KERNEL)
        send(signal);
      return {.signal = signal};
    }
    int status = 0;
    if (child_ == 0 || waitpid(child_, &status, WNOHANG) != child_)
      return {};
    return {.status = WIFEXITED(status) ? WEXITSTATUS(status)
                                        : signal_status + WTERMSIG(status)};
  }

  void send(int signal) override {
    if (child_ != 0 && (has_group_ || is_running()))
      ::kill(has_group_ ? -child_ : child_, signal);
  }

private:
  /// False once `wait` has returned the status: the id may then be another's.
  bool is_running() const {
    siginfo_t info{};
    return waitid(P_PID, static_cast<id_t>(child_), &info,
                  WEXITED | WNOHANG | WNOWAIT)
           == 0;
  }

  /// Runs in the child. It must not allocate: other threads may have held locks.
  [[noreturn]] void become(const std::vector<char*>& arguments,
                           const std::vector<char*>& variables, pid_t parent,
                           int report) const {
    if (has_group_)
      setpgid(0, 0);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    std::signal(SIGPIPE, SIG_DFL);
    pthread_sigmask(SIG_SETMASK, &former_, nullptr);
    if (getppid() == parent)
      execvpe(arguments.front(), arguments.data(), variables.data());
    auto error = errno;
    _exit(::write(report, &error, sizeof(error)) > 0 ? 0 : 1);
  }

  sigset_t awaited_{};
  sigset_t former_{};
  /// Zero before it is started.
  pid_t child_ = 0;
  /// The command leads a process group of its own.
  bool has_group_ = false;
};

} // namespace

std::unique_ptr<process_control> take_signals() {
  return std::make_unique<real_processes>();
}

} // namespace kvctl
