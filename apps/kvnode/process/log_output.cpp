#include "kvnode/process/log_output.hpp"

#include "kvnode/process/program_output.hpp"
#include "kvnode/process/service_manager.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

namespace kvnode {

namespace {

/// How long the process waits at exit for a reader of its last log lines.
constexpr auto last_lines_limit = std::chrono::milliseconds(250);

log_text& log_style() {
  static log_text result{log_format::text, raft::server_id{}};
  return result;
}

/// Adds the priority if the line goes to systemd's journal.
std::string with_priority(int fd, raft::log_level level, std::string line) {
  auto variable = [](const char* name) { return std::getenv(name); };
  line.insert(0, journal_prefix(variable, fd, level));
  return line;
}

std::string notice_for(int fd, raft::log_level level, std::string_view text) {
  return with_priority(fd, level,
                       log_style().notice(level, text,
                                          std::chrono::system_clock::now()));
}

/// Shared by all threads and never destroyed, so it works until the process
/// exits.
program_output& shared_output() {
  static auto* result = new program_output{[](size_t dropped) {
    return notice_for(STDERR_FILENO, raft::log_level::warning,
                      program_output::loss_text(dropped));
  }};
  return *result;
}

} // namespace

void set_log_style(const log_text& style) {
  log_style() = style;
}

void tell(int fd, raft::log_level level, std::string_view text) {
  shared_output().write(fd, notice_for(fd, level, text));
}

int complain(std::string_view text) {
  tell(STDERR_FILENO, raft::log_level::error, fmt::format("kvnode: {}", text));
  return EXIT_FAILURE;
}

void flush_output() {
  shared_output().flush(last_lines_limit);
}

void log_output::say(const raft::log_line& x, raft::log_level urgent) {
  if (x.level <= std::max(level_, raft::log_level::info))
    write(x, x.level <= level_, nullptr, urgent);
}

void log_output::audit(const audit_line& x) {
  auto is_refusal = x.outcome == audit_outcome::refused;
  auto level = is_refusal ? raft::log_level::warning : raft::log_level::info;
  write({level, {}, text_of(x)}, !is_refusal || level <= level_, &x,
        raft::log_level::error);
}

void log_output::write(const raft::log_line& x, bool is_wanted,
                       const audit_line* audit, raft::log_level urgent) {
  auto now = std::chrono::system_clock::now();
  recent_.add(log_style().as_json().line(x, now, audit));
  if (!is_wanted)
    return;
  auto line = with_priority(STDERR_FILENO, x.level,
                            log_style().line(x, now, audit));
  std::lock_guard guard{mutex_};
  if (running_ || x.level <= urgent)
    shared_output().write(STDERR_FILENO, std::move(line));
  else
    early_.push_back(std::move(line));
}

void log_output::begin() {
  std::lock_guard guard{mutex_};
  running_ = true;
  for (auto& line : std::exchange(early_, {}))
    shared_output().write(STDERR_FILENO, std::move(line));
}

} // namespace kvnode
