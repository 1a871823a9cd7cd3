#include "caf/raft/net/remote_client.hpp"

#include "caf/raft/core/connections/listening.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace caf::raft {

namespace {

/// How often members are looked at.
constexpr timespan look_interval = std::chrono::milliseconds(500);

/// The pause after a failure to connect; doubled each time.
constexpr timespan first_pause = std::chrono::milliseconds(400);
constexpr timespan longest_pause = std::chrono::seconds(5);

constexpr auto no_member_text
  = "this process is no member of the group; ask one of its members";

/// @pre Not for a barrier, which `add` refuses.
remote_kind remote_kind_of(request_kind kind) {
  switch (kind) {
    case request_kind::command:
      return remote_kind::command;
    case request_kind::query:
      return remote_kind::query;
    case request_kind::local_query:
    case request_kind::barrier:
      break;
  }
  return remote_kind::local_query;
}

} // namespace

remote_client_state::remote_client_state(
  scheduled_actor* self, const std::vector<std::string>& addresses,
  remote_dialer_actor dialer, std::string types)
  : self_(self),
    dialer_(std::move(dialer)),
    types_(std::move(types)),
    subscribers_(self) {
  for (auto& x : addresses)
    add_endpoint(x, true);
  next_look_ = now(self_);
  send_requests();
}

remote_client_actor::behavior_type remote_client_state::make_behavior() {
  return {
    [this](submit& msg) { on(msg); },
    [this](const get_status& msg) { on(msg); },
    [this](const get_log& msg) {
      post(self_, msg.reply_to,
           log_page{msg.id, errc::rejected, {}, {}, {}, {}, no_member_text});
    },
    [this](const transfer_leadership& msg) { refuse(msg.id, msg.reply_to); },
    [this](const change_members& msg) {
      post(self_, msg.reply_to,
           members_changed{msg.id, errc::rejected, no_member_text, {}, {}, 0});
    },
    [this](const ask_is_leader& msg) {
      post(self_, msg.reply_to,
           outcome{msg.id, errc::none, bytes(1), {}, {}, {}});
    },
    [this](const subscribe& msg) { on(msg); },
    [this](const request_snapshot& msg) { refuse(msg.id, msg.reply_to); },
    [this](const stop_group& msg) { on(msg); },
    [this](const confirm_leadership& msg) {
      post(self_, msg.reply_to,
           outcome{msg.id, errc::no_leader, {}, {}, no_member_text, {}});
    },
    [](const subscribe_applied&) { /* needs the log of a member */ },
    [this](submit_batch& msg) { on(msg); },
    [this](const std::string& text) { on(text); },
    [this](const remote_found& msg) { on(msg); },
    [this](const remote_lost& msg) { on(msg); },
    [this](wake msg) { on(msg); },
  };
}

// -- connections --------------------------------------------------------------

void remote_client_state::add_endpoint(const std::string& address,
                                       bool is_given) {
  auto [i, is_new] = endpoints_.try_emplace(address);
  if (is_new)
    i->second.number = ++last_endpoint_;
  i->second.is_given = i->second.is_given || is_given;
}

void remote_client_state::look_at_members() {
  auto time = now(self_);
  for (auto& [address, x] : endpoints_) {
    if (x.gateway) {
      look_at(x);
    } else if (!x.is_dialed && time >= x.next_dial) {
      x.is_dialed = true;
      post(self_, dialer_, dial_remote{address, actor_cast<handle>(self_)});
    }
  }
}

void remote_client_state::look_at(const endpoint& x) {
  remote_request question;
  question.id = x.number;
  question.wants_types = !x.has_answered;
  post_as_sender(self_, x.gateway, to_remote_text(question));
}

