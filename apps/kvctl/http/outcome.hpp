#pragma once

#include "kvctl/http/request.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace kvctl {

/// The outcome of a request. The values are those of the exit status.
enum class outcome : uint8_t {
  done = 0,
  /// There is no such key or member, or the condition does not hold. Nothing was
  /// done.
  refused = 1,
  /// Repeating it does not help. Nothing was done.
  invalid = 2,
  /// Nothing was done and nothing will be: repeating it is safe.
  not_done = 3,
  /// It may have been done, may be done later, or never.
  unknown = 4,
};

/// The result of sending a request once.
struct reply {
  enum class kind_t : uint8_t {
    answered,
    /// The member cannot have received all of the request.
    not_sent,
    /// The request was sent, but no answer came.
    lost,
  };

  kind_t kind = kind_t::not_sent;
  /// Why there is no answer.
  std::string problem = {};
  /// What helps, if the cause is known.
  std::string advice = {};
  unsigned status = 0;
  /// The number in the ETag of the answer.
  std::optional<uint64_t> version = {};
  std::string body = {};
};

/// Decides what became of a request from its reply alone.
outcome judge(effect_t effect, const reply& x);

/// Whether this is an answer other than a failure of the server.
bool is_served(const reply& x);

/// Whether the server says that a state machine has failed.
bool is_machine_failure(const reply& x);

/// Describes a reply that is not a success, for people.
std::string reason_of(const reply& x);

} // namespace kvctl
