# The messages between a member and a client in another process. See raft.capnp for the
# rules for changes to this file, and docs/internals/wire.md for their order.

@0xd3a1c59e7b20f846;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("caf::raft::wire::schema");

using import "code.capnp".Code;

struct ClientMessage {
  union {
    hello @0 :ClientHello;
    welcome @1 :ClientWelcome;
    requests @2 :List(ClientRequest);
    answers @3 :List(ClientAnswer);
  }
}

struct ClientHello {
  version @0 :UInt32;

  token @1 :Text;
  # Empty if the client has none.
}

struct ClientWelcome {
  code @0 :Code;
  # Unless it is `none`, the member closes the connection.

  text @1 :Text;
}

enum ClientRequestKind {
  probe @0;
  # Asks what the member knows of its group.

  command @1;
  query @2;
  localQuery @3;
  feed @4;
  operation @5;
}

struct ClientRequest {
  handle @0 :UInt64;
  id @1 :UInt64;
  # The client chooses both, and the answer repeats them.

  kind @2 :ClientRequestKind;

  group @3 :UInt64;
  # Zero for the only group of a port.

  name @4 :Data;
  # The name of the group in the catalog, if it has one.

  payload @5 :Data;

  timeLeft @6 :Int64;
  # In nanoseconds.

  mode @7 :Freshness;
  # Of a query that need not be linearizable.

  wantsTypes @8 :Bool;
  # The answer to a probe should describe the state machine.
}

struct ClientAnswer {
  handle @0 :UInt64;
  id @1 :UInt64;
  kind @2 :ClientRequestKind;
  code @3 :Code;
  text @4 :Text;

  content @5 :Data;
  # The answer of the state machine; after a probe, an encoded Configuration.

  term @6 :UInt64;
  index @7 :UInt64;
  # The entry of a command; after a probe, the term of the member, and the id of its group,
  # or the hash of its name if it is in a catalog.

  stamp @8 :Freshness;
  # After a query.

  view @9 :MemberView;
  # After a probe.
}

struct Freshness {
  # How recent a state has to be, or was; see read_mode.hpp.

  enum Kind {
    linearizable @0;
    lease @1;
    atLeast @2;
    atMost @3;
    local @4;
  }

  kind @0 :Kind;
  index @1 :UInt64;

  age @2 :Int64;
  # In nanoseconds.

  isAgeKnown @3 :Bool;
}

struct MemberView {
  leader @0 :UInt64;
  leads @1 :Bool;
  cluster @2 :UInt64;
  types @3 :Data;

  versions @4 :Data;
  # A machine_version_status, in the format of fields.hpp.
}
