#include "caf/raft/storage/log_rewrite.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/lmdb_store.hpp"

#include <filesystem>
#include <utility>

namespace caf::raft::storage {

namespace {

/// How many bytes of entries are copied in one commit.
constexpr size_t rewritten_at_a_time = 8 << 20;

void copy_group(const std::string& directory, const examined_group& group,
                const configuration_codec& codec, lmdb_store& to) {
  auto id = group.summary.group;
  log_write next{id, {}, group.promise, {}, {}, group.beginning};
  size_t size = 0;
  read_examined(directory, group, group.beginning.id.index + 1, codec,
                [&](const entry& x) {
                  next.append.push_back(x);
                  size += x.record().size();
                  if (size >= rewritten_at_a_time) {
                    to.commit({&next, 1});
                    next = {id, {}, {}, {}, {}};
                    size = 0;
                  }
                  return true;
                });
  to.commit({&next, 1});
}

} // namespace

void rewrite_log(const std::string& directory, const examination& found,
                 const configuration_codec& codec, size_t map_size) {
  CAF_RAFT_ASSERT(found.has_all_that_counts);
  auto aside = directory + "/rewritten.new";
  std::filesystem::remove_all(aside);
  {
    // It knows of no journal, whose entries it gets.
    lmdb_store to{{.directory = aside,
                   .id = found.owner.id,
                   .incarnation = found.owner.incarnation,
                   .codec = codec,
                   .map_size = map_size,
                   .reserve_bytes = 0}};
    if (found.owner.cluster)
      to.bootstrap(found.owner.cluster, found.owner.initial);
    if (!found.owner.founding.empty())
      to.store_founding(found.owner.founding);
    for (auto& [id, group] : found.groups)
      if (!group.table.empty())
        copy_group(directory, group, codec, to);
    to.sync();
  }
  give_name(aside + "/log/data.mdb", directory + "/log/data.mdb");
  sync_directory(directory + "/log");
  std::filesystem::remove_all(aside);
}

} // namespace caf::raft::storage
