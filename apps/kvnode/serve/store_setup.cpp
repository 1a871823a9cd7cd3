#include "kvnode/serve/store_setup.hpp"

#include "kvnode/capacity/report.hpp"
#include "kvnode/capacity/shares.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/process/rebuild.hpp"

#include <caf/raft/offline/stopped_member.hpp>

#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

namespace kvnode {

namespace {

/// A load is logged after each of so many bytes.
constexpr uint64_t bytes_between_reports = 256 << 20;

/// Logs the progress of a load, and keeps its two states within the memory and the disk.
auto follow_loading(const options& opts, const kv_content* content) {
  return [content, say = opts.node.log_lines,
          memory = key_memory_share(measure_memory(opts.max_memory)),
          reported = uint64_t{0}](const kv_state& loaded) mutable {
    auto bytes = loaded.live_bytes() + loaded.history.bytes();
    if (auto step = bytes / bytes_between_reports;
        std::exchange(reported, step) < step)
      say({raft::log_level::info,
           {},
           fmt::format("loading a snapshot: {} keys and {} so far",
                       loaded.live().size(), size_for_people(bytes))});
    // The snapshot is durable, and a new process loads it into an empty store.
    auto old = content->state()->size().memory;
    if (old > 0 && old + loaded.size().memory > memory)
      start_again("the keys of a snapshot do not fit into the memory beside "
                  "the old ones");
    auto& folder = *content->folder();
    auto old_values = content->state()->size().data - old
                      + content->state()->history.bytes();
    if (old_values > folder.cfg().least_file_bytes && folder.lacks_space())
      start_again("the values of a snapshot do not fit on the disk beside the "
                  "old ones");
  };
}

/// Has the member rebuilt if the others can do that. Otherwise it ends with its reason, and its
/// files stay as they are.
void give_up_values(const std::string& data_dir, const std::string& reason) {
  auto stored = raft::offline::membership_of(data_dir);
  if (stored && stored->newest
      && (stored->newest->voters.size() > 2
          || std::ranges::count(stored->newest->voters, stored->id) == 0))
    rebuild_member(reason);
  complain("the other members are no majority without this one, so they cannot "
           "replace its values. "
           "Put its files back, recover the cluster from another member "
           "(kvnode recover), or restore a backup. `kvnode export` prints the "
           "keys that are left");
}

bool has_values_folder(const std::string& data_dir) {
  std::error_code ignored;
  return std::filesystem::exists(values_folder_in(data_dir), ignored);
}

/// Returns the space that it takes if this start is the first to move the values out of the snapshot
/// and the log. Otherwise zero: a full disk must not keep a member from starting.
uint64_t space_to_migrate(const std::string& data_dir,
                          uint64_t least_file_bytes) {
  if (has_values_folder(data_dir))
    return 0;
  auto stored = raft::offline::membership_of(data_dir);
  auto is_alone = stored && stored->newest
                  && stored->newest->members.size() == 1;
  auto opened = raft::offline::stopped_member::open(data_dir);
  if (!opened || (*opened)->groups.empty() || !(*opened)->damage.empty()
      || !(*opened)->with_checkpoint.empty())
    return 0;
  auto& group = (*opened)->groups.front();
  auto result = measure_disk(data_dir, 0).snapshots;
  (void) (*opened)->read_log(group.group, group.snapshot.index + 1,
                             [&](const raft::entry& x) {
                               result += x.payload().size();
                               return true;
                             });
  return space_for_migration(result, least_file_bytes, is_alone);
}

} // namespace

std::shared_ptr<kv_content> make_content(const options& opts,
                                         task_runner runner) {
  auto on_failure = [](const std::string& why) {
    complain("this member must stop: " + why);
    end_after_failure({raft::errc::storage_failed, why});
  };
  value_settings cfg{.runner = std::move(runner),
                     .recent_bytes
                     = recent_values_share(measure_memory(opts.max_memory)),
                     .on_failure = on_failure};
  return std::make_shared<kv_content>(
    kept_for_watches,
    std::make_shared<value_folder>(member_disk(opts.node.data_dir), cfg));
}

raft::result_of<raft::done> prepare_values(const options& opts,
                                           const kv_content& content) {
  auto& data_dir = opts.node.data_dir;
  auto disk = measure_disk(data_dir, 0);
  auto file = content.folder()->cfg().least_file_bytes;
  if (disk.size > 0
      && space_for_migration(disk.snapshots + disk.log, file, false)
           > disk.free)
    if (auto needed = space_to_migrate(data_dir, file); needed > disk.free)
      return raft::failure{
        raft::errc::no_space,
        fmt::format(
          "the disk of {} has {} free, but moving the values out of "
          "its snapshot and log needs {}. Nothing was changed. Free "
          "some space, or enlarge the disk. If this is an update and the log "
          "mostly replaces keys, a snapshot by the former release helps, too",
          data_dir, size_for_people(disk.free), size_for_people(needed))};
  if (disk.snapshots > 0 && !has_values_folder(data_dir))
    opts.node.log_lines(
      {raft::log_level::info,
       {},
       fmt::format("moving the values of a snapshot of {} to {}",
                   size_for_people(disk.snapshots),
                   values_folder_in(data_dir))});
  return raft::done{};
}

void mark_as_migrated(const options& opts) {
  // If this fails, the first file tries again.
  std::error_code ignored;
  std::filesystem::create_directory(values_folder_in(opts.node.data_dir),
                                    ignored);
}

void await_removed_files(
  value_folder& folder,
  const std::function<void(std::chrono::seconds)>& on_wait) {
  using namespace std::chrono_literals;
  constexpr auto limit = 60s;
  folder.check_names();
  if (folder.would_lose_values())
    on_wait(limit);
  for (auto end = std::chrono::steady_clock::now() + limit;
       folder.would_lose_values() && std::chrono::steady_clock::now() < end;)
    std::this_thread::sleep_for(10ms);
}

raft::node::machine_factory
store_factory(const options& opts, const std::shared_ptr<kv_content>& content,
              const std::shared_ptr<answer_budget>& answers) {
  store_listener listener{.on_loading = follow_loading(opts, content.get()),
                          .on_lost
                          = [data_dir = opts.node.data_dir](auto& why) {
                              give_up_values(data_dir, why);
                            }};
  return [content, answers, listener, has_own_thread = opts.http_threads > 1] {
    auto result = std::make_unique<kv_store>(content, has_own_thread);
    result->limit_answers(answers);
    result->listen(listener);
    return result;
  };
}

} // namespace kvnode
