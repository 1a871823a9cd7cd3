#include "kvnode/etcd/shared_paths.hpp"

#include "kvnode/requests/answers.hpp"
#include "kvnode/requests/key_routes.hpp"

#include <algorithm>
#include <variant>

namespace kvnode::etcd {

namespace {

bool has_key(const raft::outcome& x) {
  if (x.code != raft::errc::none)
    return false;
  auto decoded = decode_answer(x.answer);
  return decoded
         && (decoded->kind == answer::kind_t::found
             || decoded->kind == answer::kind_t::busy);
}

class key_or_call final : public call {
public:
  key_or_call(call_channel& channel, const server_facts& facts, plan of_key,
              http_answer otherwise)
    : channel_(channel),
      facts_(facts),
      of_key_(std::move(of_key)),
      otherwise_(std::move(otherwise)) {
    // nop
  }

  void on_message(std::string_view) override {
    channel_.ask(raft::request_kind::local_query, payload(),
                 raft::read_as::local{}, [this](const raft::outcome& x) {
                   if (x.code == raft::errc::none && !has_key(x)
                       && !facts_.has_leader)
                     channel_.answer(otherwise_);
                   else
                     read_key(has_key(x));
                 });
  }

private:
  raft::bytes payload() const {
    return encode(query{.key = std::get<ask_key>(of_key_.first).key});
  }

  void read_key(bool is_known) {
    const auto& step = std::get<ask_key>(of_key_.first);
    channel_.ask(step.kind, payload(), step.mode,
                 [this, is_known](const raft::outcome& x) {
                   if (x.code == raft::errc::none ? has_key(x) : is_known)
                     channel_.answer(make_answer(of_key_.then, x));
                   else
                     channel_.answer(otherwise_);
                 });
  }

  call_channel& channel_;
  const server_facts& facts_;
  plan of_key_;
  http_answer otherwise_;
};

} // namespace

plan key_or(http_answer otherwise, const http_request& request,
            const server_facts& facts) {
  auto target = request.target.substr(1);
  auto key = target.substr(0, target.find('?'));
  auto parameters = query_string::parse(
    target.substr(std::min(key.size() + 1, target.size())));
  auto tokens = facts.tokens ? facts.tokens->current() : nullptr;
  auto allowed = check_token(request, token_role::read, tokens.get());
  if (!parameters || allowed.refusal || !key.starts_with(allowed.prefix))
    return otherwise;
  auto of_key
    = read({request, key, *parameters, {.history = facts.changes.get()}});
  if (!std::holds_alternative<ask_key>(of_key.first))
    return of_key;
  auto open = [&facts, of_key, otherwise](call_channel& channel) {
    return std::make_unique<key_or_call>(channel, facts, of_key, otherwise);
  };
  plan result{open_call{.open = open, .may_write = false}};
  result.then.has_token = tokens != nullptr;
  return result;
}

} // namespace kvnode::etcd
