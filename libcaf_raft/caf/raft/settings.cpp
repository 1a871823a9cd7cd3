#include "caf/raft/settings.hpp"

#include "caf/raft/data/announcement.hpp"

namespace caf::raft {

namespace {

failure bad(const char* reason) {
  return {errc::invalid_argument, reason};
}

} // namespace

result_of<done> validate(const settings& xs) {
  if (xs.heartbeat_interval <= timespan::zero())
    return bad("the heartbeat interval must be above zero");
  if (xs.election_timeout / 2 < xs.heartbeat_interval)
    return bad("the election timeout must be at least twice the heartbeat "
               "interval; ten times is usual");
  if (xs.election_jitter && *xs.election_jitter < timespan::zero())
    return bad("the election jitter must not be negative");
  if (xs.lease_duration < timespan::zero()
      || xs.lease_duration > xs.election_timeout)
    return bad("the lease duration must be from zero to the election timeout");
  if (xs.request_timeout <= timespan::zero())
    return bad("the request timeout must be above zero");
  if (xs.max_append_bytes == 0 || xs.max_append_entries == 0
      || xs.max_inflight_messages == 0 || xs.max_inflight_bytes == 0)
    return bad("the limits of append_entries must be above zero");
  if (xs.max_command_bytes == 0 || xs.max_command_bytes > largest_command)
    return bad("the limit of the command size must be from 1 byte to 256 MiB");
  if (xs.snapshot_ratio < 0 && xs.snapshot_ratio != automatic_snapshot_ratio)
    return bad("the snapshot ratio must not be negative");
  if (xs.snapshot_window == 0)
    return bad("the snapshot window must be at least one chunk");
  if (xs.max_open_requests == 0)
    return bad("the limit of open requests must be above zero");
  if (xs.priority > UINT8_MAX)
    return bad("the priority must be from 0 to 255");
  if (xs.transfer_hold < timespan::zero())
    return bad("the transfer hold must not be negative");
  if (!parse_entry_ids(xs.skip_entries))
    return bad("the entries to skip must be written as INDEX@TERM, with commas "
               "between them, for example 17@3,25@4");
  return done{};
}

} // namespace caf::raft
