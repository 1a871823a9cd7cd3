#include "kvctl/support/played_store.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

namespace {

/// Plays the store and the command of a lock with a lease of 15 s.
struct lock_stage : played_store, process_control {
  lock_stage() {
    processes = this;
    serve = [this](const request& x) { return answer(x); };
  }

  reply answer(const request& x) {
    if (now >= fails_at)
      return failure;
    if (x.method == "DELETE")
      note("release");
    if (x.target == "/leases/255" && x.method == "POST")
      renewals.push_back(now);
    if (x.target.starts_with("/leases"))
      return success(R"({"id":"255","ttl":15})");
    if (x.listen) {
      for (; now < free_at; now += 100ms)
        if (!x.listen({}))
          return success();
      x.listen(change_event(8));
      return success();
    }
    auto items = x.body.find("put") != x.body.npos ? R"({"created":7})"
                 : now < free_at                   ? ahead
                                                   : "";
    return success(fmt::format(R"({{"succeeded":{},"revision":7,"results":)"
                               R"([{{"get":{{"items":[{}]}}}}]}})",
                               now < deleted_at, items));
  }

  int start(std::vector<std::string> command,
            std::vector<std::string> variables) override {
    note(
      fmt::format("{} {}", fmt::join(variables, " "), fmt::join(command, " ")));
    program = command;
    return start_error;
  }

  event wait(milliseconds limit) override {
    now = std::max(now, std::min({now + limit, ends_at, signal_at}));
    if (now >= signal_at) {
      signal_at = milliseconds::max();
      return {.signal = SIGTERM};
    }
    return now >= ends_at ? event{.status = 42} : event{};
  }

  void send(int signal) override {
    note(signal == SIGKILL ? "kill" : "term");
  }

  void note(const std::string& text) {
    events += fmt::format("{} {}; ", now.count(), text);
  }

  /// When the holder before us goes, the command ends, a signal comes, our key is
  /// deleted, and members begin to fail.
  milliseconds free_at{};
  milliseconds ends_at = milliseconds::max();
  milliseconds signal_at = milliseconds::max();
  milliseconds deleted_at = milliseconds::max();
  milliseconds fails_at = milliseconds::max();
  const char* ahead = R"({"key":"n/1","lease":"1"})";
  reply failure = not_sent();
  int start_error = 0;
  words program;
  std::string events;
  std::vector<milliseconds> renewals;
};

const std::string started
  = "KVCTL_LOCK_KEY=n/ff KVCTL_LOCK_LEASE=255 KVCTL_LOCK_REVISION=7 job; ";

} // namespace

TEST_CASE("a lock keeps its lease while it waits and while the command runs") {
  lock_stage x;
  x.free_at = 12s;
  x.ends_at = 23s;
  CHECK(x.run({"lock", "n", "job"}) == "42||");
  CHECK(x.events == "12000 " + started + "23000 release; ");
  CHECK(x.renewals == std::vector<milliseconds>{5s, 10s, 12s, 17s, 22s});
  CHECK(std::count(x.asked.begin(), x.asked.end(),
                   "1 GET /kv?watch&key=n/1&from=8&values=false")
        == 1);
}

TEST_CASE("a command is gone before a lease ends that cannot be renewed") {
  lock_stage x;
  x.fails_at = 6s;
  CHECK(
    x.run({"lock", "n", "job"})
      .starts_with(
        "unknown||the lock is lost, so the command was stopped: the lease "
        "was not renewed in time. The last attempt: not done: h:1: refused"));
  CHECK(x.events == "0 " + started + "17000 term; 20000 kill; ");
}

TEST_CASE("a lost lock names the refusal, not the lack of time at the end") {
  lock_stage x;
  x.serve = [&x](const request& y) {
    return x.now < 6s ? x.answer(y) : x.now < 15s ? refusal(401) : lost();
  };
  CHECK(x.run({"lock", "n", "job"}).find("the reason") != std::string::npos);
}

TEST_CASE("a command is stopped when its lease has ended") {
  lock_stage x;
  x.fails_at = 1s;
  x.failure = refusal(404);
  CHECK(x.run({"lock", "n", "job"}).ends_with("the lease has ended"));
  CHECK(x.events == "0 " + started + "5000 term; 8000 kill; ");
}

TEST_CASE("a command that has outlived its lease makes kvctl fail") {
  lock_stage x;
  x.fails_at = 1s;
  x.ends_at = 2s;
  SUBCASE("the lease has ended") {
    x.failure = refusal(404);
    CHECK(
      x.run({"lock", "n", "job"}).starts_with("unknown||the lock was lost"));
  }
  SUBCASE("only the release fails") {
    CHECK(x.run({"lock", "n", "job"}).starts_with("42||the lock stays"));
  }
}

TEST_CASE("a lock stays after a signal until its command has ended") {
  lock_stage x;
  x.signal_at = 1s;
  x.ends_at = 2s;
  CHECK(x.run({"lock", "n", "job"}) == "42||");
  CHECK(x.events == "0 " + started + "2000 release; ");
}

