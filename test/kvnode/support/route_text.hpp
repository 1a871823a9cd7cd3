#pragma once

// The routes of kvnode, and what their calls do as text, for table tests.

#include "http/support/played_call.hpp"
#include "kvnode/api/http/route_table.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode::testing {

using http_testing::played_call;
using http_testing::request_from;

/// Returns the facts of a member that has caught up, and whose store has no history.
std::shared_ptr<server_facts> usual_facts();

/// Returns the routes as kvnode has them.
route_options
routes_for(const std::shared_ptr<server_facts>& facts = usual_facts(),
           bool ckite = false);

const route_options& usual_routes(bool ckite = false);

/// Returns the answer, or the first request of the call. It adds the conditions that
/// decide the answer, and a second step.
std::string describe(const plan& x);

/// @param text As for `request_from`.
plan routed(std::string_view text, std::string_view body = {},
            bool ckite = false);

/// Returns the reply of the store to a read of one key; zero: there is no such key.
raft::outcome key_found(uint64_t version);

struct row {
  const char* request;
  const char* expected;
};

void check(const std::vector<row>& rows, std::string_view body = {},
           bool ckite = false);

} // namespace kvnode::testing
