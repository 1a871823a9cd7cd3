#include "caf/raft/session_client.hpp"

#include "caf/raft/alarm.hpp"
#include "caf/raft/core/ledger/sessions.hpp"
#include "caf/raft/core/requests/attempts.hpp"
#include "caf/raft/core/requests/remote_requests.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/data/operation.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

using namespace as_client;

namespace {

class session_client_impl final : public detail::session_client {
public:
  explicit session_client_impl(setup env) : env_(std::move(env)) {
    // nop
  }

  void command(request_id id, std::optional<once> how, bytes encoded) override {
    now_ = now(env_.host);
    auto [session, number] = how.value_or(once{}).id;
    auto is_full = calls_.size() >= limits::max_open
                   || (bytes_ > 0
                       && bytes_ + encoded.size() > limits::max_open_bytes);
    auto& x = add(id, op::once{session, number}, how.value_or(once{}).within);
    bytes_ += encoded.size();
    x.patience *= 1 + static_cast<int64_t>(encoded.size() / bytes_per_patience);
    x.command = std::move(encoded);
    x.tries.is_plain = !how;
    x.tries.has_any_session = !session;
    if (is_full)
      refuse(x, errc::overloaded, "too many commands are open at this handle");
    else if (number != 0 && !session)
      refuse(x, errc::invalid_argument, "the operation id has no session");
    else if (is_of_former_group(session))
      refuse(x, errc::session_ended, replaced_text);
    else if (number != 0)
      send(x);
    else if (session)
      send_in(session, x);
    else
      send_in_any_session(x);
  }

  void request(request_id id, const open_session& msg) override {
    now_ = now(env_.host);
    auto& x = add(id, op::open_session{msg.time_to_live}, timespan{});
    x.owner = msg.owner;
    send(x);
  }

  void request(request_id id, const close_session& msg) override {
    now_ = now(env_.host);
    auto& x = add(id, op::close_session{msg.session}, timespan{});
    if (is_of_former_group(msg.session))
      return refuse(x, errc::session_ended, replaced_text);
    if (auto found = sessions_.extract(msg.session))
      x.time_to_live = renewals_in_life * found.mapped().renew_every;
    insist(x);
  }

  void request(request_id id, const fate_of& msg) override {
    now_ = now(env_.host);
    auto& x = add(id, op::settle{msg.id.session, msg.id.number}, timespan{});
    if (is_of_former_group(msg.id.session))
      return refuse(x, errc::session_ended, replaced_text);
    send(x);
  }

  bool take(outcome& msg) override {
    auto i = calls_.find(msg.id);
    if (i == calls_.end())
      return false;
    now_ = now(env_.host);
    auto& x = i->second;
    auto next = core::note_outcome(x.tries, msg.code, msg.entry != entry_id{},
                                   now_ + pause < x.deadline);
    if (msg.code == x.tries.code)
      x.text = std::move(msg.text);
    if (x.is_at_former_group && (!x.tries.is_decided || opens(x)))
      leave_former_group(x);
    else if (next == core::next_attempt::none)
      end(x, std::move(msg));
    else if (next == core::next_attempt::same)
      wake_by(x.due = now_ + pause);
    else if (next != core::next_attempt::open)
      begin_again(x, next);
    return true;
  }

  void on(detail::sessions_due msg) override {
    if (!alarm_.take(msg))
      return;
    now_ = now(env_.host);
    for_calls([&](const call& x) { return x.due <= now_; },
              [&](call& x) { go_on(x); });
    auto next = time_point::max();
    for (auto& [id, x] : sessions_) {
      if (x.renew_at <= now_) {
        x.renew_at = now_ + x.renew_every;
        insist(add(++*env_.last_id, op::renew_session{id}, x.renew_every));
      }
      next = std::min(next, x.renew_at);
    }
    for (auto& [id, x] : calls_)
      next = std::min(next, x.due);
    // Each turn looks at all calls, so those that are due soon share one.
    wake_by(std::max(next, now_ + pause / 4));
  }

