#pragma once

#include "kvnode/options/cli.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/credentials.hpp>

namespace kvnode {

/// Opens the files. If the certificate is also that of the member, and the member
/// refuses a new one, clients do not get it either.
raft::result_of<client_files> open_client_files(const options& opts);

} // namespace kvnode
