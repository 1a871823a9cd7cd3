// How members that are started with the flags of etcd get into a cluster.

#include "process/support/testing.hpp"

#include "caf/raft/offline/stored_codec.hpp"
#include "caf/raft/storage/examination.hpp"

#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <fstream>

using namespace harness;

namespace {

/// Three machines, whose members are called m1, m2 and m3.
struct machines {
  machines() {
    for (size_t i = 1; i <= 3; ++i) {
      peers[i] = free_port();
      clients[i] = free_port();
    }
  }

  std::string peer(size_t i) const {
    return fmt::format("http://127.0.0.1:{}", peers[i]);
  }

  std::string list(size_t count = 3) const {
    std::string result = "m1=" + peer(1);
    for (size_t i = 2; i <= count; ++i)
      result += fmt::format(",m{}={}", i, peer(i));
    return result;
  }

  std::string directory(size_t i) const {
    return fmt::format("{}/m{}", home.path(), i);
  }

  command kvnode(size_t i, std::vector<std::string> args) const {
    args.insert(args.begin(), KVNODE_PATH);
    return {.args = args,
            .environment = {},
            .directory = home.path(),
            .log = directory(i) + ".log"};
  }

  /// Ends the member's former process first.
  void start(size_t i, const std::string& members,
             const std::string& state = "new") {
    running[i].kill();
    auto url = fmt::format("http://127.0.0.1:{}", clients[i]);
    running[i] = process{kvnode(
      i,
      {"etcd", "--name", fmt::format("m{}", i), "--data-dir", directory(i),
       "--initial-cluster", members, "--initial-cluster-state", state,
       "--initial-advertise-peer-urls", peer(i), "--listen-peer-urls", peer(i),
       "--listen-client-urls", url, "--advertise-client-urls", url})};
  }

  void restore(size_t i, const std::string& file) const {
    auto end = process{kvnode(i, {"snapshot", "restore", file, "--name",
                                  fmt::format("m{}", i), "--data-dir",
                                  directory(i), "--initial-cluster", list()})}
                 .wait(seconds(60));
    REQUIRE_MESSAGE((end && end->code == 0), log_of(i));
  }

  void wipe(size_t i) {
    running[i].kill();
    std::filesystem::remove_all(directory(i));
  }

  http_client client(size_t i) const {
    return http_client{clients[i]};
  }

  std::string log_of(size_t i) const {
    return contents_of(directory(i) + ".log");
  }

  void await_write(size_t i) const {
    await("a write", [&] { return client(i).put("/kv/a", "1").status == 204; });
  }

  /// Waits until `/status` has this text.
  void await_status(size_t i, const std::string& text) const {
    await(text, [&] {
      return client(i).get("/status").body.find(text) != std::string::npos;
    });
  }

  void change(const std::string& method, const json& request) const {
    await(method, [&] {
      return client(1)
               .post("/v3/cluster/member/" + method, request.dump())
               .status
             == 200;
    });
  }

  temporary_directory home;
  std::array<uint16_t, 4> peers{};
  std::array<uint16_t, 4> clients{};
  std::array<process, 4> running;
};

} // namespace

TEST_CASE("until a cluster has formed, corrected flags take effect") {
  machines x;
  x.start(1, x.list(2));
  SUBCASE("the list") {
    // Its name comes first here, so it has had another id.
    x.start(2, fmt::format("m2={},z={}", x.peer(2), x.peer(1)));
    x.await_status(2, "check the addresses");
  }
  SUBCASE("the state") {
    x.start(2, x.list(2), "existing");
    x.await_status(2, "waiting for a cluster to which a member at");
  }
  x.start(2, x.list(2));
  x.await_write(2);
}

TEST_CASE("a longer list is named once a cluster has formed") {
  machines x;
  x.start(1, x.list(1));
  x.await_write(1);
  x.start(1, x.list(3));
  await("a warning", [&] {
    return x.log_of(1).find("(--initial-cluster) names") != std::string::npos;
  });
}

