#include "caf/raft/server/snapshot_export.hpp"

#include "caf/raft/core/ledger/versions.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/handle/awaited_reply.hpp"

namespace caf::raft {

namespace {

using in_actor::task;

/// Returns an outcome only if it is a success.
task<result_of<outcome>> success_of([[maybe_unused]] scheduled_actor* self,
                                    awaited_reply<outcome> reply) {
  auto result = co_await reply.get();
  if (result && result->code != errc::none)
    co_return failure{result->code, result->text};
  co_return result;
}

/// One request at a server. Its client gets the answer when this object is destroyed, and
/// so also if the server ends first.
class snapshot_export {
public:
  snapshot_export(scheduled_actor* server, server_setup_ptr env,
                  const submit& msg)
    : self(server),
      env_(std::move(env)),
      client_(msg.reply_to),
      deadline_(
        deadline_of(now(self), msg.time_left, env_->cfg.request_timeout)),
      answer_{msg.id, errc::no_leader} {
    // nop
  }

  ~snapshot_export() {
    post_from_outside(client_, std::move(answer_));
  }

  task<> serve(snapshot_request wanted) {
    result_of<snapshot_part> part = snapshot_part{wanted.of};
    if (!wanted.of)
      part = co_await choose(wanted.at_least);
    if (part && part->of && wanted.number < chunks_for(part->of->size)) {
      snapshot_head_ptr head
        = std::make_shared<snapshot_head>(part->of->head());
      auto found = co_await read(head, wanted.number);
      if (found && found->chunk)
        part->chunk = **found->chunk;
      else
        part = found ? found->chunk.error() : found.error();
      if (!part && part.error().cause == failure_cause::damage)
        post_self(self, damage_found{part.error()});
    }
    answer_.code = part ? errc::none : part.error().code;
    if (part)
      answer_.answer = to_fields(*part);
    else
      answer_.text = part.error().text;
  }

  scheduled_actor* self;

private:
  /// Takes a snapshot unless the newest one will do.
  task<result_of<snapshot_part>> choose(std::optional<index_t> at_least) {
    if (!at_least) {
      auto reached = co_await pass_barrier(self, member_, time_left());
      if (!reached)
        co_return reached.error();
      at_least = *reached;
    }
    auto state = co_await fetch_status(self, member_);
    if (!state)
      co_return state.error();
    auto& version = state->machine_version;
    snapshot_part result;
    if (*at_least && !version.problem.empty())
      co_return failure{errc::rejected, version.problem};
    if (*at_least && state->waiting_for == core::cannot_begin_text)
      co_return failure{errc::rejected, state->waiting_for};
    if (*at_least)
      result.at_least = std::max(*at_least, version.since);
    snapshot_head_ptr x;
    auto stored = state->snapshot_index;
    if (env_->checkpoints_from != 0) {
      auto whole = co_await read(x, 0);
      stored = whole && whole->head ? whole->head->last.index : index_t{};
    }
    if (stored < result.at_least) {
      awaited_reply<outcome> reply{self};
      post(self, member_,
           request_snapshot{.time_left = time_left(),
                            .reply_to = reply.address(),
                            .is_whole = true});
      auto taken = co_await success_of(self, reply);
      if (!taken && taken.error().code != errc::outcome_unknown)
        co_return taken.error();
    }
    auto newest = co_await read(x, 0);
    if (!newest)
      co_return newest.error();
    x = newest->head;
    if (x && x->last.index >= result.at_least)
      result.of = {x->last,        x->size,
                   x->checksum,    x->time,
                   x->ledger_size, std::max(version.running, version.oldest),
                   env_->types};
    auto later = co_await fetch_status(self, member_);
    if (!later)
      co_return later.error();
    // The group may have switched while it took the snapshot.
    auto& newer = later->machine_version;
    if (result.of && result.of->last.index >= newer.since)
      result.of->version = std::max(result.of->version, newer.running);
    result.has_exchanged = later->symptoms.outbox.has_exchanged;
    result.is_under_way = later->symptoms.snapshot_bytes.has_value();
    // A snapshot from the leader is stored before it is loaded.
    if (*at_least && result.of && later->applied_index < result.of->last.index)
      result.of.reset();
    co_return result;
  }

  detail::response_of<chunk_read, chunk_read>
  read(const snapshot_head_ptr& head, uint64_t number) const {
    awaited_reply<chunk_read> reply{self};
    post(self, env_->snapshotter,
         read_chunk{env_->group, head, number, reply.address(), env_->me.id});
    return reply.get();
  }

  timespan time_left() const {
    return std::max(deadline_ - now(self), timespan{1});
  }

  group_actor member_ = actor_cast<group_actor>(self);
  server_setup_ptr env_;
  client_actor client_;
  time_point deadline_;
  outcome answer_;
};

task<> run_export(scheduled_actor* self, server_setup_ptr env, submit msg,
                  snapshot_request wanted) {
  snapshot_export request{self, std::move(env), msg};
  co_await request.serve(std::move(wanted));
}

} // namespace

bool export_snapshot(scheduled_actor* server, const server_setup_ptr& env,
                     const submit& msg) {
  feed_request request;
  if (!from_fields(msg.payload, request) || !request.snapshot)
    return false;
  run_export(server, env, msg, *request.snapshot);
  return true;
}

task<result_of<snapshot_part>> fetch_snapshot_part(scheduled_actor* self,
                                                   group_actor from,
                                                   snapshot_request wanted) {
  awaited_reply<outcome> reply{self};
  feed_request request{.from = {}, .snapshot = std::move(wanted)};
  post(self, from,
       submit{{}, request_kind::feed, to_fields(request), {}, reply.address()});
  auto answer = co_await success_of(self, reply);
  if (!answer)
    co_return answer.error();
  snapshot_part result;
  if (!from_fields(answer->answer, result))
    co_return failure{errc::invalid_argument, "the answer cannot be decoded"};
  co_return result;
}

task<result_of<index_t>> pass_barrier(scheduled_actor* self, group_actor member,
                                      timespan time_left) {
  awaited_reply<outcome> reply{self};
  post(self, member,
       submit{{}, request_kind::barrier, {}, time_left, reply.address()});
  auto answer = co_await success_of(self, reply);
  if (!answer)
    co_return answer.error();
  co_return answer->entry.index;
}

task<result_of<outcome>>
commit_operation(scheduled_actor* self, group_actor member,
                 operation::type what, bytes items, int max_attempts) {
  for (auto attempt = 1;; ++attempt) {
    awaited_reply<outcome> reply{self};
    post(self, member,
         submit{.kind = request_kind::operation,
                .payload = encode_operation({what, items}),
                .reply_to = reply.address()});
    auto result = co_await success_of(self, reply);
    if (result || attempt == max_attempts)
      co_return result;
  }
}

task<result_of<status>> fetch_status(scheduled_actor* self,
                                     group_actor member) {
  awaited_reply<status_report> reply{self};
  post(self, member, get_status{{}, reply.address()});
  auto answer = co_await reply.get();
  if (!answer)
    co_return answer.error();
  co_return std::move(answer->value);
}

} // namespace caf::raft
