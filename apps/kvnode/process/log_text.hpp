#pragma once

#include "kvnode/text.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/log.hpp>
#include <caf/raft/types.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace kvnode {

namespace raft = caf::raft;

enum class log_format : uint8_t { text, json };

/// Formats the lines that the process writes. Each has its line end, and
/// whatever it contains, it stays one line.
class log_text {
public:
  using time_point = std::chrono::system_clock::time_point;

  /// @param member Named in every line of JSON.
  log_text(log_format format, raft::server_id member)
    : format_(format),
      member_(member) {
    // nop
  }

  /// Returns a line of the log: `TIME LEVEL TEXT`, or a JSON object.
  /// @param audit If set, the object also has its fields.
  std::string line(const raft::log_line& x, time_point now,
                   const audit_line* audit = nullptr) const;

  /// Returns the same style for JSON.
  log_text as_json() const {
    return {log_format::json, member_};
  }

  /// Returns a line that does not belong to the log, but may be mixed with it:
  /// the text alone, or a JSON object like those of the log.
  std::string notice(raft::log_level level, std::string_view text,
                     time_point now) const;

private:
  log_format format_;
  raft::server_id member_;
};

} // namespace kvnode
