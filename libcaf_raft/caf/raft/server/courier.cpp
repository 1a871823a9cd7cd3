#include "caf/raft/server/courier.hpp"

#include "caf/raft/data/deadline.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/detail/type_tree.hpp"

#include <fmt/format.h>

namespace caf::raft {

namespace {

using in_machine::delivery_failure;

constexpr uint64_t ids_per_trip = core::channels::max_batch;

/// The pause of a channel after a failed trip; doubled each time.
constexpr timespan first_retry_pause = std::chrono::milliseconds(20);
constexpr timespan longest_retry_pause = std::chrono::seconds(1);

/// Messages count as stalled when no trip has succeeded for this many election timeouts.
constexpr int timeouts_until_stalled = 3;

timespan usual_patience(const settings& cfg) {
  return std::min(cfg.request_timeout, longest_wait / 16);
}

/// A slow link or a slow receiver may need longer than a request timeout. So the time for
/// the receiver is doubled whenever it was too short, up to this limit.
timespan most_patience(const in_machine::outgoing_message& x,
                       const settings& cfg) {
  constexpr size_t bytes_per_second = 2 << 10;
  return 8 * usual_patience(cfg)
         + std::chrono::seconds(x.command.size() / bytes_per_second);
}

/// Returns whether the commands of two machines have the same names. Machines of the same name may
/// have renamed some. Their own names prove little, since they lack the namespace.
bool have_same_commands(const detail::type_tree& x,
                        const detail::type_tree& y) {
  if (x.parts.empty() || y.parts.empty())
    return false;
  auto& own = x.parts[0].parts;
  auto& other = y.parts[0].parts;
  size_t common = 0;
  size_t equal = 0;
  for (size_t i = 0; i < std::min(own.size(), other.size()); ++i) {
    // All senders have notices.
    if (is_notice(own[i]) && is_notice(other[i]))
      continue;
    ++common;
    equal += own[i].name == other[i].name ? 1 : 0;
  }
  return equal == common || (x.name == y.name && 2 * equal > common);
}

/// Stricter than for clients: a shared query does not show that the commands mean the same.
bool are_named_alike(std::string_view ours, std::string_view theirs) {
  auto xs = detail::parse_versions(ours);
  auto ys = detail::parse_versions(theirs);
  for (auto& x : xs)
    for (auto& y : ys)
      if (have_same_commands(x.second, y.second))
        return true;
  return xs.empty() || ys.empty();
}

std::string reason_in(const outcome& x) {
  return x.text.empty() ? std::string{to_string(x.code)} : x.text;
}

std::string refusal_in(const outcome& x) {
  return x.code == errc::invalid_argument
           ? "the receiver may need an update. It says: " + reason_in(x)
           : reason_in(x);
}

} // namespace

courier::courier(scheduled_actor* server, const server_setup& env,
                 applier_actor applier, term_t term, const time_point& now)
  : self_(server),
    env_(env),
    applier_(std::move(applier)),
    term_(term),
    now_(now) {
  post(self_, applier_, collect_batches{term_});
}

courier::~courier() {
  post_from_outside(applier_, collect_batches{});
  env_.directory->stalled.set(env_.group, false);
}

// -- trips --------------------------------------------------------------------

/// No courier of this server has had these ids, so late answers find no trip.
request_id courier::take_ids() {
  return request_id{env_.directory->last_request_id += ids_per_trip};
}

courier::trip* courier::find_trip(request_id id) {
  auto i = trips_.find(id - id.value % ids_per_trip);
  return i == trips_.end() ? nullptr : &i->second;
}

void courier::on(batches_due& msg) {
  if (msg.term != term_)
    return;
  for (auto id : msg.empty)
    end_trouble(id);
  for (auto& x : msg.batches)
    begin(std::move(x));
}

void courier::begin(core::message_batch batch) {
  auto id = take_ids();
  auto usual = usual_patience(env_.cfg);
  auto before = troubles_.find(batch.channel);
  auto patience = before == troubles_.end()
                    ? usual
                    : std::max(usual, before->second.patience);
  // Each of the other steps answers within the timeout, unless its actor ends at that moment.
  auto deadline = now_ + patience + 3 * usual;
  auto& x
    = trips_
        .emplace_hint(trips_.end(), id,
                      trip{id, std::move(batch), now_, patience, deadline})
        ->second;
  deadlines_.emplace_hint(deadlines_.end(), deadline, id);
  if (x.batch.is_overflow)
    return settle(x, settle_returned(x.batch, delivery_failure::backlog_full));
  // One message is enough to find out whether the trouble is over.
  if (before != troubles_.end())
    x.batch.messages.resize(1);
  auto known = receivers_.find(x.batch.channel);
  if (known != receivers_.end() && known->second.id == x.batch.route
      && is_reachable(known->second))
    deliver(x, known->second);
  else
    look_up(x);
}

void courier::fail(trip& x, std::string problem) {
  x.problem = std::move(problem);
  end(x);
}

void courier::end(trip& x) {
  auto channel = x.batch.channel;
  if (x.problem.empty()) {
    end_trouble(channel);
    ended_.push_back(channel);
  } else {
    auto& known = trouble_of(x);
    known.report = {to_string(x.batch.to), x.batch.backlog, {}, x.problem};
    known.pause = std::clamp(2 * known.pause, first_retry_pause,
                             longest_retry_pause);
    paused_.emplace(now_ + known.pause, channel);
    if (now_ - known.since
        >= timeouts_until_stalled * env_.cfg.election_timeout)
      note_stalled(channel, true);
  }
  deadlines_.erase({x.deadline, x.id});
  trips_.erase(request_id{x.id});
}

void courier::turn_ends() {
  note_late_trips();
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_)
    fail(trips_.at(deadlines_.begin()->second), "there was no answer");
  while (!paused_.empty() && paused_.begin()->first <= now_)
    ended_.push_back(paused_.extract(paused_.begin()).mapped());
  if (!acknowledgment_ && !to_acknowledge_.empty())
    acknowledge();
  if (!ended_.empty())
    post(self_, applier_,
         collect_batches{term_, std::exchange(ended_, {}), !troubles_.empty()});
}

