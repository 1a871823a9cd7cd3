// Limits that protect the HTTP server from its clients.

#include "kvnode/server/support/http_fixture.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sys/resource.h>

#include <atomic>
#include <memory>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

/// A server with one changed limit. All others keep their defaults, so that a
/// busy machine does not reach them.
template <void (*Change)(http_settings&)>
struct changed : http_fixture {
  changed()
    : http_fixture([] {
        http_settings result;
        Change(result);
        return result;
      }()) {
    // nop
  }
};

void short_requests(http_settings& to) {
  to.request_timeout = 100ms;
  to.status_timeout = 50ms;
}

void short_receive(http_settings& to) {
  to.receive_timeout = 100ms;
}

void short_idle(http_settings& to) {
  to.idle_timeout = 100ms;
}

void short_linger(http_settings& to) {
  to.linger = 50ms;
}

void short_stall(http_settings& to) {
  to.stall_timeout = 100ms;
}

void short_push(http_settings& to) {
  to.push_timeout = 100ms;
}

void little_memory(http_settings& to) {
  to.max_held_bytes = 1 << 20;
}

void two_connections(http_settings& to) {
  to.max_connections = 2;
}

void two_threads(http_settings& to) {
  to.threads = 2;
}

/// How often a `blocked_stream` was read.
std::atomic<size_t> blocked_reads = 0;

/// Must send more than the client takes before it can read, as TLS may have to.
class blocked_stream final : public http_stream {
public:
  explicit blocked_stream(raft::tcp_socket socket)
    : carrier_(open_plain_stream(std::move(socket))) {
    // nop
  }

  int fd() const override {
    return carrier_->fd();
  }

  transfer read(std::span<char>) override {
    ++blocked_reads;
    std::string some(1 << 20, 'x');
    auto result = carrier_->write(some);
    while (result.state == transfer::state_t::done)
      result = carrier_->write(some);
    return {result.state, 0};
  }

  transfer write(std::string_view bytes) override {
    return carrier_->write(bytes);
  }

  void finish() override {
    carrier_->finish();
  }

private:
  std::unique_ptr<http_stream> carrier_;
};

/// Connections have a `blocked_stream` until one of them was read.
void one_blocked(http_settings& to) {
  blocked_reads = 0;
  to.open_stream = [](raft::tcp_socket socket) -> std::unique_ptr<http_stream> {
    if (blocked_reads == 0)
      return std::make_unique<blocked_stream>(std::move(socket));
    return open_plain_stream(std::move(socket));
  };
}

/// Opens as many files as this process may have. Lowers that limit meanwhile.
class no_free_files {
public:
  no_free_files() {
    getrlimit(RLIMIT_NOFILE, &usual_);
    rlimit low{512, usual_.rlim_max};
    setrlimit(RLIMIT_NOFILE, &low);
    for (auto fd = open_one(); fd >= 0; fd = open_one())
      files_.emplace_back(fd);
  }

  ~no_free_files() {
    setrlimit(RLIMIT_NOFILE, &usual_);
  }

  void release_one() {
    files_.pop_back();
  }

  void release_all() {
    files_.clear();
  }

private:
  static int open_one() {
    return ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  }

  rlimit usual_{};
  std::vector<raft::tcp_socket> files_;
};

struct elapsed {
  std::chrono::steady_clock::time_point start
    = std::chrono::steady_clock::now();

  auto operator()() const {
    return std::chrono::steady_clock::now() - start;
  }
};

} // namespace

TEST_CASE_FIXTURE(changed<short_requests>,
                  "every request is answered within the request timeout") {
  group().hold();
  auto http = connect();
  elapsed time;
  http.send(request("PUT", "/kv/a", "x") + request("GET", "/kv/a")
            + request("GET", "/kv") + request("GET", "/status")
            + request("GET", "/health") + request("GET", "/health?live"));
  // Only the outcome of the write is unknown.
  for (int status : {504, 503, 503, 503, 503, 503})
    CHECK(is(http.answer(), status));
  CHECK(time() >= 100ms);
  CHECK(time() < 5s);
}

TEST_CASE_FIXTURE(changed<short_requests>,
                  "a late result does not answer another request") {
  group().hold();
  auto http = connect();
  CHECK(is(http.ask(request("PUT", "/kv/a", "x")), 504));
  auto held = await_held(1);
  CHECK(held[0].time_left < 100ms);
  http.send(request("PUT", "/kv/b", "x"));
  await_held(2);
  answer(held[0], {});
  CHECK(is(http.answer(), 504));
}

TEST_CASE_FIXTURE(changed<short_receive>, "a slow request is ended with 408") {
  for (auto text :
       {"G", "PUT /kv/a HTTP/1.1\r\nHost: x\r\n",
        "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc"}) {
    auto http = connect();
    http.send(text);
    CHECK(is(http.rest(), 408));
  }
  // Single bytes do not extend the time.
  auto http = connect();
  http.send("GET /kv/a HTTP/1.1\r\nHost: x\r\nX: ");
  while (!http.readable(5ms))
    http.send("x");
  CHECK(is(http.rest(), 408));
}

