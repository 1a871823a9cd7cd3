#pragma once

// For code that decodes the values of a state machine, but does not define one.

namespace caf::raft {

/// Defined in typed_machine.hpp.
template <class T>
struct codec;

} // namespace caf::raft

namespace caf::raft::detail {

/// Returns the result of a function that decodes what may come from another
/// version of the application, or false if it throws.
template <class F>
bool is_decoded(F decode) {
  try {
    return decode();
  } catch (...) {
    return false;
  }
}

} // namespace caf::raft::detail
