// Members that reach their limits (docs/operate/capacity.md).

#include "process/support/testing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>

using namespace harness;

namespace {

bool contains(const std::string& text, std::string_view part) {
  return text.find(part) != text.npos;
}

json capacity_at(const cluster& servers, size_t id) {
  auto status = servers.status(id);
  return status ? status->at("capacity") : json::object();
}

void in_threads(size_t count, const std::function<void(size_t)>& f) {
  std::vector<std::thread> threads;
  for (size_t i = 0; i < count; ++i)
    threads.emplace_back(f, i);
  for (auto& x : threads)
    x.join();
}

/// Puts new keys with values of this size at all members, until each client has been
/// refused often. The keys begin with "key".
/// @returns How many transactions were done.
size_t write_until_full(const cluster& servers, size_t value_size) {
  std::atomic<size_t> done = 0;
  std::atomic<size_t> last_key = 0;
  std::string value(value_size / 3 * 4, 'A');
  auto puts = std::clamp<size_t>(100'000 / value_size, 1, 128);
  deadline limit{seconds(300)};
  in_threads(6, [&](size_t i) {
    auto client = servers.client(i % servers.size() + 1);
    for (size_t refused = 0;
         refused < (short_run() ? 3 : 100) && !limit.passed();) {
      std::string parts;
      for (size_t n = 0; n < puts; ++n)
        parts += fmt::format(
          R"({}{{"request_put":{{"key":"a2V5{:012}","value":"{}"}}}})",
          n > 0 ? "," : "", ++last_key, value);
      auto answer = client.post("/v3/kv/txn", R"({"success":[)" + parts + "]}");
      done += answer.status == 200 ? 1 : 0;
      refused += contains(answer.body, "database space exceeded") ? 1 : 0;
    }
  });
  CHECK(!limit.passed());
  return done;
}

size_t peak_memory(pid_t pid) {
  auto status = contents_of(fmt::format("/proc/{}/status", pid));
  return std::stoull(status.substr(status.find("VmHWM:") + 6)) << 10;
}

} // namespace

TEST_CASE("the smallest limit holds at all members, and they all say so") {
  cluster servers;
  servers.give_arguments(3, {"--max-data", "100000"});
  servers.start_all();
  await(
    "the limit", [&] { return capacity_at(servers, 1)["limit"] == 100'000; },
    seconds(60));
  std::string value(9000, 'v');
  for (int i = 0; i < 10; ++i)
    write_until_done(servers, std::to_string(i), value);
  auto client = servers.client(1);
  REQUIRE(read_until_answered(servers, 1, "9").status == 200);
  CHECK(contains(client.get("/explain").body, "store_nearly_full"));
  auto refused = client.put("/kv/more", value);
  CHECK(refused.status == 503);
  CHECK(contains(refused.body, R"("no_space")"));
  CHECK(contains(client.get("/explain").body, R"("store_full")"));
  CHECK(contains(client.post("/v3/maintenance/alarm").body, "NOSPACE"));
  CHECK(client.post("/v3/maintenance/alarm", R"({"action":"DEACTIVATE"})")
          .body.ends_with("}}"));
  auto metrics = client.get("/metrics").body;
  CHECK(contains(metrics, "\nkvnode_store_full 1\n"));
  CHECK(contains(metrics, "\nkvnode_store_keys 10\n"));
  CHECK(client.get("/health").status == 200);
  servers.await_in_log(2, "The store is full");
  CHECK(client.remove("/kv/0").status == 204);
  CHECK(client.post("/v3/maintenance/alarm").body.ends_with("}}"));
  CHECK(client.put("/kv/more", value).status == 204);
  // A store above its limit starts.
  REQUIRE(client.post("/snapshot").status == 200);
  servers.kill(1);
  servers.give_arguments(1, {"--max-data", "1000"});
  servers.start(1);
  await("the new limit",
        [&] { return capacity_at(servers, 2)["limit"] == 1000; });
  CHECK(read_until_answered(servers, 1, "more").body == value);
}

TEST_CASE("a client that writes without end does not exhaust the memory") {
  // The sanitizer reserves terabytes.
  if (has_sanitizer)
    return;
  size_t memory = 400'000'000;
  temporary_directory home;
  auto program = home.path() + "/kvnode";
  // Beyond this limit allocations fail, which ends a member.
  std::ofstream{program} << fmt::format(
    "#!/bin/sh\nulimit -d {}\nexec '{}' \"$@\"\n", memory >> 10, KVNODE_PATH);
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  // Large values are limited by this, and small ones by the memory for their keys.
  cluster servers{{.members = short_run() ? 1u : 3u,
                   .args = {"--http-threads", "2", "--max-data", "100MB"}}};
  for (size_t id = 1; id <= servers.size(); ++id)
    servers.use_program(id, program);
  servers.start_all();
  await_member_records(servers);
  write_until_done(servers, "a", "kept");
  auto sizes = short_run() ? std::vector<size_t>{300'000}
                           : std::vector<size_t>{30, 700'000, 3000, 30};
  for (auto size : sizes) {
    CAPTURE(size);
    CHECK(write_until_full(servers, size) > 20);
    CHECK(capacity_at(servers, 1)["full"] == true);
    std::atomic<size_t> read = 0;
    // Each of these answers has some megabytes.
    auto range
      = fmt::format(R"({{"key":"a2V5","range_end":"a2V6","limit":{}}})",
                    3'000'000 / (size + 100));
    in_threads(short_run() ? 40 : 100, [&](size_t) {
      read += servers.client(1).post("/v3/kv/range", range).status == 200 ? 1
                                                                          : 0;
    });
    CHECK(read > 0);
    CHECK(read_until_answered(servers, 1, "a").body == "kept");
    await("the delete", [&] {
      return servers.client(1)
               .post("/v3/kv/deleterange",
                     R"({"key":"a2V5","range_end":"a2V6"})")
               .status
             == 200;
    });
    write_until_done(servers, "b", std::string(size, 'v'));
  }
  for (size_t id = 1; id <= servers.size(); ++id) {
    REQUIRE_MESSAGE(servers.process(id).running(), servers.log_of(id));
    MESSAGE(fmt::format("member {}: at most {} MB, with mapped files", id,
                        peak_memory(servers.process(id).pid()) / 1'000'000));
  }
}

TEST_CASE("a member returns the memory of deleted keys") {
  cluster servers{{.members = 1, .args = {"--max-memory", "160MiB"}}};
  servers.start(1);
  await_member_records(servers);
  auto maps = fmt::format("/proc/{}/maps", servers.process(1).pid());
  if (!contains(contents_of(maps), "tcmalloc"))
    return;
  auto memory = [&] { return capacity_at(servers, 1).value("memory", 0UL); };
  auto client = servers.client(1);
  // Long names fill the key memory with few requests.
  std::string name(900, 'k');
  for (size_t key = 0; key < 56'000;) {
    auto parts = json::array();
    while (parts.size() < 100)
      parts.push_back(
        {{"put", {{"key", name + std::to_string(++key)}, {"value", ""}}}});
    await("a write", [&] {
      return client.post("/txn", json{{"then", parts}}.dump()).status == 200;
    });
  }
  constexpr size_t mark = 60 << 20;
  await("the memory of the keys", [&] { return memory() > mark; });
  await("the delete", [&] {
    return client.post("/txn", R"({"then":{"delete":{"prefix":"k"}}})").status
           == 200;
  });
  write_until_done(servers, "a", "ends the history of the delete");
  await(
    "less memory", [&] { return memory() < mark; }, seconds(60));
}

TEST_CASE("deletes work on a full disk, also after a restart") {
  cluster servers{{.members = 1, .faulty_disks = true}};
  servers.start(1);
  await_member_records(servers);
  auto client = servers.client(1);
  for (int i = 0; i < 20; ++i)
    write_until_done(servers, std::to_string(i), "v");
  servers.disk(1).set(DISK_FULL);
  std::string value(512 << 10, 'v');
  await(
    "a full disk", [&] { return client.put("/kv/large", value).status == 503; },
    seconds(60));
  CHECK(client.put("/kv/small", "v").status == 503);
  for (int i = 0; i < 10; ++i)
    CHECK(client.remove(fmt::format("/kv/{}", i)).status == 204);
  servers.kill(1);
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "0").status == 404);
  for (int i = 10; i < 20; ++i)
    CHECK(servers.client(1).remove(fmt::format("/kv/{}", i)).status == 204);
}

TEST_CASE("large results at one member leave room for those of the others") {
  // An answer that does not arrive counts for this time.
  cluster servers{{.args = {"--request-timeout", "10m"}}};
  servers.start_all();
  const std::string value(1'000'000, 'v');
  write_until_done(servers, "large", value);
  auto gets_result = [&](size_t id, int number) {
    auto body = fmt::format(
      R"({{"then":[{{"delete":{{"key":"{}"}}}},{{"get":{{"key":"large"}}}}]}})",
      number);
    return servers.client(id).post("/txn", body).body.size() > value.size();
  };
  // More than the largest budget.
  for (auto i = 0; i < 280; ++i)
    await("a result", [&] { return gets_result(1, i); });
  CHECK(read_until_answered(servers, 2, "large").body.size() == value.size());
  await("a result at the other", [&] { return gets_result(2, 0); });
}
