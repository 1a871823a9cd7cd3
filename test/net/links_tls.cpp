#include "fixtures/net_links.hpp"
#include "fixtures/tls_support.hpp"

#include <algorithm>
#include <string>
#include <string_view>

using namespace caf::raft;
using namespace net;
using namespace std::chrono_literals;

namespace {

/// Carries bytes until the hello has arrived, or nothing moves any more.
void exchange_all(connection& both, size_t piece = big_enough) {
  while (!both.opener.stream->written.empty()
         || !both.accepter.stream->written.empty())
    both.exchange(piece);
}

/// Connects completely.
void establish(connection& both, size_t piece = big_enough,
               const welcome& answer = welcome_of_2()) {
  exchange_all(both, piece);
  REQUIRE(both.accepter.hellos().size() == 1);
  both.accepter.admit(answer);
  exchange_all(both, piece);
  REQUIRE(both.opener.ups().size() == 1);
}

/// Why the opener has no connection.
link_down down_of(connection& both) {
  exchange_all(both);
  if (!both.accepter.hellos().empty())
    both.accepter.admit(welcome_of_2());
  exchange_all(both);
  CHECK(both.opener.ups().empty());
  REQUIRE(both.opener.downs().size() == 1);
  return both.opener.downs()[0];
}

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != text.npos;
}

struct two_members {
  test_authority authority;
  tls_policy_ptr one = authority.policy(tls_mode::required, 1);
  tls_policy_ptr two = authority.policy(tls_mode::required, 2);
};

} // namespace

TEST_CASE_FIXTURE(two_members, "members with certificates talk over TLS") {
  for (size_t piece : {1u, 17u, 4096u, unsigned{big_enough}}) {
    connection both{one, two};
    establish(both, piece);
    CHECK(both.opener.ups()[0].tls_problem.empty());
    for (uint64_t i = 1; i <= 5; ++i)
      both.opener.send(heartbeat_frame(i));
    CHECK(!contains(as_text(both.opener.stream->written), "RAFT"));
    exchange_all(both, piece);
    REQUIRE(both.accepter.messages().size() == 5);
    CHECK(std::get<heartbeat>(both.accepter.messages()[4].body).round
          == round_t{5});
  }
}

TEST_CASE_FIXTURE(two_members, "encryption adds 22 bytes for each 16 KiB") {
  connection both{one, two};
  establish(both);
  append_entries batch;
  batch.term = term_t{1};
  bytes command(1 << 20);
  auto one_entry = entry::make(index_t{1}, term_t{1}, entry_kind::command,
                               command);
  auto frame = wire::encode_append(group_id{1}, batch, {&one_entry, 1});
  // On this lane the frame is written at once, and whole.
  both.opener.send(frame, lane::urgent);
  auto plain = frame->view().size();
  auto sealed = both.opener.stream->written.size();
  CHECK(sealed > plain);
  CHECK(sealed <= plain + 22 * (plain / (16 << 10) + 1));
  exchange_all(both);
  CHECK(both.accepter.messages().size() == 1);
}

TEST_CASE_FIXTURE(two_members, "both ends learn that a connection was closed") {
  connection both{one, two};
  establish(both);
  both.opener.send(heartbeat_frame(1));
  both.opener.tell(stop{});
  exchange_all(both);
  CHECK(both.accepter.messages().size() == 1);
  REQUIRE(both.accepter.downs().size() == 1);
  CHECK(both.accepter.downs()[0].reason == "closed by the peer");
  CHECK(both.accepter.stream->closed);
  both.accepter.end_stream("closed");
  CHECK(both.accepter.downs().size() == 1);
}

TEST_CASE_FIXTURE(two_members, "a changed bit ends the connection") {
  connection both{one, two};
  establish(both);
  both.opener.send(heartbeat_frame(1));
  both.opener.stream->written.back() ^= std::byte{1};
  exchange_all(both);
  CHECK(both.accepter.messages().empty());
  CHECK(both.accepter.downs().size() == 1);
  CHECK(both.opener.downs().size() == 1);
}

TEST_CASE_FIXTURE(two_members,
                  "a member must be the one that it claims to be") {
  auto three = authority.policy(tls_mode::required, 3);
  connection false_opener{three, two};
  auto down = down_of(false_opener);
  REQUIRE(down.refused);
  CHECK(contains(down.reason, "the certificate is for member 3, not for member "
                              "1 at a:1"));
  connection false_accepter{one, three};
  down = down_of(false_accepter);
  REQUIRE(down.refused);
  CHECK(contains(down.reason, "the certificate is for member 3, not for member "
                              "2 at b:2"));
  // A client of the cluster is no member.
  auto client = authority.policy(tls_mode::required,
                                 authority.certificate(0, {"b"}));
  connection to_client{one, client};
  CHECK(contains(down_of(to_client).reason, "not valid"));
  connection from_client{client, two};
  CHECK(contains(down_of(from_client).reason, "that of a client"));
}

TEST_CASE_FIXTURE(two_members,
                  "a certificate of another authority is refused") {
  auto stranger = test_authority{}.policy(tls_mode::required, 2);
  connection at_stranger{one, stranger};
  auto down = down_of(at_stranger);
  CHECK(down.refused);
  CHECK(contains(down.reason, "the certificate is not valid"));
  CHECK(at_stranger.accepter.hellos().empty());
  REQUIRE(at_stranger.accepter.downs().size() == 1);
  CHECK(at_stranger.accepter.downs()[0].refused);
}

TEST_CASE_FIXTURE(two_members, "an expired certificate is refused") {
  auto expired = authority.policy(
    tls_mode::required, authority.certificate(2, {}, years(2018, 2019)));
  connection both{one, expired};
  CHECK(contains(down_of(both).reason, "expired"));
  connection other_way{expired, two};
  CHECK(contains(down_of(other_way).reason, "expired"));
}

