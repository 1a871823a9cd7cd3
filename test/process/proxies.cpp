// Runs real proxies with the settings of docs/operate/proxies.md.

#include "process/support/testing.hpp"

#include <fstream>
#include <thread>

#include <sys/socket.h>

using namespace harness;

namespace {

void replace_port(std::string& in, int from, uint16_t to) {
  auto old = "127.0.0.1:" + std::to_string(from);
  auto at = in.find(old);
  REQUIRE(at != in.npos);
  auto address = "127.0.0.1:" + std::to_string(to);
  for (; at != in.npos; at = in.find(old, at + address.size()))
    in.replace(at, old.size(), address);
}

/// Simulates a member that fails after each write: forwards it to another
/// member and closes the connection without an answer.
class forgetful_member {
public:
  explicit forgetful_member(uint16_t other)
    : port_(free_port()),
      listener_(listen_on(port_)),
      thread_([this, other] { run(other); }) {
    // nop
  }

  ~forgetful_member() {
    over_ = true;
    connect_to(port_, deadline{seconds(1)});
    thread_.join();
  }

  uint16_t port() const {
    return port_;
  }

  size_t forgotten() const {
    return forgotten_;
  }

private:
  void run(uint16_t other) {
    while (!over_) {
      file_descriptor client{accept(listener_.get(), nullptr, nullptr)};
      std::string request;
      while (request.find("\r\n\r\n") == request.npos)
        if (receive_some(client.get(), request, deadline{seconds(5)})
            != received::bytes)
          break;
      if (request.starts_with("PUT ")) {
        auto end = request.find(' ', 4);
        ++forgotten_;
        http_client{other}.send({.method = "PUT",
                                 .target = request.substr(4, end - 4),
                                 .body = "x",
                                 .headers = {{"If-None-Match", "*"}}});
      } else if (!request.empty()) {
        send_all(client.get(),
                 "HTTP/1.1 200 OK\r\nConnection: close\r\n"
                 "Content-Length: 0\r\n\r\n",
                 deadline{seconds(5)});
      }
    }
  }

  uint16_t port_;
  file_descriptor listener_;
  std::atomic<bool> over_ = false;
  std::atomic<size_t> forgotten_ = 0;
  std::thread thread_;
};

/// A proxy in front of a forgetful member and a working one.
struct proxied_member {
  cluster servers{{.members = 1}};
  std::optional<forgetful_member> forgetful;
  temporary_directory home;
  uint16_t port = free_port();
  uint16_t grpc_port = free_port();
  /// Otherwise all members work.
  bool forgets = true;
  process proxy;

  void start(std::string config, std::vector<std::string> args) {
    servers.start_all();
    servers.await_leader();
    forgetful.emplace(servers.http_port(1));
    replace_port(config, 8080, port);
    replace_port(config, 8079, grpc_port);
    replace_port(config, 8081,
                 forgets ? forgetful->port() : servers.http_port(1));
    replace_port(config, 8082, servers.http_port(1));
    replace_port(config, 8083, servers.http_port(1));
    std::ofstream{home.path() + "/config"} << config;
    proxy = process{{.args = std::move(args),
                     .environment = {},
                     .directory = home.path(),
                     .log = home.path() + "/log"}};
    await("the proxy to serve",
          [&] { return http_client{port}.get("/health").status == 200; });
  }

  /// Writes each key once, if it is new. There are no other writers, so a 412
  /// shows that the proxy has repeated the write.
  void check_writes() {
    http_client client{port};
    size_t done = 0;
    for (int i = 0; i < 100 && (forgetful->forgotten() == 0 || done == 0);
         ++i) {
      auto key = "/kv/" + std::to_string(i);
      auto answer = client.send({.method = "PUT",
                                 .target = key,
                                 .body = "x",
                                 .headers = {{"If-None-Match", "*"}}});
      CAPTURE(answer.status);
      // HAProxy closes a connection that it has used before.
      CHECK((answer.status == 204 || answer.status == 502
             || answer.end == outcome::broken));
      CHECK(servers.client(1).get(key).status == 200);
      done += answer.status == 204 ? 1 : 0;
    }
    CHECK(forgetful->forgotten() > 0);
    CHECK(done > 0);
  }

