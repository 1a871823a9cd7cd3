#pragma once

#include "process/support/faulty_disk.hpp"
#include "process/support/http_client.hpp"
#include "process/support/network.hpp"
#include "process/support/process.hpp"

#include <nlohmann/json.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace harness {

using json = nlohmann::json;

/// A new temporary directory. Removed with the object, unless a test fails with
/// an exception or CAF_RAFT_KEEP is set.
class temporary_directory {
public:
  /// @param where The parent; empty: the system's directory for temporary
  ///              files.
  explicit temporary_directory(const std::string& where = {});
  temporary_directory(const temporary_directory&) = delete;
  temporary_directory& operator=(const temporary_directory&) = delete;
  ~temporary_directory();

  const std::string& path() const {
    return path_;
  }

private:
  std::string path_;
  int exceptions_;
};

struct cluster_options {
  size_t members = 3;
  /// How many of them, counted from the last, are not initial members: they
  /// start with `--join`.
  size_t joining = 0;
  /// Whether the members are connected through a `network`.
  bool proxied = false;
  /// Whether the members have `faulty_disk`s.
  bool faulty_disks = false;
  /// Whether all connections use TLS, and clients need tokens.
  bool secured = false;
  /// Whether the first start waits for members that already know it, as it does
  /// for users. Most tests do not need that.
  bool listens_first = false;
  /// Additional arguments for all members.
  std::vector<std::string> args = {};
  /// The parent of their directories; empty: the system's temporary directory.
  std::string where = {};
};

/// Options with short timeouts, for tests in which members often lose their
/// leader. Long enough for a busy machine.
std::vector<std::string> quick_timing();

/// A cluster of kvnode processes on loopback, each with its own directory.
/// Members are counted from 1. Use it from one thread, which must outlive it
/// (process.hpp).
class cluster {
public:
  explicit cluster(cluster_options options = {});
  ~cluster();

  size_t size() const {
    return members_.size();
  }

  /// Makes a member run another program than this build's kvnode, beginning
  /// with its next start. An empty path restores the default.
  void use_program(size_t id, const std::string& path);

  /// Starts a stopped member and returns immediately.
  void start(size_t id);
  void start_all();

  /// Sends SIGKILL and waits for the end.
  void kill(size_t id);
  void kill_all();

  /// Sends SIGTERM and waits for the end.
  /// @throws failure if it takes longer than `bound`.
  exit_status stop(size_t id, steady::duration bound = seconds(15));

  /// Sends SIGSTOP or SIGCONT.
  void pause(size_t id);
  void resume(size_t id);

  /// Sends SIGKILL and discards unsynced writes. Needs `faulty_disks`.
  /// @returns The number of unsynced writes.
  size_t lose_power(size_t id, uint64_t seed);

  /// Removes the directory of a stopped member.
  void wipe(size_t id);

  /// Replaces the arguments that a member gets besides those of the others, from
  /// its next start on.
  void give_arguments(size_t id, std::vector<std::string> args);

  /// Makes new certificates for all members and the clients, in the directory
  /// `certificates`. The authority stays.
  void renew_certificates();

  /// Where the certificates and `tokens` are.
  std::string certificates() const;

  harness::process& process(size_t id);
  faulty_disk& disk(size_t id);
  harness::network& network();

  uint16_t http_port(size_t id) const;
  uint16_t raft_port(size_t id) const;

  /// The port at which peers connect: `raft_port`, unless there is a `network`.
  uint16_t announced_port(size_t id) const;
  std::string data_dir(size_t id) const;
  /// The value of `--cluster`: the addresses of the initial members.
  std::string list() const;
  /// The value of `--cluster` for this member. For a joining member it includes
  /// all addresses up to its own.
  std::string list(size_t id) const;
  /// The command line of a member.
  command command_of(size_t id) const;
  /// The whole log of a member, over all its starts. A running member writes
  /// its lines a moment after their events, so use `await_in_log` for those.
  std::string log_of(size_t id) const;
  /// @throws failure if the text does not appear in the log of a member.
  void await_in_log(size_t id, const std::string& text) const;

  /// The certificate and the token of `client`.
  const client_access& access() const {
    return access_;
  }

  http_client client(size_t id, milliseconds limit = seconds(10)) const;

  /// The same client without its token.
  http_client client_without_token(size_t id) const;

  /// The member's /status; `nullopt` if it does not answer within a second.
  std::optional<json> status(size_t id) const;

  /// The member that reports to be leader in the highest term, if any.
  std::optional<size_t> leader() const;

  /// Waits until there is a leader that all running members follow, and have caught up with.
  size_t await_leader(steady::duration bound = seconds(30)) const;

  /// Waits until all members are up and have the same applied index, keys,
  /// values and versions.
  /// @returns The contents, as `contents` returns them.
  json await_equal(steady::duration bound = seconds(60)) const;

  /// The contents of a member's own copy: a list of keys, values (in base64)
  /// and versions. Null if it does not answer.
  /// @note Works only for keys that need no percent-encoding.
  json contents(size_t id) const;

private:
  struct member;

  bool agreed(size_t leader) const;

  temporary_directory directory_;
  cluster_options options_;
  client_access access_;
  std::unique_ptr<harness::network> network_;
  std::vector<std::unique_ptr<member>> members_;
};

} // namespace harness
