#include "caf/raft/testing/sim_cluster.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/testing/describe.hpp"
#include "caf/raft/testing/sent_once.hpp"
#include "caf/raft/testing/sim/sim_certificates.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace caf::raft::testing {

namespace {

/// Well above zero, since the actors treat a time of zero as "never".
constexpr time_point first_moment{std::chrono::seconds(1000)};

std::string text_of(request_kind kind, bytes_view payload) {
  auto text = describe(payload);
  switch (kind) {
    case request_kind::command:
      return text;
    case request_kind::query:
      return "read " + text;
    case request_kind::local_query:
      return "read locally " + text;
    case request_kind::operation:
      return "an operation";
    case request_kind::feed:
      return "the next changes";
    case request_kind::barrier:
      return "await everything acknowledged";
  }
  return text;
}

std::string text_of(const outcome& x) {
  if (x.code != errc::none)
    return fmt::format("{}{}{}", to_string(x.code), x.text.empty() ? "" : ", ",
                       x.text);
  std::string result = "done";
  if (x.entry.term && x.entry.index)
    result += ", entry " + to_string(x.entry);
  if (!x.answer.empty())
    result += ": " + describe(x.answer);
  return result;
}

} // namespace

sim_cluster::sim_cluster(cluster_settings cfg)
  : cfg_(std::move(cfg)),
    rng_(cfg_.seed),
    now_(first_moment),
    traffic_(std::make_unique<sent_once>()),
    net_(rng_) {
  rules_.set_text(cfg_.text);
  // Two versions of a state machine may save the same state differently.
  if (cfg_.make_first_machine)
    cfg_.probe.compares_states = false;
  // Experiments must not open the disk of a member.
  rules_.set_machine(cfg_.make_machine_of ? nullptr : cfg_.make_machine,
                     cfg_.probe);
  net_.conditions() = cfg_.network;
  net_.observe(this);
  net_.advance_to(now_);
  for (uint64_t i = 1; i <= cfg_.members; ++i)
    make_member(server_id{i});
  if (cfg_.formed)
    form_directories();
  for (auto& [group, nodes] : cfg_.nodes_of)
    for (auto& [id, x] : members_)
      x.disk.set_initial(group, voters_from(nodes.members));
}

sim_cluster::member& sim_cluster::make_member(server_id id) {
  auto& x = members_
              .emplace(std::piecewise_construct, std::tuple{id},
                       std::tuple{id, incarnation_t{rng_() | 1}})
              .first->second;
  x.disk.observe(&rules_);
  if (cfg_.write_through)
    x.disk.write_through();
  rules_.watch(x.disk);
  return x;
}

sim_cluster::~sim_cluster() {
  net_.observe(nullptr);
  for (auto& [id, x] : members_) {
    x.disk.observe(nullptr);
    x.process = nullptr;
  }
}

configuration_ptr
sim_cluster::voters_from(const std::set<server_id>& ids) const {
  std::vector<raft::member> all;
  all.reserve(ids.size());
  for (auto id : ids)
    all.push_back({id, address(id), members_.at(id).disk.incarnation()});
  return std::make_shared<configuration>(
    core::bootstrap_configuration(std::move(all)));
}

void sim_cluster::form_directories() {
  auto all = ids();
  auto initial = voters_from({all.begin(), all.end()});
  auto cluster = cluster_id{rng_() | 1};
  for (auto& [id, x] : members_)
    x.disk.form(cluster, initial);
}

// -- members ------------------------------------------------------------------

std::vector<server_id> sim_cluster::ids() const {
  std::vector<server_id> result;
  result.reserve(members_.size());
  for (auto& kvp : members_)
    result.push_back(kvp.first);
  return result;
}

std::vector<group_id> sim_cluster::groups_of(server_id id) const {
  auto result = cfg_.groups;
  std::erase_if(result, [&](group_id group) {
    auto i = cfg_.nodes_of.find(group);
    return i != cfg_.nodes_of.end() && !i->second.members.contains(id)
           && !i->second.spare.contains(id);
  });
  return result;
}

std::string sim_cluster::address(server_id id) {
  return fmt::format("member-{}:9021", id.value);
}

