#pragma once

#include "caf/raft/client.hpp"

#include <doctest/doctest.h>

#include <string>

/// Checks that a request has failed with this code, and a text that contains `part`.
template <class T>
void check_refused(const caf::raft::result_of<T>& x, caf::raft::errc code,
                   const std::string& part) {
  REQUIRE(!x);
  CAPTURE(x.error().text);
  CHECK(x.error().code == code);
  CHECK(x.error().text.find(part) != std::string::npos);
}
