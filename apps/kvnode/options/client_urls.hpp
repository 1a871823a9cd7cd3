#pragma once

#include "kvnode/options/cli.hpp"

#include <string>

namespace kvnode {

std::string machine_name();

/// Returns the URLs that this member announces, separated by commas: those of
/// `--advertise-client-urls`, or else one with the host of `--host`, or with the first host of
/// `--listen-clients` that other machines can reach. A wildcard is
/// replaced by the host of the member's entry in `--cluster`, and if that is one, too,
/// by the name of the machine.
/// @param bound The numeric `HOST:PORT` at which clients are served.
std::string client_urls_of(const options& opts, const std::string& bound,
                           const std::string& machine);

} // namespace kvnode
