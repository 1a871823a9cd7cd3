#include "caf/raft/catalog/group_restorer.hpp"

#include "caf/raft/catalog/former_group.hpp"
#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/patience.hpp"
#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/handle/awaited_reply.hpp"
#include "caf/raft/offline/found_cluster.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

/// Returns whether a member has applied anything. A poll of a feed waits a second for that,
/// and reaches the members of other nodes, too.
task<result_of<bool>> has_applied(scheduled_actor* self, group_actor group,
                                  timespan election_timeout) {
  constexpr index_t first{1};
  awaited_reply<outcome> reply{self};
  post(self, group,
       submit{.kind = request_kind::feed,
              .payload = to_fields(feed_request{first}),
              .time_left = 2 * election_timeout + std::chrono::seconds(1),
              .reply_to = reply.address()});
  auto result = co_await reply.get();
  feed_answer answer;
  if (result && result->code == errc::none
      && from_fields(result->answer, answer))
    co_return answer.next > first;
  co_await in_actor::sleep_for(self, std::chrono::milliseconds(100));
  co_return failure{errc::outcome_unknown, "no member answers"};
}

} // namespace

/// What the catalog knows of the voters of a group. Learners do not count: they can get
/// the state only from a voter.
struct voter_machines {
  voter_machines(const table& state, const record& group) {
    for (auto [id, x] : judge_group(state, group).members) {
      if (!core::is_voter(group.members, id))
        continue;
      auto machine = state.details_of(group.name, id).machine;
      auto is_there = x > member_state::lost_directory;
      is_any_slow = is_any_slow || (is_there && may_be_slow(machine));
      if (machine.problem.empty() || may_be_slow(machine))
        may_any_work = may_any_work || is_there;
      else
        has_any_failed = true;
    }
  }

  bool is_any_slow = false;
  bool may_any_work = false;
  bool has_any_failed = false;
};

/// Loads a state into a spare state machine, so that no group is replaced by a state that the
/// program cannot load. Its functions call the application.
class group_restorer::trial_load {
public:
  /// @returns The types of the state machine.
  std::string begin(const host& at, const group_info& group,
                    const in_backup::saved_group& saved) {
    entered_ = at.enter();
    if (!entered_)
      throw std::runtime_error{"the node is stopped"};
    group_ = group.id;
    machine_ = at.make(group);
    least_version_ = saved.state.version;
    ledger_size_ = saved.state.ledger_size;
    return machine_->describe_types();
  }

  void add(bytes_view chunk, bool is_last) {
    if (!loader_) {
      auto of_ledger = chunk.first(
        std::min<uint64_t>(ledger_size_ - ledger_.size(), chunk.size()));
      ledger_.insert(ledger_.end(), of_ledger.begin(), of_ledger.end());
      chunk = chunk.subspan(of_ledger.size());
      if (ledger_.size() < ledger_size_ && !is_last)
        return;
      begin_with_ledger();
    }
    if (!chunk.empty())
      loader_->write(chunk);
    if (is_last)
      loader_->finish();
  }

  /// Returns whether this group, or another one of its backup, has exchanged messages.
  bool has_messages() const {
    return has_messages_;
  }

  /// The member loads the state again. Over this copy, that could fail for lack of space.
  void drop_database(const host& at) {
    if (machine_->own_checkpoints() == nullptr || !at.cfg.on_drop)
      return;
    loader_ = nullptr;
    machine_ = nullptr;
    at.cfg.on_drop(group_);
  }

  /// The member may need the same files.
  void end() {
    loader_ = nullptr;
    machine_ = nullptr;
    entered_ = nullptr;
  }

private:
  /// As for the member, the ledger decides the version.
  void begin_with_ledger() {
    auto found = core::load_ledger(std::exchange(ledger_, {}));
    if (!found)
      throw std::runtime_error{
        "it was saved by a later release of the library"};
    has_messages_ = found->messages.has_exchanged() || found->messages.last_cut;
    auto version = std::max(least_version_, found->version);
    if (!machine_->runnable_versions().has(version))
      throw std::runtime_error{
        fmt::format("it does not run version {}", version)};
    loader_ = machine_->loader_of_version(version);
    if (!loader_)
      throw std::runtime_error{"it has no loader"};
  }

  std::shared_ptr<void> entered_;
  group_id group_;
  std::unique_ptr<state_machine> machine_;
  std::unique_ptr<state_loader> loader_;
  uint64_t ledger_size_ = 0;
  bytes ledger_;
  uint64_t least_version_ = 0;
  bool has_messages_ = false;
};

void group_restorer::end_trial() {
  if (auto trial = std::exchange(next_.trial, nullptr))
    catalog_.application.run<done>([trial](const host&) {
      trial->end();
      return done{};
    });
}

