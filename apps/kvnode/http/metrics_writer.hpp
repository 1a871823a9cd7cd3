#pragma once

#include "kvnode/http/http_actors.hpp"

#include <caf/raft/actor.hpp>

namespace kvnode {

/// Writes the answer to one `GET /metrics` and ends. It runs on CAF's
/// scheduler, since the hundreds of lines would take too long on the I/O
/// thread.
class metrics_writer {
public:
  using handle = metrics_writer_actor;
  static constexpr const char* name = "kvnode.metrics_writer";

  explicit metrics_writer(caf::scheduled_actor* self) : self_(self) {
    // nop
  }

  void on(const write_metrics& msg) {
    raft::post(self_, msg.reply_to,
               metrics_written{msg.id, metrics_text(msg.member, msg.http)});
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
};

} // namespace kvnode