void remote_client_state::on(const remote_found& msg) {
  auto i = endpoints_.find(msg.address);
  if (i == endpoints_.end())
    return;
  auto& x = i->second;
  x.is_dialed = false;
  x.problem = msg.reason;
  x.has_answered = false;
  if (!msg.gateway) {
    x.pause = std::clamp(2 * x.pause, first_pause, longest_pause);
    x.next_dial = now(self_) + x.pause;
    return;
  }
  x.pause = timespan{};
  x.gateway = actor_cast<strong_actor_ptr>(msg.gateway);
  msg.gateway->attach_functor(
    [to = actor_cast<handle>(self_), address = msg.address] {
      post_from_outside(to, remote_lost{address});
    });
  look_at(x);
}

void remote_client_state::on(const remote_lost& msg) {
  if (auto i = endpoints_.find(msg.address); i != endpoints_.end()) {
    i->second.gateway = nullptr;
    i->second.problem = "the connection was lost";
  }
  end(requests_.lost(msg.address));
  send_requests();
}

// -- what members tell --------------------------------------------------------

void remote_client_state::on(const std::string& text) {
  remote_answer x;
  if (!from_remote_text(text, x))
    return;
  if (x.kind == remote_kind::look)
    return on_look(x);
  if (auto id = requests_.answered(x.id, x.code, now(self_)))
    answer(id, {{},
                x.code,
                std::move(x.content),
                {term_t{x.term}, index_t{x.index}},
                std::move(x.text),
                {}});
  send_requests();
}

void remote_client_state::on_look(const remote_answer& x) {
  auto i = std::find_if(endpoints_.begin(), endpoints_.end(),
                        [&](auto& y) { return y.second.number == x.id; });
  if (i == endpoints_.end() || !i->second.gateway)
    return;
  auto& problem = i->second.problem;
  if (!std::exchange(i->second.has_answered, true))
    problem = detail::type_conflict(types_, x.types,
                                    detail::types_of::published_group);
  if (!problem.empty())
    return send_requests();
  auto address = i->first;
  auto time = now(self_);
  requests_.seen(address, x, time);
  if (term_t{x.term} >= term_) {
    auto is_newer = term_t{x.term} > term_;
    term_ = term_t{x.term};
    if (x.leader != 0)
      leader_named_at_ = time;
    // A member that is cut off knows no leader while the others have one.
    if (x.leader != 0 || is_newer || !requests_.has_leader(time))
      know_leader(server_id{x.leader});
    know_members(address, x.content);
  }
  send_requests();
}

void remote_client_state::know_leader(server_id leader) {
  if (std::exchange(leader_, leader) != leader)
    subscribers_.publish(event());
}

/// Adds the members of this configuration to the known endpoints, and forgets
/// those that the application has not named and that are gone.
void remote_client_state::know_members(const std::string& told_by,
                                       bytes_view members) {
  auto found = wire::decode_configuration(members);
  if (!found)
    return;
  members_ = *found;
  auto port = told_by.substr(told_by.rfind(':'));
  std::set<std::string> present;
  for (auto& x : members_->members) {
    auto address = x.address.substr(0, x.address.rfind(':')) + port;
    // A loopback address means another machine here than it does there.
    auto is_elsewhere = core::is_loopback(address)
                        && !core::is_loopback(told_by);
    if (!is_wildcard(address) && !is_elsewhere)
      present.insert(address);
  }
  for (auto& x : present)
    add_endpoint(x, false);
  std::erase_if(endpoints_, [&](auto& kvp) {
    auto& x = kvp.second;
    return !x.is_given && !x.gateway && !x.is_dialed
           && present.count(kvp.first) == 0;
  });
}

// -- requests -----------------------------------------------------------------

void remote_client_state::on(submit& msg) {
  batched_request one{msg.id, msg.kind, std::move(msg.payload), msg.time_left,
                      0};
  add(one, {msg.reply_to, {}});
  send_requests();
}

void remote_client_state::on(submit_batch& msg) {
  for (auto& x : msg.requests)
    add(x, {{}, msg.reply_to});
  send_requests();
}