task<result_of<bool>> group_restorer::restore(restore_part request) {
  auto x = in_backup::decode(request.record);
  if (!x)
    co_return x.error();
  if (x->group.name.empty() || !x->group.problem.empty())
    co_return failure{errc::invalid_argument,
                      "this record has no group of a catalog"};
  if (std::exchange(is_busy_, true))
    co_return busy();
  auto result = co_await take(std::move(*x), request.replace);
  is_busy_ = false;
  co_return result;
}

task<result_of<bool>> group_restorer::take(in_backup::part x, bool replace) {
  result_of<done> ok = done{};
  if (x.number == 0) {
    ok = co_await routing_.prepare_restore();
    auto present = catalog_.state.at(x.group.name).id;
    if (ok && present && !replace)
      co_return false;
    if (ok)
      ok = co_await reserve(x.group.name, present);
    if (ok)
      ok = co_await begin(x.group);
  }
  auto is_last = x.number + 1 == x.group.state.parts();
  if (ok)
    ok = co_await store(std::move(x));
  if (ok && is_last) {
    ok = co_await publish();
    // After other failures, the client may repeat the record.
    if (!ok && ok.error().code == errc::rejected)
      next_.head = nullptr;
  }
  if (ok)
    co_return true;
  if (!next_.head)
    co_await give_up(ok.error());
  co_return ok.error();
}

/// Frees what was stored. Only the next reservation makes that safe: until then, a command
/// that publishes the group may still be on its way.
task<> group_restorer::give_up(failure why) {
  if (!next_.command.id)
    co_return;
  end_trial();
  next_ = {};
  next_.problem = std::move(why);
  reserve_id command{catalog_.me()};
  std::ignore = co_await catalog_.commit(command);
}

/// The state is stored under a new id, and one command then gives it the name. So a crash
/// leaves either the old group or the whole new one.
task<result_of<done>> group_restorer::reserve(std::string name,
                                              group_id replaces) {
  auto& node = catalog_.node.actors;
  end_trial();
  next_ = {};
  reserve_id command{node.me.id};
  auto reserved = co_await catalog_.commit(command);
  if (!reserved)
    co_return reserved.error();
  next_.command = {.name = std::move(name),
                   .id = reserved->id,
                   .first = {node.me.id, node.address, node.me.incarnation},
                   .replaces = replaces};
  auto result = co_await catalog_.catch_up();
  // From now on the application may have files for it.
  members_.hold(reserved->id);
  co_return result;
}

group_info group_restorer::next_group() const {
  auto& x = next_.command;
  return {x.name, x.id, {x.first.id}};
}

task<result_of<done>> group_restorer::begin(in_backup::saved_group x) {
  auto& node = catalog_.node;
  if (!node.types.versions.has(x.state.version))
    co_return failure{errc::invalid_argument,
                      fmt::format("this program does not run version {} of the "
                                  "state machine",
                                  x.state.version)};
  next_.trial = std::make_shared<trial_load>();
  auto call = catalog_.application.run<std::string>(
    [trial = next_.trial, group = next_group(), x](const host& at) {
      return trial->begin(at, group, x);
    });
  auto types = co_await call;
  if (!types)
    co_return failure{errc::rejected, "the state machine cannot be made: "
                                        + types.error().text};
  auto conflict = detail::type_conflict(*types, x.state.types,
                                        detail::types_of::stored_data);
  if (node.cfg.groups.check_types && !conflict.empty())
    co_return failure{errc::invalid_argument,
                      "the state machine does not fit: " + conflict};
  // Indexes and terms serve as fencing tokens, so they must not repeat lost ones.
  auto first = offline::first_entry({.data_dir = {},
                                     .members = {},
                                     .known = x.state.last,
                                     .now = wall_now(node.cfg.groups)});
  if (!first)
    co_return first.error();
  auto head = x.state.head();
  head.last = *first;
  head.members = std::make_shared<configuration>(
    core::bootstrap_configuration({next_.command.first}));
  next_.head = std::make_shared<snapshot_head>(head);
  next_.saved = x;
  next_.command.voters = x.voters;
  next_.command.version = x.state.version;
  co_return done{};
}

task<result_of<done>> group_restorer::store(in_backup::part x) {
  auto id = next_.command.id;
  auto is_last = x.number + 1 == x.group.state.parts();
  auto is_begun = next_.head && next_.saved == x.group;
  // The client repeats a request whose answer was lost.
  if (is_begun && catalog_.state.at(x.group.name).id == id)
    co_return done{};
  if (!is_begun || catalog_.state.node_at(catalog_.me()).reserved != id)
    co_return next_.problem;
  auto in_use = members_.hold(id);
  auto& snapshotter = catalog_.node.actors.snapshotter;
  if (x.number > next_.stored)
    co_return failure{errc::invalid_argument, "a record is missing"};
  if (x.number == next_.stored) {
    awaited_reply<chunk_received, snapshot_recovered, snapshot_taken,
                  damage_found>
      reply{self};
    chunk_ptr chunk;
    if (!x.chunk.empty())
      chunk = std::make_shared<bytes>(std::move(x.chunk));
    post(self, snapshotter, recover_snapshot{id, reply.address()});
    post(self, snapshotter, receive_chunk{id, next_.head, x.number, chunk});
    auto result = co_await reply.get();
    if (!result || result->code != errc::none) {
      next_.head = nullptr;
      co_return failure{
        errc::no_space,
        "the state cannot be stored: the disk of this node is full or fails"};
    }
    auto loaded = co_await try_part(chunk, is_last);
    if (!loaded)
      co_return loaded;
    ++next_.stored;
    if (is_last)
      co_await begin_log();
  }
  co_return done{};
}

