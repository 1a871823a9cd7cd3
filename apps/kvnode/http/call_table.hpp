#pragma once

#include "kvnode/http/http_settings.hpp"
#include "kvnode/requests/call.hpp"
#include "kvnode/requests/routes.hpp"

#include <caf/raft/requests.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace kvnode {

/// The services that the calls of a connection need of its owner.
class call_host {
public:
  /// The time of the present event, so that most requests need no clock.
  virtual raft::time_point now() const = 0;

  /// Sends a request to the group. The reply comes by `call_table::on`, after
  /// this function has returned.
  /// @param request May be moved from.
  virtual void ask_for_call(raft::request_id id, plan::step& request,
                            raft::timespan time_left)
    = 0;

  /// The session needs a turn, even if its client has done nothing.
  virtual void changed() = 0;

  virtual watch_hub& watches() = 0;

  /// Returns `HOST:PORT` of the client; empty if that is unknown.
  virtual std::string client_address() const {
    return {};
  }

protected:
  ~call_host() = default;
};

/// Returns how long the group may take for a request that began a while ago.
raft::timespan time_for_group(const http_settings& cfg, raft::timespan passed);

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
  void ask(raft::request_kind kind, raft::bytes payload,
           const raft::read_as::mode& mode,
           std::function<void(const raft::outcome&)> then) final;
  void undo_next(const undo_function& undo) final;
  void ask_status(std::function<void(const raft::status_report&)> then) final;
  void ask_to_lead(raft::server_id to,
                   std::function<void(const raft::outcome&)> then) final;
  void set_alarm(raft::timespan after) final;
  watch_hub& watches() final;
  uint64_t connection() const final;
  void audit(const std::shared_ptr<audit_entry>& entry) final;

protected:
  /// The client has little left to read.
  virtual bool can_send() const = 0;

  /// Is called after `wait`, once `can_go_on`.
  virtual void go_on() {
    // nop
  }

  /// The call can take a message.
  bool can_go_on() const;

  void wait();

  /// Gives the call no more events, and destroys it at the end of the turn.
  void end();

  /// The same, and destroys this object, too.
  void release();

  /// Gets the outcome of the call; may be null.
  std::shared_ptr<audit_entry> audit_;
  std::unique_ptr<call> call_;
  /// When the client gives up.
  raft::time_point deadline_ = raft::time_point::max();

private:
  friend class call_table;

  call_table& table_;
  /// In `call_table::sites_`.
  size_t place_ = 0;
  raft::request_id last_request_;
  undo_function next_undo_;
  size_t unanswered_ = 0;
  raft::time_point alarm_ = raft::time_point::max();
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
  bool awaits(raft::request_id id) const;

  // Replies that come too late are ignored.

  /// @returns Whether a call has got it.
  bool on(raft::request_id id, const raft::outcome& reply);
  void on(raft::request_id id, const raft::status_report& reply);

  /// Continues the calls that have waited for room, once in a turn: a stream with
  /// much to send must not delay all other clients.
  void go_on();

  /// @returns When to call `expire` and `go_on`.
  raft::time_point end_turn();

  /// Rings alarms, and replies to requests that the group has not answered in time.
  void expire();

  /// Tells the calls that the member stops.
  void stop();

  /// Ends all calls without waiting for the group.
  void answer_all();

private:
  friend class call_site;

  struct request {
    std::function<void(const raft::outcome&)> on_outcome{};
    std::function<void(const raft::status_report&)> on_status{};
    /// Null if the reply is to be dropped.
    call_site* from = nullptr;
    /// The request before it from the same call.
    raft::request_id previous{};
    raft::time_point deadline{};
    bool is_answered = false;
  };

  void ask(call_site& from, plan::step what, request asked);
  request take(raft::request_id id);
  void give_up_until(raft::time_point time);
  void destroy_ended();

  const http_settings& cfg_;
  call_host& owner_;
  std::vector<std::unique_ptr<call_site>> sites_;
  std::vector<call_site*> ended_;
  /// In the order in which they began to wait.
  std::vector<call_site*> waiting_;
  std::set<std::pair<raft::time_point, call_site*>> alarms_;
  /// By id, and thus by deadline. The first one is not answered.
  std::deque<request> requests_;
  raft::request_id first_{1};
  /// Includes those of calls that have ended: a client cannot flood the group by
  /// cancelling its calls.
  size_t unanswered_ = 0;
  bool has_gone_on_ = false;
};

} // namespace kvnode
