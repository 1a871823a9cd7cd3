# Error codes. See raft.capnp for the rules for changes to this file.

@0xb7e2f40c91d85a63;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("caf::raft::wire::schema");

enum Code {
  # Why a request failed; error.hpp documents each code.

  none @0;
  noLeader @1;
  overloaded @2;
  noSpace @3;
  outcomeUnknown @4;
  rejected @5;
  invalidArgument @6;
  tooLarge @7;
  compacted @8;
  storageFailed @9;
  wrongCluster @10;
  removed @11;
  sessionEnded @12;
  updatePending @13;
  machineFailed @14;
}
