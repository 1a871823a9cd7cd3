// Locks and elections. Each contender has the key NAME/LEASE, and the oldest key
// wins: the same as in etcd's Go package `concurrency`, so that both can be mixed.

#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/watch/watch_hub.hpp"

#include <fmt/format.h>

#include <utility>

namespace kvnode::etcd {

namespace {

using relation_t = key_comparison::relation_t;

/// For a contender that brings no lease.
constexpr int64_t default_lease_seconds = 60;

int64_t number_of(version_t x) {
  return static_cast<int64_t>(x.value);
}

key_comparison is_created(std::string_view key, relation_t relation,
                          int64_t revision) {
  return {.keys = {key},
          .field = key_field::created,
          .relation = relation,
          .number = revision};
}

/// Appends a `KeyValue`; its version is zero after a delete.
void encode_record(std::string& to, const key_change& x, const watch_topic&) {
  pb::KeyValue record;
  fill_record(record, x.now);
  record.AppendToString(&to);
}

/// A method that works on the keys of one name.
class name_rpc : public rpc {
public:
  using rpc::rpc;

protected:
  bool take_name(std::string_view bytes) {
    if (!parse(bytes, request_))
      return false;
    prefix_ = request_.name() + '/';
    end_ = end_of_prefix(prefix_);
    return true;
  }

  read_keys oldest_key() const {
    return {.keys = {prefix_, end_}, .limit = 1, .sort_by = key_field::created};
  }

  /// As `ask`, but an error of the store fails the call.
  void run(const store_request& request,
           std::function<void(const store_result&)> then) {
    ask(request, [this, then = std::move(then)](const store_result& x) {
      if (x.error == store_error::none)
        return then(x);
      auto error = error_of(x.error);
      // etcd's services for locks lose the code on the way.
      if (x.error == store_error::lease_not_found)
        error.code = grpc_code::unknown;
      fail(error);
    });
  }

  void reply_header(version_t revision) {
    pb::HeaderResponse response;
    fill(*response.mutable_header(), revision);
    reply(response);
  }

  std::unique_ptr<watch> watch_after(version_t revision, watch_topic topic,
                                     watch_sink& sink) {
    topic.encode = encode_record;
    auto result = watches_of(start_.channel)
                    .add(std::move(topic), revision + 1, sink,
                         start_.channel.connection());
    if (!result)
      fail({grpc_code::resource_exhausted, "etcdserver: too many requests"});
    return result;
  }

  pb::NameRequest request_;
  std::string prefix_;
  std::string end_;
};

// -- Lock and Campaign --------------------------------------------------------

/// Returns the command that deletes a contender's key, unless it may be a holder's. Other
/// calls with the same lease have the same key, and this may be applied at any time.
/// @param own The key as the contender has written it.
raft::bytes command_to_leave(std::string_view prefix, const key_record& own,
                             const server_facts& facts) {
  transaction_part remove = delete_keys{.keys = {own.key}};
  // The oldest key has won for any other call that has written it.
  transaction if_only_ours{
    {{{own.key}, key_field::writes, relation_t::equal, 1}}, {remove}};
  auto end = end_of_prefix(prefix);
  key_comparison is_oldest{{prefix, end},
                           key_field::created,
                           relation_t::greater,
                           number_of(own.created) - 1};
  return encode_request(
    transaction{{{{own.key},
                  key_field::modified,
                  relation_t::equal,
                  number_of(own.modified)}},
                {transaction{{is_oldest}, {if_only_ours}, {remove}}}},
    {.is_trusted = facts.changes && facts.changes->needs_users()});
}

/// The contender's key in the result of `contender::join`.
const key_record& own_key_in(const store_result& x) {
  return x.transaction.parts[1].records.front();
}

class contender final : public name_rpc, private watch_sink {
public:
  enum class goal_t : uint8_t { lock, leadership };

  contender(rpc_start start, goal_t goal)
    : name_rpc(std::move(start)),
      goal_(goal) {
    // nop
  }

  /// An abandoned key would block the other contenders until its lease ends.
  ~contender() override {
    if (!leave_.empty())
      start_.channel.ask(raft::request_kind::command, std::move(leave_), {},
                         [](const raft::outcome&) {});
  }

private:
  void on_request(std::string_view bytes) override {
    if (!take_name(bytes))
      return;
    if (!may({prefix_, end_}, true))
      return fail(error_of(store_error::denied));
    // The call then also ends with the member or the token.
    await_changes();
    if (request_.lease() != 0)
      return join();
    run(grant_lease{.seconds = default_lease_seconds}, [this](auto& x) {
      request_.set_lease(x.leases.front().id);
      join();
    });
  }

