#include "storage/fixture.hpp"

#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/snapshot_files.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <thread>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

directory_handles open_directory(const store_settings& settings) {
  auto store = open_store(settings);
  auto snapshots = open_snapshot_files(settings.directory, settings.codec);
  REQUIRE(snapshots);
  return share_directory(std::move(store), std::move(*snapshots));
}

} // namespace

TEST_CASE("the last of its handles closes a directory") {
  temp_dir dir;
  auto settings = with_journal(settings_for(dir.path()));
  std::array<char, 3> order{'l', 'r', 's'};
  do {
    CAPTURE(std::string(order.begin(), order.end()));
    auto handles = open_directory(settings);
    if (recovered(*handles.log).last_index == index_t{})
      put(*handles.log, appending(make_entries(1, 1, 10)));
    for (auto handle : order) {
      CHECK(why_not(settings).text.find("in use by this process")
            != std::string::npos);
      if (handles.reader)
        CHECK(handles.reader->read(group, index_t{1}, index_t{11}, all));
      if (handles.snapshots)
        CHECK(handles.snapshots->newest(group));
      if (handle == 'l')
        handles.log.reset();
      else if (handle == 'r')
        handles.reader.reset();
      else
        handles.snapshots.reset();
    }
    open_store(settings);
  } while (std::next_permutation(order.begin(), order.end()));
}

TEST_CASE("a reader on another thread may outlive the handle of the log") {
  temp_dir dir;
  auto settings = with_journal(settings_for(dir.path()));
  auto handles = open_directory(settings);
  put(*handles.log, appending(make_entries(1, 1, 1000)));
  std::atomic<int> reads = 0;
  std::atomic<bool> closed = false;
  std::thread busy{[&, reader = std::move(handles.reader)]() mutable {
    for (auto after = 0; after < 10; after += closed ? 1 : 0)
      if (reader->read(group, index_t{1}, index_t{1001}, all))
        ++reads;
    reader.reset();
  }};
  while (reads == 0)
    std::this_thread::yield();
  handles = {};
  closed = true;
  busy.join();
  CHECK(reads > 10);
  open_store(settings);
}
