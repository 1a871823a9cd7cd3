#include "kvnode/service/store_service.hpp"

#include "kvnode/store/short_forms.hpp"

#include <caf/raft/assert.hpp>
#include <caf/raft/http/http_counters.hpp>

#include <algorithm>
#include <vector>

namespace kvnode {

namespace {

static_assert(answer_budget::large == large_answer_bytes);

/// Reads of longer keys go to the group, which counts their memory while they wait.
constexpr size_t max_looked_up_key = 256;

/// The largest buffer that is kept for the next value.
constexpr size_t max_kept_value = 64 << 10;

bool has_memory(server_view x) {
  return x.statistics.unread_bytes <= x.cfg.max_held_bytes;
}

} // namespace

void add_store_service(http_settings& to, const service_settings& cfg) {
  to.large_reads_wait = cfg.answers != nullptr;
  to.make_part = [cfg](worker_part::host& owner) {
    return std::make_unique<store_service>(cfg, owner);
  };
}

store_service::store_service(service_settings cfg, worker_part::host& owner)
  : cfg_(std::move(cfg)),
    owner_(owner),
    waiting_reads_(cfg_.answers, [&owner](raft::request_id id) {
      return owner.may_wait(id);
    }) {
  auto server = owner.server();
  // Events count as unread answers.
  cfg_.watches.revision_bytes = 2 * server.cfg.max_held_bytes;
  cfg_.watches.has_memory = [server] { return has_memory(server); };
  if (cfg_.changes)
    watches_.emplace(
      cfg_.changes, [&owner] { owner.wake(); }, cfg_.watches);
  if (cfg_.answers)
    cfg_.answers->count_unread(
      [&all = server.statistics] { return all.unread_bytes.load(); });
  found_.result.transaction = {.succeeded = true, .parts = {part_result{}}};
}

store_service::~store_service() {
  if (cfg_.answers)
    cfg_.answers->count_unread(nullptr);
}

watch_hub& store_service::watches() {
  CAF_RAFT_ASSERT(watches_.has_value());
  return *watches_;
}

// -- keys ---------------------------------------------------------------------

bool store_service::can_look_up(const admitted_request& x) {
  using enum raft::read_as::kind;
  return !x.key.empty() && cfg_.look_up
         && (x.mode.kind == linearizable || x.mode.kind == lease)
         && x.key.size() <= max_looked_up_key;
}

const store_reply* store_service::look_up(std::string_view key,
                                          const raft::outcome& barrier) {
  auto& part = found_.result.transaction.parts.front();
  part.records.clear();
  found_.code = barrier.code;
  found_.text = barrier.text;
  found_.stamp = barrier.stamp;
  if (barrier.code != raft::errc::none)
    return &found_;
  if (value_.capacity() > max_kept_value)
    value_ = raft::bytes{};
  auto [record, revision, needs_store] = cfg_.look_up(key, value_);
  if (needs_store || (cfg_.changes && cfg_.changes->needs_users()))
    return nullptr;
  if (record.modified) {
    if (value_.size() >= answer_budget::large && cfg_.answers
        && !cfg_.answers->has_room(now_))
      return nullptr;
    part.records.push_back(record);
  }
  part.count = part.records.size();
  found_.result.revision = revision;
  // The key may have been written or deleted since the barrier.
  found_.stamp.index = std::max(found_.stamp.index,
                                record.modified ? record.modified : revision);
  return &found_;
}

// -- turns --------------------------------------------------------------------

void store_service::sent(const raft::batched_request& x, raft::time_point now) {
  waiting_reads_.sent(x, now);
  // The commands of version 1 have small results.
  if (x.kind == raft::request_kind::command && cfg_.answers
      && version_of_command(x.payload) > 1)
    commands_.emplace(x.id, cfg_.answers->begin_command(x.payload));
}

void store_service::receive(raft::outcome&& x) {
  if (waiting_reads_.hold(x))
    return;
  if (auto command = commands_.extract(x.id))
    cfg_.answers->end_command(command.mapped());
  auto size = x.answer.size();
  if (size < answer_budget::large)
    return owner_.deliver(x);
  large_answer_ = std::make_shared<raft::outcome>(std::move(x));
  owner_.deliver(*large_answer_);
  large_answer_ = nullptr;
  if (cfg_.answers)
    cfg_.answers->give_back(size);
}

raft::time_point store_service::turn(raft::time_point now) {
  now_ = now;
  std::vector<raft::batched_request> again;
  for (auto& x : waiting_reads_.turn(now, again))
    owner_.deliver(x);
  for (auto& x : again)
    owner_.repeat(std::move(x));
  return std::min(waiting_reads_.next_turn(now),
                  watches_ ? watches_->turn(now) : raft::time_point::max());
}

// -- requests and replies -----------------------------------------------------

raft::bytes take_payload(admitted_request& x) {
  if (x.key.empty())
    return std::move(x.payload);
  if (x.form == admitted_request::form_t::full)
    return encode_request(transaction{.success = {read_keys{.keys = {x.key}}}});
  return short_read(x.key);
}

store_reply reply_of(const raft::outcome& x, admitted_request::form_t form) {
  if (x.code != raft::errc::none)
    return {x.code, x.text};
  auto result = form == admitted_request::form_t::full
                  ? decode_result(x.answer)
                  : decode_brief_result(x.answer);
  if (!result)
    return {raft::errc::storage_failed,
            "the answer of the store cannot be read"};
  return {
    .stamp = x.stamp, .entry = x.entry.index, .result = std::move(*result)};
}

} // namespace kvnode
