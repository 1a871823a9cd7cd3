#include "caf/raft/data/operation.hpp"

#include "caf/raft/data/announcement.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>

using namespace caf::raft;

namespace {

/// Calls `f` with an operation of each type.
template <class F, size_t... Is>
void for_each_type(F f, std::index_sequence<Is...>) {
  (f(operation::type{std::in_place_index<Is>}), ...);
}

} // namespace

TEST_CASE("the encoding of an operation does not change") {
  auto encoded = encode_operation(
    {op::switch_version{.version = 0x0102, .from = 3}, as_bytes("ab")});
  CHECK(as_text(encoded)
        == std::string_view{"\7"
                            "\2\1\0\0\0\0\0\0"
                            "\3\0\0\0\0\0\0\0"
                            "ab",
                            19});
  auto decoded = decode_operation(encoded);
  REQUIRE(decoded);
  CHECK(std::get<op::switch_version>(decoded->what).version == 0x0102);
  CHECK(std::get<op::switch_version>(decoded->what).from == 3);
}

TEST_CASE(
  "an operation keeps its type and its command, and needs all members") {
  auto check = [](const operation::type& what) {
    CAPTURE(what.index());
    auto encoded = encode_operation({what, as_bytes("command")});
    auto decoded = decode_operation(encoded);
    REQUIRE(decoded);
    CHECK(decoded->what.index() == what.index());
    CHECK(as_text(has_command(*decoded) ? decoded->command : decoded->items)
          == "command");
    auto bare = encode_operation({what});
    CHECK(decode_operation(bare));
    for (size_t size = 0; size < bare.size(); ++size)
      CHECK_FALSE(decode_operation(bytes_view{bare}.first(size)));
  };
  for_each_type(
    check, std::make_index_sequence<std::variant_size_v<operation::type>>{});
}

TEST_CASE("an operation of a later release is not decoded") {
  bytes encoded(100);
  encoded[0] = static_cast<std::byte>(std::variant_size_v<operation::type>);
  CHECK_FALSE(decode_operation(encoded));
}

TEST_CASE("entries to skip are written as INDEX@TERM") {
  CHECK(parse_entry_ids("")->empty());
  CHECK(to_string(*parse_entry_ids("25@4,17@3,17@3")) == "17@3,25@4");
  for (std::string text :
       {"17", "17@", "@3", "0@3", "17@0", "17:3", "-1@3", "17@3x", "17@3, 25@4",
        ",17@3", "99999999999999999999@3"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_entry_ids(text));
  }
}

TEST_CASE(
  "a member announces versions and skipped entries only if it has any") {
  CHECK(to_string(announcement{}).empty());
  CHECK(to_string(announcement{.types = "machine m\n"}) == "machine m\n");
  CHECK(parse_announcement("machine m\n").versions.newest == 1);
  for (std::string skipped : {"", "17@3,25@4"})
    for (std::string types : {"", "machine m\n"}) {
      auto text = to_string(announcement{
        {.oldest = 2, .newest = 3}, *parse_entry_ids(skipped), types});
      CHECK(text == "runs 2 3 " + skipped + "\n" + types);
      CHECK(to_string(parse_announcement(text)) == text);
    }
}
