#pragma once

#include "kvnode/support/fake_host.hpp"
#include "kvnode/support/grpc_client.hpp"

#include <caf/raft/http/http2_session.hpp>

namespace kvnode::testing {

/// A session of HTTP/2 and its client, without sockets.
class http2_fixture : public fake_host {
public:
  http2_fixture() {
    carry();
  }

  /// Runs turns until neither side has anything to send.
  void carry() {
    for (auto is_busy = true; is_busy;) {
      auto request = client.take_output();
      session.receive(request);
      is_busy = !request.empty();
      while (session.go_on()) {
        client.feed(session.unsent());
        session.sent(session.unsent().size());
        is_busy = true;
      }
      next = session.end_turn();
      is_busy = is_busy || next <= time;
    }
  }

  /// Lets time pass, with all turns that the session asks for.
  void wait(raft::timespan x) {
    auto end = time + x;
    while (next <= end) {
      time = next;
      session.expire();
      carry();
    }
    time = end;
  }

  call_channel& channel(size_t number = 0) {
    REQUIRE(calls.at(number).channel != nullptr);
    return *calls[number].channel;
  }

  raft::time_point next;
  grpc_client client;
  http2_session session{cfg, all, all.of(0), *this};
};

} // namespace kvnode::testing
