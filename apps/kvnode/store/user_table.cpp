#include "kvnode/store/user_table.hpp"

#include "kvnode/store/lease_table.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

using user_op = user_change::op_t;

/// Returns how much a user, a role or a grant counts for `max_bytes`.
size_t cost_of_item(std::string_view first, std::string_view second = {}) {
  return 128 + first.size() + second.size();
}

template <class Map>
std::vector<std::string> names_of(const Map& xs) {
  std::vector<std::string> result;
  result.reserve(xs.size());
  for (const auto& x : xs)
    result.push_back(x.first);
  return result;
}

std::vector<key_range> ranges_of(const user_table::role& x, bool writes) {
  std::vector<key_range> result;
  for (const auto& [keys, access] : x)
    if (access != (writes ? key_access::read : key_access::write))
      result.push_back({keys.first, keys.second});
  return without_overlaps(std::move(result));
}

/// A user needs the right to all keys of a lease, and to those that its owner may add.
bool may_use_lease(key_rights rights, const stored_lease& x, bool writes) {
  if (!x.owner.empty()
      && !covers(rights, {x.owner, end_of_prefix(x.owner)}, writes))
    return false;
  // One step for each range, since a lease may have very many keys.
  for (auto i = x.keys.begin(); i != x.keys.end();) {
    const auto* own = range_with(rights, *i, writes);
    if (own == nullptr || own->is_open())
      return own != nullptr;
    i = own->end.empty() ? std::next(i) : x.keys.lower_bound(own->end);
  }
  return true;
}

bool may_use_leases(key_rights rights, const store_request& request,
                    const lease_table& leases) {
  auto may = [&](lease_id id, bool writes) {
    auto found = leases.all().find(id);
    return found == leases.all().end()
           || may_use_lease(rights, found->second, writes);
  };
  if (auto* x = std::get_if<transaction>(&request)) {
    // A lease may have many keys, and many puts may name it.
    std::set<lease_id> checked;
    return !has_put(*x, [&](auto& put) {
      return put.lease != 0 && checked.insert(put.lease).second
             && !may(put.lease, true);
    });
  }
  if (auto* x = std::get_if<renew_lease>(&request))
    return may(x->id, true);
  if (auto* x = std::get_if<revoke_lease>(&request))
    return may(x->id, true);
  auto* x = std::get_if<describe_lease>(&request);
  return x == nullptr || !x->wants_keys || may(x->id, false);
}

/// The jobs of a member send these, and name no sender.
bool is_of_job(const request_sender& by, const store_request& x) {
  if (auto* y = std::get_if<user_change>(&x))
    return by == request_sender{} && y->op == user_op::renew_session;
  return by == request_sender{}
         && is_any_of<expire_lease, compact_history, member_record,
                      describe_store, due_leases, compare_states, report_hash,
                      comparison_verdict, hash_piece, upkeep_piece,
                      value_repair>(x);
}

} // namespace

// -- changes ------------------------------------------------------------------

store_error user_table::apply(const user_change& x, raft::index_t entry) {
  std::lock_guard guard{mutex_};
  if (!x.is_about_session())
    rights_.clear();
  auto result = change(x, entry);
  if (result == store_error::none)
    revision_ = std::max(revision_, entry);
  return result;
}

store_error user_table::change(const user_change& x, raft::index_t entry) {
  switch (x.op) {
    case user_op::enable:
      return enable();
    case user_op::disable:
      for (auto& [name, y] : users_)
        end_sessions(y);
      is_enabled_ = false;
      return store_error::none;
    case user_op::renew_session:
      renew_session(x);
      return store_error::none;
    case user_op::add_user:
    case user_op::add_role:
      return add(x, entry);
    case user_op::delete_role:
    case user_op::grant_range:
    case user_op::revoke_range:
      return change_role(x);
    default:
      return change_user(x, entry);
  }
}

store_error user_table::enable() {
  auto root = users_.find(root_name);
  if (root == users_.end())
    return store_error::root_missing;
  if (!root->second.roles.contains(root_name))
    return store_error::root_lacks_role;
  is_enabled_ = true;
  return store_error::none;
}

store_error user_table::add(const user_change& x, raft::index_t entry) {
  if (x.name.empty())
    return store_error::name_missing;
  if (x.name.size() > max_name || bytes_ + cost_of_item(x.name) > max_bytes)
    return store_error::too_many_users;
  if (x.op == user_op::add_role) {
    if (!roles_.emplace(x.name, role{}).second)
      return store_error::role_exists;
  } else if (!users_.emplace(x.name, user{{std::string{x.text}, entry}})
                .second) {
    return store_error::user_exists;
  }
  bytes_ += cost_of_item(x.name);
  return store_error::none;
}

