#include "caf/raft/testing/scenario/scenario.hpp"

#include "caf/raft/testing/history.hpp"
#include "caf/raft/testing/scenario/scenario_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace caf::raft::testing {

namespace {

std::string joined(const std::vector<std::string>& args, size_t first) {
  std::string result;
  for (auto i = first; i < args.size(); ++i)
    result += (i == first ? "" : " ") + args[i];
  return result;
}

/// Checks that the sample store, which all scenarios use, accepts an operation.
std::string operation_of(const std::string& text) {
  auto x = parse_operation(fmt::format("0 0 - {} = unknown", text));
  if (!x)
    throw scenario_error("the sample store accepts `put KEY VALUE`, "
                         "`delete KEY` and `get KEY`, not `"
                         + text + "`");
  return text;
}

} // namespace

const std::map<std::string, scenario::command>& scenario::commands() {
  static const std::map<std::string, command> result{
    {"cluster", {&scenario::cluster}},
    {"group", {&scenario::group, 1}},
    {"election-timeout", {&scenario::election_timeout, 1}},
    {"heartbeat", {&scenario::heartbeat, 1}},
    {"advance", {&scenario::advance}},
    {"deliver", {&scenario::deliver}},
    {"drop", {&scenario::drop}},
    {"late", {&scenario::late}},
    {"run", {&scenario::run}},
    {"propose", {&scenario::propose}},
    {"read", {&scenario::read}},
    {"read-local", {&scenario::read_local}},
    {"transfer", {&scenario::transfer, 2}},
    {"snapshot", {&scenario::snapshot, 1}},
    {"stop", {&scenario::stop, 1}},
    {"live", {&scenario::live, 1}},
    {"join", {&scenario::join, 1}},
    {"add", {&scenario::add}},
    {"add-learner", {&scenario::add_learner}},
    {"remove", {&scenario::remove}},
    {"set", {&scenario::set_members}},
    {"promote", {&scenario::promote}},
    {"demote", {&scenario::demote}},
    {"move", {&scenario::move}},
    {"crash", {&scenario::crash, 2}},
    {"restart", {&scenario::restart, 1}},
    {"wipe", {&scenario::wipe, 1}},
    {"pause", {&scenario::pause, 1}},
    {"resume", {&scenario::resume, 1}},
    {"stall-disk", {&scenario::stall_disk, 1}},
    {"release-disk", {&scenario::release_disk, 1}},
    {"stall-reader", {&scenario::stall_reader, 1}},
    {"release-reader", {&scenario::release_reader, 1}},
    {"fail-disk", {&scenario::fail_disk, 1}},
    {"damage", {&scenario::damage, 2}},
    {"fill-disk", {&scenario::fill_disk, 2}},
    {"clear-disk", {&scenario::clear_disk, 1}},
    {"partition", {&scenario::partition}},
    {"cut", {&scenario::cut, 1}},
    {"break", {&scenario::break_connection, 2}},
    {"break-from", {&scenario::break_from, 2}},
    {"heal", {&scenario::heal, 0}},
    {"status", {&scenario::status}},
    {"log", {&scenario::log, 1}},
  };
  return result;
}

// -- the cluster --------------------------------------------------------------

void scenario::cluster(const words& args) {
  if (sim_)
    throw scenario_error("there is already a cluster");
  scenario_plan wanted;
  for (auto& x : args)
    wanted.add(x);
  for (auto id : wanted.down)
    if (id == 0 || id > wanted.cfg.members)
      throw scenario_error(fmt::format("there is no member {}", id));
  election_timeout_ = wanted.cfg.group.election_timeout;
  heartbeat_interval_ = wanted.cfg.group.heartbeat_interval;
  groups_ = wanted.cfg.groups;
  wanted.cfg.events = events_;
  sim_ = std::make_unique<sim_cluster>(wanted.cfg);
  sim_->network().hold_messages();
  for (auto& [number, x] : wanted.members) {
    auto id = server_id{number};
    for (auto group : groups_)
      if (!x.log.empty() || x.state.term)
        sim_->disk(id).put(group, x.state, x.log);
  }
  for (auto id : sim_->ids()) {
    for (auto group : groups_)
      sim_->rules().assume_committed(sim_->disk(id), group,
                                     index_t{wanted.committed});
    if (wanted.down.count(id.value) == 0)
      sim_->start(id);
  }
}

