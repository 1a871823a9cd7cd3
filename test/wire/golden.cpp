// The bytes of a few frames, which older and newer versions must understand. A
// change here changes the protocol.

#include "caf/raft/wire/codec.hpp"
#include "wire/samples.hpp"

#include <doctest/doctest.h>

#include <array>
#include <span>

using namespace caf::raft;
using namespace caf::raft::wire;
using namespace sample;

TEST_CASE("the encoding of a heartbeat does not change") {
  heartbeat msg{{},         term_t{2},  tenure_id{3},    round_t{4},
                index_t{5}, index_t{6}, incarnation_t{7}};
  msg.leader_commit = index_t{8};
  CHECK(hex(encode(group_id{1}, msg)->view())
        == "5241465468000000\n"
           "0102a3dd7d69caaa\n"
           "000000000c000000\n"
           "0000000003000100\n"
           "0100000000000000\n"
           "0400000000000000\n"
           "0000000000000000\n"
           "0000000007000000\n"
           "0200000000000000\n"
           "0300000000000000\n"
           "0400000000000000\n"
           "0500000000000000\n"
           "0600000000000000\n"
           "0700000000000000\n"
           "0800000000000000\n");
}

TEST_CASE(
  "a heartbeat of 0.2.0 is read, and comes from the node's first member") {
  // The bytes above without the words for `joined` and `leader_commit`.
  std::array<uint64_t, 11> words{0x0000000a00000000,
                                 0x0001000200000000,
                                 1,
                                 4,
                                 0x0000000600000000,
                                 2,
                                 3,
                                 4,
                                 5,
                                 6,
                                 7};
  auto result = sample::decode_group(body{std::as_bytes(std::span{words})});
  REQUIRE(result);
  CHECK(
    same(result->body, heartbeat{peer, term_t{2}, tenure_id{3}, round_t{4},
                                 index_t{5}, index_t{6}, incarnation_t{7}}));
}

TEST_CASE("the encodings of a part and of a mark do not change") {
  CHECK(hex(make_frame(frame_type::part, 2, as_bytes("12345678"))->view())
        == "5241465410000000\n"
           "010376e2c75bb354\n"
           "0200000000000000\n"
           "3132333435363738\n");
  CHECK(hex(make_frame(frame_type::mark, 0x1008)->view())
        == "5241465408000000\n"
           "01047cdab95bdc4f\n"
           "0810000000000000\n");
}

TEST_CASE("the encoding of a hello does not change") {
  hello msg{protocol_version, cluster_id{0x1122334455667788},
            server_id{2},     incarnation_t{0xaa},
            "127.0.0.1:9021", server_id{1},
            index_t{7}};
  msg.release = library_release{2'000};
  CHECK(hex(encode(msg)->view())
        == "5241465470000000\n"
           "01012cb5b87e19ec\n"
           "000000000d000000\n"
           "0000000001000100\n"
           "0000000000000000\n"
           "0000000007000100\n"
           "0100000001000000\n"
           "8877665544332211\n"
           "0200000000000000\n"
           "aa00000000000000\n"
           "0100000000000000\n"
           "0700000000000000\n"
           "d00700000a000000\n"
           "010000007a000000\n"
           "3132372e302e302e\n"
           "313a393032310000\n");
}

TEST_CASE("a hello of 0.1.0 is read, and has no release") {
  // The bytes above without the word for the release.
  std::array<uint64_t, 13> words{0x0000000c00000000,
                                 0x0001000100000000,
                                 0,
                                 0x0001000600000000,
                                 0x0000000100000001,
                                 0x1122334455667788,
                                 2,
                                 0xaa,
                                 1,
                                 7,
                                 0x0000007a00000001,
                                 0x2e302e302e373231,
                                 0x0000313230393a31};
  auto result = sample::decode_node(body{std::as_bytes(std::span{words})});
  REQUIRE(result);
  CHECK(std::get<hello>(*result)
        == hello{.version = protocol_version,
                 .cluster = cluster_id{0x1122334455667788},
                 .id = server_id{2},
                 .incarnation = incarnation_t{0xaa},
                 .address = "127.0.0.1:9021",
                 .to = server_id{1},
                 .newest_configuration = index_t{7},
                 .release = {}});
}

TEST_CASE("the encoding of an append_entries with entries does not change") {
  append_entries msg;
  msg.term = term_t{3};
  msg.tenure = tenure_id{0xbb};
  msg.prev = {term_t{2}, index_t{9}};
  msg.commit = index_t{8};
  msg.entries = {entry::make(index_t{10}, term_t{3}, entry_kind::noop, {}),
                 entry::make(index_t{11}, term_t{3}, entry_kind::command,
                             as_bytes("hello"))};
  CHECK(hex(encode(group_id{1}, msg)->view())
        == "52414654a8000000\n"
           "01029223b73d71ee\n"
           "0000000014000000\n"
           "0000000003000100\n"
           "0100000000000000\n"
           "0200000000000000\n"
           "0000000000000000\n"
           "0000000005000100\n"
           "0300000000000000\n"
           "bb00000000000000\n"
           "0200000000000000\n"
           "0900000000000000\n"
           "0800000000000000\n"
           "0100000016000000\n"
           "05000000c2000000\n"
           "0d00000002010000\n"
           "ae12497e00000000\n"
           "0300000000000000\n"
           "0000000000000000\n"
           "f3f16a1205000000\n"
           "0300000000000000\n"
           "0100000000000000\n"
           "68656c6c6f000000\n");
}
