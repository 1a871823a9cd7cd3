#include "caf/raft/backup/restore_steps.hpp"
#include "caf/raft/catalog/group_restorer.hpp"
#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/patience.hpp"
#include "caf/raft/handle/awaited_reply.hpp"
#include "caf/raft/offline/replayed_group.hpp"
#include "caf/raft/server/snapshot_export.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

// Recovers one group while the catalog runs: replays the snapshot and the log of this
// node's member, and restores the result in place of the group.

namespace caf::raft::in_catalog {

/// The data of a member that runs, in memory.
class group_restorer::copied_member : public offline::stopped_member {
public:
  explicit copied_member(scheduled_actor* owner) : self(owner) {
    // nop
  }

  /// @param first The first entry in the member's log.
  task<result_of<done>> copy(group_actor from, index_t first) {
    auto ok = co_await copy_snapshot(from, {});
    // The log begins after a checkpoint, so the member has to take a whole snapshot.
    if (ok && kept.last.index + 1 < first)
      ok = co_await copy_snapshot(from, first - 1);
    if (!ok)
      co_return ok;
    if (kept.last.index + 1 < first)
      co_return failure{errc::rejected,
                        "the member has not taken a snapshot in time. If it "
                        "has had no leader since its start, it may be unable "
                        "to: then stop the node, and salvage its directory"};
    co_return co_await copy_log(from);
  }

  task<result_of<done>> copy_snapshot(group_actor from, index_t at_least) {
    content_.clear();
    snapshot_request wanted{.at_least = at_least};
    auto deadline = now(self) + max_wait_for_snapshot;
    while (!wanted.of || wanted.number < wanted.of->parts()) {
      auto part = co_await fetch_snapshot_part(self, from, wanted);
      if (!part && part.error().code == errc::storage_failed)
        co_return failure{errc::rejected,
                          "the snapshot at this node cannot be read; its log "
                          "says why. The member replaces a damaged snapshot by "
                          "itself, so repeat the command"};
      if (!part)
        co_return part.error();
      if (!part->of && at_least && part->is_under_way && now(self) < deadline)
        continue;
      if (!part->of)
        co_return done{};
      wanted.of = part->of;
      ++wanted.number;
      content_.insert(content_.end(), part->chunk.begin(), part->chunk.end());
    }
    auto ledger = bytes_view{content_}.first(wanted.of->ledger_size);
    kept.ledger = {ledger.begin(), ledger.end()};
    kept.snapshot = kept.last = wanted.of->last;
    kept.time = wanted.of->time;
    co_return done{};
  }

  /// Also takes the entries beyond the commit index: the lost majority may have
  /// acknowledged them.
  task<result_of<done>> copy_log(group_actor from) {
    for (;;) {
      auto next = kept.last.index + 1;
      awaited_reply<log_page> reply{self};
      post(self, from, get_log{{}, next, UINT64_MAX, reply.address()});
      auto page = co_await reply.get();
      if (!page)
        co_return page.error();
      if (next > page->last_index)
        co_return done{};
      if (page->content.empty() || page->content.front().index() != next)
        co_return failure{errc::rejected, "cannot read the log: " + page->text};
      log_.insert(log_.end(), page->content.begin(), page->content.end());
      kept.last = log_.back().id();
    }
  }

  result_of<done>
  read_log(group_id, index_t,
           const std::function<bool(const entry&)>& each) override {
    std::ignore = std::ranges::all_of(log_, each);
    return done{};
  }

  result_of<done>
  read_snapshot(group_id,
                const std::function<void(bytes_view)>& each) override {
    each(bytes_view{content_}.subspan(kept.ledger.size()));
    return done{};
  }

