#pragma once

#include "caf/raft/http/http_message.hpp"
#include "caf/raft/types.hpp"

#include <deque>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// The unanswered requests of one connection. Answers may be found in any order
/// and are sent in the order of the requests.
class response_queue {
public:
  /// Appends a request.
  /// @param kept_bytes As in `plan`. They count until it is answered.
  request_id open(const answer_form& form, size_t kept_bytes = 0);

  /// Answers a request; does nothing if it is already answered.
  /// @param out Receives all answers that can be sent.
  void settle(request_id id, const http_answer& answer, std::string& out);

  // An answer may also be given in parts. These functions need an open request.

  const answer_form& form_of(request_id id) const {
    return slots_[id - first_].form;
  }

  /// Appends to an answer; `out` as in `settle`.
  void add(request_id id, std::string_view part, std::string& out);

  /// Appends the last part.
  void end(request_id id, std::string_view part, std::string& out);

  /// The size of the parts that wait for earlier answers.
  size_t held_bytes(request_id id) const {
    return slots_[id - first_].text.size();
  }

  bool is_first(request_id id) const {
    return id == first_;
  }

  /// Marks the last request as the last one of the connection, unless it is
  /// already answered: its answer will say `Connection: close`.
  /// @returns Whether it was marked.
  bool end_with_last();

  size_t size() const {
    return slots_.size();
  }

  /// The size of the answers that wait for earlier ones.
  size_t held_bytes() const {
    return held_bytes_;
  }

  /// The size of the values that unanswered requests keep.
  size_t kept_bytes() const {
    return kept_bytes_;
  }

  bool empty() const {
    return slots_.empty();
  }

private:
  struct slot {
    answer_form form;
    size_t kept_bytes = 0;
    bool settled = false;
    /// The answer, if it waits for earlier ones.
    std::string text{};
  };

  bool is_open(request_id id) const;
  void close(slot& x, std::string& out);

  std::deque<slot> slots_;
  size_t held_bytes_ = 0;
  size_t kept_bytes_ = 0;
  /// The id of the first slot; if there is none, of the next request.
  request_id first_{1};
};

} // namespace caf::raft::admin