store_error user_table::change_user(const user_change& x, raft::index_t entry) {
  auto found = users_.find(x.name);
  if (found == users_.end())
    return store_error::user_not_found;
  auto& own = found->second;
  auto is_needed = is_enabled_ && x.name == root_name;
  if (x.op == user_op::log_in) {
    log_in(own, x);
  } else if (x.op == user_op::set_password) {
    own.password = x.text;
    own.since = entry;
    end_sessions(own);
  } else if (x.op == user_op::delete_user) {
    if (is_needed)
      return store_error::root_needed;
    end_sessions(own);
    for (const auto& name : own.roles)
      bytes_ -= cost_of_item(name);
    bytes_ -= cost_of_item(x.name);
    users_.erase(found);
  } else if (x.op == user_op::revoke_role) {
    if (is_needed && x.text == root_name)
      return store_error::root_needed;
    if (own.roles.erase(std::string{x.text}) == 0)
      return store_error::role_not_granted;
    bytes_ -= cost_of_item(x.text);
  } else if (x.text != root_name && !roles_.contains(x.text)) {
    return store_error::role_not_found;
  } else if (bytes_ + cost_of_item(x.text) > max_bytes) {
    return store_error::too_many_users;
  } else if (own.roles.emplace(x.text).second) {
    bytes_ += cost_of_item(x.text);
  }
  return store_error::none;
}

store_error user_table::change_role(const user_change& x) {
  if (x.op == user_op::delete_role && is_enabled_ && x.name == root_name)
    return store_error::root_needed;
  auto found = roles_.find(x.name);
  if (found == roles_.end())
    return store_error::role_not_found;
  auto& ranges = found->second;
  role::key_type keys{x.text, x.end};
  auto cost = cost_of_item(x.text, x.end);
  if (x.op == user_op::delete_role) {
    delete_role(found);
  } else if (x.op == user_op::revoke_range) {
    if (ranges.erase(keys) == 0)
      return store_error::range_not_granted;
    bytes_ -= cost;
  } else if (x.number > static_cast<uint64_t>(key_access::both)) {
    return store_error::denied;
  } else if (bytes_ + cost > max_bytes && !ranges.contains(keys)) {
    return store_error::too_many_users;
  } else if (ranges.insert_or_assign(keys, static_cast<key_access>(x.number))
               .second) {
    bytes_ += cost;
  }
  return store_error::none;
}

void user_table::delete_role(by_name<role>::iterator x) {
  for (const auto& [keys, access] : x->second)
    bytes_ -= cost_of_item(keys.first, keys.second);
  for (auto& [name, y] : users_)
    bytes_ -= y.roles.erase(x->first) * cost_of_item(x->first);
  bytes_ -= cost_of_item(x->first);
  roles_.erase(x);
}

void user_table::log_in(user& as, const user_change& x) {
  auto& own = as.sessions;
  for (; !own.empty()
         && (own.size() >= max_sessions || own.front()->second.end < x.now);
       own.pop_front())
    sessions_.erase(own.front());
  if (auto [added, is_new] = sessions_.emplace(
        x.text, session{std::string{x.name}, x.number, next_stamp_});
      is_new)
    own.push_back(added);
}

void user_table::renew_session(const user_change& x) {
  auto found = sessions_.find(x.text);
  if (found == sessions_.end())
    return;
  found->second.end = std::max(found->second.end, x.number);
  found->second.renewed = next_stamp_;
  renewals_.erase(found->first);
  auto& own = users_.at(found->second.user).sessions;
  own.splice(own.end(), own, std::ranges::find(own, found));
}

void user_table::end_sessions(user& of) {
  for (auto x : of.sessions)
    sessions_.erase(x);
  of.sessions.clear();
}

void user_table::end_all_sessions() {
  std::lock_guard guard{mutex_};
  for (auto& [name, x] : users_)
    end_sessions(x);
}

// -- contents -----------------------------------------------------------------

void user_table::describe(
  const std::function<void(const user_change&, raft::index_t)>& each) const {
  std::lock_guard guard{mutex_};
  for (const auto& [name, ranges] : roles_) {
    each({user_op::add_role, name}, {});
    for (const auto& [keys, access] : ranges)
      each({user_op::grant_range, name, keys.first, keys.second,
            static_cast<uint64_t>(access)},
           {});
  }
  for (const auto& [name, x] : users_) {
    each({user_op::add_user, name, x.password}, x.since);
    for (const auto& granted : x.roles)
      each({user_op::grant_role, name, granted}, {});
    for (auto y : x.sessions)
      each({user_op::log_in, name, y->first, {}, y->second.end}, {});
  }
  if (revision_)
    each({is_enabled_ ? user_op::enable : user_op::disable}, revision_);
}

