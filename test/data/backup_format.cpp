#include "caf/raft/backup/format.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::in_backup;

namespace {

std::vector<part> group_of_size(uint64_t id, size_t size) {
  return parts_of({std::to_string(id), group_id{id}},
                  bytes(size, std::byte{7}));
}

std::string file_of(const std::vector<part>& parts) {
  writer to;
  std::string result;
  for (auto& x : parts)
    result += to.add(x);
  return result + to.finish();
}

result_of<contents> check_file(std::string_view file, size_t step = 1 << 20) {
  checker whole;
  for (size_t i = 0; i < file.size(); i += step)
    if (auto ok = whole.add(file.substr(i, step)); !ok)
      return ok.error();
  return whole.finish();
}

} // namespace

TEST_CASE("a backup of groups is read in pieces of any size") {
  auto file = file_of({group_of_size(1, 0)[0], group_of_size(2, 9)[0]});
  for (size_t step : {1, 7, 1000})
    CHECK(check_file(file, step)->at(1).state.size == 9);
  CHECK(check_file(file_of({}))->empty());
}

TEST_CASE(
  "a backup of groups is refused if any byte is changed, missing or added") {
  auto file = file_of(group_of_size(1, 9));
  for (size_t i = 0; i < file.size(); ++i) {
    auto changed = file;
    ++changed[i];
    CHECK(!check_file(changed));
    CHECK(!check_file(file.substr(0, i)));
  }
  CHECK(!check_file(file + "\n"));
  CHECK(!check_file(file + file));
}

TEST_CASE("a group in a backup may begin again, but lacks no part") {
  auto large = group_of_size(1, 2 * snapshot_chunk_bytes + 1);
  auto small = group_of_size(1, 5)[0];
  CHECK(check_file(file_of(large)));
  CHECK(check_file(file_of({large[0], small}))->at(0).state.size == 5);
  CHECK(!check_file(file_of({large[0], large[1]})));
  CHECK(!check_file(file_of({large[0], large[2]})));
  CHECK(!check_file(file_of({small, large[1], large[2]})));
  CHECK(!check_file(file_of({large[0], group_of_size(2, 5)[0]})));
}
