# The messages between the members of a group. members.capnp has those about
# membership changes, node.capnp those between nodes, configuration.capnp the
# format of a configuration. docs/internals/wire.md describes frames, handshake and
# limits; message.hpp has the same messages as C++ values.
#
# Conventions in all these files:
#
# - A message is one segment, not packed, after our own frame header.
# - Zero means "none": no term, no entry, no member.
# - Every pointer of a message is set, also for an empty text or list. Only
#   pointers that were added to a message later may be missing.
# - types.hpp defines the numbers. Texts are UTF-8.
# - A message does not contain its sender, which the handshake has established.
#
# Rules for changes: add fields and union members at the end, with the next
# ordinal. Never renumber or remove anything, and never change a type or a
# meaning. For a field that the writer does not know, a reader gets zero or a
# null pointer, so these must have the meaning of messages without that field.
# Send a new union member or enumerant only to nodes whose handshake stated a
# version that knows it: others close the connection.

@0x97c3d1af849a4c0f;

using Code = import "code.capnp".Code;
using Configuration = import "configuration.capnp".Configuration;
using Cxx = import "/capnp/c++.capnp";
using Members = import "members.capnp";
$Cxx.namespace("caf::raft::wire::schema");

struct Envelope {
  # The body of a frame of type `group`.

  group @0 :UInt64;

  union {
    requestVote @1 :RequestVote;
    voteResult @2 :VoteResult;
    appendEntries @3 :AppendEntries;
    appendResult @4 :AppendResult;
    heartbeat @5 :Heartbeat;
    heartbeatResult @6 :HeartbeatResult;
    commitNotice @7 :CommitNotice;
    timeoutNow @8 :TimeoutNow;
    propose @9 :Propose;
    proposeResult @10 :ProposeResult;
    readIndex @11 :ReadIndex;
    readIndexResult @12 :ReadIndexResult;
    requestTransfer @13 :RequestTransfer;
    transferResult @14 :TransferResult;
    shutdownNotice @15 :ShutdownNotice;
    shutdownNoticeResult @16 :ShutdownNoticeResult;
    installSnapshot @17 :InstallSnapshot;
    installResult @18 :InstallResult;
    requestChange @19 :Members.RequestChange;
    changeResult @20 :Members.ChangeResult;
    removalNotice @21 :Members.RemovalNotice;
  }

  unheard @22 :Bool;
  # With a heartbeat: the leader has not heard from this follower for an
  # election timeout. The bit is free here; Heartbeat would grow by a word.

  pledgeMillis @23 :UInt32;
  # With the answer to a heartbeat: for this long after that heartbeat, the sender
  # helps to elect no other leader, not even after a restart. Free here, too.

  byLease @24 :Bool;
  # With a ReadIndex: the leader may rely on its lease instead of asking a quorum.
  # With its result: it has done so.

  priority @25 :UInt8;
  # With the answer to a heartbeat: the follower's priority to lead; zero while it
  # is not fit to. The byte is free here, too.

  sleeps @26 :Bool;
  # With a heartbeat: node heartbeats speak for the leader, so the follower may sleep. With
  # the answer: it does.

  drains @27 :Bool;
  # With the answer to a heartbeat: the follower's node takes no leadership.

  isFull @28 :Bool;
  # With the answer to a heartbeat: the follower's disk is full.

  joined @29 :UInt64;
  # In a group of the catalog: the index of the configuration with which the sender
  # has joined it. Together with the handshake, it gives the sender's incarnation.

  lacksState @30 :Bool;
  # With the answer to a heartbeat: the follower's state machine has not got as far as
  # the entry that added it, or applies nothing.
}

struct RequestVote {
  # A candidate requests a vote (§3.4), or a pre-vote before it starts an
  # election (§9.6).

  term @0 :UInt64;
  # The term of the election; for a pre-vote the term that it would have.

  tenure @1 :UInt64;
  # The tenure of the candidate; the answer repeats it.

  preVote @2 :Bool;

  transfer @3 :Bool;
  # The leader asked the sender to start this election (§3.10).

  last :group {
    # The last entry in the candidate's log.
    term @4 :UInt64;
    index @5 :UInt64;
  }
}

struct VoteResult {
  term @0 :UInt64;
  # The requested term; if a pre-vote is refused, the term of the sender.

  tenure @1 :UInt64;
  preVote @2 :Bool;
  granted @3 :Bool;

  reason @4 :UInt8;
  # Why the vote is refused, for people: vote_refusal in symptoms.hpp. Readers
  # take a number that they do not know for zero.
}

struct AppendEntries {
  # Entries for a follower's log (§3.5). All followers that need the same
  # entries get the same bytes.

  term @0 :UInt64;
  tenure @1 :UInt64;

  prev :group {
    # The entry before the first one of `entries`.
    term @2 :UInt64;
    index @3 :UInt64;
  }

  commit @4 :UInt64;
  # The leader's commit index.

  entries @5 :List(Data);
  # Each is a record in the format of the log (entry.hpp, docs/internals/wire.md), with
  # its own checksum. Their indexes are consecutive and start at prev.index + 1.
  # Their terms do not decrease, and lie between prev.term and term.
}

struct AppendResult {
  term @0 :UInt64;
  tenure @1 :UInt64;
  success @2 :Bool;

