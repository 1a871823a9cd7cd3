#include "kvnode/process/etcd_directory.hpp"

#include <filesystem>
#include <stdexcept>

namespace kvnode {

void refuse_directory_of_etcd(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::exists(path + "/member", ignored)
      && !std::filesystem::exists(path + "/LOCK", ignored))
    throw std::runtime_error{path
                             + " has the data of etcd, which kvnode reads only "
                               "from a snapshot. Save one, move the directory "
                               "aside, and see kvnode snapshot restore --help"};
}

} // namespace kvnode
