#include "caf/raft/core/ledger/delivery.hpp"
#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/core/ledger/messages_in_doubt.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

#include <random>
#include <set>

using namespace caf::raft;
using namespace caf::raft::core;

namespace {

using kind = receipt::kind_t;

constexpr group_life life{7};
constexpr group_id north{3};

channel_position at(uint64_t number) {
  return {index_t{number}, number};
}

struct sender_fixture {
  channel_id send(size_t count,
                  const in_machine::outgoing_message& x = {bytes(1)}) {
    channel_id result;
    for (size_t i = 0; i < count; ++i)
      result = sent.add(life, {{}, ++entry}, "north", x);
    return result;
  }

  ledger state;
  channels& sent = state.messages.sent;
  index_t entry;
};

/// Returns whether the message is applied.
bool offer(inbox& to, uint64_t number, uint64_t previous,
           const receipt& result = {}) {
  op::deliver x{life, at(number), at(previous)};
  if (to.look_up(x))
    return false;
  to.take(x, result);
  return true;
}

} // namespace

TEST_CASE(
  "a receiver takes each message once, and none before its predecessor") {
  inbox got;
  CHECK(!offer(got, 2, 1));
  CHECK(offer(got, 1, 0));
  CHECK(!offer(got, 1, 0));
  CHECK(!offer(got, 3, 2));
  CHECK(offer(got, 2, 1));
  CHECK(!offer(got, 2, 0));
  INFO("a restored receiver continues after the messages that it has lost");
  CHECK(offer(got, 100, 0));
}

TEST_CASE_FIXTURE(sender_fixture,
                  "an id beside a name opens no second channel") {
  group_address both{"north"};
  both.id = north;
  auto channel = send(in_machine::max_backlog - 1);
  CHECK(sent.add(life, {{}, ++entry}, both, {bytes(1)}) == channel);
  CHECK(sent.backlog(both) == in_machine::max_backlog);
  CHECK(sent.is_full(both));
}

TEST_CASE("a receiver does not vouch for messages before its first one") {
  inbox got;
  offer(got, 1, 0);
  CHECK(got.all().at(life).progress.without_gap_from == at(1));
}

TEST_CASE("a receiver keeps a receipt until the sender has settled it") {
  inbox got;
  receipt answer{kind::answered, bytes(3)};
  offer(got, 1, 0, answer);
  offer(got, 2, 1, {kind::refused});
  CHECK(got.look_up({life, at(1), {}}) == answer);
  CHECK(got.look_up({life, at(2), {}}) == receipt{kind::refused});
  offer(got, 3, 0);
  CHECK(got.all().at(life).receipts.empty());
  CHECK(got.all().at(life).progress.forgotten_refusal == at(2));
  for (auto& x :
       {receipt{}, answer, receipt{kind::answered}, receipt{kind::not_yet}})
    CHECK(decode_receipt(encode_receipt(x)) == x);
}

TEST_CASE_FIXTURE(sender_fixture, "a sender settles only its first messages") {
  auto id = send(3);
  CHECK(!sent.settle(life, {id, {}, at(2), at(3)}));
  CHECK(sent.settle(life, {id, {}, at(1), at(2)}));
  CHECK(!sent.settle(life, {id, {}, at(1), at(2)}));
  CHECK(sent.backlog("north") == 1);
  CHECK(sent.knows({id, {}, at(1), at(2)}));
  CHECK(sent.knows({id, {}, at(3), at(3)}));
  CHECK(!sent.knows({id, {}, at(3), {index_t{4}, 3}}));
  CHECK(!sent.knows({id, {}, at(3), at(4)}));
  CHECK(!sent.knows({id + 1, {}, at(1), at(1)}));
  INFO("and keeps nothing for a receiver that it has never found");
  CHECK(sent.settle(life, {id, {}, at(3), at(3)}));
  CHECK(sent.all().empty());
  CHECK(send(1) != id);
}

TEST_CASE_FIXTURE(sender_fixture,
                  "a message with a new route does not come back") {
  auto id = send(1);
  sent.route(life, {id, {}, north});
  sent.route(life, {id, {}, north + 1});
  CHECK(!sent.settle(life, {id, {}, at(1), at(1), 1}));
  CHECK(sent.next_batch(life, id).value().route == north);
  INFO("and a restored sender has no routes");
  CHECK(!sent.next_batch(life + 1, id).value().route);
}

