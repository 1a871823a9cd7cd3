#include "kvnode/process/signals.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace kvnode {

using namespace std::chrono_literals;

sigset_t block_signals() {
  sigset_t result;
  sigemptyset(&result);
  sigaddset(&result, SIGTERM);
  sigaddset(&result, SIGINT);
  sigaddset(&result, SIGQUIT);
  // nohup ignores SIGHUP; leave it so.
  struct sigaction hangup {};
  sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN)
    sigaddset(&result, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &result, nullptr);
  for (auto ignored : {SIGPIPE, SIGUSR1, SIGUSR2, SIGXFSZ})
    std::signal(ignored, SIG_IGN);
  return result;
}

bool has_terminal() {
  auto fd = open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC);
  if (fd >= 0)
    close(fd);
  return fd >= 0;
}

int await_end(const sigset_t& signals, bool on_terminal,
              std::optional<std::chrono::milliseconds> limit) {
  auto until = std::chrono::steady_clock::now() + limit.value_or(0ms);
  for (;;) {
    int signal = 0;
    if (limit) {
      auto left = std::max(until - std::chrono::steady_clock::now(),
                           std::chrono::steady_clock::duration{});
      timespec time{left / 1s, left % 1s / 1ns};
      signal = sigtimedwait(&signals, nullptr, &time);
      if (signal < 0 && errno == EAGAIN)
        return 0;
    } else {
      sigwait(&signals, &signal);
    }
    if (signal > 0 && (signal != SIGHUP || on_terminal))
      return signal;
  }
}

bool is_end_pending(const sigset_t& signals, bool on_terminal) {
  sigset_t pending;
  sigpending(&pending);
  if (!on_terminal)
    sigdelset(&pending, SIGHUP);
  sigandset(&pending, &pending, &signals);
  return sigisemptyset(&pending) == 0;
}

} // namespace kvnode
