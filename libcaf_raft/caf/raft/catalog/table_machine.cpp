#include "caf/raft/catalog/table_machine.hpp"

// For the registration of the table's messages.
#include "caf/raft/catalog/catalog_messages.hpp"

namespace caf::raft {

template class typed_machine<in_catalog::table_v1>;
template class typed_machine<in_catalog::table_v2>;
template class typed_machine<in_catalog::table>;

template detail::machine_requests detail::requests_of<in_catalog::table>();

bool in_catalog::decode_table(bytes_view from, table& to) {
  return from_fields(from, to);
}

} // namespace caf::raft