TEST_CASE_FIXTURE(sender_fixture,
                  "channels in another order are not confused") {
  channels other;
  for (auto* to : {"south", "north"})
    other.add(life, {{}, index_t{1}}, to, {});
  CHECK(!other.knows({send(1), {}, at(1), at(1)}));
}

TEST_CASE_FIXTURE(sender_fixture, "backlogs and batches are bounded") {
  struct row {
    in_machine::outgoing_message message;
    size_t backlog;
    size_t batch;
  };
  for (auto& x : {row{{bytes(1)}, in_machine::max_backlog, 1024},
                  row{{bytes(1), 0, 1}, in_machine::max_backlog, 128},
                  row{{bytes(128 << 10)}, 128, 2}}) {
    sent = {};
    auto id = send(x.backlog - 1, x.message);
    CHECK(!sent.is_full("north"));
    CHECK(send(1, x.message) == id);
    CHECK(sent.is_overflow(send(1)));
    CHECK(sent.total().full == 1);
    auto batch = sent.next_batch(life, id).value();
    CHECK(batch.messages.size() == x.batch);
    sent.settle(
      life, {id, {}, batch.messages[0].position, batch.messages[0].position});
    CHECK(sent.total().full == 0);
    CHECK(send(1) == id);
  }
}

TEST_CASE_FIXTURE(sender_fixture, "a batch is settled up to its first gap") {
  auto batch = sent.next_batch(life, send(5)).value();
  std::vector<receipt> receipts{{}, {kind::refused}, {}, {kind::not_yet}, {}};
  auto result = settle_delivered(batch, receipts);
  CHECK(result.count == 3);
  REQUIRE(result.notices.size() == 1);
  auto notice
    = std::get<op::notify>(decode_operation(result.notices[0]).value().what);
  CHECK((notice.range.first == at(1) && notice.range.last == at(2)));
  auto rest = acknowledgment_of({&result.rest.value(), 1});
  CHECK(items_in<settled_range>(decode_operation(rest).value().items).at(0).last
        == at(3));
  CHECK(!has_command(decode_operation(rest).value()));
  CHECK(!is_client_operation(rest));
}

TEST_CASE_FIXTURE(sender_fixture,
                  "a ledger has its messages only if there are any") {
  struct of_0_3_0 {
    bool is_used = true;
    void_entries voids;
    core::sessions open;
    uint64_t version = 1;
    index_t version_since;
    std::set<entry_id> skipped;
  };
  state.is_used = true;
  CHECK(save(state) == to_fields(of_0_3_0{}));
  send(2, {bytes(1), 0, {}, {std::make_shared<std::string>("types")}});
  auto copy = load_ledger(save(state)).value();
  CHECK(copy.messages.sent.backlog("north") == 2);
  CHECK(save(copy) == save(state));
}

TEST_CASE("messages are in doubt if only one of their groups has them") {
  struct row {
    channel_progress sent;
    inbox_progress got;
    std::string_view words;
    const char* restored = "a";
    size_t lines = 1;
  };
  for (auto& x :
       {row{{at(1), at(5), at(2)}, {at(1), at(2)}, ""},
        row{{at(1), at(5), at(2)}, {at(1), at(5)}, ""},
        row{{at(1), at(5), at(2)}, {at(1), at(6)}, "no longer knows"},
        row{{}, {at(1), at(8), {}, at(7)}, "may have arrived"},
        row{{}, {at(4), at(6)}, "after number 3 (entry 3) up to number 6 "},
        row{{at(1), at(5), at(4)}, {at(1), at(3)}, "are lost"},
        row{{at(2), at(5), at(4)},
            {},
            "after number 1 (entry 1) up to number 4 "},
        row{{at(1), at(5), at(2), at(5)}, {at(1), at(3)}, "got them back"},
        row{{at(1), at(5), at(2), at(5)}, {at(1), at(2)}, ""},
        row{{at(1), at(5), at(2)}, {at(1), at(5), at(3)}, "refused"},
        row{
          {at(1), at(5), at(2)}, {at(1), at(5), {}, at(4)}, "returned", "a", 2},
        row{
          {at(1), at(5), at(2)}, {at(1), at(5), {}, at(3)}, "has missed some"},
        row{{at(1), at(5), at(2)},
            {at(1), {index_t{4}, 3, term_t{2}}},
            "never committed"},
        row{
          {at(1), at(5), at(2)}, {at(1), {index_t{4}, 3, term_t{2}}}, "", "b"},
        row{{at(1), at(5), at(2)},
            {at(1), at(5), {}, at(3)},
            "cannot be checked",
            "b"}}) {
    CAPTURE(x.words);
    std::map<group_address, summarized_group> all;
    auto got = x.got;
    got.address = hash_of("a");
    all["a"].messages.sent["b"][life] = {x.sent, at(3)};
    all["b"].messages.received[life] = got;
    all[x.restored].is_restored = true;
    auto found = messages_in_doubt(all);
    REQUIRE(found.size() == (x.words.empty() ? 0 : x.lines));
    CHECK((found.empty() || found.back().find(x.words) != std::string::npos));
  }
}

