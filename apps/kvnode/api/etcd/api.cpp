#include "kvnode/api/etcd/api.hpp"

#include "kvnode/api/etcd/held_call.hpp"
#include "kvnode/api/etcd/plain_methods.hpp"
#include "kvnode/api/etcd/shared_paths.hpp"
#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/api/http/route_table.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/http_counters.hpp>

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>
#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

namespace kvnode::etcd {

namespace {

using rpc_opener = std::unique_ptr<call> (*)(rpc_start);

// -- kinds of calls -----------------------------------------------------------

/// Gives its request to a function of plain_methods.hpp.
template <class Request>
class function_call final : public rpc {
public:
  function_call(rpc_start start, void (*serve)(rpc&, Request&))
    : rpc(std::move(start)),
      serve_(serve) {
    // nop
  }

private:
  void on_request(std::string_view bytes) override {
    Request request;
    if (parse(bytes, request))
      serve_(*this, request);
  }

  void (*serve_)(rpc&, Request&);
};

template <auto Serve>
std::unique_ptr<call> served_by(rpc_start start) {
  using type = decltype(function_call{start, Serve});
  return std::make_unique<type>(std::move(start), Serve);
}

template <const std::string_view& Reason>
std::unique_ptr<call> refused(rpc_start start) {
  return refuse_call(std::move(start),
                     rpc_error{grpc_code::unimplemented, std::string{Reason}});
}

// -- the table ----------------------------------------------------------------

enum class call_shape : uint8_t {
  /// One request and one answer.
  single,
  /// The same, also before the store runs version 2.
  early,
  /// As `early`, once the member has caught up: the store cannot refuse it.
  of_cluster,
  /// The same, but it needs version 3.
  of_users,
  /// One request and a stream of answers.
  answers,
  /// The same, also before version 2.
  early_answers,
  /// A stream in each direction.
  streams,
};

struct method {
  /// Without the slash at its beginning.
  std::string_view grpc_path;
  /// Below `/v3/`; empty: none.
  std::string_view json_path;
  /// The least role. `rpc::ask` checks each request to the store besides.
  token_role role;
  call_shape shape;
  rpc_opener open;
};

constexpr std::string_view no_downgrades
  = "kvnode has no versions of etcd to go back to";

constexpr auto anyone = token_role::none;
constexpr auto reader = token_role::read;
constexpr auto writer = token_role::write;
constexpr auto admin = token_role::admin;
using enum call_shape;

// clang-format off
constexpr method all_methods[] = {
  {"etcdserverpb.KV/Range", "kv/range", reader, single, served_by<serve_range>},
  {"etcdserverpb.KV/Put", "kv/put", writer, single, served_by<serve_put>},
  {"etcdserverpb.KV/Txn", "kv/txn", reader, single, served_by<serve_txn>},
  {"etcdserverpb.KV/DeleteRange", "kv/deleterange", writer, single, served_by<serve_delete>},
  {"etcdserverpb.KV/RangeStream", "", reader, answers, open_range_stream},
  {"etcdserverpb.KV/Compact", "kv/compaction", writer, single, served_by<serve_compact>},

  {"etcdserverpb.Lease/LeaseGrant", "lease/grant", writer, single, served_by<serve_grant>},
  {"etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", writer, streams, open_keep_alive},
  {"etcdserverpb.Lease/LeaseRevoke", "lease/revoke", writer, single, served_by<serve_revoke>},
  {"etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", reader, single, open_time_to_live},
  {"etcdserverpb.Lease/LeaseLeases", "lease/leases", reader, single, served_by<serve_leases>},

  {"etcdserverpb.Watch/Watch", "watch", reader, streams, open_watch},

  {"v3lockpb.Lock/Lock", "lock/lock", writer, single, open_lock},
  {"v3lockpb.Lock/Unlock", "lock/unlock", writer, single, open_unlock},

  {"v3electionpb.Election/Campaign", "election/campaign", writer, single, open_campaign},
  {"v3electionpb.Election/Proclaim", "election/proclaim", writer, single, open_proclaim},
  {"v3electionpb.Election/Resign", "election/resign", writer, single, open_resign},
  {"v3electionpb.Election/Leader", "election/leader", reader, single, open_leader},
  {"v3electionpb.Election/Observe", "election/observe", reader, answers, open_observe},

  {"etcdserverpb.Cluster/MemberList", "cluster/member/list", reader, early, served_by<serve_members>},
  {"etcdserverpb.Cluster/MemberAdd", "cluster/member/add", admin, of_cluster, served_by<serve_add_member>},
  {"etcdserverpb.Cluster/MemberRemove", "cluster/member/remove", admin, of_cluster, served_by<serve_remove_member>},
  {"etcdserverpb.Cluster/MemberUpdate", "cluster/member/update", admin, of_cluster, served_by<serve_update_member>},
  {"etcdserverpb.Cluster/MemberPromote", "cluster/member/promote", admin, of_cluster, served_by<serve_promote_member>},
  {"etcdserverpb.Maintenance/Status", "maintenance/status", reader, early, served_by<serve_status>},
  {"etcdserverpb.Maintenance/Alarm", "maintenance/alarm", reader, early, served_by<serve_alarms>},
  {"etcdserverpb.Maintenance/Defragment", "maintenance/defragment", admin, early, served_by<serve_defragment>},
  {"etcdserverpb.Maintenance/Hash", "maintenance/hash", reader, single, served_by<serve_hash>},
  {"etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", reader, single, served_by<serve_hash_kv>},
  {"etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", admin, of_cluster, served_by<serve_move_leader>},
  {"etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", reader, answers, open_snapshot},
  {"etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", reader, early, refused<no_downgrades>},

  {"etcdserverpb.Auth/Authenticate", "auth/authenticate", anyone, early, served_by<serve_authenticate>},
  {"etcdserverpb.Auth/AuthStatus", "auth/status", anyone, early, served_by<serve_auth_status>},
  {"etcdserverpb.Auth/AuthEnable", "auth/enable", admin, of_users, served_by<serve_enable>},
  {"etcdserverpb.Auth/AuthDisable", "auth/disable", admin, of_users, served_by<serve_disable>},
  {"etcdserverpb.Auth/UserAdd", "auth/user/add", admin, of_users, served_by<serve_add_user>},
  {"etcdserverpb.Auth/UserGet", "auth/user/get", reader, of_users, served_by<serve_get_user>},
  {"etcdserverpb.Auth/UserList", "auth/user/list", admin, of_users, served_by<serve_list_users>},
  {"etcdserverpb.Auth/UserDelete", "auth/user/delete", admin, of_users, served_by<serve_delete_user>},
  {"etcdserverpb.Auth/UserChangePassword", "auth/user/changepw", admin, of_users, served_by<serve_set_password>},
  {"etcdserverpb.Auth/UserGrantRole", "auth/user/grant", admin, of_users, served_by<serve_grant_role>},
  {"etcdserverpb.Auth/UserRevokeRole", "auth/user/revoke", admin, of_users, served_by<serve_revoke_role>},
  {"etcdserverpb.Auth/RoleAdd", "auth/role/add", admin, of_users, served_by<serve_add_role>},
  {"etcdserverpb.Auth/RoleGet", "auth/role/get", reader, of_users, served_by<serve_get_role>},
  {"etcdserverpb.Auth/RoleList", "auth/role/list", admin, of_users, served_by<serve_list_roles>},
  {"etcdserverpb.Auth/RoleDelete", "auth/role/delete", admin, of_users, served_by<serve_delete_role>},
  {"etcdserverpb.Auth/RoleGrantPermission", "auth/role/grant", admin, of_users, served_by<serve_grant_range>},
  {"etcdserverpb.Auth/RoleRevokePermission", "auth/role/revoke", admin, of_users, served_by<serve_revoke_range>},
  {"grpc.health.v1.Health/Check", "", anyone, early, open_health},
  {"grpc.health.v1.Health/Watch", "", anyone, early_answers, open_health},
};
// clang-format on

static_assert(std::size(all_methods) <= grpc_tally::unknown_method);

const method* find_method(std::string_view method::*column,
                          std::string_view path) {
  for (const auto& x : all_methods)
    if (!path.empty() && path == x.*column)
      return &x;
  return nullptr;
}

// -- opening calls ------------------------------------------------------------

/// The token of a client if it is valid, and the reason to refuse it, if any.
struct checked_token {
  std::shared_ptr<const token_entry> token{};
  std::optional<rpc_error> refusal{};
  /// If set, this has the last word, once the member has caught up.
  std::function<checked_token()> again{};
};

/// Such a method shows no data and changes nothing, or checks its client itself.
bool is_for_probes(const method& x) {
  return (x.shape == early || x.shape == early_answers) && x.role != admin;
}

checked_token check_caller(const server_facts& facts, const method& wanted,
                           std::string_view token,
                           std::string_view certified_name, bool is_json) {
  constexpr std::string_view scheme = "Bearer ";
  if (!token.empty() && boost::istarts_with(token, scheme))
    token = trimmed(token.substr(scheme.size()));
  auto allowed = check_client(token, certified_name, wanted.role,
                              facts.tokens.get(), &facts);
  checked_token result{.token = {allowed.owner, allowed.token}};
  if (result.token) {
    // A token with a prefix is for these keys only, whatever its role.
    if (allowed.refusal
        || (wanted.role == admin && !result.token->prefix.empty()))
      result.refusal = error_of(store_error::denied);
  } else if (allowed.refusal && wanted.json_path == "cluster/member/list"
             && (token.empty() || facts.has_users())) {
    // Patroni and `etcdctl --cluster` ask for the members before they authenticate, and
    // Patroni also before it replaces a session that has ended. A session that has not
    // arrived here yet is worth the wait, since it gets the peer URLs, too.
    if (token.empty() || !allowed.is_too_early || !facts.has_leader)
      return {};
  } else if (allowed.refusal) {
    // For etcd, this is a user without rights. `etcdctl endpoint health` counts the refusal
    // as a success, and then asks for the alarms. Clients of JSON log in after `user_needed`.
    auto is_certified = token.empty() && !certified_name.empty() && !is_json
                        && facts.logins.by_certificate && facts.has_users();
    if (is_certified && wanted.json_path == "maintenance/alarm")
      return {};
    result.refusal = is_certified    ? error_of(store_error::denied)
                     : token.empty() ? error_of(store_error::user_needed)
                                     : invalid_token();
  }
  auto may_change = !result.refusal
                    || (result.token && result.token->user != 0);
  auto is_unknown = !facts.can_judge(result.token.get())
                    && !is_for_probes(wanted);
  // A session that is newer than our copy shows that users were enabled meanwhile.
  auto is_ahead = !facts.needs_token() && !is_for_probes(wanted)
                  && parse_session_token(token)
                  && facts.find_user(token, {}).is_too_early;
  if (allowed.is_too_early || is_ahead || (may_change && is_unknown)
      || (may_change
          && (wanted.shape == of_cluster || wanted.shape == of_users)))
    result.again = [&facts, &wanted, is_json, token = std::string{token},
                    name = std::string{certified_name}] {
      auto last = check_caller(facts, wanted, token, name, is_json);
      last.again = nullptr;
      return last;
    };
  return result;
}

client_library library_of(std::string_view user_agent) {
  auto has = [&](std::string_view x) { return user_agent.find(x) != x.npos; };
  return has("grpc-node")     ? client_library::node
         : has("grpc-python") ? client_library::python
                              : client_library::other;
}

bool may_write(const method& x) {
  return x.role > reader || x.json_path == "kv/txn";
}

bool answers_with_stream(const method& x) {
  return x.shape == answers || x.shape == early_answers || x.shape == streams;
}

std::unique_ptr<call> open_method(const method& x, checked_token client,
                                  rpc_start start) {
  start.is_stream = answers_with_stream(x);
  start.takes_stream = x.shape == streams;
  start.method = x.grpc_path;
  start.token = std::move(client.token);
  start.facts.note_client();
  // Not at single calls, each of which would then cost a connection.
  if (start.takes_stream && start.facts.stands_still)
    start.channel.send_client_away();
  auto lacks_leader = start.misses_leader();
  if (client.again && lacks_leader)
    return refuse_call(std::move(start), error_of(raft::errc::no_leader));
  if (client.again)
    return hold_call(std::move(start), awaited_state::caught_up,
                     [&x, again = client.again](rpc_start later) {
                       return open_method(x, again(), std::move(later));
                     });
  if (!client.refusal && lacks_leader)
    client.refusal = error_of(raft::errc::no_leader);
  if (client.refusal && client.refusal->code == grpc_code::permission_denied
      && x.json_path == "kv/range")
    return served_by<deny_range>(std::move(start));
  if (client.refusal && !client.refusal->refusal.empty()
      && x.json_path == "watch" && start.library == client_library::node)
    return refuse_watches(std::move(start), *client.refusal);
  if (client.refusal)
    return refuse_call(std::move(start), *client.refusal);
  start.needs_store = x.shape != early && x.shape != early_answers
                      && x.shape != of_cluster;
  if (start.token) {
    start.role = start.token->role;
    start.prefix = start.token->prefix;
  } else if (start.facts.needs_token()) {
    start.role = token_role::none;
  }
  if (x.shape == of_users && !start.facts.changes->present().takes_senders)
    return hold_call(std::move(start), awaited_state::version_3, x.open);
  if (start.needs_store && !start.facts.changes->present().has_history)
    return hold_call(std::move(start), awaited_state::version_2, x.open);
  return x.open(std::move(start));
}

// -- the gateway --------------------------------------------------------------

http_answer literal_answer(unsigned status, std::string_view literal) {
  http_answer result;
  result.status = status;
  result.content = http_answer::content_t::text;
  result.view = literal;
  return result;
}

/// Returns the path below the prefix of the gateway; empty if it has none.
std::string_view gateway_path(std::string_view path) {
  for (std::string_view prefix : {"/v3/", "/v3beta/", "/v3alpha/"}) {
    if (!path.starts_with(prefix))
      continue;
    path.remove_prefix(prefix.size());
    // Leases were once a part of the service for keys.
    return path.starts_with("kv/lease/") ? path.substr(path.find('/') + 1)
                                         : path;
  }
  return {};
}

plan plan_method(const method& x, const http_request& request,
                 const server_facts& facts) {
  auto client = check_caller(facts, x, request.authorization.value_or(""),
                             request.connection.certified_name, true);
  if (client.refusal && !client.again) {
    plan refused{json_error(*client.refusal, answers_with_stream(x))};
    refused.audit = audit_refusal(std::string{x.grpc_path},
                                  client.token ? client.token->name : "",
                                  client.refusal->refusal);
    return refused;
  }
  plan result;
  result.open = [&x, &facts, client,
                 needs_leader = request.needs_leader](call_channel& channel) {
    return open_method(x, client,
                       {.channel = channel,
                        .facts = facts,
                        .is_json = true,
                        .needs_leader = needs_leader});
  };
  result.may_write = may_write(x);
  // The answers of these writes may have whole ranges.
  result.may_be_large = !result.may_write || x.json_path == "kv/txn"
                        || x.json_path == "kv/deleterange";
  result.needs_body = true;
  result.has_token = client.token != nullptr;
  return result;
}

plan plan_version(const http_request& request, const server_facts& facts) {
  auto answer
    = json_answer(fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}"}})",
                              etcd_version, etcd_cluster_version));
  // Patroni cannot mean a key, and would not start with its value.
  if (request.user_agent.starts_with("Patroni/"))
    return answer;
  return key_or(std::move(answer), request, facts);
}

