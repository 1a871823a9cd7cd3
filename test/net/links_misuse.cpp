#include "fixtures/net_links.hpp"

#include <cstring>

using namespace caf::raft;
using namespace net;

namespace {

void flip(bytes& xs, size_t at) {
  xs[at] ^= std::byte{1};
}

/// @returns The refusal that answers these first bytes of a connection.
refusal answer_to(bytes_view opening) {
  incoming_end accepter;
  accepter.hear(opening);
  CHECK(accepter.hellos().empty());
  CHECK(accepter.stream->closed);
  CHECK(accepter.downs().size() == 1);
  outgoing_end opener{hello_of_1()};
  opener.hear(accepter.stream->written);
  REQUIRE(opener.downs().size() == 1);
  REQUIRE(opener.downs()[0].refused.has_value());
  return *opener.downs()[0].refused;
}

bytes copy_of(const wire::frame_ptr& frame) {
  auto view = frame->view();
  return {view.begin(), view.end()};
}

} // namespace

TEST_CASE("garbage instead of a hello is refused as malformed") {
  bytes noise(4096, std::byte{0x5a});
  CHECK(answer_to(noise).reason == refusal_reason::malformed);
  CHECK(answer_to(as_bytes("GET / HTTP/1.1\r\nHost: a\r\n\r\n")).reason
        == refusal_reason::malformed);
  auto good = copy_of(wire::encode(node_message{hello_of_1()}));
  for (size_t i = 0; i < good.size(); ++i) {
    auto bad = good;
    flip(bad, i);
    incoming_end accepter;
    accepter.hear(bad);
    CHECK(accepter.hellos().empty());
    CHECK(accepter.downs().size() == 1);
  }
}

TEST_CASE("any other first message than a hello is refused as malformed") {
  CHECK(answer_to(heartbeat_frame(1)->view()).reason
        == refusal_reason::malformed);
  CHECK(answer_to(wire::encode(node_message{welcome_of_2()})->view()).reason
        == refusal_reason::malformed);
}

TEST_CASE("a hello that is too large is refused by its header alone") {
  auto me = hello_of_1();
  auto frame = copy_of(wire::encode(node_message{me}));
  // The size, here 8 KiB, follows the magic; the header's check is at byte 10.
  frame[4] = std::byte{0};
  frame[5] = std::byte{0x20};
  auto check = wire::header_check(frame);
  std::memcpy(frame.data() + 10, &check, sizeof(check));
  CHECK(answer_to(bytes_view{frame}.first(wire::frame_header_size)).reason
        == refusal_reason::malformed);
}

TEST_CASE("a message before the welcome ends the link") {
  connection both;
  both.exchange();
  both.accepter.hear(heartbeat_frame(1)->view());
  CHECK(both.accepter.downs().size() == 1);
  // The same if it arrives together with the hello.
  incoming_end other;
  auto opening = copy_of(wire::encode(node_message{hello_of_1()}));
  auto more = copy_of(heartbeat_frame(1));
  opening.insert(opening.end(), more.begin(), more.end());
  other.hear(opening);
  CHECK(other.hellos().size() == 1);
  CHECK(other.downs().size() == 1);
  other.admit(welcome_of_2());
  CHECK(other.messages().empty());
}

TEST_CASE("a damaged frame ends the link") {
  connection both;
  both.shake_hands();
  auto frame = copy_of(heartbeat_frame(1));
  flip(frame, frame.size() - 1);
  both.accepter.hear(frame);
  both.exchange();
  CHECK(both.accepter.messages().empty());
  CHECK(both.accepter.stream->closed);
  REQUIRE(both.opener.downs().size() == 1);
  CHECK(both.opener.downs()[0].refused->reason == refusal_reason::malformed);
  both.accepter.hear(heartbeat_frame(2)->view());
  CHECK(both.accepter.messages().empty());
}

