#include "kvnode/server/support/http_fixture.hpp"

#include "kvnode/support/route_text.hpp"

#include <caf/raft/compat/message_types.hpp>
#include <caf/raft/support/tcp_socket.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <charconv>
#include <cstdlib>
#include <string>
#include <thread>
#include <utility>

namespace kvnode::testing {

using namespace std::chrono_literals;

namespace {

constexpr auto patience = 10s;

bool wait_for(int fd, short events, std::chrono::milliseconds time) {
  pollfd entry{fd, events, 0};
  return poll(&entry, 1, static_cast<int>(time.count())) > 0;
}

size_t content_length(std::string_view header) {
  constexpr std::string_view name = "Content-Length: ";
  size_t result = 0;
  if (auto at = header.find(name); at != header.npos)
    std::from_chars(header.data() + at + name.size(),
                    header.data() + header.size(), result);
  return result;
}

/// Blocks its thread, which no other actor may do.
class gatekeeper {
public:
  using handle = raft::handle<caf::result<void>(uint64_t)>;
  static constexpr const char* name = "gatekeeper";

  gatekeeper(caf::scheduled_actor*, std::promise<void>* reached,
             std::shared_future<void> gate)
    : reached_(reached),
      gate_(std::move(gate)) {
    // nop
  }

  handle::behavior_type make_behavior() {
    return {
      [this](uint64_t) {
        reached_->set_value();
        gate_.wait();
      },
    };
  }

private:
  std::promise<void>* reached_;
  std::shared_future<void> gate_;
};

} // namespace

// -- client -------------------------------------------------------------------

client::client(uint16_t port) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  REQUIRE(::connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof(to)) == 0);
}

client::client(client&& other) noexcept
  : fd_(std::exchange(other.fd_, -1)),
    text_(std::move(other.text_)) {
  // nop
}

client::~client() {
  if (fd_ >= 0)
    close(fd_);
}

size_t client::send(std::string_view text) {
  size_t sent = 0;
  while (sent < text.size() && wait_for(fd_, POLLOUT, 1s)) {
    auto n = ::send(fd_, text.data() + sent, text.size() - sent,
                    MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n < 0)
      break;
    sent += static_cast<size_t>(n);
  }
  return sent;
}

void client::shut() {
  ::shutdown(fd_, SHUT_WR);
}

bool client::receive() {
  char buf[65536];
  if (!wait_for(fd_, POLLIN, patience))
    return false;
  auto n = recv(fd_, buf, sizeof(buf), 0);
  if (n > 0)
    text_.append(buf, static_cast<size_t>(n));
  return n > 0;
}

std::string client::answer(bool head) {
  size_t end;
  while ((end = text_.find("\r\n\r\n")) == std::string::npos)
    if (!receive())
      return std::exchange(text_, {});
  end += 4;
  if (!head)
    end += content_length(std::string_view{text_}.substr(0, end));
  while (text_.size() < end)
    if (!receive())
      break;
  auto result = text_.substr(0, end);
  text_.erase(0, end);
  return result;
}

std::string client::rest() {
  while (receive()) {
  }
  return std::exchange(text_, {});
}

std::string client::ask(std::string_view text) {
  send(text);
  return answer();
}

bool client::readable(std::chrono::milliseconds within) {
  return !text_.empty() || wait_for(fd_, POLLIN, within);
}

std::string request(std::string_view method, std::string_view target,
                    std::string_view body, std::string_view header) {
  return fmt::format("{} {} HTTP/1.1\r\nHost: x\r\n{}Content-Length: {}\r\n\r\n"
                     "{}",
                     method, target, header, body.size(), body);
}

// -- the server ---------------------------------------------------------------

http_fixture::http_fixture() : http_fixture(http_settings{}) {
  // nop
}

http_fixture::http_fixture(http_settings cfg) {
  if (auto* threads = std::getenv("KVNODE_TEST_HTTP_THREADS")) {
    cfg.threads = std::stoul(threads);
    cfg.max_on_io_thread = 0;
    has_one_thread_ = false;
  }
  auto facts = usual_facts();
  facts->tokens = cfg.routes.tokens;
  add_routes(cfg.routes, facts, {}, false);
  raft::configure_system(cfg_);
  sys_ = std::make_unique<caf::actor_system>(cfg_);
  auto at = raft::tcp_listener::bind({"127.0.0.1:0"});
  REQUIRE(at);
  REQUIRE(at->listen(SOMAXCONN));
  port_ = static_cast<uint16_t>(std::stoul(at->port()));
  auto group = raft::spawn_at<fake_group_state>(
    *sys_, raft::placement::io_thread, control_);
  server_ = std::make_unique<http_server>(*sys_, group, cfg, at->release());
}

http_fixture::~http_fixture() {
  stop();
  stop();
  CHECK(has_ended());
}

client http_fixture::connect() {
  return client{port_};
}

std::vector<held_request> http_fixture::await_held(size_t count) {
  auto until = std::chrono::steady_clock::now() + patience;
  while (control_->held().size() < count
         && std::chrono::steady_clock::now() < until)
    std::this_thread::yield();
  auto result = control_->held();
  REQUIRE(result.size() == count);
  return result;
}

void http_fixture::await_connections(size_t count) {
  auto until = std::chrono::steady_clock::now() + patience;
  while (server_->counters().connections != count
         && std::chrono::steady_clock::now() < until)
    std::this_thread::yield();
  REQUIRE(server_->counters().connections == count);
}

void http_fixture::answer(const held_request& request,
                          const kvnode::answer& with) {
  raft::outcome_batch reply;
  reply.outcomes.push_back(raft::outcome{
    .id = request.id, .code = raft::errc::none, .answer = encode(with)});
  raft::post_from_outside(request.reply_to, std::move(reply));
}

void http_fixture::pause() {
  gate_ = {};
  std::promise<void> reached;
  auto gate = raft::spawn_at<gatekeeper>(*sys_, raft::placement::io_thread,
                                         &reached, gate_.get_future().share());
  raft::post_from_outside(gate, uint64_t{});
  reached.get_future().wait();
}

void http_fixture::resume() {
  gate_.set_value();
}

bool http_fixture::all_taken() {
  return server_->await_taken(patience);
}

void http_fixture::stop() {
  server_->finish();
}

bool http_fixture::has_ended() {
  return server_->await_end(patience);
}

} // namespace kvnode::testing
