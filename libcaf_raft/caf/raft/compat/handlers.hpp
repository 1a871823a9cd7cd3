#pragma once

// Takes values out of messages, by tables in place of CAF's templates. These take
// long to compile, and CAF 0.17 keeps 40 bytes in each actor for each handler.

#include "caf/raft/compat/local_message.hpp"

#include <caf/actor.hpp>
#include <caf/behavior.hpp>
#include <caf/expected.hpp>
#include <caf/fwd.hpp>

#include <cstddef>
#include <functional>
#include <span>

namespace caf::raft::detail {

/// Handles the messages that consist of one value of some type.
struct handler {
  value_tag tag;
  /// Otherwise, a message that has other receivers is copied first.
  bool only_reads;
  void (*call)(void* state, void* value);
};

/// Returns a behavior that passes messages to `state`. It answers a request with
/// an empty message, unless the handler has made a promise.
/// @param table Must live as long as the behavior.
behavior behavior_with(void* state, std::span<const handler> table);

/// The message that an actor is handling.
class any_message {
public:
#if CAF_MAJOR_VERSION >= 1
  using content = caf::message;
#else
  using content = type_erased_tuple;
#endif

  explicit any_message(const content& values) : values_(values) {
    // nop
  }

  size_t size() const {
    return values_.size();
  }

  /// Returns a value; null if it has another type.
  /// @pre `place < size()`
  const void* get_if(size_t place, value_tag tag) const;

  template <class T>
  const T* get_if(size_t place) const {
    return static_cast<const T*>(get_if(place, tag_of<T>));
  }

private:
  const content& values_;
};

/// Returns a behavior that offers each message to `first`, and then to `rest`.
/// @param first Returns whether it has taken the message. It must then have made
///              a promise.
behavior behavior_before(std::function<bool(const any_message&)> first,
                         behavior rest);

/// Sends a request from a thread that is no actor, and waits for the answer
/// without a time limit.
expected<caf::message> await_answer(const actor& to, caf::message request);

} // namespace caf::raft::detail
