#include "kvnode/store/kv_transaction.hpp"

#include "kvnode/support/store_fixture.hpp"

#include <string>
#include <utility>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

using parts = std::vector<transaction_part>;
using relation = key_comparison::relation_t;

transaction all_of(parts xs) {
  return {.success = std::move(xs)};
}

transaction either(transaction_part x, transaction_part y) {
  return {.success = {std::move(x)}, .failure = {std::move(y)}};
}

/// Has a=3(3,7,3) b=2(6,6,1)@7 c=1(2,2,1).
struct three_keys : store_fixture {
  three_keys() {
    put("c", "1");
    put("a", "0");
    put("a", "0");
    ask(grant_lease{7, 10});
    put("b", "2", 7);
    put("a", "3");
  }
};

} // namespace

TEST_CASE("the end of a prefix follows all keys with it") {
  CHECK(end_of_prefix("ab") == "ac");
  CHECK(end_of_prefix("a\x7f") == "a\x80");
  CHECK(end_of_prefix("a\xff\xff") == "b");
  CHECK(end_of_prefix("\xff") == all_keys.end);
  CHECK(end_of_prefix("") == all_keys.end);
}

TEST_CASE("a transaction is checked without the state") {
  using error = store_error;
  put_key a{"a"};
  put_key b{"b"};
  read_keys read{{"a"}};
  delete_keys a_to_c{{"a", "c"}};
  std::string too_long(max_key_size + 1, 'k');
  auto reads = [&](size_t n) { return parts(n, read); };
  std::vector<std::pair<parts, error>> cases{
    {{}, error::none},
    {{put_key{}}, error::key_missing},
    {{read_keys{}}, error::key_missing},
    {{delete_keys{}}, error::key_missing},
    {{transaction{.comparisons = {{}}}}, error::key_missing},
    {{put_key{too_long}}, error::key_too_long},
    {{put_key{.key = "a", .value = "v", .keeps_value = true}},
     error::value_provided},
    {{put_key{.key = "a", .lease = 1, .keeps_lease = true}},
     error::lease_provided},
    {{put_key{.key = "a", .lease = 1, .own_lease_seconds = 5}},
     error::lease_provided},
    {{put_key{.key = "a", .own_lease_seconds = max_lease_seconds + 1}},
     error::lease_too_long},
    {reads(128), error::none},
    {reads(129), error::too_many_parts},
    {{read, all_of(reads(126))}, error::none},
    {{read, all_of(reads(127))}, error::too_many_parts},
    {{a, b, read}, error::none},
    {{a, b, a}, error::duplicate_key},
    {{b, a_to_c}, error::duplicate_key},
    {{put_key{"c"}, a_to_c, a_to_c}, error::none},
    {{delete_keys{all_keys}, b}, error::duplicate_key},
    {{either(a, a), b}, error::none},
    {{either(a, a_to_c), read}, error::none},
    {{either(a, a_to_c), b}, error::duplicate_key},
    {{either(read, a), either(a, read)}, error::duplicate_key},
    {{either(read, all_of({a, a}))}, error::duplicate_key},
  };
  for (size_t i = 0; i < cases.size(); ++i) {
    CAPTURE(i);
    auto x = all_of(cases[i].first);
    CHECK(check(x) == cases[i].second);
    CHECK(store_fixture{}.ask(x).error == cases[i].second);
  }
}

TEST_CASE(
  "a transaction of any depth is run or refused, but never unreadable") {
  for (auto [depth, error] : {std::pair{128, store_error::none},
                              {129, store_error::too_many_parts},
                              {600, store_error::too_many_parts}}) {
    auto x = all_of({put_key{"a"}});
    for (int i = 1; i < depth; ++i) {
      transaction outer;
      outer.success.emplace_back(std::move(x));
      x = std::move(outer);
    }
    CHECK(store_fixture{}.ask(x).error == error);
  }
}

TEST_CASE("all ranges of a transaction are listed") {
  transaction x{
    .comparisons = {{.keys = {"a", "b"}}},
    .success = {put_key{.key = "c", .wants_previous = true}},
    .failure = {either(read_keys{{"d"}}, delete_keys{{"e", "f"}})},
  };
  std::string seen;
  for_each_range(x, [&](key_range keys, bool writes) {
    seen.append(writes ? " W" : " R").append(keys.key).append(keys.end);
  });
  CHECK(seen == " Rab Wc Rc Rd Wef");
  x.success.clear();
  CHECK(kind_of(x) == raft::request_kind::command);
  x.failure = {read_keys{{"d"}}};
  CHECK(kind_of(x) == raft::request_kind::query);
}

