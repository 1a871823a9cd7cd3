#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/frame.hpp"
#include "wire/samples.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace caf::raft;
using namespace caf::raft::wire;
using namespace sample;

namespace {

message decoded(const frame_ptr& frame) {
  body received{frame};
  auto result = sample::decode_group(received);
  REQUIRE_MESSAGE(result, result.error().text);
  CHECK(result->group == group);
  return std::move(result->body);
}

std::string complaint(const message& msg) {
  auto result = sample::decode_group(body{encode(group, msg)});
  if (result)
    return "";
  CHECK(result.error().code == errc::invalid_argument);
  return result.error().text;
}

/// An append_entries with two entries after 3@2.
append_entries valid_append() {
  return {peer,         term_t{5},
          tenure_id{1}, {term_t{2}, index_t{3}},
          index_t{},    commands(index_t{3}, term_t{4}, {10, 20})};
}

} // namespace

TEST_CASE("decoding returns every encoded message between members") {
  auto samples = group_messages();
  for (size_t i = 0; i < samples.size(); ++i) {
    CAPTURE(i);
    CHECK(same(decoded(encode(group, samples[i])), samples[i]));
  }
}

TEST_CASE("messages differ if their first or their last members do") {
  heartbeat x{peer, term_t{5}};
  auto y = x;
  CHECK(x == y);
  y.from.id = server_id{9};
  CHECK(x != y);
  CHECK(refusal{.text = "one"} != refusal{.text = "another"});
}

TEST_CASE("the samples contain every kind of message between members") {
  std::vector<bool> seen(std::variant_size_v<message>);
  for (auto& x : group_messages())
    seen[x.index()] = true;
  CHECK(std::count(seen.begin(), seen.end(), true) == std::ssize(seen));
}

TEST_CASE("a reason for a refused vote that we do not know is no reason") {
  vote_result msg{.from = peer,
                  .term = term_t{5},
                  .tenure = tenure_id{1},
                  .reason = static_cast<vote_refusal>(200)};
  auto result = std::get<vote_result>(decoded(encode(group, msg)));
  CHECK(result.reason == vote_refusal::unstated);
  CHECK_FALSE(result.granted);
}

TEST_CASE("decoding returns the group id of a message") {
  for (auto id : {group_id{}, group_id{1}, group_id{top}}) {
    auto result = sample::decode_group(body{encode(id, timeout_now{})});
    REQUIRE(result);
    CHECK(result->group == id);
  }
}

TEST_CASE("the sender of a message is the one of the handshake") {
  body received{encode(group, heartbeat{})};
  member_identity sender{server_id{99}, incarnation_t{98}};
  auto result = wire::decode_group(sender, received.view(), received.owner());
  REQUIRE(result);
  CHECK(std::get<heartbeat>(result->body).from == sender);
}

TEST_CASE("encode and encode_append produce the same frame") {
  auto all = commands(index_t{3}, term_t{4}, {10, 20, 30, 40});
  auto head = valid_append();
  head.entries = {all.begin() + 0, all.begin() + 3};
  auto whole = encode(group, head);
  head.entries.clear();
  auto same_frame = encode_append(group, head, std::span{all}.first(3));
  CHECK(hex(whole->view()) == hex(same_frame->view()));
}

TEST_CASE("decoded entries refer to the received bytes and keep them alive") {
  auto frame = encode(group, valid_append());
  std::weak_ptr<const void> watched;
  entry kept;
  {
    body received{frame};
    watched = received.owner();
    auto result = sample::decode_group(received);
    REQUIRE(result);
    kept = std::get<append_entries>(result->body).entries[1];
    auto* first = kept.record().data();
    CHECK(first >= received.view().data());
    CHECK(first < received.view().data() + received.view().size());
  }
  CHECK_FALSE(watched.expired());
  CHECK(same(kept, valid_append().entries[1]));
  kept = {};
  CHECK(watched.expired());
}

