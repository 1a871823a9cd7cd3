// `kvnode recover`, used as an operator does.

#include "process/support/testing.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>

using namespace harness;

namespace {

struct command_result {
  int status = -1;
  std::string text;

  void says(const std::string& part) const {
    INFO(text);
    CHECK(text.find(part) != std::string::npos);
  }
};

/// Returns a command that runs a line in a shell which finds kvnode.
command typed(const std::string& line, const std::string& log) {
  auto programs = std::filesystem::path{KVNODE_PATH}.parent_path().string();
  return {.args = {"/bin/sh", "-c", "PATH='" + programs + "'; exec " + line},
          .environment = {},
          .directory = "/",
          .log = log};
}

command_result run_line(const std::string& line) {
  temporary_directory directory;
  auto log = directory.path() + "/output";
  auto end = process{typed(line, log)}.wait(seconds(120));
  return {end ? end->code.value_or(-1) : -1, contents_of(log)};
}

/// Types each printed command. Members get the options that are not printed.
void follow_instructions(cluster& servers, const std::string& text) {
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("    kvnode recover"))
      REQUIRE(run_line(line).status == 0);
    if (!line.starts_with("    kvnode --id "))
      continue;
    auto id = std::stoul(line.substr(line.find("--id") + 5));
    auto before = servers.command_of(id);
    for (size_t i = 1; i < before.args.size(); i += 2)
      if (line.find(" " + before.args[i] + " ") == std::string::npos)
        line += " " + before.args[i] + " '" + before.args[i + 1] + "'";
    servers.process(id) = process{typed(line, before.log)};
  }
}

void await_voters(const cluster& servers, size_t at, size_t count) {
  auto has_them = [&] {
    auto answer = servers.client(at).get("/members");
    if (answer.status != 200)
      return false;
    auto members = json::parse(answer.body).at("members");
    return members.size() == count && std::ranges::all_of(members, [](auto& x) {
             return x.at("voter") == true;
           });
  };
  await("all members to vote", has_them, seconds(60));
}

/// Lets a stopped member move its files to a folder `damaged-N`.
void set_files_aside(cluster& servers, size_t id) {
  std::ofstream{servers.data_dir(id) + "/DAMAGED"} << "a reason";
  servers.start(id);
  await("the start", [&] { return servers.status(id).has_value(); });
  servers.kill(id);
}

} // namespace

TEST_CASE("two of five members serve again by the printed commands, and the "
          "lost three disturb nothing") {
  auto args = quick_timing();
  args.insert(args.end(), {"--snapshot-entries", "50"});
  cluster servers{{.members = 5, .secured = !short_run(), .args = args}};
  servers.start_all();
  auto count = number_from("CAF_RAFT_KEYS", 80);
  for (size_t i = 0; i < count; ++i)
    write_until_done(servers, "k" + std::to_string(i), "old");
  auto old_tag = read_until_answered(servers, 4,
                                     "k" + std::to_string(count - 1))
                   .header("etag");
  servers.kill(2);
  servers.kill(4);
  write_until_done(servers, "lost", "old");
  auto line = "kvnode recover " + servers.data_dir(2) + " "
              + servers.data_dir(4);
  auto refused = run_line(line + " --yes");
  CHECK(refused.status == 1);
  refused.says("member 5 at 127.0.0.1:");
  refused.says("as lost, with --lost ID");
  servers.kill_all();
  refused = run_line(line + " --yes " + servers.data_dir(1));
  CHECK(refused.status == 1);
  refused.says("are a majority");
  refused.says("loses nothing\n");
  auto start = steady::now();
  auto plan = run_line(line);
  plan.says("members 1, 3, 5");
  plan.says("Acknowledged writes may be missing");
  plan.says("Nothing was changed");
  run_line(line + " --dry-run").says("all " + std::to_string(count) + " keys");
  auto done = run_line(line + " --yes");
  INFO(done.text);
  REQUIRE(done.status == 0);
  follow_instructions(servers, done.text);
  write_until_done(servers, "k0", "new", 4, seconds(60));
  await_voters(servers, 4, 2);
  MESSAGE("served again after " << seconds_since(start) << " s");
  CHECK(read_until_answered(servers, 4, "k1").body == "old");
  CHECK(read_until_answered(servers, 4, "lost").status == 404);
  http_request stale{
    "PUT", "/kv/k" + std::to_string(count - 1), "x", {{"If-Match", old_tag}}};
  CHECK(servers.client(4).send(stale).status == 412);
  // The lost members are a majority of the old cluster.
  auto before = servers.status(2).value();
  for (size_t id : {1, 3, 5})
    servers.start(id);
  CHECK(read_until_answered(servers, 1, "lost").body == "old");
  CHECK(read_until_answered(servers, 1, "k0").body == "old");
  servers.await_in_log(2, "refused a connection");
  CHECK(read_until_answered(servers, 2, "k0").body == "new");
  CHECK(servers.status(2)->at("cluster_id") == before.at("cluster_id"));
  // An operator who repeats the commands does no harm.
  servers.kill(4);
  auto again = done.text.substr(done.text.find("\nMember 4, on"));
  auto repeated = again.substr(again.find("    kvnode recover"));
  run_line(repeated.substr(0, repeated.find('\n'))).says("already belongs");
  follow_instructions(servers, again.substr(again.find("Then start")));
  CHECK(read_until_answered(servers, 4, "k0").body == "new");
}

