#pragma once

#include "caf/raft/http/call.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/server_timing.hpp"
#include "caf/raft/requests.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft::admin {

/// The services that the calls of a connection need of its owner.
class call_host {
public:
  /// The time of the present event, so that most requests need no clock.
  virtual time_point now() const = 0;

  /// Sends a request to the group. The reply comes by `call_table::on`, after
  /// this function has returned.
  /// @param request May be moved from.
  virtual void
  ask(request_id id, group_id group, group_request& request, timespan time_left)
    = 0;

  /// The session needs a turn, even if its client has done nothing.
  virtual void changed() = 0;

  virtual server_view server() = 0;

  /// Returns `HOST:PORT` of the client; empty if that is unknown.
  virtual std::string client_address() const {
    return {};
  }

  virtual connection_facts facts_of_connection() const {
    return {};
  }

protected:
  ~call_host() = default;
};

/// Returns how long the group may take for a request.
timespan time_for_group(const http_settings& cfg);

class call_table;

/// Owns a call, and is the half of its channel that all protocols share.
class call_site : public call_channel {
public:
  explicit call_site(call_table& table) : table_(table) {
    // nop
  }

  virtual ~call_site() = default;

  /// The call has given its last answer, or its client has gone.
  bool has_ended() const {
    return has_ended_;
  }

  /// The call waits for something other than the group.
  bool is_waiting_for_events() const {
    return !has_ended_ && unanswered_ == 0;
  }

  bool has_room() const final;
  void request(group_request&& what, reply_handler&& then,
               group_id group) final;
  void set_alarm(timespan after) final;
  server_view server() final;
  uint64_t connection() const final;
  std::string client_address() const final;
  void audit(const std::shared_ptr<audit_entry>& entry) final;

protected:
  /// The client has little left to read.
  virtual bool can_send() const = 0;

  /// There is room for the answer to a message. Holds whenever `can_send` does.
  virtual bool can_answer() const {
    return can_send();
  }

  /// See `worker_part::host::may_wait`.
  virtual bool may_wait() const {
    return true;
  }

  /// Is called after `wait`, once `can_go_on`.
  virtual void go_on() {
    // nop
  }

  /// Begins the call of a route.
  void start(plan& todo, std::string_view body);

  /// For `plan::is_timed`, before `start`.
  void start_timing(const server_timing& so_far);

  /// Returns a copy with the Server-Timing header, if the call is timed.
  std::optional<http_answer> with_timing(const http_answer& x) const;

  /// The call can take a message.
  bool can_go_on() const;

  void wait();

  /// Gives the call no more events, and destroys it at the end of the turn.
  void end();

  /// The same, and destroys this object, too.
  void release();

  /// Tells the audit log how the request has ended.
  void audit_answer(const http_answer& x);

  token_use use_;
  /// Gets the outcome of the call; may be null.
  std::shared_ptr<audit_entry> audit_;
  /// May be null: see `plan::open`.
  std::unique_ptr<call> call_;
  /// When the client gives up.
  time_point deadline_ = time_point::max();

private:
  friend class call_table;

  call_table& table_;
  /// When we give up on its requests, unless their own time ends earlier.
  time_point answer_by_ = time_point::max();
  /// As in `plan`.
  group_id group_;
  std::unique_ptr<server_timing> timing_;
  /// In `call_table::sites_`.
  size_t place_ = 0;
  request_id last_request_;
  size_t unanswered_ = 0;
  time_point alarm_ = time_point::max();
  bool has_ended_ = false;
  bool is_released_ = false;
  /// It is in `call_table::ended_`.
  bool is_listed_ = false;
  /// It is in `call_table::waiting_`.
  bool is_waiting_ = false;
  /// `has_room` has returned false.
  bool wants_room_ = false;
};

/// The calls of one connection, with their alarms and their requests to the
/// group. Destroys calls only in `end_turn` and in its destructor, so no call is
/// destroyed while it runs.
class call_table {
public:
  call_table(const http_settings& cfg, call_host& owner);

  ~call_table();

  /// The site stays until the end of the turn in which it is released.
  template <class Site, class... Args>
  Site& add(Args&&... args) {
    auto made = std::make_unique<Site>(std::forward<Args>(args)...);
    auto& result = *made;
    result.place_ = sites_.size();
    sites_.push_back(std::move(made));
    return result;
  }

  const std::vector<std::unique_ptr<call_site>>& sites() const {
    return sites_;
  }

  /// Whether a call still wants the reply to this request.
  bool awaits(request_id id) const;

  /// See `worker_part::host::may_wait`.
  bool may_wait(request_id id) const;

  // Replies that come too late are ignored.

  /// A failure can also be the reply to a request that expects another kind.
  /// @returns Whether a call has got it.
  bool on(request_id id, const outcome& reply);
  void on(request_id id, const status_report& reply);
  void on(request_id id, const log_page& reply);
  void on(request_id id, const members_changed& reply);

  /// Continues the calls that have waited for room, once in a turn: a stream with
  /// much to send must not delay all other clients.
  void go_on();

  /// @returns When to call `expire` and `go_on`.
  time_point end_turn();

  /// Rings alarms, and replies to requests that the group has not answered in time.
  void expire();

  /// Tells the calls that the member stops.
  void stop();

  /// Ends all calls without waiting for the group.
  void answer_all();

private:
  friend class call_site;

  struct request {
    reply_handler then{};
    /// Null if the reply is to be dropped.
    call_site* from = nullptr;
    /// The request before it from the same call.
    request_id previous{};
    time_point deadline{};
    bool is_answered = false;
  };

  void ask(call_site& from, group_id group, group_request& what,
           reply_handler& then);
  reply_handler take(request_id id);
  template <class Reply>
  void give(request_id id, Reply reply);
  void give_up(request_id id);
  void give_up_until(time_point time);
  void destroy_ended();

  const http_settings& cfg_;
  call_host& owner_;
  std::vector<std::unique_ptr<call_site>> sites_;
  std::vector<call_site*> ended_;
  /// In the order in which they began to wait.
  std::vector<call_site*> waiting_;
  std::set<std::pair<time_point, call_site*>> alarms_;
  /// By id, and thus by deadline. The first one is not answered.
  std::deque<request> requests_;
  request_id first_{1};
  /// Those with an earlier deadline.
  std::set<std::pair<time_point, request_id>> urgent_;
  /// Includes those of calls that have ended: a client cannot flood the group by
  /// cancelling its calls.
  size_t unanswered_ = 0;
  bool has_gone_on_ = false;
};

} // namespace caf::raft::admin
