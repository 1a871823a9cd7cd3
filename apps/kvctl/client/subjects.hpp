#pragma once

// What commands are about. kvnode has keys, but no groups. Other applications of the
// library have groups, but no keys.

#include "kvctl/client/options.hpp"
#include "kvctl/system/environment.hpp"

#include <cstdint>
#include <functional>

namespace kvctl {

enum class subject_t : uint8_t {
  /// The keys, leases and backups of kvnode.
  store,
  /// The node at each endpoint.
  nodes,
  /// The member at each endpoint. One without a member of the group says so.
  members,
  /// One group. Endpoints without a member of it are left out.
  group,
};

/// Whether `options::group` applies.
constexpr bool takes_group(subject_t x) {
  return x == subject_t::members || x == subject_t::group;
}

using command_function
  = std::function<command_result(const options&, const environment&)>;

/// Runs a command, and adds the group to its requests if it takes one. Fails with
/// `outcome::invalid` if the endpoints have no such thing as its subject.
command_result run_about(subject_t subject, const command_function& run,
                         const options& opts, const environment& env);

} // namespace kvctl
