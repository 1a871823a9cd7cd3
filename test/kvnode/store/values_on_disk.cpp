// The store with its files and the tasks that work on them, but without a group.

#include "kvnode/store/kv_view.hpp"
#include "kvnode/support/memory_values.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <random>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;
using raft::in_machine::disk_wait;

namespace {

std::string value_of(uint64_t number, size_t size = 300) {
  auto result = "<" + std::to_string(number) + ">";
  result.resize(std::max(size, result.size()), '.');
  return result;
}

/// One process with a store. Its tasks run only when it says so.
struct member_process {
  explicit member_process(memory_values& files, const bytes& checkpoint = {},
                          uint64_t recent_bytes = 2048)
    : kv{checkpoint.empty(),
         std::make_shared<value_folder>(
           files.mount(), value_settings{.runner =
                                           [to = tasks](auto lane, auto task) {
                                             to->post(lane, std::move(task));
                                           },
                                         .recent_bytes = recent_bytes,
                                         .block_bytes = 512,
                                         .least_file_bytes = 8192})} {
    kv.store.enter_version(4);
    if (checkpoint.empty())
      return;
    try {
      auto loader = kv.store.checkpoint_loader();
      loader->write(checkpoint);
      loader->finish();
    } catch (...) {
      tasks->stop();
      throw;
    }
    kv.last = kv.shared->present().newest;
  }

  ~member_process() {
    tasks->stop();
  }

  member_process(const member_process&) = delete;
  member_process& operator=(const member_process&) = delete;

  /// Reads a view to its end while the tasks run.
  bytes read(std::unique_ptr<state_view> view) const {
    bytes result;
    while (view->read(result, 200))
      tasks->run_all();
    return result;
  }

  bytes take_checkpoint() {
    auto result = read(kv.store.own_checkpoints()->take_checkpoint());
    kv.store.own_checkpoints()->checkpoint_stored();
    tasks->run_all();
    return result;
  }

  void keep_up(int pieces = 1) {
    for (; pieces > 0; --pieces) {
      kv.ask(upkeep_piece{});
      tasks->run_all();
    }
  }

  void fill() {
    for (auto i = 0; i < 60; ++i)
      kv.put(std::to_string(i), value_of(i));
    tasks->run_all();
  }

  /// Lets the cleaner have the replaced values.
  void forget_history() {
    kv.ask(compact_history{kv.shared->present().newest});
    keep_up();
  }

  /// Writes so much that the earlier values have left the memory.
  void push_out() {
    for (auto i = 0; i < 4; ++i)
      kv.put("zz", value_of(0, 1000));
    tasks->run_all();
  }

  void scrub() {
    auto order = kv.shared->upkeep().scrubs.give();
    for (auto i = 0; !kv.shared->upkeep().scrubs.is_done(order); ++i) {
      REQUIRE(i < 100);
      keep_up();
    }
  }

  /// Makes one attempt at a request, as the library does.
  std::optional<store_result> attempt(const store_request& x, disk_wait& wait) {
    auto payload = encode_request(x);
    auto earlier = std::exchange(wait, nullptr);
    auto is_command = kind_of(x) == raft::request_kind::command;
    auto& answer = kv.answers.emplace_back(
      is_command ? kv.store.try_apply({kv.last + 1, kv.term}, payload, wait)
                 : kv.store.try_query(payload, wait));
    if (wait)
      return std::nullopt;
    kv.last = kv.last + (is_command ? 1 : 0);
    return *decode_result(answer);
  }

  damage_table& damage() const {
    return kv.shared->state()->damage;
  }

  std::shared_ptr<task_queues> tasks = std::make_shared<task_queues>();
  store_fixture kv;
};

transaction only(transaction_part x) {
  return {.success = {std::move(x)}};
}

key_comparison has_value(key_range keys, std::string_view value,
                         key_comparison::relation_t relation
                         = key_comparison::relation_t::equal) {
  return {.keys = keys,
          .field = key_field::value,
          .relation = relation,
          .value = value};
}

/// Takes one random step of a client or a task.
void take_step(member_process& x, std::mt19937_64& rng) {
  auto key = "k" + std::to_string(rng() % 30);
  auto choice = rng() % 20;
  if (choice < 6)
    x.kv.put(key, value_of(rng(), rng() % 700));
  else if (choice == 6)
    x.kv.one(delete_keys{{key}});
  else if (choice == 7)
    x.kv.ask(compact_history{x.kv.last
                             - rng() % std::min<uint64_t>(8, x.kv.last.value)});
  else if (choice == 8)
    x.kv.ask(upkeep_piece{});
  else if (choice == 9 && rng() % 16 == 0)
    x.kv.shared->upkeep().shrinks.give();
  else
    x.tasks->run_one(rng() % 2 == 0 ? disk_lane::write : disk_lane::clean);
}

} // namespace

