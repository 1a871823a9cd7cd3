#include "kvnode/archive/archiver.hpp"

#include <caf/raft/entry_ids.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <system_error>
#include <utility>

namespace kvnode::archive {

namespace {

using namespace std::chrono_literals;

// The pauses between two looks at the log. A busy member may compact it soon.
constexpr raft::timespan shortest_look = 10ms;
constexpr raft::timespan longest_look = 100ms;

raft::wall_time wall_now() {
  return std::chrono::system_clock::now();
}

raft::metric one_number(std::string_view name, std::string_view help,
                        raft::metric_kind kind, double value) {
  return {name, help, kind, {{{}, value, 0, {}}}};
}

} // namespace

archiver::archiver(backup_source from, settings cfg)
  : from_(std::move(from)),
    writer_(std::move(cfg)),
    counts_{.complete_at = wall_now()},
    thread_([this] { run(); }) {
  // nop
}

archiver::~archiver() {
  finish({});
  thread_.join();
}

void archiver::finish(raft::timespan limit) {
  finishing_.report();
  finished_.wait_for(limit);
  is_cancelled_ = true;
}

void archiver::run() {
  auto pause = shortest_look;
  for (auto is_last = false; !is_last;) {
    is_last = finishing_.wait_for(pause);
    auto before = writer_.next();
    while (copy_page())
      keep_base();
    keep_base();
    pause = writer_.next() != before ? shortest_look
                                     : std::min(2 * pause, longest_look);
  }
  writer_.flush(wall_now());
  finished_.report();
}

/// @returns Whether more entries wait.
bool archiver::copy_page() {
  auto answer = std::make_shared<std::promise<applied_page>>();
  auto asked = answer->get_future();
  auto first = writer_.next();
  fetch_page(from_.group, first,
             [answer](applied_page x) { answer->set_value(std::move(x)); });
  while (asked.wait_for(longest_look) != std::future_status::ready) {
    writer_.flush(wall_now());
    if (is_cancelled_)
      return false;
  }
  auto page = asked.get();
  auto applied = page.applied;
  writer_.take(std::move(page), wall_now());
  std::lock_guard guard{mutex_};
  auto started = counts_.complete_at;
  counts_ = writer_.counts();
  if (counts_.complete_at == raft::wall_time{})
    counts_.complete_at = started;
  return writer_.next() > first && writer_.next() <= applied && !is_cancelled_;
}

void archiver::keep_base() {
  if (base_.valid() && base_.wait_for(0s) == std::future_status::ready)
    if (auto index = base_.get(); index || !is_cancelled_)
      writer_.end_base(index, wall_now());
  auto path = writer_.begin_base(wall_now());
  if (!path)
    return;
  // The base has to be after the last gap.
  raft::read_as::at_least mode{writer_.next() - 1};
  auto save = [this, mode, path]() -> raft::result_of<raft::index_t> {
    auto saved = save_backup(from_, mode, path->string(), is_cancelled_);
    if (!saved)
      return saved.error();
    return raft::index_t{saved->index};
  };
  try {
    base_ = std::async(std::launch::async, save);
  } catch (const std::system_error&) {
    writer_.end_base(raft::failure{raft::errc::overloaded,
                                   "no thread can be started"},
                     wall_now());
  }
}

writer::numbers archiver::counts() const {
  std::lock_guard guard{mutex_};
  return counts_;
}

std::optional<raft::finding> archive_finding(const writer::numbers& counts) {
  const auto& why = counts.failure.empty() ? counts.failure_of_base
                                           : counts.failure;
  if (why.empty())
    return std::nullopt;
  return raft::finding{
    "archive_fails", raft::log_level::warning,
    "This member cannot write its archive: " + why + ".",
    "Check the directory of --archive-dir. The member tries again by itself."};
}

std::vector<raft::metric> archive_metrics(const writer::numbers& counts) {
  using raft::metric_kind;
  std::chrono::duration<double> since = counts.complete_at.time_since_epoch();
  return {one_number("kvnode_archive_complete_timestamp_seconds",
                     "When the archive last had all that this member had "
                     "applied; at first, when the member started.",
                     metric_kind::gauge, since.count()),
          one_number("kvnode_archive_bytes",
                     "Size of the archive of this cluster.", metric_kind::gauge,
                     static_cast<double>(counts.bytes)),
          one_number("kvnode_archive_gaps_total",
                     "How often entries were gone before they were archived.",
                     metric_kind::counter, static_cast<double>(counts.gaps))};
}

std::unique_ptr<archiver>
start_archiver(backup_source from, const std::string& directory, limits kept,
               const raft::settings& group,
               std::function<void(const raft::log_line&)> log) {
  if (directory.empty())
    return nullptr;
  auto say = [log = std::move(log)](raft::log_level level,
                                    const std::string& text) {
    log({level, {}, text});
  };
  return std::make_unique<archiver>(
    std::move(from),
    settings{directory, kept, raft::parse_entry_ids(group.skip_entries).value(),
             say});
}

} // namespace kvnode::archive