  scheduled_actor* self;
  offline::stored_group kept;
  /// The state machine has thrown at the last replay.
  bool has_failed = false;

private:
  bytes content_;
  entries log_;
};

namespace {

failure no_member_here(const record& x) {
  if (!x.id)
    return {errc::rejected, "there is no group of this name"};
  std::vector<uint64_t> nodes;
  nodes.reserve(x.members.members.size());
  for (auto& y : x.members.members)
    nodes.push_back(y.id.value);
  return {
    errc::rejected,
    fmt::format("this node has no member of the group. Ask one of the nodes {}",
                fmt::join(nodes, ", "))};
}

failure is_retiring(server_id node) {
  return {errc::rejected,
          fmt::format("this node is being retired. Run kvctl catalog retire {} "
                      "--cancel, recover the group, and retire the node again",
                      node.value)};
}

result_of<done> check_source(const status& own) {
  if (reaches_leader(own))
    return failure{errc::rejected, "the group has a leader"};
  if (!own.members.value
      || !core::names(*own.members.value, {own.id, own.incarnation}))
    return failure{
      errc::rejected,
      "the member at this node has not caught up yet, so "
      "it may lack much. Recover at a node that still has a copy (kvctl "
      "catalog names the lost ones). Restore a backup only if there is none"};
  return done{};
}

std::string evidence_at(const group_health& health, const status& own,
                        entry_id last) {
  auto& members = *own.members.value;
  offline::group_findings found;
  found.kept.last = last;
  std::string others;
  for (auto& x : members.members)
    if (x.id != own.id && health.members.contains(x.id)
        && health.members.at(x.id) > member_state::lost_directory)
      others += fmt::format(" Node {} is up, and may know more: compare with a "
                            "dry run there.",
                            x.id.value);
    else if (x.id != own.id && core::is_voter(members, x.id))
      found.lost.push_back(x.id);
  return offline::evidence_of(found, own.id) + others;
}

} // namespace

/// A member without a leader may only be cut off, so the catalog has to agree: most voters
/// are not up, or are up with another directory.
task<result_of<done>> group_restorer::check_minority(record x) {
  auto nodes = co_await in_actor::request(catalog_.own, get_members{});
  if (!nodes)
    co_return nodes.error();
  catalog_.note_directories(*nodes);
  if (judge_group(catalog_.state, x).has_data)
    co_return failure{errc::rejected,
                      "the group has a majority on nodes that are up"};
  co_return done{};
}

/// Checks that the group needs a recovery, and that this node's member can be its source.
/// @returns The status of that member.
task<result_of<status>> group_restorer::check_need(record x,
                                                   group_actor member) {
  auto ok = co_await check_minority(x);
  if (!ok)
    co_return ok.error();
  auto own = co_await fetch_status(self, member);
  if (!own)
    co_return own;
  ok = check_source(*own);
  if (!ok)
    co_return ok.error();
  // The catalog would refuse the group, but only after the copy, and in no dry run.
  if (catalog_.state.node_at(own->id).is_retiring)
    co_return is_retiring(own->id);
  co_return own;
}

/// The copy may have taken so long that the majority has returned, if only for a while.
/// @param last The end of the member's log before it was copied.
task<result_of<done>> group_restorer::check_unchanged(record x, index_t last) {
  auto ok = co_await catalog_.catch_up();
  if (ok)
    ok = co_await check_minority(x);
  if (!ok)
    co_return ok;
  if (members_.find(x.id) != nullptr) {
    group_actor member = members_.find(x.id)->member;
    auto own = co_await fetch_status(self, member);
    if (own && !reaches_leader(*own) && own->last_index == last)
      co_return done{};
  }
  co_return failure{
    errc::rejected,
    "the group has changed during the recovery, so nothing was replaced"};
}

task<result_of<std::string>> group_restorer::recover(recover_here request) {
  auto ok = co_await catalog_.catch_up();
  if (!ok)
    co_return ok.error();
  auto id = catalog_.state.at(request.name).id;
  co_await members_.await_start(id, local_members::until::dispensable);
  auto x = catalog_.state.at(request.name);
  if (members_.find(x.id) == nullptr)
    co_return no_member_here(x);
  group_actor member = members_.find(x.id)->member;
  auto own = co_await check_need(x, member);
  if (!own)
    co_return own.error();
  auto copy = std::make_shared<copied_member>(self);
  copy->cluster = own->cluster;
  copy->kept.group = x.id;
  ok = co_await copy->copy(member, own->first_index);
  if (!ok)
    co_return ok.error();
  auto health = judge_group(catalog_.state, x);
  auto failed = catalog_.state.details_of(x.name, own->id).machine.failed_entry;
  auto shorter = copy->kept;
  auto halt = offline::end_before(shorter, failed);
  auto evidence = evidence_at(health, *own, shorter.last) + halt;
  // Members that have got past that entry may have acknowledged it, and later ones.
  if (health.halted_at.index)
    copy->kept = shorter;
  auto tries_all = copy->kept.last != shorter.last;
  if (request.dry_run && tries_all)
    evidence = evidence_at(health, *own, copy->kept.last)
               + fmt::format(
                 " Entry {} has halted the member. If it fails again, it is "
                 "left out with the later ones.",
                 raft::to_string(failed));
  if (request.dry_run)
    co_return evidence;
  if (std::exchange(is_busy_, true))
    co_return busy();
  ok = co_await rebuild(x, copy);
  if (tries_all && copy->has_failed) {
    copy->kept = shorter;
    ok = co_await rebuild(x, copy);
  } else if (tries_all) {
    evidence = evidence_at(health, *own, copy->kept.last);
  }
  result_of<std::string> doubts = failure{};
  if (ok)
    doubts = co_await replace(x, own->last_index);
  else
    doubts = ok.error();
  if (!doubts)
    co_await give_up(doubts.error());
  is_busy_ = false;
  if (!doubts)
    co_return doubts;
  catalog_.node.actors.say.of_group(x.id).warning("recovered: " + evidence);
  auto report = doubts->empty() ? evidence : evidence + "\n" + *doubts;
  auto result = co_await await_recovered(x.name, report);
  co_return result;
}

/// Waits until the new member has loaded the state.
/// @returns The report, which also ends the text of a failure.
task<result_of<std::string>>
group_restorer::await_recovered(std::string name, std::string report) {
  result_of<bool> is_loaded = false;
  while (is_loaded && !*is_loaded)
    is_loaded = co_await has_loaded(name);
  if (is_loaded)
    co_return report;
  auto why = in_backup::failed_load(is_loaded.error());
  // The text of a failure is one line.
  std::ranges::replace(report, '\n', ' ');
  why.text = fmt::format("the group is recovered, but {}. {}", why.text,
                         report);
  co_return why;
}

/// Gives the rebuilt group its name.
/// @returns The messages that are in doubt.
task<result_of<std::string>> group_restorer::replace(record x, index_t last) {
  begin_restore opening;
  end_restore closing;
  opening.names.insert(x.name);
  closing.names = opening.replaced = opening.names;
  closing.only = x.name;
  auto ok = co_await routing_.begin(opening);
  if (ok)
    ok = co_await check_unchanged(x, last);
  if (ok)
    ok = co_await publish();
  closing.has_failed = !ok;
  auto doubts = co_await routing_.end(closing);
  if (!ok)
    co_return ok.error();
  if (!doubts)
    co_return std::string{
      "Its messages may wait until you run kvctl catalog resume.\n"};
  co_return doubts;
}

task<result_of<done>>
group_restorer::rebuild(record x, std::shared_ptr<copied_member> from) {
  auto ok = co_await reserve(x.name, x.id);
  if (!ok)
    co_return ok;
  auto call = catalog_.application.run<std::vector<in_backup::part>>(
    [from, group = next_group(), saved = saved_group_of(catalog_.state, x),
     skipped = catalog_.state.details_of(x.name).skipped](const host& node) {
      auto machine = node.make(group);
      // A long replay must not fail the health check.
      node.running->set_call(std::nullopt);
      // Stays set only if the replay throws. A shorter log would help with no other failure.
      from->has_failed = true;
      auto state = offline::replay(*from, from->kept, std::move(machine),
                                   skipped);
      from->has_failed = false;
      return offline::parts_of(state, saved, from->kept.last);
    });
  auto parts = co_await call;
  if (!parts)
    co_return failure{errc::rejected, parts.error().text};
  ok = co_await begin(parts->front().group);
  for (auto& part : *parts)
    if (ok)
      ok = co_await store(std::move(part));
  co_return ok;
}

} // namespace caf::raft::in_catalog
