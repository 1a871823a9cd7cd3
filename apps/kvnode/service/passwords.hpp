#pragma once

#include "kvnode/text.hpp"

// The secrets of users. The store has only their hashes.

namespace kvnode {

constexpr size_t max_password = 72;

/// bcrypt would ignore all after `max_password` bytes, or after a zero byte.
bool is_valid_password(std::string_view x);

/// Returns how many hashes may be computed at once: one for every two cores.
size_t places_for_hashes();

// These two take long, so their callers take turns in a `login_queue`.

/// @returns An empty text after a failure.
std::string hash_password(const std::string& password, unsigned cost);

/// @param hash If empty, no password fits, which takes as long as with a hash of `cost`.
bool password_fits(const std::string& password, const std::string& hash,
                   unsigned cost);

/// Returns a text that is equal for equal arguments, within this process.
std::string fingerprint_of(const std::string& password,
                           const std::string& hash);

struct session_name {
  std::string hash;
  /// A member that has this entry has heard of the session.
  raft::index_t entry;
};

std::string hash_of_session(std::string_view secret);

std::string session_token(std::string_view secret, raft::index_t entry);

std::optional<session_name> parse_session_token(std::string_view token);

} // namespace kvnode
