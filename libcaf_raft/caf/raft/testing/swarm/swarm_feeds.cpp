#include "caf/raft/testing/swarm/swarm_feeds.hpp"

#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/feed.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace caf::raft::testing {

using namespace as_client;

namespace {

using std::chrono::milliseconds;

constexpr group_id followed_group{1};

constexpr std::string_view get_copied_key = "get k0";

/// The process runs this often. Its pages then have several commands, and it costs
/// little.
constexpr auto feed_tick = milliseconds(40);

bool changes_copied_key(std::string_view command) {
  return command.starts_with("put k0 ") || command.starts_with("delete k0 ")
         || command == "delete k0";
}

} // namespace

swarm_feeds::swarm_feeds(uint64_t seed)
  : rng_(~seed),
    keeps_copy_(seed % 2 == 1),
    remote_(rng_()) {
  // nop
}

swarm_feeds::~swarm_feeds() {
  // The cluster is gone.
  sim_ = nullptr;
  ++generation_;
}

void swarm_feeds::begin(sim_cluster& sim) {
  sim_ = &sim;
  first_members_ = sim.ids();
  remote_.start(sim, first_members_, feed_tick);
  subscribe();
  watch_members();
  sim.at(sim.now() + milliseconds(1000), [this] { disturb(); });
}

// -- subscribers --------------------------------------------------------------

void swarm_feeds::subscribe() {
  auto& group = remote_.client();
  auto handlers = [this, mine = ++generation_]() -> behavior {
    return {
      [this, mine](const applied_command& x) {
        if (mine == generation_)
          on_command(x);
      },
      [this, mine](const commands_compacted& x) {
        if (mine == generation_)
          on_gap(x.last);
      },
      [this, mine](applied_state at, const std::string& answer) {
        if (mine == generation_)
          on_state(at.last, answer);
      },
      [this, mine](const feed_ended& x) {
        if (mine == generation_)
          sim_->rules().complain("a feed has ended: " + x.reason.text);
      },
    };
  };
  subscriber_ = group.home_system().spawn(handlers);
  if (!keeps_copy_)
    return post_from_outside(
      group, subscribe_applied{actor_cast<applied_subscriber>(subscriber_),
                               seen_.place + 1});
  raft::detail::start_feed(
    group, actor_cast<strong_actor_ptr>(subscriber_),
    {.from = seen_.place ? seen_.place + 1 : index_t{},
     .state_query = to_bytes(get_copied_key),
     .state_message = [](applied_state at, bytes_view answer) {
       return make_message(at, std::string{as_text(answer)});
     }});
}

void swarm_feeds::watch_members() {
  watcher_ = remote_.client().home_system().spawn([this]() -> behavior {
    return {
      [this](const members_committed& x) {
        if (sim_ != nullptr)
          on_members(x);
      },
      [](const feed_ended&) { /* `demand_all` notices it */ },
    };
  });
  follow_members(remote_.client(), watcher_);
}

void swarm_feeds::on_command(const applied_command& x) {
  sim_->rules().on_heard(followed_group, server_id{}, seen_.place, x);
  seen_.place = x.entry.index();
  ++seen_.commands;
  if (keeps_copy_ && changes_copied_key(as_text(x.entry.payload()))) {
    copy_.apply(seen_.place, x.entry.payload());
    note_copy();
  }
  compare();
}

void swarm_feeds::on_gap(index_t last) {
  sim_->rules().on_compacted(followed_group, server_id{}, seen_.place, last);
  copies_[seen_.place + 1] = std::nullopt;
  seen_.place = last;
  ++seen_.gaps;
}

void swarm_feeds::on_state(index_t last, const std::string& answer) {
  on_gap(last);
  operation cell;
  cell.key = "k0";
  take_answer(cell, errc::none, as_bytes(answer));
  copy_ = sample_store{};
  if (cell.version > last.value)
    sim_->rules().complain(
      fmt::format("the state of entry {} in a feed includes entry {}",
                  last.value, cell.version));
  if (cell.result == op_result::ok)
    copy_.apply(index_t{cell.version}, to_bytes("put k0 " + cell.value));
  note_copy();
  compare();
}