  index @3 :UInt64;
  # Success: the follower has durably stored the leader's entries up to this
  # index. Refusal: the index of the `prev` that did not match.

  hint :group {
    # Refusal: the last entry at or before that index that may still match. If
    # it is `prev` itself, that entry matches, and the follower has free space
    # again for the entries that it did not store.
    term @4 :UInt64;
    index @5 :UInt64;
  }
}

struct Heartbeat {
  # Shows that the leader is alive. Independent of the log.

  term @0 :UInt64;
  tenure @1 :UInt64;

  round @2 :UInt64;
  # The answer repeats it, which confirms the reads before this round (§6.4).

  commit @3 :UInt64;
  # The commit index, but at most `acknowledged`.

  acknowledged @4 :UInt64;
  # The last index that this follower has acknowledged in this tenure.

  incarnation @5 :UInt64;
  # The incarnation in which the follower acknowledged it.

  leaderCommit @6 :UInt64;
  # The leader's own commit index. It only tells the follower how far it is behind.
}

struct HeartbeatResult {
  term @0 :UInt64;
  tenure @1 :UInt64;
  round @2 :UInt64;
}

struct CommitNotice {
  # Tells a follower the commit index without waiting for the next heartbeat,
  # since a client waits there. At most the last index that the follower has
  # acknowledged.

  term @0 :UInt64;
  tenure @1 :UInt64;
  commit @2 :UInt64;
}

struct TimeoutNow {
  # Asks a follower that has the whole log to start an election at once (§3.10).

  term @0 :UInt64;
  tenure @1 :UInt64;
}

struct Propose {
  # Forwards commands to the leader of exactly this term.

  term @0 :UInt64;
  proposals @1 :List(Proposal);
}

struct Proposal {
  id @0 :UInt64;
  # Chosen by the sender; the result repeats it.

  timeLeft @1 :UInt64;
  # How long the client still waits, in nanoseconds; at most 365 days.

  command @2 :Data;

  isOperation @3 :Bool;
  # The entry is to be of the kind `operation`.
}

struct ProposeResult {
  term @0 :UInt64;
  results @1 :List(ProposalResult);
}

struct ProposalResult {
  id @0 :UInt64;
  code @1 :Code;

  entry :group {
    # The entry of the command, if the code is `none`.
    term @2 :UInt64;
    index @3 :UInt64;
  }
}

struct ReadIndex {
  # A follower asks which entries it must apply before it can answer reads
  # (§6.4).

  term @0 :UInt64;

  id @1 :UInt64;
  # Chosen by the sender; the result repeats it.
}

struct ReadIndexResult {
  term @0 :UInt64;
  id @1 :UInt64;
  code @2 :Code;

  index @3 :UInt64;
  # Reads may be answered once this index is applied.

  commit @4 :UInt64;
  # The commit index, but at most the last index that this follower has
  # acknowledged.
}

struct RequestTransfer {
  # Asks the leader of exactly this term to transfer leadership (§3.10).

  term @0 :UInt64;
  id @1 :UInt64;

  to @2 :UInt64;
  # Zero: the leader chooses the member.
}

struct TransferResult {
  # Whether a transfer was started, and to which member.

  term @0 :UInt64;
  id @1 :UInt64;
  code @2 :Code;
  to @3 :UInt64;
}

struct ShutdownNotice {
  # The sender shuts down. Requests that were forwarded to it and not answered
  # were not appended and never will be.

  term @0 :UInt64;
}

struct ShutdownNoticeResult {
  # Acknowledges the notice.

  term @0 :UInt64;
}

struct InstallSnapshot {
  # A chunk of the leader's snapshot, for a follower that needs entries that the
  # leader has discarded (§5.2).

  term @0 :UInt64;
  tenure @1 :UInt64;

  last :group {
    # The last entry that the snapshot covers.
    term @2 :UInt64;
    index @3 :UInt64;
  }

  members @4 :Configuration;
  # The newest configuration at or before that entry.

  membersIndex @5 :UInt64;
  # The index of that configuration in the log.

  size @6 :UInt64;
  # The size of the whole content in bytes. Each chunk has 262144 bytes, the
  # last one the rest.

  checksum @7 :UInt32;
  # CRC-32C of the whole content.

  number @8 :UInt64;
  # The number of this chunk, from zero. The total number of chunks means that
  # this message has none and only asks for progress.

  chunk @9 :Data;
  # Null if the message only asks for progress.

  time @10 :Int64;
  # The latest time in the log up to `last`, in nanoseconds since 1970. Zero if
  # there is none, or if the sender does not know it.

  question @11 :UInt64;
  # If the message asks for progress: the number of the question.

  hasPlain @12 :Bool;
  # False if the first release has taken the snapshot.

  plainSize @13 :UInt64;
  plainChecksum @14 :UInt32;
  # Not used.

  ledgerSize @15 :UInt64;
  # How many of the first bytes of the content are the library's own state.
}

struct InstallResult {
  term @0 :UInt64;
  tenure @1 :UInt64;

  last :group {
    # The last entry of that snapshot.
    term @2 :UInt64;
    index @3 :UInt64;
  }

  next @4 :UInt64;
  # All chunks before this one are stored.

  code @5 :Code;
  # `noSpace`: the disk is full at present.

  question @6 :UInt64;
  # The question that this answers; zero for the answer to a chunk. The first
  # release always sends zero.
}
