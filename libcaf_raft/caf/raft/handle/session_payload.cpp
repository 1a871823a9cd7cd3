#include "caf/raft/data/operation.hpp"
#include "caf/raft/once.hpp"

namespace caf::raft::as_client {

bytes session_payload::open(timespan time_to_live) {
  return encode_operation({op::open_session{time_to_live}});
}

bytes session_payload::renew(session_id session) {
  return encode_operation({op::renew_session{session}});
}

bytes session_payload::close(session_id session) {
  return encode_operation({op::close_session{session}});
}

bytes session_payload::command(operation_id id, bytes_view encoded,
                               uint64_t done_below) {
  return encode_operation(
    {op::once{id.session, id.number, done_below}, encoded});
}

bytes session_payload::settle(operation_id id) {
  return encode_operation({op::settle{id.session, id.number}});
}

} // namespace caf::raft::as_client
