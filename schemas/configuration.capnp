# The configuration of a group, in the log and in messages. See raft.capnp for
# the rules for changes to this file.

@0xd0a6be4c3d5f2a91;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("caf::raft::wire::schema");

struct Configuration {
  # The members of a group. In the log it is the payload of an entry: a message
  # with this struct as its root.

  members @0 :List(Member);
  # Voters and learners, in order of their ids, without duplicates.

  voters @1 :List(UInt64);
  # Ids from `members`, in order, without duplicates; at least one.

  outgoing @2 :List(UInt64);
  # The old voters during a joint consensus (§4.3), otherwise empty. Same rules
  # as `voters`.

  removed @3 :List(UInt64);
  # Ids of removed members, which are never used again.
}

struct Member {
  id @0 :UInt64;

  address @1 :Text;
  # `HOST:PORT`, IPv6 in brackets; at most 256 bytes.

  incarnation @2 :UInt64;
  # Identifies the data directory; zero for a learner that was never started.

  promote @3 :Bool;
  # The learner is promoted to a voter once it has caught up.

  leave @4 :Bool;
  # The voter is removed together with the next promotion.

  returns @5 :Bool;
  # A learner with `promote` that was a voter, and replaces none with `leave`.
}