  bool has(request_id id) const override {
    return calls_.contains(id);
  }

  void change_group(group_actor next) override {
    now_ = now(env_.host);
    env_.member = std::move(next);
    last_former_ = last_used_;
    sessions_.clear();
    own_ = {};
    calls_.erase(std::exchange(opening_, {}));
    plain_until_ = {};
    for (auto& [id, x] : calls_) {
      x.is_at_former_group = true;
      x.is_counted = false;
      x.due = time_point::max();
    }
    for_calls(std::mem_fn(&call::is_at_former_group),
              [&](call& x) { leave_former_group(x); });
  }

  void forget_former_groups() override {
    now_ = now(env_.host);
    for_calls(std::mem_fn(&call::is_at_former_group), [&](call& x) {
      // These attempts did not reach the member.
      x.tries.unanswered = 0;
      leave_former_group(x);
    });
  }

  void leave() override {
    now_ = now(env_.host);
    retire(own_, time_to_close);
  }

  void stop() override {
    is_stopped_ = true;
    // Attempts without an outcome did not reach the member.
    while (!calls_.empty())
      end(calls_.begin()->second);
  }

private:
  using limits = core::remote_requests;

  /// The time between a failed attempt and the next.
  static constexpr timespan pause = std::chrono::milliseconds(20);

  /// An answer may be lost, so a second attempt joins the first after this time,
  /// which is then doubled. Large commands get a multiple.
  static constexpr timespan first_patience = std::chrono::seconds(1);
  static constexpr size_t bytes_per_patience = 256 << 10;

  /// How long plain commands go without a session when none could be opened.
  static constexpr timespan plain_time = std::chrono::seconds(5);

  /// A member that stops waits no longer for the end of the handle's session.
  static constexpr timespan time_to_close = std::chrono::milliseconds(200);

  static constexpr int renewals_in_life = 3;

  static constexpr uint64_t max_after_doubt = 1024;

  static constexpr size_t max_spare = 1024;

  static constexpr auto replaced_text
    = "the group was restored, so this handle has given up its sessions";

  /// An operation without an outcome. All attempts have its id.
  struct call {
    request_id id;
    /// The `op::once` of a command has no number while it waits for a session.
    operation::type what;
    time_point deadline;
    timespan patience{};
    /// When to call `go_on`.
    time_point due = time_point::max();
    bytes command{};
    core::attempts tries{};
    /// Explains `tries.code`.
    std::string text{};
    /// This client has numbered it.
    bool is_counted = false;
    actor_addr owner{};
    /// Its attempts went to a group that was replaced since. It gets no further ones.
    bool is_at_former_group = false;
    /// Of the session that it closes. If the call runs out of time, the client goes on
    /// trying for this long, since others may wait for the session's locks.
    timespan time_to_live{};
  };

  /// A session that this client has opened.
  struct open_one {
    /// Zero: the client has opened it for itself, and only its use renews it.
    timespan renew_every{};
    time_point renew_at = time_point::max();
    /// For each number from the lowest open one on, whether its call has ended.
    uint64_t first = 1;
    std::deque<bool> has_ended{};
    /// The lowest number whose fate the application may still ask for.
    uint64_t unsettled = UINT64_MAX;
    /// The end of its owner closes the session only while this exists.
    std::shared_ptr<void> token{};
  };

  // -- attempts ---------------------------------------------------------------

  call& add(request_id id, operation::type what, timespan within) {
    auto end = deadline_of(now_, within, env_.options.request_timeout);
    auto patience = std::clamp((end - now_) / 4, pause, first_patience);
    if (spare_.empty())
      return calls_
        .emplace_hint(calls_.end(), id, call{id, what, end, patience})
        ->second;
    auto node = std::move(spare_.back());
    spare_.pop_back();
    node.key() = id;
    node.mapped() = {id, what, end, patience};
    return calls_.insert(calls_.end(), std::move(node))->second;
  }