TEST_CASE("an equal cut excuses only two restored groups") {
  std::map<group_address, summarized_group> all;
  all["a"] = {{cut_id{7}}, true};
  all["b"] = {{cut_id{7}}, false};
  auto& got = all["b"].messages.received[life];
  got.first = got.taken = {index_t{1}, 1};
  got.address = hash_of("a");
  CHECK(messages_in_doubt(all).size() == 1);
  all["b"].is_restored = true;
  CHECK(messages_in_doubt(all).empty());
}

namespace {

/// A sender and a receiver that go back to any earlier states of theirs. Each message has an
/// entry of its own, and a life may begin below those before it.
class restored_pair {
public:
  explicit restored_pair(uint64_t seed) : rng_(seed) {
    begin_life();
  }

  void take_step() {
    switch (rng_() % 8) {
      case 0:
        backups_.emplace_back(from_, to_);
        return;
      case 1:
        from_ = backups_[rng_() % backups_.size()].first;
        begin_life();
        return note_doubts();
      case 2:
        to_ = backups_[rng_() % backups_.size()].second;
        return note_doubts();
      case 3:
      case 4:
        return deliver(rng_() % 2 == 0);
      default:
        from_.messages.sent.add(life_, {{}, ++entry_}, "b", {});
        from_.entries.insert(entry_.value);
    }
  }

  /// The messages that only one side has in the end, and that no restore has named.
  size_t count_silent_differences() {
    while (from_.messages.sent.backlog("b") > 0)
      deliver(true);
    std::vector<uint64_t> differences;
    std::ranges::set_symmetric_difference(from_.entries, to_.entries,
                                          std::back_inserter(differences));
    return std::ranges::count_if(differences, [this](auto x) {
      return !named_.contains(x);
    });
  }

private:
  struct side {
    group_messages messages;
    std::set<uint64_t> entries;
  };

  void begin_life() {
    ++life_;
    entry_ = index_t{(rng_() % 100 * 100 + life_.value) * 100};
  }

  void deliver(bool settles) {
    auto& sent = from_.messages.sent;
    if (sent.all().empty())
      return;
    auto id = sent.all().begin()->first;
    sent.route(life_, {id, {}, north});
    auto batch = sent.next_batch(life_, id);
    if (!batch)
      return;
    std::vector<receipt> receipts(1 + rng_() % batch->messages.size());
    for (size_t i = 0; i < receipts.size(); ++i) {
      auto payload = delivery_of({hash_of("a")}, *batch, i, false);
      auto x = std::get<op::deliver>(decode_operation(payload).value().what);
      if (auto known = to_.messages.received.look_up(x)) {
        receipts[i] = *known;
      } else {
        to_.messages.received.take(x, {});
        REQUIRE(to_.entries.insert(x.position.entry.value).second);
      }
    }
    if (settles)
      sent.settle(life_, settle_delivered(*batch, receipts).rest.value());
  }

  void note_doubts() {
    std::map<group_address, summarized_group> all;
    all["a"] = {summary_of(from_.messages), true};
    all["b"] = {summary_of(to_.messages), true};
    for (auto& text : messages_in_doubt(all)) {
      auto after = std::stoull(text.substr(text.find("(entry") + 6));
      auto last = std::stoull(text.substr(text.rfind("(entry") + 6));
      REQUIRE(last - after < 100);
      while (after < last)
        named_.insert(++after);
    }
  }

  std::mt19937_64 rng_;
  group_life life_;
  index_t entry_;
  side from_;
  side to_;
  std::vector<std::pair<side, side>> backups_{1};
  std::set<uint64_t> named_;
};

} // namespace

TEST_CASE("any sequence of restores names each message that it undoes") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    restored_pair groups{seed};
    for (auto i = 0; i < 60; ++i)
      groups.take_step();
    REQUIRE(groups.count_silent_differences() == 0);
  }
}