void sim_cluster::start(server_id id) {
  auto& x = members_.at(id);
  CAF_RAFT_ASSERT(!x.process);
  tell(member_started{id});
  process_settings cfg;
  cfg.member = id;
  cfg.addresses = x.addresses;
  if (cfg.addresses.empty())
    for (auto other : ids())
      cfg.addresses.push_back(present_address(other));
  cfg.join = x.joins;
  cfg.bootstrap_by_majority = x.by_majority;
  cfg.of_node = x.of_node;
  cfg.groups = groups_of(id);
  cfg.cfg = settings_of(id);
  auto is_old = cfg_.make_first_machine && x.starts < id.value % 3;
  auto usual = is_old ? sim_release::previous : sim_release::current;
  cfg.release = x.own_release.value_or(usual);
  if (cfg_.change_settings)
    cfg_.change_settings(id, cfg.release, cfg.cfg);
  cfg.make_machine = is_old ? cfg_.make_first_machine : cfg_.make_machine;
  cfg.make_machine_of = cfg_.make_machine_of;
  cfg.seed = rng_();
  cfg.log = cfg_.log;
  cfg.balance_rate = cfg_.balance_rate;
  cfg.application = cfg_.application;
  if (auto mode = x.own_tls.value_or(cfg_.tls); mode != tls_mode::off) {
    if (!certificates_)
      certificates_ = std::make_unique<sim_certificates>();
    cfg.tls = certificates_->policy_of(id, mode);
  }
  x.clock = {now_, now_, 0};
  if (!cfg_.in_order) {
    x.clock.own_origin += std::chrono::milliseconds(rng_() % 1'000'000);
    x.clock.drift_ppm
      = static_cast<int64_t>(rng_() % (2 * cfg_.max_drift_ppm + 1))
        - static_cast<int64_t>(cfg_.max_drift_ppm);
  }
  cfg.now = x.clock.own(now_);
  auto offset = cfg.now - now_;
  cfg.date_lag = offset - offset % std::max(cfg_.max_clock_offset, timespan{1});
  x.date_lag = cfg.date_lag;
  cfg.shows_states = cfg_.probe.compares_states;
  net_.reset_silent(id);
  x.views.clear();
  x.disk_busy_until.reset();
  x.disk_bytes_done = x.disk.bytes_written();
  x.disk_awake = false;
  x.paused = false;
  x.failed = false;
  x.shuts_down = false;
  ++x.starts;
  x.ended.clear();
  x.stopped.clear();
  process_listener& listener = *this;
  if (cfg_.real_files) {
    constexpr std::array<size_t, 3> journals{0, 256 << 10, 512 << 10};
    x.disk.use_files(journals[rng_() % journals.size()]);
  }
  x.process = std::make_unique<sim_process>(net_, x.disk, cfg, listener);
}

void sim_cluster::set_tls(server_id id, tls_mode mode) {
  members_.at(id).own_tls = mode;
}

void sim_cluster::set_release(server_id id, sim_release release) {
  members_.at(id).own_release = release;
}

void sim_cluster::replace_certificate(server_id id, server_id named) {
  CAF_RAFT_ASSERT(certificates_);
  certificates_->replace(id, named);
}

void sim_cluster::start_all() {
  for (auto id : ids())
    if (!is_up(id))
      start(id);
}

void sim_cluster::crash(server_id id, crash_kind how) {
  auto& x = members_.at(id);
  CAF_RAFT_ASSERT(x.process);
  tell(member_crashed{id, how});
  auto silent = how == crash_kind::power && !x.failed;
  net_.detach(id, silent);
  if (how == crash_kind::power)
    x.disk.lose_power(rng_);
  else
    x.disk.kill();
  x.process = nullptr;
  std::erase_if(stopping_, [&](auto& y) { return y.first.first == id; });
  lose_requests(id);
  lose_changes(id);
}

void sim_cluster::lose_requests(server_id at) {
  outcome unknown;
  unknown.code = errc::outcome_unknown;
  unknown.text = "the member is gone";
  std::vector<outcome_handler> lost;
  std::erase_if(requests_, [&](auto& x) {
    if (x.second.at != at)
      return false;
    if (x.second.on_outcome) {
      tell(request_answered{x.first, at, x.second.group, unknown.code,
                            text_of(unknown)});
      lost.push_back(std::move(x.second.on_outcome));
    }
    return true;
  });
  for (auto& f : lost)
    f(unknown);
}

bool sim_cluster::is_up(server_id id) const {
  return members_.at(id).process != nullptr;
}