raft::index_t user_table::revision() const {
  std::lock_guard guard{mutex_};
  return revision_;
}

std::vector<std::string> user_table::user_names() const {
  std::lock_guard guard{mutex_};
  return names_of(users_);
}

std::vector<std::string> user_table::role_names() const {
  std::lock_guard guard{mutex_};
  return names_of(roles_);
}

std::optional<user_table::account>
user_table::find_account(std::string_view name) const {
  std::lock_guard guard{mutex_};
  auto found = users_.find(name);
  return found != users_.end() ? std::optional<account>{found->second}
                               : std::nullopt;
}

std::optional<user_table::role>
user_table::find_role(std::string_view name) const {
  std::lock_guard guard{mutex_};
  auto found = roles_.find(name);
  return found != roles_.end() ? std::optional{found->second} : std::nullopt;
}

// -- clients ------------------------------------------------------------------

std::optional<user_identity>
user_table::identity_of(std::string_view name) const {
  auto found = users_.find(name);
  if (!is_enabled_ || found == users_.end())
    return std::nullopt;
  return user_identity{found->first, found->second.since,
                       found->second.roles.contains(root_name)};
}

std::optional<user_identity>
user_table::find_user(std::string_view name) const {
  std::lock_guard guard{mutex_};
  return identity_of(name);
}

std::optional<user_identity>
user_table::find_session(std::string_view hash, uint64_t now,
                         const login_settings& cfg) const {
  std::lock_guard guard{mutex_};
  auto found = sessions_.find(hash);
  if (found == sessions_.end())
    return std::nullopt;
  const auto& x = found->second;
  auto age = noted_time_ - x.renewed->value_or(noted_time_);
  if (x.end < now || age > cfg.session_time)
    return std::nullopt;
  // Each renewal is an entry, so there are only about eight in the session time.
  auto lasts = cfg.session_seconds();
  if (!cfg.has_fixed_sessions
      && (x.end + lasts / 8 < now + lasts || age > cfg.session_time / 8))
    renewals_[found->first] = now + lasts;
  return identity_of(x.user);
}

void user_table::note_time(raft::time_point now) const {
  std::lock_guard guard{mutex_};
  noted_time_ = now;
  if (next_stamp_.use_count() > 1)
    *std::exchange(next_stamp_, std::make_shared<stamp>()) = now;
}

std::map<std::string, uint64_t> user_table::take_renewals(size_t limit) const {
  std::lock_guard guard{mutex_};
  std::map<std::string, uint64_t> result;
  while (!renewals_.empty() && result.size() < limit)
    result.insert(renewals_.extract(renewals_.begin()));
  return result;
}

const user_table::user* user_table::user_of(const request_sender& by) const {
  auto found = users_.find(by.user);
  return is_enabled_ && found != users_.end() && found->second.since == by.since
           ? &found->second
           : nullptr;
}

std::vector<granted_keys> user_table::rights_of(const user& x) const {
  std::vector<granted_keys> result;
  result.reserve(x.roles.size());
  for (const auto& name : x.roles) {
    auto [known, is_new] = rights_.try_emplace(name);
    auto& [readable, writable] = known->second;
    if (is_new) {
      readable = ranges_of(roles_.at(name), false);
      writable = ranges_of(roles_.at(name), true);
    }
    result.push_back({readable, writable});
  }
  return result;
}

bool user_table::may_use(const request_sender& by, key_range keys,
                         bool writes) const {
  std::lock_guard guard{mutex_};
  const auto* own = user_of(by);
  return own != nullptr
         && (own->roles.contains(root_name)
             || covers(rights_of(*own), keys, writes));
}

store_error user_table::judge(const request_sender& by,
                              const store_request& request,
                              const lease_table& leases) const {
  if (by.user.empty())
    return !is_enabled_ || by.is_trusted || is_of_job(by, request)
             ? store_error::none
             : store_error::user_needed;
  std::lock_guard guard{mutex_};
  const auto* own = user_of(by);
  if (own == nullptr)
    return store_error::session_ended;
  auto* x = std::get_if<user_change>(&request);
  if (own->roles.contains(root_name)
      || (x != nullptr && x->op == user_op::log_in && x->name == by.user))
    return store_error::none;
  auto rights = rights_of(*own);
  return allows(rights, request) && may_use_leases(rights, request, leases)
           ? store_error::none
           : store_error::denied;
}

} // namespace kvnode
