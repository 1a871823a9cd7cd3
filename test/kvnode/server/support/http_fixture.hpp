#pragma once

#include "kvnode/server/support/fake_group.hpp"

#include <caf/raft/http/http_server.hpp>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode::testing {

/// A client's TCP connection. No call waits for more than ten seconds.
class client {
public:
  explicit client(uint16_t port);
  client(client&& other) noexcept;
  ~client();

  /// Sends the text, or as much of it as the server accepts.
  /// @returns How many bytes were sent.
  size_t send(std::string_view text);

  /// Closes the sending side.
  void shut();

  /// Reads one answer, without its body if `head` is set.
  /// @returns Its text; only a part of it if the connection ends early.
  std::string answer(bool head = false);

  /// Reads until the server closes the connection.
  std::string rest();

  /// Sends a request and reads the answer.
  std::string ask(std::string_view text);

  /// Whether there is data to read, or the end of the connection, in time.
  bool readable(std::chrono::milliseconds within = {});

private:
  /// @returns Whether there was more data.
  bool receive();

  int fd_;
  std::string text_;
};

/// Makes a request with a body.
std::string request(std::string_view method, std::string_view target,
                    std::string_view body = {}, std::string_view header = {});

/// Checks the status of an answer.
inline bool is(const std::string& answer, int status) {
  return answer.starts_with("HTTP/1.1 " + std::to_string(status) + " ");
}

inline std::string body(const std::string& answer) {
  auto at = answer.find("\r\n\r\n");
  return at == std::string::npos ? "" : answer.substr(at + 4);
}

/// An HTTP server with a fake group. It runs on the group's thread, or on as
/// many others as the variable KVNODE_TEST_HTTP_THREADS says.
class http_fixture {
public:
  http_fixture();
  explicit http_fixture(http_settings cfg);
  ~http_fixture();

  client connect();

  group_control& group() {
    return *control_;
  }

  /// Waits until the group has kept this many requests.
  std::vector<held_request> await_held(size_t count);

  /// Waits until this many connections are open.
  void await_connections(size_t count);

  /// Answers a request that the group has kept.
  static void answer(const held_request& request, const kvnode::answer& with);

  /// Blocks the group's thread until `resume`. If the server has no other,
  /// data that clients send stays in the kernel.
  void pause();
  void resume();

  /// Whether the server has no thread but that of the group.
  bool has_one_thread() const {
    return has_one_thread_;
  }

  /// Tells the server to stop; when called again, at once.
  void stop();

  /// Whether a stopping server has sent all accepted requests to the group.
  bool all_taken();

  /// Whether the server ends within ten seconds.
  bool has_ended();

private:
  caf::actor_system_config cfg_;
  std::shared_ptr<group_control> control_ = std::make_shared<group_control>();
  bool has_one_thread_ = true;
  std::promise<void> gate_;
  std::unique_ptr<caf::actor_system> sys_;
  std::unique_ptr<http_server> server_;
  uint16_t port_ = 0;
};

} // namespace kvnode::testing