TEST_CASE("a lock without a command is held until a signal") {
  lock_stage x;
  x.signal_at = 60s;
  CHECK(x.run({"lock", "n"}) == "done|n/ff\n|");
  CHECK(x.events == "60000 release; ");
}

TEST_CASE("no command starts if waiting for the lock ends otherwise") {
  lock_stage x;
  x.free_at = 10s;
  SUBCASE("by a signal") {
    x.signal_at = 1s;
    CHECK(x.run({"lock", "n", "job"}) == "143||");
    CHECK(x.events == "1000 release; ");
  }
  SUBCASE("without its key") {
    x.deleted_at = 1s;
    CHECK(x.run({"lock", "n", "job"})
          == "not done||the key of this lock was deleted");
    CHECK(x.events == "10000 release; ");
  }
  SUBCASE("without members") {
    x.fails_at = 1s;
    CHECK(x.run({"lock", "n", "job"}).starts_with("not done|"));
    CHECK(x.events.empty());
  }
}

TEST_CASE("a contender waits no longer than it was told") {
  lock_stage x;
  x.free_at = 10s;
  x.ends_at = 11s;
  auto gave_up
    = "not done||the lock was not free within --max-wait: n/1 is ahead";
  CHECK(x.run({"lock", "--max-wait", "0", "n", "job"}) == gave_up);
  CHECK(x.run({"lock", "--max-wait", "2s", "n", "job"}) == gave_up);
  CHECK(x.events == "0 release; 2000 release; ");
  CHECK(x.warnings.empty());
  x.now = 10s;
  CHECK(x.run({"lock", "--max-wait", "0", "n", "job"}) == "42||");
}

TEST_CASE("a contender says why it cannot line up, and gives up in time") {
  lock_stage x;
  x.serve = [&](const request& y) {
    return y.target == "/txn" && x.now < 1h ? refusal(503) : x.answer(y);
  };
  x.ends_at = 2h;
  CHECK(
    x.run({"lock", "--max-wait", "20s", "n", "job"}).starts_with("not done|"));
  CHECK(x.now < 30s);
  CHECK(x.warnings.size() == 1);
}

TEST_CASE("a contender whose watch is silent looks again before it gives up") {
  lock_stage x;
  x.free_at = 1s;
  x.ends_at = 4s;
  x.serve = [&](const request& y) {
    while (y.listen && y.listen({}))
      x.now += 100ms;
    return y.listen ? success() : x.answer(y);
  };
  CHECK(x.run({"lock", "--max-wait", "3s", "n", "job"}) == "42||");
}

TEST_CASE("a contender names the ordinary key that it waits for") {
  lock_stage x;
  x.ahead = R"({"key":"n/last-run"})";
  x.free_at = 10s;
  x.ends_at = 11s;
  CHECK(x.run({"lock", "n", "job"}) == "42||");
  REQUIRE(x.warnings.size() == 1);
  CHECK(x.warnings[0].starts_with("waiting until the key n/last-run is"));
}

TEST_CASE("a command that cannot start has the status that shells give it") {
  for (auto [error, status] : {std::pair{ENOENT, "127||cannot run job"},
                               std::pair{EACCES, "126||cannot run job"}}) {
    lock_stage x;
    x.start_error = error;
    CHECK(x.run({"lock", "n", "job"}).starts_with(status));
    CHECK(x.events.ends_with("0 release; "));
  }
}

TEST_CASE("all that follows the name and options of a lock is its command") {
  for (auto& [args, program] : std::vector<std::pair<words, words>>{
         {{"lock", "n"}, {}},
         {{"lock", "n", "--"}, {}},
         {{"lock", "n", "ls", "--json", "--x=", "--", "-h"},
          {"ls", "--json", "--x=", "--", "-h"}},
         {{"--timeout", "1s", "lock", "--ttl", "5", "n", "-o", "text",
           "status"},
          {"status"}},
         {{"lock", "n", "--ttl=5", "--", "-x"}, {"-x"}},
         {{"lock", "--", "n", "--", "ls"}, {"--", "ls"}}}) {
    lock_stage x;
    x.signal_at = 1s;
    x.ends_at = 2s;
    CHECK(x.run(args) == (program.empty() ? "done|n/ff\n|" : "42||"));
    CHECK(x.program == program);
    CHECK((program.empty() || x.events.starts_with("0 KVCTL_LOCK_KEY=n/ff ")));
    CHECK_FALSE(parsed(args).opts.json);
  }
  CHECK(refused({"lock", "n", "--tll", "5", "ls"}).find("Did you mean --ttl?")
        != std::string::npos);
}

TEST_CASE("a lock asks for a lease of ten seconds by default") {
  lock_stage x;
  std::string body;
  x.serve = [&](const request& asked) {
    body = asked.body;
    return refusal(403);
  };
  x.run({"lock", "n"});
  CHECK(body == R"({"ttl":10})");
}
