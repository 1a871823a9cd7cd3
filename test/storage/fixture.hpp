#pragma once

#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/tail_journal.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace caf::raft::test {

#if defined(__SANITIZE_ADDRESS__)
constexpr bool under_sanitizer = true;
#elif defined(__has_feature)
constexpr bool under_sanitizer = __has_feature(address_sanitizer) != 0;
#else
constexpr bool under_sanitizer = false;
#endif

/// An empty temporary directory. The destructor removes it.
class temp_dir {
public:
  temp_dir();

  temp_dir(const temp_dir&) = delete;

  ~temp_dir();

  const std::string& path() const {
    return path_;
  }

  std::string operator/(const std::string& name) const {
    return path_ + "/" + name;
  }

private:
  std::string path_;
  /// A forked process must not remove it.
  int owner_;
};

/// Encodes only the ids of the voters, which is enough for the store.
storage::configuration_codec plain_codec();

configuration_ptr voters(std::initializer_list<uint64_t> ids);

/// Returns whether CAF_RAFT_TEST_PACKS is set. Stores then have the newest format, and
/// have reserved space when they are opened.
bool wants_packs();

/// Settings of server 1: a small store without reserved space. It has no
/// journal, unless CAF_RAFT_TEST_JOURNAL=1 asks for one: some test files run
/// both ways. Only its first group has a table of its own.
storage::store_settings settings_for(const std::string& directory);

/// So small that it wraps around often.
constexpr size_t small_journal = 256 << 10;

/// Adds a small journal, and enough reserved space for its content.
storage::store_settings with_journal(storage::store_settings xs);

using store_ptr = std::unique_ptr<storage::log_store>;

/// Opens a store, which must succeed. With a journal it also reserves space.
store_ptr open_store(const storage::store_settings& xs);

/// Reserves all the space that the store wants, or can get.
/// @returns How many steps that took.
size_t reclaim_space(storage::log_store& store);

/// Opens the log in a data directory with LMDB alone, as a tool would.
storage::lmdb::environment open_as_tool(const temp_dir& dir, unsigned flags);

/// Opens a store, which must fail.
/// @returns The error.
failure why_not(const storage::store_settings& xs);

constexpr auto all = size_t{1} << 40;

constexpr auto group = group_id{1};

/// @param payload_size The size of each payload. Its content depends on index
///                     and term.
entries make_entries(index_t first, term_t term, size_t count,
                     size_t payload_size = 40);

entries make_entries(uint64_t first, uint64_t term, size_t count,
                     size_t payload_size = 40);

log_write appending(entries xs, group_id to = group);

/// Removes the entries from `from` on, then appends `xs`.
log_write truncating(uint64_t from, entries xs = {});

log_write with_state(uint64_t term, uint64_t vote, group_id to = group);

log_write dropping(group_id which);

entry_id id_of(uint64_t term, uint64_t index);

result_of<done> commit(storage::log_store& store, log_write write);

/// Commits a write, which must succeed.
void put(storage::log_store& store, log_write write);

storage::recovered_log recovered(storage::log_store& store,
                                 group_id id = group);

bool same(const entry& x, const entry& y);

bool same(const entries& xs, const entries& ys);

bool contains(const std::string& text, const std::string& part);

/// A small random number generator with the same numbers on all platforms.
class generator {
public:
  explicit generator(uint64_t seed) : state_(seed) {
    // nop
  }

  uint64_t operator()();

  /// @returns A number below `end`, which is not zero.
  uint64_t below(uint64_t end) {
    return (*this)() % end;
  }

  bool one_in(uint64_t n) {
    return below(n) == 0;
  }

private:
  uint64_t state_;
};

/// How often to repeat a randomized test: less than `usual` if CAF_RAFT_SHORT=1
/// is set, or if a sanitizer makes everything slow.
size_t repeats(size_t usual);

} // namespace caf::raft::test
