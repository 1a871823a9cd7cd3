#include "caf/raft/handle/group_front.hpp"

#include "caf/raft/feed.hpp"
#include "caf/raft/group.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace caf::raft::detail {

namespace {

/// The message arrives after the last answers of the member, however late it ends.
void report_end(const group_actor& member,
                const receiver_of<local_member_ended>& to) {
  member->attach_functor(
    [to, id = member.id()] { post_from_outside(to, local_member_ended{id}); });
}

/// Handles the messages that all typed handles have, and those in a table.
class front_state {
public:
  using handle = group_of<no_lists>;
  static constexpr const char* name = "raft.group";

  front_state(scheduled_actor* self, group_actor member,
              const session_options& options, const machine_requests& requests)
    : self_(self),
      member_(std::move(member)),
      session_options_(options),
      requests_(requests) {
    ignore_returned_errors(self);
  }

  front_state(const front_state&) = delete;
  front_state& operator=(const front_state&) = delete;

  /// Requests are left if an exit message has ended the actor. CAF 0.17 would let them wait.
  ~front_state() {
    refuse_all({errc::outcome_unknown, "the group's handle has ended"});
  }

  /// Takes a command or a query of the state machine.
  /// @returns Whether the message is one.
  bool take_request(const any_message& msg) {
    if (msg.size() == 1)
      return take_command(msg, std::nullopt) || take_query(msg, {}, false);
    if (msg.size() != 2)
      return false;
    if (const auto* how = msg.get_if<as_client::once>(0))
      return take_command(msg, *how);
    if (const auto* mode = msg.get_if<read_as::mode>(0))
      return take_query(msg, *mode, true);
    return msg.get_if<local>(0) != nullptr
           && take_query(msg, read_as::local{}, false);
  }

  // -- sessions ---------------------------------------------------------------

  void on(const as_client::open_session& x) {
    sessions().request(id_for(&deliver_index<as_client::session_id>), x);
  }

  void on(as_client::close_session x) {
    sessions().request(id_for(&confirm), x);
  }

  void on(as_client::fate_of x) {
    sessions().request(id_for(answer_of{&decode_answer<as_client::fate>}), x);
  }

  void on(sessions_due x) {
    sessions().on(x);
  }

  // -- other requests of clients ----------------------------------------------

  void on(as_client::get_seen_index) {
    self_->make_response_promise().deliver(message_with(seen_.value));
  }

  void on(is_leader) {
    ask(ask_is_leader{}, [](response_promise& to, outcome& x) {
      to.deliver(
        message_with(!x.answer.empty() && x.answer[0] != std::byte{0}));
    });
  }

  void on(get_state) {
    ask(get_status{.connections = true},
        [](response_promise& to, status_report& x) {
          to.deliver(message_with(std::move(x.value)));
        });
  }

  void on(transfer_to x) {
    ask(transfer_leadership{.to = x.member}, &confirm);
  }

  void on(get_members) {
    ask(get_status{}, [](response_promise& to, status_report& x) {
      auto& known = x.value.members.value;
      to.deliver(message_with(known ? *known : configuration{}));
    });
  }

  void on(const change& what) {
    ask(change_members{.what = what},
        [](response_promise& to, members_changed& x) {
          to.deliver(message_with(std::move(x.members)));
        });
  }

  void on(make_snapshot) {
    ask(request_snapshot{}, &deliver_index<uint64_t>);
  }

  void on(leave) {
    leaving_.push_back(self_->make_response_promise());
    if (sessions_)
      sessions_->leave();
    post(self_, member_, stop_group{time_to_leave, actor_cast<handle>(self_)});
  }

  /// These name the actor that gets their answers.
  template <class T>
  requires list<subscribe, confirm_leadership, get_status>::has<T>
  void on(const T& x) {
    post(self_, member_, x);
  }

  void on(const subscribe_applied& x) {
    if (!session_options_.may_change_group)
      return post(self_, member_, x);
    start_feed(actor_cast<as_client::feed_source>(self_),
               actor_cast<strong_actor_ptr>(x.who),
               {.from = x.from, .tells_end = false});
  }

  /// A request in bytes. Those of other processes may come from another version
  /// of the state machine.
  void on(submit& x) {
    // The client of a former group gives it back.
    if (x.reply_to && x.reply_to.id() == self_->id())
      at_former_groups_.erase(x.id);
    if (auto inside = command_in(x);
        !inside || requests_.can_decode_command(*inside))
      return post(self_, member_, std::move(x));
    const auto* text = "this member does not know the command; nothing was "
                       "done";
    post(self_, x.reply_to,
         outcome{.id = x.id, .code = errc::invalid_argument, .text = text});
  }

  // -- replies of the member --------------------------------------------------

  void on(outcome& x) {
    if (!sessions_ || !sessions_->take(x))
      finish(x);
  }