task<result_of<done>> group_restorer::try_part(chunk_ptr chunk, bool is_last) {
  auto call = catalog_.application.run<bool>(
    [trial = next_.trial, chunk, is_last](const host& at) {
      // A long load must not fail the health check.
      at.running->set_call(std::nullopt);
      trial->add(chunk ? bytes_view{*chunk} : bytes_view{}, is_last);
      return is_last && trial->has_messages();
    });
  auto ok = co_await call;
  std::string_view problem = "the state machine cannot load the state";
  if (ok && is_last) {
    next_.has_messages = *ok;
    problem = "on_drop cannot delete the state that was loaded on trial";
    auto drop
      = catalog_.application.run<done>([trial = next_.trial](const host& at) {
          trial->drop_database(at);
          return done{};
        });
    auto dropped = co_await drop;
    if (!dropped)
      ok = dropped.error();
  }
  if (is_last || !ok)
    end_trial();
  if (ok)
    co_return done{};
  next_.head = nullptr;
  co_return failure{errc::rejected,
                    fmt::format("{}, so nothing was replaced: {}", problem,
                                ok.error().text)};
}

/// The trial proves only that the state is good. The member may still lack space or files.
task<result_of<bool>> group_restorer::has_loaded(std::string name) {
  // An older copy still has the replaced group.
  auto ok = co_await catalog_.catch_up();
  if (!ok)
    co_return ok.error();
  auto& state = catalog_.state;
  co_await members_.await_start(state.at(name).id,
                                local_members::until::reported);
  auto& cfg = catalog_.node.cfg;
  // By then, the catalog has heard of a slow factory at another node.
  auto deadline = now(self) + patience_with_start(cfg)
                  + 3 * cfg.catalog.election_timeout;
  for (;;) {
    auto is_late = now(self) >= deadline;
    auto x = state.at(name);
    if (!x.id)
      co_return failure{errc::outcome_unknown, "somebody has removed it"};
    auto health = judge_group(state, x);
    auto text = describe_group(state, x, health);
    voter_machines voters{state, x};
    if (voters.has_any_failed && !voters.may_any_work)
      co_return failure{errc::machine_failed, text};
    group_actor client = members_.handles_of(x).client;
    auto is_loaded = co_await has_applied(self, client,
                                          cfg.groups.election_timeout);
    if (is_loaded && *is_loaded)
      co_return true;
    // The client waits only for a member that is known to be at work.
    if (voters.is_any_slow
        || (is_loaded && voters.may_any_work && health.can_commit))
      co_return false;
    if (!health.can_commit || is_late)
      co_return failure{errc::outcome_unknown,
                        "no member says that it has loaded the state; " + text};
  }
}

/// A former group that does not answer is no reason to refuse, since a restore is also the way
/// back for a group whose nodes are lost.
task<result_of<std::string>> group_restorer::end(end_restore request) {
  auto result = co_await routing_.end(request);
  if (result && !request.has_failed) {
    auto warnings = co_await await_replaced_groups(self, catalog_,
                                                   request.only);
    *result += warnings;
  }
  co_return result;
}

/// Gives the stored group its name, unless an earlier request has done that.
task<result_of<done>> group_restorer::publish() {
  if (catalog_.state.at(next_.command.name).id == next_.command.id)
    co_return done{};
  result_of<done> ok = done{};
  if (next_.has_messages)
    ok = co_await routing_.note_senders();
  if (!ok && ok.error().code == errc::update_pending)
    co_return failure{errc::rejected,
                      "the backup has messages between groups. Start all nodes "
                      "with 0.4.0 or later, and repeat the restore"};
  if (!ok)
    co_return ok;
  auto listed = co_await catalog_.commit(next_.command);
  if (!listed)
    co_return listed.error();
  co_return done{};
}

/// Stores a log that begins after the snapshot, and leaves it to the member.
task<> group_restorer::begin_log() {
  auto id = next_.command.id;
  auto& head = *next_.head;
  auto& disk = catalog_.node.actors.disk;
  log_write first{
    id,        write_id{1}, hard_state{head.last.term, {}},
    index_t{}, entries{},   log_base{head.last, head.members, {}}};
  post(self, disk, raft::store{std::move(first), now(self)});
  awaited_reply<stopped> reply{self};
  post(self, disk, drop_group{id, reply.address(), /* keeps_data */ true});
  // It fails only if the node has stopped, and the catalog with it.
  std::ignore = co_await reply.get();
}

} // namespace caf::raft::in_catalog
