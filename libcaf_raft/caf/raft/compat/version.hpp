#pragma once

// Finds the version of CAF, and mends its headers. Must come before these.

#include <caf/config.hpp>

// Set for applications by the installed packages. Compilers search
// /usr/local/include before /usr/include, so they may find another CAF than the
// linker. (CAF_VERSION itself is wrong in CAF 1.1.)
#if defined(CAF_RAFT_CAF_VERSION)                                              \
  && CAF_RAFT_CAF_VERSION                                                      \
       != CAF_MAJOR_VERSION * 10000 + CAF_MINOR_VERSION * 100                  \
            + CAF_PATCH_VERSION
#  error                                                                       \
    "libcaf_raft was built with another version of CAF than the one whose headers were found: remove that one, or build libcaf_raft with it"
#endif

// Whether this is CAF's main branch, which calls itself 1.1.0.
#if CAF_MAJOR_VERSION >= 1 && __has_include(<caf/detail/actor_system_impl.hpp>)
#  define CAF_RAFT_CAF_NEXT 1
#else
#  define CAF_RAFT_CAF_NEXT 0
#endif

#if CAF_MAJOR_VERSION >= 1
#  include "caf/raft/compat/caf_1.hpp"
#endif
