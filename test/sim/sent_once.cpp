#include "caf/raft/testing/sent_once.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;

namespace {

constexpr uint64_t connection = 1;

struct sender_of_two {
  sent_once watch;
  uint64_t number = 0;

  /// Sends the entries [first, last) of a leadership.
  std::optional<std::string> send(uint64_t first, uint64_t last,
                                  uint64_t by = connection, uint64_t to = 2,
                                  uint64_t tenure = 1) {
    append_entries msg;
    msg.tenure = tenure_id{tenure};
    msg.prev = {term_t{1}, index_t{first - 1}};
    for (auto i = first; i < last; ++i)
      msg.entries.push_back(
        entry::make(index_t{i}, term_t{1}, entry_kind::command, as_bytes("x")));
    return watch.on_sent(++number, by, server_id{to},
                         {group_id{1}, std::move(msg)});
  }

  /// Sends one of three chunks of the snapshot up to `last`.
  std::optional<std::string> send_chunk(uint64_t chunk, uint64_t last = 7,
                                        uint64_t by = connection) {
    install_snapshot msg;
    msg.head.last = {term_t{1}, index_t{last}};
    msg.head.size = 3 * snapshot_chunk_bytes;
    msg.number = chunk;
    msg.chunk = std::make_shared<const bytes>(10);
    return watch.on_sent(++number, by, server_id{2},
                         {group_id{1}, std::move(msg)});
  }
};

} // namespace

TEST_CASE("sending an entry that is still under way is detected") {
  sender_of_two x;
  CHECK(!x.send(4, 5));
  CHECK(!x.send(5, 8));
  CHECK(!x.send(8, 9));
  SUBCASE("also together with other entries") {
    CHECK(x.send(7, 10)
          == "entry 7 is sent to member 2 again while it is on its way there");
  }
  SUBCASE(
    "but not on another connection, to another member, or by another leader") {
    CHECK(!x.send(5, 8, connection + 2));
    CHECK(!x.send(5, 8, connection, 3));
    CHECK(!x.send(5, 8, connection, 2, 2));
    CHECK(x.watch.bytes_sent_again() == 0);
  }
  SUBCASE("nor after a refusal by the member") {
    append_result no;
    no.from.id = server_id{2};
    no.tenure = tenure_id{1};
    x.watch.on_sent(++x.number, connection + 1, server_id{1},
                    {group_id{1}, no});
    SUBCASE("that is still under way: it does not count") {
      CHECK(x.send(5, 9));
    }
    SUBCASE("that has arrived: it allows one repetition") {
      x.watch.on_gone(x.number);
      CHECK(!x.send(5, 9));
      CHECK(x.watch.bytes_sent_again() == 0);
      CHECK(x.send(5, 9));
      CHECK(x.watch.bytes_sent_again() > 0);
    }
  }
  SUBCASE("but not when it has arrived: it is counted as sent again") {
    x.watch.on_gone(2);
    CHECK(!x.send(5, 8));
    CHECK(x.watch.bytes_sent() == 8 * (entry::header_size + 8));
    CHECK(x.watch.bytes_sent_again() == 3 * (entry::header_size + 8));
  }
}

TEST_CASE("a leader may repeat its first message on a new connection") {
  sender_of_two x;
  CHECK(!x.send(5, 6));
  CHECK(!x.send(6, 7));
  CHECK(!x.send(5, 6));
  CHECK(!x.send(6, 7));
  CHECK(x.send(5, 6));
}

TEST_CASE("sending a chunk that is still under way is detected") {
  sender_of_two x;
  CHECK(!x.send_chunk(0));
  CHECK(!x.send_chunk(1));
  CHECK(x.send_chunk(1)
        == "chunk 1 is sent to member 2 again while it is on its way there");
  CHECK(x.watch.bytes_sent_again() == 10);
}

TEST_CASE("chunks that the member had no space for do not count as repeated") {
  sender_of_two x;
  x.send_chunk(0);
  x.watch.on_gone(x.number);
  install_result refusal;
  refusal.from.id = server_id{2};
  refusal.last = {term_t{1}, index_t{7}};
  refusal.code = errc::no_space;
  x.watch.on_sent(++x.number, connection + 1, server_id{1},
                  {group_id{1}, refusal});
  x.send_chunk(0);
  CHECK(x.watch.bytes_sent_again() == 0);
  x.watch.on_gone(x.number);
  x.send_chunk(0);
  CHECK(x.watch.bytes_sent_again() == 10);
}

TEST_CASE("snapshots that are given up for a newer one are counted") {
  sender_of_two x;
  x.send_chunk(0);
  x.send_chunk(1);
  SUBCASE("on the same connection") {
    x.send_chunk(0, 9);
    CHECK(x.watch.most_given_up() == 1);
    x.send_chunk(0, 11);
    CHECK(x.watch.most_given_up() == 2);
    x.send_chunk(2, 11);
    x.send_chunk(0, 13);
    x.send_chunk(0, 15);
    CHECK(x.watch.most_given_up() == 2);
  }
  SUBCASE("not on another one") {
    x.send_chunk(0, 9, connection + 1);
    CHECK(x.watch.most_given_up() == 0);
  }
}
