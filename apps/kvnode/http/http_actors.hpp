#pragma once

// The interfaces and messages of the actors that connect the HTTP server with
// the group:
//
//   http_worker ──► the group ──► http_replies ──► http_worker
//        └──► metrics_writer ──────────┘

#include "kvnode/requests/metrics_text.hpp"

#include <caf/raft/client.hpp>

#include <string>

namespace kvnode {

namespace raft = caf::raft;

/// The part of the group's interface that the HTTP server uses.
using group_front
  = raft::receiver_of<raft::submit_batch, raft::get_status, raft::get_log,
                      raft::change_members, raft::transfer_leadership,
                      raft::request_snapshot>;

/// The body of an answer to `GET /metrics`.
struct metrics_written {
  raft::request_id id;
  std::string text;
};

/// No more replies are needed.
struct end_replies {};

/// Passes replies on to a worker.
using http_replies_actor
  = raft::receiver_of<raft::outcome_batch, raft::outcome, raft::status_report,
                      raft::log_page, raft::members_changed, metrics_written,
                      end_replies>;

/// Asks for the body of an answer to `GET /metrics`.
struct write_metrics {
  raft::request_id id;
  raft::status member;
  http_numbers http;
  http_replies_actor reply_to;
};

using metrics_writer_actor = raft::receiver_of<write_metrics>;

} // namespace kvnode

CAF_BEGIN_TYPE_ID_BLOCK(kvnode, caf::raft::first_application_type_id)
CAF_RAFT_ADD_MESSAGE(kvnode, kvnode::metrics_written)
CAF_RAFT_ADD_MESSAGE(kvnode, kvnode::end_replies)
CAF_RAFT_ADD_MESSAGE(kvnode, kvnode::write_metrics)
CAF_END_TYPE_ID_BLOCK(kvnode)