TEST_CASE("a member gets the id that its cluster has for its address") {
  machines x;
  x.start(1, x.list(1));
  x.await_write(1);
  // Member 2 is added and removed before it ever starts.
  x.change("add", {{"peerURLs", {x.peer(2)}}});
  x.change("remove", {{"ID", 2}});
  x.change("add", {{"peerURLs", {x.peer(2)}}, {"isLearner", true}});
  // As if a member with an old configuration had reached it first.
  x.start(2, x.list(2), "new");
  x.await_write(2);
  CHECK(json::parse(x.client(2).get("/status").body).at("id") == 3);
  x.start(2, x.list(2), "new");
  x.await_write(2);
  // Its directory is its own, although it is no founder.
  x.running[2].kill();
  std::filesystem::rename(x.directory(2), x.directory(3));
  x.start(3, x.list(3), "existing");
  CHECK(x.running[3].wait(seconds(60)).value().code == 1);
  x.wipe(2);
  x.start(2, x.list(2), "existing");
  x.await_write(2);
}

TEST_CASE("a member keeps the address by which the list knows it") {
  machines x;
  auto list = fmt::format("m1=http://localhost:{}", x.peers[1]);
  for (auto i = 0; i < 2; ++i) {
    x.start(1, list);
    x.await_write(1);
    CHECK(x.client(1).get("/members").body.find("localhost:")
          != std::string::npos);
  }
}

TEST_CASE("a restore for one member does not start with a longer --cluster") {
  machines x;
  auto run = [&](std::vector<std::string> args) {
    args.insert(args.end(), {"--data-dir", x.directory(1)});
    return process{x.kvnode(1, args)}.wait(seconds(60)).value().code;
  };
  REQUIRE(run({"restore", test_file("released/0.2.0/store.backup")}) == 0);
  CHECK(run({"--id", "1", "--port", std::to_string(x.clients[1]), "--cluster",
             fmt::format("127.0.0.1:{},127.0.0.1:{}", x.peers[1], x.peers[2])})
        == 1);
  CHECK(x.log_of(1).find("restored for a list of 1") != std::string::npos);
}

TEST_CASE("a snapshot restored for one does not start as one of several") {
  machines x;
  std::string place;
  SUBCASE("without a list") {
    place = "--initial-advertise-peer-urls=" + x.peer(1);
  }
  SUBCASE("with a list of one") {
    place = "--initial-cluster=" + x.list(1);
  }
  auto end
    = process{x.kvnode(1, {"snapshot", "restore",
                           test_file("released/0.2.0/store.backup"), "--name",
                           "m1", "--data-dir", x.directory(1), place})}
        .wait(seconds(60));
  REQUIRE((end && end->code == 0));
  x.start(1, x.list());
  CHECK(x.running[1].wait(seconds(60)).value().code == 1);
  x.start(1, x.list(1));
  x.await_write(1);
}

TEST_CASE("no empty cluster begins where etcd runs") {
  machines x;
  SUBCASE("etcd calls") {
    x.start(1, x.list());
    x.await_status(1, "to come up");
    send_raw(x.peers[1], "GET /raft/stream/message/1 HTTP/1.1\r\n\r\n",
             seconds(10));
    x.await_status(1, "a member of etcd expects a member at this address");
  }
  SUBCASE("a listed address answers in HTTP") {
    x.start(3, "m3=" + x.peer(3));
    x.await_write(3);
    x.peers[3] = x.clients[3];
    x.start(1, x.list());
    x.await_status(1, "answers in HTTP. No cluster begins");
  }
}