TEST_CASE(
  "after a power failure at any step, a checkpoint has all its values") {
  size_t torn = 0;
  uint64_t removed = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 rng{seed};
    memory_values files{seed};
    // The stored checkpoint, and the state that it stands for.
    bytes stored;
    bytes state;
    for (auto start = 0; start < 8; ++start, torn += files.lose_power()) {
      member_process x{files, stored};
      REQUIRE((stored.empty() || x.read(x.kv.store.view()) == state));
      std::unique_ptr<state_view> view;
      bytes next;
      bytes next_state;
      for (auto steps = rng() % 700; steps > 0; --steps) {
        take_step(x, rng);
        files.is_full = [is_full = steps % 200 > 180] { return is_full; };
        if (!view && rng() % 30 == 0) {
          // Without running any task, and also on a full disk.
          next_state.clear();
          kv_view{x.kv.shared->state()}.read(next_state, 1 << 20);
          next.clear();
          view = x.kv.store.own_checkpoints()->take_checkpoint();
        }
        try {
          if (!view || view->read(next, 400))
            continue;
          // The library may fail to store it, or end before it has told the store.
          auto fate = rng() % 4;
          if (fate > 0)
            std::tie(stored, state) = std::pair{next, next_state};
          if (fate > 1)
            x.kv.store.own_checkpoints()->checkpoint_stored();
        } catch (const raft::in_machine::snapshot_postponed& why) {
          CHECK(why.is_disk_full);
        }
        view.reset();
      }
      files.is_full = [] { return false; };
    }
    removed += files.removed;
  }
  CHECK(torn > 20);
  CHECK(removed > 100);
}

