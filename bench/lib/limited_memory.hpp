#pragma once

#include "process/support/cluster.hpp"

#include <cstdint>
#include <string>

namespace bench {

/// A control group with a limit of memory, which includes the page cache.
class limited_memory {
public:
  /// @param parent The directory of a control group with the memory controller, in version 1 or 2.
  ///               Empty: there is no limit.
  /// @throws harness::failure if it cannot make the group.
  limited_memory(const std::string& parent, uint64_t bytes);

  /// @pre Its processes have ended.
  ~limited_memory();

  limited_memory(const limited_memory&) = delete;
  limited_memory& operator=(const limited_memory&) = delete;

  /// Returns a program that runs this build's kvnode in the group.
  std::string kvnode() const {
    return home_.path() + "/kvnode";
  }

private:
  harness::temporary_directory home_;
  std::string group_;
};

} // namespace bench
