#include "caf/raft/remote/remote_client.hpp"

#include "caf/raft/alarm.hpp"
#include "caf/raft/cluster/listening.hpp"
#include "caf/raft/core/requests/probe_schedule.hpp"
#include "caf/raft/core/requests/remote_requests.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/data/release.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/feed.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/remote/client_rights.hpp"
#include "caf/raft/remote/end_watch.hpp"
#include "caf/raft/remote/group_router.hpp"
#include "caf/raft/remote/local_member.hpp"
#include "caf/raft/server/event_subscribers.hpp"
#include "caf/raft/server/waiting_clients.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace caf::raft {

namespace {

/// The kind of group that a client serves, which decides how it finds the members.
enum class client_mode {
  /// A group without a catalog. The client connects at once, and learns of further members
  /// from the answers to its probes.
  published_group,
  /// The catalog's own group. The client's owner tells it where the nodes are.
  catalog,
  /// A group in a catalog, which knows where its members are. A process may have thousands
  /// of these clients, so an unused one sends nothing.
  group_in_catalog,
};

client_mode mode_for(const named_group& group) {
  if (!group.id)
    return client_mode::published_group;
  return group.name.empty() ? client_mode::catalog
                            : client_mode::group_in_catalog;
}

class remote_client_state {
public:
  using handle = remote_client_actor;
  static constexpr const char* name = "raft.remote_client";
  static constexpr bool is_shared = true;

  remote_client_state(scheduled_actor* self, remote_dialer dial,
                      const std::vector<std::string>& addresses,
                      std::string types, named_group group)
    : self_(self),
      dial_(std::move(dial)),
      types_(std::move(types)),
      group_(std::move(group)) {
    for (auto& x : addresses)
      endpoint_at(x).is_given = true;
    if (finds_members_itself())
      probes_.want_all();
    send_requests();
  }

  /// A member in this process gets requests first, which saves the network. Subscriptions
  /// and the stop also concern this actor, since the member may move to another node.
  template <class T>
  void take(T& msg) {
    using type = std::remove_const_t<T>;
    if constexpr (detail::takes<group_actor, T> //
                  && !list<subscribe, subscribe_applied, stop_group>::has<type>)
      if (local_.take(msg))
        return;
    on(msg);
  }

  // -- from clients -----------------------------------------------------------

  void on(submit& msg) {
    add(msg, {.id = msg.id, .alone = msg.reply_to});
    send_soon();
  }

  void on(submit_batch& msg) {
    for (auto& x : msg.requests)
      add(x, {.id = x.id, .batch = msg.reply_to});
    send_soon();
  }

  /// An idle client sends no probes, so its view may be old. The question then waits for
  /// the leader to answer a probe, but no longer than one round.
  void on(const get_status& msg) {
    auto time = now(self_);
    if (probes_.is_outdated(time))
      questions_due_ = time + core::probe_schedule::interval;
    if (time < questions_due_)
      questions_.push_back(msg);
    else
      report(msg);
    probes_.want_all();
    send_requests();
  }

  void on(const subscribe& msg) {
    if (local_.take(msg))
      return subscribers_.add(msg);
    forget_silent_leader();
    subscribers_.add(msg, event());
    send_requests();
  }

  void on(const subscribe_applied& msg) {
    detail::start_feed(actor_cast<as_client::feed_source>(self_),
                       actor_cast<strong_actor_ptr>(msg.who),
                       {.from = msg.from, .tells_end = false});
  }

  void on(const stop_group& msg) {
    stop_listener_ = msg.reply_to;
    stop_group order{msg.time_left, {}};
    local_.take(order);
    on(close_client{});
  }

  // -- from the catalog -------------------------------------------------------

  void on(const group_located& msg) {
    keep_endpoints({msg.addresses.begin(), msg.addresses.end()});
  }

  void on(const local_member_changed& msg) {
    if (local_.change(msg))
      for (auto& x : subscribers_.alive())
        post(self_, msg.member, subscribe{x});
  }

  void on(local_member_ended msg) {
    // Its last event has said that there is no leader.
    leader_ = {};
    if (local_.end(msg) && !closed_)
      closed_.emplace();
    send_requests();
    end_if_closed();
  }

