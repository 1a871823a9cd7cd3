#include "kvnode/api/http/backup_route.hpp"

#include "kvnode/api/http/key_fields.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/failures.hpp>

#include <chrono>
#include <optional>
#include <utility>

namespace kvnode {

namespace {

/// How long a call waits if the backup has no new bytes.
constexpr auto backup_pause = std::chrono::milliseconds(1);

class http_backup final : public backup_call {
public:
  /// @param of_key The read of the key that comes first, if any.
  http_backup(call_channel& channel, const server_facts& facts,
              std::optional<token_entry> token, const raft::read_as::mode& mode,
              std::optional<key_read> of_key)
    : backup_call(channel, facts, std::move(token)),
      mode_(mode),
      of_key_(std::move(of_key)) {
    // nop
  }

  void on_message(std::string_view) override {
    if (!of_key_)
      return begin(mode_);
    ask_store(channel_, of_key_->request, [this](const store_reply& x) {
      if (is_missing(x))
        begin(mode_);
      else
        channel_.answer(of_key_->make_answer(x));
    });
  }

private:
  void send(std::string_view bytes) override {
    has_begun_ = true;
    channel_.send(bytes);
  }

  void fail(const raft::failure& reason) override {
    if (has_begun_)
      return channel_.break_off();
    channel_.answer(
      failure_answer(reason.code, request_effect::reads, reason.text));
  }

  raft::read_as::mode mode_;
  std::optional<key_read> of_key_;
  bool has_begun_ = false;
};

/// @param of_key Reads a key that, if it exists, is sent instead.
plan backup_plan(const kv_request& x, const std::optional<key_read>& of_key) {
  if (x.facts.backups == nullptr)
    return error_answer(404, "not_found", "this member makes no backups");
  auto mode = parse_consistency(x.query);
  if (!mode)
    return bad_request(mode.error().text);
  plan result;
  result.open = [&facts = x.facts,
                 token = x.token != nullptr ? std::optional{*x.token}
                                            : std::nullopt,
                 mode = *mode, of_key](call_channel& to) {
    return std::make_unique<http_backup>(to, facts, token, mode, of_key);
  };
  result.may_be_large = true;
  return result;
}

plan get_backup(const kv_request& x) {
  return backup_plan(x, std::nullopt);
}

} // namespace

backup_call::~backup_call() {
  if (stream_)
    stream_->close();
}

void backup_call::begin(const raft::read_as::mode& mode) {
  channel_.audit(audit_action("take a backup", token_ ? token_->name : ""));
  stream_ = facts_.backups->open(mode);
  if (!stream_)
    return fail({raft::errc::overloaded,
                 "this member is sending too many other backups, "
                 "or cannot start a thread"});
  channel_.set_alarm(backup_pause);
}

void backup_call::on_room() {
  on_alarm();
}

void backup_call::on_alarm() {
  if (!channel_.has_room())
    return;
  auto next = stream_->take();
  const auto* token = token_ ? &*token_ : nullptr;
  if (!keeps_role(token, facts_.changes.get())
      || is_withdrawn(token, facts_.tokens.get()))
    return fail(
      {raft::errc::rejected, "the client has lost its right to backups"});
  if (next.end && next.end->code != raft::errc::none)
    return fail(*next.end);
  if (!next.bytes.empty())
    send(next.bytes);
  if (!next.end)
    return channel_.set_alarm(backup_pause);
  on_complete();
  channel_.finish(grpc_code::ok, {});
}

void backup_call::on_stop() {
  fail({raft::errc::no_leader, "this member is shutting down"});
}

plan key_or_backup(const kv_request& x) {
  auto has_backups = x.facts.backups != nullptr;
  if (has_backups && is_on(x.query, "file"))
    return x.is_for_all_keys() ? get_backup(x) : refuse_keys(x.prefix());
  auto as_key = x;
  as_key.rest = "backup";
  auto of_key = has_backups && x.is_for_all_keys() ? plain_read(as_key)
                                                   : std::nullopt;
  return of_key ? backup_plan(x, of_key) : read(as_key);
}

kv_routes backup_routes() {
  using namespace routing;
  static constexpr kv_route rows[] = {
    {"/backup", getting, readers, get_backup, false},
  };
  return rows;
}

} // namespace kvnode