  void send(call& x) {
    ++x.tries.unanswered;
    if (auto* what = std::get_if<op::once>(&x.what))
      last_used_ = std::max(last_used_, what->session);
    post_attempt(x, request_kind::operation,
                 encode_operation({x.what, x.command}));
    wake_by(x.due = now_ + x.patience);
  }

  /// Sends an operation that is repeated even if the group is overloaded.
  void insist(call& x) {
    x.tries.insists = true;
    send(x);
  }

  void post_attempt(const call& x, request_kind kind, bytes payload) {
    post(env_.host, env_.member,
         submit{.id = x.id,
                .kind = kind,
                .payload = std::move(payload),
                .time_left = std::max(x.deadline - now_, timespan{1}),
                .reply_to = actor_cast<host_actor>(env_.host)});
  }

  void go_on(call& x) {
    x.due = time_point::max();
    if (now_ < x.deadline) {
      if (x.tries.unanswered > 0)
        x.patience *= 2;
      send(x);
    } else if (x.tries.unanswered == 0) {
      end(x);
    }
  }

  /// No attempt of this command was applied, and none will be.
  void begin_again(call& x, core::next_attempt how) {
    release_number(x, x.tries.code);
    x.what = op::once{};
    if (how == core::next_attempt::without_session)
      return send_plain(x);
    x.tries.code = errc::no_leader;
    x.text.clear();
    send_in_any_session(x);
  }

  /// The host gets the outcome from the member.
  void send_plain(call& x) {
    bytes_ -= x.command.size();
    post_attempt(x, request_kind::command, std::move(x.command));
    calls_.erase(request_id{x.id});
  }

  void wake_by(time_point time) {
    alarm_.ring_by(env_.host, time);
  }

  /// `fun` may add calls, and end any.
  template <class Predicate, class F>
  void for_calls(Predicate is_wanted, F fun) {
    std::vector<request_id> ids;
    for (auto& [id, x] : calls_)
      if (is_wanted(x))
        ids.push_back(id);
    for (auto id : ids)
      if (auto i = calls_.find(id); i != calls_.end() && is_wanted(i->second))
        fun(i->second);
  }

  // -- sessions and numbers ---------------------------------------------------

  void send_in(session_id id, call& x) {
    auto i = sessions_.find(id);
    if (i == sessions_.end())
      return refuse(x, errc::session_ended,
                    "the session has ended, or another handle has opened it");
    auto& in = i->second;
    if (is_full(in, in.first))
      return refuse(x, errc::overloaded,
                    "the session waits for an old command");
    x.what = op::once{.session = id,
                      .number = in.first + in.has_ended.size(),
                      .done_below = std::min(in.first, in.unsettled)};
    x.is_counted = true;
    in.has_ended.push_back(false);
    send(x);
  }

  /// Returns whether the next number would push this one out of the group's memory.
  static bool is_full(const open_one& x, uint64_t lowest) {
    return x.first + x.has_ended.size() - lowest >= core::sessions::max_kept;
  }

  /// The group keeps all numbers after an unsettled one, so the client soon moves
  /// on. Not at once: a session for each doubt could fill the group's table.
  static bool is_used_up(const open_one& x) {
    auto lowest = std::min(x.first, x.unsettled);
    return is_full(x, lowest) || x.first - lowest >= max_after_doubt;
  }

