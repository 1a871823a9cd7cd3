#include "kvnode/store/key_table.hpp"
#include "kvnode/store/kv_view.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <atomic>
#include <map>
#include <random>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

/// The right answers: a copy of the state for each revision.
struct model {
  struct key {
    std::string value;
    key_record numbers;

    std::string text(std::string_view name) const {
      auto all = numbers;
      all.key = name;
      all.value = value;
      return show(all);
    }
  };

  void put(const std::string& name, const std::string& value, lease_id lease) {
    auto old = keys[name];
    auto created = old.numbers.writes > 0 ? old.numbers.created : entry;
    keys[name] = {value,
                  {{}, {}, created, entry, old.numbers.writes + 1, lease}};
    changes[entry.value] += old.text(name) + ">" + keys[name].text(name) + " ";
  }

  template <class Predicate>
  void erase_if(Predicate matches) {
    std::erase_if(keys, [&](auto& x) {
      if (!matches(x.first, x.second.numbers))
        return false;
      changes[entry.value] += x.second.text(x.first) + ">"
                              + show({.key = x.first, .modified = entry}) + " ";
      return true;
    });
  }

  void end_entry() {
    if (changes.contains(entry.value))
      states[entry.value] = keys;
  }

  uint64_t newest() const {
    return states.rbegin()->first;
  }

  /// Returns the first keys of a range, and how many it has.
  std::string read(const read_keys& x) const {
    std::string result;
    uint64_t count = 0;
    for (auto& [name, found] :
         std::prev(states.upper_bound(x.revision.value))->second)
      if (x.keys.contains(name) && count++ < x.limit)
        result += found.text(name);
    return result + std::to_string(count);
  }

  std::string changes_from(uint64_t revision) const {
    std::string result;
    for (auto i = changes.lower_bound(revision); i != changes.end(); ++i)
      result += i->second;
    return result;
  }

  version_t entry;
  std::map<std::string, key> keys;
  std::map<uint64_t, std::map<std::string, key>> states{{1, {}}};
  std::map<uint64_t, std::string> changes;
  uint64_t compacted = 1;
};

/// Gives random commands to a model and to two stores.
struct random_run {
  random_run(uint32_t seed, uint64_t number_of_names)
    : rng(seed),
      names(number_of_names) {
    both(grant_lease{1, 10});
  }

  uint64_t draw(uint64_t end) {
    return rng() % end;
  }

  std::string any_name() {
    return "k" + std::to_string(draw(names));
  }

  uint64_t any_revision() {
    return wanted.compacted + draw(wanted.newest() - wanted.compacted + 1);
  }

  void both(const store_request& x) {
    auto payload = encode_request(x);
    REQUIRE(one.apply(payload) == two.apply(payload));
  }

  void write() {
    wanted.entry = version_t{one.last.value + 1};
    auto name = any_name();
    auto kind = draw(20);
    if (kind < 12) {
      put_some();
    } else if (kind < 18) {
      auto end = kind < 16 ? "" : name + (draw(4) == 0 ? "9" : "1");
      key_range range{name, end};
      both(transaction{.success = {delete_keys{range, true}}});
      wanted.erase_if([&](auto& x, auto&) { return range.contains(x); });
    } else if (kind == 18) {
      both(revoke_lease{1});
      wanted.erase_if([](auto&, auto& x) { return x.lease == 1; });
      both(grant_lease{1, 10});
    } else if (draw(4) == 0) {
      wanted.compacted = any_revision();
      both(compact_history{version_t{wanted.compacted}});
    }
    wanted.end_entry();
  }

  void put_some() {
    std::map<std::string, std::string> pairs;
    for (auto n = draw(names / 20 + 2); n > 0; --n)
      pairs[any_name()] = std::string(draw(12), 'v');
    transaction x;
    for (auto& [name, value] : pairs) {
      lease_id lease = draw(8) == 0 ? 1 : 0;
      x.success.emplace_back(put_key{name, value, lease});
      wanted.put(name, value, lease);
    }
    x.failure.emplace_back(put_key{"makes it a command"});
    both(x);
  }

