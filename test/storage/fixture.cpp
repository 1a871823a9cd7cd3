#include "storage/fixture.hpp"

#include "caf/raft/testing/sim/memory_directory.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <unistd.h>

namespace caf::raft::test {

namespace fs = std::filesystem;

namespace {

bytes encode(const configuration& value) {
  bytes result(value.voters.size() * sizeof(uint64_t));
  std::memcpy(result.data(), value.voters.data(), result.size());
  return result;
}

result_of<configuration_ptr> decode(bytes_view from) {
  if (from.size() % sizeof(uint64_t) != 0)
    return failure{errc::invalid_argument, "truncated"};
  auto result = std::make_shared<configuration>();
  result->voters.resize(from.size() / sizeof(uint64_t));
  std::memcpy(result->voters.data(), from.data(), from.size());
  return configuration_ptr{std::move(result)};
}

} // namespace

temp_dir::temp_dir() : owner_(getpid()) {
  path_ = (testing::memory_directory() / "caf_raft-XXXXXX").string();
  REQUIRE(mkdtemp(path_.data()) != nullptr);
}

temp_dir::~temp_dir() {
  std::error_code code;
  if (owner_ == getpid())
    fs::remove_all(path_, code);
}

storage::configuration_codec plain_codec() {
  return {encode, decode};
}

configuration_ptr voters(std::initializer_list<uint64_t> ids) {
  auto result = std::make_shared<configuration>();
  for (auto id : ids)
    result->voters.emplace_back(id);
  return result;
}

bool wants_packs() {
  return std::getenv("CAF_RAFT_TEST_PACKS") != nullptr;
}

storage::store_settings settings_for(const std::string& directory) {
  storage::store_settings result;
  result.directory = directory;
  result.id = server_id{1};
  result.incarnation = incarnation_t{77};
  result.codec = plain_codec();
  result.map_size = size_t{1} << 30;
  result.reserve_bytes = wants_packs() ? 4 << 20 : 0;
  result.own_tables = 1;
  auto* on = std::getenv("CAF_RAFT_TEST_JOURNAL");
  return on != nullptr && std::strcmp(on, "1") == 0 ? with_journal(result)
                                                    : result;
}

storage::store_settings with_journal(storage::store_settings xs) {
  xs.journal_bytes = small_journal;
  xs.reserve_bytes = std::max(xs.reserve_bytes, size_t{4} << 20);
  return xs;
}

store_ptr open_store(const storage::store_settings& xs) {
  auto result = storage::open_log_store(xs);
  if (!result)
    FAIL(result.error().text);
  if (wants_packs())
    (*result)->use_newest_format();
  // The journal accepts only what fits into the reserved space of LMDB.
  if (xs.journal_bytes != 0 || wants_packs())
    reclaim_space(**result);
  return std::move(*result);
}

size_t reclaim_space(storage::log_store& store) {
  size_t steps = 1;
  while (!store.reclaim_space())
    ++steps;
  return steps;
}

storage::lmdb::environment open_as_tool(const temp_dir& dir, unsigned flags) {
  return storage::lmdb::environment::open(
    dir / "log", {.flags = flags, .map_size = 1 << 30, .max_tables = 16});
}

failure why_not(const storage::store_settings& xs) {
  auto result = storage::open_log_store(xs);
  REQUIRE(!result);
  return result.error();
}

entries make_entries(index_t first, term_t term, size_t count,
                     size_t payload_size) {
  entries result;
  bytes payload(payload_size);
  for (size_t i = 0; i < count; ++i) {
    generator numbers{(first.value + i) * 1000003 + term.value};
    for (auto& x : payload)
      x = static_cast<std::byte>(numbers());
    result.push_back(
      entry::make(first + i, term, entry_kind::command, payload));
  }
  return result;
}

entries make_entries(uint64_t first, uint64_t term, size_t count,
                     size_t payload_size) {
  return make_entries(index_t{first}, term_t{term}, count, payload_size);
}

log_write appending(entries xs, group_id to) {
  log_write result;
  result.group = to;
  result.append = std::move(xs);
  return result;
}

log_write truncating(uint64_t from, entries xs) {
  auto result = appending(std::move(xs));
  result.truncate_from = index_t{from};
  return result;
}

log_write with_state(uint64_t term, uint64_t vote, group_id to) {
  auto result = appending({}, to);
  result.state = hard_state{term_t{term}, server_id{vote}};
  return result;
}

log_write dropping(group_id which) {
  auto result = appending({}, which);
  result.drops = true;
  return result;
}

entry_id id_of(uint64_t term, uint64_t index) {
  return {term_t{term}, index_t{index}};
}

result_of<done> commit(storage::log_store& store, log_write write) {
  return store.commit(std::span{&write, 1});
}

void put(storage::log_store& store, log_write write) {
  auto result = commit(store, std::move(write));
  if (!result)
    FAIL(result.error().text);
}

storage::recovered_log recovered(storage::log_store& store, group_id id) {
  auto result = store.recover(id, all);
  if (!result)
    FAIL(result.error().text);
  return std::move(*result);
}

bool same(const entry& x, const entry& y) {
  auto xs = x.record();
  auto ys = y.record();
  return x.index() == y.index() && as_text(xs) == as_text(ys);
}

bool same(const entries& xs, const entries& ys) {
  auto pairwise = [](const entry& x, const entry& y) { return same(x, y); };
  return std::equal(xs.begin(), xs.end(), ys.begin(), ys.end(), pairwise);
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

uint64_t generator::operator()() {
  // splitmix64
  auto z = state_ += 0x9e3779b97f4a7c15;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

size_t repeats(size_t usual) {
  auto* is_short = std::getenv("CAF_RAFT_SHORT");
  auto few = is_short != nullptr && std::strcmp(is_short, "1") == 0;
  if (few)
    usual = (usual + 3) / 4;
  return under_sanitizer ? (usual + 3) / 4 : usual;
}

} // namespace caf::raft::test
