#pragma once

#include "caf/raft/core/requests/open_requests.hpp"
#include "caf/raft/data/remote_protocol.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::core {

/// Matches an answer to the attempt that it belongs to. A request that is sent
/// again gets a new one.
using attempt_id = number<struct attempt_tag>;

/// The open requests of a process that is no member of the group. Decides which
/// member gets each one, and what is sent again. Each request ends once, and then is
/// in `take_ended`.
///
/// A request waits until a member is known that leads, or that has a leader:
/// until then it was certainly not done.
///
/// - A *command* is sent again only if the member has answered that it was not
///   done, and never will be. If the connection to the member breaks, or if its
///   time is up, its outcome is unknown. The same holds for an operation: its
///   sender repeats it (`attempts`).
/// - A *query* changes nothing, so it is sent again whenever its answer may be
///   lost.
/// - A member that applies nothing gets a request only if no other one has turned up
///   after a while. Its refusal then says why.
class remote_requests {
public:
  /// Requests are not sent to a member that was not heard for this long, and
  /// its queries go to others.
  static constexpr timespan max_silence = std::chrono::seconds(2);

  /// The most requests, and bytes of payloads, that may be open.
  static constexpr size_t max_open = 16384;
  static constexpr size_t max_open_bytes = 64 << 20;

  /// Requests to send to the member at this address, in this order. The `id` of each is
  /// the value of an `attempt_id`; the answer repeats it.
  struct orders {
    std::string to;
    std::vector<remote_request> all;
  };

  // -- members, by their addresses --------------------------------------------

  /// A member has answered a `probe`.
  void seen(const std::string& member, const remote_answer& view,
            time_point now);

  /// Whether a member that was heard recently has a leader.
  bool has_leader(time_point now) const {
    return best_member(now) != nullptr;
  }

  /// The connection to a member is lost.
  void lost(const std::string& member);

  // -- requests ---------------------------------------------------------------

  /// The request ends at once as `overloaded` if too many are open.
  /// @param client Identifies the client in the result.
  void add(size_t client, remote_request content, time_point deadline);

  bool empty() const {
    return open_.empty();
  }

  /// Takes the requests that can be sent now.
  orders take(time_point now);

  /// A member has answered. An answer to any attempt ends a request, since that
  /// to an earlier one may have been long on its way; a refusal only counts if
  /// the request was not sent again since.
  void answered(remote_answer answer, time_point now);

  /// Ends requests whose time is up, and takes queries back from silent
  /// members.
  void expire(time_point now);

  /// Ends all requests that no member has, for this reason.
  void refuse_all(errc code, const std::string& text);

  /// Removes requests that have had no effect and never will, without ending them.
  /// @param is_wanted Gets the client and the kind of each.
  /// @returns Their clients and contents, in order.
  std::vector<std::pair<size_t, remote_request>>
  take_back(const std::function<bool(size_t, remote_kind)>& is_wanted);

  /// When to call `expire` and `take` at the latest; `time_point::max()` if there is
  /// no need. Members must be probed more often than once in `max_silence`.
  time_point next_deadline() const {
    return next_deadline_;
  }

  /// Those that end as `no_leader` have no text: the caller knows the reason.
  std::vector<ended_request> take_ended() {
    return std::exchange(ended_, {});
  }

private:
  struct member_view {
    /// Its newest answer to a `probe`, and when that came.
    remote_answer told;
    time_point heard;
    bool applies_nothing = false;
  };

  struct request {
    size_t client = 0;
    remote_request content;
    time_point deadline;
    /// The member that has it. Empty: none.
    std::string sent_to{};
    /// The ids that it was sent with, and whose answers may still come.
    std::vector<attempt_id> attempts{};
    /// A member has refused it; do not send it before this time.
    time_point not_before{};
    /// When it was sent last.
    time_point sent_at{};
    /// From when on it takes a member that applies nothing; not set until it meets one.
    std::optional<time_point> takes_any_at{};
    /// The text with which a member has last refused it as `overloaded`.
    std::optional<std::string> overload{};
  };

  const std::string* best_member(time_point now) const;
  bool awaits_other_members(request& x, time_point now);
  bool is_silent(const std::string& member, time_point now) const;
  void wait_again(request_id id);
  void forget_attempts(request& x);
  void give_up(request_id id);
  ended_request& finish(request_id id, errc code, std::string text);

  std::map<std::string, member_view> members_;
  /// In the order of their arrival.
  std::map<request_id, request> open_;
  std::set<request_id> waiting_;
  /// The requests that were sent, by the ids of their attempts.
  std::map<attempt_id, request_id> attempts_;
  /// Only `expire` moves it forward.
  time_point next_deadline_ = time_point::max();
  std::vector<ended_request> ended_;
  size_t bytes_ = 0;
  request_id last_;
  attempt_id last_attempt_;
};

} // namespace caf::raft::core
