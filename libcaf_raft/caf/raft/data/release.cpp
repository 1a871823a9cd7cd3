#include "caf/raft/data/release.hpp"

#include <fmt/format.h>

namespace caf::raft {

std::string to_string(library_release x) {
  return fmt::format("{}.{}.{}", x.value / 1'000'000, x.value / 1'000 % 1'000,
                     x.value % 1'000);
}

std::string release_problem(library_release x) {
  if (x >= previous_release)
    return {};
  return fmt::format("runs a release that is too old for version {}, which "
                     "forms clusters only with the release before it: update "
                     "it to version {} first",
                     to_string(this_release), to_string(previous_release));
}

} // namespace caf::raft
