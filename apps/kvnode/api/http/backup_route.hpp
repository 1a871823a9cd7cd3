#pragma once

#include "kvnode/api/http/key_routes.hpp"
#include "kvnode/backup/backup_service.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace kvnode {

/// Sends a backup as fast as its client reads it, in the form of one protocol. It
/// uses the channel's alarm to look for new bytes.
class backup_call : public call {
public:
  /// @param token None if the client needs none.
  backup_call(call_channel& channel, const server_facts& facts,
              std::optional<token_entry> token)
    : channel_(channel),
      facts_(facts),
      token_(std::move(token)) {
    // nop
  }

  ~backup_call() override;

  void on_room() final;
  void on_alarm() final;
  void on_stop() final;

protected:
  void begin(const raft::read_as::mode& mode);

  virtual void send(std::string_view bytes) = 0;

  /// All bytes are sent, and the call is about to end.
  virtual void on_complete() {
    // nop
  }

  /// Ends the call so that the client notices.
  virtual void fail(const raft::failure& reason) = 0;

  call_channel& channel_;

private:
  const server_facts& facts_;
  std::optional<token_entry> token_;
  std::shared_ptr<backup_stream> stream_;
};

/// Handles GET /backup. Without the parameter `file`, a key of that name comes first:
/// earlier releases read it at this path.
plan key_or_backup(const kv_request& x);

} // namespace kvnode
