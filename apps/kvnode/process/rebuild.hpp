#pragma once

#include <string>

namespace kvnode {

/// Takes this member out, for a reason that makes its data untrustworthy: it logs the
/// reason, stops serving at once, sets its files aside, and starts again as a member
/// that has lost its directory, which the others readmit (docs/damage.md). With
/// `--repair off` the process ends instead. For any thread.
[[noreturn]] void rebuild_member(const std::string& reason);

} // namespace kvnode