TEST_CASE_FIXTURE(two_members, "who requires TLS talks to nobody without") {
  connection to_plain{one, nullptr};
  CHECK(contains(down_of(to_plain).reason, "it does not use TLS"));
  CHECK(one->next_without_tls.empty());
  connection from_plain{nullptr, two};
  auto down = down_of(from_plain);
  REQUIRE(down.refused);
  CHECK(contains(down.refused->text, "only connections with TLS"));
  CHECK(from_plain.accepter.hellos().empty());
}

TEST_CASE_FIXTURE(two_members, "who prefers TLS does without if necessary") {
  one->mode = tls_mode::optional;
  two->mode = tls_mode::optional;
  SUBCASE("both have it") {
    connection both{one, two};
    establish(both);
    CHECK(both.opener.ups()[0].tls_problem.empty());
    CHECK(!contains(as_text(both.opener.stream->written), "RAFT"));
  }
  SUBCASE("the opener has none") {
    connection both{nullptr, two};
    establish(both);
    CHECK(both.opener.ups()[0].tls_problem.empty());
  }
  SUBCASE("the accepter has none") {
    connection first{one, nullptr};
    auto down = down_of(first);
    CHECK(!down.refused);
    CHECK(down.next_is_plain);
    // The next attempt is made without.
    connection second{one, nullptr};
    establish(second);
    CHECK(second.opener.ups()[0].tls_problem == "it does not use TLS");
    // And the one after that with TLS again.
    connection third{one, two};
    establish(third);
    CHECK(third.opener.ups()[0].tls_problem.empty());
  }
  SUBCASE("the certificate of one is not valid") {
    auto stranger = test_authority{}.policy(tls_mode::optional, 2);
    connection first{one, stranger};
    CHECK(!down_of(first).refused);
    connection second{one, stranger};
    establish(second);
    CHECK(contains(second.opener.ups()[0].tls_problem, "not valid"));
  }
  SUBCASE("the certificate is that of another member") {
    connection both{one, authority.policy(tls_mode::optional, 3)};
    establish(both);
    CHECK(contains(both.opener.ups()[0].tls_problem, "for member 3"));
  }
}

TEST_CASE_FIXTURE(two_members, "a node without a free connection says so") {
  connection both{one, nullptr};
  auto busy = wire::encode(
    node_message{refusal{refusal_reason::busy, "too many connections"}});
  both.opener.hear(busy->view());
  REQUIRE(both.opener.downs().size() == 1);
  CHECK(both.opener.downs()[0].reason == "refused: too many connections");
}

TEST_CASE_FIXTURE(two_members, "a welcome without TLS is not believed") {
  connection both{one, nullptr};
  both.opener.hear(wire::encode(node_message{welcome_of_2()})->view());
  CHECK(both.opener.ups().empty());
  CHECK(both.opener.downs().size() == 1);
}

TEST_CASE_FIXTURE(two_members, "only new connections use a new certificate") {
  connection before{one, two};
  establish(before);
  REQUIRE(two->certificates->replace(authority.certificate(3)));
  before.opener.send(heartbeat_frame(1));
  exchange_all(before);
  CHECK(before.accepter.messages().size() == 1);
  connection after{one, two};
  CHECK(contains(down_of(after).reason, "for member 3"));
}

TEST_CASE_FIXTURE(two_members, "a silent end of a handshake has its deadline") {
  connection silent{one, two};
  silent.opener.process.run_for(handshake_timeout);
  REQUIRE(silent.opener.downs().size() == 1);
  CHECK(silent.opener.downs()[0].reason == "no answer in time");
  silent.accepter.process.run_for(handshake_timeout);
  REQUIRE(silent.accepter.downs().size() == 1);
  CHECK(silent.accepter.downs()[0].reason == "no hello in time");
}

TEST_CASE_FIXTURE(two_members,
                  "each round trip of a handshake has a deadline") {
  connection slow{one, two};
  auto almost = handshake_timeout - 1ms;
  slow.opener.process.run_for(almost);
  slow.exchange();
  slow.opener.process.run_for(almost);
  CHECK(slow.opener.downs().empty());
  SUBCASE("an answer in time completes it") {
    slow.shake_hands();
    slow.opener.process.run_for(handshake_timeout);
    CHECK(slow.opener.downs().empty());
  }
  SUBCASE("an answer that trickles in gets no more time") {
    slow.exchange();
    slow.accepter.admit(welcome_of_2());
    auto answer = slow.accepter.stream->take();
    slow.opener.hear(bytes_view{answer}.first(answer.size() - 1));
    slow.opener.process.run_for(1ms);
    REQUIRE(slow.opener.downs().size() == 1);
    CHECK(slow.opener.downs()[0].reason == "no answer in time");
  }
}

TEST_CASE_FIXTURE(two_members, "a heartbeat overtakes a large frame with TLS") {
  connection both{one, two};
  establish(both);
  both.opener.send(
    wire::encode(group_id{1},
                 propose{{}, term_t{1}, {{{}, {}, bytes(99'999)}}}),
    lane::entries);
  both.opener.send(heartbeat_frame(1), lane::urgent);
  both.exchange();
  auto& heard = both.accepter.messages();
  REQUIRE(heard.size() == 1);
  CHECK(std::holds_alternative<heartbeat>(heard[0].body));
  both.exchange_until_quiet();
  REQUIRE(heard.size() == 2);
  CHECK(std::get<propose>(heard[1].body).proposals.at(0).command.size()
        == 99'999);
}
