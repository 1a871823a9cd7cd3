#include <caf/raft/http/tokens.hpp>

#include "kvnode/support/saved_text.hpp"
#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

using namespace kvnode;
using kvnode::testing::as_saved;
using kvnode::testing::temporary_file;

namespace {

token_entry entry_of(const std::string& token, token_role role,
                     const std::string& prefix = {}) {
  return {"test", role, hash_of(token), prefix};
}

std::string problem_in(std::string_view text) {
  auto result = parse_tokens(text);
  return result ? "" : result.error().text;
}

const std::string hash_of_abc
  = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

const token_list some_tokens{
  {"ops", token_role::admin, hash_of("a")},
  {"r", token_role::read, hash_of("b")},
  {"bill", token_role::write, hash_of("c"), "billing/"},
};

std::string file_of(const token_list& all) {
  std::string result;
  for (auto& x : all)
    result += line_of(x) + "\n";
  return result;
}

} // namespace

TEST_CASE("a token is stored as its SHA-256") {
  // FIPS 180-2, appendix B.1.
  CHECK(line_of(entry_of("abc", token_role::read))
        == "test role=read sha256=" + hash_of_abc + " check=9bdf4531");
}

TEST_CASE("a line of the file is read as it was written") {
  for (auto& x : {entry_of("a", token_role::read),
                  entry_of("b", token_role::write, "user/"),
                  entry_of("c", token_role::write, "a b%#\n\xff"),
                  entry_of("d", token_role::admin)}) {
    auto line = line_of(x);
    CAPTURE(line);
    auto read = parse_tokens("# comment\n\n  " + line + " # another\r\n");
    REQUIRE(read);
    REQUIRE(read->size() == 1);
    CHECK(read->front() == x);
  }
}

TEST_CASE("an invalid line is refused with its number") {
  auto& hash = hash_of_abc;
  struct row {
    std::string line;
    const char* problem;
  };
  for (auto& x : {
         row{"a read", "expected NAME ROLE HASH [PREFIX]"},
         row{"a read " + hash + " b c", "expected NAME ROLE HASH [PREFIX]"},
         row{"a none " + hash, "Expected NAME role=ROLE"},
         row{"a role=read sha256=" + hash, "cut off or was changed"},
         row{"a role=read until=1 sha256=" + hash + " check=481461fc",
             "unknown fields"},
         row{"a read " + hash + " b#c", "a # must stand between spaces"},
         row{"a read " + hash + " #b", "a # must stand between spaces"},
         row{"a read " + hash + "#b", "a # must stand between spaces"},
         row{"a read " + hash + " #", "a # must stand between spaces"},
         row{"a read " + hash.substr(1), "64 hexadecimal digits"},
         row{"a read " + hash.substr(1) + "x", "64 hexadecimal digits"},
         row{"a read " + hash + " %x", "two hexadecimal digits"},
         row{"a admin " + hash + " b", "cannot have the role admin"},
       }) {
    CAPTURE(x.line);
    auto problem = problem_in("\n" + x.line + "\n");
    CHECK(problem.starts_with("line 2: "));
    CHECK(problem.find(x.problem) != problem.npos);
  }
}

TEST_CASE("a file that is cut off within a line is refused") {
  auto whole = file_of(some_tokens);
  for (size_t size = 1; size < whole.size(); ++size)
    for (auto end : {"", "\n"}) {
      auto text = whole.substr(0, size) + end;
      CAPTURE(text);
      auto read = parse_tokens(text);
      REQUIRE(static_cast<bool>(read)
              == (whole[size - 1] == '\n' || whole[size] == '\n'));
      if (read)
        CHECK(whole.starts_with(file_of(*read)));
    }
}

TEST_CASE("a file with a typing error is refused, or means the same") {
  auto whole = file_of(some_tokens);
  auto check = [&](size_t at, size_t removed, const std::string& typed) {
    auto text = std::string{whole}.replace(at, removed, typed);
    auto read = parse_tokens(text);
    if (!read || text == whole)
      return;
    CAPTURE(text);
    auto line = std::count(whole.data(), whole.data() + at, '\n');
    auto expected = some_tokens;
    if (typed == "#" && (at == 0 || whole[at - 1] == '\n'))
      // This is how a token is withdrawn.
      expected.erase(expected.begin() + line);
    else if (typed == "#" && whole[at] == '\n' && removed == 1)
      // The next line becomes a comment.
      std::erase_if(expected, [&](auto& x) {
        return whole.substr(at + 1).starts_with(line_of(x));
      });
    else if (typed != "#" || whole[at] != '\n')
      REQUIRE(typed.find_first_not_of(" \t\r\n") == typed.npos);
    REQUIRE(*read == expected);
  };
  for (size_t at = 0; at < whole.size(); ++at) {
    check(at, 1, "");
    for (char c : "\t\n\r #%=/059abfAFxz\xff") {
      check(at, 0, {c});
      check(at, 1, {c});
    }
  }
}

