#include "process/support/testing.hpp"
#include "test_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <sys/file.h>

namespace harness {

namespace {

using caf::raft::testing::check_linearizability;
using caf::raft::testing::op_kind;
using caf::raft::testing::verdict;

/// Reads each key of a history at a member and appends these reads to it.
void read_everything(const cluster& servers, size_t id, history& xs) {
  std::map<std::string, uint64_t> keys;
  uint64_t end = 0;
  for (const auto& x : xs) {
    keys.emplace(x.key, 0);
    end = std::max(end, x.invoked);
    if (x.returned != operation::never)
      end = std::max(end, x.returned);
  }
  for (const auto& [key, unused] : keys) {
    operation last;
    last.client = 1'000'000 + id;
    last.kind = op_kind::get;
    last.key = key;
    last.invoked = ++end;
    last.returned = ++end;
    settle(last, read_until_answered(servers, id, key));
    xs.push_back(std::move(last));
  }
}

/// Writes a history to a file for inspection.
/// @returns The path of the file.
std::string save(const history& xs) {
  auto path = fmt::format("/tmp/caf_raft-history-{}.txt", getpid());
  std::ofstream out{path};
  caf::raft::testing::write(out, xs);
  return path;
}

} // namespace

fixed_ports::fixed_ports() {
  auto path = std::filesystem::temp_directory_path() / "caf_raft-fixed-ports";
  lock_
    = file_descriptor{open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0666)};
  if (!lock_ || flock(lock_.get(), LOCK_EX) != 0)
    throw failure{"cannot lock " + path.string()};
}

std::string contents_of(const std::string& path) {
  std::ifstream in{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

bool installed(const std::string& path) {
  if (std::filesystem::exists(path))
    return true;
  MESSAGE("skipped: " << path << " is not installed");
  return false;
}

std::vector<std::string> operations_examples(const std::string& language) {
  std::string page;
  for (std::string name : {"running.md", "copying.md", "proxies.md"}) {
    std::ifstream in{test_file("../docs/operate/" + name)};
    page += std::string{std::istreambuf_iterator<char>{in}, {}};
  }
  auto fence = "```" + language + "\n";
  std::vector<std::string> result;
  for (auto at = page.find(fence); at != page.npos; at = page.find(fence, at)) {
    at += fence.size();
    result.push_back(page.substr(at, page.find("```", at) - at));
  }
  REQUIRE_FALSE(result.empty());
  return result;
}

void check_with_promtool(const std::string& directory,
                         const std::string& arguments) {
  temporary_directory home;
  command cmd;
  cmd.args = {"/bin/sh", "-c", "exec " + promtool + " " + arguments};
  cmd.directory = directory;
  cmd.log = home.path() + "/log";
  process child{cmd};
  auto end = child.wait(seconds(600));
  REQUIRE(end.has_value());
  std::ifstream in{cmd.log};
  std::string findings{std::istreambuf_iterator<char>{in}, {}};
  CAPTURE(findings);
  CHECK(end->code.value_or(-1) == 0);
}

uint64_t number_from(const char* variable, uint64_t otherwise) {
  auto text = getenv(variable);
  return text != nullptr ? std::stoull(text) : otherwise;
}

double write_until_done(const cluster& servers, const std::string& key,
                        const std::string& value, size_t first,
                        steady::duration bound) {
  auto start = steady::now();
  std::string answers;
  auto id = first;
  auto write = [&] {
    auto answer = servers.client(id, seconds(1)).put("/kv/" + key, value);
    answers += fmt::format(" {}: {}", id, to_string(answer));
    id = id % servers.size() + 1;
    return answer.status == 204;
  };
  if (!wait_until(write, bound))
    throw failure{"no write was acknowledged:" + answers};
  return seconds_since(start);
}

http_answer read_until_answered(const cluster& servers, size_t id,
                                const std::string& key,
                                steady::duration bound) {
  http_answer result;
  auto client = servers.client(id);
  auto read = [&] {
    result = client.get("/kv/" + key);
    return result.status == 200 || result.status == 404;
  };
  if (!wait_until(read, bound))
    throw failure{fmt::format("member {} does not answer a read of {}: {} {}",
                              id, key, to_string(result), result.body)};
  return result;
}

void await_member_records(const cluster& servers) {
  // A member lists its own record before it is committed, so ask two.
  for (size_t id : {size_t{1}, servers.size()})
    await("the records of all members", [&] {
      auto listed = servers.client(id).post("/v3/cluster/member/list");
      if (listed.status != 200)
        return false;
      auto members = json::parse(listed.body).at("members");
      return std::all_of(members.begin(), members.end(),
                         [](auto& x) { return x.contains("name"); });
    });
  // A member that has announced itself before version 4 does it again, with its memory.
  await("the limits of all members", [&] {
    auto page = servers.client(1).get("/log?limit=1000");
    if (page.status != 200)
      return false;
    auto log = json::parse(page.body);
    std::set<json> members;
    for (auto& x : log.at("entries"))
      if (x["command"].contains("key_memory_limit"))
        members.insert(x["command"]["member"]);
    return members.size() == servers.size() || log.at("first_index") > 1;
  });
}

void check_all(const cluster& servers, workload& clients) {
  auto seen = clients.stop();
  MESSAGE("answers: " << clients.counts());
  CHECK(clients.acknowledged() > 0);
  for (const auto& surprise : clients.surprises())
    FAIL_CHECK("unexpected answer: " << surprise);
  servers.await_leader();
  for (size_t id = 1; id <= servers.size(); ++id)
    read_everything(servers, id, seen);
  auto report = check_linearizability(seen);
  if (report.result != verdict::linearizable)
    FAIL_CHECK("key " << report.key << ", history in " << save(seen) << "\n"
                      << report.explanation);
  std::map<std::string, std::string> contents;
  for (const auto& pair : servers.await_equal())
    contents.emplace(pair.at("key"), pair.at("value"));
  for (const auto& [key, value] : clients.kept())
    if (!contents.contains(key))
      FAIL_CHECK("acknowledged write is missing: " << key);
  MESSAGE(seen.size() << " operations, " << report.steps << " steps to check; "
                      << clients.kept().size() << " keys to be kept");
}

std::string spread(std::vector<double> xs, const char* unit) {
  if (xs.empty())
    return "nothing";
  std::sort(xs.begin(), xs.end());
  return fmt::format("median {:.3f}, min {:.3f}, max {:.3f} {} (n = {})",
                     xs[xs.size() / 2], xs.front(), xs.back(), unit, xs.size());
}

} // namespace harness
