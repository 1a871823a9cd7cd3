#include "caf/raft/settings.hpp"

#include <doctest/doctest.h>

#include <functional>

using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("the default settings are valid") {
  CHECK(validate(settings{}));
}

TEST_CASE("invalid settings are refused") {
  struct row {
    const char* name;
    std::function<void(settings&)> change;
  };
  for (auto& x : {
         row{"heartbeat interval of zero",
             [](auto& s) { s.heartbeat_interval = 0s; }},
         row{"negative heartbeat interval",
             [](auto& s) { s.heartbeat_interval = -1ms; }},
         row{"heartbeat interval equal to the election timeout",
             [](auto& s) { s.heartbeat_interval = s.election_timeout; }},
         row{"fewer than two heartbeats per election timeout",
             [](auto& s) {
               s.election_timeout = 2 * s.heartbeat_interval - 1ns;
             }},
         row{"election timeout of zero",
             [](auto& s) { s.election_timeout = 0s; }},
         row{"request timeout of zero",
             [](auto& s) { s.request_timeout = 0s; }},
         row{"priority above 255", [](auto& s) { s.priority = 256; }},
         row{"negative transfer hold", [](auto& s) { s.transfer_hold = -1ns; }},
         row{"appends without bytes", [](auto& s) { s.max_append_bytes = 0; }},
         row{"appends without entries",
             [](auto& s) { s.max_append_entries = 0; }},
         row{"no messages in flight",
             [](auto& s) { s.max_inflight_messages = 0; }},
         row{"no bytes in flight", [](auto& s) { s.max_inflight_bytes = 0; }},
         row{"commands without bytes",
             [](auto& s) { s.max_command_bytes = 0; }},
         row{"commands above 256 MiB",
             [](auto& s) { s.max_command_bytes = (256 << 20) + 1; }},
         row{"no open requests", [](auto& s) { s.max_open_requests = 0; }},
       }) {
    CAPTURE(x.name);
    settings xs;
    x.change(xs);
    auto result = validate(xs);
    REQUIRE_FALSE(result);
    CHECK(result.error().code == errc::invalid_argument);
    CHECK_FALSE(result.error().text.empty());
  }
}

TEST_CASE("settings at their limits are accepted") {
  settings xs;
  xs.election_timeout = 2 * xs.heartbeat_interval;
  xs.max_append_bytes = 1;
  xs.max_append_entries = 1;
  xs.max_inflight_messages = 1;
  xs.max_inflight_bytes = 1;
  xs.max_command_bytes = 256 << 20;
  xs.max_open_requests = 1;
  CHECK(validate(xs));
}
