#include "kvnode/api/etcd/api.hpp"

#include "kvnode/api/etcd/plain_methods.hpp"
#include "kvnode/api/etcd/shared_paths.hpp"
#include "kvnode/api/etcd/waiting_methods.hpp"
#include "kvnode/api/http/route_table.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/audit.hpp>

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

class refused_call final : public rpc {
public:
  refused_call(rpc_start start, rpc_error error)
    : rpc(std::move(start)),
      error_(std::move(error)) {
    // nop
  }

  void on_end_of_input() override {
    fail(error_);
  }

private:
  void on_request(std::string_view) override {
    fail(error_);
  }

  rpc_error error_;
};

template <const std::string_view& Reason>
std::unique_ptr<call> refused(rpc_start start) {
  return std::make_unique<refused_call>(
    std::move(start), rpc_error{grpc_code::unimplemented, std::string{Reason}});
}

/// Keeps the events of a call until the store runs version 2: a member of an older
/// release would stop at its commands. A new cluster switches after its first
/// election, and a member that restarts has to apply that entry again.
class early_call final : public call {
public:
  early_call(rpc_start start, rpc_opener open)
    : start_(std::move(start)),
      open_(open) {
    // nop
  }

  void on_message(std::string_view bytes) override {
    if (real_)
      return real_->on_message(bytes);
    messages_.emplace_back(bytes);
    held_bytes_ += sizeof(std::string) + bytes.size();
    if (messages_.size() == 1)
      start_.channel.set_alarm(pause);
    else if (held_bytes_ > max_held_bytes)
      refuse(error_of(raft::errc::overloaded));
  }

  void on_end_of_input() override {
    has_all_ = true;
    if (real_)
      real_->on_end_of_input();
    else if (messages_.empty())
      start_.channel.set_alarm(pause);
  }

  void on_room() override {
    if (real_)
      real_->on_room();
  }

  void on_alarm() override {
    if (real_)
      return real_->on_alarm();
    if (start_.facts.changes->present().has_history)
      return go_on();
    if (++pauses_ < max_pauses)
      return start_.channel.set_alarm(pause);
    refuse(start_.facts.has_leader ? error_of(store_error::not_switched)
                                   : error_of(raft::errc::no_leader));
  }

  void on_stop() override {
    if (real_)
      return real_->on_stop();
    refuse(error_of(raft::errc::removed));
  }

private:
  static constexpr auto pause = std::chrono::milliseconds(20);
  static constexpr int max_pauses = std::chrono::seconds(3) / pause;
  static constexpr size_t max_held_bytes = 1 << 20;

  void go_on() {
    real_ = open_(start_);
    for (const auto& x : std::exchange(messages_, {}))
      real_->on_message(x);
    if (has_all_)
      real_->on_end_of_input();
  }

  void refuse(const rpc_error& x) {
    refused_call{start_, x}.fail(x);
  }

  rpc_start start_;
  rpc_opener open_;
  std::unique_ptr<call> real_;
  std::vector<std::string> messages_;
  size_t held_bytes_ = 0;
  int pauses_ = 0;
  bool has_all_ = false;
};

// -- the table ----------------------------------------------------------------

enum class call_shape : uint8_t {
  /// One request and one answer.
  single,
  /// The same, also before the store runs version 2.
  early,
  /// One request and a stream of answers.
  answers,
  /// A stream in each direction.
  streams,
};

struct method {
  /// Without the slash at its beginning. One that ends with `*` stands for all
  /// that begin like it, as does such a `json_path`.
  std::string_view grpc_path;
  /// Below `/v3/`; empty: none.
  std::string_view json_path;
  /// The least role. `rpc::ask` checks each request to the store besides.
  token_role role;
  call_shape shape;
  rpc_opener open;
};

constexpr std::string_view no_member_changes
  = "kvnode changes its members with kvctl, not with etcd's API";
constexpr std::string_view no_downgrades
  = "kvnode has no versions of etcd to go back to";
constexpr std::string_view no_users
  = "kvnode has its users and their rights in the file of --tokens";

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
  {"etcdserverpb.KV/Compact", "kv/compaction", writer, single, served_by<serve_compact>},

  {"etcdserverpb.Lease/LeaseGrant", "lease/grant", writer, single, served_by<serve_grant>},
  {"etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", writer, streams, open_keep_alive},
  {"etcdserverpb.Lease/LeaseRevoke", "lease/revoke", writer, single, served_by<serve_revoke>},
  {"etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", reader, single, served_by<serve_time_to_live>},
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
  {"etcdserverpb.Cluster/Member*", "cluster/member/*", reader, early, refused<no_member_changes>},

  {"etcdserverpb.Maintenance/Status", "maintenance/status", reader, early, served_by<serve_status>},
  {"etcdserverpb.Maintenance/Alarm", "maintenance/alarm", reader, early, served_by<serve_alarms>},
  {"etcdserverpb.Maintenance/Defragment", "maintenance/defragment", admin, early, served_by<serve_nothing>},
  {"etcdserverpb.Maintenance/Hash", "maintenance/hash", reader, single, served_by<serve_hash>},
  {"etcdserverpb.Maintenance/HashKV", "maintenance/hashkv", reader, single, served_by<serve_hash_kv>},
  {"etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", admin, early, served_by<serve_move_leader>},
  {"etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", reader, answers, open_snapshot},
  {"etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", reader, early, refused<no_downgrades>},

  {"etcdserverpb.Auth/Authenticate", "auth/authenticate", anyone, early, served_by<serve_authenticate>},
  {"etcdserverpb.Auth/AuthStatus", "auth/status", anyone, early, served_by<serve_auth_status>},
  {"etcdserverpb.Auth/*", "auth/*", reader, early, refused<no_users>},

  {"grpc.health.v1.Health/Check", "", anyone, early, served_by<serve_health>},
};
// clang-format on

