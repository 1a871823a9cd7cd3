#include "kvnode/capacity/machine.hpp"

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <sstream>
#include <string_view>

namespace kvnode {

namespace {

std::string read_system_file(const std::string& path) {
  std::string result;
  if (auto* in = std::fopen(path.c_str(), "re")) {
    std::array<char, 4096> piece{};
    while (auto size = std::fread(piece.data(), 1, piece.size(), in))
      result.append(piece.data(), size);
    std::fclose(in);
  }
  return result;
}

/// Returns the number after a label; `UINT64_MAX` if there is none, as for "max".
uint64_t number_after(const std::string& text, std::string_view label = {}) {
  auto at = text.find(label);
  if (at == text.npos)
    return UINT64_MAX;
  std::istringstream rest{text.substr(at + label.size())};
  uint64_t result = 0;
  return rest >> result ? result : UINT64_MAX;
}

bool lists_memory(const std::string& names) {
  return ("," + names + ",").find(",memory,") != std::string::npos;
}

/// Returns the path of this process's group from lines of `ID:CONTROLLERS:PATH`.
std::string own_control_group(const std::string& groups, bool is_version_2) {
  std::istringstream lines{groups};
  for (std::string id, names, path; std::getline(lines, id, ':')
                                    && std::getline(lines, names, ':')
                                    && std::getline(lines, path);)
    if (is_version_2 ? names.empty() : lists_memory(names))
      return path;
  return {};
}

/// Reads the limits from a group up to the top of its mount.
uint64_t limit_along(const text_source& read, const std::string& mount,
                     std::string path) {
  auto result = UINT64_MAX;
  for (;; path.resize(path.rfind('/'))) {
    auto group = mount + path;
    for (auto* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
      result = std::min(result, number_after(read(group + name)));
    // Version 1 also tells of ancestors that are not mounted.
    result = std::min(result, number_after(read(group + "/memory.stat"),
                                           "hierarchical_memory_limit"));
    if (path.find('/') == path.npos)
      return result;
  }
}

uint64_t blocks_of_files(const std::filesystem::path& directory) {
  constexpr uint64_t block_size = 512;
  uint64_t result = 0;
  std::error_code code;
  for (std::filesystem::directory_iterator i{directory, code}, end;
       !code && i != end; i.increment(code))
    if (struct stat found{}; stat(i->path().c_str(), &found) == 0)
      result += static_cast<uint64_t>(found.st_blocks) * block_size;
  return result;
}

uint64_t own_memory(const char* label) {
  auto kib = number_after(read_system_file("/proc/self/status"), label);
  return kib == UINT64_MAX ? 0 : kib << 10;
}

} // namespace

uint64_t memory_of_control_groups(const text_source& read) {
  auto groups = read("/proc/self/cgroup");
  auto result = UINT64_MAX;
  std::istringstream mounts{read("/proc/self/mountinfo")};
  for (std::string line; std::getline(mounts, line);) {
    std::string other, root, mount, type, flags;
    std::istringstream words{line};
    words >> other >> other >> other >> root >> mount;
    while (words >> other && other != "-")
      ; // nop
    words >> type >> other >> flags;
    if (type != "cgroup2" && (type != "cgroup" || !lists_memory(flags)))
      continue;
    // A container may have mounted only its own part of the tree.
    auto path = own_control_group(groups, type == "cgroup2");
    if (auto inside = root + "/"; root != "/")
      path = path.starts_with(inside) ? path.substr(root.size()) : "";
    result = std::min(result, limit_along(read, mount, path));
  }
  return result;
}

machine_memory measure_memory() {
  auto limit_of = [](auto resource) -> uint64_t {
    rlimit x{};
    return getrlimit(resource, &x) == 0 && x.rlim_cur != RLIM_INFINITY
             ? x.rlim_cur
             : UINT64_MAX;
  };
  auto ram = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES))
             * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  // RLIMIT_DATA also counts the unused parts of stacks and of the heap.
  return {.usable = std::min({ram, limit_of(RLIMIT_DATA) / 2,
                              memory_of_control_groups(read_system_file)}),
          .address_space = limit_of(RLIMIT_AS)};
}

uint64_t measure_used_memory() {
  return own_memory("RssAnon:");
}

uint64_t measure_resident_memory() {
  return own_memory("VmRSS:");
}

disk_usage measure_disk(const std::string& data_dir, uint64_t journal_bytes) {
  std::error_code ignored;
  auto directory = std::filesystem::absolute(data_dir, ignored);
  struct statvfs found {};
  for (auto at = directory; statvfs(at.c_str(), &found) != 0;
       at = at.parent_path())
    if (!at.has_relative_path())
      return {};
  if (found.f_blocks == 0)
    return {};
  uint64_t unit = found.f_frsize;
  auto free = found.f_bavail * unit;
  if (!std::filesystem::exists(directory / "journal", ignored))
    free -= std::min(free, journal_bytes);
  return {.size = (found.f_blocks - found.f_bfree + found.f_bavail) * unit,
          .free = free,
          .log = blocks_of_files(directory / "log"),
          .snapshots = blocks_of_files(directory / "snapshots")};
}

} // namespace kvnode
