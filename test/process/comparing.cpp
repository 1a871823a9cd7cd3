// Real members compare their states (docs/operate/comparing.md).

#include "process/support/testing.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

using namespace harness;

namespace {

void restart_with(cluster& servers, const std::vector<std::string>& args) {
  servers.kill_all();
  for (size_t id = 1; id <= servers.size(); ++id)
    servers.give_arguments(id, args);
  servers.start_all();
  servers.await_leader();
}

/// Leaves the last member with a snapshot that lacks the key `lost`. Its log has the
/// entry, and all its checksums hold.
void make_last_member_diverge(cluster& servers) {
  servers.start_all();
  servers.await_leader();
  await_member_records(servers);
  write_until_done(servers, "lost", "value");
  auto page = servers.client(servers.await_leader()).get("/log?limit=1000");
  auto entries = json::parse(page.body).at("entries");
  std::string skipped;
  for (auto& x : entries)
    if (x["command"].is_object() && x["command"]["key"] == "lost")
      skipped += fmt::format("{}{}@{}", skipped.empty() ? "" : ",",
                             x["index"].dump(), x["term"].dump());
  restart_with(servers, {"--skip-entries=" + skipped});
  auto last = servers.size();
  REQUIRE(read_until_answered(servers, last, "lost").status == 404);
  REQUIRE(servers.client(last).post("/snapshot").status == 200);
  restart_with(servers, {});
  REQUIRE(read_until_answered(servers, 1, "lost").status == 200);
  REQUIRE(read_until_answered(servers, last, "lost").status == 404);
}

/// Returns the exit status of `kvctl compare`.
int run_compare(const cluster& servers) {
  command kvctl;
  kvctl.args = {"/bin/sh",
                "-c",
                R"(exec "$0" "$@" >/dev/null 2>&1)",
                KVCTL_PATH,
                "compare",
                "--timeout=30s",
                fmt::format("--endpoints=127.0.0.1:{}", servers.http_port(1))};
  auto end = process{kvctl}.wait(seconds(60));
  return end ? end->code.value_or(-1) : -1;
}

bool has_text(const std::string& text, std::string_view part) {
  return text.find(part) != text.npos;
}

} // namespace

TEST_CASE("a leader that has diverged is named and rebuilt") {
  cluster servers{{.args = quick_timing()}};
  make_last_member_diverge(servers);
  await("member 3 to lead", [&] {
    servers.client(3).post("/leadership", R"({"to":3})");
    return servers.leader() == 3u;
  });
  auto before = servers.status(3).value().at("incarnation");
  // A member that is slow to report is left out of a verdict.
  await("the verdict", [&] { return run_compare(servers) == 1; });
  await(
    "member 3 to be a voter again",
    [&] {
      auto status = servers.status(3);
      return status && (*status)["incarnation"] != before
             && ((*status)["role"] == "follower"
                 || (*status)["role"] == "leader")
             && (*status)["comparison"]["result"] == "equal";
    },
    seconds(90));
  CHECK(read_until_answered(servers, 3, "lost").body == "value");
  CHECK(run_compare(servers) == 0);
  for (size_t id = 1; id <= 3; ++id)
    servers.await_in_log(id, "The state of member 3 has diverged");
  CHECK(has_text(servers.client(1).get("/metrics").body,
                 "kvnode_divergences_total{member=\"3\"} 1"));
  CHECK(
    has_text(servers.client(1).get("/explain").body, "member_had_diverged"));
}

TEST_CASE("two members that differ say so by themselves, and both stay") {
  cluster servers{{.members = 2, .args = quick_timing()}};
  make_last_member_diverge(servers);
  restart_with(servers, {"--compare-every=100"});
  for (size_t id = 1; id <= 2; ++id)
    await("the alarm", [&] {
      return has_text(servers.client(id).get("/explain").body, "states_differ");
    });
  CHECK(run_compare(servers) == 1);
  CHECK(read_until_answered(servers, 1, "lost").status == 200);
  CHECK(read_until_answered(servers, 2, "lost").status == 404);
}

TEST_CASE("a member that had diverged serves nothing until it is compared") {
  cluster servers{{.members = 2, .args = quick_timing()}};
  make_last_member_diverge(servers);
  auto mark = servers.data_dir(2) + "/machine-state/diverged";
  std::ofstream{mark}.close();
  restart_with(servers, {});
  await("the comparison that it asks for", [&] {
    return has_text(servers.client(2).get("/explain").body, "states_differ");
  });
  CHECK(has_text(servers.client(2).get("/kv/lost").body, "diverged"));
  CHECK(servers.client(2).get("/health").status == 503);
  CHECK(std::filesystem::exists(mark));
}

TEST_CASE("a recovery does not use a member that has stopped as diverged") {
  cluster servers{{.args = quick_timing()}};
  make_last_member_diverge(servers);
  restart_with(servers, {"--repair=off", "--compare-every=100"});
  REQUIRE(servers.process(3).wait(seconds(60)));
  servers.start(3);
  REQUIRE(servers.process(3).wait(seconds(60)));
  CHECK(has_text(servers.log_of(3), "this member has diverged"));
  servers.kill_all();
  temporary_directory place;
  command recover{.args = {KVNODE_PATH, "recover", "--dry-run",
                           servers.data_dir(3)},
                  .environment = {},
                  .directory = "/",
                  .log = place.path() + "/output"};
  REQUIRE(process{recover}.wait(seconds(120)));
  CHECK(has_text(contents_of(recover.log), "no directory has usable data"));
  CHECK(has_text(contents_of(recover.log), "its state differed"));
  // A full disk leaves only a mark without a reason.
  std::filesystem::resize_file(servers.data_dir(3) + "/DAMAGED", 0);
  std::filesystem::remove(servers.data_dir(3) + "/machine-state/diverged");
  recover.log = place.path() + "/second";
  REQUIRE(process{recover}.wait(seconds(120)));
  CHECK(has_text(contents_of(recover.log), "no directory has usable data"));
  servers.start(3);
  REQUIRE(servers.process(3).wait(seconds(60)));
  CHECK(has_text(servers.log_of(3), "this member may have diverged"));
}
