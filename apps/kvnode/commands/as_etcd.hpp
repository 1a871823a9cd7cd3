#pragma once

#include "kvnode/options/cli.hpp"

namespace kvnode {

/// Returns the options of a member that was started with the flags of etcd. At its first
/// start, a member that joins waits here until the cluster has told it its id.
/// @param go_on Is asked meanwhile; the result is empty if it has returned false.
/// @throws text_wanted, or another exception with a line for the operator.
std::optional<options> options_as_etcd(const argument_list& args,
                                       const environment& variables,
                                       const std::function<bool()>& go_on);

} // namespace kvnode