TEST_CASE_FIXTURE(changed<short_idle>, "idle connections are closed") {
  auto fresh = connect();
  CHECK(fresh.rest().empty());
  // On a slow machine, the connection may time out before its request arrives.
  for (int attempts = 0; attempts < 100; ++attempts) {
    auto used = connect();
    auto answer = used.ask(request("GET", "/health?live"));
    CHECK(used.rest().empty());
    if (!answer.empty())
      break;
  }
  await_connections(0);
}

TEST_CASE_FIXTURE(changed<short_linger>,
                  "a client that does not close is dropped") {
  auto http = connect();
  http.send("NONSENSE\r\n\r\n");
  CHECK(is(http.answer(), 400));
  await_connections(0);
}

TEST_CASE_FIXTURE(changed<short_stall>,
                  "a client that does not read is dropped") {
  auto http = connect();
  std::string large(1 << 20, 'x');
  CHECK(is(http.ask(request("PUT", "/kv/a", large)), 204));
  std::string gets;
  for (int i = 0; i < 50; ++i)
    gets += request("GET", "/kv/a");
  http.send(gets);
  await_connections(0);
}

TEST_CASE_FIXTURE(changed<short_push>,
                  "a client that pipelines without reading is dropped") {
  auto http = connect();
  std::string value(100'000, 'x');
  CHECK(is(http.ask(request("PUT", "/kv/a", value)), 204));
  std::string gets;
  for (int i = 0; i < 1000; ++i)
    gets += request("GET", "/kv/a");
  auto taken = size_t{0};
  for (int i = 0; i < 1000; ++i) {
    auto n = http.send(gets);
    taken += n;
    if (n < gets.size())
      break;
  }
  CHECK(taken < 1000 * gets.size());
  await_connections(0);
  auto other = connect();
  CHECK(is(other.ask(request("GET", "/kv/a")), 200));
}

TEST_CASE_FIXTURE(http_fixture,
                  "the requests of one connection in progress are limited") {
  group().hold();
  auto http = connect();
  std::string all;
  for (int i = 0; i < 100; ++i)
    all += request("GET", "/kv/a");
  http.send(all);
  auto most = http_settings{}.max_open_requests;
  auto held = await_held(most);
  for (auto& x : held)
    answer(x, {.kind = kvnode::answer::kind_t::found});
  for (size_t i = 0; i < most; ++i)
    CHECK(is(http.answer(), 200));
  await_held(100);
}

TEST_CASE_FIXTURE(changed<short_push>,
                  "a client that reads may pipeline any number of requests") {
  // The group is slow but answers every request.
  group().hold();
  auto http = connect();
  // Together they exceed the buffers of the server and of the kernel.
  constexpr size_t count = 150;
  auto one = request("PUT", "/kv/a", std::string(40'000, 'x'));
  elapsed time;
  std::thread sender{[&] {
    for (size_t i = 0; i < count; ++i)
      for (std::string_view rest = one; !rest.empty() && time() < 30s;)
        rest.remove_prefix(http.send(rest));
  }};
  size_t read = 0;
  std::thread reader{[&] {
    while (read < count && is(http.answer(), 204))
      ++read;
  }};
  size_t answered = 0;
  while (answered < count && time() < 30s) {
    auto held = group().held();
    for (; answered < held.size(); ++answered)
      answer(held[answered], {});
    std::this_thread::yield();
  }
  sender.join();
  reader.join();
  CHECK(answered == count);
  CHECK(read == count);
}

TEST_CASE_FIXTURE(changed<little_memory>,
                  "unread answers of all clients are limited") {
  auto other = connect();
  auto value = std::string(1 << 20, 'x');
  CHECK(is(other.ask(request("PUT", "/kv/a", value)), 204));
  CHECK(is(other.ask(request("PUT", "/kv/b", "y")), 204));
  auto get = request("GET", "/kv/a");
  {
    auto lazy = connect();
    for (int i = 0; i < 20; ++i)
      lazy.send(get);
    elapsed time;
    while (is(other.ask(request("GET", "/kv/b")), 200) && time() < 10s)
      std::this_thread::yield();
    auto refused = other.ask(get);
    CHECK(is(refused, 429));
    CHECK(refused.find("Retry-After: ") != std::string::npos);
    CHECK(is(other.ask(request("GET", "/kv")), 429));
    CHECK(is(other.ask(request("GET", "/log")), 429));
    CHECK(is(other.ask(request("PUT", "/kv/b", "z")), 204));
    CHECK(is(other.ask(request("GET", "/status")), 200));
  }
  await_connections(1);
  CHECK(is(other.ask(get), 200));
}

TEST_CASE_FIXTURE(changed<two_connections>,
                  "pages of the log take turns, and their escapes count") {
  auto http = connect();
  for (int i = 0; i < 3; ++i)
    CHECK(
      is(http.ask(request("PUT", "/kv/a", std::string(500'000, '\0'))), 204));
  auto get = request("GET", "/log");
  // The requests of a client that has left hold up no others.
  connect().send(get + get + get);
  http.send(get + get + get);
  for (int i = 0; i < 3; ++i) {
    auto page = http.answer();
    CHECK(is(page, 200));
    CHECK(page.size() < 4 << 20);
    CHECK(page.find(R"("next":2})") != std::string::npos);
  }
}

TEST_CASE_FIXTURE(changed<two_connections>,
                  "connections beyond the limit are answered with 503") {
  auto a = connect();
  auto b = connect();
  await_connections(2);
  for (auto& first : {request("GET", "/kv/a"), request("GET", "/health"),
                      request("GET", "/health?x=live"),
                      std::string{"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"}}) {
    auto refused = connect();
    refused.send(first);
    auto answer = refused.rest();
    CHECK(is(answer, 503));
    CHECK(answer.find("Retry-After: ") != std::string::npos);
  }
  CHECK(is(a.ask(request("GET", "/health?live")), 200));
}

TEST_CASE_FIXTURE(changed<two_connections>,
                  "a probe is answered beyond the limit of connections") {
  auto a = connect();
  auto b = connect();
  await_connections(2);
  for (auto* path : {"/livez", "/metrics", "/_api/health?live"}) {
    auto probe = connect();
    probe.send(request("GET", path) + request("GET", path));
    auto answers = probe.rest();
    CHECK(is(answers, 200));
    CHECK(answers.find("HTTP/1.1 ", 1) == answers.npos);
  }
}

TEST_CASE_FIXTURE(changed<two_connections>,
                  "a closed connection no longer counts towards the limit") {
  for (int i = 0; i < 20; ++i) {
    await_connections(0);
    auto http = connect();
    CHECK(is(http.ask(request("GET", "/health?live")), 200));
  }
}

TEST_CASE_FIXTURE(http_fixture,
                  "clients wait while the process cannot open files") {
  auto known = connect();
  CHECK(is(known.ask(request("GET", "/livez")), 200));
  no_free_files full;
  full.release_one();
  auto waiting = connect();
  waiting.send(request("GET", "/livez"));
  CHECK_FALSE(waiting.readable(50ms));
  CHECK(is(known.ask(request("GET", "/livez")), 200));
  full.release_all();
  CHECK(is(waiting.answer(), 200));
}

TEST_CASE_FIXTURE(changed<two_threads>,
                  "only the first clients depend on the group's thread") {
  std::vector<client> clients;
  for (size_t i = 0; i < 2 * http_settings{}.max_on_io_thread; ++i)
    clients.push_back(connect());
  await_connections(clients.size());
  pause();
  for (size_t i = http_settings{}.max_on_io_thread; i < clients.size(); ++i)
    CHECK(is(clients[i].ask(request("OPTIONS", "/")), 204));
  resume();
  for (auto& each : clients)
    CHECK(is(each.ask(request("GET", "/kv/a")), 404));
}

TEST_CASE_FIXTURE(changed<two_threads>,
                  "a member is live only if the group's thread answers") {
  std::vector<client> clients;
  for (size_t i = 0; i <= http_settings{}.max_on_io_thread; ++i)
    clients.push_back(connect());
  await_connections(clients.size());
  pause();
  // Another thread serves this one.
  auto& last = clients.back();
  CHECK(is(last.ask(request("OPTIONS", "/")), 204));
  last.send(request("GET", "/livez"));
  CHECK_FALSE(last.readable(50ms));
  resume();
  CHECK(is(last.answer(), 200));
}

TEST_CASE_FIXTURE(changed<one_blocked>,
                  "a client that must read first keeps no thread busy") {
  auto blocked = connect();
  blocked.send(request("GET", "/livez"));
  elapsed time;
  while (blocked_reads == 0 && time() < 10s)
    std::this_thread::yield();
  auto other = connect();
  for (int i = 0; i < 1000; ++i)
    REQUIRE(is(other.ask(request("GET", "/livez")), 200));
  CHECK(blocked_reads.load() < 100);
}

TEST_CASE_FIXTURE(http_fixture, "random bytes do not disturb other clients") {
  std::mt19937 rng{5};
  auto good = connect();
  const auto sample = request("PUT", "/kv/a", "hello")
                      + request("GET", "/kv?prefix=a&limit=2")
                      + "POST /leadership HTTP/1.1\r\nHost: x\r\n"
                        "Transfer-Encoding: chunked\r\n\r\n"
                        "a\r\n{\"to\": 2  \r\n1\r\n}\r\n0\r\n\r\n";
  for (int round = 0; round < 500; ++round) {
    auto text = sample;
    if (round % 5 == 0)
      for (auto& c : text)
        c = static_cast<char>(rng());
    for (auto i = rng() % 8; i > 0; --i)
      text[rng() % text.size()] = static_cast<char>(rng());
    if (round % 3 == 0)
      text.resize(rng() % text.size());
    auto bad = connect();
    bad.send(text);
    if (round % 2 == 0) {
      bad.shut();
      bad.rest();
    }
    if (round % 50 == 0)
      CHECK(is(good.ask(request("GET", "/health?live")), 200));
  }
  CHECK(is(good.ask(request("PUT", "/kv/b", "x")), 204));
}
