// The bytes on disk. Several structs are stored as they are in memory, so a
// change to one of them would change the format.

#include "caf/raft/storage/records.hpp"
#include "storage/fixture.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

using numbers = std::vector<uint64_t>;

numbers numbers_in(bytes_view xs) {
  numbers result;
  for (; !xs.empty(); xs = xs.subspan(sizeof(uint64_t)))
    result.push_back(read_as<uint64_t>(xs));
  return result;
}

} // namespace

TEST_CASE("small records and the journal have the layout of format 2") {
  temp_dir dir;
  auto settings = with_journal(settings_for(dir.path()));
  auto xs = make_entries(21, 5, 1, 8);
  {
    auto store = open_store(settings);
    REQUIRE(store->bootstrap(cluster_id{9}, voters({1, 2})));
    auto first = with_state(6, 3);
    first.base = log_base{id_of(4, 20), voters({7}), index_t{11}};
    put(*store, first);
    auto second = truncating(21, xs);
    second.state = hard_state{term_t{8}, server_id{2}};
    put(*store, second);
  }
  // The first batch is block 1, after the header of the file and position 0.
  bytes block(13 * sizeof(uint64_t));
  file::open(dir / "journal", O_RDONLY).read_at(2 * 4096, block);
  auto after_crc_and_size = bytes_view{block}.subspan(sizeof(uint64_t));
  // Ring, number, first, count; then the write, and the size of its record.
  CHECK(numbers_in(after_crc_and_size)
        == numbers{77, 1, 1, 1, 1, 3, 8, 2, 21, 21, 1, 32});
  // This copies the journal to LMDB.
  open_store(settings);
  auto env = open_as_tool(dir, MDB_RDONLY);
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  auto record = [&](std::string_view key) {
    return numbers_in(txn.get(txn.main_table(), key)->subspan(checksum_size));
  };
  CHECK(record("format") == numbers{2});
  CHECK(record("identity") == numbers{1, 77, 9, 1, 2});
  CHECK(record("commit") == numbers{txn.id()});
  CHECK(record("journal") == numbers{77, 1});
  CHECK(record("base.1") == numbers{4, 20, 11, 7});
  auto checksum = read_as<uint32_t>(xs.front().record());
  CHECK(record("state.1") == numbers{8, 2, 5, 21, checksum});
}

TEST_CASE("the shared table has the layout of format 3") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  settings.own_tables = 0;
  auto xs = make_entries(1, 5, 1, 8);
  put(*open_store(settings), appending(xs, group_id{7}));
  auto env = open_as_tool(dir, MDB_RDONLY);
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  auto format = txn.get(txn.main_table(), "format")->subspan(checksum_size);
  CHECK(numbers_in(format) == numbers{3});
  lmdb::cursor at{txn, *txn.open_table("logs", false)};
  REQUIRE(at.move(MDB_FIRST));
  CHECK(numbers_in(at.key()) == numbers{1, 7});
  CHECK(as_text(at.value()) == as_text(xs.front().record()));
}

TEST_CASE("a pack has the layout of format 4") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  settings.reserve_bytes = 4 << 20;
  auto xs = make_entries(1, 5, 2, 11);
  {
    auto store = open_store(settings);
    store->use_newest_format();
    reclaim_space(*store);
    put(*store, appending(xs));
  }
  auto env = open_as_tool(dir, MDB_RDONLY);
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  auto format = txn.get(txn.main_table(), "format")->subspan(checksum_size);
  CHECK(numbers_in(format) == numbers{4});
  lmdb::cursor at{txn, *txn.open_table("log.1", false)};
  REQUIRE(at.move(MDB_LAST));
  CHECK(numbers_in(at.key()) == numbers{1});
  CHECK(
    as_text(at.value())
    == std::string{as_text(xs[0].record())}.append(as_text(xs[1].record())));
}
