#pragma once

// The checks that each request of a client has to pass, by whichever API it comes.

#include "kvnode/service/rights.hpp"
#include "kvnode/service/server_facts.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace kvnode {

/// How a client wants its request to be served.
struct request_options {
  /// For a request that only reads.
  raft::read_as::mode mode{};
  /// A brief result is enough (short_forms.hpp).
  bool is_brief = false;
  /// Of a read of one key, only the record, the count and the store's revision are needed.
  bool needs_only_record = false;
};

/// A request that is ready for `ask_store`, or the reason why it is refused.
struct admitted_request {
  enum class form_t : uint8_t {
    full,
    brief,
  };

  store_error refusal = store_error::none;
  form_t form = form_t::full;
  raft::request_kind kind = raft::request_kind::command;
  raft::read_as::mode mode{};
  raft::bytes payload{};
  /// If not empty, the request reads only this key. It is not encoded yet, since this
  /// thread may look up the key itself.
  std::string key{};
  /// Counts the disk space of its values. Keep it until the answer.
  std::shared_ptr<void> space{};

  bool writes() const {
    return kind == raft::request_kind::command;
  }
};

/// Checks that a request is valid, within the limits and the rights of its client, and
/// that all members understand it. Dropping the result leaves no effect.
admitted_request admit(const server_facts& facts, const store_rights& client,
                       const store_request& request,
                       const request_options& how = {});

} // namespace kvnode
