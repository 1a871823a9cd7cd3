#include "kvnode/requests/backup_route.hpp"

#include "kvnode/requests/answers.hpp"
#include "kvnode/requests/audit.hpp"
#include "kvnode/requests/request_fields.hpp"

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
  http_backup(call_channel& channel, backup_service& service, std::string token,
              const raft::read_as::mode& mode, std::optional<plan> of_key)
    : backup_call(channel, service, std::move(token)),
      mode_(mode),
      of_key_(std::move(of_key)) {
    // nop
  }

  void on_message(std::string_view) override {
    if (!of_key_)
      return begin(mode_);
    auto& step = std::get<ask_key>(of_key_->first);
    auto go_on = [this, then = of_key_->then](const raft::outcome& x) {
      auto found = decode_answer(x.answer);
      if (x.code == raft::errc::none && found
          && found->kind == answer::kind_t::not_found)
        return begin(mode_);
      channel_.answer(make_answer(then, x));
    };
    channel_.ask(step.kind, encode(query{.key = step.key}), step.mode, go_on);
  }

private:
  void send(std::string_view bytes) override {
    has_begun_ = true;
    channel_.send(bytes);
  }

  void fail(const raft::failure& reason) override {
    if (has_begun_)
      return channel_.break_off();
    reply_plan plan;
    plan.kind = answer_kind::read;
    channel_.answer(make_answer(
      plan, raft::outcome{.id = {}, .code = reason.code, .text = reason.text}));
  }

  raft::read_as::mode mode_;
  std::optional<plan> of_key_;
  bool has_begun_ = false;
};

std::string token_name(const routed_request& x) {
  auto tokens = x.access.tokens ? x.access.tokens->current() : nullptr;
  auto client = check_token(x.request, token_role::read, tokens.get());
  return client.token != nullptr ? client.token->name : "";
}

/// @param of_key Reads a key that, if it exists, is sent instead.
plan backup_plan(const routed_request& x, const std::optional<plan>& of_key) {
  auto* service = x.options->backups;
  if (service == nullptr)
    return error_answer(404, "not_found", "this member makes no backups");
  auto mode = parse_consistency(x.query);
  if (!mode)
    return bad_request(mode.error().text);
  auto open = [service, token = token_name(x), mode = *mode,
               of_key](call_channel& to) {
    return std::make_unique<http_backup>(to, *service, token, mode, of_key);
  };
  // Without `has_checked_keys`, so a token with a prefix is refused.
  return {open_call{.open = std::move(open), .may_write = false},
          answer_kind::read};
}

plan get_backup(const routed_request& x) {
  return backup_plan(x, std::nullopt);
}

} // namespace

backup_call::~backup_call() {
  if (stream_)
    stream_->close();
}

void backup_call::begin(const raft::read_as::mode& mode) {
  channel_.audit(audit_action("take a backup", token_));
  stream_ = service_.open(mode);
  if (!stream_)
    return fail({raft::errc::overloaded,
                 "this member is sending too many other backups"});
  channel_.set_alarm(backup_pause);
}

void backup_call::on_room() {
  on_alarm();
}

void backup_call::on_alarm() {
  if (!channel_.has_room())
    return;
  auto next = stream_->take();
  if (next.end && next.end->code != raft::errc::none)
    return fail(*next.end);
  if (!next.bytes.empty())
    send(next.bytes);
  if (next.end)
    channel_.finish(grpc_code::ok, {});
  else
    channel_.set_alarm(backup_pause);
}

void backup_call::on_stop() {
  fail({raft::errc::no_leader, "this member is shutting down"});
}

plan key_or_backup(const routed_request& x) {
  auto has_backups = x.options->backups != nullptr;
  if (has_backups && x.query.find("file"))
    return get_backup(x);
  auto of_key = read({x.request, "backup", x.query, x.access});
  if (!has_backups || !x.access.prefix.empty()
      || !std::holds_alternative<ask_key>(of_key.first))
    return of_key;
  return backup_plan(x, of_key);
}

route_rows backup_routes() {
  using namespace routing;
  static constexpr route_row rows[] = {
    {"/backup", getting, readers, get_backup},
  };
  return rows;
}

} // namespace kvnode
