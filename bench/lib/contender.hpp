#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace bench {

/// Returns the next request as the bytes to send.
using request_maker = std::function<std::string()>;

/// A key-value server with three members on loopback and their data on one
/// disk.
class contender {
public:
  virtual ~contender();

  virtual std::string name() const = 0;

  /// Waits until the server accepts writes.
  /// @returns The port for clients of the leader.
  virtual uint16_t await_leader() = 0;

  /// Waits until the server has finished all requests that it has answered.
  virtual void settle();

  /// The CPU time that all members have used, in seconds.
  virtual double cpu() const = 0;

  virtual request_maker puts(size_t value_bytes, size_t keys) const = 0;

  virtual request_maker gets(size_t keys) const = 0;
};

/// The servers that can be compared with kvnode.
std::vector<std::string> peer_names();

/// Starts kvnode and the installed peers, kvnode first.
/// @param older   Another version of kvnode to start; empty: none.
/// @param peers   Some of `peer_names`.
/// @param missing Called with the name of each peer that is not installed.
std::vector<std::unique_ptr<contender>>
contenders(const std::string& base_dir, const std::string& older,
           const std::vector<std::string>& peers,
           const std::function<void(const std::string&)>& missing);

} // namespace bench
