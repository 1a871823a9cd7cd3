#pragma once

// The library's encodings of text, and the name of a read mode as clients write it.

#include <caf/raft/http/text.hpp>

namespace kvnode {

namespace raft = caf::raft;

using namespace raft::admin;

/// Parses `linearizable`, `lease`, `at-least:INDEX`, `at-most:TIME` or `local`.
std::optional<raft::read_as::mode> parse_read_mode(std::string_view xs);

/// Returns whether a text may have a private key, which no message may repeat.
inline bool has_pem(std::string_view xs) {
  return xs.find("-----BEGIN") != xs.npos;
}

} // namespace kvnode