  void check_read(store_fixture& kv) {
    auto first = any_name();
    auto end = draw(2) == 0 ? any_name() : std::string(draw(2), '\0');
    auto revision = draw(2) == 0 ? wanted.newest() : any_revision();
    read_keys x{{first, end}, version_t{revision}, 1 + draw(20)};
    auto got = kv.one(x);
    std::string text;
    for (auto& record : got.records)
      text += show(record);
    REQUIRE(text + std::to_string(got.count) == wanted.read(x));
  }

  /// Replaces the second store by a snapshot of the first, which goes on meanwhile.
  void transfer() {
    auto expected = bytes_of(two.store);
    auto view = one.store.view();
    bytes got;
    for (auto piece = 1 + draw(expected.size()); view->read(got, piece);)
      if (draw(1 + 2000 / piece) == 0)
        write();
    view.reset();
    REQUIRE(got == expected);
    load(two.store, bytes_of(one.store), 1 + draw(100));
  }

  std::mt19937 rng;
  uint64_t names;
  model wanted;
  store_fixture one;
  store_fixture two;
};

bool is_loaded(store_fixture& to, bytes_view from) {
  try {
    load(to.store, from);
    return true;
  } catch (const std::runtime_error&) {
    return false;
  }
}

} // namespace

TEST_CASE("the hash of keys is SipHash-2-4") {
  std::string text;
  for (char x = 0; x < 15; ++x)
    text += x;
  CHECK(sip_hash({0x0706050403020100, 0x0f0e0d0c0b0a0908}, text)
        == 0xa129ca6149be45e5);
}

TEST_CASE("a version keeps the largest numbers, with and without a lease") {
  constexpr auto last = stored_version::max_revision;
  constexpr value_ref value{UINT64_MAX, INT32_MAX, UINT32_MAX};
  for (auto& given : {stored_record{"k", value, last - 1, last, UINT64_MAX, -1},
                      stored_record{"k", value, last - 1, last, 1ULL << 32, 0},
                      stored_record{.key = "k", .modified = last}}) {
    auto* x = stored_version::make(given, nullptr);
    CHECK(show(x->record("k").with("v")) == show(given.with("v")));
    CHECK(x->value() == given.value);
    CHECK(x->lease() == given.lease);
    CHECK(is_live(x) == (given.writes > 0));
    stored_version::destroy(x);
  }
}

TEST_CASE("reads, changes and snapshots equal those of copies of past states") {
  for (uint32_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    random_run run{seed, seed % 2 == 0 ? 12u : 700u};
    for (int i = 1; i <= 300; ++i) {
      run.write();
      run.check_read(i % 2 == 0 ? run.one : run.two);
      if (i % 50 != 0)
        continue;
      run.transfer();
      auto first = run.any_revision();
      auto changes = run.wanted.changes_from(first);
      REQUIRE(run.one.changes_from(first) == changes);
      REQUIRE(run.two.changes_from(first) == changes);
      for (store_request x : {store_request{describe_store{}},
                              {hash_store{version_t{first}}},
                              {describe_lease{1, true}}})
        REQUIRE(run.one.store.query(encode_request(x))
                == run.two.store.query(encode_request(x)));
    }
  }
}

