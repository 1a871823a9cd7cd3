#include "caf/raft/explain.hpp"

#include "caf/raft/cluster/awaited_snapshot.hpp"
#include "caf/raft/cluster/clock_offset.hpp"
#include "caf/raft/core/lag_watch.hpp"
#include "caf/raft/core/ledger/versions.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/data/renewal.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <utility>

// Each rule adds what it finds in the status.

namespace caf::raft::explaining {

namespace {

using ids = std::vector<server_id>;
using enum log_level;

/// Under load, members usually lack fewer committed entries than this.
constexpr uint64_t many_entries = 1000;

/// Candidates repeat their requests within two election timeouts, so older
/// answers than this many are outdated.
constexpr int valid_timeouts = 3;

/// `advise` and `about` complete the finding that was added last.
struct findings {
  template <class... Ts>
  findings& add(std::string_view code, log_level level,
                fmt::format_string<Ts...> text, Ts&&... xs) {
    all.push_back({code, level, fmt::format(text, std::forward<Ts>(xs)...)});
    return *this;
  }

  findings& advise(std::string_view advice) {
    all.back().advice = advice;
    return *this;
  }

  void about(ids members) {
    all.back().members = std::move(members);
  }

  std::vector<finding> all;
};

// -- the status ---------------------------------------------------------------

bool takes_part(const status& x) {
  return x.waiting_for.empty() && x.members.value != nullptr;
}

bool leads(const status& x) {
  return takes_part(x) && x.role == role_name::leader;
}

bool campaigns(const status& x) {
  return x.role == role_name::candidate || x.role == role_name::pre_candidate;
}

/// Returns whether a time is longer than usual. Zero means that nothing waits.
bool is_long(const status& x, timespan time) {
  return time > timespan{} && time >= x.symptoms.election_timeout;
}

bool contains(const ids& xs, server_id id) {
  return std::find(xs.begin(), xs.end(), id) != xs.end();
}

/// Returns the members whose connections meet a condition.
template <class F>
ids members_with(const status& x, F condition) {
  ids result;
  for (auto& y : x.symptoms.connections)
    if (condition(y))
      result.push_back(y.id);
  return result;
}

bool has_failed(const connection_status& x) {
  return !x.connected && !x.problem.empty();
}

bool is_unreachable(const status& x, server_id id) {
  return contains(members_with(x, has_failed), id);
}

/// The members to which this one cannot connect. Before it knows the members,
/// all nodes that it looks for.
ids unreachable(const status& x) {
  return members_with(x, [&](auto& y) {
    return has_failed(y)
           && (!x.members.value || core::find_member(*x.members.value, y.id));
  });
}

/// Whether the configuration still names the directory that this member has lost.
bool awaits_readmission(const status& x) {
  auto* self = core::find_member(*x.members.value, x.id);
  return self != nullptr && self->incarnation && x.incarnation
         && self->incarnation != x.incarnation;
}

bool may_have_majority(const status& x) {
  return core::is_quorum(*x.members.value, [&](server_id id) {
    return id == x.id ? !awaits_readmission(x) : !is_unreachable(x, id);
  });
}

// -- text ---------------------------------------------------------------------

std::string text_of(timespan x) {
  return fmt::format("{:.1f} s", std::chrono::duration<double>(x).count());
}

/// "member 2, member 3"
std::string text_of(const ids& xs) {
  std::vector<std::string> result;
  for (auto id : xs)
    result.push_back("member " + to_string(id));
  return fmt::format("{}", fmt::join(result, ", "));
}

/// "member 2 at b:2 (Connection refused), member 3 at c:3 (no answer in time)"
std::string with_problems(const status& x, const ids& xs) {
  std::vector<std::string> result;
  for (auto& y : x.symptoms.connections)
    if (contains(xs, y.id))
      result.push_back(fmt::format("member {} at {} ({})", y.id.value,
                                   y.address,
                                   y.connected ? y.tls_problem : y.problem));
  return fmt::format("{}", fmt::join(result, ", "));
}

/// Returns what helps against lost connections: `usual`, unless TLS or the
/// release of the member is the reason for some of them.
std::string help_with(const status& x, const ids& xs, std::string usual) {
  auto count = [&](const char* words) {
    return std::ranges::count_if(x.symptoms.connections, [&](auto& y) {
      return contains(xs, y.id) && y.problem.find(words) != std::string::npos;
    });
  };
  auto refused = count("with TLS");
  auto too_old = count("too old");
  std::vector<std::string> result;
  if (refused > 0)
    result.emplace_back("All members need valid certificates of an authority "
                        "that the others trust, the same TLS mode, and right "
                        "clocks.");
  if (too_old > 0)
    result.emplace_back(
      "Update the members by one release at a time: if most of them are too "
      "old, first run the release in between here, too.");
  if (result.empty() || refused + too_old < std::ssize(xs))
    result.push_back(std::move(usual));
  return fmt::format("{}", fmt::join(result, " "));
}

// -- a process that is not a member -------------------------------------------

void remote(const status& x, findings& to) {
  auto& all = x.symptoms.connections;
  auto is_connected = std::ranges::any_of(all, &connection_status::connected);
  std::vector<std::string> missing;
  for (auto& y : all)
    if (has_failed(y))
      missing.push_back(fmt::format("{} ({})", y.address, y.problem));
  if (!missing.empty())
    to.add("unreachable", is_connected ? warning : error,
           "This process cannot reach the group at {}.",
           fmt::join(missing, ", "))
      .advise("Start what is down, and repair the network. Each member has to "
              "publish the group.");
  to.add("not_a_member", info,
         "This process is not a member of the group, so it does not know what "
         "the members wait for.")
    .advise("Ask a member for its explanation.");
}

// -- a member that cannot take part -------------------------------------------

void outside(const status& x, findings& to) {
  if (x.symptoms.is_removed)
    to.add("removed", error, "This member was removed from the group.")
      .advise("Send requests to another member. To use this machine again, "
              "start it with a new id and an empty directory.");
  else if (!x.cluster)
    to.add("no_cluster", error,
           "This member does not belong to a cluster yet: {}.", x.waiting_for)
      .advise("The first start of a cluster needs its members at the same "
              "time, with the same list. A member that joins a running cluster "
              "has to be added there, too. One that lost its directory waits "
              "for a leader; if most voters lost theirs, there can be none, "
              "and a new cluster is needed.");
  else if (x.machine_version.is_halted)
    to.add("halted", error, "This member is halted: {}.",
           x.machine_version.problem)
      .advise(
        "Correct the program, or skip the entry with kvctl catalog mend. If "
        "this member's database is lost, move the group away from this node.");
  else if (!x.machine_version.problem.empty())
    to.add("cannot_follow", error,
           "This member stores the log, but does not apply it: {}.",
           x.machine_version.problem)
      .advise("Until then, send requests to another member.");
  else if (x.waiting_for == core::cannot_begin_text)
    to.add("cannot_follow", error, "This member cannot serve: {}.",
           x.waiting_for)
      .advise("Give all members the same program.");
  else if (x.waiting_for == core::far_behind_text && !x.symptoms.is_loading)
    to.add("starting", info, "This member cannot serve yet: {}.", x.waiting_for)
      .advise("If that lasts, its disk or the network to it is too slow for "
              "the writes, or it waits for a snapshot. Ask the leader.");
  else if (!x.waiting_for.empty())
    to.add(x.symptoms.is_loading ? "loading_snapshot" : "starting", info,
           "This member cannot serve yet: {}.", x.waiting_for);
}

void member_list(const status& x, findings& to) {
  if (auto& problem = x.symptoms.list_problem; !problem.empty())
    to.add("wrong_member_list", warning, "This member serves, but {}.", problem)
      .advise(
        "If the list is what is wrong, correct it and restart this member.");
}

// -- the disk -----------------------------------------------------------------

void disk(const status& x, findings& to) {
  auto waits = x.symptoms.log_waits.value_or(timespan{});
  if (!x.trouble.empty())
    to.add("disk_full", error, "This member cannot store writes: {}.",
           x.trouble)
      .advise(
        x.trouble == snapshot_too_large_text
          ? "Raise that setting, or --max-data of kvnode, and restart this "
            "member."
          : "Free space on the disk of the data directory. The member then "
            "continues by itself.");
  else if (is_long(x, waits))
    to.add("disk_stuck", error,
           "The disk has stored nothing for {}, although writes wait for it.",
           text_of(waits))
      .advise("Check the disk, and what else uses it. If it does not recover, "
              "stop this member, provided that a majority of the voters stays "
              "up without it.");
}

// -- connections --------------------------------------------------------------

constexpr auto leader_unreachable_advice
  = "Send requests to another member, and repair the network between this one "
    "and the leader.";

void connections(const status& x, findings& to) {
  auto away = unreachable(x);
  if (away.empty())
    return;
  std::string advice;
  // A learner names its last leader until it hears another.
  auto has_no_leader
    = !x.leader || (x.role == role_name::learner && contains(away, x.leader));
  auto votes = [&](server_id id) {
    return core::is_voter(*x.members.value, id);
  };
  if (takes_part(x) && has_no_leader && !may_have_majority(x)
      && std::ranges::any_of(away, votes)) {
    std::erase_if(away, std::not_fn(votes));
    to.add("no_majority", error,
           "No leader can be elected here: too many voters are unreachable. "
           "Missing: {}.",
           with_problems(x, away));
    advice = "Start these members with their directories, or repair the "
             "network between them and this one.";
  } else if (x.leader && contains(away, x.leader)) {
    to.add("leader_unreachable", error,
           "Requests at this member wait, since it cannot reach the leader. "
           "Missing: {}.",
           with_problems(x, away));
    advice = leader_unreachable_advice;
  } else {
    to.add("unreachable", warning, "This member cannot reach {}.",
           with_problems(x, away));
    advice = "Start what is down, and repair the network. To replace a member "
             "that is lost for good, change the members.";
  }
  to.advise(help_with(x, away, advice)).about(away);
}

/// For the cases that `connections` cannot see.
void leader_contact(const status& x, findings& to) {
  if (x.symptoms.is_leader_unreachable && !contains(unreachable(x), x.leader))
    to.add("leader_unreachable", error,
           "Requests at this member wait, since it cannot reach the leader: "
           "member {} does not get its messages, or does not answer.",
           x.leader.value)
      .advise(leader_unreachable_advice)
      .about({x.leader});
}

void announced_addresses(const status& x, findings& to) {
  for (auto& y : x.symptoms.connections)
    if (!y.address_problem.empty())
      to.add("wrong_address", warning,
             "Member {} did not answer at the address that it announces, {}. "
             "This member reaches it at {}, but may not after a restart.",
             y.id.value, y.address_problem, y.address)
        .advise("Correct the address in that member's own list, or open the "
                "network to it. Then restart that member.")
        .about({y.id});
}

void clocks(const status& x, findings& to) {
  for (auto& y : x.symptoms.connections)
    if (y.clock_offset != timespan{})
      to.add("clocks_differ", warning,
             "The clock of member {} is {} the clock of this member.",
             y.id.value, text_of_offset(y.clock_offset))
        .advise("Synchronize the clocks of all machines.")
        .about({y.id});
}

// -- encryption ---------------------------------------------------------------

void certificate(const status& x, findings& to) {
  if (!x.certificate)
    return;
  auto left = x.certificate->left;
  auto early = left - x.certificate->lifetime;
  auto advice
    = x.certificate->ends_with_authority
        ? "It ends with its authority. If the clock of this machine is "
          "right, replace the authority, and then the certificate."
        : "If the clock of this machine is right, replace the "
          "file and that of its key. The member notices that "
          "by itself.";
  if (early > timespan{})
    to.add("certificate_not_yet_valid", error,
           "The certificate of this member becomes valid in {}. New "
           "connections with TLS are refused.",
           text_of_time(early))
      .advise("Check the clock of this machine, and that of the one that "
              "issued the certificate.");
  else if (left <= timespan{})
    to.add("certificate_expired", error,
           "The certificate of this member expired {} ago. New connections "
           "with TLS are refused.",
           text_of_time(-left))
      .advise(advice);
  else if (should_renew(x.certificate->lifetime, left))
    to.add("certificate_expires", warning,
           "The certificate of this member expires in {}.", text_of_time(left))
      .advise(advice);
}

void encryption(const status& x, findings& to) {
  auto is_plain = [](auto& y) { return y.connected && !y.tls_problem.empty(); };
  if (auto plain = members_with(x, is_plain); !plain.empty())
    to.add("not_encrypted", warning,
           "TLS does not protect the connections to {}.",
           with_problems(x, plain))
      .advise("Give all members their certificates before you require TLS.")
      .about(plain);
}

// -- no leader ----------------------------------------------------------------

void no_leader(const status& x, findings& to) {
  if (!core::find_member(*x.members.value, x.id)) {
    to.add("no_leader", info,
           "No leader is known in term {}. As far as this node knows, it is "
           "not in the group.",
           x.term.value)
      .advise("Ask another node for the members of this group. If this node is "
              "missing, add it with kvctl member add. If it is listed, it has "
              "not caught up, and the other voters have to elect a leader.");
    return;
  }
  if (awaits_readmission(x)) {
    to.add("no_leader", warning,
           "No leader is known in term {}. This member has lost its directory "
           "and has not caught up, so it has no vote, and may not know all "
           "members.",
           x.term.value)
      .advise("The other voters have to elect a leader without it. Start those "
              "that are down. If too few are left, recover the cluster.");
    return;
  }
  auto does = x.role == role_name::learner
                ? "waits for one, since it has no vote"
              : campaigns(x) ? "asks the others for their votes"
                             : "asks for votes unless it hears from one";
  to.add("no_leader", info, "No leader is known in term {}. This member {}.",
         x.term.value, does);
  if (may_have_majority(x))
    to.advise(
      fmt::format("An election usually ends within {}. If it does not, look at "
                  "the other findings, also at the other members.",
                  text_of(2 * x.symptoms.election_timeout)));
}

/// Returns the finding for a refused vote, with only the reason as its text.
finding finding_for(vote_refusal reason) {
  using enum vote_refusal;
  if (reason == newer_log)
    return {"vote_refused_newer_log", info,
            "it has entries that this member lacks",
            "A member with these entries has to be elected."};
  if (reason == has_voted)
    return {"vote_refused_has_voted", info,
            "it has voted for another candidate"};
  if (reason == newer_term)
    return {"vote_refused_newer_term", info,
            "it is in a newer term, which this member enters next"};
  if (reason == has_leader)
    return {"vote_refused_has_leader", warning, "it hears from a leader",
            "If this member does not hear from that leader soon, repair the "
            "network between the two."};
  return {"vote_refused", info, "it runs a version that gives no reason"};
}

void votes(const status& x, findings& to) {
  auto silent = members_with(x, [&](auto& y) {
    return y.connected && core::is_voter(*x.members.value, y.id);
  });
  for (auto& reply : x.symptoms.votes) {
    if (reply.age >= valid_timeouts * x.symptoms.election_timeout)
      continue;
    std::erase(silent, reply.from);
    if (auto known = finding_for(reply.reason); !reply.granted)
      to.add(known.code, known.level, "Member {} has refused its vote: {}.",
             reply.from.value, known.text)
        .advise(known.advice)
        .about({reply.from});
  }
  if (campaigns(x) && !silent.empty())
    to.add("vote_missing", info,
           "No answer yet to the request for a vote from {}.", text_of(silent))
      .advise(
        "If this lasts, check the network, and whether the process or the disk "
        "there hangs. The member may also have lost its directory. If "
        "most voters have lost theirs, no leader can be elected.")
      .about(silent);
}

// -- requests -----------------------------------------------------------------

void stuck_machine(const status& x, findings& to) {
  if (x.symptoms.is_machine_stuck)
    to.add("machine_stuck", error,
           "The state machine makes no progress, although work waits for it.")
      .advise("Send requests to another member. Find out what the state "
              "machine waits "
              "for, such as a lock or a disk, or restart this member.");
}

void slow_machine(const status& x, findings& to) {
  auto has_query = is_long(x, x.symptoms.query_runs);
  auto has_commands = x.leader && x.applied_index < x.commit_index
                      && x.commit_index == x.last_index && !x.symptoms.log_waits
                      && is_long(x, x.symptoms.oldest_request);
  if ((has_query || has_commands) && !x.symptoms.is_machine_stuck)
    to.add("machine_slow", warning,
           "The state machine is busy with {}, and all requests wait for it.",
           has_query ? "a query that takes long" : "commands")
      .advise("Make it faster, or divide the work into smaller requests.");
}

void requests(const status& x, findings& to) {
  auto& waits = x.symptoms.oldest_request;
  if (!x.leader || !is_long(x, std::max(waits, x.symptoms.commit_waits)))
    return;
  // The clients may have given up.
  auto text
    = is_long(x, waits)
        ? fmt::format("Requests wait at this member: {}, the oldest for {}.",
                      x.open_requests, text_of(waits))
        : fmt::format("Writes have waited for their commit for {}.",
                      text_of(x.symptoms.commit_waits));
  ids behind;
  for (auto& y : x.peers)
    if (y.match_index <= x.commit_index
        && core::is_voter(*x.members.value, y.id))
      behind.push_back(y.id);
  if (!leads(x))
    to.add("requests_wait", warning,
           "{} They go through member {}, which leads.", text, x.leader.value)
      .advise(
        "Ask the leader for its explanation: it knows which members are slow.")
      .about({x.leader});
  else if (x.commit_index == x.last_index || behind.empty())
    to.add("requests_wait", warning, "{}", text);
  else
    to.add("commit_waits", warning,
           "{} The entries after {} are not on the disks of a majority yet. "
           "They are missing at {}.",
           text, x.commit_index.value, text_of(behind))
      .advise("Look at the disks of these members and at the network to them.")
      .about(behind);
}

// -- other members, as the leader sees them -----------------------------------

void followers(const status& x, findings& to) {
  if (auto next = x.symptoms.transfer_to)
    to.add("transfer", info,
           "Writes wait while leadership is transferred to member {}.",
           next.value)
      .about({next});
  for (auto& y : x.peers) {
    auto behind = x.commit_index - std::min(y.match_index, x.commit_index);
    if (is_unreachable(x, y.id) || core::is_removed(*x.members.value, y.id))
      continue;
    if (is_long(x, y.last_ack))
      to.add("member_silent", warning, "Member {} has not answered for {}.",
             y.id.value, text_of(y.last_ack))
        .advise(y.match_index
                  ? "Its process or machine is paused or overloaded, or the "
                    "network to it loses packets. With a wrong MTU, only large "
                    "ones are lost."
                  : "It is paused or overloaded, or the network to it loses "
                    "packets. If it is new, its log may say that it was "
                    "started with a wrong id or address, or with a program of "
                    "other types.")
        .about({y.id});
    else if (y.match_index && behind >= many_entries && y.state != "snapshot")
      to.add("member_behind", info,
             "Member {} still lacks {} committed entries.", y.id.value, behind)
        .advise("If the number does not fall, its disk or the network to it is "
                "too slow.")
        .about({y.id});
  }
  for (auto& y : x.symptoms.snapshots_sent)
    if (!is_unreachable(x, y.to))
      to.add("member_gets_snapshot", info,
             "Member {} needs entries that are not in the log any more, and "
             "gets a snapshot: it has {} of {} parts.",
             y.to.value, y.stored, y.chunks)
        .about({y.to});
  for (auto& y : x.peers)
    if (auto size = awaited_snapshot_bytes(x, y.id);
        size && !is_unreachable(x, y.id))
      to.add(
          "member_gets_snapshot", info,
          "Member {} needs entries that are not in the log any more, and "
          "waits for the snapshot that this member is taking: {} bytes so far.",
          y.id.value, *size)
        .advise("If the number does not rise, the state machine gives no data "
                "for the snapshot. Move the leader.")
        .about({y.id});
}

void member_changes(const status& x, findings& to) {
  auto& newest = *x.members.value;
  // Others may not know yet that a configuration is committed.
  if (leads(x) && x.members.index > x.commit_index)
    to.add("change_uncommitted", info,
           "The change of the members at index {} waits for a majority of the "
           "voters.",
           x.members.index.value)
      .advise("Until then no other change is possible.");
  else if (core::is_joint(newest))
    to.add("change_in_progress", info,
           "The voters are being changed. Until that is complete, decisions "
           "need a majority of the previous voters and one of the next.");
  for (auto& y : newest.members)
    if (contains(x.symptoms.slow_learners, y.id))
      to.add("learner_too_slow", warning,
             "Member {} does not become a voter, since new entries arrive "
             "faster than it stores them.",
             y.id.value)
        .advise(
          "Its disk or the network to it is too slow for the present load.")
        .about({y.id});
    else if (y.promote)
      to.add("learner_catches_up", info,
             "Member {} becomes a voter when it is up and has caught up.",
             y.id.value)
        .about({y.id});
}

// -- the state machine --------------------------------------------------------

void state_machine(const status& x, findings& to) {
  auto unapplied = x.commit_index - std::min(x.applied_index, x.commit_index);
  if (takes_part(x) && unapplied >= many_entries)
    to.add("applying", info,
           "Reads at this member wait until {} committed entries are applied.",
           unapplied);
  if (auto& problem = x.symptoms.snapshot_problem; !problem.empty())
    to.add("snapshot_failed", warning,
           "The last snapshot failed and will be tried again: {}.", problem)
      .advise("Until there is one, the log grows.");
  else if (x.symptoms.takes_snapshot)
    to.add("snapshot_in_progress", info, "A snapshot {}.",
           x.applied_index ? "is being taken"
                           : "waits for the first entry to be applied");
}

void versions(const status& x, findings& to) {
  auto& known = x.machine_version;
  if (!known.held_up_by.empty())
    to.add("version_held_up", info,
           "The state machine stays at version {}. Not known to run the next "
           "one: {}.",
           known.running, text_of(known.held_up_by))
      .advise("Update these members and start them, or remove them.")
      .about(known.held_up_by);
  if (!known.left_behind.empty())
    to.add("member_outdated", warning,
           "The log needs version {} of the state machine. Not able to follow "
           "it: {}.",
           known.running, text_of(known.left_behind))
      .advise("Update these members.")
      .about(known.left_behind);
}

void outbox(const status& x, findings& to) {
  auto& counts = x.symptoms.outbox;
  if (counts.is_held)
    to.add("messages_held", info,
           "Messages from and to this group wait until a backup has saved it.");
  if (auto& all = x.symptoms.stalled_receivers; !all.empty()) {
    auto& worst = *std::ranges::max_element(
      all, {}, &in_machine::stalled_messages::waited);
    to.add("messages_stalled", warning,
           "Messages to group {} have waited for {} s: {}. Its backlog: {}. "
           "Receivers that take no messages: {}.",
           worst.receiver, worst.waited / std::chrono::seconds(1),
           worst.problem, worst.messages, all.size())
      .advise("They are delivered as soon as the cause is gone.");
  }
  if (counts.full_backlogs > 0)
    to.add("backlog_full", warning,
           "New messages to {} of the receivers come back as undelivered. "
           "Messages that wait: {}.",
           counts.full_backlogs, counts.messages)
      .advise("The leader says whether a receiver is stalled. Otherwise the "
              "group sends faster than its receiver applies.");
}

void other_groups(const status& x, findings& to) {
  auto listed = [](const std::vector<group_id>& all) {
    std::vector<uint64_t> numbers(all.size());
    std::ranges::transform(all, numbers.begin(), &group_id::value);
    return fmt::to_string(fmt::join(numbers, ", "));
  };
  constexpr auto advice = "Run kvctl explain --group ID at this node.";
  if (auto& all = x.symptoms.stalled_senders; !all.empty())
    to.add(
        "senders_stalled", warning,
        "Other groups of this node cannot deliver their messages, such as {}.",
        listed(all))
      .advise(advice);
  if (auto& all = x.symptoms.groups_without_leader; !all.empty())
    to.add("groups_without_leader", info,
           "Other groups of this node know no leader, such as {}.", listed(all))
      .advise(advice);
}

/// Causes come before their effects.
void member(const status& x, findings& to) {
  outside(x, to);
  disk(x, to);
  certificate(x, to);
  connections(x, to);
  leader_contact(x, to);
  if (takes_part(x) && !x.leader) {
    no_leader(x, to);
    votes(x, to);
  }
  stuck_machine(x, to);
  if (takes_part(x)) {
    slow_machine(x, to);
    requests(x, to);
    if (leads(x))
      followers(x, to);
    member_changes(x, to);
  }
  state_machine(x, to);
  versions(x, to);
  outbox(x, to);
  other_groups(x, to);
  encryption(x, to);
  announced_addresses(x, to);
  clocks(x, to);
  member_list(x, to);
}

} // namespace

} // namespace caf::raft::explaining

namespace caf::raft {

std::vector<finding> explain(const status& from) {
  explaining::findings result;
  if (from.symptoms.is_remote)
    explaining::remote(from, result);
  else
    explaining::member(from, result);
  return std::move(result.all);
}

} // namespace caf::raft