TEST_CASE("a survivor whose snapshot is damaged is passed over, and joins") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "1");
  read_until_answered(servers, 2, "a");
  servers.kill(2);
  servers.give_arguments(3, {"--snapshot-entries", "4"});
  servers.kill(3);
  servers.start(3);
  await("a shorter log", [&] {
    write_until_done(servers, "b", "2");
    auto status = servers.status(3);
    if (!status || status->at("first_index") <= 1)
      return false;
    // The log on the disk is shortened later than the one in memory.
    servers.kill(3);
    auto found = run_line("kvnode log verify " + servers.data_dir(3));
    servers.start(3);
    return found.text.find("log: entries 1 to") == std::string::npos;
  });
  servers.kill_all();
  for (auto& x :
       std::filesystem::directory_iterator{servers.data_dir(3) + "/snapshots"})
    std::filesystem::resize_file(x.path(), 100);
  auto done = run_line("kvnode recover --yes " + servers.data_dir(3) + " "
                       + servers.data_dir(2));
  done.says("damaged, so it counts as lost");
  done.says("Member 2 knows most");
  follow_instructions(servers, done.text);
  await_voters(servers, 2, 2);
  CHECK(read_until_answered(servers, 2, "a").body == "1");
}

TEST_CASE("members that have all set their files aside recover from them") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "1");
  servers.await_equal();
  servers.kill_all();
  auto aside = [&](size_t id) { return servers.data_dir(id) + "/damaged-1"; };
  for (size_t id = 1; id <= 3; ++id)
    set_files_aside(servers, id);
  CHECK(run_line("kvnode log verify " + aside(1)).status == 2);
  // A full disk may have no room for the new log.
  temporary_directory bare;
  std::filesystem::create_directory(bare.path() + "/damaged-1");
  run_line("kvnode recover " + bare.path()).says(bare.path() + "/damaged-1");
  run_line("kvnode recover " + servers.data_dir(1)).says("Member 1 knows most");
  auto others = " " + aside(2) + " " + servers.data_dir(3);
  run_line("kvnode recover --yes " + aside(1) + others).says("cannot begin in");
  auto done = run_line("kvnode recover --yes " + servers.data_dir(1) + others);
  INFO(done.text);
  REQUIRE(done.status == 0);
  CHECK(done.text.find("--data-dir " + aside(2)) == std::string::npos);
  follow_instructions(servers, done.text);
  await_voters(servers, 2, 3);
  CHECK(read_until_answered(servers, 3, "a").body == "1");
  // The second write follows the end of the change, so member 2 has stored that.
  for (const auto* key : {"b", "c"})
    write_until_done(servers, key, "1");
  read_until_answered(servers, 2, "c");
  // The folders are of the former cluster now.
  servers.kill_all();
  auto line = "kvnode recover " + servers.data_dir(2);
  run_line(line).says("Member 2 knows most");
  // With no data in the directory itself, the operator has to choose.
  set_files_aside(servers, 2);
  run_line(line).says(aside(2) + " is of cluster");
  run_line(line + " " + servers.data_dir(2) + "/damaged-2")
    .says("Member 2 knows most");
}

TEST_CASE("a recovery considers all files that were set aside") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "1");
  servers.await_equal();
  await("a snapshot",
        [&] { return servers.client(1).post("/snapshot").status == 200; });
  servers.kill_all();
  std::filesystem::remove_all(servers.data_dir(1) + "/log");
  set_files_aside(servers, 1);
  std::filesystem::create_directory(servers.data_dir(1) + "/damaged-7");
  auto tried = run_line("kvnode recover --dry-run " + servers.data_dir(1));
  tried.says("had all 1 keys");
  tried.says("Left out " + servers.data_dir(1) + "/damaged-7");
  run_line("kvnode export " + servers.data_dir(1))
    .says("Its former data is in");
}