TEST_CASE("compaction keeps its own revision, also a delete") {
  store_fixture kv;
  kv.put("a", std::string(1000, 'v'));
  kv.put("a");
  auto hash = kv.ask(hash_store{}).hash;
  kv.one(delete_keys{{"a"}});
  CHECK(kv.ask(hash_store{}).hash != hash);
  CHECK(kv.ask(hash_store{version_t{3}}).hash == hash);
  CHECK(kv.ask(describe_store{}).history_bytes > 1000);
  auto compact = [&](uint64_t x) {
    return kv.ask(compact_history{version_t{x}}).error;
  };
  CHECK(compact(5) == store_error::future_revision);
  CHECK(compact(4) == store_error::none);
  CHECK(compact(4) == store_error::compacted);
  CHECK(kv.ask(describe_store{}).history_bytes < 200);
  CHECK(kv.ask(hash_store{version_t{3}}).error == store_error::compacted);
  CHECK(kv.changes_from(4) == "a=v(2,3,2)>a=(0,4,0) ");
  auto early = kv.shared->read(version_t{3}, nullptr, nullptr);
  CHECK(early.compacted == version_t{4});
}

TEST_CASE("a reader stops only between entries, and keeps what it reads") {
  store_fixture kv;
  kv.ask(transaction{.success = {put_key{"a", "1"}, put_key{"b", "1"}}});
  kv.put("a", "2");
  std::string seen;
  auto progress = kv.shared->read(
    version_t{1},
    [&](const stored_key_change& x) {
      kv.one(delete_keys{all_keys});
      kv.put("c", "3");
      kv.ask(compact_history{kv.last});
      seen += show(x);
    },
    [] { return false; });
  CHECK(seen == "a=(0,0,0)>a=1(2,2,1) b=(0,0,0)>b=1(2,2,1) ");
  CHECK(progress.next == version_t{3});
  CHECK(kv.shared->read(version_t{99}, nullptr, nullptr).next == version_t{99});
}

TEST_CASE("a waiter is woken once, by a later revision or a snapshot") {
  store_fixture kv;
  int calls = 0;
  auto wait = [&](uint64_t seen) {
    kv.shared->wake_after(&calls, version_t{seen}, [&] { ++calls; });
  };
  wait(0);
  CHECK(calls == 1);
  wait(1);
  wait(2);
  kv.put("a");
  CHECK(calls == 1);
  kv.put("a");
  kv.put("a");
  CHECK(calls == 2);
  wait(4);
  kv.shared->wake_after(&calls, {}, nullptr);
  kv.put("a");
  CHECK(calls == 2);
  store_fixture ahead;
  ahead.last = index_t{10};
  ahead.put("a");
  wait(5);
  load(kv.store, bytes_of(ahead.store));
  CHECK(calls == 3);
}

TEST_CASE("other threads see whole entries while history is compacted") {
  store_fixture kv;
  std::atomic<bool> is_over{false};
  size_t wrong = 0;
  std::thread reader{[&] {
    bytes value;
    for (version_t next{1}; !is_over;) {
      // Each entry writes "a" first.
      auto first = kv.shared->find("a", value).record.modified;
      auto second = kv.shared->find("b", value);
      wrong += !second.needs_store && second.record.modified < first ? 1 : 0;
      std::string keys;
      auto progress = kv.shared->read(
        next,
        [&](const stored_key_change& stored) {
          value_reader values;
          auto x = values.load(stored);
          keys += x.now.key;
          wrong += x.now.value != std::to_string(x.now.writes) ? 1 : 0;
          wrong += x.before.writes + 1 != x.now.writes ? 1 : 0;
        },
        [&] {
          wrong += std::exchange(keys, {}) != "ab" ? 1 : 0;
          return true;
        });
      next = std::max(progress.next, progress.compacted);
    }
  }};
  for (int i = 1; i <= 3000; ++i) {
    auto value = std::to_string(i);
    kv.ask(transaction{.success = {put_key{"a", value}, put_key{"b", value}}});
    if (i % 50 == 0)
      kv.ask(compact_history{kv.last});
    if (i % 170 == 0)
      load(kv.store, bytes_of(kv.store));
  }
  is_over = true;
  reader.join();
  CHECK(wrong == 0);
}