const method* find_method(std::string_view method::*column,
                          std::string_view path) {
  for (const auto& x : all_methods) {
    auto own = x.*column;
    if (own.ends_with('*') ? path.starts_with(own.substr(0, own.size() - 1))
                           : !own.empty() && path == own)
      return &x;
  }
  return nullptr;
}

// -- opening calls ------------------------------------------------------------

/// The token of a client if it is valid, and the reason to refuse it, if any.
struct checked_token {
  std::shared_ptr<const token_entry> token{};
  std::optional<rpc_error> refusal{};
};

checked_token check_client(const server_facts& facts, const method& wanted,
                           std::string_view token) {
  constexpr std::string_view scheme = "Bearer ";
  auto needed = wanted.role;
  if (facts.tokens == nullptr || needed == anyone)
    return {};
  // Patroni and `etcdctl --cluster` ask for the members before they authenticate.
  if (token.empty() && wanted.json_path == "cluster/member/list")
    return {};
  if (boost::istarts_with(token, scheme))
    token = trimmed(token.substr(scheme.size()));
  auto all = facts.tokens->current();
  auto allowed = check_token(token, needed, all.get());
  const auto* found = allowed.token;
  if (found == nullptr)
    return {.refusal = token.empty()
                         ? rpc_error{grpc_code::invalid_argument,
                                     "etcdserver: user name is empty",
                                     token_is_missing}
                         : invalid_token()};
  // A token with a prefix is for these keys only, whatever its role.
  if (allowed.refusal || (needed == admin && !found->prefix.empty()))
    return {.token = {all, found}, .refusal = error_of(store_error::denied)};
  return {.token = {all, found}};
}

bool answers_with_stream(const method& x) {
  return x.shape == answers || x.shape == streams;
}

std::unique_ptr<call> open_method(const method& x, checked_token client,
                                  rpc_start start) {
  start.is_stream = answers_with_stream(x);
  start.takes_stream = x.shape == streams;
  if (!client.refusal && start.needs_leader && !start.facts.has_leader)
    client.refusal = error_of(raft::errc::no_leader);
  if (!client.refusal && x.shape != early && start.facts.has_diverged())
    client.refusal = rpc_error{grpc_code::unavailable,
                               std::string{diverged_text}};
  start.method = x.grpc_path;
  start.token = std::move(client.token);
  if (client.refusal)
    return std::make_unique<refused_call>(std::move(start), *client.refusal);
  if (start.token) {
    start.role = start.token->role;
    start.prefix = start.token->prefix;
  } else if (start.facts.tokens) {
    start.role = token_role::none;
  }
  if (x.shape != early && !start.facts.changes->present().has_history)
    return std::make_unique<early_call>(std::move(start), x.open);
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
  auto client = check_client(facts, x, request.authorization.value_or(""));
  if (client.refusal) {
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
  result.may_write = x.role > reader || x.json_path == "kv/txn";
  // The answers of these writes may have whole ranges.
  result.may_be_large = !result.may_write || x.json_path == "kv/txn"
                        || x.json_path == "kv/deleterange";
  result.needs_body = true;
  result.has_token = client.token != nullptr;
  return result;
}

plan plan_version(const http_request& request, const server_facts& facts) {
  auto answer = json_answer(
    fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}.0"}})", etcd_version,
                etcd_version.substr(0, etcd_version.rfind('.'))));
  // Patroni cannot mean a key, and would not start with its value.
  if (request.user_agent.starts_with("Patroni/"))
    return answer;
  return key_or(std::move(answer), request, facts);
}

std::optional<plan> plan_gateway(const http_request& request,
                                 const server_facts& facts) {
  auto whole = request.target.substr(0, request.target.find('?'));
  auto reads = request.method == http_method::get
               || request.method == http_method::head;
  if (reads && whole == "/version")
    return plan_version(request, facts);
  auto path = gateway_path(whole);
  if (path.empty())
    return std::nullopt;
  const auto* found = find_method(&method::json_path, path);
  if (request.method == http_method::post)
    return found != nullptr ? plan_method(*found, request, facts)
                            : literal_answer(404, "Not Found\n");
  if (!reads || found == nullptr || found->json_path.ends_with('*'))
    return std::nullopt;
  auto refusal = literal_answer(405, "Method Not Allowed\n");
  refusal.allow = "POST";
  return key_or(std::move(refusal), request, facts);
}

} // namespace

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
    return open_method(
      *found, check_client(*facts, *found, head.token.value_or("")),
      {.channel = channel, .facts = *facts, .needs_leader = head.needs_leader});
  };
}

std::function<std::optional<plan>(const http_request&)>
gateway_routes(std::shared_ptr<const server_facts> facts) {
  return [facts = std::move(facts)](const http_request& request) {
    auto result = plan_gateway(request, *facts);
    return result ? std::optional{unless_diverged(std::move(*result), *facts)}
                  : std::nullopt;
  };
}

} // namespace kvnode::etcd
