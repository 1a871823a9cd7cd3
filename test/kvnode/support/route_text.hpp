#pragma once

// Requests and their plans as text, for table tests.

#include "kvnode/requests/routes.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace kvnode::testing {

std::string describe(const plan& x);

/// @param text "METHOD TARGET", optionally followed by " If-Match: X" or "
///             If-None-Match: X".
http_request request_from(std::string_view text, std::string_view body = {});

/// Routes such a request.
plan routed(std::string_view text, std::string_view body = {},
            bool ckite = false);

struct row {
  const char* request;
  const char* expected;
};

void check(const std::vector<row>& rows, std::string_view body = {},
           bool ckite = false);

} // namespace kvnode::testing
