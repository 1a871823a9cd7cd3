#include "kvnode/capacity/machine.hpp"

#include <caf/raft/state_machine.hpp>
#include <caf/raft/support/control_groups.hpp>

#include <dlfcn.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <string_view>

namespace kvnode {

namespace {

using caf::raft::read_system_file;

/// Returns the number after a label; `UINT64_MAX` if there is none, as for "max".
uint64_t number_after(const std::string& text, std::string_view label = {}) {
  auto at = text.find(label);
  if (at == text.npos)
    return UINT64_MAX;
  std::istringstream rest{text.substr(at + label.size())};
  uint64_t result = 0;
  return rest >> result ? result : UINT64_MAX;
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
  auto result = UINT64_MAX;
  for (auto& group : caf::raft::own_control_groups("memory", read)) {
    for (auto* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
      result = std::min(result, number_after(read(group + name)));
    // Version 1 also tells of ancestors that are not mounted.
    result = std::min(result, number_after(read(group + "/memory.stat"),
                                           "hierarchical_memory_limit"));
  }
  return result;
}

machine_memory measure_memory(uint64_t most) {
  auto limit_of = [](auto resource) -> uint64_t {
    rlimit x{};
    return getrlimit(resource, &x) == 0 && x.rlim_cur != RLIM_INFINITY
             ? x.rlim_cur
             : UINT64_MAX;
  };
  auto ram = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES))
             * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  // RLIMIT_DATA also counts the unused parts of stacks and of the heap.
  return {.usable
          = std::min({most > 0 ? most : ram, ram, limit_of(RLIMIT_DATA) / 3,
                      memory_of_control_groups(read_system_file)}),
          .address_space = limit_of(RLIMIT_AS)};
}

uint64_t measure_used_memory() {
  return own_memory("RssAnon:");
}

uint64_t measure_resident_memory() {
  return own_memory("VmRSS:");
}

void release_freed_memory(uint64_t kept) {
  // The allocator is chosen when a program is linked, or even when it starts.
  static auto* const get = reinterpret_cast<int (*)(const char*, size_t*)>(
    dlsym(RTLD_DEFAULT, "MallocExtension_GetNumericProperty"));
  static auto* const release = reinterpret_cast<void (*)(size_t)>(
    dlsym(RTLD_DEFAULT, "MallocExtension_ReleaseToSystem"));
  if (get == nullptr || release == nullptr)
    return;
  auto excess = [kept] {
    size_t freed = 0;
    get("tcmalloc.pageheap_free_bytes", &freed);
    return freed - std::min<uint64_t>(freed, kept);
  };
  // In pieces, since other threads may have to wait for each.
  constexpr size_t piece = 1 << 20;
  for (auto left = excess() / piece; left > 0 && excess() > 0; --left)
    release(piece);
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
          .snapshots = blocks_of_files(directory / "snapshots"),
          .values
          = blocks_of_files(directory / caf::raft::in_machine::state_folder)};
}

} // namespace kvnode
