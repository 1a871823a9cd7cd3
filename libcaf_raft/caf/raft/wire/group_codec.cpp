#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/codec_parts.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <raft.capnp.h>

#include <algorithm>
#include <limits>

// The messages of a group. One with lists, texts or rules has its own `write` and
// `read` for these, besides `copy_fields`.

namespace caf::raft::wire {

namespace {

using schema::Code;
using schema::Envelope;
using envelope_builder = Envelope::Builder;
using envelope_reader = Envelope::Reader;

/// In the order of `message`; see `write_union`.
constexpr std::tuple group_kinds{
  &envelope_builder::initRequestVote,
  &envelope_builder::initVoteResult,
  &envelope_builder::initAppendEntries,
  &envelope_builder::initAppendResult,
  &envelope_builder::initHeartbeat,
  &envelope_builder::initHeartbeatResult,
  &envelope_builder::initCommitNotice,
  &envelope_builder::initTimeoutNow,
  &envelope_builder::initPropose,
  &envelope_builder::initProposeResult,
  &envelope_builder::initReadIndex,
  &envelope_builder::initReadIndexResult,
  &envelope_builder::initRequestTransfer,
  &envelope_builder::initTransferResult,
  &envelope_builder::initShutdownNotice,
  &envelope_builder::initShutdownNoticeResult,
  &envelope_builder::initInstallSnapshot,
  &envelope_builder::initInstallResult,
  &envelope_builder::initRequestChange,
  &envelope_builder::initChangeResult,
  &envelope_builder::initRemovalNotice,
};

static_assert(same(errc::none, Code::NONE)
              && same(errc::no_leader, Code::NO_LEADER)
              && same(errc::overloaded, Code::OVERLOADED)
              && same(errc::no_space, Code::NO_SPACE)
              && same(errc::outcome_unknown, Code::OUTCOME_UNKNOWN)
              && same(errc::rejected, Code::REJECTED)
              && same(errc::invalid_argument, Code::INVALID_ARGUMENT)
              && same(errc::too_large, Code::TOO_LARGE)
              && same(errc::compacted, Code::COMPACTED)
              && same(errc::storage_failed, Code::STORAGE_FAILED)
              && same(errc::wrong_cluster, Code::WRONG_CLUSTER)
              && same(errc::removed, Code::REMOVED)
              && same(errc::session_ended, Code::SESSION_ENDED)
              && same(errc::update_pending, Code::UPDATE_PENDING)
              && same(errc::machine_failed, Code::MACHINE_FAILED));

static_assert(same(change_kind::add, schema::ChangeKind::ADD)
              && same(change_kind::remove, schema::ChangeKind::REMOVE)
              && same(change_kind::set, schema::ChangeKind::SET)
              && same(change_kind::promote, schema::ChangeKind::PROMOTE)
              && same(change_kind::demote, schema::ChangeKind::DEMOTE)
              && same(change_kind::address, schema::ChangeKind::ADDRESS));

/// The frame that is being decoded. No memory is allocated for a list that has more
/// elements than fit into it.
struct origin {
  size_t body_size;
  const std::shared_ptr<const void>& owner;
};

// -- bytes --------------------------------------------------------------------

constexpr size_t words_of_bytes(size_t n) {
  return (n + sizeof(uint64_t) - 1) / sizeof(uint64_t);
}

// -- elections ----------------------------------------------------------------

void write(schema::VoteResult::Builder to, const vote_result& msg) {
  to.setReason(static_cast<uint8_t>(msg.reason));
}

void read(schema::VoteResult::Reader from, vote_result& msg) {
  // A newer version may give reasons that we do not know.
  if (from.getReason() <= static_cast<uint8_t>(vote_refusal::newer_log))
    msg.reason = static_cast<vote_refusal>(from.getReason());
}

// -- replication --------------------------------------------------------------

/// Does not copy the records: the entries keep the owner of the frame alive.
/// `encode_append` writes them.
void read(schema::AppendEntries::Reader from, append_entries& msg,
          const origin& in) {
  auto [term, index] = msg.prev;
  require(term <= msg.term,
          "the previous entry is of a later term than the message");
  require_part(from.hasEntries());
  auto records = from.getEntries();
  // An empty record and the pointer to it.
  constexpr size_t least_size = entry::header_size + sizeof(uint64_t);
  require(records.size() <= in.body_size / least_size,
          "more entries than fit into the message");
  require(records.size() <= std::numeric_limits<uint64_t>::max() - index.value,
          "the indexes of the entries overflow");
  msg.entries.reserve(records.size());
  for (auto record : records) {
    // Each access throws if the record is invalid.
    auto x = entry::parse(++index, view_of(record), in.owner);
    require(x->term() >= term, "the terms of the entries decrease");
    term = x->term();
    require(term <= msg.term, "an entry is of a later term than the message");
    if (x->kind() == entry_kind::configuration)
      x->attach(*decode_configuration(x->payload()));
    msg.entries.push_back(std::move(*x));
  }
}

// -- forwarded commands -------------------------------------------------------

void write(schema::Propose::Builder to, const propose& msg) {
  auto proposals = to.initProposals(msg.proposals.size());
  for (uint32_t i = 0; i < msg.proposals.size(); ++i) {
    auto& x = msg.proposals[i];
    auto time_left = std::clamp(x.time_left, timespan::zero(), max_time_left);
    proposals[i].setId(x.id.value);
    proposals[i].setTimeLeft(static_cast<uint64_t>(time_left.count()));
    proposals[i].setCommand(data_of(x.command));
    proposals[i].setIsOperation(x.is_operation);
  }
}

void read(schema::Propose::Reader from, propose& msg, const origin& in) {
  require_part(from.hasProposals());
  auto proposals = from.getProposals();
  require(proposals.size() <= in.body_size / sizeof(uint64_t),
          "more proposals than fit into the message");
  msg.proposals.reserve(proposals.size());
  for (auto x : proposals) {
    require(x.getTimeLeft() <= static_cast<uint64_t>(max_time_left.count()),
            "the remaining time of a client is too long");
    require_part(x.hasCommand());
    auto command = view_of(x.getCommand());
    msg.proposals.push_back(
      {request_id{x.getId()}, timespan{static_cast<int64_t>(x.getTimeLeft())},
       bytes(command.begin(), command.end()), x.getIsOperation()});
  }
}

void write(schema::ProposeResult::Builder to, const propose_result& msg) {
  auto results = to.initResults(msg.results.size());
  for (uint32_t i = 0; i < msg.results.size(); ++i)
    copy_fields(results[i], msg.results[i]);
}

void read(schema::ProposeResult::Reader from, propose_result& msg,
          const origin& in) {
  require_part(from.hasResults());
  auto results = from.getResults();
  require(results.size() <= in.body_size / sizeof(uint64_t),
          "more results than fit into the message");
  msg.results.reserve(results.size());
  for (auto x : results)
    copy_fields(x, msg.results.emplace_back());
}

// -- snapshots ----------------------------------------------------------------

void write(schema::InstallSnapshot::Builder to, const install_snapshot& msg) {
  copy_fields(to, msg.head);
  to.setMembersIndex(msg.head.members_index.value);
  to.setSize(msg.head.size);
  to.setChecksum(msg.head.checksum);
  to.setTime(msg.head.time.time_since_epoch().count());
  to.setLedgerSize(msg.head.ledger_size);
  if (!msg.head.is_of_first_release) {
    to.setHasPlain(true);
  }
  to.setNumber(msg.number);
  write_configuration(to.initMembers(), *msg.head.members);
  if (msg.chunk)
    to.setChunk(data_of(*msg.chunk));
}

/// The size of the content needs no further check: a receiver never allocates
/// more memory for a snapshot than its sender has sent.
void read(schema::InstallSnapshot::Reader from, install_snapshot& msg) {
  auto& head = msg.head;
  copy_fields(from, head);
  head.members_index = index_t{from.getMembersIndex()};
  head.size = from.getSize();
  head.checksum = from.getChecksum();
  head.time = wall_time{timespan{from.getTime()}};
  head.is_of_first_release = !from.getHasPlain();
  head.ledger_size = from.getLedgerSize();
  require(head.ledger_size <= head.size,
          "a ledger is larger than its snapshot");
  require(head.last.index && head.last.term, "a snapshot covers no entry");
  require(head.members_index <= head.last.index,
          "the configuration of a snapshot is newer than the snapshot");
  require(head.size < uint64_t{1} << 60, "a snapshot is too large");
  require_part(from.hasMembers());
  head.members
    = std::make_shared<configuration>(read_configuration(from.getMembers()));
  require(head.last.term <= msg.term,
          "a snapshot is of a later term than the message");
  msg.number = from.getNumber();
  require(msg.number <= head.chunks(),
          "a snapshot has no chunk of this number");
  if (msg.number == head.chunks())
    return;
  require_part(from.hasChunk());
  auto chunk = view_of(from.getChunk());
  require(chunk.size() == head.size_of_chunk(msg.number),
          "a chunk has the wrong size");
  msg.chunk = std::make_shared<const bytes>(chunk.begin(), chunk.end());
}

// -- changes of the members ---------------------------------------------------

void write(schema::RequestChange::Builder to, const request_change& msg) {
  to.setKind(static_cast<schema::ChangeKind>(msg.what.kind));
  to.setDryRun(msg.what.dry_run);
  if (msg.what.only_at)
    to.getOnlyAt().setIndex(msg.what.only_at->value);
  auto members = to.initMembers(msg.what.members.size());
  for (uint32_t i = 0; i < msg.what.members.size(); ++i) {
    auto& x = msg.what.members[i];
    members[i].setId(x.id.value);
    members[i].setAddress(text_of(x.address));
    members[i].setVoter(x.voter);
  }
}

void read(schema::RequestChange::Reader from, request_change& msg) {
  require(from.getKind() <= schema::ChangeKind::ADDRESS,
          "a kind of change is unknown");
  msg.what.kind = static_cast<change_kind>(from.getKind());
  msg.what.dry_run = from.getDryRun();
  auto only_at = from.getOnlyAt();
  require(only_at.isAnywhere() || only_at.isIndex(),
          "the condition of a change is unknown");
  if (only_at.isIndex())
    msg.what.only_at = index_t{only_at.getIndex()};
  require(from.hasMembers(), "a change without a list of members");
  require(from.getMembers().size() <= max_initial_members,
          "a change of too many members");
  for (auto x : from.getMembers()) {
    require(x.hasAddress(), "a member has no address");
    msg.what.members.push_back(
      {server_id{x.getId()}, read_address(x.getAddress()), x.getVoter()});
  }
}

void write(schema::ChangeResult::Builder to, const change_result& msg) {
  to.setText(text_of(cut(msg.text)));
  to.setNewest(msg.newest.value);
  // A configuration without voters means that there is none.
  if (!msg.members.voters.empty())
    write_configuration(to.initMembers(), msg.members);
}

void read(schema::ChangeResult::Reader from, change_result& msg) {
  msg.text = read_text(from);
  msg.newest = index_t{from.getNewest()};
  if (from.hasMembers())
    msg.members = read_configuration(from.getMembers());
}

// -- sizes --------------------------------------------------------------------

/// Returns the most words that the body of a frame takes.
/// @param fill Builds the message.
/// @pre `msg` is no `append_entries`.
template <class F>
size_t words_of(const message& msg, F fill) {
  if (std::holds_alternative<request_change>(msg)
      || std::holds_alternative<change_result>(msg))
    return measure<Envelope>(fill);
  auto result = fixed_words;
  if (auto* forwarded = std::get_if<propose>(&msg))
    for (auto& x : forwarded->proposals)
      result += capnp::sizeInWords<schema::Proposal>()
                + words_of_bytes(x.command.size());
  if (auto* x = std::get_if<propose_result>(&msg))
    result += x->results.size() * capnp::sizeInWords<schema::ProposalResult>();
  if (auto* x = std::get_if<install_snapshot>(&msg))
    result += words_of_bytes(encode_configuration(*x->head.members).size())
              + words_of_bytes(x->chunk ? x->chunk->size() : 0);
  return result;
}

/// Space for everything except entries and proposals, configurations included.
constexpr size_t fixed = 64 << 10;

/// The overhead of a list element: a pointer for an entry, four words for a
/// result, three words and padding for a proposal.
constexpr size_t per_entry = 4 * sizeof(uint64_t);

} // namespace

void fit_batches(settings& xs) {
  auto entries = std::min(xs.max_append_entries,
                          accepted_body_size / per_entry);
  auto beside = std::min(fixed + entries * per_entry, accepted_body_size / 2);
  xs.max_append_bytes = std::min(xs.max_append_bytes,
                                 accepted_body_size - beside);
}

// -- frames -------------------------------------------------------------------

frame_ptr encode_append(group_id group, const append_entries& head,
                        std::span<const entry> xs, index_t joined) {
  // The table, the pointer to the root, two structs, the pointers to records.
  auto front = table_words + 1 + capnp::sizeInWords<Envelope>()
               + capnp::sizeInWords<schema::AppendEntries>() + xs.size();
  // Cap'n Proto allocates in the order of the calls, so the records come last.
  size_t back = 0;
  for (auto& x : xs)
    back += words_of_bytes(x.record().size());
  auto fill = [&](envelope_builder root) {
    root.setGroup(group.value);
    root.setJoined(joined.value);
    auto to = root.initAppendEntries();
    copy_fields(to, head);
    auto records = to.initEntries(xs.size());
    for (uint32_t i = 0; i < xs.size(); ++i) {
      CAF_RAFT_ASSERT(xs[i].index() == head.prev.index + 1 + i);
      records.set(i, data_of(xs[i].record()));
    }
  };
  return build_frame<Envelope>(frame_type::group, front + back, fill, back);
}

frame_ptr encode(group_id group, const message& msg, index_t joined) {
  if (auto* x = std::get_if<append_entries>(&msg))
    return encode_append(group, *x, x->entries, joined);
  auto fill = [&](envelope_builder root) {
    root.setGroup(group.value);
    root.setJoined(joined.value);
    if (auto* x = std::get_if<heartbeat>(&msg))
      root.setUnheard(x->unheard);
    if (auto* x = std::get_if<heartbeat_result>(&msg))
      root.setPriority(x->priority);
    write_union<group_kinds>(root, msg, [&](auto to, const auto& x) {
      if constexpr (requires { x.pledge; })
        root.setPledgeMillis(static_cast<uint32_t>(std::min<int64_t>(
          x.pledge / std::chrono::milliseconds(1), UINT32_MAX)));
      if constexpr (requires { x.by_lease; })
        root.setByLease(x.by_lease);
      if constexpr (requires { x.sleeps; })
        root.setSleeps(x.sleeps);
      if constexpr (requires { x.drains; })
        root.setDrains(x.drains);
      if constexpr (requires { x.is_full; })
        root.setIsFull(x.is_full);
      if constexpr (requires { x.lacks_state; })
        root.setLacksState(x.lacks_state);
      if constexpr (requires { write(to, x); })
        write(to, x);
    });
  };
  return build_frame<Envelope>(frame_type::group, words_of(msg, fill), fill);
}

result_of<envelope> decode_group(member_identity sender, bytes_view body,
                                 const std::shared_ptr<const void>& owner) {
  origin in{body.size(), owner};
  return read_message<Envelope>(body, [&](envelope_reader root) {
    envelope result{group_id{root.getGroup()}, {}, index_t{root.getJoined()}};
    sender = identity_in_group(sender, result.joined);
    read_union<group_kinds>(root, sender, result.body, [&](auto from, auto& x) {
      if constexpr (requires { x.pledge; })
        x.pledge = std::chrono::milliseconds(root.getPledgeMillis());
      if constexpr (requires { x.by_lease; })
        x.by_lease = root.getByLease();
      if constexpr (requires { x.sleeps; })
        x.sleeps = root.getSleeps();
      if constexpr (requires { x.drains; })
        x.drains = root.getDrains();
      if constexpr (requires { x.is_full; })
        x.is_full = root.getIsFull();
      if constexpr (requires { x.lacks_state; })
        x.lacks_state = root.getLacksState();
      if constexpr (requires { read(from, x); })
        read(from, x);
      else if constexpr (requires { read(from, x, in); })
        read(from, x, in);
    });
    if (auto* x = std::get_if<heartbeat>(&result.body))
      x->unheard = root.getUnheard();
    if (auto* x = std::get_if<heartbeat_result>(&result.body))
      x->priority = root.getPriority();
    return result;
  });
}

} // namespace caf::raft::wire
