#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/wire/codec.hpp"

// The handshake of the tests: member 1 connects to member 2.

namespace net {

using namespace caf::raft;

inline hello hello_of_1() {
  return {wire::protocol_version,
          cluster_id{7},
          server_id{1},
          incarnation_t{11},
          "a:1",
          server_id{2},
          index_t{3}};
}

inline welcome welcome_of_2() {
  return {wire::protocol_version, cluster_id{7}, server_id{2},
          incarnation_t{22}};
}

} // namespace net