  void join() {
    key_ = fmt::format("{}{:x}", prefix_, request_.lease());
    put_key put{.key = key_, .lease = request_.lease()};
    if (goal_ == goal_t::leadership)
      put.value = request_.value();
    read_keys own{.keys = {key_}, .keys_only = true};
    // Without the result, nothing tells our key from that of a retry.
    start_.channel.undo_next(
      [prefix = prefix_, &facts = start_.facts](const raft::outcome& x) {
        auto result = decode_result(x.answer);
        auto has_joined = x.code == raft::errc::none && result
                          && result->error == store_error::none;
        return has_joined ? command_to_leave(prefix, own_key_in(*result), facts)
                          : raft::bytes{};
      });
    run(transaction{.success = {put, own, oldest_key()}},
        [this](const store_result& x) {
          // No limit counts the value while the contender waits.
          std::string{}.swap(*request_.mutable_value());
          auto& parts = x.transaction.parts;
          leave_ = command_to_leave(prefix_, own_key_in(x), start_.facts);
          created_ = number_of(own_key_in(x).created);
          if (number_of(parts[2].records.front().created) == created_)
            win(x.revision);
          else
            look_ahead();
        });
  }

  /// Each contender waits for the one before it, so a release wakes only one.
  void look_ahead() {
    own_key_.reset();
    key_ahead_.reset();
    auto ahead = oldest_key();
    ahead.descending = true;
    ahead.keys_only = true;
    ahead.max_created.value = static_cast<uint64_t>(created_ - 1);
    run(transaction{{is_created(key_, relation_t::equal, created_)}, {ahead}},
        [this](const store_result& x) {
          if (!x.transaction.succeeded)
            return fail(
              {grpc_code::unknown, goal_ == goal_t::lock
                                     ? "mutex: session is expired"
                                     : "election: session is expired"});
          auto& others = x.transaction.parts.front().records;
          if (others.empty())
            return win(x.revision);
          own_key_ = watch_delete(key_, x.revision);
          if (own_key_)
            key_ahead_ = watch_delete(others.front().key, x.revision);
        });
  }

  std::unique_ptr<watch> watch_delete(std::string_view key, version_t seen) {
    return watch_after(seen, {.key = std::string{key}, .wants_puts = false},
                       *this);
  }

  void win(version_t revision) {
    leave_.clear();
    if (goal_ == goal_t::lock) {
      pb::LockResponse response;
      fill(*response.mutable_header(), revision);
      response.set_key(key_);
      return reply(response);
    }
    pb::CampaignResponse response;
    fill(*response.mutable_header(), revision);
    auto& leader = *response.mutable_leader();
    leader.set_name(request_.name());
    leader.set_key(key_);
    leader.set_rev(created_);
    leader.set_lease(request_.lease());
    reply(response);
  }

  bool has_room() const override {
    return true;
  }

  void on_events(event_batch) override {
    look_ahead();
  }

  void on_compacted(version_t) override {
    look_ahead();
  }

  goal_t goal_;
  std::string key_;
  /// Zero until `join` has its result.
  int64_t created_ = 0;
  /// Set while it waits.
  raft::bytes leave_;
  std::unique_ptr<watch> own_key_;
  std::unique_ptr<watch> key_ahead_;
};

// -- Unlock, Proclaim and Resign ----------------------------------------------

class unlock_rpc final : public name_rpc {
public:
  using name_rpc::name_rpc;

private:
  void on_request(std::string_view bytes) override {
    pb::UnlockRequest x;
    if (parse(bytes, x))
      run(transaction{.success = {delete_keys{.keys = {x.key()}}}},
          [this](auto& result) { reply_header(result.revision); });
  }
};

class leader_act final : public name_rpc {
public:
  enum class act_t : uint8_t { proclaim, resign };