  void on(const close_client& msg) {
    // The last request of a handle closes its session.
    if (sends_soon_ && !msg.is_removed)
      send_requests();
    closed_ = msg;
    for (auto& x : msg.moved)
      give_back(x);
    if (!msg.moved.empty())
      for (auto& x :
           std::exchange(subscribers_, event_subscribers{self_}).alive())
        post(self_, msg.moved.front(), subscribe{x});
    end_if_closed();
  }

  // -- requests that need a member --------------------------------------------

  void on(const ask_is_leader& msg) {
    post(self_, msg.reply_to, outcome{.id = msg.id, .answer = {std::byte{0}}});
  }

  void on(const confirm_leadership& msg) {
    refuse<outcome>(msg, errc::no_leader);
  }

  void on(const transfer_leadership& msg) {
    refuse<outcome>(msg);
  }

  void on(const request_snapshot& msg) {
    refuse<outcome>(msg);
  }

  void on(const get_log& msg) {
    refuse<log_page>(msg);
  }

  void on(const change_members& msg) {
    refuse<members_changed>(msg);
  }

  // -- from members, the dialer and the timer ---------------------------------

  void on(routed_answers& msg) {
    auto time = now(self_);
    for (auto& x : msg.all) {
      if (x.kind == remote_kind::probe) {
        on_probe(x);
        continue;
      }
      if (x.code == errc::no_leader || x.code == errc::removed
          || x.code == errc::machine_failed || x.code == errc::no_space)
        probes_.doubt_leader();
      else if (x.code == errc::none && is_write(x.kind)
               && term_t{x.term} == term_)
        probes_.confirm_leader();
      requests_.answered(std::move(x), time);
    }
    send_requests();
  }

  void on(forward_waiting) {
    sends_soon_ = false;
    send_requests();
  }

  void on(const remote_found& msg) {
    auto i = endpoints_.find(msg.address);
    if (i == endpoints_.end())
      return;
    auto& x = i->second;
    x.is_dialed = false;
    x.problem = msg.reason;
    x.refusal = msg.refusal;
    // Another program may listen there by now, so its types and cluster are checked
    // again.
    x.has_answered = x.is_foreign = false;
    if (!msg.link) {
      // Sessions must be renewed soon after an outage (`sessions::max_grace`).
      auto most = requests_.has_leader(now(self_)) ? longest_pause
                                                   : first_pause;
      x.pause = std::clamp(2 * x.pause, first_pause, most);
      x.next_dial = now(self_) + x.pause;
      if (msg.refusal != errc::none)
        send_requests();
      return;
    }
    x.pause = timespan{};
    x.link = actor_cast<receiver_of<routed_requests>>(msg.link);
    x.watch = watch_end(msg.link, [me = actor_cast<handle>(self_),
                                   address = msg.address] {
      post_from_outside(me, remote_lost{address});
    });
    send_probe(x);
  }

  void on(const remote_lost& msg) {
    if (auto i = endpoints_.find(msg.address); i != endpoints_.end()) {
      i->second.link = nullptr;
      i->second.watch = nullptr;
      i->second.is_foreign = false;
      i->second.refusal = errc::none;
      i->second.problem = "the connection was lost";
    }
    requests_.lost(msg.address);
    probes_.does_not_lead(msg.address);
    // Members may be replaced one by one, and no catalog would tell.
    if (mode_ != client_mode::group_in_catalog)
      probes_.want_all();
    send_requests();
  }

  void on(wake msg) {
    if (!alarm_.take(msg))
      return;
    auto time = now(self_);
    requests_.expire(time);
    forget_silent_leader();
    send_requests();
  }

private:
  /// The pause after a failure to connect; doubled each time.
  static constexpr timespan first_pause = std::chrono::milliseconds(400);
  static constexpr timespan longest_pause = std::chrono::seconds(5);

  static constexpr auto no_member_text
    = "this process is no member of the group; ask one of its members";

  static constexpr auto removed_group_text
    = "the group was removed; nothing was done";

  static constexpr auto other_group_text
    = "publishes another group than the other addresses";

