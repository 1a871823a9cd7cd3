#include "kvnode/process/program_output.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string_view>
#include <thread>
#include <utility>

namespace kvnode {

namespace {

/// Blocks while nobody reads.
void write_all(int fd, std::string_view text) {
  while (!text.empty()) {
    auto n = ::write(fd, text.data(), text.size());
    // Another user of the pipe may have made it non-blocking.
    if (pollfd space{fd, POLLOUT, 0}; n < 0 && errno == EAGAIN)
      poll(&space, 1, -1);
    else if (n < 0 && errno != EINTR)
      return;
    text.remove_prefix(n < 0 ? 0 : static_cast<size_t>(n));
  }
}

} // namespace

std::string program_output::usual_notice(size_t dropped) {
  return fmt::format("kvnode: dropped {} lines here, because nobody read this "
                     "log\n",
                     dropped);
}

program_output::program_output(notice_maker make_notice)
  : make_notice_(std::move(make_notice)) {
  std::thread{[shared = state_] { run(shared); }}.detach();
}

program_output::~program_output() {
  std::lock_guard guard{state_->mutex};
  state_->over = true;
  state_->changed.notify_all();
}

void program_output::write(int fd, std::string text) {
  auto& x = *state_;
  std::lock_guard guard{x.mutex};
  if (x.waiting + text.size() > max_waiting) {
    ++x.dropped;
    return;
  }
  if (x.dropped > 0)
    text.insert(0, make_notice_(std::exchange(x.dropped, 0)));
  x.waiting += text.size();
  x.lines.emplace_back(fd, std::move(text));
  x.changed.notify_all();
}

bool program_output::flush(raft::timespan limit) {
  auto& x = *state_;
  std::unique_lock guard{x.mutex};
  return x.changed.wait_for(guard, limit,
                            [&] { return x.lines.empty() && !x.writing; });
}

void program_output::run(const std::shared_ptr<state>& shared) {
  // If the reader is gone, `write` fails; SIGPIPE must not end the process.
  sigset_t gone;
  sigemptyset(&gone);
  sigaddset(&gone, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &gone, nullptr);
  auto& x = *shared;
  std::unique_lock guard{x.mutex};
  while (true) {
    x.changed.wait(guard, [&] { return !x.lines.empty() || x.over; });
    if (x.lines.empty())
      return;
    auto [fd, text] = std::move(x.lines.front());
    x.lines.pop_front();
    x.writing = true;
    guard.unlock();
    write_all(fd, text);
    guard.lock();
    x.writing = false;
    x.waiting -= text.size();
    x.changed.notify_all();
  }
}

} // namespace kvnode