TEST_CASE("a file that no checkpoint has listed goes when it is cleaned") {
  memory_values files;
  member_process x{files};
  for (uint64_t i = 0; i < 500; ++i) {
    x.kv.put("a", value_of(i, 1000));
    x.kv.ask(compact_history{x.kv.last});
    x.keep_up();
  }
  CHECK(files.size() < 50'000);
}

TEST_CASE("the last file ends before its dead values take much memory") {
  memory_values files;
  member_process x{files};
  // Together, they are far from filling a file.
  for (auto i = 0; i < 2000; ++i) {
    x.kv.put("flag", "x");
    if (i % 100 == 0)
      x.forget_history();
  }
  x.take_checkpoint();
  CHECK(files.named.rbegin()->first > 1);
}

TEST_CASE("the files follow the size of the keys and their history") {
  memory_values files;
  member_process x{files};
  std::mt19937_64 rng{1};
  constexpr uint64_t keys = 400;
  uint64_t largest = 0;
  for (uint64_t i = 0; i < 11 * keys; ++i) {
    // Some keys change seldom, and keep their files from dying by themselves.
    x.kv.put(std::to_string(i < keys ? i : rng() % (1 + rng() % keys)),
             value_of(i, 1000));
    if (i % 50 != 49)
      continue;
    x.kv.ask(compact_history{x.kv.last});
    x.keep_up();
    largest = std::max(largest, files.size());
    x.take_checkpoint();
  }
  CHECK(largest < keys * 1000 * 5 / 2);
  SUBCASE("a shrink leaves hardly any garbage") {
    auto order = x.kv.shared->upkeep().shrinks.give();
    x.keep_up(3);
    CHECK(x.kv.shared->upkeep().cleaned_order() == order);
    x.take_checkpoint();
    CHECK(files.size() < keys * 1000 * 21 / 20);
  }
  SUBCASE("a shrink waits for the views that began before its compaction") {
    auto& upkeep = x.kv.shared->upkeep();
    auto earlier = x.kv.store.own_checkpoints()->take_checkpoint();
    x.kv.one(delete_keys{all_keys});
    x.kv.put("a", "");
    x.kv.ask(compact_history{x.kv.last});
    auto order = upkeep.shrinks.give();
    x.keep_up(3);
    CHECK(upkeep.cleaned_order() < order);
    CHECK(!upkeep.has_garbage());
    // Otherwise views and orders that overlap would hold it up for ever.
    kv_view later{x.kv.shared->state()};
    x.kv.put("a", "");
    x.kv.ask(compact_history{x.kv.last});
    upkeep.shrinks.give();
    earlier.reset();
    x.keep_up(3);
    CHECK(upkeep.cleaned_order() == order);
    x.take_checkpoint();
    CHECK(files.size() < 20'000);
  }
  SUBCASE("the space of deleted keys comes back without further writes") {
    x.kv.one(delete_keys{all_keys});
    x.kv.put("a", "");
    x.kv.ask(compact_history{x.kv.last});
    x.keep_up(2);
    CHECK(x.kv.shared->folder()->obsolete_bytes() > keys * 1000);
    x.take_checkpoint();
    CHECK(files.size() < 20'000);
  }
}

TEST_CASE(
  "no request waits for the disk, or has an effect before it has its values") {
  auto a = value_of(1);
  auto b = value_of(2);
  using enum key_comparison::relation_t;
  std::vector<store_request> requests{
    only(read_keys{{"a"}}),
    only(read_keys{all_keys, version_t{3}}),
    only(read_keys{.keys = all_keys, .limit = 1, .sort_by = key_field::value}),
    only(put_key{.key = "a",
                 .value = "new",
                 .own_lease_seconds = 5,
                 .wants_previous = true}),
    only(put_key{.key = "a", .keeps_value = true}),
    only(delete_keys{{"a", "c"}, true}),
    transaction{{has_value({"a"}, a), has_value({"b"}, b)},
                {put_key{"c", "yes"}},
                {put_key{"c", "no"}}},
    transaction{{has_value({"a", "c"}, b, less)},
                {put_key{"c", "yes"}},
                {put_key{"c", "no"}}},
    hash_store{},
  };
  for (size_t i = 0; i < requests.size(); ++i) {
    CAPTURE(i);
    memory_values files;
    memory_values cached_files;
    member_process cold{files};
    member_process warm{cached_files};
    for (auto* x : {&cold, &warm}) {
      x->kv.put("a", a);
      x->kv.put("b", b);
      x->push_out();
    }
    auto before = bytes_of(cold.kv.store);
    // As on a file system that cannot read without waiting.
    files.percent_cached = 0;
    disk_wait wait;
    REQUIRE_FALSE(cold.attempt(requests[i], wait));
    CHECK_FALSE(wait());
    CHECK(files.slow_reads == 0);
    disk_wait none;
    CHECK(cold.attempt(only(read_keys{{"zz"}}), none));
    files.percent_cached = 100;
    CHECK(bytes_of(cold.kv.store) == before);
    files.percent_cached = 0;
    cold.tasks->run_all();
    REQUIRE(wait());
    REQUIRE(cold.attempt(requests[i], wait));
    warm.kv.ask(requests[i]);
    CHECK(cold.kv.answers.back() == warm.kv.answers.back());
    CHECK(cold.read(cold.kv.store.view()) == bytes_of(warm.kv.store));
  }
}

TEST_CASE(
  "a member fetches nothing for the result of another member's client") {
  memory_values files;
  member_process x{files};
  x.kv.store.limit_answers(
    std::make_shared<answer_budget>(1 << 20, std::chrono::seconds(1)));
  x.kv.put("a", value_of(1));
  x.push_out();
  files.percent_cached = 0;
  disk_wait wait;
  auto result = x.attempt(only(delete_keys{{"a"}, true}), wait);
  REQUIRE(result);
  CHECK(result->error == store_error::result_dropped);
  CHECK(x.kv.one(read_keys{{"a"}}).count == 0);
}

TEST_CASE("a view that nobody reads holds up no query, and keeps one fetch") {
  memory_values files;
  member_process x{files};
  for (uint64_t i = 0; i < 40; ++i)
    x.kv.put(std::to_string(10 + i), value_of(i, 100'000));
  x.push_out();
  files.percent_cached = 0;
  kv_view view{x.kv.shared->state()};
  bytes content;
  std::weak_ptr<value_fetch> first;
  while (content.size() < 3'500'000) {
    view.read(content, 300'000);
    first = first.expired() && content.size() < 100'000 ? view.fetch() : first;
    x.tasks->run_all();
  }
  CHECK(first.expired());
  disk_wait wait;
  REQUIRE_FALSE(x.attempt(transaction{.success = {read_keys{{"10"}}}}, wait));
  x.tasks->run_all();
  CHECK(wait());
}

TEST_CASE("a store whose disk is full takes no more than its memory holds") {
  memory_values files;
  member_process x{files};
  files.is_full = [] { return true; };
  disk_wait wait;
  auto taken = 0;
  for (; x.attempt(only(put_key{std::to_string(taken), value_of(1)}), wait);
       ++taken) {
    REQUIRE(taken < 40);
    x.tasks->run_all();
  }
  // A disk that is only slow stops it after seven. Here, the deletes behind them must get through.
  CHECK(taken > 20);
  auto before = x.kv.dump();
  CHECK_THROWS_AS(x.take_checkpoint(), raft::in_machine::snapshot_postponed);
  CHECK_FALSE(wait());
  files.is_full = [] { return false; };
  x.tasks->run_all();
  CHECK(wait());
  CHECK(member_process{files, x.take_checkpoint()}.kv.dump() == before);
}

TEST_CASE("each flipped bit in a file is found, or is in no value") {
  memory_values files;
  member_process x{files};
  for (auto i = 0; i < 6; ++i) {
    x.kv.put(std::to_string(i % 3), value_of(i, 20));
    x.kv.ask(compact_history{x.kv.last - 1});
  }
  auto checkpoint = x.take_checkpoint();
  auto whole_state = bytes_of(x.kv.store);
  auto keys = x.kv.dump();
  x.tasks->stop();
  REQUIRE(files.named.size() == 1);
  size_t found = 0;
  for (auto& byte : files.named.begin()->second->bytes) {
    byte ^= std::byte{4};
    member_process damaged{files, checkpoint};
    auto read = damaged.kv.run(read_keys{all_keys});
    CHECK(
      (read.error == store_error::value_damaged || damaged.kv.dump() == keys));
    damaged.scrub();
    found += damaged.damage().size();
    if (damaged.damage().size() > 0)
      CHECK_THROWS_AS(bytes_of(damaged.kv.store),
                      raft::in_machine::snapshot_postponed);
    else
      CHECK(bytes_of(damaged.kv.store) == whole_state);
    byte ^= std::byte{4};
  }
  // Three keys, and one value in the history.
  CHECK(found == 4 * 20);
}

TEST_CASE("a damaged value changes neither an answer nor the state") {
  memory_values files;
  member_process x{files};
  auto value = value_of(1);
  x.kv.put("a", value);
  x.push_out();
  REQUIRE(files.spoil(value) == 1);
  SUBCASE("reads are refused") {
    bytes buffer;
    CHECK(x.kv.shared->find("a", buffer).needs_store);
    CHECK(x.kv.run(read_keys{{"a"}}).error == store_error::value_damaged);
    CHECK(decode_answer(x.kv.store.query(encode(query{.key = "a"})))->kind
          == answer::kind_t::value_damaged);
    CHECK(x.kv.one(read_keys{.keys = {"a"}, .keys_only = true}).count == 1);
  }
  SUBCASE("a command that only returns it takes effect") {
    CHECK(x.kv.run(put_key{.key = "a", .value = "new", .wants_previous = true})
            .error
          == store_error::result_dropped);
    CHECK(x.kv.one(read_keys{{"a"}}).records.at(0).value == "new");
  }
  SUBCASE("its checksum decides whether it is equal to another value") {
    x.kv.ask(transaction{{has_value({"a"}, value)}, {put_key{"b"}}});
    x.kv.ask(transaction{{has_value({"a"}, value_of(2))}, {put_key{"c"}}});
    CHECK(x.kv.one(read_keys{{"b"}}).count == 1);
    CHECK(x.kv.one(read_keys{{"c"}}).count == 0);
  }
  SUBCASE("a command that needs its bytes waits") {
    disk_wait wait;
    auto is_less = has_value({"a"}, value);
    is_less.relation = key_comparison::relation_t::less;
    CHECK_FALSE(
      x.attempt(transaction{{is_less}, {put_key{"b"}}, {put_key{"b"}}}, wait));
    CHECK(x.damage().blocks_log);
    CHECK_FALSE(wait());
    CHECK(x.kv.one(read_keys{{"b"}}).count == 0);
  }
  CHECK(x.damage().all() == std::vector{value_name{"a", version_t{2}}});
}

TEST_CASE("values that end with their own CRC have different checksums") {
  auto values = value_store::make(std::make_shared<value_folder>());
  // Each is one byte, and its CRC-32C.
  CHECK(values->add("a\x30\x43\xd0\xc1").checksum
        != values->add("b\xc4\xb0\x80\xd2").checksum);
}

TEST_CASE("the copy of a damaged value is damaged until it is repaired") {
  memory_values files;
  member_process x{files};
  auto value = value_of(1);
  x.kv.put("a", value);
  x.push_out();
  REQUIRE(files.spoil(value) == 1);
  CHECK(x.kv.run(put_key{.key = "a", .keeps_value = true}).error
        == store_error::none);
  auto revision = x.kv.last;
  CHECK(x.kv.run(read_keys{{"a"}}).error == store_error::value_damaged);
  x.kv.ask(value_repair{"a", revision, value});
  x.tasks->run_all();
  x.keep_up(3);
  CHECK(x.kv.one(read_keys{{"a"}}).records.at(0).value == value);
}

TEST_CASE("a damaged value is repaired only by the right bytes") {
  memory_values files;
  memory_values other_files;
  member_process x{files};
  member_process other{other_files};
  auto value = value_of(1);
  for (auto* y : {&x, &other}) {
    y->kv.put("a", value);
    y->push_out();
  }
  auto checkpoint = x.take_checkpoint();
  files.spoil(value);
  x.scrub();
  REQUIRE(x.damage().size() == 1);
  SUBCASE("of another member") {
    x.kv.ask(value_repair{"a", version_t{2}, value_of(2)});
    x.keep_up(3);
    CHECK(x.damage().size() == 1);
    for (auto* y : {&x, &other}) {
      y->kv.ask(value_repair{"a", version_t{2}});
      y->keep_up(2);
    }
    CHECK(x.kv.shared->upkeep().take_copies().empty());
    auto copies = other.kv.shared->upkeep().take_copies();
    REQUIRE(copies.size() == 1);
    x.kv.ask(value_repair{"a", version_t{2}, copies[0].value});
    x.keep_up(4);
    x.tasks->stop();
    files.lose_power();
    CHECK(member_process{files, checkpoint}.kv.dump() == other.kv.dump());
  }
  SUBCASE("or it leaves the store") {
    x.kv.put("a", "new");
    x.keep_up(3);
    CHECK(x.damage().size() == 1);
    x.kv.put("b");
    x.kv.ask(compact_history{x.kv.last});
    x.keep_up(3);
  }
  CHECK(x.damage().size() == 0);
}

TEST_CASE("values that are still in memory are repaired from there") {
  memory_values files;
  member_process x{files};
  // The scrub meets the newest value first.
  for (auto i = 3; i > 0; --i)
    x.kv.put(std::to_string(i), value_of(i));
  auto before = x.kv.dump();
  auto checkpoint = x.take_checkpoint();
  REQUIRE(files.spoil("<") == 3);
  x.scrub();
  x.keep_up(3);
  CHECK(x.damage().size() == 0);
  CHECK(member_process{files, checkpoint}.kv.dump() == before);
}

TEST_CASE("a start refuses a file that is missing or too short") {
  memory_values files;
  bytes checkpoint;
  {
    member_process x{files};
    x.kv.put("a", value_of(1));
    checkpoint = x.take_checkpoint();
  }
  auto file = *files.named.begin();
  file.second->bytes.pop_back();
  CHECK_THROWS_WITH((member_process{files, checkpoint}),
                    "1.values is missing or has only 299 of its 300 bytes");
  files.named.clear();
  CHECK_THROWS_AS((member_process{files, checkpoint}), std::system_error);
}

TEST_CASE("a removed file is missed until no start needs it") {
  for (auto is_obsolete : {false, true}) {
    CAPTURE(is_obsolete);
    memory_values files;
    member_process x{files};
    auto& folder = *x.kv.shared->folder();
    x.fill();
    x.take_checkpoint();
    auto oldest = files.named.begin()->first;
    if (is_obsolete) {
      x.fill();
      x.forget_history();
      REQUIRE(folder.obsolete_bytes() > 0);
    }
    files.named.erase(oldest);
    files.is_full = [] { return true; };
    x.keep_up();
    CHECK(folder.lacks_files());
    files.is_full = [] { return false; };
    // It may list files that are still missing.
    x.take_checkpoint();
    x.keep_up();
    CHECK(folder.has_replaced_files() == folder.lacks_files());
    auto checkpoint = x.take_checkpoint();
    CHECK_FALSE(folder.lacks_files());
    CHECK(member_process{files, checkpoint}.kv.dump() == x.kv.dump());
  }
}

TEST_CASE("no checkpoint replaces the last copy of what a removed file had") {
  memory_values files;
  member_process x{files};
  x.fill();
  x.take_checkpoint();
  auto listed = files.named.rbegin()->first;
  SUBCASE("the log has that copy") {
    x.fill();
  }
  SUBCASE("the source of the cleaner has it") {
    for (auto i = 0; i < 60; i += 4)
      x.kv.put(std::to_string(i));
    x.forget_history();
    x.kv.shared->upkeep().shrinks.give();
    x.keep_up(3);
  }
  REQUIRE(files.named.rbegin()->first > listed);
  files.named.erase(files.named.rbegin()->first);
  CHECK_THROWS_AS(x.take_checkpoint(), raft::in_machine::snapshot_postponed);
  x.tasks->run_all();
  auto checkpoint = x.take_checkpoint();
  CHECK(member_process{files, checkpoint}.kv.dump() == x.kv.dump());
}

TEST_CASE("a scrub misses no value that cannot be read, even one of zeros") {
  memory_values files;
  member_process x{files};
  x.kv.put("a", std::string(300, '\0'));
  auto checkpoint = x.take_checkpoint();
  files.named.begin()->second->bytes.pop_back();
  x.scrub();
  INFO("it is repaired from the memory");
  CHECK(member_process{files, checkpoint}.kv.dump() == x.kv.dump());
}

TEST_CASE("a store leaves the space that its next checkpoint needs") {
  memory_values files;
  files.capacity = 70'000;
  member_process x{files};
  auto& folder = *x.kv.shared->folder();
  x.fill();
  x.take_checkpoint();
  std::mt19937_64 rng{1};
  auto waits = 0;
  for (uint64_t i = 0; i < 3000; ++i) {
    disk_wait wait;
    auto key = std::to_string(rng() % 60);
    if (!x.attempt(only(put_key{key, value_of(i)}), wait)) {
      x.tasks->run_all();
      REQUIRE((wait() || folder.awaits_checkpoint()));
      x.take_checkpoint();
      ++waits;
    }
    x.forget_history();
    auto why = x.kv.shared->state()->values->trouble();
    REQUIRE(why.writing + why.cleaning == "");
  }
  CHECK(waits > 10);
}

TEST_CASE("the cleaner does not hide a write that has failed") {
  memory_values files;
  member_process x{files};
  x.fill();
  auto [number, first] = *files.named.begin();
  first->has_lost_a_write = true;
  for (auto i = 0; i < 60; ++i)
    if (i % 10 != 0)
      x.kv.one(delete_keys{{std::to_string(i)}});
  x.kv.put("last", "");
  x.forget_history();
  CHECK(x.kv.shared->state()->values->trouble().cleaning.starts_with(
    "cannot flush"));
  CHECK(files.named.contains(number));
}

TEST_CASE("a short disk gets the space of scattered garbage back") {
  memory_values files;
  member_process x{files};
  x.fill();
  x.take_checkpoint();
  for (auto i = 0; i < 60; i += 4)
    x.kv.one(delete_keys{{std::to_string(i)}});
  x.kv.put("last", "");
  x.forget_history();
  auto before = files.size();
  files.capacity = before + 25'000;
  for (auto i = 0; i < 8; ++i) {
    x.keep_up();
    x.take_checkpoint();
  }
  CHECK(files.size() < before - 10 * 300);
}

TEST_CASE("the cleaner does not fill a short disk while checkpoints fail") {
  memory_values files;
  member_process x{files};
  for (auto i = 0; i < 240; ++i)
    x.kv.put(std::to_string(i), value_of(i));
  x.take_checkpoint();
  for (auto i = 0; i < 240; i += 4)
    x.kv.one(delete_keys{{std::to_string(i)}});
  x.kv.put("last", "");
  x.forget_history();
  auto before = files.size();
  files.capacity = before + 40'000;
  x.kv.shared->folder()->give_up_checkpoint();
  x.keep_up(10);
  CHECK(files.size() > before);
  CHECK(files.size() <= before + 8192);
}

TEST_CASE("commands alone do not fill a short disk with their garbage") {
  memory_values files;
  files.capacity = 70'000;
  member_process x{files};
  x.fill();
  x.take_checkpoint();
  // As while a member catches up: no upkeep, and the cleaner runs only if it is awaited.
  for (uint64_t i = 0; i < 1000; ++i) {
    auto key = std::to_string(i * 7 % 60);
    auto value = value_of(i);
    for (const store_request& next :
         {store_request{only(put_key{key, value})},
          store_request{compact_history{x.kv.shared->present().newest}}})
      for (disk_wait wait; !x.attempt(next, wait);) {
        x.tasks->run_all();
        if (!wait())
          x.take_checkpoint();
      }
    while (x.tasks->run_one(disk_lane::write)) {
      // nop
    }
    REQUIRE(x.kv.shared->state()->values->trouble().writing == "");
  }
}

TEST_CASE(
  "the garbage that has waited for a full disk does not fill it again") {
  for (uint64_t round = 0; round < 24; ++round) {
    auto freed = 20'000 + round / 2 * 10'000;
    // Otherwise it drops whole files, and waits for a checkpoint to free them.
    auto cleaner_fails = round % 2 == 0;
    CAPTURE(round);
    memory_values files;
    member_process x{files, {}, 32'768};
    x.fill();
    x.take_checkpoint();
    files.capacity = files.size();
    for (auto i = 0; i < 60; i += cleaner_fails ? 2 : 1)
      x.kv.put(std::to_string(i), "");
    // Each new file will have a few living bytes.
    for (auto i = 0; i < 120; ++i) {
      x.kv.put("large", value_of(i, 1000));
      x.kv.put("small" + std::to_string(i), "x");
      x.forget_history();
    }
    auto& values = *x.kv.shared->state()->values;
    REQUIRE(values.trouble().writing != "");
    REQUIRE(values.trouble().cleaning.empty() != cleaner_fails);
    files.capacity = files.size() + freed;
    x.keep_up(3);
    REQUIRE(values.trouble().writing == "");
    auto checkpoint = x.take_checkpoint();
    x.tasks->stop();
    CHECK(member_process{files, checkpoint}.kv.dump() == x.kv.dump());
  }
}

TEST_CASE("the cleaner leaves the space for values that have waited") {
  for (uint64_t freed = 120'000; freed < 240'000; freed += 10'000) {
    CAPTURE(freed);
    memory_values files;
    member_process x{files, {}, 32'768};
    for (auto i = 0; i < 200; ++i)
      x.kv.put(std::to_string(i), value_of(i, 2000));
    x.take_checkpoint();
    files.capacity = files.size();
    for (auto i = 0; i < 200; i += 2)
      x.kv.put(std::to_string(i), value_of(i, 1000));
    x.kv.put("last", "");
    x.forget_history();
    x.keep_up(10);
    auto& values = *x.kv.shared->state()->values;
    REQUIRE(values.trouble().writing != "");
    REQUIRE(values.trouble().cleaning != "");
    files.capacity = files.size() + freed;
    x.keep_up(3);
    REQUIRE(values.trouble().writing == "");
    CHECK_NOTHROW(x.take_checkpoint());
  }
}

TEST_CASE("a cleaner that has failed tries again when there is more space") {
  memory_values files;
  member_process x{files};
  for (auto i = 0; i < 240; ++i)
    x.kv.put(std::to_string(i), value_of(i));
  x.take_checkpoint();
  files.capacity = files.size() + 1000;
  for (auto i = 0; i < 240; i += 2)
    x.kv.one(delete_keys{{std::to_string(i)}});
  x.kv.put("last", "");
  x.forget_history();
  auto& values = *x.kv.shared->state()->values;
  REQUIRE(values.trouble().cleaning != "");
  auto failed_copies = files.removed;
  x.keep_up(3);
  CHECK(files.removed == failed_copies);
  files.capacity += 30'000;
  x.keep_up(3);
  CHECK(values.trouble().cleaning == "");
  CHECK(values.folder().obsolete_bytes() > 0);
}

TEST_CASE("a cleaner tries again when a quota lets new values through") {
  memory_values files;
  member_process x{files};
  for (auto i = 0; i < 240; ++i)
    x.kv.put(std::to_string(i), value_of(i));
  x.take_checkpoint();
  files.is_over_quota = true;
  for (auto i = 0; i < 240; ++i)
    if (i % 4 != 0)
      x.kv.one(delete_keys{{std::to_string(i)}});
  x.push_out();
  x.forget_history();
  auto& values = *x.kv.shared->state()->values;
  REQUIRE(values.trouble().cleaning != "");
  files.is_over_quota = false;
  x.keep_up(3);
  CHECK(values.trouble().cleaning == "");
}

TEST_CASE("on a short disk, commands wait while the cleaner works") {
  memory_values files;
  member_process x{files};
  x.fill();
  files.capacity = files.size() + 1000;
  x.keep_up();
  x.kv.shared->state()->values->tidy();
  disk_wait wait;
  REQUIRE_FALSE(x.attempt(only(delete_keys{{"1"}}), wait));
  x.tasks->run_all();
  CHECK(wait());
}

TEST_CASE("nothing waits for checkpoints that fail, and values are refused") {
  memory_values files;
  member_process x{files};
  x.fill();
  x.take_checkpoint();
  x.fill();
  x.forget_history();
  files.capacity = files.size() + 1000;
  x.keep_up();
  disk_wait wait;
  REQUIRE_FALSE(x.attempt(only(delete_keys{{"1"}}), wait));
  x.kv.shared->folder()->give_up_checkpoint();
  CHECK(wait());
  CHECK(x.kv.shared->state()->values->refusal() != "");
}

TEST_CASE("a snapshot that would fill the disk is postponed") {
  memory_values files;
  member_process x{files};
  x.fill();
  x.keep_up();
  auto size = x.read(x.kv.store.view()).size();
  files.capacity = files.size() + size + 20'000;
  REQUIRE_FALSE(x.kv.shared->folder()->lacks_space());
  CHECK_THROWS_AS(x.read(x.kv.store.view()),
                  raft::in_machine::snapshot_postponed);
}

TEST_CASE("the old files go as soon as a snapshot is loaded") {
  memory_values files;
  member_process x{files};
  x.fill();
  x.take_checkpoint();
  auto old = files.named.begin()->first;
  load(x.kv.store, x.read(x.kv.store.view()));
  x.tasks->run_all();
  CHECK_FALSE(files.named.contains(old));
}

TEST_CASE("a lack of file descriptors only postpones a checkpoint") {
  memory_values files;
  member_process x{files};
  x.fill();
  files.lacks_descriptors = true;
  CHECK_THROWS_AS(x.take_checkpoint(), raft::in_machine::snapshot_postponed);
  files.lacks_descriptors = false;
  auto checkpoint = x.take_checkpoint();
  auto before = x.kv.dump();
  files.lose_power();
  CHECK(member_process{files, checkpoint}.kv.dump() == before);
}

TEST_CASE("values of all sizes compare as texts, wherever they are") {
  using enum key_comparison::relation_t;
  const std::string values[] = {
    "", std::string(1, '\0'), "a", "b", "ab", value_of(1), value_of(1, 3000)};
  for (auto& stored : values) {
    memory_values files;
    member_process first{files};
    first.kv.put("k", stored);
    auto check = [&](member_process& x) {
      for (auto& other : values)
        for (auto [relation, holds] : {std::pair{equal, stored == other},
                                       {not_equal, stored != other},
                                       {less, stored < other},
                                       {greater, stored > other}})
          CHECK(x.kv
                  .ask(transaction{
                    .comparisons = {has_value({"k"}, other, relation)}})
                  .transaction.succeeded
                == holds);
      bytes found;
      CHECK_FALSE(x.kv.shared->find("k", found).needs_store);
    };
    check(first);
    member_process second{files, first.take_checkpoint()};
    check(second);
  }
}

TEST_CASE("the files of an earlier process go when a snapshot is loaded") {
  memory_values files;
  bytes snapshot;
  for (auto start = 0; start < 5; ++start) {
    member_process x{files};
    if (start == 0)
      for (auto i = 0; i < 60; ++i)
        x.kv.put(std::to_string(i), value_of(i));
    else
      load(x.kv.store, snapshot);
    snapshot = x.read(x.kv.store.view());
    x.tasks->run_all();
    CHECK(files.size() <= 60 * 300);
  }
}

TEST_CASE("keys are limited by the memory, and their values are not") {
  store_fixture kv;
  kv.ask(
    member_record{raft::server_id{1},
                  "a",
                  "",
                  {.max_data = 100'000, .by_memory = 2 * (cost_of_key + 1)}});
  store_fixture copy;
  load(copy.store, bytes_of(kv.store));
  copy.last = kv.last;
  for (auto* x : {&kv, &copy}) {
    x->put("a", value_of(1, 40'000));
    x->put("b", value_of(2, 40'000));
    CHECK(x->run(put_key{"c"}).error == store_error::no_space);
    CHECK(x->ask(grant_lease{1, 10}).error == store_error::no_space);
    CHECK(x->run(put_key{"a", value_of(3, 50'000)}).error == store_error::none);
    CHECK(x->run(put_key{"b", value_of(4, 50'000)}).error
          == store_error::no_space);
  }
}

TEST_CASE("a snapshot that pins too much memory is given up") {
  store_fixture kv;
  kv.ask(member_record{raft::server_id{1}, "a", "", {.by_memory = 1 << 20}});
  auto view = kv.store.view();
  auto& state = *kv.shared->state();
  hashed_name name{"a"};
  auto* key = state.add(name);
  for (uint64_t i = 0;
       i <= kv_view::least_pinned_memory / kv_state::memory_of_change; ++i) {
    auto change = state.write(*key, {.modified = ++kv.last, .writes = 1});
    state.history.append({&change, 1});
  }
  bytes piece;
  CHECK(view->read(piece, 1));
  state.history.compact(kv.last + 1);
  CHECK_THROWS_AS(view->read(piece, 1), raft::in_machine::snapshot_postponed);
}

TEST_CASE("the reserve has room for a checkpoint, however long the names are") {
  memory_values files;
  member_process x{files};
  for (auto i = 0; i < 600; ++i)
    x.kv.put(std::string(500, 'k'), "");
  auto size = x.take_checkpoint().size();
  files.capacity = files.size() + size;
  x.keep_up();
  CHECK(x.kv.shared->folder()->lacks_space());
  x.forget_history();
  CHECK(x.kv.shared->state()->history.name_bytes() == 500);
  CHECK_FALSE(x.kv.shared->folder()->lacks_space());
}
