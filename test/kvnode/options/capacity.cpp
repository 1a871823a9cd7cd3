#include "kvnode/capacity/capacity_watch.hpp"
#include "kvnode/capacity/machine.hpp"
#include "kvnode/capacity/shares.hpp"
#include "kvnode/options/cli.hpp"
#include "kvnode/serve/capacity_guard.hpp"
#include "kvnode/store/kv_requests.hpp"

#include <caf/raft/http/http_settings.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

constexpr uint64_t mib = 1 << 20;

uint64_t limit_in(std::map<std::string, std::string> files) {
  return memory_of_control_groups(
    [&](const std::string& x) { return files[x]; });
}

disk_usage empty_disk(uint64_t size) {
  return {.size = size, .free = size};
}

struct watched_member {
  /// Lets time pass, and returns the lines for the log.
  std::string after(raft::timespan time) {
    std::string result;
    for (auto& x : watch.note(now += time, disk, 0))
      result += x.text + "\n";
    return result;
  }

  store_usage store{.limit = 100 * mib};
  disk_usage disk = empty_disk(6000 * mib);
  raft::time_point now{};
  capacity_watch watch{{.max_data = 100 * mib}, 400 * mib, [this] {
                         return store;
                       }};
};

} // namespace

TEST_CASE("the smallest limit of a control group and its ancestors counts") {
  std::map<std::string, std::string> files{
    {"/proc/self/cgroup", "0::/a/b:c\n"},
    {"/proc/self/mountinfo",
     "1 0 8:1 / / rw - ext4 /dev/sda rw\n"
     "2 1 0:2 / /cg rw shared:4 - cgroup2 cgroup2 rw\n"},
    {"/cg/a/b:c/memory.max", "max\n"},
    {"/cg/other/memory.max", "1\n"}};
  CHECK(limit_in(files) == UINT64_MAX);
  files["/cg/a/b:c/memory.max"] = "900\n";
  CHECK(limit_in(files) == 900);
  files["/cg/a/memory.high"] = "800\n";
  CHECK(limit_in(files) == 800);
  files["/cg/memory.max"] = "700\n";
  CHECK(limit_in(files) == 700);
  CHECK(limit_in({}) == UINT64_MAX);
}

TEST_CASE("control groups of version 1 count, also in a container") {
  std::map<std::string, std::string> files{
    {"/proc/self/cgroup", "5:cpu:/x\n4:blkio,memory:/docker/id/in\n0::/\n"},
    {"/proc/self/mountinfo",
     "2 1 0:2 /docker/id /m rw - cgroup cgroup rw,blkio,memory\n"
     "3 1 0:3 / /cpu rw - cgroup cgroup rw,cpu\n"},
    {"/cpu/memory.limit_in_bytes", "1\n"},
    {"/m/in/memory.limit_in_bytes", "900\n"}};
  CHECK(limit_in(files) == 900);
  files["/m/memory.stat"] = "cache 1\nhierarchical_memory_limit 800\n";
  CHECK(limit_in(files) == 800);
}

TEST_CASE("the limit of keys follows the memory, and that of data the disk") {
  CHECK(key_memory_share({564 * mib}) == 300 * mib);
  CHECK(key_memory_share({100 * mib}) == 30 * mib);
  CHECK(key_memory_share({.address_space = 4 * 564 * mib}) == 300 * mib);
  CHECK(usual_max_data(empty_disk(60 * mib), 8000 * mib) == 10 * mib);
  CHECK(usual_max_data({}, 8000 * mib) == 4000 * mib);
  // Free space changes from one start to the next.
  CHECK(usual_max_data({.size = 6000 * mib}, 8000 * mib) == 1000 * mib);
}

TEST_CASE_FIXTURE(watched_member, "a finding that gets worse is logged again") {
  store.shortage = {.members = 1};
  CHECK(after(1s) != "");
  CHECK(after(1s) == "");
  store.shortage = {.members = 2, .stops_values = true};
  CHECK(after(1s).find("all members refuse values") != std::string::npos);
  CHECK(after(1s) == "");
}

TEST_CASE("a store is full if its only member lacks space") {
  capacity_report x;
  CHECK_FALSE(x.is_full());
  x.store.shortage.of_lone_member = true;
  CHECK(x.is_full());
}

TEST_CASE("a store whose keys fill the memory is full, and names that limit") {
  capacity_report x{.store = {.keys = 7,
                              .data_bytes = 20 * mib,
                              .limit = 900 * mib,
                              .memory_bytes = 10 * mib,
                              .memory_limit = 10 * mib}};
  CHECK(x.is_full());
  auto found = findings_of(x);
  REQUIRE(found.size() == 1);
  CHECK(found[0].code == "store_full");
  CHECK(found[0].text.find("7 keys") != std::string::npos);
  CHECK(found[0].advice.find("--max-memory") != std::string::npos);
  CHECK(found[0].advice.find("--max-data") == std::string::npos);
}