TEST_CASE("a repeated handshake ends the link") {
  for (const node_message& again :
       {node_message{hello_of_1()}, node_message{welcome_of_2()},
        node_message{refusal{}}}) {
    connection both;
    both.shake_hands();
    both.opener.send(wire::encode(again));
    both.exchange();
    CHECK(both.accepter.downs().size() == 1);
    CHECK(both.accepter.hellos().size() == 1);
  }
  connection both;
  both.shake_hands();
  both.opener.hear(wire::encode(node_message{welcome_of_2()})->view());
  CHECK(both.opener.downs().size() == 1);
}

TEST_CASE("the acceptor may send nothing but handshake messages") {
  connection both;
  both.shake_hands();
  both.opener.hear(heartbeat_frame(1)->view());
  REQUIRE(both.opener.downs().size() == 1);
  CHECK_FALSE(both.opener.downs()[0].refused.has_value());
}

TEST_CASE(
  "a frame above the size that the welcome states ends the connection") {
  connection both;
  both.exchange();
  auto answer = welcome_of_2();
  answer.max_body_size = heartbeat_frame(1)->view().size()
                         - wire::frame_header_size;
  both.accepter.admit(answer);
  both.exchange();
  both.opener.send(heartbeat_frame(1));
  both.exchange();
  CHECK(both.accepter.messages().size() == 1);
  both.opener.send(
    wire::encode(group_id{1}, propose{{}, term_t{1}, {{{}, {}, bytes(999)}}}));
  both.exchange();
  CHECK(both.accepter.messages().size() == 1);
  CHECK(both.accepter.downs().size() == 1);
}

TEST_CASE("a handshake has a deadline on both sides") {
  connection silent;
  silent.opener.process.run_for(handshake_timeout);
  REQUIRE(silent.opener.downs().size() == 1);
  CHECK(silent.opener.downs()[0].reason == "no answer in time");
  silent.accepter.process.run_for(handshake_timeout);
  REQUIRE(silent.accepter.downs().size() == 1);
  CHECK(silent.accepter.downs()[0].reason == "no hello in time");

  connection undecided;
  undecided.exchange();
  undecided.accepter.process.run_for(handshake_timeout);
  undecided.exchange();
  REQUIRE(undecided.opener.downs().size() == 1);
  REQUIRE(undecided.opener.downs()[0].refused.has_value());
  CHECK(undecided.opener.downs()[0].refused->reason == refusal_reason::busy);
  undecided.accepter.admit(welcome_of_2());
  undecided.accepter.refuse({});
  CHECK(undecided.accepter.stream->written.empty());

  connection done;
  done.shake_hands();
  done.opener.process.run_for(handshake_timeout);
  done.accepter.process.run_for(handshake_timeout);
  CHECK(done.opener.downs().empty());
  CHECK(done.accepter.downs().empty());
}

TEST_CASE("a link that was full in between is not disconnected") {
  connection both;
  both.shake_hands();
  auto& opener = both.opener;
  for (int i = 0; i < 3; ++i) {
    both.exchange();
    opener.stream->stuck = max_outstanding_bytes + 1;
    opener.send(heartbeat_frame(1));
    opener.stream->stuck = max_outstanding_bytes;
    opener.process.run_for(2 * outgoing_connection::patience);
  }
  CHECK(opener.downs().empty());
}

TEST_CASE("half a frame at the end of a stream is ignored") {
  connection both;
  both.shake_hands();
  auto frame = copy_of(heartbeat_frame(1));
  both.accepter.hear(bytes_view{frame}.first(frame.size() / 2));
  both.accepter.end_stream("closed by the peer");
  CHECK(both.accepter.messages().empty());
  REQUIRE(both.accepter.downs().size() == 1);
  CHECK(both.accepter.downs()[0].reason == "closed by the peer");
  // The stream had ended by itself.
  CHECK_FALSE(both.accepter.stream->closed);
}
