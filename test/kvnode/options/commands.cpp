#include "kvnode/commands/commands.hpp"

#include "kvnode/commands/private_output.hpp"
#include "kvnode/support/saved_text.hpp"
#include "kvnode/support/temporary_file.hpp"

#include <caf/raft/data/renewal.hpp>
#include <caf/raft/http/tokens.hpp>
#include <caf/raft/support/certificate_authority.hpp>
#include <caf/raft/support/tls_context.hpp>

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

using namespace kvnode;
using kvnode::testing::temporary_file;
using kvnode::testing::utf16;

namespace {

struct home_directory {
  home_directory() {
    std::filesystem::create_directories(path);
  }

  ~home_directory() {
    std::filesystem::remove_all(path);
  }

  std::string path = std::filesystem::temp_directory_path()
                     / ("kvnode-commands-" + std::to_string(getpid()));
};

std::string run(const std::vector<std::string>& args) {
  argument_list rest{args.begin() + 1, args.end()};
  return args.front() == "certs" ? make_certificates(rest) : make_token(rest);
}

/// @param hidden_from The bits of the file's mode that must not be set.
bool is_secret(const std::string& file, mode_t hidden_from = 0077) {
  struct stat found {};
  return ::stat(file.c_str(), &found) == 0
         && (found.st_mode & hidden_from) == 0;
}

} // namespace

TEST_CASE("certs does not overwrite the key of an authority") {
  home_directory home;
  std::vector<std::string> args{"certs", "--dir", home.path};
  run(args);
  auto key = caf::raft::read_file(home.path + "/ca.key").value();
  std::filesystem::remove(home.path + "/ca.crt");
  CHECK_THROWS(run(args));
  CHECK(caf::raft::read_file(home.path + "/ca.key").value() == key);
}

TEST_CASE("certs takes no other certificate for an authority") {
  home_directory home;
  std::vector<std::string> args{"certs", "--dir", home.path};
  run(args);
  for (const auto* x : {".crt", ".key"})
    std::filesystem::rename(home.path + "/client" + x, home.path + "/ca" + x);
  CHECK_THROWS(run(args));
}

TEST_CASE("certs issues nothing beyond the end of its authority") {
  namespace raft = caf::raft;
  home_directory home;
  auto now = std::chrono::floor<std::chrono::seconds>(
    std::chrono::system_clock::now());
  auto end = now + std::chrono::days(20);
  auto authority = raft::make_authority(raft::key_algorithm::p256, {now, end});
  std::ofstream{home.path + "/ca.crt"} << authority.certificate;
  std::ofstream{home.path + "/ca.key"} << authority.key;
  CHECK(run({"certs", "--dir", home.path}).find("end with the authority")
        != std::string::npos);
  auto name = home.path + "/member-1";
  auto made = raft::tls_context::open({name + ".crt", name + ".key", ""},
                                      raft::tls_purpose::clients)
                .value();
  auto status = made->status(now);
  CHECK(made->present().period.until == end);
  CHECK(raft::should_renew(status.lifetime, status.left));
}

TEST_CASE("certs makes certificates that members accept, and renews them") {
  home_directory home;
  std::vector<std::string> args{
    "certs",  "--dir",         home.path, "--cluster", "db1:1,10.0.0.2:1",
    "--name", "kv.example.com"};
  auto names_of = [&](const std::string& file) {
    auto found = caf::raft::tls_context::open({home.path + "/" + file + ".crt",
                                               home.path + "/" + file + ".key",
                                               home.path + "/ca.crt"},
                                              caf::raft::tls_purpose::members);
    REQUIRE_MESSAGE(found, (found ? "" : found.error().text));
    return (*found)->present().names;
  };
  auto text = run(args);
  CHECK(text.find("member-2.crt") != text.npos);
  auto names = names_of("member-2");
  CHECK(names.members == std::vector{caf::raft::server_id{2}});
  CHECK(names.hosts == std::vector<std::string>{"kv.example.com", "localhost"});
  CHECK(names.addresses
        == std::vector<std::string>{"127.0.0.1", "::1", "10.0.0.2"});
  CHECK(!names_of("client").is_for_servers);
  CHECK(is_secret(home.path + "/ca.key"));
  CHECK(is_secret(home.path + "/member-1.key"));
  for (const auto* name : {"db1:1", "https://db1", "[::1]:1"})
    CHECK_THROWS(
      run({"certs", "--dir", home.path, "--cluster", "db1:1", "--name", name}));
  run({"certs", "--dir", home.path, "--cluster", "db1.:1", "--name",
       "[fd00::1],fd00::2,kv."});
  names = names_of("member-1");
  CHECK(names.hosts == std::vector<std::string>{"kv", "localhost", "db1"});
  CHECK(names.addresses.at(0) == "fd00::1");
  CHECK(names.addresses.at(1) == "fd00::2");
  // The authority stays.
  auto before = caf::raft::read_file(home.path + "/ca.crt");
  auto link = home.path + "/client.crt";
  std::filesystem::remove(link);
  std::filesystem::create_symlink("ca.crt", link);
  run(args);
  CHECK(!std::filesystem::is_symlink(link));
  auto after = caf::raft::read_file(home.path + "/ca.crt");
  REQUIRE(before);
  REQUIRE(after);
  CHECK(*before == *after);
  std::filesystem::remove(home.path + "/ca.key");
  CHECK_THROWS(run(args));
}

