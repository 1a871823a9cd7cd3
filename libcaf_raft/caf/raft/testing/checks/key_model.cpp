#include "caf/raft/testing/checks/key_model.hpp"

#include <utility>

namespace caf::raft::testing {

namespace {

/// Records a version. Versions increase with every write.
bool see_version(key_state& state, uint64_t version) {
  if (version == 0)
    return true;
  if (version <= state.newest)
    return false;
  state.newest = version;
  return true;
}

/// Learns the version of a write that got no answer. Returns false if it is impossible.
bool reveal_version(key_state& state, uint64_t version) {
  if (version == 0)
    return true;
  state.version = version;
  return !std::exchange(state.ruled_out, {}).contains(version)
         && see_version(state, version);
}

/// Whether the key can have the expected version. If its version was unknown,
/// this reveals it.
bool may_match(key_state& state, const operation& op) {
  if (!op.expected)
    return true;
  if (*op.expected == 0)
    return !state.present;
  if (!state.present)
    return false;
  // An unknown version is higher than all known ones.
  return state.version == 0 ? reveal_version(state, *op.expected)
                            : state.version == *op.expected;
}

bool may_mismatch(key_state& state, const operation& op) {
  if (!op.expected)
    return false;
  if (*op.expected == 0)
    return state.present;
  if (state.present && state.version == 0 && *op.expected > state.newest)
    state.ruled_out.insert(*op.expected);
  return !state.present || state.version != *op.expected;
}

bool do_get(key_state& state, const step& x) {
  if (x.op->result == op_result::absent)
    return !state.present;
  if (!state.present || state.value != x.value)
    return false;
  if (state.version != 0)
    return x.op->version == 0 || state.version == x.op->version;
  return reveal_version(state, x.op->version);
}

bool do_put(key_state& state, const step& x) {
  if (x.op->result == op_result::mismatch)
    return may_mismatch(state, *x.op);
  if (!may_match(state, *x.op))
    return false;
  state.present = true;
  state.value = x.value;
  state.ruled_out.clear();
  state.version = x.op->version;
  return see_version(state, state.version);
}

bool do_remove(key_state& state, const step& x) {
  if (x.op->result == op_result::mismatch)
    return may_mismatch(state, *x.op);
  if (x.op->result == op_result::absent)
    return !state.present;
  if (!state.present || !may_match(state, *x.op))
    return false;
  state.present = false;
  state.value = 0;
  state.ruled_out.clear();
  state.version = 0;
  return see_version(state, x.op->version);
}

} // namespace

bool apply(key_state& state, const step& x) {
  switch (x.op->kind) {
    case op_kind::get:
      return do_get(state, x);
    case op_kind::put:
      return do_put(state, x);
    case op_kind::remove:
      break;
  }
  return do_remove(state, x);
}

} // namespace caf::raft::testing
