#include "limited_memory.hpp"

#include <filesystem>
#include <fstream>

namespace bench {

limited_memory::limited_memory(const std::string& parent, uint64_t bytes) {
  namespace fs = std::filesystem;
  std::ofstream script{kvnode()};
  script << "#!/bin/sh\n";
  if (!parent.empty()) {
    group_ = fs::absolute(parent) / fs::path{home_.path()}.filename();
    fs::create_directory(group_);
    auto limit = group_ + "/memory.max";
    std::ofstream to{fs::exists(limit) ? limit
                                       : group_ + "/memory.limit_in_bytes"};
    if (!(to << bytes << std::flush))
      throw harness::failure{"cannot limit the memory of " + group_};
    script << "echo $$ >" << fs::path{group_ + "/cgroup.procs"} << " || exit\n";
  }
  script << "exec " << fs::path{KVNODE_PATH} << " \"$@\"\n";
  fs::permissions(kvnode(), fs::perms::owner_all);
}

limited_memory::~limited_memory() {
  std::error_code ignored;
  if (!group_.empty())
    std::filesystem::remove(group_, ignored);
}

} // namespace bench
