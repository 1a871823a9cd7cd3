#pragma once

// The body of POST /txn and its answer (docs/store/transactions.md).

#include "kvnode/store/kv_requests.hpp"

#include <caf/raft/error.hpp>

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

/// How many transactions may be inside of each other.
constexpr size_t max_transaction_depth = 8;

/// Parses the JSON of a body. Stops at once at a field that is there twice, and
/// when the text is deeper or has more elements than any transaction.
raft::result_of<nlohmann::json> parse_strictly(std::string_view text);

/// @param texts Gets the keys and values that the result points to.
/// @returns `invalid_argument` with the place and the reason.
raft::result_of<transaction> parse_transaction(std::string_view body,
                                               std::list<std::string>& texts);

/// The part of a transaction that is needed to show its result.
struct part_outline {
  enum class op_t : uint8_t { get, put, del, txn };

  op_t op = op_t::txn;
  bool shows_records = false;
  bool shows_values = true;
  std::vector<part_outline> success{};
  std::vector<part_outline> failure{};
};

part_outline outline_of(const transaction& x);

std::string transaction_json(const part_outline& asked,
                             const store_result& from);

} // namespace kvnode
