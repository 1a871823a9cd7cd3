// test/etcd_clients/moving.sh checks the format with etcd itself.

#include "kvnode/api/etcd/etcd_snapshot.hpp"

#include "etcd.pb.h"
#include "kvnode/api/etcd/bolt_format.hpp"
#include "kvnode/api/etcd/bolt_writer.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <stdexcept>
#include <string>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

std::string keys_and_leases(const kv_state& x) {
  std::string result;
  for (auto at = x.live().from(""); auto* key = at.get(); at.next())
    result += show(value_reader{}.load(x, key->newest->record(key->name())))
              + " ";
  for (auto& [id, lease] : x.leases.all())
    result += std::to_string(id) + ":" + std::to_string(lease.seconds) + "s,"
              + std::to_string(lease.keys.size()) + " ";
  return result;
}

std::string content_or_error(std::string_view file, bool needs_hash) {
  kv_state state;
  try {
    auto about = etcd::read_snapshot(file, needs_hash, state);
    return keys_and_leases(state) + "at " + to_string(about.revision);
  } catch (const std::runtime_error& x) {
    return x.what();
  }
}

std::string snapshot_of(store_fixture& x, std::string_view prefix = {}) {
  std::string result;
  etcd::write_snapshot(*x.shared->state(), prefix, version_t{9999},
                       [&](std::string_view y) { result += y; });
  return result;
}

std::string database_of(const etcd::bolt::bucket_list& buckets) {
  std::string result;
  etcd::bolt::write_file(buckets, [&](std::string_view x) { result += x; });
  return result;
}

/// @param changes From revision 2 on. A key that is deleted begins with `-`.
std::string database_with(const std::vector<std::string>& changes,
                          lease_id lease = 0) {
  auto fill = [&](const etcd::bolt::adder& add) {
    std::string revision(17, '\0');
    revision.replace(7, 2, "\1_");
    for (auto& key : changes) {
      auto is_delete = key.starts_with('-');
      etcd::pb::KeyValue x;
      x.set_key(key.substr(is_delete ? 1 : 0));
      x.set_create_revision(2);
      x.set_mod_revision(++revision[7]);
      x.set_version(1);
      x.set_lease(lease);
      add(revision + (is_delete ? "t" : ""),
          key.empty() ? "" : x.SerializeAsString());
    }
  };
  return database_of({{"key", fill}, {"meta", nullptr}});
}

} // namespace

TEST_CASE_FIXTURE(store_fixture,
                  "a snapshot for etcd keeps revisions, versions and leases") {
  CHECK(content_or_error(snapshot_of(*this), true) == "at 9999");
  ask(grant_lease{7, 60});
  ask(grant_lease{-7, 5});
  put("b", "1", 7);
  ask(transaction{.success = {put_key{"c", "", -7}, put_key{"a", "2"}}});
  put("b", "3", 7);
  CHECK(content_or_error(snapshot_of(*this), true)
        == "a=2(5,5,1) b=3(4,6,2)@7 c=(5,5,1)@-7 -7:5s,1 7:60s,1 at 9999");
  CHECK(content_or_error(snapshot_of(*this, "b"), true)
        == "b=3(4,6,2)@7 -7:5s,0 7:60s,1 at 9999");
  // A tree of three levels, with values of up to three pages.
  for (size_t i = 0; i < 300; ++i)
    put(std::to_string(i), std::string(30 * i, 'x'));
  CHECK((content_or_error(snapshot_of(*this), true)
         == keys_and_leases(*shared->state()) + "at 9999"));
}

TEST_CASE("a role keeps a range without a first key on its way to etcd") {
  using enum user_change::op_t;
  kv_state state;
  for (const auto& x :
       {user_change{add_role, "r"}, user_change{grant_range, "r", "", "m"}})
    REQUIRE(state.users.apply(x, version_t{1}) == store_error::none);
  std::string file;
  etcd::write_snapshot(state, {}, version_t{9},
                       [&](std::string_view y) { file += y; });
  kv_state back;
  etcd::read_snapshot(file, true, back);
  auto role = back.users.find_role("r").value();
  REQUIRE(role.size() == 1);
  CHECK(role.begin()->first.first == std::string(1, '\0'));
  CHECK(role.begin()->first.second == "m");
}

TEST_CASE("a snapshot is refused with the name that is not UTF-8") {
  using enum user_change::op_t;
  auto error_with = [](const std::string& user, const std::string& role) {
    kv_state state;
    for (const auto& x :
         {user_change{add_role, role}, user_change{add_user, user},
          user_change{grant_role, user, role}})
      REQUIRE(state.users.apply(x, version_t{1}) == store_error::none);
    std::string file;
    etcd::write_snapshot(state, {}, version_t{9},
                         [&](std::string_view y) { file += y; });
    return content_or_error(file, true);
  };
  CHECK(error_with("u", "r") == "at 9");
  CHECK(error_with("u\xf6", "r").starts_with("the name of the user 'u\\xf6'"));
  CHECK(error_with("u", "r\xf6").starts_with("the name of the role 'r\\xf6'"));
}

TEST_CASE("only the last change of a key comes along from etcd") {
  CHECK(content_or_error(
          database_with({"a", "b", "-a", "c", "b", "-c", "c", "-d"}), false)
        == "b=(2,6,1) c=(2,8,1) at 9");
  CHECK(content_or_error(database_with({"a", ""}), false) == "a=(2,2,1) at 3");
  // Its lease is missing.
  CHECK(content_or_error(database_with({"a"}, 7), false) == "a=(2,2,1) at 2");
}

TEST_CASE_FIXTURE(store_fixture,
                  "a damaged or foreign snapshot is refused with the reason") {
  auto says = [](std::string_view file, bool needs_hash,
                 std::string_view reason) {
    auto text = content_or_error(file, needs_hash);
    CHECK_MESSAGE(text.find(reason) != text.npos, text);
  };
  put("a", "some value");
  auto file = snapshot_of(*this);
  says(file.substr(0, file.size() / 2), true, "cut short");
  says(file.substr(0, file.size() - 1), true, "--skip-hash-check");
  says(file.substr(0, 30), true, "damaged");
  file[file.find("some value")] = 'S';
  says(file, true, "checksum");
  says(file, false, "checksum");
  says(database_of({{"logs", nullptr}}), true, "not one of etcd");
  says(database_with({std::string(max_key_size + 1, 'k')}), false,
       "4097 bytes");
  // The first page of the keys becomes its own child.
  using namespace etcd::bolt;
  auto circle = std::string{as_stored(page_head{3, branch_page, 1})}.append(
    as_stored(branch_element{.child = 3}));
  says(database_with({"a"}).replace(3 * 4096, circle.size(), circle), false,
       "no tree");
}
