#include "caf/raft/support/control_groups.hpp"

#include <array>
#include <cstdio>
#include <sstream>

namespace caf::raft {

namespace {

bool lists_controller(const std::string& names, const std::string& controller) {
  return ("," + names + ",").find("," + controller + ",") != std::string::npos;
}

/// Returns the path of this process's group from lines of `ID:CONTROLLERS:PATH`.
std::string own_control_group(const std::string& groups,
                              const std::string& controller,
                              bool is_version_2) {
  std::istringstream lines{groups};
  for (std::string id, names, path; std::getline(lines, id, ':')
                                    && std::getline(lines, names, ':')
                                    && std::getline(lines, path);)
    if (is_version_2 ? names.empty() : lists_controller(names, controller))
      return path;
  return {};
}

} // namespace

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

std::vector<std::string> own_control_groups(const std::string& controller,
                                            const system_file_reader& read) {
  auto groups = read("/proc/self/cgroup");
  std::vector<std::string> result;
  std::istringstream mounts{read("/proc/self/mountinfo")};
  for (std::string line; std::getline(mounts, line);) {
    std::string other, root, mount, type, flags;
    std::istringstream words{line};
    words >> other >> other >> other >> root >> mount;
    while (words >> other && other != "-")
      ; // nop
    words >> type >> other >> flags;
    if (type != "cgroup2"
        && (type != "cgroup" || !lists_controller(flags, controller)))
      continue;
    // A container may have mounted only its own part of the tree.
    auto path = own_control_group(groups, controller, type == "cgroup2");
    if (auto inside = root + "/"; root != "/")
      path = path.starts_with(inside) ? path.substr(root.size()) : "";
    for (; path.find('/') != path.npos; path.resize(path.rfind('/')))
      result.push_back(mount + path);
    result.push_back(mount + path);
  }
  return result;
}

bool has_cpu_quota(const system_file_reader& read) {
  for (auto& group : own_control_groups("cpu", read))
    // Without a quota, they begin with "max" and "-1".
    for (auto* name : {"/cpu.max", "/cpu.cfs_quota_us"})
      if (read(group + name).find_first_of("123456789") == 0)
        return true;
  return false;
}

} // namespace caf::raft