  /// An address where a member publishes the group, or has done so.
  struct endpoint {
    /// All probes of this member have this id.
    uint64_t probe_id = 0;
    /// None if there is no connection.
    receiver_of<routed_requests> link;
    /// A connection outlives its clients, and must keep nothing of them.
    std::shared_ptr<void> watch;
    bool is_dialed = false;
    /// Why there is no connection, or why the member is unfit; empty
    /// if all is well, or before the first attempt has ended.
    std::string problem;
    /// Set if waiting does not solve the problem.
    errc refusal = errc::none;
    /// The member has answered on this connection.
    bool has_answered = false;
    /// The member belongs to another cluster. It counts as unreachable.
    bool is_foreign = false;
    /// It publishes another group than the member that has answered first. Outlasts the
    /// connection, since that first member may be the wrong one.
    bool has_other_group = false;
    /// When to try again after a failure, and how long to wait after the next.
    time_point next_dial;
    timespan pause{};
    /// The application has named this address.
    bool is_given = false;
    /// The last list of the members has it.
    bool is_listed = false;
  };

  /// Answers a request that needs a member.
  template <class Answer, class Request>
  void refuse(const Request& msg, errc code = errc::rejected) {
    Answer result;
    result.id = msg.id;
    result.code = code;
    result.text = no_member_text;
    post(self_, msg.reply_to, std::move(result));
  }

  void report(const get_status& msg) {
    forget_silent_leader();
    status result;
    result.group = group_.id;
    result.cluster = group_.cluster->load();
    result.term = term_;
    result.leader = leader_;
    result.members.value = members_;
    result.machine_version = versions_;
    result.waiting_for = no_member_text;
    result.symptoms.is_remote = true;
    result.symptoms.group_name = group_.name;
    if (msg.connections)
      for (auto& [address, x] : endpoints_)
        result.symptoms.connections.push_back(
          {server_id{}, address, x.link && x.problem.empty(), x.problem});
    post(self_, msg.reply_to, status_report{msg.id, std::move(result)});
  }

  void answer_questions() {
    questions_due_ = time_point::min();
    for (auto& x : std::exchange(questions_, {}))
      report(x);
  }

  /// Lets a handle and its feeds repeat requests at the group that has replaced this one.
  /// Operations belong to the sessions of this group, and snapshots are its own.
  void give_back(const receiver_of<submit, subscribe>& front) {
    auto is_repeated = [&](size_t client, remote_kind kind) {
      auto& from = clients_.at(client).alone;
      return kind == remote_kind::feed
             || (kind != remote_kind::operation && from
                 && from.id() == front.id());
    };
    for (auto& [client, x] : requests_.take_back(is_repeated)) {
      auto from = clients_.at(client);
      if (x.kind != remote_kind::feed)
        post(self_, front,
             submit{from.id,
                    request_kind_of(x.kind),
                    std::move(x.payload),
                    {},
                    from.alone,
                    x.mode.value_or(read_as::mode{})});
      else
        clients_.answer(
          {{.code = asks_for_snapshot(x) ? errc::rejected : errc::no_leader,
            .client = client,
            .text = removed_group_text}},
          {});
    }
  }

  /// The typed handle takes the end of this actor to mean that all answers have come.
  void end_if_closed() {
    if (!closed_ || local_.may_answer())
      return;
    requests_.expire(time_point::max());
    answer_clients();
    know_leader(server_id{});
    answer_questions();
    post(self_, stop_listener_, stopped{});
    self_->quit();
  }

  // -- members ----------------------------------------------------------------

  /// Adds the endpoint if it is new.
  endpoint& endpoint_at(const std::string& address) {
    auto& result = endpoints_[address];
    if (result.probe_id == 0)
      result.probe_id = ++last_probe_id_;
    return result;
  }

  bool finds_members_itself() const {
    return mode_ == client_mode::published_group;
  }

  /// Returns whether anybody needs to know the leader. Subscribers do not count while a
  /// local member sends them its events.
  bool is_used() const {
    return !requests_.empty() || !questions_.empty()
           || (!local_.may_answer() && !subscribers_.alive().empty());
  }

