#pragma once

#include "kvctl/http/channel.hpp"
#include "kvctl/http/endpoint.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace kvctl {

/// The options that all commands have.
struct options {
  /// At least one.
  std::vector<endpoint> endpoints;
  std::chrono::milliseconds timeout{10'000};
  bool is_timeout_given = false;
  /// Whether `timeout` was given without a unit.
  bool timeout_lacks_unit = false;
  bool json = false;
  tls_files tls;
  /// The file with the token for kvnode; empty: none was named.
  std::string token_file;
  /// An id or a name; empty: each endpoint takes its group with the lowest id.
  std::string group;
};

} // namespace kvctl
