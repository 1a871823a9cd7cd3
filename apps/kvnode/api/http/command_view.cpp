#include "kvnode/api/http/command_view.hpp"

#include "kvnode/store/comparison_rule.hpp"

#include <variant>

namespace kvnode {

namespace {

void set_condition(json& to, const condition& from) {
  switch (from.kind) {
    case condition::kind_t::always:
      break;
    case condition::kind_t::absent:
      to["if_none_match"] = "*";
      break;
    case condition::kind_t::present:
      to["if_match"] = "*";
      break;
    case condition::kind_t::version:
      to["if_match"] = raft::to_string(from.version);
      break;
  }
}

json write_view(const command& cmd, size_t max_value) {
  json result;
  result["op"] = cmd.op == command::op_t::put ? "put" : "delete";
  set_text(result, "key", cmd.key);
  if (cmd.op == command::op_t::put) {
    if (cmd.value.size() <= max_value)
      set_text(result, "value", raft::as_text(cmd.value));
    else
      result["value_size"] = cmd.value.size();
  }
  set_condition(result, cmd.only);
  return result;
}

/// Shows a single write as such, and others by the first key that they may write.
json transaction_view(const transaction& from, size_t max_value) {
  if (from.comparisons.empty() && from.success.size() == 1) {
    auto* put = std::get_if<put_key>(&from.success.front());
    if (put != nullptr && !put->keeps_value)
      return write_view({.key = put->key, .value = raft::as_bytes(put->value)},
                        max_value);
    auto* del = std::get_if<delete_keys>(&from.success.front());
    if (del != nullptr && del->keys.end.empty())
      return write_view({.op = command::op_t::del, .key = del->keys.key}, 0);
  }
  json result{{"op", "txn"}};
  for_each_range(from, [&](key_range keys, bool writes) {
    if (writes && result.size() == 1)
      set_text(result, "key", keys.key.substr(0, max_key_size));
  });
  return result;
}

json announcement_view(const member_record& from) {
  json result{{"op", "announce"}, {"member", from.id.value}};
  if (from.limits.by_memory != 0)
    result["key_memory_limit"] = from.limits.by_memory;
  return result;
}

json request_view(const store_request& from, size_t max_value) {
  if (auto* x = std::get_if<transaction>(&from))
    return transaction_view(*x, max_value);
  if (auto* x = std::get_if<grant_lease>(&from))
    return {{"op", "grant"}, {"ttl", x->seconds}};
  if (auto* x = std::get_if<renew_lease>(&from))
    return {{"op", "renew"}, {"lease", std::to_string(x->id)}};
  if (auto* x = std::get_if<revoke_lease>(&from))
    return {{"op", "revoke"}, {"lease", std::to_string(x->id)}};
  if (auto* x = std::get_if<expire_lease>(&from))
    return {{"op", "expire"}, {"lease", std::to_string(x->id)}};
  if (auto* x = std::get_if<compact_history>(&from))
    return {{"op", "compact"}, {"revision", x->revision.value}};
  if (auto* x = std::get_if<member_record>(&from))
    return announcement_view(*x);
  if (auto* x = std::get_if<user_change>(&from))
    return {{"op", x->is_about_session() ? "login" : "users"}};
  if (std::holds_alternative<compare_states>(from))
    return {{"op", "compare"}};
  if (auto* x = std::get_if<report_hash>(&from))
    return {{"op", "report"}, {"member", x->member.value}};
  if (auto* x = std::get_if<comparison_verdict>(&from))
    return {{"op", "verdict"}, {"result", to_string(conclusion_of(*x))}};
  if (auto* x = std::get_if<value_repair>(&from))
    return {{"op", "repair"}, {"revision", x->revision.value}};
  return {{"op", "unknown"}};
}

} // namespace

json command_view(raft::bytes_view payload, size_t max_value) {
  auto any = decode_any_command(payload);
  if (!any)
    return json{{"op", "unknown"}, {"size", payload.size()}};
  if (auto* cmd = std::get_if<command>(&*any))
    return write_view(*cmd, max_value);
  return request_view(std::get<store_request>(*any), max_value);
}

} // namespace kvnode
