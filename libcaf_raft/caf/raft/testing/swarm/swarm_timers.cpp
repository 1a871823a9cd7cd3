#include "caf/raft/testing/swarm/swarm_timers.hpp"

#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace caf::raft::testing {

using namespace as_client;

namespace {

constexpr group_id timed_group{1};
constexpr uint64_t timer_keys = 8;
constexpr timespan timed_session_ttl = std::chrono::milliseconds(1500);
constexpr timespan timed_request_time = std::chrono::seconds(2);

/// Enough for a few commits in a healthy cluster with the slowest links.
constexpr timespan timed_patience = std::chrono::seconds(30);

bytes set_timer(const std::string& key, wall_time due, session_id client = {}) {
  return to_bytes(
    fmt::format("put {} {}", key, sample_store::timer_value(due, client)));
}

} // namespace

swarm_timers::swarm_timers(sim_cluster& sim, uint64_t seed)
  : sim_(sim),
    rng_(seed * 0x8ebc6af09c88c6e3) {
  // nop
}

swarm_timers::~swarm_timers() {
  sim_.rules().timer_model = nullptr;
}

// -- the workload -------------------------------------------------------------

void swarm_timers::start() {
  sim_.rules().timer_model = [this](group_id id, auto& entry, auto command) {
    if (id == timed_group && entry.index > newest_.index)
      on_command(entry, command);
  };
  is_active_ = true;
  act();
  use_session();
}

void swarm_timers::faults_are_over() {
  check_lateness();
}

void swarm_timers::stop() {
  is_active_ = false;
}

void swarm_timers::act() {
  using std::chrono::milliseconds;
  auto key = fmt::format("{}{}", sample_store::timer_prefix,
                         rng_() % timer_keys);
  auto leader = sim_.leader();
  auto now = leader ? sim_.wall_clock_of(leader) : sim_.wall_clock();
  auto what = rng_() % 8;
  // Some are due about when they are applied, some together with others.
  auto due = what == 2 ? now : now + milliseconds(rng_() % 1500);
  if (what == 3)
    due = std::chrono::ceil<std::chrono::seconds>(due);
  auto command = what == 0   ? to_bytes("delete " + key)
                 : what == 1 ? set_timer(key, wall_time{}, present_)
                             : set_timer(key, due);
  send(request_kind::command, std::move(command), [](auto&) { /* nop */ });
  later(milliseconds(rng_() % 500), [this] { act(); });
}

/// A client opens a session, renews it for a while, and closes it or falls silent.
void swarm_timers::use_session() {
  later(timed_session_ttl / 3, [this] { use_session(); });
  auto id = present_;
  auto before = newest_.time;
  auto what = rng_() % 12;
  if (!id) {
    send(request_kind::operation,
         encode_operation({op::open_session{timed_session_ttl}}),
         [this, before](const outcome& x) {
           if (x.code != errc::none)
             return;
           present_ = session_id{x.entry.index.value};
           note_renewal(present_, before, x.entry.index);
         });
  } else if (what > 1) {
    send(request_kind::operation, encode_operation({op::renew_session{id}}),
         [this, id, before](const outcome& x) {
           if (x.code == errc::none)
             note_renewal(id, before, x.entry.index);
           else if (x.code == errc::session_ended && present_ == id)
             present_ = {};
         });
  } else if (present_ = {}; what == 0) {
    clients_[id].stays_until = wall_time::min();
    send(request_kind::operation, encode_operation({op::close_session{id}}),
         [](auto&) { /* nop */ });
  }
}

void swarm_timers::send(request_kind kind, bytes payload, const handler& f) {
  auto ids = sim_.ids();
  if (auto id = ids[rng_() % ids.size()]; sim_.is_up(id))
    sim_.submit(id, timed_group, kind, std::move(payload), timed_request_time,
                f);
}

void swarm_timers::later(timespan delay, const std::function<void()>& f) {
  sim_.at(sim_.now() + delay, [this, f] {
    if (is_active_)
      f();
  });
}

// -- the model ----------------------------------------------------------------

/// @param before A replicated time from before the renewal was sent.
void swarm_timers::note_renewal(session_id id, wall_time before, index_t at) {
  auto& x = clients_[id];
  x.renewed = std::max(x.renewed, at);
  if (x.stays_until != wall_time::min())
    x.stays_until = std::max(x.stays_until, before + timed_session_ttl);
  if (x.noticed && x.noticed < at)
    sim_.rules().complain(fmt::format("a timer says that a client is gone, but "
                                      "its session is open: {} at entry "
                                      "{}",
                                      id.value, at.value));
}

void swarm_timers::on_command(const entry_info& entry, bytes_view command) {
  newest_ = entry;
  auto text = as_text(command);
  if (text.substr(0, 32).find(sample_store::timer_prefix) == text.npos)
    return;
  auto x = *parse_operation(fmt::format("0 0 - {} = unknown", text));
  auto before = timers_.extract(x.key);
  if (x.kind == op_kind::put) {
    auto set = sample_store::timer_of(x.value);
    timers_[x.key] = {entry.index, set.due, set.client};
  } else if (!x.expected) {
    return; // Only the commands of timers name a version.
  } else if (!before || before.mapped().version.value != *x.expected) {
    sim_.rules().complain(fmt::format(
      "a timer fires twice, or after it was cancelled: '{}' at entry {}", text,
      entry.index.value));
  } else {
    on_fired(entry, before.mapped());
  }
}

