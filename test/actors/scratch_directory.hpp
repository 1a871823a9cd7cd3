#pragma once

#include "caf/raft/testing/sim/memory_directory.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

/// An empty directory that is removed with the object.
struct scratch_directory {
  scratch_directory() {
    REQUIRE(mkdtemp(path.data()) != nullptr);
  }

  scratch_directory(const scratch_directory&) = delete;

  ~scratch_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }

  std::string path = caf::raft::testing::memory_directory() / "caf-raft-XXXXXX";
};