TEST_CASE("a recovery takes from an older folder what its directory lacks") {
  auto args = quick_timing();
  args.insert(args.end(), {"--snapshot-entries", "5"});
  cluster servers{{.args = args}};
  auto home = servers.data_dir(1);
  auto checkpoint = [&] {
    await("a checkpoint", [&] {
      auto status = servers.status(1);
      return status && status->at("machine_version").at("running") >= 4
             && servers.client(1).post("/snapshot").status == 200;
    });
  };
  servers.start_all();
  write_until_done(servers, "a", "precious");
  read_until_answered(servers, 1, "a");
  checkpoint();
  servers.kill(1);
  std::ofstream{home + "/DAMAGED"} << "a reason";
  servers.start(1);
  write_until_done(servers, "b", "");
  read_until_answered(servers, 1, "b");
  checkpoint();
  servers.kill_all();
  auto line = "kvnode recover --dry-run " + home;
  for (auto& x : std::filesystem::directory_iterator{home + "/machine-state"})
    std::fstream{x.path()} << "spoiled";
  run_line(line).says("had all 2 keys");
  // The log is of no use without its checkpoint, however far it goes.
  for (auto& x : std::filesystem::directory_iterator{home + "/snapshots"})
    std::filesystem::resize_file(x.path(), 100);
  run_line(line).says("had all 1 keys");
}

TEST_CASE(
  "a recovery does not pass over newer data that it cannot choose itself") {
  cluster servers{{.members = 5, .args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "1");
  servers.await_equal();
  servers.kill(1);
  write_until_done(servers, "b", "2");
  read_until_answered(servers, 2, "b");
  servers.kill_all();
  auto second = servers.data_dir(2);
  REQUIRE(
    run_line("kvnode recover --set-aside-for 0123456789abcdef " + second).status
    == 0);
  servers.give_arguments(2, {"--join", "--cluster-id", "0123456789abcdef"});
  servers.start(2);
  await("the start", [&] { return servers.status(2).has_value(); });
  servers.kill(2);
  auto line = "kvnode recover --dry-run " + servers.data_dir(1) + " " + second;
  auto folder = second + "/before-recovery-1";
  run_line(line).says(folder + " has newer data");
  run_line(line + " " + folder).says("had all 2 keys");
}

TEST_CASE("a recovery that goes back also considers the folders of repairs") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "1");
  read_until_answered(servers, 2, "a");
  servers.kill(2);
  // This cluster elects no leader, so its members have no entries.
  cluster next{{.args = {"--election-timeout", "600s"}}};
  next.start_all();
  next.await_in_log(2, "joined cluster");
  next.kill_all();
  // A repair had set the full copy aside, and had fetched only a part again.
  auto home = next.data_dir(2);
  std::filesystem::copy(servers.data_dir(2), home + "/before-recovery-1",
                        std::filesystem::copy_options::recursive);
  servers.start(2);
  write_until_done(servers, "b", "2");
  read_until_answered(servers, 2, "b");
  servers.kill_all();
  std::filesystem::rename(servers.data_dir(2), home + "/damaged-1");
  run_line(
    fmt::format("kvnode recover --dry-run {0} {0}/before-recovery-1", home))
    .says("had all 2 keys");
}

TEST_CASE("a member joins the new cluster although the old one would readmit "
          "it") {
  cluster servers{{.members = 5, .args = quick_timing()}};
  servers.start_all();
  write_until_done(servers, "a", "old");
  read_until_answered(servers, 5, "a");
  servers.kill(4);
  servers.kill(5);
  write_until_done(servers, "a", "newer");
  auto line = "kvnode recover " + servers.data_dir(4) + " "
              + servers.data_dir(5) + " --yes --lost 1,2,3";
  for (auto* bad : {" --address 0=a:1", " --address 2", " --skip-entries x",
                    " --address 1=a:1 --address 2=a:1", " /no/such/directory"})
    CHECK(run_line(line + bad).status == 1);
  auto done = run_line(line);
  REQUIRE(done.status == 0);
  auto second = done.text.find("\nMember 5, on");
  follow_instructions(servers, done.text.substr(second));
  servers.await_in_log(5, "was started for cluster");
  follow_instructions(servers, done.text.substr(0, second));
  await_voters(servers, 4, 2);
  CHECK(read_until_answered(servers, 5, "a").body == "old");
}
