// The memory and the files that a member uses.

#include "process/support/testing.hpp"

#include <fmt/format.h>

#include <fcntl.h>

#include <filesystem>
#include <fstream>

using namespace harness;

TEST_CASE("overwriting the same keys does not increase memory") {
  // The first writes fill the history and the memory for the newest values, too.
  cluster servers{
    {.args = {"--history-bytes", "2000000", "--max-memory", "256MiB"}}};
  servers.start_all();
  servers.await_leader();
  std::string value(1000, 'v');
  auto put = [&](size_t count) {
    std::vector<std::thread> threads;
    for (size_t t = 0; t < 8; ++t)
      threads.emplace_back([&, t] {
        auto client = servers.client(t % 3 + 1);
        for (size_t i = 0; i < count / 8; ++i)
          client.put("/kv/" + std::to_string((t * 31 + i) % 1000), value);
      });
    for (auto& thread : threads)
      thread.join();
  };
  auto measure = [&] {
    std::vector<size_t> result;
    for (size_t id = 1; id <= 3; ++id)
      result.push_back(private_bytes(servers.process(id).pid()));
    return result;
  };
  // Enough to fill the part of the log that is kept in memory.
  size_t writes = short_run() ? 12'000 : 40'000;
  put(writes);
  auto before = measure();
  put(writes);
  auto after = measure();
  for (size_t i = 0; i < 3; ++i) {
    MESSAGE(fmt::format("member {}: {} KiB, after {} more writes {} KiB", i + 1,
                        before[i] / 1024, writes, after[i] / 1024));
    CHECK(after[i] < before[i] + before[i] / 4 + (8 << 20));
  }
}

TEST_CASE("the history of large values is bounded by its size") {
  constexpr uint64_t limit = 4 << 20;
  cluster servers{
    {.members = 1, .args = {"--history-bytes", std::to_string(limit)}}};
  servers.start_all();
  servers.await_leader();
  auto client = servers.client(1);
  std::string value(1 << 20, 'v');
  for (int i = 0; i < 40; ++i)
    REQUIRE(client.put("/kv/large", value).status == 204);
  await("a smaller history", [&] {
    auto status = json::parse(client.post("/v3/maintenance/status").body);
    return std::stoull(status.at("dbSize").get<std::string>())
           < 2 * limit + 2 * value.size();
  });
}

TEST_CASE("the threads for values and for the stop exist from the start") {
  cluster servers;
  // Without a leader, it has nothing to write.
  servers.start(1);
  for (std::string name : {"write", "clean", "read", "stop"})
    await("the thread to " + name, [&] {
      return std::ranges::any_of(threads_of(servers.process(1).pid()),
                                 [&](auto& x) {
                                   return x.second.name == "kvnode." + name;
                                 });
    });
}

TEST_CASE("no file or socket would be inherited by another program") {
  cluster servers{{.members = 2, .secured = true}};
  servers.start_all();
  servers.await_leader();
  auto client = servers.client(1);
  REQUIRE(client.put("/kv/a", "b").status == 204);
  REQUIRE(client.send({"POST", "/snapshot", ""}).status == 200);
  namespace fs = std::filesystem;
  auto member = fs::path{"/proc"} / std::to_string(servers.process(1).pid());
  size_t checked = 0;
  for (auto& x : fs::directory_iterator{member / "fd"}) {
    auto number = x.path().filename();
    std::error_code closed;
    auto target = fs::read_symlink(x, closed);
    // The member has inherited some itself.
    if (target == "/dev/null" || target == fs::read_symlink(member / "fd/1")
        || target == fs::read_symlink("/proc/self/fd" / number, closed))
      continue;
    std::ifstream info{member / "fdinfo" / number};
    std::string word;
    int flags = 0;
    if (!(info >> word >> word >> word >> std::oct >> flags))
      continue;
    ++checked;
    CHECK_MESSAGE((flags & O_CLOEXEC) != 0, target.string());
  }
  CHECK(checked > 10);
}