TEST_CASE("an invalid snapshot chunk is refused") {
  auto valid = [] {
    install_snapshot msg{peer, term_t{5}, tenure_id{1}, {}, 1, nullptr};
    msg.head.last = {term_t{4}, index_t{9}};
    msg.head.members = std::make_shared<configuration>(small_configuration());
    msg.head.size = snapshot_chunk_bytes + 7;
    msg.chunk = std::make_shared<const bytes>(7);
    return msg;
  };
  CHECK(complaint(valid()) == "");
  auto complains = [&](auto change) {
    auto msg = valid();
    change(msg);
    return !complaint(msg).empty();
  };
  CHECK(complains([](auto& x) { x.number = 3; }));
  CHECK(complains([](auto& x) { x.number = 0; }));
  CHECK(complains([](auto& x) { x.chunk = nullptr; }));
  CHECK(complains([](auto& x) { x.chunk = std::make_shared<const bytes>(8); }));
  CHECK(complains([](auto& x) { x.head.last = {}; }));
  CHECK(complains([](auto& x) { x.head.last.term = term_t{6}; }));
  CHECK(complains([](auto& x) { x.head.members_index = index_t{10}; }));
  CHECK(complains([](auto& x) { x.head.size = ~uint64_t{0}; }));
}

TEST_CASE("the remaining time of a proposal is clamped to its limits") {
  using namespace std::chrono_literals;
  struct row {
    timespan before;
    timespan after;
  };
  for (auto x : {row{timespan::min(), 0s}, row{-1ns, 0s}, row{0s, 0s},
                 row{1h, 1h}, row{timespan::max(), max_time_left}}) {
    propose msg{peer, term_t{1}, {{request_id{1}, x.before, {}}}};
    auto result = std::get<propose>(decoded(encode(group, msg)));
    CHECK(result.proposals.at(0).time_left == x.after);
  }
}

TEST_CASE("an append_entries with invalid entries is refused") {
  auto x = valid_append();
  auto& xs = x.entries;
  SUBCASE("valid entries are accepted") {
    CHECK(complaint(x).empty());
  }
  SUBCASE("a term below that of the previous entry") {
    xs[1] = entry::make(index_t{5}, term_t{3}, entry_kind::command, {});
    CHECK(complaint(x) == "the terms of the entries decrease");
  }
  SUBCASE("a term below that of prev") {
    xs[0] = entry::make(index_t{4}, term_t{1}, entry_kind::command, {});
    CHECK(complaint(x) == "the terms of the entries decrease");
  }
  SUBCASE("a term above that of the message") {
    xs[1] = entry::make(index_t{5}, term_t{6}, entry_kind::command, {});
    CHECK(complaint(x) == "an entry is of a later term than the message");
  }
  SUBCASE("prev of a term above that of the message") {
    x.prev.term = term_t{6};
    xs.clear();
    CHECK(complaint(x)
          == "the previous entry is of a later term than the message");
  }
  SUBCASE("an empty configuration") {
    xs[1] = entry::make(index_t{5}, term_t{4}, entry_kind::configuration, {});
    CHECK(complaint(x) == "the message is empty");
  }
  SUBCASE("an unknown kind") {
    xs[1] = entry::make(index_t{5}, term_t{4}, static_cast<entry_kind>(4), {});
    CHECK(complaint(x)
          == "the record of entry 5 is of a kind that this version does not "
             "know");
  }
}

TEST_CASE("a record at another index is refused") {
  auto x = valid_append();
  body received{encode(group, x)};
  // Moves the whole batch by one: the index of prev becomes 4. Only one word
  // has the value 3.
  size_t found = 0;
  for (size_t i = 0; i < received.words(); ++i)
    if (received.word(i) == x.prev.index.value && found++ == 0)
      ++received.word(i);
  CHECK(found == 1);
  auto result = sample::decode_group(received);
  REQUIRE_FALSE(result);
  CHECK(result.error().text == "the record of entry 5 fails its checksum");
}

TEST_CASE("entries beyond the highest index are refused") {
  append_entries x{peer, term_t{1},
                   {},   {term_t{1}, index_t{top - 2}},
                   {},   commands(index_t{top - 2}, term_t{1}, {0, 0})};
  body received{encode(group, x)};
  CHECK(sample::decode_group(received));
  for (size_t i = 0; i < received.words(); ++i)
    if (received.word(i) == top - 2)
      ++received.word(i);
  auto result = sample::decode_group(received);
  REQUIRE_FALSE(result);
  CHECK(result.error().text == "the indexes of the entries overflow");
}

