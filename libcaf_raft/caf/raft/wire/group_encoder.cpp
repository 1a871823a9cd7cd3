#include "caf/raft/assert.hpp"
#include "caf/raft/wire/codec.hpp"
#include "caf/raft/wire/configuration_struct.hpp"
#include "caf/raft/wire/limits.hpp"
#include "caf/raft/wire/members_struct.hpp"
#include "caf/raft/wire/single_segment.hpp"

#include <raft.capnp.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <type_traits>

namespace caf::raft::wire {

namespace {

using schema::Envelope;

/// `errc` and `Code` use the same numbers.
schema::Code code_of(errc x) {
  return static_cast<schema::Code>(x);
}

constexpr bool same(errc x, schema::Code y) {
  return static_cast<uint16_t>(x) == static_cast<uint16_t>(y);
}

static_assert(same(errc::none, schema::Code::NONE)
              && same(errc::no_leader, schema::Code::NO_LEADER)
              && same(errc::overloaded, schema::Code::OVERLOADED)
              && same(errc::no_space, schema::Code::NO_SPACE)
              && same(errc::outcome_unknown, schema::Code::OUTCOME_UNKNOWN)
              && same(errc::rejected, schema::Code::REJECTED)
              && same(errc::invalid_argument, schema::Code::INVALID_ARGUMENT)
              && same(errc::too_large, schema::Code::TOO_LARGE)
              && same(errc::compacted, schema::Code::COMPACTED)
              && same(errc::storage_failed, schema::Code::STORAGE_FAILED)
              && same(errc::wrong_cluster, schema::Code::WRONG_CLUSTER)
              && same(errc::removed, schema::Code::REMOVED));

constexpr size_t words_of_bytes(size_t n) {
  return (n + sizeof(uint64_t) - 1) / sizeof(uint64_t);
}

// -- the size of each message in words, without the envelope ------------------

template <class Message>
size_t words_of(const Message&) {
  // Enough for all messages without lists.
  return 16;
}

size_t words_of(const propose& msg) {
  size_t result = capnp::sizeInWords<schema::Propose>() + 1;
  for (auto& x : msg.proposals)
    result += capnp::sizeInWords<schema::Proposal>()
              + words_of_bytes(x.command.size());
  return result;
}

size_t words_of(const propose_result& msg) {
  return capnp::sizeInWords<schema::ProposeResult>() + 1
         + msg.results.size() * capnp::sizeInWords<schema::ProposalResult>();
}

size_t words_of(const install_snapshot& msg) {
  auto chunk = msg.chunk ? words_of_bytes(msg.chunk->size()) : 0;
  return capnp::sizeInWords<schema::InstallSnapshot>()
         + words_of_configuration(*msg.head.members) + chunk;
}

size_t words_of(const request_change& msg) {
  return words_of_change(msg);
}

size_t words_of(const change_result& msg) {
  return words_of_change(msg);
}

// -- one function per message -------------------------------------------------

template <class Group>
void write(Group to, const entry_id& id) {
  to.setTerm(id.term.value);
  to.setIndex(id.index.value);
}

void write(Envelope::Builder to, const request_vote& msg) {
  auto out = to.initRequestVote();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  out.setPreVote(msg.pre_vote);
  out.setTransfer(msg.transfer);
  write(out.getLast(), msg.last);
}

void write(Envelope::Builder to, const vote_result& msg) {
  auto out = to.initVoteResult();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  out.setPreVote(msg.pre_vote);
  out.setGranted(msg.granted);
  out.setReason(static_cast<uint8_t>(msg.reason));
}

void write(Envelope::Builder to, const append_result& msg) {
  auto out = to.initAppendResult();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  out.setSuccess(msg.success);
  out.setIndex(msg.index.value);
  write(out.getHint(), msg.hint);
}

void write(Envelope::Builder to, const heartbeat& msg) {
  to.setUnheard(msg.unheard);
  auto out = to.initHeartbeat();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  out.setRound(msg.round.value);
  out.setCommit(msg.commit.value);
  out.setAcknowledged(msg.acknowledged.value);
  out.setIncarnation(msg.incarnation.value);
}

void write(Envelope::Builder to, const heartbeat_result& msg) {
  auto out = to.initHeartbeatResult();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  out.setRound(msg.round.value);
}

void write(Envelope::Builder to, const commit_notice& msg) {
  auto out = to.initCommitNotice();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  out.setCommit(msg.commit.value);
}

void write(Envelope::Builder to, const timeout_now& msg) {
  auto out = to.initTimeoutNow();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
}

void write(Envelope::Builder to, const propose& msg) {
  auto out = to.initPropose();
  out.setTerm(msg.term.value);
  auto proposals = out.initProposals(msg.proposals.size());
  for (uint32_t i = 0; i < msg.proposals.size(); ++i) {
    auto& x = msg.proposals[i];
    auto time_left = std::clamp(x.time_left, timespan::zero(), max_time_left);
    proposals[i].setId(x.id.value);
    proposals[i].setTimeLeft(static_cast<uint64_t>(time_left.count()));
    auto command = proposals[i].initCommand(x.command.size());
    std::copy(x.command.begin(), x.command.end(),
              reinterpret_cast<std::byte*>(command.begin()));
  }
}

void write(Envelope::Builder to, const propose_result& msg) {
  auto out = to.initProposeResult();
  out.setTerm(msg.term.value);
  auto results = out.initResults(msg.results.size());
  for (uint32_t i = 0; i < msg.results.size(); ++i) {
    auto& x = msg.results[i];
    results[i].setId(x.id.value);
    results[i].setCode(code_of(x.code));
    write(results[i].getEntry(), x.entry);
  }
}

void write(Envelope::Builder to, const read_index& msg) {
  auto out = to.initReadIndex();
  out.setTerm(msg.term.value);
  out.setId(msg.id.value);
}

void write(Envelope::Builder to, const read_index_result& msg) {
  auto out = to.initReadIndexResult();
  out.setTerm(msg.term.value);
  out.setId(msg.id.value);
  out.setCode(code_of(msg.code));
  out.setIndex(msg.index.value);
  out.setCommit(msg.commit.value);
}

void write(Envelope::Builder to, const request_transfer& msg) {
  auto out = to.initRequestTransfer();
  out.setTerm(msg.term.value);
  out.setId(msg.id.value);
  out.setTo(msg.to.value);
}

void write(Envelope::Builder to, const transfer_result& msg) {
  auto out = to.initTransferResult();
  out.setTerm(msg.term.value);
  out.setId(msg.id.value);
  out.setCode(code_of(msg.code));
  out.setTo(msg.to.value);
}

void write(Envelope::Builder to, const shutdown_notice& msg) {
  to.initShutdownNotice().setTerm(msg.term.value);
}

void write(Envelope::Builder to, const shutdown_notice_result& msg) {
  to.initShutdownNoticeResult().setTerm(msg.term.value);
}

void write(Envelope::Builder to, const install_snapshot& msg) {
  auto out = to.initInstallSnapshot();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  write(out.getLast(), msg.head.last);
  out.setMembersIndex(msg.head.members_index.value);
  out.setSize(msg.head.size);
  out.setChecksum(msg.head.checksum);
  out.setTime(msg.head.time.time_since_epoch().count());
  if (!msg.head.is_of_first_release) {
    out.setHasPlain(true);
    out.setPlainSize(msg.head.size);
    out.setPlainChecksum(msg.head.checksum);
  }
  out.setNumber(msg.number);
  out.setQuestion(msg.question);
  write_configuration(out.initMembers(), *msg.head.members);
  if (!msg.chunk)
    return;
  auto* first = reinterpret_cast<const kj::byte*>(msg.chunk->data());
  out.setChunk({first, msg.chunk->size()});
}

void write(Envelope::Builder to, const install_result& msg) {
  auto out = to.initInstallResult();
  out.setTerm(msg.term.value);
  out.setTenure(msg.tenure.value);
  write(out.getLast(), msg.last);
  out.setNext(msg.next);
  out.setCode(code_of(msg.code));
  out.setQuestion(msg.question);
}

void write(Envelope::Builder to, const request_change& msg) {
  write_change(to.initRequestChange(), msg);
}

void write(Envelope::Builder to, const change_result& msg) {
  write_change(to.initChangeResult(), msg);
}

void write(Envelope::Builder to, const removal_notice& msg) {
  write_change(to.initRemovalNotice(), msg);
}

/// The segment table, the pointer to the root, and the root.
constexpr size_t envelope_words() {
  return table_words + 1 + capnp::sizeInWords<Envelope>();
}

template <class Message>
frame_ptr encode_message(group_id group, const Message& msg) {
  auto capacity = envelope_words() + words_of(msg);
  auto words = std::make_unique<uint64_t[]>(frame_header_words + capacity);
  auto used = build_message<Envelope>(words.get() + frame_header_words,
                                      capacity, [&](Envelope::Builder to) {
                                        to.setGroup(group.value);
                                        write(to, msg);
                                      });
  return make_frame(frame_type::group, std::move(words), used);
}

void write(Envelope::Builder to, const append_entries& head,
           std::span<const entry> xs) {
  auto out = to.initAppendEntries();
  out.setTerm(head.term.value);
  out.setTenure(head.tenure.value);
  write(out.getPrev(), head.prev);
  out.setCommit(head.commit.value);
  auto records = out.initEntries(xs.size());
  auto index = head.prev.index;
  for (uint32_t i = 0; i < xs.size(); ++i) {
    CAF_RAFT_ASSERT(xs[i].index() == ++index);
    auto record = xs[i].record();
    auto* first = reinterpret_cast<const kj::byte*>(record.data());
    records.set(i, {first, record.size()});
  }
}

} // namespace

frame_ptr encode_append(group_id group, const append_entries& head,
                        std::span<const entry> xs) {
  auto front = envelope_words() + capnp::sizeInWords<schema::AppendEntries>()
               + xs.size();
  auto capacity = front;
  for (auto& x : xs)
    capacity += words_of_bytes(x.record().size());
  // Cap'n Proto allocates in the order of the calls, so the records come last.
  // They overwrite all their words, so only the words before them are cleared.
  std::unique_ptr<uint64_t[]> words{
    new uint64_t[frame_header_words + capacity]};
  std::memset(words.get(), 0, (frame_header_words + front) * sizeof(uint64_t));
  auto used = build_message<Envelope>(words.get() + frame_header_words,
                                      capacity, [&](Envelope::Builder to) {
                                        to.setGroup(group.value);
                                        write(to, head, xs);
                                      });
  CAF_RAFT_ASSERT(used == capacity);
  return make_frame(frame_type::group, std::move(words), used);
}

frame_ptr encode(group_id group, const message& msg) {
  return std::visit(
    [group](const auto& x) {
      if constexpr (std::is_same_v<decltype(x), const append_entries&>)
        return encode_append(group, x, x.entries);
      else
        return encode_message(group, x);
    },
    msg);
}

namespace {

/// Space for everything except entries and proposals, configurations included.
constexpr size_t fixed = 64 << 10;

/// The overhead of a list element: a pointer for an entry, four words for a
/// result, three words and padding for a proposal.
constexpr size_t per_entry = 4 * sizeof(uint64_t);

} // namespace

size_t max_body_size(const settings& xs) {
  constexpr size_t most = std::numeric_limits<uint32_t>::max() - 7;
  auto entries = std::min(xs.max_append_entries, most / per_entry);
  auto bytes = std::min(std::max({xs.max_append_bytes,
                                  entry::header_size + xs.max_command_bytes,
                                  snapshot_chunk_bytes}),
                        most);
  auto body = fixed + entries * per_entry
              + words_of_bytes(bytes) * sizeof(uint64_t);
  return std::min(body, most);
}

size_t max_command_size(size_t accepted_body) {
  return accepted_body - std::min(accepted_body, fixed);
}

void fit_batches(settings& xs, size_t accepted_body) {
  auto entries = std::min(xs.max_append_entries, accepted_body / per_entry);
  auto beside = std::min(fixed + entries * per_entry, accepted_body / 2);
  xs.max_append_bytes = std::min(xs.max_append_bytes, accepted_body - beside);
}

} // namespace caf::raft::wire