bool sim_cluster::is_paused(server_id id) const {
  return members_.at(id).paused;
}

sim_disk& sim_cluster::disk(server_id id) {
  return members_.at(id).disk;
}

const group_event& sim_cluster::view(server_id id, group_id group) const {
  static const group_event nothing;
  auto& views = members_.at(id).views;
  auto i = views.find(group);
  return i == views.end() ? nothing : i->second;
}

server_id sim_cluster::leader(group_id group) const {
  server_id result;
  term_t newest;
  for (auto& [id, x] : members_) {
    if (!x.process)
      continue;
    auto& seen = view(id, group);
    if (seen.role == role_name::leader && seen.term > newest) {
      result = id;
      newest = seen.term;
    }
  }
  return result;
}

// -- clients ------------------------------------------------------------------

void sim_cluster::submit(server_id at, group_id group, request_kind kind,
                         bytes payload, timespan time_left, outcome_handler f,
                         const read_as::mode& mode) {
  auto must_see = kind == request_kind::local_query
                    ? rules_.ever_applied(group, at)
                    : rules_.acknowledged(group);
  // Other reads are as recent as their premises and their stamps say.
  if (kind != request_kind::local_query
      && mode.kind != read_as::kind::linearizable)
    must_see = index_t{};
  request pending{at, group, kind, must_see, std::move(f), nullptr};
  if (kind == request_kind::command) {
    rules_.on_submitted(group, payload);
    pending.payload = payload;
  } else if (kind == request_kind::operation) {
    if (auto x = decode_operation(payload); x && has_command(*x))
      rules_.on_submitted(group, x->command);
  }
  // Values may be long, so format them only if someone receives the events.
  auto text = cfg_.events ? text_of(kind, payload) : std::string{};
  auto id = add_request(std::move(pending), std::move(text));
  if (!refuses(at, id))
    process(at).submit(group, id, kind, std::move(payload), time_left, mode);
}

void sim_cluster::transfer(server_id at, group_id group, server_id to,
                           timespan time_left, outcome_handler f) {
  auto id = add_request({.at = at, .group = group, .on_outcome = std::move(f)},
                        to ? fmt::format("transfer to {}", to.value)
                           : std::string{"transfer"});
  if (!refuses(at, id))
    process(at).transfer(group, id, to, time_left);
}

void sim_cluster::snapshot(server_id at, group_id group, timespan time_left,
                           outcome_handler f) {
  auto id = add_request({.at = at, .group = group, .on_outcome = std::move(f)},
                        "snapshot");
  if (!refuses(at, id))
    process(at).snapshot(group, id, time_left);
}

void sim_cluster::ask_status(server_id at, group_id group, status_handler f,
                             bool connections) {
  auto id = add_request({.at = at, .group = group, .on_status = std::move(f)},
                        "");
  process(at).ask_status(group, id, connections);
}

void sim_cluster::stop(server_id at, group_id group, timespan time_left,
                       action f) {
  members_.at(at).stopped.insert(group);
  stopping_[{at, group}] = std::move(f);
  process(at).stop(group, time_left);
}

void sim_cluster::drain(server_id id, bool on, action then) {
  if (then)
    then = [this, then] { call_back(then); };
  process(id).drain(on, std::move(then));
}

size_t sim_cluster::open_requests() const {
  return requests_.size() + changes_.size();
}

sim_process& sim_cluster::process(server_id id) {
  auto& x = members_.at(id);
  CAF_RAFT_ASSERT(x.process);
  return *x.process;
}

/// A member that is down refuses the connection. That takes a moment, so that time passes
/// for a client that tries again at once.
bool sim_cluster::refuses(server_id member, request_id id) {
  if (is_up(member))
    return false;
  at(now_ + std::chrono::milliseconds(1), [this, member, id] {
    // The member may have started and crashed again.
    outcome refusal{
      .id = id, .code = errc::no_leader, .text = "the member is down"};
    if (requests_.contains(id))
      on_outcome(member, refusal);
    else if (changes_.contains(id))
      on_changed(member, {id, refusal.code, refusal.text, {}, {}});
  });
  return true;
}

/// @param text The text of the event; empty: report none.
request_id sim_cluster::add_request(request pending, std::string text) {
  ++last_request_;
  if (!text.empty())
    tell(
      request_made{last_request_, pending.at, pending.group, std::move(text)});
  requests_.emplace(last_request_, std::move(pending));
  return last_request_;
}

