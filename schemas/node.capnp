# The messages between nodes: handshake, bootstrap and node heartbeats. See raft.capnp for
# the rules for changes to this file.

@0xe5a1d3c97b60f482;

using Configuration = import "configuration.capnp".Configuration;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("caf::raft::wire::schema");

struct NodeMessage {
  # The body of a frame of type `node`.

  union {
    hello @0 :Hello;
    welcome @1 :Welcome;
    refusal @2 :Refusal;
    introduce @3 :Introduce;
    introductionAnswer @4 :IntroductionAnswer;
    bootstrapped @5 :Bootstrapped;
    machineTypes @6 :MachineTypes;
    nodeHeartbeat @7 :NodeHeartbeat;
    relayedText @8 :RelayedText;
  }
}

struct Hello {
  # The first frame on a connection, sent by the node that opened it. All other
  # messages have the same direction; only `Welcome` and `Refusal` come back.

  version @0 :UInt32;
  # The newest protocol version that the sender supports.

  cluster @1 :UInt64;
  # Zero while the sender belongs to no cluster.

  id @2 :UInt64;
  incarnation @3 :UInt64;

  to @4 :UInt64;
  # The id of the node that the sender expects at this address.

  address @5 :Text;
  # The address at which the sender accepts connections.

  newestConfiguration :union {
    # The newest configuration that the sender has stored.

    none @6 :Void;
    # The sender belongs to no cluster, has just joined one, or has several
    # groups.

    index @7 :UInt64;
    # Zero: the initial configuration.
  }

  lane @8 :Lane;
  # Not used.

  release @9 :UInt32;
  # The sender's release: 1002003 stands for 1.2.3. Zero before 0.2.0.

  lineEnd @10 :UInt8;
  # Always a line feed. An HTTP server at the address, such as etcd's, then answers
  # at once instead of waiting for the end of a line.

  enum Lane {
    messages @0;
    bulk @1;
    urgent @2;
  }
}

struct Welcome {
  # Accepts the connection and identifies the sender.

  version @0 :UInt32;
  cluster @1 :UInt64;
  id @2 :UInt64;
  incarnation @3 :UInt64;

  maxBodySize @4 :UInt32;
  # The largest body that the sender accepts on this connection: 257 MiB.

  acceptsUrgent @5 :Bool;
  # Not used.

  acceptsTypes @6 :Bool;
  # Always true: 0.2.0 sends no `MachineTypes` without it.

  release @7 :UInt32;
  # As in `Hello`.
}

struct Refusal {
  # Refuses the connection; the last frame on it.

  reason @0 :Reason;

  text @1 :Text;
  # The reason as a sentence, at most 1024 bytes.

  enum Reason {
    version @0;
    wrongCluster @1;
    wrongId @2;
    wrongIncarnation @3;
    # A configuration newer than any that the sender has stored names it with
    # another incarnation.
    busy @4;
    malformed @5;
  }
}

struct Introduce {
  # A member without a cluster introduces itself, to another initial member
  # or to a member of a running cluster.

  address @0 :Text;

  to @1 :UInt64;
  # The incarnation of the receiver.

  initialMembers @2 :List(Text);
  # The list of initial members in the sender's settings: addresses in order of
  # their ids, at most 64.

  founding @3 :FoundingReport;
  # Missing if the sender founds no cluster, and before 0.4.0.
}

struct Ballot {
  round @0 :UInt64;

  owner @1 :UInt64;
  # The incarnation of the member that has begun the ballot.
}

struct ProposedCluster {
  number @0 :Ballot;
  cluster @1 :UInt64;
  initial @2 :Configuration;

  firstTerm @3 :UInt64;
  firstIndex @4 :UInt64;
  # The entry that stands for a restored state; zero for an empty one.
}

struct FoundingReport {
  # What the sender has stored about the founding of a cluster with its list.

  state @0 :UInt64;
  # Identifies its restored state; zero if it has none.

  promised @1 :Ballot;

  accepted @2 :ProposedCluster;
  # Missing if there is none.

  firstTerm @3 :UInt64;
  firstIndex @4 :UInt64;
  # The least entry that may stand for its restored state.
}

struct FoundingRecord {
  # Not a message: a data directory has this until its member belongs to a
  # cluster.

  promised @0 :Ballot;
  accepted @1 :List(ProposedCluster);
}

struct IntroductionAnswer {
  verdict @0 :Verdict;

  text @1 :Text;
  # The details as a sentence, at most 1024 bytes.

  enum Verdict {
    waiting @0;
    # Nothing is wrong: the cluster has not formed yet, or the
    # leader has yet to add the sender.
    differs @1;
    # The lists of initial members differ, or they have another id or address
    # for the sender.
    lostDirectory @2;
    # A running cluster knows the sender with another incarnation.
    notAMember @3;
    # The cluster has removed the sender, or does not know it.
  }
}

struct Bootstrapped {
  # The initial configuration, for a member that this or a later committed
  # configuration names.

  cluster @0 :UInt64;
  initial @1 :Configuration;

  members @2 :Configuration;
  # That later configuration; missing if the initial one names the receiver.
}

struct MachineTypes {
  # Describes the state machine of a group at the sender. Precedes the messages
  # of that group on the connection. Only if `Welcome` has `acceptsTypes`.

  group @0 :UInt64;

  description @1 :Text;
  # In the format of detail/type_tree.hpp.
}

struct NodeHeartbeat {
  # A sign of life of a node with several groups, in place of the heartbeats of
  # those that sleep.

  hears @0 :Bool;
  # Whether the node heartbeats of the receiver arrive at the sender.

  leads @1 :UInt64;
  # How many groups the sender leads; 2^30 while its disk is full or stuck.
}

struct RelayedText {
  # A message between a handle at one node and a member at another. Only for nodes
  # with 0.3.0 or later.

  handle @0 :UInt64;
  # Identifies the handle at its node. The answer repeats it.

  isAnswer @1 :Bool;

  content @2 :Data;
  # In the format of data/remote_protocol.hpp.

  isBatch @3 :Bool;
  # The content is a ClientMessage (client.capnp) instead, which names the handles itself.
  # Only for nodes with 0.4.0 or later.
}