void swarm_feeds::on_members(const members_committed& x) {
  auto& known = seen_.members;
  if (!known.empty() && x.index <= known.rbegin()->first)
    sim_->rules().complain(
      fmt::format("a feed tells of the members of entry {} after those of "
                  "entry {}",
                  x.index.value, known.rbegin()->first.value));
  known[x.index] = x.members;
}

// -- the copy -----------------------------------------------------------------

void swarm_feeds::note_copy() {
  copies_[seen_.place] = crc32c(0, copy_.query(as_bytes(get_copied_key)));
}

void swarm_feeds::probe() {
  remote_.submit(request_kind::query, to_bytes(get_copied_key),
                 std::chrono::seconds(2), [this](const outcome& x) {
                   if (x.code != errc::none || !x.entry.index)
                     return;
                   probes_[x.entry.index] = crc32c(0, x.answer);
                   compare();
                 });
}

void swarm_feeds::compare() {
  while (!probes_.empty() && probes_.begin()->first <= seen_.place) {
    auto probed = probes_.extract(probes_.begin());
    auto after = copies_.upper_bound(probed.key());
    if (after == copies_.begin() || !std::prev(after)->second)
      continue;
    ++seen_.comparisons;
    if (std::prev(after)->second != probed.mapped())
      sim_->rules().complain(
        fmt::format("the copy that follows a feed differs from the state "
                    "machine at entry {}",
                    probed.key().value));
  }
}

// -- faults, and the end ------------------------------------------------------

void swarm_feeds::disturb() {
  if (is_calm_)
    return;
  auto all = sim_->ids();
  auto member = all[rng_() % all.size()];
  auto pause = milliseconds(rng_() % 1500);
  if (keeps_copy_)
    probe();
  if (!subscriber_) {
    subscribe();
  } else if (auto what = rng_() % 8; what == 0) {
    remote_.break_connections(member);
  } else if (what == 1) {
    remote_.silence(member);
  } else if (what == 2) {
    ++generation_;
    anon_send_exit(std::exchange(subscriber_, {}), exit_reason::user_shutdown);
    pause *= 3;
  } else if (what < 6) {
    remote_.end_silence();
  }
  sim_->at(sim_->now() + pause, [this] { disturb(); });
}

/// Returns whether the newest members that the feed has told of are those of the
/// leader. Those before must be in its log, if that reaches back to them.
bool swarm_feeds::knows_members() {
  auto leader = sim_->leader();
  if (!leader || seen_.members.empty())
    return false;
  auto newest = newest_members(sim_->disk(leader), followed_group);
  if (newest.index != seen_.members.rbegin()->first)
    return false;
  auto* log = sim_->disk(leader).find(followed_group);
  for (auto& [index, members] : seen_.members)
    if (auto* x = log == nullptr ? nullptr : log->find(index);
        x != nullptr && (!x->configuration() || *x->configuration() != members))
      throw swarm_failure(fmt::format(
        "a feed has told of members that entry {} does not have", index.value));
  return true;
}

void swarm_feeds::demand_all(const std::vector<server_id>& members) {
  is_calm_ = true;
  remote_.end_silence();
  if (!subscriber_)
    subscribe();
  // The process cannot find a cluster that has left all of its first addresses.
  auto is_found = std::ranges::any_of(first_members_, [&](server_id id) {
    return std::ranges::find(members, id) != members.end()
           && !sim_->has_ended(id, followed_group)
           && sim_->present_address(id) == sim_cluster::address(id);
  });
  auto last = sim_->rules().last_command(followed_group);
  auto has_all = [&] { return seen_.place >= last && knows_members(); };
  if (is_found && !sim_->run_until(has_all, std::chrono::seconds(60)))
    throw swarm_failure(
      fmt::format("a minute after the cluster has recovered, a feed lacks {}",
                  seen_.place < last ? "commands" : "the newest members"));
  ++generation_;
  anon_send_exit(subscriber_, exit_reason::user_shutdown);
  anon_send_exit(watcher_, exit_reason::user_shutdown);
}

} // namespace caf::raft::testing
