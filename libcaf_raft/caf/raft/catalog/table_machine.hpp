#pragma once

// The catalog's table as a state machine. Its codecs and type descriptions take long to
// compile, so only table_machine.cpp instantiates them.

#include "caf/raft/cluster/catalog_table.hpp"
#include "caf/raft/handle/group_front.hpp"
#include "caf/raft/typed_machine.hpp"

namespace caf::raft {

extern template class typed_machine<in_catalog::table_v1>;
extern template class typed_machine<in_catalog::table_v2>;
extern template class typed_machine<in_catalog::table>;

extern template detail::machine_requests
detail::requests_of<in_catalog::table>();

namespace in_catalog {

/// Decodes the answer to `whole_table`.
/// @returns Whether the bytes were a complete table.
bool decode_table(bytes_view from, table& to);

} // namespace in_catalog

} // namespace caf::raft
