#include "kvctl/system/process_control.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>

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

/// A command that handles one of the other signals goes on.
bool is_interrupting(int signal) {
  return signal != SIGUSR1 && signal != SIGUSR2;
}

/// The thread that renews the lease must not block on stderr.
/// @returns False if it has written nothing.
bool try_to_say(const std::string& line) {
  pollfd out{STDERR_FILENO, POLLOUT, 0};
  return ::poll(&out, 1, 0) == 1
         && std::fprintf(stderr, "kvctl: %s\n", line.c_str()) > 0;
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

/// Adds the children of a process, and theirs.
/// @param others Are left out, with all that they have started.
void add_descendants(pid_t of, const std::vector<pid_t>& others,
                     std::vector<pid_t>& to) {
  std::error_code error;
  for (std::filesystem::directory_iterator task{
         "/proc/" + std::to_string(of) + "/task", error};
       !error && task != end(task); task.increment(error)) {
    std::ifstream children{task->path() / "children"};
    for (pid_t x = 0; children >> x;) {
      if (std::ranges::count(others, x) > 0)
        continue;
      to.push_back(x);
      add_descendants(x, others, to);
    }
  }
}

/// Returns none if /proc is missing, or has the ids of another namespace.
std::vector<pid_t> own_descendants(const std::vector<pid_t>& others) {
  std::vector<pid_t> result;
  std::error_code error;
  if (std::filesystem::read_symlink("/proc/self", error)
      == std::to_string(getpid()))
    add_descendants(getpid(), others, result);
  return result;
}

/// Starts a process that kills a group as soon as kvctl is gone, even after SIGKILL.
/// @returns Its id; negative if there is none.
pid_t start_guard(pid_t group) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return -1;
  auto guard = fork();
  if (guard == 0) {
    setpgid(0, 0);
    dup2(ends[0], STDIN_FILENO);
    closefrom(STDOUT_FILENO);
    // Only the end of kvctl closes the pipe.
    char none = 0;
    _exit(::read(STDIN_FILENO, &none, 1) == 0 ? ::kill(-group, SIGKILL) : 1);
  }
  ::close(ends[0]);
  return guard;
}

class real_processes final : public process_control {
public:
  real_processes() {
    sigemptyset(&awaited_);
    for (auto x : {SIGINT, SIGTERM, SIGCHLD})
      sigaddset(&awaited_, x);
    // These stay ignored if they are, as under nohup.
    for (auto x : {SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGTSTP, SIGTTIN,
                   SIGTTOU}) {
      struct sigaction present {};
      sigaction(x, nullptr, &present);
      if (present.sa_handler != SIG_IGN)
        sigaddset(&awaited_, x);
    }
    // If it were ignored, the command would leave no exit status.
    std::signal(SIGCHLD, SIG_DFL);
    pthread_sigmask(SIG_BLOCK, &awaited_, &former_);
    // The orphans of the command become our children.
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    inherited_ = own_descendants({});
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
    if (child_ != 0 && has_group_)
      guard_ = start_guard(child_);
    return error;
  }

  event wait(std::chrono::milliseconds limit) override {
    auto ms = std::max<int64_t>(limit.count(), 0);
    timespec time{.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1'000'000};
    siginfo_t info{};
    auto signal = sigtimedwait(&awaited_, &info, &time);
    if (signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU) {
      // Outside of a terminal's foreground, the command and the renewals go on.
      if (!has_group_)
        suspend(signal);
      return {};
    }
    if (signal > 0 && signal != SIGCHLD) {
      // A terminal has sent its signal to our whole group.
      send(signal, !has_group_ && info.si_code == SI_KERNEL ? getpgrp() : 0);
      // A stopped process would keep the signal pending, and so keep the lock.
      if (is_interrupting(signal))
        for (auto x : processes())
          ::kill(x, SIGCONT);
      return {.signal = signal};
    }
    collect_ended();
    if (!status_)
      return {};
    if (auto left = processes(); is_interrupted_ && !left.empty()) {
      auto name = left.front() > 0 ? "process " + std::to_string(left.front())
                                   : "a process";
      has_told_ = has_told_
                  || try_to_say(
                    "the command has ended, but " + name
                    + " of it still runs; the lock is held until that ends");
      return {};
    }
    // What a command leaves behind by itself is meant to stay.
    if (guard_ > 0)
      ::kill(guard_, SIGKILL);
    return {.status = status_};
  }

  void send(int signal) override {
    send(signal, 0);
  }

private:
  /// Stops kvctl until it is continued. Nobody renews the lease meanwhile, so this also
  /// stops the processes that ignore the signal or are in other groups.
  void suspend(int signal) const {
    std::vector<pid_t> stopped;
    // Until none has started another.
    for (auto all = processes(); all != stopped; all = processes()) {
      for (auto x : all)
        ::kill(x, SIGSTOP);
      stopped = all;
    }
    sigset_t only{};
    sigemptyset(&only);
    sigaddset(&only, signal);
    std::raise(signal);
    pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
    pthread_sigmask(SIG_BLOCK, &only, nullptr);
    for (auto x : processes())
      ::kill(x, SIGCONT);
  }

  /// @param spared A group that has got the signal already.
  void send(int signal, pid_t spared) {
    is_interrupted_ = is_interrupted_ || is_interrupting(signal);
    // One signal to the group also reaches those that are just being started.
    auto has_members = false;
    for (auto x : processes())
      if (has_group_ && getpgid(x) == child_)
        has_members = true;
      else if (getpgid(x) != spared)
        ::kill(x, signal);
    if (has_members)
      ::kill(-child_, signal);
  }

  /// Returns the command and all that it has started, as far as they still exist. Without
  /// /proc, that is the command's group, as a negative id, or else only the command.
  std::vector<pid_t> processes() const {
    auto result = own_descendants(inherited_);
    std::erase(result, guard_);
    if (!result.empty() || child_ == 0)
      return result;
    if (has_group_ && ::kill(-child_, 0) == 0)
      result.push_back(-child_);
    else if (!status_)
      result.push_back(child_);
    return result;
  }

  /// In a group of its own, the command never gets the terminal.
  void on_stopped(int signal) {
    if (!has_group_ || (signal != SIGTTIN && signal != SIGTTOU))
      return;
    // Its handler of a signal needs the terminal, too.
    if (is_interrupted_)
      return send(SIGKILL);
    try_to_say("the command is stopped, since it needs the terminal. End "
               "kvctl, and start it in the foreground");
  }

  void collect_ended() {
    int status = 0;
    for (pid_t ended = 0;
         (ended = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
      if (WIFSTOPPED(status)) {
        if (ended == child_)
          on_stopped(WSTOPSIG(status));
        continue;
      }
      std::erase(inherited_, ended);
      if (ended == guard_)
        guard_ = -1;
      if (ended != child_)
        continue;
      is_interrupted_ = is_interrupted_ || !WIFEXITED(status);
      status_ = WIFEXITED(status) ? WEXITSTATUS(status)
                                  : signal_status + WTERMSIG(status);
    }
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
  pid_t guard_ = -1;
  /// The processes that a shell has started before it became kvctl.
  std::vector<pid_t> inherited_;
  bool has_told_ = false;
  /// The command has got a signal.
  bool is_interrupted_ = false;
  /// Of the command itself, once it has ended.
  std::optional<int> status_;
};

} // namespace

std::unique_ptr<process_control> take_signals() {
  return std::make_unique<real_processes>();
}

} // namespace kvctl