  void probe_members(time_point time) {
    if (time >= questions_due_)
      answer_questions();
    if (probes_.is_outdated(time))
      forget_refusals();
    if (auto confirmed = leader_ ? probes_.skip(time) : "";
        !confirmed.empty()) {
      leader_named_at_ = time;
      return requests_.seen(
        confirmed,
        {.term = term_.value, .leader = leader_.value, .leads = true}, time);
    }
    auto leader = probes_.begin(time);
    if (leader.empty())
      post(self_, group_.catalog, locate_group{group_.id});
    for (auto& [address, x] : endpoints_)
      if (leader.empty() ? finds_members_itself() || x.is_listed || x.is_given
                         : address == leader)
        reach(address, x);
  }

  /// A token or a file may have become valid while this client was idle.
  void forget_refusals() {
    for (auto& [address, x] : endpoints_)
      if (x.refusal != errc::none && !x.has_answered) {
        x.refusal = errc::none;
        x.next_dial = {};
      }
  }

  void reach(const std::string& address, endpoint& x) {
    if (x.link)
      send_probe(x);
    else if (now(self_) >= x.next_dial && !std::exchange(x.is_dialed, true))
      dial_({address, actor_cast<handle>(self_)});
  }

  void send_probe(const endpoint& x) {
    send(x, {{.id = x.probe_id, .wants_types = !x.has_answered}});
  }

  void send(const endpoint& to, std::vector<remote_request> all) {
    for (auto& x : all) {
      x.group = group_.id ? group_.id : group_.at_port;
      x.name = group_.name;
    }
    post(self_, to.link,
         routed_requests{std::move(all), actor_cast<handle>(self_)});
  }

  /// The group does not run at this member, or the client may not use it.
  void on_failed_probe(endpoint& from, const remote_answer& x) {
    from.problem = x.text;
    from.refusal = x.code == errc::rejected ? x.code : errc::none;
    // Another state machine may follow. Probes under way have not asked for its types.
    if (std::exchange(from.has_answered, false))
      from.probe_id = ++last_probe_id_;
  }

  void on_probe(const remote_answer& x) {
    auto i = std::ranges::find_if(endpoints_, [&](auto& y) {
      return y.second.probe_id == x.id;
    });
    if (i == endpoints_.end() || !i->second.link)
      return;
    auto& [address, from] = *i;
    if (!x.leads)
      probes_.does_not_lead(address);
    if (x.code != errc::none) {
      if (!from.is_foreign)
        on_failed_probe(from, x);
      return requests_.seen(address, {}, now(self_));
    }
    if (is_stranger(from, x)) {
      from.refusal = errc::none;
      probes_.does_not_lead(address);
      return requests_.seen(address, {}, now(self_));
    }
    if (!std::exchange(from.has_answered, true)) {
      from.problem = why_unfit(x);
      if (from.problem.empty())
        check_group(from, group_id{x.index});
    }
    from.refusal = from.problem.empty() ? errc::none : errc::invalid_argument;
    if (!from.problem.empty())
      return;
    auto time = now(self_);
    requests_.seen(address, x, time);
    // A member that is behind would bring back a former leader and former members.
    if (term_t{x.term} < term_)
      return;
    auto is_newer = term_t{x.term} > term_;
    term_ = term_t{x.term};
    if (is_newer)
      probes_.forget_leader();
    if (x.leader != 0)
      leader_named_at_ = time;
    // A member that is cut off knows no leader while the others have one.
    if (x.leader != 0 || is_newer || !requests_.has_leader(time))
      know_leader(server_id{x.leader});
    know_members(address, x.content);
    if (!x.leads)
      return;
    // The others serve its clients, so they have to be heard, too.
    if (!x.applies_nothing())
      probes_.leads(address);
    versions_ = x.versions.value_or(machine_version_status{});
    answer_questions();
  }

  /// Returns whether a member is not known to be ours, and notes why. Its group and its
  /// types then say nothing about this client.
  bool is_stranger(endpoint& from, const remote_answer& probe) {
    if (!from.is_foreign && !belongs_to_us(probe.cluster)) {
      from.is_foreign = true;
      from.problem = fmt::format(
        "belongs to another cluster, {}, and this client stays with {}",
        to_string(probe.cluster), to_string(group_.cluster->load()));
    }
    if (from.is_foreign)
      return true;
    // A member with 0.3.0 names no cluster either, but is of no use without a leader.
    if (!knows_cluster() || from.has_answered || probe.cluster
        || probe.leader != 0)
      return false;
    from.problem = "names neither its cluster nor a leader";
    return true;
  }

