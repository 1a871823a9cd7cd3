#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

using core::idempotency_keys;

namespace {

op::keyed key(uint64_t number, uint64_t request = 1, timespan lifetime = 10s) {
  return {{number, 0}, request, lifetime};
}

struct with_keys {
  key_verdict use(const op::keyed& x, timespan at = 0s,
                  const std::string& answer = "a") {
    auto past = all.keys.use(x, wall_time{at});
    repeated = as_text(past.answer);
    if (past.verdict == key_verdict::applied)
      all.keys.keep(x, wall_time{at},
                    {key_verdict::repeated, as_bytes(answer)});
    return past.verdict;
  }

  core::ledger all{.is_used = true, .voids = {}, .sessions = {}};
  std::string repeated;
};

} // namespace

TEST_CASE("a key holds for its request, for the lifetime of its first use") {
  struct row {
    op::keyed next;
    timespan at;
    key_verdict verdict;
  };
  for (auto is_reloaded : {false, true})
    for (auto& x : {row{key(1), 10s - 1ns, key_verdict::repeated},
                    row{key(1, 1, 1s), 9s, key_verdict::repeated},
                    row{key(1, 2), 9s, key_verdict::other_request},
                    row{key(2), 9s, key_verdict::applied},
                    row{key(1), 10s, key_verdict::applied},
                    row{key(1, 2), 10s, key_verdict::applied}}) {
      with_keys keys;
      keys.use(key(1));
      keys.use(key(1), 5s);
      if (is_reloaded)
        keys.all = core::load_ledger(core::save(keys.all)).value();
      CHECK(keys.use(x.next, x.at) == x.verdict);
      CHECK(keys.repeated == (x.verdict == key_verdict::repeated ? "a" : ""));
    }
}

TEST_CASE_FIXTURE(with_keys, "no key lives longer than a week") {
  use(key(1, 1, timespan::max()), 1s);
  CHECK(use(key(1), op::keyed::max_lifetime) == key_verdict::repeated);
  CHECK(use(key(1), op::keyed::max_lifetime + 1s) == key_verdict::applied);
}

TEST_CASE_FIXTURE(with_keys, "a full table refuses new keys and forgets none") {
  for (uint64_t i = 1; i <= idempotency_keys::max_keys; ++i)
    use(key(i));
  CHECK(use(key(0)) == key_verdict::no_room);
  CHECK(use(key(1)) == key_verdict::repeated);
  CHECK(use(key(0), 10s) == key_verdict::applied);
  // It has expired, although its memory is not freed yet.
  CHECK(use(key(9999), 10s) == key_verdict::applied);
  CHECK(use(key(9999), 19s) == key_verdict::repeated);
}

TEST_CASE_FIXTURE(with_keys, "large answers are dropped, but not their keys") {
  std::string large(idempotency_keys::max_answer_bytes, 'x');
  use(key(0));
  for (uint64_t i = 1; i <= 9; ++i)
    use(key(i), timespan(i), large);
  use(key(10), 1s, large + "x");
  CHECK(use(key(0), 1s) == key_verdict::repeated);
  CHECK(use(key(1), 1s) == key_verdict::answer_lost);
  CHECK(use(key(2), 1s) == key_verdict::repeated);
  CHECK(use(key(10), 1s) == key_verdict::answer_lost);
  use(key(11), 20s, large);
  CHECK(use(key(11), 20s) == key_verdict::repeated);
}

TEST_CASE_FIXTURE(with_keys, "a truncated or repeated key is not loaded") {
  use(key(1));
  std::string saved{as_text(all.keys.save())};
  CHECK(saved.size() == 41);
  for (auto& x : {saved.substr(0, 39), saved.substr(0, 40), saved + saved})
    CHECK_FALSE(idempotency_keys{}.load(as_bytes(x)));
}

TEST_CASE_FIXTURE(with_keys, "a ledger without keys is saved as by 0.3.0") {
  struct released {
    bool is_used;
    core::void_entries voids;
    core::sessions sessions;
    uint64_t version;
    index_t version_since;
    std::set<entry_id> skipped;
  };
  all.voids.add(index_t{3});
  all.sessions.open(core::session_id{1}, 1s, {});
  all.skipped.insert({term_t{1}, index_t{2}});
  auto saved
    = to_fields(released{true, all.voids, all.sessions, 1, {}, all.skipped});
  CHECK(core::save(all) == saved);
  CHECK(core::save(core::load_ledger(saved).value()) == saved);
}

TEST_CASE("keys do not age between two terms") {
  using std::chrono::seconds;
  core::key_time clock;
  auto first = clock.read(term_t{1}, wall_time{seconds(100)});
  CHECK(clock.read(term_t{1}, wall_time{seconds(103)}) == first + seconds(3));
  CHECK(clock.read(term_t{2}, wall_time{seconds(900)}) == first + seconds(3));
  CHECK(clock.read(term_t{2}, wall_time{seconds(901)}) == first + seconds(4));
}