void scenario::group(const words& args) {
  auto wanted = group_id{parse_number(argument(args, 0))};
  sim();
  if (std::find(groups_.begin(), groups_.end(), wanted) == groups_.end())
    throw scenario_error("there is no group " + args[0]);
  group_ = wanted;
}

// -- time ---------------------------------------------------------------------

/// Advances the clock of one member until it campaigns.
void scenario::election_timeout(const words& args) {
  auto id = member_that_is_up(argument(args, 0));
  auto before = sim().view(id, group_);
  timespan passed{};
  while (passed < 3 * election_timeout_) {
    auto some = sim().fire_timer_of(id);
    if (!some)
      break;
    passed += *some;
    auto& now = sim().view(id, group_);
    if (now.role != before.role || now.term != before.term)
      return;
  }
  throw scenario_error("member " + args[0] + " does not campaign");
}

void scenario::heartbeat(const words& args) {
  sim().advance_clock_of(member_that_is_up(argument(args, 0)),
                         heartbeat_interval_);
}

/// Advances the clocks of some members, or the time of the whole cluster.
void scenario::advance(const words& args) {
  auto by = parse_duration(argument(args, 0));
  if (args.size() == 1)
    sim().run_for(by);
  for (auto id : members(args, 1))
    sim().advance_clock_of(member_that_is_up(to_string(id)), by);
}

// -- messages -----------------------------------------------------------------

void scenario::deliver(const words& args) {
  auto found = find(select(args));
  if (found.empty())
    throw scenario_error("no such message waits");
  for (auto x : found) {
    late_.erase(x);
    sim().network().deliver(x);
    sim().settle();
    note_messages();
  }
}

void scenario::drop(const words& args) {
  for (auto x : find(select(args))) {
    late_.erase(x);
    sim().network().drop(x);
  }
}

/// Holds messages back until `deliver late`.
void scenario::late(const words& args) {
  auto found = find(select(args));
  if (found.empty())
    throw scenario_error("no such message waits");
  late_.insert(found.begin(), found.end());
}

/// Delivers messages until none waits.
void scenario::run(const words& args) {
  constexpr size_t limit = 1000;
  for (size_t i = 0; i < limit; ++i) {
    auto found = find(select(args));
    if (found.empty())
      return;
    sim().network().deliver(found.front());
    sim().settle();
    note_messages();
  }
  throw scenario_error(
    fmt::format("messages still wait after {} deliveries", limit));
}

// -- clients ------------------------------------------------------------------

void scenario::propose(const words& args) {
  auto at = member_that_is_up(argument(args, 0));
  auto text = operation_of(joined(args, 1));
  if (text.starts_with("get "))
    throw scenario_error("`get` is a query, not a command. Use `read`");
  submit(at, request_kind::command, text);
}

void scenario::read(const words& args) {
  auto at = member_that_is_up(argument(args, 0));
  submit(at, request_kind::query, operation_of("get " + joined(args, 1)));
}

void scenario::read_local(const words& args) {
  auto at = member_that_is_up(argument(args, 0));
  submit(at, request_kind::local_query, operation_of("get " + joined(args, 1)));
}

void scenario::transfer(const words& args) {
  auto at = member_that_is_up(argument(args, 0));
  auto to = args.size() > 1 ? member(args[1]) : server_id{};
  sim().transfer(at, group_, to, {}, [this, at](const outcome& x) {
    answer(fmt::format("{} transfer -> {}", at.value,
                       x.code == errc::none ? "done" : to_string(x.code)));
  });
}

void scenario::snapshot(const words& args) {
  auto at = member_that_is_up(argument(args, 0));
  sim().snapshot(at, group_, {}, [this, at](const outcome& x) {
    answer(fmt::format("{} snapshot -> {}", at.value,
                       x.code == errc::none ? to_string(x.entry)
                                            : std::string{to_string(x.code)}));
  });
}

void scenario::stop(const words& args) {
  auto at = member_that_is_up(argument(args, 0));
  sim().stop(at, group_, 2 * election_timeout_,
             [this, at] { answer(fmt::format("{} stopped", at.value)); });
}

