#include "kvnode/process/host_lookup.hpp"

#include <caf/raft/node_address.hpp>
#include <caf/raft/support/tcp_socket.hpp>

#include <fmt/format.h>

#include <future>
#include <memory>
#include <thread>
#include <utility>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

using caf::raft::errc;
using caf::raft::failure;

/// How often a pending lookup is checked, and how soon a failed one is
/// repeated.
constexpr auto check_interval = 100ms;
constexpr auto retry_interval = 1s;
constexpr int checks_before_speaking = 10;

/// Starts a lookup on a detached thread: the system cannot cancel it, and
/// nothing may wait for its end.
std::future<addresses_of_host>
begin_lookup(std::function<addresses_of_host()> find) {
  std::packaged_task<addresses_of_host()> task{std::move(find)};
  auto result = task.get_future();
  std::thread{std::move(task)}.detach();
  return result;
}

} // namespace

addresses_of_host find_host(const std::string& host, uint16_t port) {
  auto is_bare_v6 = host.find(':') != host.npos && host.front() != '[';
  auto address = caf::raft::parse_address(
    fmt::format("{}:{}", is_bare_v6 ? "[" + host + "]" : host, port));
  if (!address)
    return failure{errc::invalid_argument,
                   fmt::format("--host: '{}' is not valid. Expected an address "
                               "of this machine, or 0.0.0.0 for all",
                               host)};
  auto found = caf::raft::look_up_address(*address);
  if (!found)
    return failure{errc::rejected, found.error().text};
  return found;
}

std::optional<addresses_of_host> await_host(const host_lookup& lookup) {
  auto has_spoken = false;
  auto say_once = [&](const std::string& reason) {
    if (!std::exchange(has_spoken, true))
      lookup.say(reason);
  };
  for (;;) {
    auto found = begin_lookup(lookup.find);
    auto is_ready = [&](auto limit) {
      return found.wait_for(limit) == std::future_status::ready;
    };
    for (int i = 0; !is_ready(i == 0 ? check_interval : 0ms); ++i) {
      if (i == checks_before_speaking)
        say_once("no answer from the name server yet");
      if (lookup.wait(check_interval))
        return std::nullopt;
    }
    auto result = found.get();
    if (result || result.error().code == errc::invalid_argument)
      return result;
    say_once(result.error().text);
    if (lookup.wait(retry_interval))
      return std::nullopt;
  }
}

} // namespace kvnode
