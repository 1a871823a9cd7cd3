#include "kvnode/values/value_disk.hpp"

#include "kvnode/values/disk_tasks.hpp"
#include "kvnode/values/value_store.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <system_error>

using namespace kvnode;

namespace {

namespace fs = std::filesystem;

struct data_directory {
  data_directory() {
    REQUIRE(mkdtemp(path.data()) != nullptr);
  }

  ~data_directory() {
    fs::remove_all(path);
    fs::remove_all(path + "-moved");
  }

  data_directory(const data_directory&) = delete;
  data_directory& operator=(const data_directory&) = delete;

  std::string path = fs::temp_directory_path() / "kvnode-values-XXXXXX";
};

std::string text_at(const value_file& from, uint64_t offset, size_t size,
                    value_file::source source = value_file::source::any) {
  raft::bytes found(size);
  return from.read(offset, found, source) ? std::string{raft::as_text(found)}
                                          : "fails";
}

} // namespace

TEST_CASE("a file gives the same bytes from the cache and from the disk") {
  data_directory home;
  auto disk = member_disk(home.path);
  auto file = disk->create(7);
  file->write(4090, raft::as_bytes("across two pages"));
  for (auto source : {value_file::source::any, value_file::source::disk}) {
    CHECK(text_at(*file, 4097, 9, source) == "two pages");
    CHECK(text_at(*file, 4097, 10, source) == "fails");
  }
  std::ofstream{values_folder_in(home.path) + "/07.values"}.close();
  CHECK(disk->list() == std::vector<uint64_t>{7});
  CHECK_THROWS_AS(disk->create(7), std::system_error);
  CHECK_FALSE(file->is_lost());
  disk->remove(7);
  CHECK(file->is_lost());
  CHECK(text_at(*file, 4090, 6) == "across");
}

TEST_CASE("a file that somebody has shortened is lost") {
  data_directory home;
  auto disk = member_disk(home.path);
  auto written = disk->create(1);
  written->write(0, raft::as_bytes("some values"));
  auto opened = disk->open(1);
  fs::resize_file(opened->name(), 10);
  CHECK(opened->is_lost());
  written->write(11, raft::as_bytes("more"));
  CHECK(written->is_lost());
  CHECK(opened->is_lost());
  CHECK(disk->cut_files() == 2);
  fs::resize_file(opened->name(), 12);
  CHECK(written->is_lost());
  CHECK(disk->cut_files() == 3);
}

TEST_CASE("only a whole copy without the damage replaces a file") {
  auto good = value_store::make(std::make_shared<value_folder>())->add("good");
  for (auto [text, is_lost] :
       {std::pair{"good rest", false}, {"good", true}, {"evil rest", true}}) {
    data_directory home;
    auto disk = member_disk(home.path);
    disk->create(1)->write(0, raft::as_bytes("gaad rest"));
    auto file = disk->open(1);
    file->note_damage(0, good);
    fs::remove(file->name());
    std::ofstream{file->name()} << text;
    CHECK(file->is_lost() == is_lost);
    disk->remove(1);
    CHECK(disk->list().empty());
    CHECK(fs::exists(file->name() + ".foreign"));
  }
}

TEST_CASE("a member leaves another directory at its path alone") {
  data_directory home;
  auto disk = member_disk(home.path);
  disk->create(1);
  fs::rename(home.path, home.path + "-moved");
  fs::create_directory(home.path);
  member_disk(home.path)->create(1);
  CHECK_THROWS_AS(disk->remove(1), std::system_error);
  CHECK_THROWS_AS(disk->create(2), std::system_error);
  CHECK(member_disk(home.path)->list() == std::vector<uint64_t>{1});
}

TEST_CASE("a scratch disk reads the files of a member, and changes none") {
  data_directory home;
  member_disk(home.path)->create(1)->write(0, raft::as_bytes("old"));
  auto disk = scratch_disk(home.path + "/not/yet", home.path);
  disk->create(2)->write(0, raft::as_bytes("new"));
  disk->remove(1);
  CHECK(text_at(*disk->open(1), 0, 3) == "old");
  CHECK(text_at(*disk->open(3), 0, 3) == "fails");
  CHECK(std::distance(fs::recursive_directory_iterator{home.path}, {}) == 2);
}

TEST_CASE("a read that hangs holds up no other read, and no write") {
  std::promise<void> read;
  std::promise<void> written;
  std::promise<void> ended;
  disk_threads threads;
  auto run = threads.runner();
  run(disk_lane::read, [&] {
    read.get_future().wait();
    written.get_future().wait();
    ended.set_value();
  });
  run(disk_lane::read, [&] { read.set_value(); });
  run(disk_lane::write, [&] { written.set_value(); });
  CHECK(ended.get_future().wait_for(std::chrono::minutes(1))
        == std::future_status::ready);
}

TEST_CASE("a task that is woken during its last step takes another") {
  auto steps = 0;
  std::shared_ptr<stepwise_task> task;
  task = std::make_shared<stepwise_task>(nullptr, disk_lane::write, [&] {
    if (++steps == 2)
      task->wake();
    return steps == 1;
  });
  task->wake();
  CHECK(steps == 3);
}
