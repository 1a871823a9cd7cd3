#include "kvnode/process/program_output.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <map>
#include <string_view>
#include <thread>
#include <utility>

namespace kvnode {

namespace {

/// Writes to one descriptor, and tells its reader what is missing.
class line_writer {
public:
  /// Blocks while nobody reads.
  /// @param dropped_after How many lines are missing after the text.
  void write(int fd, std::string_view text, size_t dropped_after,
             const program_output::notice_maker& make_notice) {
    if (report_loss(fd, make_notice))
      text = write_some(fd, text);
    lost_ += lines_in(text) + dropped_after;
    if (text.empty())
      report_loss(fd, make_notice);
  }

  static size_t lines_in(std::string_view text) {
    return static_cast<size_t>(std::ranges::count(text, '\n'));
  }

private:
  /// @returns False if the notice could not be written either.
  bool report_loss(int fd, const program_output::notice_maker& make_notice) {
    if (lost_ > 0
        && write_some(fd, (is_mid_line_ ? "\n" : "") + make_notice(lost_))
             .empty())
      lost_ = 0;
    return lost_ == 0;
  }

  /// @returns What is left after an error.
  std::string_view write_some(int fd, std::string_view text) {
    while (!text.empty()) {
      auto n = ::write(fd, text.data(), text.size());
      if (n > 0) {
        is_mid_line_ = text[static_cast<size_t>(n) - 1] != '\n';
        text.remove_prefix(static_cast<size_t>(n));
      } else if (pollfd space{fd, POLLOUT, 0}; n < 0 && errno == EAGAIN) {
        // Another user of the pipe has made it non-blocking.
        poll(&space, 1, -1);
      } else if (n < 0 && errno != EINTR) {
        break;
      }
    }
    return text;
  }

  size_t lost_ = 0;
  bool is_mid_line_ = false;
};

} // namespace

std::string program_output::usual_notice(size_t dropped) {
  return loss_text(dropped) + '\n';
}

std::string program_output::loss_text(size_t dropped) {
  return fmt::format("kvnode: dropped {} lines here, because nobody read this "
                     "log or it could not be written",
                     dropped);
}

program_output::program_output(notice_maker make_notice) {
  std::thread{&run, state_, std::move(make_notice)}.detach();
}

program_output::~program_output() {
  std::lock_guard guard{state_->mutex};
  state_->over = true;
  state_->changed.notify_all();
}

void program_output::write(int fd, std::string text) {
  auto& x = *state_;
  std::lock_guard guard{x.mutex};
  if (x.waiting + text.size() <= max_waiting) {
    x.waiting += text.size();
    x.lines.push_back({fd, std::move(text)});
  } else {
    auto last = std::ranges::find(x.lines.rbegin(), x.lines.rend(), fd,
                                  &item::fd);
    auto& before = last != x.lines.rend() ? *last
                                          : x.lines.emplace_back(item{fd, {}});
    before.dropped += line_writer::lines_in(text);
  }
  x.changed.notify_all();
}

bool program_output::flush(raft::timespan limit) {
  auto& x = *state_;
  std::unique_lock guard{x.mutex};
  return x.changed.wait_for(guard, limit,
                            [&] { return x.lines.empty() && !x.writing; });
}

void program_output::run(const std::shared_ptr<state>& shared,
                         const notice_maker& make_notice) {
  // If the reader is gone, `write` fails; SIGPIPE must not end the process.
  sigset_t gone;
  sigemptyset(&gone);
  sigaddset(&gone, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &gone, nullptr);
  auto& x = *shared;
  std::map<int, line_writer> writers;
  std::unique_lock guard{x.mutex};
  while (true) {
    x.changed.wait(guard, [&] { return !x.lines.empty() || x.over; });
    if (x.lines.empty())
      return;
    auto [fd, text, dropped] = std::move(x.lines.front());
    x.lines.pop_front();
    x.writing = true;
    guard.unlock();
    writers[fd].write(fd, text, dropped, make_notice);
    guard.lock();
    x.writing = false;
    x.waiting -= text.size();
    x.changed.notify_all();
  }
}

} // namespace kvnode