  bool knows_cluster() const {
    return static_cast<bool>(group_.cluster->load());
  }

  /// The first member that names its cluster decides which one is ours.
  bool belongs_to_us(cluster_id theirs) const {
    cluster_id ours;
    return !theirs || group_.cluster->compare_exchange_strong(ours, theirs)
           || ours == theirs;
  }

  void check_group(endpoint& from, group_id theirs) {
    if (!first_group_)
      first_group_ = theirs;
    from.has_other_group = theirs && theirs != first_group_;
    if (from.has_other_group)
      from.problem = other_group_text;
  }

  /// Returns why a member gets no requests, as a sentence without its subject;
  /// empty if it gets them.
  std::string why_unfit(const remote_answer& probe) const {
    if (!probe.takes_operations)
      return release_problem(library_release{});
    auto conflict = detail::type_conflict(types_, probe.types,
                                          detail::types_of::published_group);
    return conflict.empty() ? conflict : "has other types: " + conflict;
  }

  /// Nobody tells a client that it is cut off, so silence has to count as "no leader".
  void forget_silent_leader() {
    if (now(self_) - leader_named_at_ >= core::remote_requests::max_silence)
      know_leader(server_id{});
  }

  void know_leader(server_id leader) {
    if (std::exchange(leader_, leader) != leader && !local_.may_answer())
      subscribers_.publish(event());
  }

  group_event event() const {
    return {group_event::kind_t::leader, term_, role_name::follower, leader_,
            index_t{}};
  }

  /// A configuration has only the addresses for Raft. So the client assumes that all
  /// members publish the group at the same port as the member that has answered.
  void know_members(const std::string& told_by, bytes_view members) {
    auto found = wire::decode_configuration(members);
    if (!found)
      return;
    members_ = *found;
    if (!finds_members_itself())
      return;
    auto port = told_by.substr(told_by.rfind(':'));
    std::set<std::string> present;
    for (auto& x : members_->members) {
      auto address = x.address.substr(0, x.address.rfind(':')) + port;
      // A loopback address means another machine here than it does there.
      auto is_elsewhere = is_loopback(address) && !is_loopback(told_by);
      if (!is_wildcard(address) && !is_elsewhere)
        present.insert(address);
    }
    keep_endpoints(present);
  }

  /// Adds these endpoints, and forgets those that the application has not named and
  /// that are gone.
  void keep_endpoints(const std::set<std::string>& present) {
    for (auto& address : present)
      if (auto& x = endpoint_at(address);
          !x.is_listed && !x.is_given && (finds_members_itself() || is_used()))
        reach(address, x);
    for (auto& [address, x] : endpoints_)
      x.is_listed = present.contains(address);
    std::erase_if(endpoints_, [](auto& kvp) {
      auto& x = kvp.second;
      return !x.is_given && !x.link && !x.is_dialed && !x.is_listed;
    });
  }

  // -- requests ---------------------------------------------------------------

  /// @tparam Request `submit` or `batched_request`.
  template <class Request>
  void add(Request& x, waiting_clients::client from) {
    auto client = clients_.add(std::move(from));
    if (x.kind == request_kind::barrier)
      return clients_.answer(
        {{.code = errc::rejected, .client = client, .text = no_member_text}},
        {});
    remote_request content{.kind = remote_kinds.at(static_cast<size_t>(x.kind)),
                           .payload = std::move(x.payload)};
    if (x.mode.kind != read_as::kind::linearizable)
      content.mode = x.mode;
    requests_.add(client, std::move(content),
                  deadline_of(now(self_), x.time_left, group_.request_timeout));
  }

  /// Sends what can be sent, answers what has ended, and sets the timer.
  void send_requests() {
    auto time = now(self_);
    if (time >= probes_.due(is_used()))
      probe_members(time);
    refuse_if_no_member_fits();
    if (auto orders = requests_.take(time); !orders.all.empty())
      send(endpoints_.at(orders.to), std::move(orders.all));
    answer_clients();
    auto next = std::min(probes_.due(is_used()), requests_.next_deadline());
    alarm_.ring_by(self_, next);
  }

