#include "backup_file/backup_file.hpp"
#include "kvctl/support/command_line.hpp"
#include "kvctl/support/replies.hpp"
#include "kvnode/support/temporary_file.hpp"

#include <caf/raft/backup/format.hpp>

#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <vector>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

std::string whole_backup() {
  std::string result;
  backup_file::writer to{{.cluster = 10, .member = 2, .revision = 7, .keys = 3},
                         [&](std::string_view x) { result += x; }};
  to.write("content");
  to.finish();
  return result;
}

/// Two members. One without a stream runs an older release.
struct backup_stage {
  command_result run(const std::vector<std::string>& args) {
    environment env;
    env.send = [this](const endpoint& to, const request& asked, auto&) {
      target = asked.target;
      if (!streams.contains(to.port))
        return refusal(404);
      asked.listen(streams[to.port]);
      return reply{.kind = reply::kind_t::answered, .status = 200};
    };
    env.send_to_all = [](auto& to, auto&, auto&) {
      return std::vector(to.size(), success());
    };
    env.now = [] { return std::chrono::steady_clock::time_point{}; };
    env.pause = [](auto) {};
    env.print = [this](std::string_view x) {
      printed += x;
      return true;
    };
    env.on_terminal = on_terminal;
    return run_line(args, "h:1,h:2", env);
  }

  std::string saved() const {
    std::ifstream in{file.name()};
    return {std::istreambuf_iterator<char>{in}, {}};
  }

  std::string whole = whole_backup();
  std::string cut = whole.substr(0, whole.size() - 1);
  std::map<uint16_t, std::string> streams;
  kvnode::testing::temporary_file file{"old"};
  bool on_terminal = false;
  std::string target;
  std::string printed;
};

} // namespace

TEST_CASE("only a whole backup replaces the file") {
  backup_stage x;
  x.streams = {{1, x.cut}, {2, "<html>"}};
  auto end = x.run({"backup", x.file.name()});
  CHECK(end.code == outcome::not_done);
  CHECK(end.problem.starts_with("not done: h:1: the backup is cut short"));
  CHECK(x.saved() == "old");
  x.streams[2] = x.whole;
  CHECK(x.run({"backup", x.file.name()}).code == outcome::done);
  CHECK(x.saved() == x.whole);
  CHECK(x.target == "/backup?file");
}

TEST_CASE("a backup without groups fails, and replaces no file") {
  backup_stage x;
  x.streams = {{1, caf::raft::in_backup::writer{}.finish()}};
  auto end = x.run({"catalog", "backup", x.file.name()});
  CHECK(end.code == outcome::refused);
  CHECK(end.problem.starts_with("there are no groups"));
  CHECK(x.saved() == "old");
}

TEST_CASE("a restore of groups succeeds only if their members have loaded") {
  namespace in_backup = caf::raft::in_backup;
  kvnode::testing::temporary_file file{""};
  in_backup::writer backup;
  std::string content;
  for (uint64_t i : {1, 2}) {
    in_backup::saved_group group{.name = "g " + std::to_string(i),
                                 .id = caf::raft::group_id{i}};
    group.state.last = {caf::raft::term_t{1}, caf::raft::index_t{1}};
    for (auto& x : in_backup::parts_of(group, caf::raft::bytes(1)))
      content += backup.add(x);
  }
  std::ofstream{file.name()} << content << backup.finish();
  auto loaded = success(R"({"loaded":true})");
  auto loading = success(R"({"loaded":false})");
  auto halted = refusal(504);
  halted.body = R"({"error":"machine_failed","message":"no room"})";
  struct row {
    /// The last one is repeated.
    std::vector<reply> answers;
    outcome code;
    std::string text;
    int sent;
  };
  for (auto& x : std::vector<row>{
         {{loading, loading, loaded}, outcome::done, "", 2},
         {{refusal(404)}, outcome::done, "cannot tell", 2},
         {{loading, halted}, outcome::refused, "does not work: no room", 1},
         {{loaded, halted}, outcome::refused, "'g 2' is restored, but", 2},
         {{loading}, outcome::unknown, "state in time", 1},
         {{refusal(409)}, outcome::unknown, "not known whether it works", 1},
         {{not_sent()}, outcome::unknown, "not known whether it works", 1}}) {
    CAPTURE(x.text);
    std::chrono::steady_clock::time_point now;
    size_t asked_before = 0;
    auto sent = 0;
    std::string said;
    environment env;
    env.send = [&](auto&, const request& asked, auto&) {
      now += std::chrono::seconds(1);
      sent += asked.target == "/_api/catalog/restore" ? 1 : 0;
      if (asked.target.starts_with("/_api/catalog/await-load?name=g%20"))
        return x.answers[std::min(asked_before++, x.answers.size() - 1)];
      return success(R"({"taken":true})");
    };
    env.now = [&] { return now; };
    env.pause = [](auto) {};
    env.print = [](auto) { return true; };
    env.warn = [&](auto line) { said += line; };
    auto end = run_line({"catalog", "restore", file.name()}, "h:1", env);
    CHECK(end.code == x.code);
    CHECK((said + end.problem).find(x.text) != std::string::npos);
    CHECK(sent == x.sent);
  }
}

TEST_CASE("a recovery whose member fails does not claim that nothing is done") {
  auto halted = refusal(504);
  halted.body = R"({"error":"machine_failed","message":"recovered, but"})";
  environment env;
  env.send = [&](auto&, auto&, auto&) { return halted; };
  env.now = [] { return std::chrono::steady_clock::time_point{}; };
  env.pause = [](auto) {};
  auto end = run_line({"catalog", "recover", "a", "--yes"}, "h:1", env);
  CHECK(end.code == outcome::refused);
  CHECK(end.problem == "recovered, but");
}

TEST_CASE("members of an older release are passed over") {
  backup_stage x;
  CHECK(x.run({"backup", "-"}).problem.find("a release without backups")
        != std::string::npos);
  x.streams = {{2, x.whole}};
  CHECK(x.run({"backup", "-", "--consistency", "local"}).code == outcome::done);
  CHECK(x.printed == x.whole);
  CHECK(x.target == "/backup?file&consistency=local");
}

TEST_CASE("stdout never gets a second backup, and a terminal gets none") {
  backup_stage x;
  x.streams = {{1, x.cut}, {2, x.whole}};
  CHECK(x.run({"backup", "-"}).code == outcome::not_done);
  x.on_terminal = true;
  CHECK(x.run({"backup", "-"}).code == outcome::invalid);
  CHECK(x.printed == x.cut);
}

TEST_CASE("a file that cannot be written is refused before any request") {
  backup_stage x;
  CHECK(x.run({"backup", x.file.name() + "/below"}).code == outcome::invalid);
  CHECK(x.target == "");
  CHECK(refused({"backup"}).starts_with("FILE is missing"));
}

TEST_CASE("verify says what a backup has, and whether it is whole") {
  backup_stage x;
  std::ofstream{x.file.name()} << x.whole;
  CHECK(x.run({"backup", "verify", x.file.name(), "--json"}).code
        == outcome::done);
  CHECK(x.printed
        == R"({"revision":7,"time":"1970-01-01T00:00:00Z","keys":3,)"
           R"("cluster_id":"000000000000000a","member":2,"index":0,)"
           "\"whole\":true}\n");
  std::ofstream{x.file.name()} << x.cut;
  auto end = x.run({"backup", "verify", x.file.name()});
  CHECK(end.code == outcome::refused);
  CHECK(end.problem == x.file.name() + ": the backup is cut short");
  CHECK(x.target == "");
}