// -- events of members --------------------------------------------------------

void sim_cluster::on_outcome(server_id member, const outcome& result) {
  auto i = requests_.find(result.id);
  if (i == requests_.end() || !i->second.on_outcome) {
    rules_.complain(fmt::format("member {} answers a request twice, or one "
                                "that was never sent",
                                member.value));
    return;
  }
  auto found = std::move(i->second);
  requests_.erase(i);
  if (cfg_.events)
    tell(request_answered{result.id, member, found.group, result.code,
                          text_of(result)});
  if (found.kind == request_kind::command && result.code == errc::none)
    rules_.on_done(found.group, result.entry);
  else if (found.kind == request_kind::command
           && result.code != errc::outcome_unknown)
    rules_.on_not_done(found.group, found.payload);
  if ((found.kind == request_kind::query || found.kind == request_kind::barrier)
      && result.code == errc::none)
    rules_.on_read(found.group, member, found.must_see);
  if (found.kind == request_kind::local_query && result.code == errc::none)
    rules_.on_local_read(found.group, member, found.must_see);
  call_back([f = std::move(found.on_outcome), result] { f(result); });
}

void sim_cluster::on_status(server_id member, const status_report& report) {
  auto i = requests_.find(report.id);
  if (i == requests_.end() || !i->second.on_status) {
    rules_.complain(
      fmt::format("member {} reports its status twice", member.value));
    return;
  }
  auto f = std::move(i->second.on_status);
  requests_.erase(i);
  call_back([f = std::move(f), value = report.value] { f(value); });
}

void sim_cluster::on_event(server_id member, group_id group,
                           const group_event& event) {
  rules_.on_event(group, member, event);
  auto [i, is_first] = members_.at(member).views.try_emplace(group);
  auto& last = i->second;
  if (is_first)
    tell(role_changed{member, group, event.role,
                      std::max(event.term, stored_term(member, group))});
  else if (last.role != event.role || last.term != event.term)
    tell(role_changed{member, group, event.role, event.term});
  if (last.commit_index != event.commit_index)
    tell(commit_advanced{member, group, event.commit_index});
  last = event;
}

/// The first event after a start may come before the member has read its log.
term_t sim_cluster::stored_term(server_id member, group_id group) {
  auto* stored = disk(member).find(group);
  return stored == nullptr ? term_t{} : stored->state.term;
}

void sim_cluster::on_stopped(server_id member, group_id group) {
  auto i = stopping_.find({member, group});
  if (i == stopping_.end())
    return;
  auto f = std::move(i->second);
  stopping_.erase(i);
  call_back(std::move(f));
}

void sim_cluster::on_applied(server_id member, group_id group,
                             const entry_info& entry, bytes_view command) {
  mix(entry.index.value);
  rules_.on_applied(group, member, entry.index, command);
  rules_.on_time(group, member, entry);
  rules_.on_command(group, entry, command);
}

void sim_cluster::on_queried(server_id member, group_id group,
                             const observed_query& query) {
  rules_.on_queried(group, member, query);
}

void sim_cluster::on_answered(server_id member, group_id group, index_t index,
                              bytes_view answer) {
  rules_.on_answered(group, member, index, answer);
}

void sim_cluster::on_outbox(server_id member, group_id group, index_t index,
                            uint32_t checksum) {
  rules_.on_outbox(group, member, index, checksum);
}

void sim_cluster::on_kept(server_id member, group_id group, index_t last) {
  rules_.on_kept(group, member, last);
}

void sim_cluster::on_loaded(server_id member, group_id group) {
  if (auto* head = disk(member).snapshots().newest(group))
    rules_.on_loaded(group, member, head->last.index);
}

void sim_cluster::on_fatal(server_id member, const failure& why) {
  tell(member_failed{member, why.text});
  members_.at(member).failed = true;
  // A test may let a machine's own disk fail.
  if (why.code == errc::machine_failed && cfg_.probe.compares_states
      && !cfg_.make_machine_of)
    rules_.complain("the state machine of member " + to_string(member)
                    + " fails: " + why.text);
}

void sim_cluster::tell(run_event::content event) {
  if (cfg_.events)
    cfg_.events({now_ - first_moment, std::move(event)});
}

} // namespace caf::raft::testing