TEST_CASE("a read filters, sorts and limits, and counts the whole range") {
  using field = key_field;
  struct row {
    read_keys asked;
    std::string keys;
    uint64_t count = 3;
    bool more = false;
  };
  auto all = all_keys;
  std::vector<row> cases{
    {{{"b"}}, "b", 1},
    {{{"bb"}}, "", 0},
    {{{"a", "c"}}, "ab", 2},
    {{{"c", "a"}}, "", 0},
    {{{"b", all.end}}, "bc", 2},
    {{.keys = all, .limit = 1}, "a", 3, true},
    {{.keys = all, .limit = 3}, "abc"},
    {{.keys = all, .limit = 1, .count_only = true}, ""},
    {{.keys = all, .limit = 2, .descending = true}, "cb", 3, true},
    {{.keys = all, .sort_by = field::created}, "cab"},
    {{.keys = all, .sort_by = field::modified, .descending = true}, "abc"},
    {{.keys = all, .sort_by = field::writes}, "bca"},
    {{.keys = all, .sort_by = field::writes, .descending = true}, "abc"},
    {{.keys = all, .limit = 1, .sort_by = field::value, .keys_only = true},
     "c",
     3,
     true},
    {{.keys = all, .min_modified = version_t{6}}, "ab"},
    {{.keys = all, .limit = 1, .max_modified = version_t{2}}, "c"},
    {{.keys = all, .min_created = version_t{4}}, "b"},
    {{.keys = all, .max_created = version_t{3}}, "ac"},
    {{.keys = all, .revision = version_t{5}, .limit = 1}, "a", 2, true},
  };
  three_keys kv;
  for (size_t i = 0; i < cases.size(); ++i) {
    CAPTURE(i);
    auto got = kv.one(cases[i].asked);
    CHECK(keys_in(got) == cases[i].keys);
    CHECK(got.count == cases[i].count);
    CHECK(got.more == cases[i].more);
    CHECK(got.revision == version_t{7});
  }
  CHECK(keys_in(kv.one(read_keys{.keys = all, .page_bytes = 1})) == "ab");
  CHECK(
    keys_in(kv.one(read_keys{.keys = all, .keys_only = true, .page_bytes = 2}))
    == "abc");
  CHECK(keys_in(kv.one(read_keys{.keys = all, .page_bytes = 4})) == "abc");
  auto bare = kv.one(read_keys{.keys = {"b"}, .keys_only = true});
  CHECK(show(bare.records.at(0)) == "b=(6,6,1)@7");
}

TEST_CASE("a comparison must hold for all keys of its range") {
  using field = key_field;
  std::vector<std::pair<key_comparison, bool>> cases{
    {{{"a"}, field::writes, relation::equal, 3}, true},
    {{{"a"}, field::writes, relation::not_equal, 3}, false},
    {{{"a"}, field::created, relation::less, 4}, true},
    {{{"a"}, field::created, relation::less, 3}, false},
    {{{"a"}, field::modified, relation::greater, 6}, true},
    {{{"a"}, field::modified, relation::greater, 7}, false},
    {{{"a"}, field::modified, relation::greater, -1}, true},
    {{{"b"}, field::lease, relation::equal, 7}, true},
    {{{"a"}, field::value, relation::equal, 0, "3"}, true},
    {{{"a"}, field::value, relation::less, 0, "\xff"}, true},
    {{{"x"}, field::created, relation::equal, 0}, true},
    {{{"x"}, field::value, relation::equal, 0, ""}, false},
    {{{"x"}, field::value, relation::not_equal, 0, "v"}, false},
    {{all_keys, field::writes, relation::greater, 0}, true},
    {{all_keys, field::lease, relation::equal, 0}, false},
    {{{"x", "z"}, field::writes, relation::greater, 0}, false},
  };
  three_keys kv;
  for (size_t i = 0; i < cases.size(); ++i) {
    CAPTURE(i);
    CHECK(
      kv.ask(transaction{.comparisons = {cases[i].first}}).transaction.succeeded
      == cases[i].second);
  }
}

TEST_CASE("parts see the earlier ones, and comparisons the state before") {
  three_keys kv;
  transaction nested{.comparisons = {{.keys = {"d"}}},
                     .success = {delete_keys{{"a", "c"}, true}}};
  auto got
    = kv.ask(all_of({read_keys{all_keys}, put_key{"d"}, nested,
                     read_keys{all_keys}, read_keys{all_keys, version_t{7}}}));
  std::string seen;
  for (auto& x : got.transaction.parts)
    seen += keys_in(x) + std::to_string(x.revision.value) + " ";
  CHECK(seen == "abc7 8 8 cd8 abc8 ");
  auto& deleted = got.transaction.parts[2].parts.at(0);
  CHECK(keys_in(deleted) == "ab");
  CHECK(deleted.count == 2);
  CHECK(got.revision == version_t{8});
  CHECK(kv.changes_from(8)
        == "d=(0,0,0)>d=(8,8,1) a=3(3,7,3)>a=(0,8,0) b=2(6,6,1)@7>b=(0,8,0) ");
}

