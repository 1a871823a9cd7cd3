#pragma once

#include "kvnode/requests/http_message.hpp"
#include "kvnode/requests/routes.hpp"

#include <caf/raft/time.hpp>

#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

/// The unanswered requests of one connection. Answers may be found in any order
/// and are sent in the order of the requests.
class response_queue {
public:
  /// Appends a request.
  raft::request_id open(reply_plan plan, const answer_form& form,
                        raft::time_point deadline);

  /// @returns Null if the request is already answered.
  const reply_plan* find(raft::request_id id) const;

  /// Replaces the plan of a request and keeps its deadline.
  void replace(raft::request_id id, const reply_plan& plan);

  /// Answers a request; does nothing if it is already answered.
  /// @param out Receives all answers that can be sent.
  void settle(raft::request_id id, const http_answer& answer, std::string& out);

  // An answer may also be given in parts. These functions need an open request.

  const answer_form& form_of(raft::request_id id) const {
    return slots_[id - first_].form;
  }

  void lift_deadline(raft::request_id id) {
    slots_[id - first_].deadline = raft::time_point::max();
  }

  /// Appends to an answer; `out` as in `settle`.
  void add(raft::request_id id, std::string_view part, std::string& out);

  /// Appends the last part.
  void end(raft::request_id id, std::string_view part, std::string& out);

  /// The size of the parts that wait for earlier answers.
  size_t held_bytes(raft::request_id id) const {
    return slots_[id - first_].text.size();
  }

  bool is_first(raft::request_id id) const {
    return id == first_;
  }

  /// Marks the last request as the last one of the connection, unless it is
  /// already answered: its answer will say `Connection: close`.
  /// @returns Whether it was marked.
  bool end_with_last();

  /// Returns the unanswered requests whose deadline has passed.
  std::vector<raft::request_id> late(raft::time_point now) const;

  /// Returns the earliest deadline; `time_point::max()` if no request waits.
  raft::time_point nearest_deadline() const;

  size_t size() const {
    return slots_.size();
  }

  /// The size of the answers that wait for earlier ones.
  size_t held_bytes() const {
    return held_bytes_;
  }

  /// The size of the values that plans of unanswered requests keep.
  size_t kept_bytes() const {
    return kept_bytes_;
  }

  bool empty() const {
    return slots_.empty();
  }

private:
  struct slot {
    reply_plan plan;
    answer_form form;
    raft::time_point deadline;
    bool settled = false;
    /// The answer, if it waits for earlier ones.
    std::string text{};
  };

  raft::request_id id_of(size_t position) const {
    return first_ + position;
  }

  bool is_open(raft::request_id id) const;
  void pass_on(std::string& out);

  std::deque<slot> slots_;
  size_t held_bytes_ = 0;
  size_t kept_bytes_ = 0;
  /// The id of the first slot; if there is none, of the next request.
  raft::request_id first_{1};
};

} // namespace kvnode
