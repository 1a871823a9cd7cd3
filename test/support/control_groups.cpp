#include "caf/raft/support/control_groups.hpp"

#include <doctest/doctest.h>

#include <map>

TEST_CASE("a CPU quota counts in the own control group and in its ancestors") {
  auto with = [](const std::string& name, const std::string& text) {
    std::map<std::string, std::string> files{
      {"/proc/self/cgroup", "3:cpuset:/c\n2:cpu,cpuacct:/a\n0::/a/b\n"},
      {"/proc/self/mountinfo",
       "1 1 0:1 / /v2 rw - cgroup2 cgroup2 rw\n"
       "2 1 0:2 / /v1 rw - cgroup cgroup rw,cpu,cpuacct\n"},
      {name, text}};
    return caf::raft::has_cpu_quota([&](auto& x) { return files[x]; });
  };
  CHECK(with("/v2/a/b/cpu.max", "50000 100000\n"));
  CHECK(with("/v2/cpu.max", "200000 100000\n"));
  CHECK(with("/v1/a/cpu.cfs_quota_us", "50000\n"));
  CHECK(!with("/v2/a/b/cpu.max", "max 100000\n"));
  CHECK(!with("/v1/a/cpu.cfs_quota_us", "-1\n"));
  CHECK(!with("/v1/c/cpu.cfs_quota_us", "50000\n"));
}
