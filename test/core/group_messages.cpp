#include "caf/raft/core/ledger/delivery.hpp"
#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/core/ledger/messages_in_doubt.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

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
      result = sent.add(life, ++entry, "north", x);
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
  to.take(x, life, result);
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
  INFO("a restored sender continues after an older message");
  CHECK(offer(got, 100, 1));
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
    bool is_of_former_life;
    std::string_view words;
  };
  for (auto& x :
       {row{{at(5), at(5), at(2)}, {at(2)}, true, ""},
        row{{at(5), at(5), at(2)}, {at(5)}, true, ""},
        row{{at(9), at(5), at(2)}, {at(6)}, true, "no longer knows"},
        row{{at(9), at(5), at(2)}, {at(6)}, false, ""},
        row{{at(5), {}, at(4)}, {at(3)}, false, "are lost"},
        row{{at(5), {}, at(2), at(5)}, {at(3)}, false, "got them back"},
        row{{at(5), {}, at(2), at(5)}, {at(2)}, false, ""},
        row{{at(5), at(5), at(2)}, {at(5), at(3)}, true, "refused"},
        row{{at(5), at(5), at(2)}, {at(5), {}, at(4)}, true, "returned"},
        row{{at(5), at(5), at(2)}, {at(5), {}, at(3)}, true, ""}}) {
    CAPTURE(x.words);
    std::map<group_address, summarized_group> all;
    auto got = x.got;
    got.address = hash_of("a");
    got.life = x.is_of_former_life ? life : life + 1;
    all["a"] = {{life, {}, {{"b", x.sent}}, {}, life + 1, {{"b", at(3)}}}};
    all["b"] = {{{}, {}, {}, {{life, got}}}, true};
    auto found = messages_in_doubt(all);
    REQUIRE(found.size() == (x.words.empty() ? 0 : 1));
    CHECK((found.empty() || found[0].find(x.words) != std::string::npos));
  }
}

TEST_CASE_FIXTURE(sender_fixture,
                  "a receiver notices where its sender was restored") {
  auto id = send(1);
  sent.add(life + 1, index_t{100}, "north", {});
  auto batch = sent.next_batch(life + 1, id).value();
  inbox got;
  for (auto& x : batch.messages) {
    op::deliver next{life, x.position, {}};
    REQUIRE(!got.look_up(next));
    got.take(next, life + 1, {});
  }
  CHECK(got.all().at(life).progress.without_gap_from.entry == index_t{100});
}
