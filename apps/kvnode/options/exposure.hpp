#pragma once

#include "kvnode/options/cli.hpp"

#include <string>
#include <vector>

namespace kvnode {

/// Says what others can do who reach this member from other machines, since it
/// requires no TLS or no tokens. Empty if there is nothing to warn of.
/// @param http Where HTTP is served: numeric addresses with ports.
std::string exposure_warning(const options& opts,
                             const std::vector<std::string>& http);

} // namespace kvnode
