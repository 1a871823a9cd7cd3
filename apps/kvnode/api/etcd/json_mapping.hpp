#pragma once

// Messages as the JSON gateway of etcd reads and writes them.

#include <caf/raft/error.hpp>

#include <google/protobuf/message.h>

#include <string>
#include <string_view>

namespace kvnode::etcd {

/// Removes the first JSON object from a text, and returns it without checking it.
/// An unfinished object is returned as it is. White space gives an empty result.
std::string_view take_json(std::string_view& text);

/// Ignores unknown fields, but no invalid value. libprotobuf's parser can only
/// ignore both, and would take a misspelled target of a comparison for `VERSION`.
/// @returns `invalid_argument` with a sentence for the client.
caf::raft::result_of<caf::raft::done> from_json(std::string_view text,
                                                google::protobuf::Message& to);

std::string to_json(const google::protobuf::Message& x);

} // namespace kvnode::etcd
