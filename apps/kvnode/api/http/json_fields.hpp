#pragma once

// The parts that several JSON bodies have in common.

#include "kvnode/store/kv_requests.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/admin/json.hpp>

#include <string>
#include <string_view>

namespace kvnode {

/// Sets the field `NAME`, or `NAME_base64` if the value is not UTF-8.
inline void set_text(json& to, const std::string& name,
                     std::string_view value) {
  if (is_utf8(value))
    to[name] = value;
  else
    to[name + "_base64"] = base64(value);
}

/// Sets the fields of a key other than its name and value. The id of a lease is
/// a string, since JavaScript and jq round numbers of that size.
inline void set_numbers(json& to, const key_record& from) {
  to["version"] = from.modified.value;
  to["created"] = from.created.value;
  to["writes"] = from.writes;
  if (from.lease != 0)
    to["lease"] = std::to_string(from.lease);
}

} // namespace kvnode