  void on(status_report& x) {
    if (auto found = take_pending(x))
      deliver(*found, x);
  }

  void on(members_changed& x) {
    auto found = take_pending(x);
    if (found && x.code != errc::none)
      found->promise.deliver(make_group_error(x.code, x.text));
    else if (found)
      deliver(*found, x);
  }

  /// The member's answers have all arrived before this message. The remaining
  /// requests did not reach it.
  void on(stopped) {
    has_stopped_ = true;
    if (former_members_ > 0)
      return;
    if (sessions_)
      sessions_->stop();
    for (auto& x : std::exchange(leaving_, {}))
      x.deliver(unit);
    refuse_all(
      {errc::rejected, "the group has ended on this node; nothing was done"});
    self_->quit();
  }

  void on(local_member_ended x) {
    if (x.member == member_.id())
      has_stopped_ = true;
    else if (--former_members_ == 0)
      forget_former_groups();
    if (has_stopped_)
      on(stopped{});
  }

  // -- from the catalog -------------------------------------------------------

  void on(const group_replaced& x) {
    if (has_stopped_ || !leaving_.empty())
      return;
    member_ = x.next;
    ++former_members_;
    report_end(member_, actor_cast<receiver_of<local_member_ended>>(self_));
    for (auto& [id, unused] : open_)
      if (!sessions_ || !sessions_->has(id))
        at_former_groups_.insert(id);
    if (sessions_)
      sessions_->change_group(member_);
  }

private:
  static constexpr timespan time_to_leave = std::chrono::seconds(8);

  /// Answers a client from the reply of the member.
  template <class Reply>
  using delivery = void (*)(response_promise&, Reply&);

  /// Answers a client with the decoded answer in an outcome.
  struct answer_of {
    decltype(request_type::decode) decode;
    bool with_stamp = false;
    bool is_of_command = false;
  };

  using any_delivery
    = std::variant<answer_of, delivery<outcome>, delivery<status_report>,
                   delivery<members_changed>>;

  /// A request that waits for the reply of the member.
  struct pending {
    response_promise promise;
    any_delivery how;
  };

  /// Returns the type and the value of the last element, if it is in the table.
  static std::pair<const request_type*, const void*>
  find_request(const any_message& msg, std::span<const request_type> table) {
    for (const auto& type : table)
      if (const auto* value = msg.get_if(msg.size() - 1, type.tag))
        return {&type, value};
    return {};
  }

  /// Refuses the present request if its codec throws.
  std::optional<bytes> encode(const request_type& type, const void* value) {
    std::string cause;
    try {
      return type.encode(value);
    } catch (const std::exception& ex) {
      cause = std::string{": "} + ex.what();
    } catch (...) {
      // Other exceptions have no text.
    }
    self_->make_response_promise().deliver(make_group_error(
      errc::invalid_argument,
      "the request was not sent: its codec cannot encode it" + cause));
    return std::nullopt;
  }

  bool take_command(const any_message& msg,
                    std::optional<as_client::once> how) {
    auto [type, value] = find_request(msg, requests_.commands);
    if (type == nullptr)
      return false;
    auto payload = encode(*type, value);
    if (!payload)
      return true;
    submit request{.payload = std::move(*payload)};
    answer_of answer{.decode = type->decode, .is_of_command = true};
    if (!requests_.can_decode_command(request.payload))
      self_->make_response_promise().deliver(make_group_error(
        errc::invalid_argument, "the command was not sent: its codec cannot "
                                "decode what it encodes"));
    else if (how || session_options_.covers_all_commands)
      sessions().command(id_for(answer), how, std::move(request.payload));
    else
      ask(std::move(request), answer);
    return true;
  }

  bool take_query(const any_message& msg, const read_as::mode& mode,
                  bool with_stamp) {
    auto [type, value] = find_request(msg, requests_.queries);
    if (type == nullptr)
      return false;
    auto payload = encode(*type, value);
    if (!payload)
      return true;
    auto kind = mode.kind == read_as::kind::local ? request_kind::local_query
                                                  : request_kind::query;
    ask(submit{.kind = kind, .payload = std::move(*payload), .mode = mode},
        answer_of{type->decode, with_stamp});
    return true;
  }

  void refuse_all(const failure& why) {
    auto reason = make_group_error(why.code, why.text);
    for (auto& x : std::exchange(leaving_, {}))
      x.deliver(reason);
    for (auto& [id, x] : std::exchange(open_, {}))
      x.promise.deliver(reason);
  }

  /// Returns the id for a request whose reply answers the present client.
  request_id id_for(any_delivery how) {
    open_.emplace(++last_, pending{self_->make_response_promise(), how});
    return last_;
  }

  /// Sends a request to the member, with our id and our handle.
  template <class Request>
  void ask(Request request, any_delivery how) {
    request.id = id_for(how);
    request.reply_to = actor_cast<decltype(request.reply_to)>(self_);
    post(self_, member_, std::move(request));
  }

