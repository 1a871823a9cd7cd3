#pragma once

#include "kvctl/cli/command.hpp"

namespace kvctl {

std::vector<parameter> common_parameters();

/// @throws bad_argument
options options_in(const arguments& args, std::string_view usual_endpoints);

/// @throws bad_argument If `--group` was given to a command that takes none.
std::string group_in(const arguments& args, const command& wanted,
                     std::string_view usual_group);

/// Refuses certificates for members without TLS: the user may believe that the
/// token is encrypted.
void check_encryption(const options& opts);

} // namespace kvctl
