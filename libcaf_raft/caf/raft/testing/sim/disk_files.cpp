#include "caf/raft/testing/sim/disk_files.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/file.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/testing/sim/memory_directory.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <stdexcept>
#include <stdlib.h>
#include <unistd.h>

namespace caf::raft::testing {

namespace fs = std::filesystem;

namespace {

bool same(const configuration_ptr& x, const configuration_ptr& y) {
  return x == y || (x && y && *x == *y);
}

bool same(const placed_configuration& x, const placed_configuration& y) {
  return x.index == y.index && same(x.value, y.value);
}

} // namespace

disk_files::disk_files() {
  path_ = (memory_directory() / "caf_raft_sim-XXXXXX").string();
  if (mkdtemp(path_.data()) == nullptr)
    throw std::runtime_error("cannot create " + path_);
}

disk_files::~disk_files() {
  close();
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

result_of<done> disk_files::open(const storage::identity& identity,
                                 size_t journal_bytes) {
  close();
  storage::store_settings cfg;
  cfg.directory = path();
  cfg.id = identity.id;
  cfg.incarnation = identity.incarnation;
  cfg.codec = {&wire::encode_configuration, &wire::decode_configuration};
  // The simulated disk says how much space is left, so this must never fill up.
  cfg.map_size = size_t{16} << 30;
  // The journal accepts only as much as fits into LMDB.
  cfg.reserve_bytes = journal_bytes == 0 ? 0 : 2 << 20;
  // Half of the members keep even their first group in the shared table.
  cfg.own_tables = identity.id.value % 2;
  cfg.journal_bytes = journal_bytes;
  auto store = storage::open_log_store(cfg);
  if (!store)
    return store.error();
  // Bootstraps clusters that start out bootstrapped. Only once, since it
  // flushes.
  if (identity.cluster && !(*store)->owner().cluster)
    if (auto ok = (*store)->bootstrap(identity.cluster, identity.initial); !ok)
      return ok;
  store_ = std::move(*store);
  return done{};
}

void disk_files::close() {
  store_ = nullptr;
}

result_of<done> disk_files::commit(std::span<const log_write> batch) {
  auto data = storage::file::open(data_path(), O_RDONLY);
  meta_pages_.resize(2 * static_cast<size_t>(sysconf(_SC_PAGESIZE)));
  data.read_at(0, meta_pages_);
  return store_->commit(batch);
}

void disk_files::take_back_newest() {
  CAF_RAFT_ASSERT(!is_open() && !meta_pages_.empty());
  storage::file::open(data_path(), O_RDWR).write_at(0, meta_pages_);
}

void disk_files::wipe() {
  close();
  fs::remove_all(path());
}

std::string disk_files::data_path() const {
  return path() + "/log/data.mdb";
}

std::optional<std::string> difference(const storage::recovered_log& wanted,
                                      const storage::recovered_log& found,
                                      const entries& all) {
  if (found.state != wanted.state)
    return fmt::format("term {} instead of {}, or a different vote",
                       found.state.term.value, wanted.state.term.value);
  if (found.base != wanted.base
      || found.base_configuration_index != wanted.base_configuration_index
      || !same(found.base_configuration, wanted.base_configuration))
    return fmt::format("a log that begins after {} instead of {}, or with "
                       "other members",
                       to_string(found.base), to_string(wanted.base));
  if (found.last_index != wanted.last_index)
    return fmt::format("last entry {} instead of {}", found.last_index.value,
                       wanted.last_index.value);
  if (found.term_starts != wanted.term_starts)
    return "different terms";
  if (!std::equal(found.configurations.begin(), found.configurations.end(),
                  wanted.configurations.begin(), wanted.configurations.end(),
                  [](auto& x, auto& y) { return same(x, y); }))
    return "different configurations";
  auto is_same = [](const entry& x, const entry& y) {
    return x.index() == y.index() && as_text(x.record()) == as_text(y.record());
  };
  if (found.recent.size() > all.size()
      || !std::equal(found.recent.rbegin(), found.recent.rend(), all.rbegin(),
                     is_same))
    return "different entries";
  return std::nullopt;
}

} // namespace caf::raft::testing