time_point courier::next_deadline() const {
  constexpr auto never = time_point::max();
  return std::min({next_late_trip(),
                   deadlines_.empty() ? never : deadlines_.begin()->first,
                   paused_.empty() ? never : paused_.begin()->first});
}

void courier::on(outcome_batch& msg) {
  for (auto& result : msg.outcomes) {
    if (result.id == acknowledgment_) {
      acknowledgment_ = {};
      for (auto id : std::exchange(acknowledged_, {}))
        if (auto* x = find_trip(id))
          note_commit(*x, result);
    } else if (auto* x = find_trip(result.id)) {
      if (x->receipts.empty())
        note_commit(*x, result);
      else
        note_receipt(*x, result);
    }
  }
}

// -- finding the receiver -----------------------------------------------------

void courier::look_up(trip& x) {
  auto& batch = x.batch;
  receivers_.erase(batch.channel);
  if (auto catalog = env_.directory->catalog();
      catalog
      && (env_.catalog || !batch.to.id || batch.to.id >= in_catalog::own_group))
    post(self_, catalog,
         find_receiver{x.id, env_.group, env_.name, batch.to, batch.route,
                       batch.was_routed, server()});
  else if (batch.to.id && !env_.catalog)
    found(x, env_.directory->find(batch.to.id));
  else
    fail(x, "this node runs no catalog, or was retired from it");
}

void courier::on(const receiver_found& msg) {
  if (auto* x = find_trip(msg.id))
    found(*x, msg.receiver);
}

void courier::found(trip& x, const result_of<message_receiver>& receiver) {
  if (!receiver)
    return fail(x, receiver.error().text);
  if (!receiver->id)
    return settle(x, settle_returned(x.batch,
                                     x.batch.was_routed
                                       ? delivery_failure::removed
                                       : delivery_failure::no_such_group));
  auto& known = receivers_[x.batch.channel] = {*receiver};
  if (known.id == x.batch.route)
    deliver(x, known);
  else
    route(x, known.id);
}

/// The next trip delivers the messages. Without a route in the log, another leader could
/// give them back as never sent.
void courier::route(trip& x, group_id to) {
  commit(x,
         {encode_operation({op::route{x.batch.channel, x.batch.route, to}})});
}

// -- delivering ---------------------------------------------------------------

bool courier::has_other_types(known_receiver& to,
                              const core::message_batch& batch) {
  auto& named = batch.messages.front().content.types.text;
  // All groups of a catalog have one state machine.
  if (!to.types || (!named && env_.catalog && !batch.to.id))
    return false;
  if (auto& expected = named ? *named : env_.types; expected != to.compared) {
    auto conflict = detail::type_conflict(expected, *to.types,
                                          detail::types_of::published_group);
    if (conflict.empty() && !are_named_alike(expected, *to.types))
      conflict = "its commands have other names";
    to.compared = expected;
    to.has_other_types = !conflict.empty();
    if (to.has_other_types)
      env_.say.warning(fmt::format("messages to group {} are refused: {}",
                                   to_string(batch.to), conflict));
  }
  return to.has_other_types;
}

void courier::deliver(trip& x, known_receiver& to) {
  auto& messages = x.batch.messages;
  auto known = troubles_.find(x.batch.channel);
  auto refuses = has_other_types(to, x.batch)
                 || (known != troubles_.end()
                     && known->second.too_large == messages.back().position);
  submit_batch all{{}, server()};
  all.requests.reserve(messages.size());
  for (size_t i = 0; i < messages.size(); ++i) {
    auto& command = messages[i].content.command;
    // A command that it cannot decode would stop the receiver.
    if (!refuses && to.can_decode != nullptr && !to.can_decode(command))
      break;
    auto version = refuses || to.version_of == nullptr ? 0
                                                       : to.version_of(command);
    all.requests.push_back(
      {.id = x.id + i,
       .kind = request_kind::operation,
       .payload = delivery_of(me_, x.batch, i, refuses, version),
       .time_left = x.patience,
       .source = env_.group.value});
  }
  if (all.requests.empty())
    return fail(x, "its state machine in this program does not know the "
                   "command");
  x.open = all.requests.size();
  x.receipts.resize(x.open, {core::receipt::kind_t::not_yet});
  post(self_, to.member, std::move(all));
}