  /// Removes the request that waits for this reply, if there is one.
  template <class Reply>
  std::optional<pending> take_pending(const Reply& x) {
    auto i = open_.find(x.id);
    if (i == open_.end())
      return std::nullopt;
    auto& how = i->second.how;
    auto is_answer = std::is_same_v<Reply, outcome> //
                     && std::holds_alternative<answer_of>(how);
    if (!is_answer && !std::holds_alternative<delivery<Reply>>(how))
      return std::nullopt;
    return std::move(open_.extract(i).mapped());
  }

  template <class Reply>
  static void deliver(pending& to, Reply& x) {
    std::get<delivery<Reply>>(to.how)(to.promise, x);
  }

  void finish(outcome& x) {
    if (x.code == errc::none)
      seen_ = std::max(seen_, x.entry.index);
    auto found = take_pending(x);
    if (!found)
      return;
    if (x.code != errc::none)
      found->promise.deliver(make_group_error(x.code, x.text, x.operation));
    else if (const auto* how = std::get_if<answer_of>(&found->how))
      deliver_answer(found->promise, *how, x);
    else
      deliver(*found, x);
  }

  static void deliver_answer(response_promise& to, answer_of how,
                             const outcome& x) {
    caf::message answer;
    if (is_decoded([&] {
          answer = how.decode(x.answer, how.with_stamp ? &x.stamp : nullptr);
          return !answer.empty();
        }))
      to.deliver(std::move(answer));
    else if (how.is_of_command)
      // Callers take other codes to mean that nothing was done.
      to.deliver(make_group_error(
        errc::outcome_unknown,
        "the command was applied, but its answer cannot be decoded"));
    else
      to.deliver(
        make_group_error(errc::invalid_argument,
                         "the answer of the state machine cannot be decoded"));
  }

  static void confirm(response_promise& to, outcome&) {
    to.deliver(unit);
  }

  template <class Number>
  static void deliver_index(response_promise& to, outcome& x) {
    to.deliver(message_with(Number{x.entry.index.value}));
  }

  /// The requests that they have neither answered nor given back did not reach them.
  void forget_former_groups() {
    if (sessions_)
      sessions_->forget_former_groups();
    for (auto id : std::exchange(at_former_groups_, {}))
      if (auto found = open_.extract(id))
        found.mapped().promise.deliver(make_group_error(
          errc::no_leader, "the group was being restored; nothing was done"));
  }

  session_client& sessions() {
    if (!sessions_)
      sessions_
        = session_client::make({self_, member_, session_options_, &last_,
                                [this](outcome& x) { finish(x); }});
    return *sessions_;
  }

  scheduled_actor* self_;
  group_actor member_;
  session_options session_options_;
  machine_requests requests_;
  request_id last_;
  index_t seen_;
  std::map<request_id, pending> open_;
  std::vector<response_promise> leaving_;
  bool has_stopped_ = false;
  /// The members of replaced groups that may still answer, and their requests outside of
  /// sessions.
  size_t former_members_ = 0;
  std::set<request_id> at_former_groups_;
  /// Null until a request needs it.
  std::unique_ptr<session_client> sessions_;
};

class typed_front final : public group_front {
public:
  using handle = front_state::handle;
  static constexpr const char* name = front_state::name;
  static constexpr bool is_shared = true;

  typed_front(scheduled_actor* self, group_actor member,
              const session_options& options, const machine_requests& requests)
    : state_(self, std::move(member), options, requests) {
    // nop
  }

  behavior make_behavior() override {
    return behavior_before(
      [this](const any_message& x) { return state_.take_request(x); },
      handlers(handle::signatures{}));
  }

private:
  /// Adds the messages that only the library sends.
  template <template <class...> class List, class... Signatures>
  behavior handlers(List<Signatures...>) {
    return behavior_for_messages<front_state,
                                 typename message_of<Signatures>::type...,
                                 local_member_ended, group_replaced>(state_);
  }

  front_state state_;
};

} // namespace

void ignore_returned_errors(scheduled_actor* self) {
  self->set_error_handler([](scheduled_actor*, caf::error&) {});
}

std::unique_ptr<group_front>
group_front::make(scheduled_actor* self, group_actor member,
                  const session_options& options,
                  const machine_requests& requests) {
  return std::make_unique<typed_front>(self, std::move(member), options,
                                       requests);
}

actor spawn_front(const group_actor& member, const session_options& options,
                  const machine_requests& requests) {
  auto& sys = member.home_system();
  auto result = spawn_at<typed_front>(sys, io_thread_if_any(sys), member,
                                      options, requests);
  report_end(member, actor_cast<receiver_of<local_member_ended>>(result));
  return actor_cast<actor>(result);
}

} // namespace caf::raft::detail
