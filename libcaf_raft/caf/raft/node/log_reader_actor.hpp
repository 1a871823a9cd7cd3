#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/storage/log_store.hpp"

#include <memory>

namespace caf::raft {

/// Reads old entries on a thread of its own: for slow followers, for the
/// applier at startup and for operators who inspect the log. An unreadable log
/// ends the process: a leader could not bring any follower up to date from it,
/// and would keep a healthy member from leading.
class log_reader_state {
public:
  using handle = log_reader_actor;
  static constexpr const char* name = "raft.log_reader";

  log_reader_state(scheduled_actor* self,
                   std::shared_ptr<storage::log_reader> reader,
                   fatal_handler fatal)
    : self_(self),
      reader_(std::move(reader)),
      fatal_(std::move(fatal)) {
    // nop
  }

  void on(const read_log& msg) {
    auto content = reader_->read(msg.group, msg.first, msg.last, msg.max_bytes);
    if (!content && content.error().code == errc::storage_failed)
      fatal_(content.error());
    post(self_, msg.reply_to, log_read{msg.id, msg.first, std::move(content)});
  }

  void on(stop) {
    self_->quit();
  }

private:
  scheduled_actor* self_;
  std::shared_ptr<storage::log_reader> reader_;
  fatal_handler fatal_;
};

} // namespace caf::raft