TEST_CASE(
  "restored members begin one cluster, without an error in their logs") {
  machines x;
  for (size_t i = 1; i <= 3; ++i)
    x.restore(i, test_file("released/0.2.0/store.backup"));
  SUBCASE("restored by this release") {
    // nop
  }
  SUBCASE("restored by 0.3.0, whose note does not ask for a majority") {
    for (size_t i = 1; i <= 3; ++i) {
      auto path = x.directory(i) + "/restored";
      auto note = contents_of(path);
      std::ofstream{path} << note.substr(0, note.rfind(' ')) << '\n';
    }
  }
  x.start(3, x.list());
  x.start(2, x.list());
  x.await_write(3);
  x.start(1, x.list());
  for (size_t i = 1; i <= 3; ++i) {
    x.await_write(i);
    CHECK(x.client(i).get("/kv/key0").body == "value 30");
    CHECK_MESSAGE(x.log_of(i).find(" error") == std::string::npos, x.log_of(i));
  }
}

TEST_CASE(
  "0.3.0 can open a restored member's files only once it has a cluster") {
  machines x;
  // That release refuses a log with this record, even if the note was removed.
  auto has_promises = [&] {
    x.running[1].kill();
    auto found = caf::raft::storage::examine(x.directory(1),
                                             caf::raft::stored_codec);
    return !found.owner.founding.empty();
  };
  for (size_t i = 1; i <= 2; ++i)
    x.restore(i, test_file("released/0.2.0/store.backup"));
  x.start(1, x.list());
  x.await_status(1, "waiting");
  CHECK(has_promises());
  x.start(1, x.list());
  x.start(2, x.list());
  x.await_write(1);
  await("a note that 0.3.0 can read", [&] {
    return contents_of(x.directory(1) + "/restored").find("needs")
           == std::string::npos;
  });
  CHECK(!has_promises());
}

TEST_CASE("a member whose note of the restore is damaged does not start") {
  machines x;
  x.restore(1, test_file("released/0.2.0/store.backup"));
  auto path = x.directory(1) + "/restored";
  auto intact = contents_of(path);
  for (auto place : {size_t{0}, intact.size() - 2}) {
    auto note = intact;
    note[place] ^= 1;
    std::ofstream{path} << note;
    x.start(1, x.list());
    CHECK(x.running[1].wait(seconds(60)).value().code == 1);
  }
  CHECK(x.log_of(1).find("and restore again") != std::string::npos);
}

TEST_CASE("files that were moved by hand do not pass for another directory") {
  machines x;
  x.start(1, x.list(1));
  x.await_write(1);
  x.running[1].kill();
  auto is_refused = [&](size_t i, const std::string& reason) {
    x.start(i, x.list());
    CHECK(x.running[i].wait(seconds(60)).value().code == 1);
    return x.log_of(i).find(reason) != std::string::npos;
  };
  std::filesystem::copy(x.directory(1), x.directory(2),
                        std::filesystem::copy_options::recursive);
  CHECK(is_refused(2, "If it is a copy"));
  x.restore(3, test_file("released/0.2.0/store.backup"));
  std::filesystem::copy(x.directory(3) + "/restored", x.directory(1));
  CHECK(is_refused(1, "the log of another cluster"));
}

TEST_CASE("a directory that was set aside for a cluster founds no other") {
  machines x;
  std::filesystem::create_directory(x.directory(1));
  process aside{x.kvnode(1, {"recover", "--set-aside-for", "00000000000000ab",
                             x.directory(1)})};
  REQUIRE(aside.wait(seconds(60)).value().code == 0);
  x.start(1, x.list(1));
  x.await_status(1, "waiting for a cluster to which a member at");
}

TEST_CASE("a learner that is down is not reported as promoted") {
  machines x;
  x.start(1, x.list(1));
  x.await_write(1);
  x.change("add", {{"peerURLs", {x.peer(2)}}, {"isLearner", true}});
  x.start(2, x.list(2), "existing");
  auto answers = [&](const std::string& method, const json& request,
                     const char* text) {
    auto answer = x.client(1).post("/v3/cluster/member/" + method,
                                   request.dump());
    return answer.body.find(text) != std::string::npos;
  };
  await("its name", [&] { return answers("list", json::object(), "m2"); });
  x.running[2].kill();
  await("the error", [&] {
    return answers("promote", {{"ID", 2}}, "is not in sync");
  });
}