  /// Each kind of watch gets a write while its stream stays open.
  void check_watches() {
    if (!installed("/usr/bin/etcdctl") || !installed("/usr/bin/curl"))
      return;
    await_member_records(servers);
    REQUIRE(http_client{port}.put("/kv/a", "seen").status == 204);
    auto url = "http://127.0.0.1:" + std::to_string(port);
    std::vector<std::string> commands[]
      = {{"/usr/bin/curl", "-sN", url + "/kv?watch&key=a&from=1"},
         {"/usr/bin/curl", "-sN", url + "/v3/watch", "-d",
          R"({"create_request":{"key":"YQ==","start_revision":1}})"},
         {"/usr/bin/etcdctl", "--endpoints",
          "127.0.0.1:" + std::to_string(grpc_port), "watch", "a", "--rev", "1",
          "-w", "json"}};
    for (auto& args : commands) {
      temporary_directory output;
      process watcher{{.args = args,
                       .environment = {"no_proxy=127.0.0.1"},
                       .directory = {},
                       .log = output.path() + "/log"}};
      await("an event through the proxy", [&] {
        return contents_of(output.path() + "/log").find("c2Vlbg==")
               != std::string::npos;
      });
      CHECK(watcher.running());
    }
  }
};

} // namespace

TEST_CASE_FIXTURE(proxied_member,
                  "nginx does not repeat a write, and passes watches on") {
  const std::string path = "/usr/sbin/nginx";
  if (!installed(path))
    return;
  SUBCASE("writes") {
    forgets = true;
  }
  SUBCASE("watches") {
    forgets = false;
  }
  // The settings that a distribution's nginx.conf has around the example, with
  // a single process and local paths.
  auto config = "daemon off;\nmaster_process off;\npid pid;\n"
                "error_log stderr;\nevents {}\nhttp {\naccess_log off;\n"
                "client_body_temp_path body;\nproxy_temp_path proxy;\n"
                "fastcgi_temp_path fastcgi;\nuwsgi_temp_path uwsgi;\n"
                "scgi_temp_path scgi;\n"
                + operations_examples("nginx").front() + "}\n";
  start(config, {path, "-p", home.path(), "-c", "config", "-e", "stderr"});
  forgets ? check_writes() : check_watches();
}

TEST_CASE_FIXTURE(proxied_member,
                  "HAProxy does not repeat a write, and passes watches on") {
  const std::string path = "/usr/sbin/haproxy";
  if (!installed(path))
    return;
  SUBCASE("writes") {
    forgets = true;
  }
  SUBCASE("watches") {
    forgets = false;
  }
  start(operations_examples("haproxy").front(),
        {path, "-db", "-n", "1000", "-f", "config"});
  forgets ? check_writes() : check_watches();
}

TEST_CASE_FIXTURE(proxied_member,
                  "HAProxy's default health check accepts a member") {
  const std::string path = "/usr/sbin/haproxy";
  if (!installed(path))
    return;
  auto config = operations_examples("haproxy").front();
  std::string check = "option httpchk GET /health";
  config.replace(config.find(check), check.size(), "option httpchk");
  start(config + "    http-check expect status 204\n",
        {path, "-db", "-n", "1000", "-f", "config"});
  // The forgetful member fails this check and is taken out after two attempts.
  await("writes to go to the member alone", [&] {
    http_client client{port};
    auto before = forgetful->forgotten();
    for (int i = 0; i < 6; ++i)
      if (client.put("/kv/a", "x").status != 204)
        return false;
    return forgetful->forgotten() == before;
  });
}
