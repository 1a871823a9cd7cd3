#pragma once

// CAF sends each word of `read_as` as a `read_as::mode`, as it sends a literal as a
// string. So a handle needs one signature for each query instead of five, which
// would take long to compile.

#include "caf/raft/compat/actor_api.hpp"
#include "caf/raft/read_mode.hpp"

#include <caf/detail/implicit_conversions.hpp>

#include <type_traits>

#define CAF_RAFT_READ_WORD(word)                                               \
  template <>                                                                  \
  struct caf::detail::implicit_conversions<caf::raft::read_as::word>           \
    : std::type_identity<caf::raft::read_as::mode> {};

CAF_RAFT_READ_WORD(linearizable)
CAF_RAFT_READ_WORD(lease)
CAF_RAFT_READ_WORD(at_least)
CAF_RAFT_READ_WORD(at_most)
CAF_RAFT_READ_WORD(local)

#undef CAF_RAFT_READ_WORD
