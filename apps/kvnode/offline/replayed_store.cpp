#include "kvnode/offline/replayed_store.hpp"

#include "kvnode/store/key_table.hpp"

#include <caf/raft/offline/version_switch.hpp>

#include <fmt/format.h>

#include <chrono>
#include <stdexcept>
#include <utility>

namespace kvnode {

replayed_store::replayed_store(std::set<raft::entry_id> skipped,
                               std::string scratch)
  : skipped_(std::move(skipped)),
    scratch_(std::move(scratch)) {
  begin_empty({});
}

void replayed_store::begin_empty(const std::string& data_dir) {
  content_ = std::make_shared<kv_content>(
    0, std::make_shared<value_folder>(scratch_disk(scratch_, data_dir)));
  store_ = std::make_unique<kv_store>(content_);
}

raft::result_of<raft::done>
replayed_store::load_snapshot(raft::offline::stopped_member& member) {
  if (member.groups.empty() || !member.groups.front().snapshot.index)
    return raft::done{};
  auto& group = member.groups.front();
  try {
    auto is_checkpoint = member.with_checkpoint.contains(group.group);
    begin_empty(is_checkpoint ? member.path : "");
    auto loader = is_checkpoint ? store_->checkpoint_loader()
                                : store_->loader();
    auto read = member.read_snapshot(group.group, [&](raft::bytes_view x) {
      loader->write(x);
    });
    if (!read)
      return read;
    loader->finish();
    store_->enter_version(group.version);
  } catch (const std::exception& ex) {
    return raft::failure{raft::errc::storage_failed, ex.what()};
  }
  return raft::done{};
}

raft::result_of<raft::done>
replayed_store::load(raft::offline::stopped_member& member) {
  if (member.groups.empty())
    return raft::done{};
  auto& group = member.groups.front();
  if (group.base.index > group.snapshot.index)
    return raft::failure{
      raft::errc::storage_failed,
      fmt::format("the log begins after entry {}, and no intact snapshot has "
                  "the entries up to there",
                  group.base.index.value)};
  if (auto ok = load_snapshot(member); !ok)
    return ok;
  if (group.last.index <= group.snapshot.index)
    return raft::done{};
  raft::result_of<raft::done> applied = raft::done{};
  auto read = member.read_log(group.group, group.snapshot.index + 1,
                              [&](const raft::entry& x) {
                                applied = apply(x);
                                return static_cast<bool>(applied);
                              });
  return applied ? read : applied;
}

raft::result_of<raft::done> replayed_store::apply(const raft::entry& x) {
  try {
    if (x.kind() == raft::entry_kind::operation)
      apply_operation(x);
    else if (x.kind() == raft::entry_kind::command
             && !skipped_.contains(x.id()))
      store_->apply_entry({.index = x.index(), .term = x.term()}, x.payload());
  } catch (const std::exception& ex) {
    return raft::failure{raft::errc::machine_failed,
                         fmt::format("cannot apply entry {}: {}",
                                     to_string(x.id()), ex.what())};
  }
  // A replay hashes nothing, so the view of a comparison would pin all later history.
  content_->comparisons().forget_state();
  return raft::done{};
}

/// Of all operations, only the switch of versions concerns the store: kvnode has
/// neither sessions nor timers.
void replayed_store::apply_operation(const raft::entry& x) {
  auto found = raft::offline::version_switch_in(x);
  auto to = found ? *found : std::nullopt;
  if (!found || (to && to->version > store_->runnable_versions().newest))
    throw std::runtime_error{"it needs a later release of kvnode"};
  // Leaders may repeat a switch.
  if (!to || state().history.bounds().has_history)
    return;
  if (to->from != 0)
    store_->upgrade_state(
      {.index = x.index(), .term = x.term(), .version = to->version});
  store_->enter_version(to->version);
}

void replayed_store::leave_out(const std::vector<value_name>& keys) {
  kv_writer writer{*content_, state().history.bounds().newest,
                   kv_writer::extent::many_keys};
  for (auto& x : keys)
    writer.erase(*state().find(hashed_name{x.key}));
  writer.commit();
}

void replayed_store::begin_anew(version_t revision, bool keeps_revisions) {
  // They may have been revoked since, or still be in use at the original.
  state().users.end_all_sessions();
  begin_at(revision, keeps_revisions);
}

void replayed_store::begin_at(version_t revision, bool keeps_revisions) {
  auto& now = *content_->state();
  now.history.compact(revision);
  content_->collect_garbage(SIZE_MAX);
  for (auto at = now.live().from(""); !keeps_revisions && at.get() != nullptr;
       at.next())
    at.get()->newest->set_modified(revision - 1);
  for (auto& [id, lease] : now.leases.all())
    now.leases.renew(id, revision - 1, std::chrono::steady_clock::now());
  now.member_records.clear();
  now.update_limits();
  now.history.set_bounds(
    {.compacted = revision, .newest = revision, .has_history = true});
}

void replayed_store::move_beginning(version_t revision) {
  // Either all keys were last written just before the first revision, or none was.
  auto before = state().history.bounds().newest - 1;
  const auto* key = state().live().from("").get();
  begin_at(revision, key == nullptr || key->newest->modified() != before);
}

uint64_t replayed_store::digest(uint64_t seed) {
  constexpr size_t block_bytes = 1 << 20;
  auto view = store_->view();
  raft::bytes block;
  for (auto more = true; more || !block.empty();) {
    while (more && block.size() < block_bytes)
      more = view->read(block, block_bytes - block.size());
    auto size = std::min(block.size(), block_bytes);
    seed = sip_hash({seed, 0},
                    raft::as_text(raft::bytes_view{block}.first(size)));
    block.erase(block.begin(), block.begin() + static_cast<ptrdiff_t>(size));
  }
  return seed;
}

} // namespace kvnode