TEST_CASE("a put returns the previous key, and can keep its value or lease") {
  three_keys kv;
  auto got = kv.one(put_key{
    .key = "b", .value = "x", .wants_previous = true, .keeps_lease = true});
  CHECK(show(got.records.at(0)) == "b=2(6,6,1)@7");
  kv.one(put_key{.key = "c", .lease = 7, .keeps_value = true});
  CHECK(kv.one(put_key{.key = "d", .wants_previous = true}).records.empty());
  CHECK(kv.dump() == "a=3(3,7,3) b=x(6,8,2)@7 c=1(2,9,2)@7 d=(10,10,1) ");
}

TEST_CASE("a transaction that fails or changes no key makes no revision") {
  three_keys kv;
  kv.ask(compact_history{version_t{3}});
  auto before = bytes_of(kv.store);
  std::vector<std::pair<transaction_part, store_error>> cases{
    {put_key{.key = "x", .lease = 8}, store_error::lease_not_found},
    {put_key{.key = "x", .keeps_value = true}, store_error::key_not_found},
    {put_key{.key = "x", .keeps_lease = true}, store_error::key_not_found},
    {read_keys{{"a"}, version_t{2}}, store_error::compacted},
    {read_keys{{"a"}, version_t{8}}, store_error::future_revision},
  };
  for (auto& [part, error] : cases)
    CHECK(kv.ask(all_of({put_key{"a"}, all_of({part})})).error == error);
  CHECK(kv.run(delete_keys{{"x", "z"}}).revision == version_t{7});
  CHECK(bytes_of(kv.store) == before);
}

TEST_CASE("a transaction that exceeds a limit is taken back") {
  auto x = all_of({put_key{.key = "n", .own_lease_seconds = 5}, put_key{"c"},
                   delete_keys{{"a", "c"}}, read_keys{all_keys}});
  for (transaction_limits limits : {transaction_limits{.result_bytes = 129},
                                    {.steps = 3},
                                    {.deletes = 1}}) {
    three_keys kv;
    auto before = bytes_of(kv.store);
    auto run = [&](transaction_limits bound) {
      value_reader reader;
      return run_with(reader, *kv.shared, x, version_t{8}, bound).error;
    };
    CHECK(run(limits) == store_error::too_much);
    CHECK(bytes_of(kv.store) == before);
    CHECK(kv.ask(describe_store{}).live_bytes == 6);
    CHECK(run({.result_bytes = 130, .steps = 4, .deletes = 2})
          == store_error::none);
  }
}

TEST_CASE("nested parts cannot repeat costly work without limit") {
  store_fixture kv;
  transaction inner;
  SUBCASE("comparisons of large values") {
    kv.put("a", std::string(1 << 20, 'v'));
    inner.comparisons.assign(64, {.keys = {"a"},
                                  .field = key_field::value,
                                  .relation = relation::greater});
  }
  SUBCASE("comparisons of many small values") {
    for (auto i = 0; i < 300; ++i)
      kv.put("k" + std::to_string(i));
    inner.comparisons.assign(
      64, {.keys = {"k", "l"}, .field = key_field::value, .value = "v"});
  }
  SUBCASE("sorted reads of long keys") {
    for (auto i = 0; i < 300; ++i)
      kv.put(std::string(4000, 'k') + std::to_string(i));
    read_keys asked{.keys = all_keys, .limit = 1};
    asked.descending = true;
    inner.success.assign(64, asked);
  }
  auto error_of = [&](size_t count, bool writes) {
    parts xs(count, inner);
    if (writes)
      xs.emplace_back(put_key{"z"});
    return kv.ask(all_of(xs)).error;
  };
  CHECK(error_of(63, false) == store_error::too_much);
  INFO("members with 0.3.0 would apply it");
  CHECK(error_of(40, true) == store_error::none);
  kv.ask(member_record{raft::server_id{1}, "one", {}, {.by_memory = 1 << 30}});
  CHECK(error_of(40, true) == store_error::too_much);
  for (auto writes : {false, true})
    CHECK(error_of(2, writes) == store_error::none);
}

TEST_CASE("a page that would be too large is cut short") {
  kvnode::testing::store_fixture x;
  for (const auto* key : {"a", "b", "c"})
    x.put(key, std::string(1000, 'v'));
  value_reader reader;
  auto read = [&](read_keys asked) {
    return run_with(reader, *x.shared, {.success = {asked}}, {},
                    {.result_bytes = 2500});
  };
  auto all = kvnode::testing::all_keys;
  auto page = read({.keys = all, .limit = 10}).transaction.parts.at(0);
  CHECK(kvnode::testing::keys_in(page) == "ab");
  CHECK(page.more);
  CHECK(page.count == 3);
  CHECK(!read({.keys = all, .limit = 10, .keys_only = true})
           .transaction.parts.at(0)
           .more);
  CHECK(read({.keys = all}).error == store_error::too_much);
}
