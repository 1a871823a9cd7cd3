#include "kvnode/api/etcd/plain_methods.hpp"
#include "kvnode/service/passwords.hpp"
#include "kvnode/store/user_table.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

// The service Auth (docs/store/users.md).

namespace kvnode::etcd {

namespace {

using user_op = user_change::op_t;

std::shared_ptr<const user_table> users_of(const rpc& call) {
  return call.start().facts.changes->users();
}

template <class Response>
Response response_for(const rpc& call) {
  Response result;
  call.fill(*result.mutable_header(),
            call.start().facts.changes->present().newest);
  return result;
}

// -- hashes -------------------------------------------------------------------

/// Computes a hash, and says whether the password is right. Runs on a thread of its own,
/// where it may outlive the call.
using hash_work = std::function<bool()>;

/// Gives the place of an attempt back if its work is dropped, since others may wait for it.
class chosen_attempt {
public:
  chosen_attempt(const server_facts& facts, login_queue::ticket attempt)
    : facts_(facts),
      attempt_(std::move(attempt)) {
    // nop
  }

  chosen_attempt(const chosen_attempt&) = delete;
  chosen_attempt& operator=(const chosen_attempt&) = delete;

  ~chosen_attempt() {
    finish(std::nullopt);
  }

  void finish(std::optional<bool> fits) {
    if (auto x = std::exchange(attempt_, nullptr))
      facts_.hashes.finish(x, fits, facts_.seconds());
  }

private:
  const server_facts& facts_;
  login_queue::ticket attempt_;
};

void follow_attempt(rpc& call, const login_queue::ticket& attempt,
                    const hash_work& work,
                    const std::function<void(bool)>& then) {
  using enum login_queue::stage;
  const auto& facts = call.start().facts;
  auto [stage, pause] = facts.hashes.poll(attempt);
  if (stage == right || stage == wrong)
    return then(stage == right);
  auto again = [=, &call] { follow_attempt(call, attempt, work, then); };
  if (stage == waiting)
    return call.after(pause, again);
  auto run = [work, own = std::make_shared<chosen_attempt>(facts, attempt)] {
    own->finish(work());
  };
  call.start().channel.ask(ask_work{run, true},
                           [again, &call](const raft::outcome& x) {
                             if (x.code == raft::errc::none)
                               again();
                             else
                               call.after(std::chrono::milliseconds(50), again);
                           });
}

/// Waits for a turn in the `login_queue`, for as long as the client does.
/// @returns False if it has no room for the client.
bool hash_in_turn(rpc& call, const std::string& user, const std::string& guess,
                  const hash_work& work,
                  const std::function<void(bool)>& then) {
  const auto& facts = call.start().facts;
  auto address = call.start().channel.client_address();
  auto attempt = facts.hashes.join(address.substr(0, address.rfind(':')), user,
                                   guess, facts.seconds());
  if (attempt)
    follow_attempt(call, attempt, work, then);
  return attempt != nullptr;
}

// -- changes ------------------------------------------------------------------

/// Shows the name of a user or a role so that the audit log tells where it ends.
std::string audited_name(std::string_view name) {
  auto shown = escaped(name.substr(0, user_table::max_name));
  if (name.find_first_of(" '") == name.npos)
    return shown;
  boost::replace_all(shown, "'", "\\'");
  return "'" + shown + "'";
}

/// @param action For the audit log, in which the name follows.
void change_users(rpc& call, std::string_view action, const user_change& x) {
  if (x.name.size() > user_table::max_name)
    return call.fail(error_of(store_error::too_many_users));
  call.audit(
    std::string{trimmed(fmt::format("{} {}", action, audited_name(x.name)))});
  call.reply_after<pb::HeaderResponse>(x, [](auto&, auto&) {});
}

void change_password(rpc& call, std::string_view action, user_op op,
                     const std::string& name, const std::string& password) {
  if (password.empty() || !is_valid_password(password))
    return call.fail({grpc_code::invalid_argument,
                      "a password has 1 to 72 bytes, none of them zero"});
  auto cost = call.start().facts.logins.password_cost;
  auto hash = std::make_shared<std::string>();
  auto work = [=] {
    *hash = hash_password(password, cost);
    return true;
  };
  auto then = [=, &call](bool) {
    if (hash->empty())
      return call.fail({grpc_code::internal, "cannot hash the password"});
    change_users(call, action, {op, name, *hash});
  };
  // It is no guess, so it shares nothing with other attempts.
  if (!hash_in_turn(call, draw_token(), {}, work, then))
    call.fail(error_of(raft::errc::overloaded));
}

/// Returns the name of the client if it is a user.
std::string_view own_user(const rpc& call) {
  return rights_of(call.start().token.get()).user;
}

// -- logins -------------------------------------------------------------------

rpc_error
wrong_password(const char* reason = "the user or the password is wrong") {
  return {grpc_code::invalid_argument,
          "etcdserver: authentication failed, invalid user ID or password",
          reason};
}

void give_token(rpc& call, std::string token) {
  auto response = response_for<pb::AuthenticateResponse>(call);
  response.set_token(std::move(token));
  call.reply(response);
}

/// The store refuses if the password has changed since it was checked.
void begin_session(rpc& call, const std::string& name, raft::index_t since) {
  const auto& facts = call.start().facts;
  auto secret = draw_token();
  auto now = facts.seconds();
  auto lasts = facts.logins.session_seconds();
  auto request = admit(
    facts, {.user = name, .since = since},
    user_change{
      user_op::log_in, name, hash_of_session(secret), {}, now + lasts, now});
  if (request.refusal != store_error::none)
    return call.fail(error_of(request.refusal));
  ask_store(call.start().channel, std::move(request),
            [&call, secret](const store_reply& x) {
              if (x.code != raft::errc::none)
                call.fail(error_for_stream(x.code, x.text,
                                           call.start().misses_leader()));
              else if (x.result.error != store_error::none)
                call.fail(wrong_password());
              else
                give_token(call, session_token(secret, x.entry));
            });
}

/// @param then Gets the verdict, and `account::since`.
/// @returns As `hash_in_turn`.
bool check_password(rpc& call, const std::string& name,
                    const std::string& password,
                    const std::function<void(bool, raft::index_t)>& then) {
  auto account
    = users_of(call)->find_account(name).value_or(user_table::account{});
  auto work = [=, cost = call.start().facts.logins.password_cost] {
    return password_fits(password, account.password, cost);
  };
  return hash_in_turn(call, name, fingerprint_of(password, account.password),
                      work, [then, since = account.since](bool fits) {
                        then(fits, since);
                      });
}

void log_in_user(rpc& call, const std::string& name,
                 const std::string& password) {
  // Any other name may be a password that was typed into the wrong field.
  if (users_of(call)->find_account(name))
    call.audit_as(name);
  auto then = [&call, name](bool fits, raft::index_t since) {
    if (fits)
      begin_session(call, name, since);
    else
      call.fail(wrong_password());
  };
  if (check_password(call, name, password, then))
    return;
  call.audit_refusal("too many wrong passwords");
  call.fail(error_of(raft::errc::overloaded));
}

/// A Go client of etcd 3.4 that hears "not enabled" never sends a token again, and would lose
/// its watches when users are enabled. So a right password gets a token without any rights,
/// which its client then replaces.
void log_in_ahead(rpc& call, const std::string& name,
                  const std::string& password) {
  auto then = [&call](bool fits, raft::index_t) {
    if (fits)
      give_token(call, "users-are-disabled");
    else
      call.fail({grpc_code::failed_precondition,
                 "etcdserver: authentication is not enabled"});
  };
  auto users = users_of(call);
  if (call.start().is_json || !users || !users->find_account(name)
      || !check_password(call, name, password, then))
    then(false, {});
}

} // namespace

void serve_authenticate(rpc& call, pb::AuthenticateRequest& x) {
  const auto& facts = call.start().facts;
  if (facts.tokens) {
    auto tokens = facts.tokens->current();
    const auto* found = find_token(*tokens, x.password());
    if (found != nullptr && found->name == x.name())
      return give_token(call, x.password());
  }
  if (x.name().size() > user_table::max_name)
    return call.fail(wrong_password());
  // As in etcd, a longer password fits if its beginning does.
  auto password = x.password().substr(0, max_password);
  auto log_in = [&call, &facts, name = x.name(), password] {
    if (facts.changes->needs_users())
      log_in_user(call, name, password);
    else if (facts.tokens)
      call.fail(
        wrong_password("users are disabled, and this is no token of --tokens"));
    else
      log_in_ahead(call, name, password);
  };
  // Go's client logs in before it resumes its watches.
  call.catch_up(log_in, true);
}

void serve_auth_status(rpc& call, pb::Empty&) {
  auto reply = [&call] {
    auto response = response_for<pb::AuthStatusResponse>(call);
    response.set_enabled(call.start().facts.needs_token());
    if (auto users = users_of(call))
      response.set_authrevision(users->revision().value);
    call.reply(response);
  };
  const auto& facts = call.start().facts;
  if (facts.has_leader || (!facts.knows_users() && !facts.needs_token()))
    call.catch_up(reply);
  else
    reply();
}

void serve_enable(rpc& call, pb::Empty&) {
  change_users(call, "enable users", {user_op::enable});
}

void serve_disable(rpc& call, pb::Empty&) {
  change_users(call, "disable users", {user_op::disable});
}

// -- users --------------------------------------------------------------------

void serve_add_user(rpc& call, pb::UserRequest& x) {
  if (x.name().empty())
    call.fail({grpc_code::invalid_argument, "etcdserver: user name is empty"});
  else if (x.options().no_password() || x.password().empty())
    change_users(call, "add user", {user_op::add_user, x.name()});
  else
    change_password(call, "add user", user_op::add_user, x.name(),
                    x.password());
}

void serve_set_password(rpc& call, pb::AuthenticateRequest& x) {
  change_password(call, "set the password of", user_op::set_password, x.name(),
                  x.password());
}

void serve_delete_user(rpc& call, pb::UserRequest& x) {
  change_users(call, "delete user", {user_op::delete_user, x.name()});
}

void serve_grant_role(rpc& call, pb::GrantRoleRequest& x) {
  change_users(call, fmt::format("grant role {} to", audited_name(x.role())),
               {user_op::grant_role, x.user(), x.role()});
}

void serve_revoke_role(rpc& call, pb::RevokeRoleRequest& x) {
  change_users(call, fmt::format("revoke role {} from", audited_name(x.role())),
               {user_op::revoke_role, x.name(), x.role()});
}

void serve_get_user(rpc& call, pb::UserRequest& x) {
  if (call.start().role < token_role::admin && own_user(call) != x.name())
    return call.fail(error_of(store_error::denied));
  auto found = users_of(call)->find_account(x.name());
  if (!found)
    return call.fail(error_of(store_error::user_not_found));
  auto response = response_for<pb::RolesResponse>(call);
  for (const auto& name : found->roles)
    response.add_roles(name);
  call.reply(response);
}

void serve_list_users(rpc& call, pb::Empty&) {
  auto response = response_for<pb::UsersResponse>(call);
  for (const auto& name : users_of(call)->user_names())
    response.add_users(name);
  call.reply(response);
}

// -- roles --------------------------------------------------------------------

void serve_add_role(rpc& call, pb::UserRequest& x) {
  if (x.name().empty())
    return call.fail(
      {grpc_code::invalid_argument, "etcdserver: role name is empty"});
  change_users(call, "add role", {user_op::add_role, x.name()});
}

void serve_delete_role(rpc& call, pb::RoleRequest& x) {
  change_users(call, "delete role", {user_op::delete_role, x.role()});
}

void serve_grant_range(rpc& call, pb::GrantPermissionRequest& x) {
  const auto& range = x.perm();
  if (!x.has_perm() || !pb::Permission::Type_IsValid(range.permtype()))
    return call.fail(
      {grpc_code::invalid_argument, "etcdserver: permission not given"});
  if (!key_range{range.key(), range.range_end()}.contains(range.key()))
    return call.fail(
      {grpc_code::invalid_argument, "etcdserver: invalid auth management"});
  change_users(call, "grant keys to role",
               {user_op::grant_range, x.name(), range.key(), range.range_end(),
                static_cast<uint64_t>(range.permtype())});
}

void serve_revoke_range(rpc& call, pb::RoleRequest& x) {
  change_users(call, "revoke keys from role",
               {user_op::revoke_range, x.role(), x.key(), x.range_end()});
}

void serve_get_role(rpc& call, pb::RoleRequest& x) {
  auto users = users_of(call);
  auto own = users->find_account(own_user(call));
  if (call.start().role < token_role::admin
      && !(own && own->roles.contains(x.role())))
    return call.fail(error_of(store_error::denied));
  auto found = users->find_role(x.role());
  if (!found)
    return call.fail(error_of(store_error::role_not_found));
  auto response = response_for<pb::PermissionsResponse>(call);
  fill_permissions(*response.mutable_perm(), *found);
  call.reply(response);
}

void serve_list_roles(rpc& call, pb::Empty&) {
  auto response = response_for<pb::RolesResponse>(call);
  for (const auto& name : users_of(call)->role_names())
    response.add_roles(name);
  call.reply(response);
}

void fill_permissions(google::protobuf::RepeatedPtrField<pb::Permission>& to,
                      const user_table::role& from) {
  for (const auto& [keys, access] : from) {
    auto& x = *to.Add();
    x.set_permtype(static_cast<pb::Permission::Type>(access));
    x.set_key(keys.first);
    x.set_range_end(keys.second);
  }
}

} // namespace kvnode::etcd