  void send_in_any_session(call& x) {
    auto own = sessions_.find(own_);
    if (own != sessions_.end() && !is_used_up(own->second)
        && now_ - own_used_ < env_.options.time_to_live / 2) {
      own_used_ = now_;
      return send_in(own_, x);
    }
    retire(own_);
    if (x.tries.is_plain && now_ < plain_until_)
      return send_plain(x);
    if (!opening_) {
      opening_ = ++*env_.last_id;
      send(add(opening_,
               op::open_session{.time_to_live = env_.options.time_to_live,
                                .is_hidden = 1},
               std::max(x.deadline - now_, env_.options.request_timeout)));
    }
    // If it can, it waits for the reason why there is no session.
    auto ends_first = x.deadline < calls_.at(opening_).deadline;
    wake_by(x.due = ends_first ? x.deadline : time_point::max());
  }

  /// Gives one of the client's own sessions no more commands. Closes it after the
  /// last one, unless the application may ask for a fate: then it expires.
  void retire(session_id id, timespan within = {}) {
    if (id == own_)
      own_ = {};
    auto i = sessions_.find(id);
    if (i == sessions_.end() || !i->second.has_ended.empty())
      return;
    if (i->second.unsettled == UINT64_MAX && !is_stopped_)
      insist(add(++*env_.last_id, op::close_session{id}, within));
    sessions_.erase(i);
  }

  void release_number(call& x, errc code) {
    auto& what = std::get<op::once>(x.what);
    auto i = sessions_.find(what.session);
    if (!std::exchange(x.is_counted, false) || i == sessions_.end())
      return;
    auto& in = i->second;
    in.has_ended[what.number - in.first] = true;
    for (; !in.has_ended.empty() && in.has_ended.front(); ++in.first)
      in.has_ended.pop_front();
    if (code == errc::outcome_unknown || code == errc::compacted)
      in.unsettled = std::min(in.unsettled, what.number);
    if (in.renew_every == timespan{}
        && (code == errc::session_ended || i->first != own_))
      retire(what.session);
  }

  void own_opened(const outcome& result) {
    opening_ = {};
    if (result.code == errc::none) {
      own_ = session_id{result.entry.index.value};
      own_used_ = now_;
      sessions_[own_] = {};
    }
    auto code = result.code == errc::outcome_unknown ? errc::no_leader
                                                     : result.code;
    auto has_none = code == errc::update_pending || code == errc::rejected
                    || code == errc::too_large;
    if (has_none)
      plain_until_ = now_ + plain_time;
    auto waits = [](const call& x) {
      auto* what = std::get_if<op::once>(&x.what);
      return what != nullptr && what->number == 0;
    };
    for_calls(waits, [&](call& x) {
      auto may_go_on = code == errc::none || code == errc::no_leader
                       || (has_none && x.tries.is_plain);
      auto margin = code == errc::no_leader ? pause : timespan{};
      if (may_go_on && now_ + margin < x.deadline && !is_stopped_)
        send_in_any_session(x);
      else if (code == errc::none || code != result.code)
        refuse(x, errc::no_leader, "");
      else
        refuse(x, code, result.text);
    });
  }

  void opened(session_id id, timespan time_to_live, const actor_addr& owner) {
    last_used_ = std::max(last_used_, id);
    auto every = std::max(time_to_live / renewals_in_life, pause);
    auto& x = sessions_[id] = {.renew_every = every, .renew_at = now_ + every};
    x.token = std::make_shared<bool>();
    wake_by(now_ + every);
    auto close = [id, host = env_.host->address(),
                  token = std::weak_ptr<void>{x.token}] {
      if (!token.expired())
        post_from_outside(actor_cast<host_actor>(host), close_session{id});
    };
    if (auto alive = actor_cast<strong_actor_ptr>(owner))
      alive->get()->attach_functor(close);
    else if (owner)
      close();
  }

  // -- after a restore --------------------------------------------------------

  /// The restored state may have such a session, too, but with another past. Its own
  /// sessions have larger ids, since a restored log begins at a later index.
  bool is_of_former_group(session_id id) const {
    return id && id <= last_former_ && !sessions_.contains(id);
  }

  static bool opens(const call& x) {
    return std::holds_alternative<op::open_session>(x.what);
  }