void swarm_timers::on_fired(const entry_info& entry, const timer& x) {
  ++(x.client ? fired_for_clients_ : fired_by_time_);
  auto due = x.due;
  auto is_there = false;
  if (x.client) {
    auto& who = clients_[x.client];
    due = who.stays_until;
    is_there = who.renewed > entry.index;
    who.noticed = who.noticed ? who.noticed : entry.index;
  }
  if (entry.time < due || is_there)
    sim_.rules().complain(
      fmt::format("a timer fires early: that of entry {} at entry {}",
                  x.version.value, entry.index.value));
}

// -- lateness -----------------------------------------------------------------

/// A timer that is due must be proposed within an election timeout, or after the
/// round before it. Commits may take any time, so probes measure them.
void swarm_timers::check_lateness() {
  later(std::chrono::seconds(1), [this] { check_lateness(); });
  auto leader = sim_.leader();
  if (!leader)
    return;
  auto term = sim_.view(leader).term;
  auto due = timers_;
  std::erase_if(due, [now = sim_.wall_clock_of(leader)](auto& x) {
    return x.second.client || x.second.due > now;
  });
  auto judge = [this, due, leader] {
    for (auto& [key, x] : due)
      if (auto i = timers_.find(key);
          i != timers_.end() && i->second.version == x.version)
        sim_.rules().complain(fmt::format(
          "a timer is late: that of entry {}, while member {} leads",
          x.version.value, leader.value));
  };
  if (!due.empty())
    probe(leader, term, 1, [=, this] {
      sim_.at(sim_.now() + sim_.settings_of(leader).election_timeout,
              [=, this] { probe(leader, term, 2, judge); });
    });
}

/// Commits operations without an effect, one after the other, and gives up if one is refused or the
/// leader changes.
void swarm_timers::probe(server_id leader, term_t term, int times,
                         const std::function<void()>& then) {
  if (times == 0)
    return then();
  if (!is_active_ || !sim_.is_up(leader) || sim_.is_shutting_down(leader))
    return;
  sim_.submit(leader, timed_group, request_kind::operation,
              encode_operation({op::renew_session{}}), timed_request_time,
              [=, this](const outcome& x) {
                if (x.code == errc::session_ended && x.entry.term == term)
                  probe(leader, term, times - 1, then);
              });
}

// -- in a healthy cluster -----------------------------------------------------

void swarm_timers::demand_all(const std::vector<server_id>&) {
  while (!timers_.empty())
    complete(request_kind::command,
             to_bytes("delete " + timers_.begin()->first));
  auto opened
    = complete(request_kind::operation,
               encode_operation({op::open_session{timed_session_ttl}}));
  if (opened.code == errc::update_pending)
    return;
  session_id silent{opened.entry.index.value};
  note_renewal(silent, newest_.time, opened.entry.index);
  demand_fired(wall_time{}, silent);
  if (auto leader = sim_.leader())
    demand_fired(sim_.wall_clock_of(leader) + std::chrono::milliseconds(300),
                 {});
}

/// Sets a timer, and sends nothing more until it has fired.
void swarm_timers::demand_fired(wall_time due, session_id client) {
  auto key = fmt::format("{}last", sample_store::timer_prefix);
  complete(request_kind::command, set_timer(key, due, client));
  auto latest = newest_.time;
  auto is_far_off = [&] {
    auto leader = sim_.leader();
    return leader
           && std::max(latest, due)
                > sim_.wall_clock_of(leader) + timed_patience / 3;
  };
  if (!sim_.run_until([&] { return timers_.empty() || is_far_off(); },
                      timed_patience))
    throw swarm_failure(
      client ? "in a healthy cluster, a silent client is not noticed"
             : "in a healthy cluster, a timer does not fire");
  for (auto id : sim_.ids())
    latest = std::max(latest, sim_.wall_clock_of(id));
  if (!timers_.empty())
    complete(request_kind::command, to_bytes("delete " + key));
  else if (latest < due)
    throw swarm_failure("a timer fires before any clock has shown its time");
}

/// Repeats a request at the leader until it is done, or needs an update.
outcome swarm_timers::complete(request_kind kind, const bytes& payload) {
  for (auto end = sim_.now() + 2 * timed_patience; sim_.now() < end;) {
    auto result = std::make_shared<std::optional<outcome>>();
    if (auto leader = sim_.leader()) {
      sim_.submit(leader, timed_group, kind, payload, timed_patience,
                  [result](const outcome& x) { *result = x; });
      sim_.run_until([&] { return result->has_value(); }, 2 * timed_patience);
    }
    auto code = *result ? (*result)->code : errc::no_leader;
    if (code == errc::none || code == errc::update_pending
        || code == errc::session_ended)
      return **result;
    // A full member refuses at once, and gets room only if time passes.
    sim_.run_for(std::chrono::milliseconds(20));
  }
  throw swarm_failure("in a healthy cluster, a timer cannot be set");
}

} // namespace caf::raft::testing