// -- faults -------------------------------------------------------------------

void scenario::crash(const words& args) {
  auto power = args.size() > 1;
  if (power && args[1] != "power")
    throw scenario_error("unknown kind of crash: " + args[1]
                         + ". Expected `power` or nothing");
  sim().crash(member_that_is_up(argument(args, 0)),
              power ? crash_kind::power : crash_kind::process);
}

void scenario::restart(const words& args) {
  auto id = member(argument(args, 0));
  if (sim().is_up(id))
    throw scenario_error("member " + args[0] + " is already up");
  sim().start(id);
}

void scenario::wipe(const words& args) {
  auto id = member(argument(args, 0));
  if (sim().is_up(id))
    throw scenario_error("member " + args[0] + " is up. Crash it first");
  sim().wipe(id);
}

void scenario::pause(const words& args) {
  sim().pause(member_that_is_up(argument(args, 0)));
}

void scenario::resume(const words& args) {
  sim().resume(member(argument(args, 0)));
}

void scenario::stall_disk(const words& args) {
  sim().stall_disk(member_that_is_up(argument(args, 0)));
}

void scenario::release_disk(const words& args) {
  sim().release_disk(member(argument(args, 0)));
}

void scenario::stall_reader(const words& args) {
  sim().stall_reader(member_that_is_up(argument(args, 0)));
}

void scenario::release_reader(const words& args) {
  sim().release_reader(member(argument(args, 0)));
}

void scenario::fail_disk(const words& args) {
  sim().fail_disk(member_that_is_up(argument(args, 0)));
}

void scenario::damage(const words& args) {
  sim().damage(member(argument(args, 0)), group_,
               index_t{parse_number(argument(args, 1))});
}

void scenario::fill_disk(const words& args) {
  sim().fill_disk(member(argument(args, 0)), parse_number(argument(args, 1)));
}

void scenario::clear_disk(const words& args) {
  sim().clear_disk(member(argument(args, 0)));
}

/// `partition 1 | 2 3`: no messages pass between the sides.
void scenario::partition(const words& args) {
  std::map<server_id, size_t> side_of;
  size_t side = 0;
  for (auto& x : args) {
    if (x == "|")
      ++side;
    else
      side_of[member(x)] = side;
  }
  if (std::ranges::all_of(side_of, [&](auto& x) {
        return x.second == side_of.begin()->second;
      }))
    throw scenario_error(
      "expected two sides or more, as in `partition 1 | 2 3`");
  for (auto& [from, x] : side_of)
    for (auto& [to, y] : side_of)
      if (x != y)
        sim().network().cut(from, to);
}

void scenario::cut(const words& args) {
  auto link = select(args);
  if (!link.from || !link.to)
    throw scenario_error("expected FROM->TO");
  sim().network().cut(*link.from, *link.to);
}

void scenario::break_connection(const words& args) {
  sim().network().break_connections(member(argument(args, 0)),
                                    member(argument(args, 1)));
}

/// `break-from 1 3`: breaks only the connections that 1 opened to 3, on which 1
/// sends.
void scenario::break_from(const words& args) {
  sim().network().break_connections_from(member(argument(args, 0)),
                                         member(argument(args, 1)));
}

void scenario::heal(const words&) {
  sim().network().mend_all();
}

// -- questions ----------------------------------------------------------------

/// Prints the whole status of some or all members again.
void scenario::status(const words& args) {
  for (auto id : args.empty() ? sim().ids() : members(args, 0))
    for (auto group : groups_)
      said_.erase({group, id});
}

/// Prints the entries on the disk, the last durable one, the term and the vote.
void scenario::log(const words& args) {
  auto id = member(argument(args, 0));
  auto* found = sim().disk(id).find(group_);
  auto line = fmt::format("{} log", id.value);
  if (found != nullptr && found->base.index)
    line += fmt::format(" [{}]", to_string(found->base));
  if (found != nullptr)
    for (auto& x : found->log)
      line += " " + to_string(x.id());
  auto state = found == nullptr ? hard_state{} : found->state;
  answer(fmt::format("{} durable={} term={} vote={}", line,
                     sim().disk(id).durable_index(group_).value,
                     state.term.value, state.voted_for.value));
}

} // namespace caf::raft::testing
