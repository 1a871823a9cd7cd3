#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace kvnode {

/// Decides when a password is hashed, and whether at all. Hosts take turns. Each new password
/// of a client counts as a failure until it proves right, and one failure is forgiven in a
/// second. Times are in seconds. For any thread.
class login_queue {
public:
  static constexpr uint64_t max_failures = 5;
  static constexpr size_t max_waiting = 10'000;
  /// A wrong password that comes again within this time is not hashed or counted again.
  static constexpr uint64_t memory_seconds = 60;

  enum class stage : uint8_t {
    waiting,
    /// The caller has to compute the hash and call `finish`. Only one caller is told so.
    chosen,
    right,
    wrong,
  };

  struct progress {
    stage now = stage::waiting;
    /// While it is waiting: when to ask again.
    std::chrono::milliseconds pause{};
  };

  /// Shared by all logins of a client with the same password. It leaves the queue, or frees
  /// its place, when nobody has it any more.
  struct attempt;
  using ticket = std::shared_ptr<attempt>;

  /// @param places How many attempts may be hashed at once.
  explicit login_queue(size_t places) : places_(places) {
    // nop
  }

  /// @param guess Equal for attempts with the same outcome. It is kept, so it is no password.
  /// @returns Null if the client has had too many failures, or the queue is full.
  ticket join(const std::string& host, const std::string& user,
              const std::string& guess, uint64_t now);

  progress poll(const ticket& x);

  /// @param fits None if the hash was not computed: the attempt waits again.
  void finish(const ticket& x, std::optional<bool> fits, uint64_t now);

private:
  /// The round, and the number of the attempt.
  using position = std::pair<uint64_t, uint64_t>;

  struct client {
    uint64_t failures = 0;
    uint64_t counted_at = 0;
    /// Those without a verdict, by their guesses.
    std::map<std::string, std::weak_ptr<attempt>> open{};
    /// The guesses that were wrong, and when each came last.
    std::map<std::string, uint64_t> wrong{};

    uint64_t failures_at(uint64_t now) const;
  };

  void forget(uint64_t now);

  const size_t places_;
  std::mutex mutex_;
  /// By host and user, so that nobody elsewhere can lock a user out.
  std::map<std::pair<std::string, std::string>, client> clients_;
  std::map<position, std::weak_ptr<attempt>> waiting_;
  std::map<position, std::weak_ptr<attempt>> running_;
  /// A host has one attempt in each round.
  std::map<std::string, uint64_t> next_rounds_;
  uint64_t round_ = 0;
  uint64_t attempts_ = 0;
  uint64_t forgot_at_ = 0;
};

} // namespace kvnode
