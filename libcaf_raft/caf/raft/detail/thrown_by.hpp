#pragma once

#include <exception>
#include <optional>
#include <string>

namespace caf::raft {

/// Calls a function of the application.
/// @returns What it threw, for people; `nullopt` if nothing.
template <class F>
std::optional<std::string> thrown_by(F f) {
  try {
    f();
    return std::nullopt;
  } catch (const std::exception& x) {
    return x.what();
  } catch (...) {
    return "an exception that is not a std::exception";
  }
}

} // namespace caf::raft