  leader_act(rpc_start start, act_t act)
    : name_rpc(std::move(start)),
      act_(act) {
    // nop
  }

private:
  void on_request(std::string_view bytes) override {
    pb::ProclaimRequest x;
    if (!parse(bytes, x))
      return;
    if (!x.has_leader())
      return fail({grpc_code::unknown, R"("leader" field must be provided)"});
    auto& leader = x.leader();
    transaction_part part = delete_keys{.keys = {leader.key()}};
    if (act_ == act_t::proclaim)
      part = put_key{.key = leader.key(),
                     .value = x.value(),
                     .lease = leader.lease(),
                     .keeps_lease = leader.lease() == 0};
    run(transaction{{is_created(leader.key(), relation_t::equal, leader.rev()),
                     is_created(leader.key(), relation_t::greater, 0)},
                    {part}},
        [this](const store_result& result) {
          if (act_ == act_t::proclaim && !result.transaction.succeeded)
            return fail({grpc_code::unknown, "election: not leader"});
          reply_header(result.revision);
        });
  }

  act_t act_;
};

// -- Leader and Observe -------------------------------------------------------

/// Tells who leads: once, or as a stream each leader and each of its values.
class leader_view final : public name_rpc, private watch_sink {
public:
  using name_rpc::name_rpc;

  void on_room() override {
    if (watch_)
      watch_->resume();
  }

private:
  void on_request(std::string_view bytes) override {
    if (!take_name(bytes))
      return;
    read_leader({});
  }

  /// @param revision Zero: the newest.
  void read_leader(version_t revision) {
    watch_.reset();
    auto read = oldest_key();
    read.revision = revision;
    ask(transaction{.success = {read}}, [this, revision](auto& x) {
      if (x.error == store_error::compacted)
        return read_leader({});
      if (x.error != store_error::none)
        return fail(error_of(x.error));
      found(x.transaction.parts.front().records,
            revision ? revision : x.revision);
    });
  }

  void found(const std::vector<key_record>& leaders, version_t revision) {
    has_leader_ = !leaders.empty();
    if (has_leader_) {
      pb::LeaderResponse response;
      fill_record(*response.mutable_kv(), leaders.front());
      show(response, revision);
    } else if (!start_.is_stream) {
      fail({grpc_code::unknown, "election: no leader"});
    }
    if (!start_.is_stream)
      return;
    start_.channel.announce_events();
    await_changes();
    watch_topic topic{.key = prefix_, .end = end_};
    if (has_leader_)
      topic = {.key = std::string{leaders.front().key}};
    watch_ = watch_after(revision, std::move(topic), *this);
  }

  void show(pb::LeaderResponse& x, version_t revision) {
    fill(*x.mutable_header(), revision);
    // After a compaction, the leader may be the same.
    if (std::exchange(shown_, x.kv().mod_revision()) != x.kv().mod_revision())
      reply(x);
  }

  bool has_room() const override {
    return start_.channel.has_room();
  }

  void on_events(event_batch events) override {
    if (!may({prefix_, end_}, false))
      return fail(error_of(store_error::denied));
    for (auto& x : events) {
      pb::LeaderResponse response;
      response.mutable_kv()->ParseFromArray(x.bytes.data(),
                                            static_cast<int>(x.bytes.size()));
      if (!has_leader_ || response.kv().version() == 0)
        return read_leader(x.revision);
      show(response, x.revision);
    }
  }

  void on_compacted(version_t) override {
    read_leader({});
  }

  bool has_leader_ = false;
  int64_t shown_ = 0;
  std::unique_ptr<watch> watch_;
};

} // namespace

std::unique_ptr<call> open_lock(rpc_start start) {
  return std::make_unique<contender>(std::move(start), contender::goal_t::lock);
}

std::unique_ptr<call> open_unlock(rpc_start start) {
  return std::make_unique<unlock_rpc>(std::move(start));
}

std::unique_ptr<call> open_campaign(rpc_start start) {
  return std::make_unique<contender>(std::move(start),
                                     contender::goal_t::leadership);
}

std::unique_ptr<call> open_proclaim(rpc_start start) {
  return std::make_unique<leader_act>(std::move(start),
                                      leader_act::act_t::proclaim);
}

std::unique_ptr<call> open_leader(rpc_start start) {
  return std::make_unique<leader_view>(std::move(start));
}

std::unique_ptr<call> open_observe(rpc_start start) {
  return std::make_unique<leader_view>(std::move(start));
}

std::unique_ptr<call> open_resign(rpc_start start) {
  return std::make_unique<leader_act>(std::move(start),
                                      leader_act::act_t::resign);
}

} // namespace kvnode::etcd
