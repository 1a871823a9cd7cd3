#pragma once

#include "fake_channel.hpp"
#include "kvnode/watch/watch_hub.hpp"

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace kvnode::testing {

/// A store, a hub, and calls that wait for changes.
struct waiting_fixture {
  struct client {
    client(direct_store& store, fake_thread& thread) : channel(store, &thread) {
      // nop
    }

    fake_channel channel;
    std::unique_ptr<call> served;
  };

  client& connect() {
    return clients.emplace_back(store, thread);
  }

  /// Answers all requests and sends all events, also those that these cause.
  void settle() {
    for (int i = 0; i < 4; ++i) {
      for (auto& x : clients)
        x.channel.settle();
      for (auto next = now; next != raft::time_point::max();
           next = hub.turn(now))
        now = next;
    }
  }

  /// Runs a request without `settle`.
  /// @returns The revision after it.
  uint64_t run(const store_request& x) {
    auto answer = store.run(kind_of(x), encode_request(x));
    return decode_result(answer)->revision.value;
  }

  uint64_t put(std::string_view key, std::string_view value = "v") {
    return run(transaction{.success = {put_key{.key = key, .value = value}}});
  }

  uint64_t remove(std::string_view key) {
    return run(transaction{.success = {delete_keys{.keys = {key}}}});
  }

  direct_store store;
  raft::time_point now{std::chrono::hours(1)};
  fake_thread thread{{.changes = store.content,
                      .watches = {.per_connection = 8, .per_member = 50}}};
  watch_hub& hub = thread.watches();
  std::deque<client> clients;
};

} // namespace kvnode::testing