std::optional<plan> plan_gateway(const http_request& request,
                                 const server_facts& facts, bool has_methods) {
  auto whole = request.target.substr(0, request.target.find('?'));
  auto reads = request.method == http_method::get
               || request.method == http_method::head;
  if (reads && whole == "/version")
    return plan_version(request, facts);
  auto path = gateway_path(whole);
  if (path.empty())
    return std::nullopt;
  const auto* found = has_methods ? find_method(&method::json_path, path)
                                  : nullptr;
  if (request.method == http_method::post)
    return found != nullptr ? plan_method(*found, request, facts)
                            : literal_answer(404, "Not Found\n");
  if (!reads || found == nullptr)
    return std::nullopt;
  auto refusal = literal_answer(405, "Method Not Allowed\n");
  refusal.allow = "POST";
  return key_or(std::move(refusal), request, facts);
}

} // namespace

std::vector<method_name> method_names() {
  std::vector<method_name> result;
  for (const auto& x : all_methods) {
    auto slash = x.grpc_path.find('/');
    result.push_back({.service = x.grpc_path.substr(0, slash),
                      .method = x.grpc_path.substr(slash + 1),
                      .type = x.shape == streams       ? "bidi_stream"
                              : answers_with_stream(x) ? "server_stream"
                                                       : "unary",
                      .may_write = may_write(x)});
  }
  return result;
}

grpc_opener grpc_methods(std::shared_ptr<const server_facts> facts) {
  // It would write a line to stderr for each string that is not UTF-8.
  google::protobuf::SetLogHandler(nullptr);
  return [facts
          = std::move(facts)](const grpc_head& head,
                              call_channel& channel) -> std::unique_ptr<call> {
    const auto* found = head.path.starts_with('/')
                          ? find_method(&method::grpc_path, head.path.substr(1))
                          : nullptr;
    if (found == nullptr)
      return nullptr;
    channel.count_as(static_cast<size_t>(found - all_methods));
    return open_method(*found,
                       check_caller(*facts, *found, head.token.value_or(""),
                                    head.certified_name, false),
                       {.channel = channel,
                        .facts = *facts,
                        .needs_leader = head.needs_leader,
                        .library = library_of(head.user_agent)});
  };
}

std::function<std::optional<plan>(const http_request&)>
gateway_routes(std::shared_ptr<const server_facts> facts, bool has_methods) {
  return [facts = std::move(facts), has_methods](const http_request& request) {
    auto result = plan_gateway(request, *facts, has_methods);
    if (result)
      refuse_if_diverged(*result, *facts);
    return result;
  };
}

} // namespace kvnode::etcd
