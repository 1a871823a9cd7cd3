#pragma once

#include "caf/raft/actor.hpp"

#include <functional>
#include <memory>

namespace caf::raft {

/// Calls `f` when an actor ends, unless the result was released before. Unlike
/// `attach_functor`, it leaves nothing at an actor that outlives many watchers.
std::shared_ptr<void> watch_end(const actor& of, std::function<void()> f);

} // namespace caf::raft