  /// Ends a call or begins it anew, once the former group has answered all its attempts.
  void leave_former_group(call& x) {
    if (x.tries.unanswered > 0)
      return;
    x.is_at_former_group = false;
    if (opens(x)) {
      x.tries = {};
      x.text.clear();
      go_on(x);
    } else if (x.tries.has_any_session && !x.tries.is_doubtful
               && now_ < x.deadline) {
      begin_again(x, core::next_attempt::in_new_session);
    } else {
      refuse(x, errc::session_ended, replaced_text);
    }
  }

  // -- the end of calls -------------------------------------------------------

  void refuse(call& x, errc code, std::string text) {
    x.tries.code = code;
    x.text = std::move(text);
    end(x);
  }

  /// @param result The last outcome, if it ends the call.
  void end(call& x, outcome&& result = {}) {
    auto node = calls_.extract(x.id);
    bytes_ -= std::exchange(x.command, {}).size();
    result.id = x.id;
    result.code = core::final_code(x.tries);
    if (result.code != errc::none)
      result.text = explain(x, result);
    if (auto* what = std::get_if<op::once>(&x.what)) {
      if (x.tries.is_decided ? x.tries.code == errc::compacted
                             : x.tries.is_doubtful)
        result.operation = {what->session, what->number};
      release_number(x, result.code);
    } else if (x.id == opening_) {
      own_opened(result);
    } else if (auto* open = std::get_if<op::open_session>(&x.what)) {
      if (result.code == errc::none)
        opened(session_id{result.entry.index.value}, open->time_to_live,
               x.owner);
    } else if (auto* renew = std::get_if<op::renew_session>(&x.what)) {
      if (result.code == errc::session_ended)
        sessions_.erase(renew->session);
    } else if (x.time_to_live > timespan{} && !x.tries.is_decided
               && x.tries.code != errc::session_ended
               && now_ + pause >= x.deadline && !is_stopped_) {
      insist(add(++*env_.last_id, x.what, x.time_to_live));
    }
    env_.finish(result);
    x.owner = nullptr;
    if (spare_.size() < max_spare)
      spare_.push_back(std::move(node));
  }

  static std::string explain(const call& x, const outcome& result) {
    if (x.tries.code == errc::compacted)
      return "the command was applied at index " + to_string(result.entry.index)
             + ", but this member does not have its answer";
    if (x.tries.is_decided)
      return opens(x) ? "the group has too many sessions"
                      : "this operation was cancelled, by a question about its "
                        "fate or by skipping its entry";
    if (std::holds_alternative<op::settle>(x.what)
        && x.tries.code == errc::session_ended)
      return "the group does not remember this operation, or it was not sent "
             "with once; the command may or may not have been applied";
    if (opens(x) && result.code == errc::invalid_argument && x.text.empty())
      return "the time to live must be positive, and at most a year";
    if (result.code == x.tries.code && !x.text.empty())
      return x.text;
    return x.tries.is_doubtful
             ? "the outcome was not known in time; the request may or may not "
               "have been executed"
             : "no leader was reached in time; the request was not executed";
  }

  setup env_;
  time_point now_;
  alarm<detail::sessions_due> alarm_;
  std::map<request_id, call> calls_;
  /// The memory of calls that have ended. It is too large for malloc's fast bins.
  std::vector<decltype(calls_)::node_type> spare_;
  size_t bytes_ = 0;
  std::map<session_id, open_one> sessions_;
  /// The session for commands that name none, and the call that opens the next.
  session_id own_;
  time_point own_used_;
  request_id opening_;
  time_point plain_until_;
  /// The largest id that this client has used: at all, and in a former group.
  session_id last_used_;
  session_id last_former_;
  bool is_stopped_ = false;
};

} // namespace

std::unique_ptr<detail::session_client>
detail::session_client::make(setup env) {
  return std::make_unique<session_client_impl>(std::move(env));
}

} // namespace caf::raft