TEST_CASE("older versions take no part of a line for a token") {
  for (auto& x : some_tokens) {
    auto line = line_of(x);
    // They expect a role as the second word.
    auto rest = line.substr(line.find(' ') + 1);
    for (size_t size = 0; size <= rest.size(); ++size)
      CHECK(!find_role(rest.substr(0, std::min(size, rest.find(' ')))));
  }
}

TEST_CASE("lines of older versions are read unless they may be cut off") {
  auto line = "test write " + hash_of_abc + " a%20b/";
  for (auto end : {"\n", "\r\n", " # a comment"}) {
    auto read = parse_tokens(line + end);
    REQUIRE(read);
    CHECK(*read == token_list{entry_of("abc", token_role::write, "a b/")});
  }
  for (size_t size = 1; size <= line.size(); ++size)
    CHECK(!parse_tokens(line.substr(0, size)));
  CHECK(parse_tokens("test read " + hash_of_abc + "\n"));
  // This role has no prefix that could be missing.
  CHECK(parse_tokens("test admin " + hash_of_abc));
}

TEST_CASE("a comment may have any form where it cannot hide a prefix") {
  auto checked = line_of(entry_of("abc", token_role::write, "b/"));
  auto admin = "a admin " + hash_of_abc;
  for (auto& line : {checked, admin, "a write " + hash_of_abc + " b/"}) {
    for (auto comment : {" #ops team", "\t#", " ## x", " #\r\n"}) {
      CAPTURE(line + comment);
      auto read = parse_tokens(line + comment);
      REQUIRE(read);
      CHECK(*read == *parse_tokens(line + "\n"));
    }
  }
  CHECK(parse_tokens(checked + "#x"));
  CHECK(parse_tokens(admin + "#x"));
}

TEST_CASE("a line that may hide a prefix costs its token at the start") {
  auto old = "old write " + hash_of_abc;
  auto others = file_of(some_tokens);
  for (auto end : {"", " b/", " #b\n", "#b\n", " b#c\n", " ## x\n", " #\n"}) {
    // An earlier line for the same token must not take effect instead.
    for (auto& before : {std::string{}, others, others + old + "\n"}) {
      CAPTURE(before + old + end);
      temporary_file file{before + old + end};
      auto opened = token_file::open(file.name());
      REQUIRE(opened);
      CHECK(*(*opened)->current()
            == (before.empty() ? token_list{} : some_tokens));
      REQUIRE((*opened)->left_out().size() == 1);
      CHECK((*opened)->left_out()[0].ends_with("token of old is refused"));
    }
  }
  temporary_file damaged{others.substr(0, others.size() - 2)};
  CHECK(!token_file::open(damaged.name()));
}

TEST_CASE("a token is found by its hash") {
  token_list all{entry_of("a", token_role::read),
                 entry_of("b", token_role::write)};
  REQUIRE(find_token(all, "b") != nullptr);
  CHECK(find_token(all, "b")->role == token_role::write);
  CHECK(find_token(all, "c") == nullptr);
  CHECK(find_token(all, "") == nullptr);
  CHECK(find_token({}, "a") == nullptr);
}

TEST_CASE("new tokens differ and have 256 random bits") {
  auto token = draw_token();
  CHECK(token.starts_with("kvnode_"));
  CHECK(token.size() == 7 + 64);
  CHECK(token != draw_token());
}

TEST_CASE("the file of tokens may be saved by any editor") {
  auto line = line_of(entry_of("a", token_role::read));
  for (auto& saved : as_saved("# tokens\n" + line + "\n")) {
    CAPTURE(saved);
    temporary_file file{saved};
    auto opened = token_file::open(file.name());
    REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().text));
    CHECK(find_token(*(*opened)->current(), "a") != nullptr);
  }
}

TEST_CASE("the tokens follow their file") {
  temporary_file file{line_of(entry_of("a", token_role::read)) + "\n"};
  auto opened = token_file::open(file.name());
  REQUIRE(opened);
  auto& tokens = **opened;
  CHECK(find_token(*tokens.current(), "a") != nullptr);
  auto replace = [&](const std::string& text) {
    std::ofstream{file.name() + ".new"} << text;
    std::filesystem::rename(file.name() + ".new", file.name());
    return tokens.refresh();
  };
  auto changed = replace(line_of(entry_of("b", token_role::read)));
  REQUIRE(changed);
  CHECK(*changed);
  CHECK(find_token(*tokens.current(), "a") == nullptr);
  CHECK(find_token(*tokens.current(), "b") != nullptr);
  // A file that is not valid, or has no tokens, changes nothing.
  auto doubtful = file_of(some_tokens) + "old read " + hash_of_abc;
  for (auto [text, expected] : {std::pair{"nonsense", "line 1"},
                                std::pair{doubtful.c_str(), "no line end"},
                                std::pair{"# nobody\n", "no tokens"}}) {
    CHECK(replace(text));
    auto problem = tokens.refresh();
    REQUIRE(!problem);
    CHECK(problem.error().text.find(expected) != std::string::npos);
    CHECK(find_token(*tokens.current(), "b") != nullptr);
  }
}
