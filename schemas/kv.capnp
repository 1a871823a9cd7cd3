# The commands and queries of kvnode's state machine, and its answers. A
# `Command` is the payload of an entry in the log; `Query` and `Answer` never
# leave the process.
#
# The conventions and the rules for changes are those of raft.capnp: one
# segment, not packed; nothing is renumbered or removed; and zero in a new field
# has the meaning of messages without that field. A member that reads an unknown
# command stops.

@0xb46643018dba62f3;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("kvnode::schema");

struct Command {
  key @0 :Data;
  # Any bytes; not empty.

  op :union {
    put @1 :Data;
    # The value.

    delete @2 :Void;

    request @7 :Request;
    # Since version 2 of the state machine. It has no `key` and no `condition`.
  }

  condition :union {
    # If it is not met, the command does nothing.

    always @3 :Void;
    absent @4 :Void;
    # The key does not exist.

    present @5 :Void;
    # The key exists.

    version @6 :UInt64;
    # The value has this version.
  }
}

struct Query {
  union {
    get @0 :Data;
    # A key.

    list :group {
      # Lists keys in byte order.

      prefix @1 :Data;
      start @2 :Data;
      # Keys before this one are left out.

      limit @3 :UInt32;
    }

    request @4 :Request;
  }
}

struct Answer {
  # A version is the index of the entry that wrote the value.

  union {
    done @0 :UInt64;
    # The new version after a put; zero after a delete.

    notFound @1 :Void;

    preconditionFailed @2 :UInt64;
    # The present version; zero if the key does not exist.

    found :group {
      version @3 :UInt64;
      value @4 :Data;
    }

    page :group {
      items @5 :List(Item);

      next @6 :Data;
      # The first key after this page; empty if there is none.
    }

    noSpace @7 :Void;
    busy @8 :Void;
    userNeeded @9 :Void;
    valueDamaged @10 :Void;
  }
}

struct Item {
  key @0 :Data;
  version @1 :UInt64;
  value @2 :Data;
}

# Version 2. apps/kvnode/store/kv_requests.hpp describes the fields.

struct Request {
  union {
    transaction @0 :Transaction;
    grant @1 :Lease;
    renew @2 :Int64;
    revoke @3 :Lease;
    expire @4 :Lease;
    compact @5 :UInt64;
    memberRecord @6 :MemberRecord;
    describeLease @7 :Lease;
    listLeases @8 :Void;
    describeStore @9 :Void;
    hashStore @10 :UInt64;
    dueLeases :group {
      term @11 :UInt64;
      limit @12 :UInt64;
    }
    comparing @13 :Comparing;
    users @15 :UserChange;
    upkeep @16 :Void;
    repair @17 :Item;
  }

  sender @14 :Sender;
  # A command may have one only after the switch to version 3.

  hashesChecksums @18 :Bool;
}

struct Sender {
  prefix @0 :Data;
  salt @1 :UInt64;
  user @2 :Data;
  since @3 :UInt64;
  isTrusted @4 :Bool;
  maxParts @5 :UInt32;
}

struct UserChange {
  # Since version 3.
  op @0 :UInt8;
  name @1 :Data;
  text @2 :Data;
  end @3 :Data;
  number @4 :UInt64;
  now @5 :UInt64;
}

struct Transaction {
  comparisons @0 :List(Comparison);
  success @1 :List(Part);
  failure @2 :List(Part);
}

struct Comparison {
  key @0 :Data;
  end @1 :Data;
  field @2 :UInt8;
  # 1: writes, 2: created, 3: modified, 4: value, 5: lease.

  relation @3 :UInt8;
  # 0: equal, 1: greater, 2: less, 3: not equal.

  number @4 :Int64;
  value @5 :Data;
}

struct Part {
  key @0 :Data;
  wantsPrevious @1 :Bool;

  union {
    read @2 :Read;

    put :group {
      value @3 :Data;
      lease @4 :Int64;
      ownLeaseSeconds @5 :Int64;
      keepsValue @6 :Bool;
      keepsLease @7 :Bool;
    }

    delete @8 :Data;
    # The end of the range.

    transaction @9 :Transaction;
  }
}

struct Read {
  end @0 :Data;
  revision @1 :UInt64;
  limit @2 :UInt64;
  sortBy @3 :UInt8;
  # 0: key; otherwise as `Comparison.field`.

  descending @4 :Bool;
  keysOnly @5 :Bool;
  countOnly @6 :Bool;
  minModified @7 :UInt64;
  maxModified @8 :UInt64;
  minCreated @9 :UInt64;
  maxCreated @10 :UInt64;
  pageBytes @11 :UInt64;
}

struct Lease {
  # Each request uses some of these fields.

  id @0 :Int64;
  seconds @1 :Int64;
  renewed @2 :UInt64;
  term @3 :UInt64;
  onlyPrefix @4 :Data;
  wantsKeys @5 :Bool;
}

struct MemberRecord {
  id @0 :UInt64;
  name @1 :Data;
  clientUrls @2 :Data;
  maxData @3 :UInt64;
  maxDataByDisk @4 :UInt64;
  wantsLeaseAges @5 :Bool;
  leaseAges @6 :List(LeaseAge);
  timedIn @7 :UInt64;
  # Releases up to 0.3.0 ignore these three, which change no replicated state.

  maxByMemory @8 :UInt64;
  lacksSpace @9 :Bool;
  # Both are zero until the switch to version 4.
}

struct LeaseAge {
  renewed @0 :UInt64;
  milliseconds @1 :UInt64;
}

struct Comparing {
  # A step in the comparison of the members' states.

  entry @0 :UInt64;
  member @1 :UInt64;
  # In a verdict: the one that is rebuilt.

  hash @2 :UInt64;
  # In a verdict: that of the majority.

  union {
    begin @3 :Void;
    hashPiece @4 :Void;

    report @5 :UInt64;
    # The incarnation of the member.

    verdict @6 :List(MemberHash);
  }

  isCopy @7 :Bool;
  # In a report: the state comes from another member's snapshot.

  needsCopies @8 :Bool;
  # In a verdict: its hash has a majority only with copies, and a voter is missing.
}

struct MemberHash {
  member @0 :UInt64;
  hash @1 :UInt64;
}

struct Result {
  # The answer to a `Request`.

  error @0 :UInt8;
  revision @1 :UInt64;
  compacted @2 :UInt64;
  transaction @3 :PartResult;
  leases @4 :List(LeaseRecord);
  due @5 :List(Lease);
  members @6 :List(MemberRecord);
  keys @7 :UInt64;
  liveBytes @8 :UInt64;
  historyBytes @9 :UInt64;
  hash @10 :UInt32;
  leaseCount @11 :UInt64;
  leaseAges @12 :List(LeaseAge);
  agedAt @13 :UInt64;
  hasLoadedLeases @14 :Bool;
}

struct PartResult {
  revision @0 :UInt64;
  records @1 :List(Record);
  count @2 :UInt64;
  more @3 :Bool;
  succeeded @4 :Bool;
  parts @5 :List(PartResult);
}

struct Record {
  key @0 :Data;
  value @1 :Data;
  created @2 :UInt64;
  modified @3 :UInt64;
  writes @4 :UInt64;
  lease @5 :Int64;
}

struct LeaseRecord {
  id @0 :Int64;
  grantedSeconds @1 :Int64;
  secondsLeft @2 :Int64;
  keys @3 :List(Data);
}
