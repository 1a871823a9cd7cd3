#include "kvnode/store/kv_content.hpp"

#include "kvnode/support/kv_fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <random>
#include <string>
#include <thread>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

std::string key_of(uint64_t number) {
  return "k" + std::to_string(number);
}

/// Writes the index of the entry, many times over.
void put_index(kv_store& store, uint64_t index, const std::string& key) {
  std::string value(100 + index % 900, static_cast<char>('a' + index % 26));
  store.apply(index_t{index},
              encode(command{command::op_t::put, key, as_bytes(value), {}}));
}

bool is_whole(const key_record& x) {
  auto text = x.value;
  auto index = x.modified.value;
  return text.size() == 100 + index % 900
         && std::count(text.begin(), text.end(),
                       static_cast<char>('a' + index % 26))
              == static_cast<std::ptrdiff_t>(text.size());
}

} // namespace

TEST_CASE("look-ups on other threads see whole values, and none returns") {
  constexpr uint64_t keys = 50;
  // Meanwhile, the values are written, leave the memory, and move between files.
  disk_threads threads;
  auto content = std::make_shared<kv_content>(
    0, std::make_shared<value_folder>(
         scratch_disk(), value_settings{.runner = threads.runner(),
                                        .recent_bytes = 8192,
                                        .block_bytes = 2048,
                                        .least_file_bytes = 8192}));
  kv_store store{content};
  std::atomic<bool> is_over{false};
  size_t torn = 0;
  size_t old = 0;
  std::thread reader{[&] {
    std::vector<version_t> seen(keys);
    for (uint64_t i = 0; !is_over; ++i) {
      bytes value;
      auto x = content->find(key_of(i % keys), value).record;
      if (!x.modified)
        continue;
      torn += is_whole(x) ? 0 : 1;
      auto& last = seen[i % keys];
      old += x.modified < last ? 1 : 0;
      last = x.modified;
    }
  }};
  std::mt19937_64 rng{1};
  uint64_t index = 0;
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 500; ++i) {
      auto key = key_of(rng() % keys);
      if (rng() % 8 == 0)
        store.apply(index_t{++index},
                    encode(command{.op = command::op_t::del, .key = key}));
      else
        put_index(store, ++index, key);
    }
    // As when a member that is behind installs a snapshot.
    kv_store other;
    load(other, bytes_of(store));
    for (int i = 0; i < 20; ++i)
      put_index(other, ++index, key_of(rng() % keys));
    load(store, bytes_of(other));
  }
  is_over = true;
  reader.join();
  CHECK(torn == 0);
  CHECK(old == 0);
}

TEST_CASE("a lookup does not wait for a writer") {
  auto content = std::make_shared<kv_content>();
  kv_store store{content};
  put_index(store, 1, "a");
  bytes value;
  found_key found;
  {
    kv_writer writer{*content, version_t{2}, kv_writer::extent::many_keys};
    writer.put(hashed_name{"b"}, nullptr, "x", 0);
    std::thread{[&] { found = content->find("a", value); }}.join();
  }
  CHECK(found.needs_store);
  CHECK(content->find("a", value).record.modified == version_t{1});
}

TEST_CASE("a new store begins empty") {
  auto content = std::make_shared<kv_content>();
  kv_store first{content};
  put_index(first, 1, "a");
  kv_store second{content};
  bytes value;
  CHECK_FALSE(content->find("a", value).record.modified);
}
