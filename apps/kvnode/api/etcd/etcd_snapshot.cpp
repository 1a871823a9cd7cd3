#include "kvnode/api/etcd/etcd_snapshot.hpp"

#include "kvnode/api/etcd/bolt_format.hpp"
#include "kvnode/api/etcd/bolt_reader.hpp"
#include "kvnode/api/etcd/bolt_writer.hpp"
#include "kvnode/api/etcd/plain_methods.hpp"
#include "kvnode/api/etcd/rpc.hpp"
#include "kvnode/store/value_reader.hpp"

#include <boost/endian/conversion.hpp>
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace kvnode::etcd {

namespace {

constexpr size_t size_of_hash = 32;

/// The size of a database is a multiple of this.
constexpr size_t size_of_block = 512;

// The bucket `key` has each change under its revision, an underscore, and its position
// within the revision. A delete has one more byte.
constexpr size_t size_of_revision = 17;

constexpr std::string_view finished_compaction = "finishedCompactRev";
constexpr std::string_view begun_compaction = "scheduledCompactRev";

class snapshot_hash {
public:
  snapshot_hash() {
    if (!state_ || EVP_DigestInit(state_.get(), EVP_sha256()) != 1)
      throw std::runtime_error{"cannot compute SHA-256"};
  }

  snapshot_hash& add(std::string_view x) {
    EVP_DigestUpdate(state_.get(), x.data(), x.size());
    return *this;
  }

  std::string finish() {
    std::string result(size_of_hash, '\0');
    EVP_DigestFinal(state_.get(), reinterpret_cast<uint8_t*>(result.data()),
                    nullptr);
    return result;
  }

private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> state_{EVP_MD_CTX_new(),
                                                            EVP_MD_CTX_free};
};

// -- reading ------------------------------------------------------------------

void require_intact(bool holds, std::string_view part) {
  if (!holds)
    throw std::runtime_error{
      fmt::format("the snapshot is damaged: {} is not valid", part)};
}

void check_hash(std::string_view file, bool needs_hash) {
  if (file.size() % size_of_block == size_of_hash) {
    auto database = file.substr(0, file.size() - size_of_hash);
    require_intact(file.ends_with(snapshot_hash{}.add(database).finish()),
                   "its checksum");
  } else if (needs_hash) {
    throw std::runtime_error{
      "the snapshot does not end with a checksum, so it may be cut short. To "
      "restore a copy from the data directory of etcd, add --skip-hash-check"};
  }
}

version_t revision_in(std::string_view x) {
  require_intact(x.size() >= size_of_revision && x[8] == '_', "a revision");
  return version_t{
    boost::endian::load_big_u64(reinterpret_cast<const uint8_t*>(x.data()))};
}

template <class Message>
Message stored_message(std::string_view x) {
  Message result;
  require_intact(x.size() <= INT32_MAX
                   && result.ParseFromArray(x.data(),
                                            static_cast<int>(x.size())),
                 "a record");
  return result;
}

snapshot_summary summary_of(const bolt::reader& from) {
  snapshot_summary result{.revision = version_t{1}};
  from.for_each("meta", [&](std::string_view name, std::string_view value) {
    // A compaction may have removed the last change.
    if (name == finished_compaction || name == begun_compaction)
      result.revision = std::max(result.revision, revision_in(value));
  });
  std::string ids;
  from.for_each("members", [&](std::string_view id, auto) { ids += id; });
  result.cluster.value = bolt::checksum_of(ids) | 1;
  return result;
}

void read_leases(const bolt::reader& from, kv_state& to) {
  from.for_each("lease", [&](auto, std::string_view value) {
    auto x = stored_message<pb::StoredLease>(value);
    require_intact(x.id() != 0 && to.leases.find(x.id()) == nullptr, "a lease");
    to.leases.grant(
      x.id(),
      {.seconds = std::clamp(x.ttl(), min_lease_seconds, max_lease_seconds)},
      {});
  });
}

void read_users(const bolt::reader& from, user_table& to) {
  using enum user_change::op_t;
  auto apply = [&](const user_change& x) {
    // No request could name it, not even to delete it.
    if (!is_utf8(x.name))
      throw std::runtime_error{
        fmt::format("the name of the {} '{}' is not UTF-8. Delete it, and take "
                    "another snapshot",
                    x.op == add_role ? "role" : "user", escaped(x.name))};
    auto error = to.apply(x, raft::index_t{1});
    // A role that does not exist gives no rights.
    if (error != store_error::none && error != store_error::role_not_found)
      throw std::runtime_error{fmt::format(
        "cannot restore the users and roles: {}", to_string(error))};
  };
  from.for_each("authRoles", [&](auto, std::string_view value) {
    auto x = stored_message<pb::StoredRole>(value);
    apply({add_role, x.name()});
    // etcd can list a range twice.
    std::map<user_table::role::key_type, pb::Permission::Type> ranges;
    for (const auto& y : x.keypermission())
      if (auto& type = ranges
                         .try_emplace({y.key(), y.range_end()}, y.permtype())
                         .first->second;
          type != y.permtype())
        type = pb::Permission::READWRITE;
    // In etcd, a range without a first key gives no rights.
    std::erase_if(ranges, [](const auto& y) { return y.first.first.empty(); });
    for (const auto& [keys, type] : ranges)
      apply({grant_range, x.name(), keys.first, keys.second,
             static_cast<uint64_t>(type)});
  });
  from.for_each("authUsers", [&](auto, std::string_view value) {
    auto x = stored_message<pb::StoredUser>(value);
    apply({add_user, x.name(), x.options().no_password() ? "" : x.password()});
    for (const auto& role : x.roles())
      apply({grant_role, x.name(), role});
  });
  from.for_each("auth", [&](std::string_view name, std::string_view value) {
    if (name == "authEnabled" && value == "\1")
      apply({enable});
  });
}

/// Returns the last change of each key that exists.
std::map<std::string, std::string_view> last_changes(const bolt::reader& from,
                                                     version_t& newest) {
  std::map<std::string, std::string_view> result;
  from.for_each("key", [&](std::string_view revision, std::string_view value) {
    newest = std::max(newest, revision_in(revision));
    auto x = stored_message<pb::KeyValue>(value);
    // `etcdutl snapshot restore --bump-revision` leaves a change without a key.
    if (revision.size() > size_of_revision || value.empty())
      result.erase(x.key());
    else
      result[x.key()] = value;
  });
  return result;
}

void take_key(const pb::KeyValue& x, snapshot_summary& about, kv_state& to) {
  constexpr size_t shown_bytes = 60;
  if (x.key().size() > max_key_size)
    throw std::runtime_error{fmt::format(
      "the key that begins with '{}' has {} bytes, and kvnode "
      "allows {}. Delete "
      "it, and take another snapshot",
      escaped(x.key().substr(0, shown_bytes)), x.key().size(), max_key_size)};
  auto* lease = to.leases.find(x.lease());
  key_record record{x.key(),
                    x.value(),
                    version_t{static_cast<uint64_t>(x.create_revision())},
                    version_t{static_cast<uint64_t>(x.mod_revision())},
                    static_cast<uint64_t>(x.version()),
                    lease != nullptr ? x.lease() : 0};
  require_intact(!record.key.empty() && x.version() > 0 && record.created
                   && record.created <= record.modified
                   && record.modified <= about.revision,
                 "a key");
  auto& key = *to.add(hashed_name{record.key});
  to.write(key, record);
  if (lease != nullptr)
    lease->keys.insert(key.name());
  about.lost_leases += record.lease != x.lease() ? 1 : 0;
  about.largest_value = std::max(about.largest_value, record.value.size());
}

// -- writing ------------------------------------------------------------------

std::string stored_number(uint64_t x) {
  return std::string{bolt::as_stored(boost::endian::native_to_big(x))};
}

std::string stored_revision(version_t x, uint64_t position = 0) {
  return stored_number(x.value) + '_' + stored_number(position);
}

void write_keys(const kv_state& from, std::string_view prefix,
                const bolt::adder& add) {
  std::vector<const stored_key*> keys;
  for (auto at = from.live().from(prefix);
       at.get() != nullptr && at.get()->name().starts_with(prefix); at.next())
    keys.push_back(at.get());
  std::ranges::stable_sort(keys, {},
                           [](auto* x) { return x->newest->modified(); });
  version_t last;
  uint64_t position = 0;
  for (const auto* x : keys) {
    value_reader reader;
    auto record = reader.load(from, x->newest->record(x->name()));
    position = record.modified == last ? position + 1 : 0;
    last = record.modified;
    pb::KeyValue stored;
    fill_record(stored, record);
    add(stored_revision(last, position), stored.SerializeAsString());
  }
}

void write_users(const user_table& from, const bolt::adder& add) {
  for (const auto& name : from.user_names()) {
    auto x = from.find_account(name).value_or(user_table::account{});
    pb::StoredUser stored;
    stored.set_name(name);
    stored.set_password(x.password);
    stored.mutable_roles()->Add(x.roles.begin(), x.roles.end());
    stored.mutable_options()->set_no_password(x.password.empty());
    add(name, stored.SerializeAsString());
  }
}

void write_roles(const user_table& from, const bolt::adder& add) {
  for (const auto& name : from.role_names()) {
    pb::StoredRole stored;
    stored.set_name(name);
    fill_permissions(*stored.mutable_keypermission(),
                     from.find_role(name).value_or(user_table::role{}));
    // In etcd, a range without a first key gives no rights.
    for (auto& x : *stored.mutable_keypermission())
      if (x.key().empty() && !x.range_end().empty())
        x.set_key(std::string(1, '\0'));
    add(name, stored.SerializeAsString());
  }
}

void write_leases(const kv_state& from, const bolt::adder& add) {
  // By their bytes, negative ids come last.
  for (auto is_negative : {false, true})
    for (const auto& [id, x] : from.leases.all()) {
      if ((id < 0) != is_negative)
        continue;
      pb::StoredLease stored;
      stored.set_id(id);
      stored.set_ttl(x.seconds);
      add(stored_number(static_cast<uint64_t>(id)), stored.SerializeAsString());
    }
}

} // namespace

bool is_snapshot(std::string_view file) {
  return bolt::has_signature(file);
}

snapshot_summary read_snapshot(std::string_view file, bool needs_hash,
                               kv_state& to) {
  bolt::reader from{file};
  if (!from.has("key") || !from.has("meta"))
    throw std::runtime_error{"this database of bbolt is not one of etcd"};
  check_hash(file, needs_hash);
  auto result = summary_of(from);
  read_leases(from, to);
  read_users(from, to.users);
  // The list shrinks as the state grows.
  for (auto all = last_changes(from, result.revision); !all.empty();
       all.erase(all.begin()))
    take_key(stored_message<pb::KeyValue>(all.begin()->second), result, to);
  to.history.set_bounds({.compacted = result.revision,
                         .newest = result.revision,
                         .has_history = true});
  return result;
}

void write_snapshot(const kv_state& from, std::string_view prefix,
                    version_t revision,
                    const std::function<void(std::string_view)>& to) {
  bolt::bucket_list buckets;
  for (const auto* name : {"alarm", "cluster", "members", "members_removed"})
    buckets[name] = nullptr;
  buckets["auth"] = [&](auto& add) {
    if (from.users.is_enabled())
      add("authEnabled", "\1");
  };
  buckets["authRoles"] = [&](auto& add) { write_roles(from.users, add); };
  buckets["authUsers"] = [&](auto& add) { write_users(from.users, add); };
  buckets["key"] = [&](auto& add) { write_keys(from, prefix, add); };
  buckets["lease"] = [&](auto& add) { write_leases(from, add); };
  buckets["meta"] = [&](auto& add) {
    for (auto name : {finished_compaction, begun_compaction})
      add(std::string{name}, stored_revision(revision));
  };
  snapshot_hash hash;
  bolt::write_file(buckets, [&](std::string_view x) {
    hash.add(x);
    to(x);
  });
  to(hash.finish());
}

} // namespace kvnode::etcd
