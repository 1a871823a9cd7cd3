#include "caf/raft/storage/directory_handles.hpp"

#include <utility>

namespace caf::raft::storage {

namespace {

/// Returns a pointer to `part` that also keeps the directory open.
template <class T>
std::shared_ptr<T>
keep_open(std::shared_ptr<log_store> directory, std::shared_ptr<T> part) {
  auto* target = part.get();
  auto release = [directory = std::move(directory),
                  part = std::move(part)](T*) mutable {
    part = nullptr;
    directory = nullptr;
  };
  return {target, std::move(release)};
}

} // namespace

directory_handles share_directory(std::shared_ptr<log_store> log,
                                  std::shared_ptr<snapshot_store> snapshots) {
  directory_handles result;
  result.reader = keep_open(log, std::shared_ptr<log_reader>{log->reader()});
  result.snapshots = keep_open(log, std::move(snapshots));
  result.log = std::move(log);
  return result;
}

} // namespace caf::raft::storage