namespace {

/// The largest body that a member with these settings sends.
size_t max_body_size(const settings& xs) {
  auto bytes = std::max({xs.max_append_bytes, snapshot_chunk_bytes,
                         entry::header_size + xs.max_command_bytes});
  return (64 << 10) + 32 * xs.max_append_entries + (bytes + 7) / 8 * 8;
}

} // namespace

TEST_CASE(
  "the largest messages that the settings allow fit the body size limit") {
  settings xs;
  xs.max_append_bytes = 10'000;
  xs.max_append_entries = 300;
  auto limit = max_body_size(xs) + frame_header_size;
  auto size_of = [](const message& msg) {
    return encode(group, msg)->view().size();
  };
  SUBCASE("the most entries with the most bytes") {
    auto each = xs.max_append_bytes / xs.max_append_entries - 24;
    std::vector<size_t> sizes(xs.max_append_entries, each / 8 * 8);
    append_entries msg;
    msg.term = term_t{1};
    msg.entries = commands({}, term_t{1}, sizes);
    CHECK(size_of(msg) <= limit);
  }
  SUBCASE("the largest command, as an entry and forwarded to the leader") {
    xs.max_command_bytes = 200'001;
    limit = max_body_size(xs) + frame_header_size;
    append_entries msg;
    msg.term = term_t{1};
    msg.entries = commands({}, term_t{1}, {xs.max_command_bytes});
    CHECK(size_of(msg) <= limit);
    propose forwarded;
    forwarded.proposals.push_back({{}, {}, bytes(xs.max_command_bytes)});
    CHECK(size_of(forwarded) <= limit);
  }
  SUBCASE("the most proposals, and their results") {
    propose msg;
    msg.proposals.resize(xs.max_append_entries);
    for (auto& x : msg.proposals)
      x.command.resize(xs.max_append_bytes / xs.max_append_entries);
    CHECK(size_of(msg) <= limit);
    propose_result answer;
    answer.results.resize(xs.max_append_entries);
    CHECK(size_of(answer) <= limit);
  }
  SUBCASE("any message between nodes") {
    for (auto& x : node_messages())
      CHECK(encode(x)->view().size() <= limit);
  }
  SUBCASE("every member accepts the largest command that settings allow") {
    settings largest;
    largest.max_command_bytes = largest_command;
    CHECK(max_body_size(largest) <= accepted_body_size);
  }
  SUBCASE("batches are fitted to the largest frame") {
    xs.max_append_bytes = 1 << 30;
    xs.max_command_bytes = 1;
    fit_batches(xs);
    CHECK(max_body_size(xs) <= accepted_body_size);
    auto usual = settings{};
    fit_batches(usual);
    CHECK(usual.max_append_bytes == settings{}.max_append_bytes);
  }
  SUBCASE("limits above the largest frame") {
    xs.max_append_bytes = top;
    xs.max_append_entries = top;
    fit_batches(xs);
    CHECK(xs.max_append_bytes < accepted_body_size);
  }
}

TEST_CASE(
  "a priority travels in the answer to a heartbeat, and takes no space") {
  heartbeat_result x{peer, term_t{5}, tenure_id{1}, round_t{9}};
  body plain{encode(group, x)};
  x.priority = 255;
  CHECK(std::get<heartbeat_result>(decoded(encode(group, x))) == x);
  // The table, the root, four words of the envelope, and the fields.
  CHECK(plain.words() == 1 + 1 + 4 + 3);
}

TEST_CASE(
  "each message of a member that has joined later has another incarnation") {
  for (auto& x : group_messages()) {
    auto result = sample::decode_group(body{encode(group, x, index_t{9})});
    auto from = std::visit([](auto& y) { return y.from; }, result->body);
    CHECK(result->joined == index_t{9});
    CHECK(from.id == peer.id);
    CHECK(from.incarnation != peer.incarnation);
  }
}