void courier::note_receipt(trip& x, outcome& result) {
  auto place = result.id - x.id;
  if (result.code == errc::none)
    x.receipts.at(place) = core::decode_receipt(std::move(result.answer));
  // After any progress, the next trip follows at once.
  if (place == 0 && x.receipts[0].kind == core::receipt::kind_t::not_yet)
    x.problem = result.code == errc::none ? held_by_backup_text
                                          : refusal_in(result);
  if (place == 0 && result.code == errc::outcome_unknown
      && now_ - x.begun >= x.patience / 2)
    trouble_of(x).patience
      = std::min(2 * x.patience,
                 most_patience(x.batch.messages.front().content, env_.cfg));
  if (place == 0 && result.code == errc::too_large)
    trouble_of(x).too_large = x.batch.messages.front().position;
  if (--x.open == 0)
    settle(x, settle_delivered(x.batch, std::exchange(x.receipts, {})));
}

// -- settling -----------------------------------------------------------------

void courier::settle(trip& x, core::settlement what) {
  if (what.count == 0)
    return end(x);
  if (what.notices.empty()) {
    x.open = 1;
    to_acknowledge_.emplace_back(x.id, what.rest.value());
    return;
  }
  for (auto& notice : what.notices)
    core::fit_notice(notice, env_.cfg.max_command_bytes);
  if (what.rest)
    what.notices.push_back(core::acknowledgment_of({&*what.rest, 1}));
  commit(x, std::move(what.notices));
}

void courier::commit(trip& x, std::vector<bytes> operations) {
  submit_batch all{{}, server()};
  all.requests.reserve(operations.size());
  for (auto& payload : operations)
    all.requests.push_back({x.id, request_kind::operation, std::move(payload)});
  x.open = operations.size();
  post_self(self_, std::move(all));
}

void courier::acknowledge() {
  auto most = env_.cfg.max_command_bytes / (2 * sizeof(settled_range));
  auto count = std::clamp<size_t>(most, 1, to_acknowledge_.size());
  std::vector<settled_range> ranges;
  ranges.reserve(count);
  for (auto& [id, range] : std::span{to_acknowledge_}.first(count)) {
    acknowledged_.push_back(id);
    ranges.push_back(range);
  }
  to_acknowledge_.erase(to_acknowledge_.begin(),
                        to_acknowledge_.begin()
                          + static_cast<ptrdiff_t>(count));
  acknowledgment_ = take_ids();
  submit_batch request{{}, server()};
  request.requests.push_back({acknowledgment_, request_kind::operation,
                              core::acknowledgment_of(ranges)});
  post_self(self_, std::move(request));
}

void courier::note_commit(trip& x, const outcome& result) {
  if (result.code != errc::none)
    x.problem = "the sender cannot commit: " + reason_in(result);
  if (--x.open == 0)
    end(x);
}

// -- for operators ------------------------------------------------------------

courier::trouble& courier::trouble_of(const trip& x) {
  return troubles_.try_emplace(x.batch.channel, trouble{{}, x.begun})
    .first->second;
}

void courier::end_trouble(channel_id id) {
  if (troubles_.erase(id) > 0)
    note_stalled(id, false);
}

time_point courier::next_late_trip() const {
  auto i = trips_.upper_bound(last_late_);
  if (i == trips_.end())
    return time_point::max();
  return i->second.begun + timeouts_until_stalled * env_.cfg.election_timeout;
}

void courier::note_late_trips() {
  while (next_late_trip() <= now_) {
    auto& x = trips_.upper_bound(last_late_)->second;
    last_late_ = x.id;
    if (auto& report = trouble_of(x).report; report.problem.empty())
      report = {
        to_string(x.batch.to), x.batch.backlog, {}, "there is no answer yet"};
    note_stalled(x.batch.channel, true);
  }
}

void courier::note_stalled(channel_id id, bool is_stalled) {
  if (is_stalled ? stalled_.insert(id).second : stalled_.erase(id) > 0)
    env_.directory->stalled.set(env_.group, !stalled_.empty());
}

std::vector<in_machine::stalled_messages> courier::stalled() const {
  std::vector<in_machine::stalled_messages> result;
  for (auto id : stalled_) {
    auto& x = troubles_.at(id);
    result.emplace_back(x.report).waited = now_ - x.since;
  }
  return result;
}

} // namespace caf::raft