void remote_client_state::add(batched_request& request,
                              const reply_address& to) {
  if (request.kind == request_kind::barrier)
    return send_outcome(
      self_, to, {request.id, errc::rejected, {}, {}, no_member_text, {}});
  auto id = requests_.add(
    remote_kind_of(request.kind), std::move(request.payload),
    deadline_of(now(self_), request.time_left, remote_request_timeout));
  if (id)
    clients_[id] = {request.id, to};
  else
    send_outcome(self_, to,
                 {request.id,
                  errc::overloaded,
                  {},
                  {},
                  "too many requests are waiting in this process",
                  {}});
}

/// Sends what can be sent, and sets the timer.
void remote_client_state::send_requests() {
  refuse_if_no_member_fits();
  auto time = now(self_);
  for (auto& x : requests_.take(time))
    post_as_sender(self_, endpoints_.at(x.to).gateway,
                   to_remote_text(x.content));
  auto next = std::min(next_look_,
                       requests_.next_deadline(time).value_or(next_look_));
  if (armed_for_ && *armed_for_ <= next)
    return;
  armed_for_ = next;
  wake_at(self_, next, wake{++wake_generation_});
}

void remote_client_state::refuse_if_no_member_fits() {
  std::string text;
  for (auto& [address, x] : endpoints_) {
    if (x.problem.empty())
      return;
    if (x.gateway)
      text = "nothing was done, since the state machine at " + address
             + " has other types: " + x.problem;
  }
  if (!text.empty())
    for (auto& x : requests_.close())
      answer(x.request, {{}, errc::invalid_argument, {}, {}, text, {}});
}

void remote_client_state::on(wake msg) {
  if (msg.generation != wake_generation_)
    return;
  armed_for_.reset();
  auto time = now(self_);
  end(requests_.expire(time));
  if (time - leader_named_at_ >= core::remote_requests::max_silence)
    know_leader(server_id{});
  if (time >= next_look_) {
    next_look_ = time + look_interval;
    look_at_members();
  }
  send_requests();
}

void remote_client_state::end(
  const std::vector<core::remote_requests::ended>& requests) {
  for (auto& x : requests) {
    outcome result;
    result.code = x.code;
    if (x.code == errc::outcome_unknown)
      result.text = "the member that had the request did not answer; it may or "
                    "may not have been executed";
    else
      result.text = "no member with a leader was reached in time; the request "
                    "was not executed and never will be"
                    + connection_problem();
    answer(x.request, std::move(result));
  }
}

/// Returns " (ADDRESS: REASON)" for a member that cannot be reached; empty if
/// there is none.
std::string remote_client_state::connection_problem() const {
  for (auto& [address, x] : endpoints_)
    if (!x.problem.empty())
      return " (" + address + ": " + x.problem + ")";
  return {};
}

void remote_client_state::answer(request_id id, outcome result) {
  auto client = std::move(clients_.at(id));
  clients_.erase(id);
  result.id = client.id;
  send_outcome(self_, client.to, std::move(result));
}

void remote_client_state::refuse(request_id id, const client_actor& to) const {
  post(self_, to, outcome{id, errc::rejected, {}, {}, no_member_text, {}});
}

// -- status -------------------------------------------------------------------

void remote_client_state::on(const get_status& msg) {
  status_report result;
  result.id = msg.id;
  result.value.term = term_;
  result.value.leader = leader_;
  result.value.members.value = members_;
  result.value.waiting_for = no_member_text;
  auto& about = result.value.symptoms;
  about.is_remote = true;
  if (msg.connections)
    for (auto& [address, x] : endpoints_)
      about.connections.push_back(
        {server_id{}, address, x.gateway && x.problem.empty(), x.problem});
  post(self_, msg.reply_to, std::move(result));
}

group_event remote_client_state::event() const {
  return {group_event::kind_t::leader, term_, role_name::follower, leader_, {}};
}

void remote_client_state::on(const subscribe& msg) {
  subscribers_.add(msg, event());
}

void remote_client_state::on(const stop_group& msg) {
  end(requests_.close());
  know_leader(server_id{});
  post(self_, dialer_, stop{});
  post(self_, msg.reply_to, stopped{});
  self_->quit();
}

} // namespace caf::raft
