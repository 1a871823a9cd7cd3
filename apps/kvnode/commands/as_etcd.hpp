#pragma once

#include "kvnode/options/cli.hpp"

namespace kvnode {

/// Returns the options of a member that was started with the flags of etcd.
/// @throws text_wanted, or another exception with a line for the operator.
options options_as_etcd(const argument_list& args,
                        const environment& variables);

} // namespace kvnode
