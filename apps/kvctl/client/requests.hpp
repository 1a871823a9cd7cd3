#pragma once

// The requests, and parts of them, that several families of commands send.

#include "kvctl/http/request.hpp"

#include <cstdint>
#include <string>

namespace kvctl {

/// @param consistency The value of kvnode's `?consistency=`.
void set_consistency(request& read, const std::string& consistency);

/// Lets a change depend on the version of a key, or on the index of the members.
void require_version(request& change, uint64_t version);

/// Lets a write depend on the absence of its key.
void require_absence(request& change);

request grant_request(uint64_t seconds);

request renew_request(const std::string& lease);

request revoke_request(const std::string& lease);

} // namespace kvctl