TEST_CASE("a view goes on where its search for an old version has stopped") {
  store_fixture kv;
  kv.put("a", "old");
  kv.put("b");
  kv.ask(compact_history{kv.last});
  auto expected = bytes_of(kv.store);
  auto view = kv.store.view();
  auto put = encode(command{.op = command::op_t::put, .key = "a"});
  for (size_t i = 0; i < kv_view::max_passed_over + 10; ++i)
    kv.apply(put);
  bytes got;
  CHECK(view->read(got, whole));
  kv.one(delete_keys{all_keys});
  kv.put("c");
  kv.ask(compact_history{kv.last});
  CHECK_FALSE(view->read(got, whole));
  CHECK(got == expected);
}

TEST_CASE("the switch gives the same state after a log and after a snapshot") {
  store_fixture one{false};
  store_fixture two{false};
  auto put = encode(command{.op = command::op_t::put, .key = "a"});
  one.apply(put);
  one.apply(put);
  one.apply(encode(command{.op = command::op_t::put, .key = "b"}));
  one.apply(encode(command{.op = command::op_t::del, .key = "b"}));
  CHECK(one.run(put_key{"c"}).error == store_error::not_switched);
  CHECK(one.run(read_keys{{"a"}}).error == store_error::not_switched);
  CHECK_FALSE(one.shared->present().has_history);
  load(two.store, bytes_of(one.store));
  two.last = one.last;
  for (auto* x : {&one, &two}) {
    x->upgrade();
    CHECK(x->shared->present().compacted == version_t{6});
    CHECK(x->dump(6) == "a=(2,2,1) ");
    x->apply(put);
    CHECK(x->changes_from(6) == "a=(2,2,1)>a=(2,7,2) ");
  }
  CHECK(bytes_of(one.store) == bytes_of(two.store));
  auto version_of = one.store.runnable_versions().of_command;
  CHECK(version_of(put) == 1);
  CHECK(version_of(encode_request(grant_lease{})) == 2);
}

TEST_CASE("a snapshot of format 2 has the documented bytes") {
  store_fixture kv;
  kv.ask(grant_lease{9, 30});
  kv.ask(member_record{raft::server_id{7}, "n", "url"});
  kv.put("a", "xy", 9);
  kv.one(delete_keys{{"a"}});
  kv.ask(compact_history{kv.last});
  auto numbers = [](std::initializer_list<char> xs) {
    std::string result;
    for (auto x : xs)
      result.append(1, x).append(7, '\0');
    return result;
  };
  CHECK(bytes_of(kv.store)
        == raft::to_bytes(
          numbers({2, 5, 5, 1, 1}) + numbers({9, 30, 2, 0}) + numbers({1, 3, 7})
          + "nurl" + numbers({1, 2, 4, 4, 1, 9}) + "axy"
          + numbers({1, 0, 5, 0, 0, 0}) + "a" + numbers({0, 0, 0, 0, 0, 0})));
}

TEST_CASE("a damaged snapshot of format 2 is refused or loaded as it is") {
  store_fixture kv;
  kv.ask(grant_lease{1, 30});
  kv.ask(member_record{raft::server_id{7}, "n", "url"});
  kv.put("a", "1", 1);
  kv.put("b", "2", 1);
  kv.put("a", "3");
  kv.ask(compact_history{kv.last});
  kv.one(delete_keys{{"a"}});
  auto all = bytes_of(kv.store);
  store_fixture to;
  for (size_t at = 0; at < all.size(); ++at) {
    CAPTURE(at);
    REQUIRE_FALSE(is_loaded(to, bytes_view{all}.first(at)));
    for (auto bits : {std::byte{1}, std::byte{6}, std::byte{0x80}}) {
      auto damaged = all;
      damaged[at] ^= bits;
      if (!is_loaded(to, damaged))
        continue;
      REQUIRE(bytes_of(to.store) == damaged);
      // A key with an unknown lease would crash this.
      to.one(delete_keys{all_keys});
    }
  }
}
