#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/data/operation.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

using namespace caf::raft;
using namespace caf::raft::core;

namespace {

entry plain(uint64_t index, entry_kind kind, std::string_view payload) {
  return entry::make(index_t{index}, term_t{7}, kind, as_bytes(payload));
}

entry wrapped(uint64_t index, operation::type what, std::string_view command) {
  return entry::make(index_t{index}, term_t{7}, entry_kind::operation,
                     encode_operation({what, as_bytes(command)}));
}

void_entries voids_at(std::initializer_list<uint64_t> indexes) {
  void_entries result;
  for (auto x : indexes)
    result.add(index_t{x});
  return result;
}

std::string text_of(const feed_page& page) {
  std::string result;
  for (auto& x : page.commands) {
    CHECK(x.kind() == entry_kind::command);
    CHECK(x.term() == term_t{7});
    result += to_string(x.index()) + ":" + std::string{as_text(x.payload())}
              + " ";
  }
  return result + (page.has_gap ? "gap " : "") + "next " + to_string(page.next);
}

} // namespace

TEST_CASE("a page has the commands that the state machine got") {
  entries log{plain(1, entry_kind::noop, ""),
              plain(2, entry_kind::command, "a"),
              wrapped(3, op::open_session{}, ""),
              wrapped(4, op::once{}, "b"),
              wrapped(5, op::once{}, ""),
              wrapped(6, op::fire{}, "c"),
              wrapped(7, op::switch_version{2}, ""),
              plain(8, entry_kind::command, "d")};
  CHECK(text_of(page_of(log, voids_at({7}))) == "2:a 4:b 5: 6:c 8:d next 9");
  CHECK(text_of(page_of(log, voids_at({2, 5, 6, 7}))) == "4:b 8:d next 9");
  SUBCASE("it ends with a gap where the version changes") {
    CHECK(text_of(page_of(log, voids_at({5}))) == "2:a 4:b 6:c gap next 8");
  }
}

TEST_CASE("only the newest void entries are known") {
  void_entries all;
  for (uint64_t i = 1; i <= void_entries::max_size; ++i)
    all.add(index_t{2 * i});
  CHECK(all.is_complete_from(index_t{1}));
  all.add(index_t{1'000'000});
  CHECK(!all.is_complete_from(index_t{2}));
  CHECK(all.is_complete_from(index_t{3}));
  CHECK(!all.contains(index_t{2}));
  CHECK(all.contains(index_t{4}));
}

TEST_CASE("merged lists of void entries forget what either has forgotten") {
  auto older = voids_at({2, 6});
  auto newer = voids_at({9});
  newer.forget_up_to(index_t{4});
  older.merge(newer);
  older.merge(voids_at({3}));
  CHECK(!older.is_complete_from(index_t{4}));
  CHECK(older.is_complete_from(index_t{5}));
  CHECK(older.contains(index_t{6}));
  CHECK(older.contains(index_t{9}));
}

TEST_CASE("a snapshot keeps the void entries") {
  ledger saved;
  saved.is_used = true;
  saved.voids = voids_at({9});
  saved.voids.forget_up_to(index_t{4});
  auto loaded = load_ledger(save(saved));
  REQUIRE(loaded);
  CHECK(loaded->voids.contains(index_t{9}));
  CHECK(!loaded->voids.is_complete_from(index_t{4}));
}