TEST_CASE("the log leaves room for two snapshots") {
  disk_usage disk{.size = 9000 * mib,
                  .free = 400 * mib,
                  .log = 100 * mib,
                  .snapshots = 100 * mib};
  CHECK(log_share(disk) == 150 * mib);
  CHECK(data_share(disk) == 100 * mib);
  disk.log = 900 * mib;
  CHECK(data_share(disk) == 500 * mib / 3);
  disk.free = disk.snapshots = 0;
  CHECK(data_share(disk) == 1);
  CHECK(log_share({}) == UINT64_MAX);
  CHECK(data_share({}) == 0);
}

TEST_CASE("only a small machine changes the other settings") {
  options opts;
  http_settings http;
  fit_to_machine(opts, {8000 * mib}, empty_disk(18'000 * mib));
  fit_to_machine(http, {9000 * mib});
  CHECK(opts.group.snapshot_bytes == raft::settings{}.snapshot_bytes);
  CHECK(opts.group.max_open_bytes == raft::settings{}.max_open_bytes);
  CHECK(http.max_held_bytes == http_settings{}.max_held_bytes);
  opts.max_data = 7;
  fit_to_machine(opts, {400 * mib}, empty_disk(800 * mib));
  fit_to_machine(http, {400 * mib});
  CHECK(opts.max_data == 7);
  CHECK(opts.group.snapshot_bytes == 50 * mib);
  CHECK(opts.group.max_open_bytes == 25 * mib);
  CHECK(http.max_held_bytes == 25 * mib / 2);
  CHECK(http.max_pending_bytes == 25 * mib);
  CHECK(opts.group.max_open_requests == 6400);
  CHECK(http.max_connections == 12'800);
  CHECK(http.max_http2_connections == 1600);
  fit_to_machine(http, {400 * mib}, true);
  CHECK(http.max_connections == 1600);
}

TEST_CASE("commands without puts and grants add no data") {
  transaction deletes{.success = {delete_keys{{"a", "z"}}}};
  transaction puts{.failure = {put_key{"a"}}};
  for (auto& x : std::vector<store_request>{
         deletes, revoke_lease{}, expire_lease{}, renew_lease{},
         compact_history{}, member_record{},
         user_change{user_change::op_t::log_in},
         user_change{user_change::op_t::delete_user}})
    CHECK(adds_no_data(encode_request(x)));
  for (auto& x : std::vector<store_request>{
         puts, transaction{.success = {deletes, puts}}, grant_lease{},
         user_change{user_change::op_t::add_user}})
    CHECK_FALSE(adds_no_data(encode_request(x)));
  CHECK(adds_no_data(encode(command{.op = command::op_t::del, .key = "a"})));
  CHECK_FALSE(adds_no_data(encode(command{.key = "a"})));
  CHECK_FALSE(adds_no_data(raft::to_bytes("no command")));
}

TEST_CASE_FIXTURE(watched_member,
                  "a growing store is logged once at each level") {
  store.data_bytes = 79 * mib;
  CHECK(after(1s).empty());
  store.data_bytes = 81 * mib;
  CHECK(after(2min).starts_with(
    "The store is nearly full: its keys and leases take 81.0 MiB of 100.0 MiB. "
    "At this rate it is full in 19 min."));
  CHECK(after(2min).empty());
  store.is_refusing = true;
  CHECK(after(1s).starts_with("The store is full"));
  store = {.limit = store.limit};
  CHECK(after(1s) == "The store has room again.\n");
  store.data_bytes = store.limit;
  CHECK(after(1s).empty());
  CHECK(after(1min).starts_with("The store is full"));
}

TEST_CASE_FIXTURE(watched_member,
                  "only the space of a snapshot is expected back") {
  store.data_bytes = 9 * mib;
  store.history_bytes = 3 * mib;
  after(1s);
  disk.free = 60 * mib;
  CHECK(after(1min).empty());
  CHECK(watch.max_log_bytes() == 15 * mib);
  CHECK(watch.report().own.by_disk == 12 * mib);
  CHECK(watch.report().growth.disk == 99 * mib);
  CHECK(after(1min).starts_with("The disk of this member has 60.0 MiB free"));
  CHECK(watch.report().own.by_disk == 10 * mib);
  disk.free = 600 * mib;
  after(1s);
  CHECK(watch.report().own.by_disk == 100 * mib);
}

TEST_CASE("during an update, the values and two snapshots fit beside the log") {
  for (uint64_t log : {10, 150, 159, 200, 300, 450}) {
    CAPTURE(log);
    disk_usage disk{
      .size = 600 * mib, .free = (600 - log) * mib, .log = log * mib};
    auto data = share_without_checkpoints(data_share(disk), disk);
    auto snapshot = data + data / 4;
    CHECK(snapshot + space_for_migration(snapshot, 0, false) <= disk.free);
    CHECK((data == data_share(disk)) == (log <= 159));
  }
  CHECK(space_for_migration(80, 4, false) == 212);
  CHECK(space_for_migration(80, 4, true) == 102);
  CHECK(space_for_migration(3, 4, false) == 0);
}
