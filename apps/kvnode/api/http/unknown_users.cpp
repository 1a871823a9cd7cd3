#include "kvnode/api/http/unknown_users.hpp"

#include "kvnode/api/http/command_view.hpp"
#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/api/http/store_plan.hpp"

#include <caf/raft/http/failures.hpp>

#include <fmt/format.h>

#include <utility>

namespace kvnode {

namespace {

http_answer refusal_while_unknown(raft::errc code, std::string_view reason) {
  return failure_answer(
    code, request_effect::reads,
    fmt::format(
      "{}. Until this member has caught up with a leader, it does not know "
      "whether users are enabled, and serves only clients with a token of "
      "--tokens. For these, consistency=at-least:1 reads its last snapshot, if "
      "it has one; that may be older than earlier answers. If "
      "the majority is lost for good, stop this member: kvnode export writes "
      "all its keys, and kvnode recover makes a new cluster of them",
      reason.empty() ? "no leader has answered" : reason));
}

/// Follows a plan after a barrier. The plan has taken what it needs of the body.
class postponed_call final : public call {
public:
  postponed_call(call_channel& channel, const server_facts& facts,
                 std::optional<token_entry> token, plan todo)
    : channel_(channel),
      facts_(facts),
      token_(std::move(token)),
      todo_(std::move(todo)) {
    // nop
  }

  void on_message(std::string_view) override {
    channel_.ask(raft::request_kind::barrier, {}, {},
                 [this](const raft::outcome& x) { go_on(x); });
  }

  void on_room() override {
    if (real_)
      real_->on_room();
  }

  void on_alarm() override {
    if (real_)
      real_->on_alarm();
  }

  void on_stop() override {
    is_stopping_ = true;
    if (real_)
      real_->on_stop();
  }

private:
  void go_on(const raft::outcome& barrier) {
    if (barrier.code != raft::errc::none)
      return channel_.answer(
        facts_.knows_users()
          ? failure_answer(barrier.code, request_effect::reads, barrier.text)
          : refusal_while_unknown(barrier.code, barrier.text));
    facts_.has_passed_barrier = true;
    const auto* token = token_ ? &*token_ : nullptr;
    if ((!keeps_role(token, facts_.changes.get()) || !facts_.use_session(token))
        && !facts_.is_needless(token))
      return channel_.answer(store_refusal(token_ ? store_error::session_ended
                                                  : store_error::user_needed));
    if (todo_.answer)
      return channel_.answer(*todo_.answer);
    real_ = todo_.open(channel_);
    if (real_ && is_stopping_)
      real_->on_stop();
    else if (real_)
      real_->on_message({});
  }

  call_channel& channel_;
  const server_facts& facts_;
  std::optional<token_entry> token_;
  plan todo_;
  std::unique_ptr<call> real_;
  bool is_stopping_ = false;
};

bool is_refusal(const plan& x) {
  return x.answer && x.answer->status >= 400;
}

} // namespace

plan with_fresh_users(plan todo, const kv_request& x) {
  if (is_refusal(todo))
    return todo;
  auto result = todo;
  result.answer.reset();
  result.open = [&facts = x.facts, todo = std::move(todo),
                 token = x.token != nullptr ? std::optional{*x.token}
                                            : std::nullopt](call_channel& to) {
    return std::make_unique<postponed_call>(to, facts, token, todo);
  };
  return result;
}

plan when_users_are_known(plan todo, const kv_request& x) {
  if (x.facts.can_judge(x.token) || is_refusal(todo)) [[likely]]
    return todo;
  // Its client counts on an answer without a leader.
  if (auto mode = parse_consistency(x.query);
      mode && mode->kind == raft::read_as::kind::local && !x.facts.has_leader)
    return refusal_while_unknown(raft::errc::no_leader, "there is no leader");
  return with_fresh_users(std::move(todo), x);
}

raft::admin::command_viewer
careful_viewer(const std::shared_ptr<const server_facts>& facts) {
  return [facts](raft::bytes_view payload, size_t max_value) {
    auto is_of_users = [payload] {
      auto by = sender_of(payload, raft::request_kind::command);
      return by.is_trusted || !by.user.empty();
    };
    auto is_hidden = ((!facts->tokens || facts->has_users())
                      && !facts->knows_users())
                     || (!facts->needs_token() && is_of_users());
    return is_hidden ? json{{"op", "hidden"}, {"size", payload.size()}}
                     : command_view(payload, max_value);
  };
}

} // namespace kvnode
