#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace kvnode {

/// Slows down the guessing of passwords: one failure of each client is forgiven in a second.
/// Times are in seconds. For any thread.
class login_limit {
public:
  static constexpr uint64_t max_failures = 5;

  bool may_try(const std::string& client, uint64_t now) const;

  void count_failure(const std::string& client, uint64_t now);

private:
  struct failures {
    uint64_t count = 0;
    uint64_t time = 0;

    uint64_t left_at(uint64_t now) const;
  };

  mutable std::mutex mutex_;
  /// Stays small, since each failure costs a slow hash.
  std::map<std::string, failures> clients_;
};

} // namespace kvnode
