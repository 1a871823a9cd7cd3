#include "kvctl/text/encoding.hpp"

#include "kvnode/text.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace std::string_literals;

TEST_CASE("kvnode decodes every percent-encoded key") {
  std::string all;
  for (int i = 0; i < 256; ++i)
    all += static_cast<char>(i);
  auto encoded = percent_encoded(all);
  CHECK(kvnode::percent_decoded(encoded) == all);
  for (auto c : encoded)
    CHECK((c > ' ' && c < '\x7f' && c != '?' && c != '#' && c != '+'));
}

TEST_CASE("base64 of any length is decoded") {
  std::string text;
  for (int i = 0; i < 300; ++i) {
    CHECK(base64_decoded(kvnode::base64(text)) == text);
    text += static_cast<char>(i);
  }
}

TEST_CASE("a token is the first line of its file, as any editor saves it") {
  for (auto& text : {"a1 \n"s, "a1"s, "\xef\xbb\xbf"s + "a1\r\nb\r\n",
                     "a1\rb\r"s, "\xff\xfe"s + "a\0"s + "1\0\r\0\n\0"s})
    CHECK(token_in(text) == "a1");
  CHECK(token_in("").empty());
}

TEST_CASE("a terminal gets no control characters and only UTF-8") {
  CHECK(escaped("a b, \xc3\xa4 \xe2\x82\xac \xf0\x9f\x98\x80")
        == "a b, \xc3\xa4 \xe2\x82\xac \xf0\x9f\x98\x80");
  CHECK(escaped("\x1b[31m\0\x7f"s) == R"(\x1b[31m\x00\x7f)");
  CHECK(escaped("\n\t\r\\") == R"(\n\t\x0d\\)");
  // U+009B begins a sequence like ESC [; U+202E turns the text around.
  CHECK(escaped("\xc2\x9b"
                "1m")
        == R"(\xc2\x9b1m)");
  CHECK(escaped("\xe2\x80\xae") == R"(\xe2\x80\xae)");
  CHECK(escaped("\xe2\x80\x8e\xd8\x9c") == R"(\xe2\x80\x8e\xd8\x9c)");
  CHECK(escaped("\xff\xc3") == R"(\xff\xc3)");
  CHECK(escaped("\xc3(") == R"(\xc3()");
}

TEST_CASE("line breaks and backslashes can be left as they are") {
  CHECK(escaped("a\n\tb\\\x1b", "\n\t\\") == "a\n\tb\\\\x1b");
  CHECK(escaped("a\nb\\", "\\") == "a\\nb\\");
}
