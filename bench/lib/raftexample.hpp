#pragma once

#include "peer_processes.hpp"

#include <string>

namespace bench {

/// Three unmodified members of etcd's contrib/raftexample: an example for
/// etcd's Raft library, not a server for production. It guarantees less than
/// the others, and listens on all interfaces.
class raftexample_cluster : public peer_processes {
public:
  /// @returns The path of the program; empty if it was not built.
  static std::string program();

  explicit raftexample_cluster(const std::string& base_dir);

  std::string name() const override {
    return "raftexample";
  }

  /// Returns the port of the first member: raftexample does not report its
  /// leader, and all members accept writes.
  uint16_t await_leader() override;

  /// Waits until all members have applied the writes of the first one.
  void settle() override;

  promises promised() const override {
    return {.committed_puts = false, .linearizable_gets = false};
  }

  request_maker puts(size_t value_bytes, size_t keys) const override;

  request_maker gets(size_t keys) const override;

private:
  harness::command command_of(size_t id) const;

  bool has(size_t id, const std::string& value) const;

  size_t settled_ = 0;
};

} // namespace bench