  /// Requests that arrive together are sent together.
  void send_soon() {
    if (sends_soon_)
      return;
    sends_soon_ = has_more_messages(self_);
    if (sends_soon_)
      post_self(self_, forward_waiting{});
    else
      send_requests();
  }

  /// Waiting does not help if all members that answer have other types or refuse this
  /// client, so requests fail at once. Members that are unreachable or foreign are no
  /// reason for that by themselves.
  void refuse_if_no_member_fits() {
    const std::pair<const std::string, endpoint>* unfit = nullptr;
    auto may_fit = false;
    size_t refusals = 0;
    size_t strangers = 0;
    for (auto& x : endpoints_) {
      // The application has named both groups, so it is unknown which one it means.
      if (x.second.is_given && x.second.has_other_group)
        return refuse_for(x.first, errc::invalid_argument, other_group_text);
      may_fit = may_fit || x.second.problem.empty();
      strangers += x.second.is_foreign ? 1 : 0;
      if (x.second.refusal == errc::none)
        continue;
      ++refusals;
      if (unfit == nullptr || x.second.link)
        unfit = &x;
    }
    if (unfit == nullptr || may_fit)
      return;
    // A port that refuses the connection does not tell whether it is of our cluster. So
    // there must be as many of these as there are members, or no other addresses.
    auto most = std::min(endpoints_.size() - strangers,
                         members_ ? members_->members.size() : SIZE_MAX);
    if (unfit->second.link || refusals >= most || !knows_cluster())
      refuse_for(unfit->first, unfit->second.refusal, unfit->second.problem);
  }

  void refuse_for(const std::string& address, errc code,
                  const std::string& problem) {
    requests_.refuse_all(code, "nothing was done, since the member at "
                                 + address + " " + problem);
  }

  void answer_clients() {
    auto ended = requests_.take_ended();
    auto is_removed = closed_ && closed_->is_removed;
    for (auto& x : ended) {
      if (x.code != errc::no_leader)
        continue;
      if (!is_removed) {
        x.text = why_no_leader();
      } else if (closed_->moved.empty()) {
        x.code = errc::rejected;
        x.text = removed_group_text;
      } else {
        x.text = "the group was replaced by a restore; nothing was done";
      }
    }
    clients_.answer(std::move(ended), {});
  }

  /// Names one problem. Another cluster and a refusal come first, since they need an
  /// operator. An address that the application has not named may be of another port.
  std::string why_no_leader() const {
    std::string text
      = "no member with a leader was reached in time; nothing was done";
    auto worst = std::ranges::max_element(endpoints_, {}, [](auto& x) {
      return std::tuple{x.second.is_foreign, x.second.refusal != errc::none,
                        !x.second.problem.empty(), x.second.is_given};
    });
    if (worst == endpoints_.end() || worst->second.problem.empty())
      return text;
    return fmt::format("{} ({}: {})", text, worst->first,
                       worst->second.problem);
  }

  scheduled_actor* self_;
  remote_dialer dial_;
  std::string types_;
  named_group group_;
  client_mode mode_ = mode_for(group_);
  local_member local_{self_};
  std::optional<close_client> closed_;
  stop_listener stop_listener_;
  std::map<std::string, endpoint> endpoints_;
  uint64_t last_probe_id_ = 0;
  group_id first_group_;
  core::remote_requests requests_;
  /// A `forward_waiting` is on its way.
  bool sends_soon_ = false;
  waiting_clients clients_{self_};
  core::probe_schedule probes_;
  /// They have come while this client was idle, and wait for one round of probes.
  std::vector<get_status> questions_;
  time_point questions_due_ = time_point::min();
  alarm<wake> alarm_;
  // The state of the group, as the newest answer has told it.
  term_t term_;
  server_id leader_;
  /// When a member has last named a leader.
  time_point leader_named_at_;
  configuration_ptr members_;
  /// As the leader has last reported them.
  machine_version_status versions_;
  event_subscribers subscribers_{self_};
};

} // namespace

remote_client_actor spawn_remote_client(actor_system& sys, placement where,
                                        remote_dialer dial,
                                        std::vector<std::string> addresses,
                                        std::string types, named_group group) {
  return spawn_at<remote_client_state>(sys, where, std::move(dial),
                                       std::move(addresses), std::move(types),
                                       std::move(group));
}

} // namespace caf::raft
