#include "written_bytes.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <fstream>

namespace bench {

std::optional<double> bytes_on_disk(const std::string& directory) {
  struct stat info {};
  if (stat(directory.c_str(), &info) != 0)
    return std::nullopt;
  sync();
  std::ifstream in{fmt::format("/sys/dev/block/{}:{}/stat", major(info.st_dev),
                               minor(info.st_dev))};
  constexpr auto sectors_written = 7;
  constexpr auto sector = 512;
  double value = 0;
  for (auto i = 0; i < sectors_written; ++i)
    in >> value;
  return in ? std::optional{sector * value} : std::nullopt;
}

} // namespace bench
