#include "kvnode/process/disk_search.hpp"

#include "kvnode/process/damage_counts.hpp"
#include "kvnode/store/upkeep_table.hpp"

#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

namespace kvnode {

namespace raft = caf::raft;

namespace {

using namespace std::chrono_literals;

/// A search pauses after each MiB, so it reads 32 MiB/s at most.
constexpr size_t scrub_step = 1 << 20;
constexpr auto scrub_step_pause = 31ms;

int64_t time_of_last_repair(const std::string& directory) {
  int64_t result = 0;
  std::error_code ignored;
  struct stat info {};
  // By the mark: the time of the folder changes when the operator empties it.
  for (auto& x : std::filesystem::directory_iterator{directory, ignored})
    if (x.path().filename().string().starts_with("damaged-")
        && stat((x.path() / "DAMAGED").c_str(), &info) == 0)
      result = std::max<int64_t>(result, info.st_mtime);
  return result;
}

} // namespace

disk_search::disk_search(std::string directory, upkeep_table& upkeep)
  : directory_(std::move(directory)),
    upkeep_(upkeep) {
  damage_so_far().last_repair = time_of_last_repair(directory_);
}

disk_search::~disk_search() {
  stop();
}

std::optional<raft::result_of<std::string>> disk_search::poll() {
  try {
    if (!running_.valid() && !is_stopped_)
      running_ = std::async(std::launch::async, [this] { return search(); });
  } catch (const std::system_error& x) {
    return raft::failure{raft::errc::overloaded,
                         std::string{"no thread: "} + x.what()};
  }
  // A search that was stopped has not seen everything.
  if (!running_.valid() || running_.wait_for(0s) != std::future_status::ready
      || is_stopped_)
    return std::nullopt;
  auto found = running_.get();
  if (found)
    ++damage_so_far().scrubs;
  return found;
}

void disk_search::note(bool is_damaged) {
  auto& counts = damage_so_far();
  if (!counts.is_damaged.exchange(is_damaged) && is_damaged)
    ++counts.found;
}

void disk_search::stop() {
  if (!is_stopped_.exchange(true))
    stopped_.report();
}

raft::result_of<std::string> disk_search::search() {
  size_t bytes = 0;
  auto found = raft::offline::find_damage(directory_, [&](size_t count) {
    bytes += count;
    auto steps = static_cast<int>(bytes / scrub_step);
    bytes %= scrub_step;
    return steps == 0 || !stopped_.wait_for(steps * scrub_step_pause);
  });
  // Other damage must not wait for this long part. Damaged values have a repair of their own.
  if (found ? found->empty()
            : found.error().code == raft::errc::outcome_unknown) {
    auto order = upkeep_.scrubs.give();
    while (!upkeep_.scrubs.is_done(order)
           && !stopped_.wait_for(scrub_step_pause)) {
      // nop
    }
  }
  return found;
}

} // namespace kvnode