TEST_CASE("token adds nothing to a file that it cannot read") {
  CHECK_THROWS_WITH(run({"token", "a", "--add", "/proc/self/mem"}),
                    doctest::Contains{"cannot read"});
}

TEST_CASE("token prints a token and its line, or adds the line to a file") {
  auto text = run({"token", "billing", "--role", "write", "--prefix", " a/ "});
  auto end = text.find('\n');
  auto tokens = parse_tokens(text.substr(end + 1));
  REQUIRE(tokens);
  auto* found = find_token(*tokens, text.substr(0, end));
  REQUIRE(found != nullptr);
  CHECK(found->name == "billing");
  CHECK(found->role == token_role::write);
  CHECK(found->prefix == " a/ ");
  home_directory home;
  auto file = home.path + "/tokens";
  auto first = run({"token", "a", "--add", file});
  auto second = run({"token", "b", "--role=admin", "--add", file});
  // The group of a service may read the hashes.
  CHECK(is_secret(file, 0037));
  auto opened = token_file::open(file);
  REQUIRE(opened);
  auto all = (*opened)->current();
  CHECK(all->size() == 2);
  CHECK(find_token(*all, first.substr(0, first.size() - 1))->name == "a");
  CHECK(find_token(*all, second.substr(0, second.size() - 1))->role
        == token_role::admin);
}

TEST_CASE("a token is added on a line of its own") {
  auto text = run({"token", "a"});
  // Some editors save the last line without its end.
  text.pop_back();
  temporary_file file{text.substr(text.find('\n') + 1)};
  run({"token", "b", "--add", file.name()});
  auto opened = token_file::open(file.name());
  REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().text));
  CHECK((*opened)->current()->size() == 2);
  // The line would not be UTF-16.
  temporary_file other{utf16("# tokens\n", false)};
  CHECK_THROWS(run({"token", "b", "--add", other.name()}));
}

TEST_CASE("the line of a token can go to a pipe") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  auto name = [&](size_t i) { return "/dev/fd/" + std::to_string(ends.at(i)); };
  run({"token", "a", "--add", name(1)});
  ::close(ends[1]);
  std::string line;
  std::getline(std::ifstream{name(0)}, line);
  ::close(ends[0]);
  CHECK(line.starts_with("a role=read "));
}

TEST_CASE("a token that does not fit on the disk leaves no part of its line") {
  temporary_file file{""};
  run({"token", "a", "--add", file.name()});
  auto before = *caf::raft::read_file(file.name());
  rlimit usual{};
  REQUIRE(getrlimit(RLIMIT_FSIZE, &usual) == 0);
  auto handler = std::signal(SIGXFSZ, SIG_IGN);
  rlimit small{before.size() + 10, usual.rlim_max};
  REQUIRE(setrlimit(RLIMIT_FSIZE, &small) == 0);
  std::error_code error;
  try {
    run({"token", "b", "--add", file.name()});
  } catch (const std::system_error& x) {
    error = x.code();
  }
  setrlimit(RLIMIT_FSIZE, &usual);
  std::signal(SIGXFSZ, handler);
  CHECK(error == std::errc::file_too_large);
  CHECK(*caf::raft::read_file(file.name()) == before);
}

TEST_CASE("no token is added after a line that may be cut off") {
  auto text = "a write " + std::string(64, '0') + " bil";
  temporary_file file{text};
  CHECK_THROWS(run({"token", "b", "--add", file.name()}));
  CHECK(*caf::raft::read_file(file.name()) == text);
}

TEST_CASE("an existing token gets a line by its hash") {
  std::string digits(64, 'a');
  auto tokens = parse_tokens(
    run({"token", "a", "--role", "write", "--prefix", "b", "--hash", digits}));
  REQUIRE(tokens);
  CHECK(*tokens
        == token_list{{"a", token_role::write, *parse_hash(digits), "b"}});
}

TEST_CASE("a new file that gets secrets is for its owner only") {
  auto is_protected = [](const std::string& content) {
    temporary_file file{content};
    ::chmod(file.name().c_str(), 0644);
    auto fd = ::open(file.name().c_str(), O_WRONLY | O_CLOEXEC);
    make_output_private(fd);
    ::close(fd);
    return is_secret(file.name());
  };
  CHECK(is_protected(""));
  CHECK_FALSE(is_protected("the log of a script\n"));
}

TEST_CASE("invalid commands are refused") {
  for (auto& args : std::vector<std::vector<std::string>>{
         {"certs", "--days", "0"},
         {"certs", "--cluster", "a"},
         {"certs", "stray"},
         {"token"},
         {"token", "-home"},
         {"token", "a", "b"},
         {"token", "two words"},
         {"token", "#a"},
         {"token", "a#b"},
         {"token", "a\xc2\xa0z"},
         {"token", "a", "--hash", "abc"},
         {"token", "a", "--role", "none"},
         {"token", "a", "--role", "admin", "--prefix", "b"},
         {"token", "a", "--add", "/no/such/directory/file"},
       }) {
    CHECK_THROWS_AS(run(args), std::runtime_error);
  }
  CHECK_THROWS_AS(run({"certs", "--help"}), text_wanted);
}
