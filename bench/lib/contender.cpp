#include "contender.hpp"

#include "etcd.hpp"
#include "hashicorp.hpp"
#include "load.hpp"

#include "process/support/cluster.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace bench {

namespace {

class kvnode_cluster : public contender {
public:
  /// @param program Another version of kvnode; empty: this build's.
  kvnode_cluster(const std::string& base_dir, const std::string& program)
    : name_(program.empty() ? "kvnode" : "older"),
      members_({.where = base_dir}) {
    for (size_t id = 1; id <= members_.size(); ++id)
      members_.use_program(id, program);
    members_.start_all();
  }

  std::string name() const override {
    return name_;
  }

  uint16_t await_leader() override {
    return members_.http_port(members_.await_leader());
  }

  /// A snapshot goes on after the load that has caused it.
  void settle() override {
    constexpr auto pause = std::chrono::milliseconds(30);
    for (double before = -1; cpu() > before;) {
      before = cpu();
      std::this_thread::sleep_for(pause);
    }
  }

  double cpu() const override {
    double result = 0;
    for (size_t id = 1; id <= members_.size(); ++id)
      result += harness::cpu_seconds(members_.process(id).pid());
    return result;
  }

  request_maker puts(size_t value_bytes, size_t keys) const override {
    return bench::puts(value_bytes, keys);
  }

  request_maker gets(size_t keys) const override {
    return bench::gets(keys);
  }

private:
  std::string name_;
  // Mutable, since the functions of `harness::cluster` are not const.
  mutable harness::cluster members_;
};

/// A contender that may not be installed.
struct peer {
  std::string name;
  std::function<std::string()> program;
  std::function<std::unique_ptr<contender>(const std::string&)> start;
};

template <class Cluster>
peer peer_of(const std::string& name) {
  return {name, &Cluster::program, [](const std::string& base_dir) {
            return std::make_unique<Cluster>(base_dir);
          }};
}

std::vector<peer> all_peers() {
  return {peer_of<etcd_cluster>("etcd"),
          peer_of<hashicorp_cluster>("hashicorp")};
}

} // namespace

contender::~contender() {
  // nop
}

void contender::settle() {
  // nop
}

std::vector<std::string> peer_names() {
  std::vector<std::string> result;
  for (auto& x : all_peers())
    result.push_back(x.name);
  return result;
}

std::vector<std::unique_ptr<contender>>
contenders(const std::string& base_dir, const std::string& older,
           const std::vector<std::string>& peers,
           const std::function<void(const std::string&)>& missing) {
  std::vector<std::unique_ptr<contender>> result;
  result.push_back(std::make_unique<kvnode_cluster>(base_dir, ""));
  if (!older.empty())
    result.push_back(std::make_unique<kvnode_cluster>(base_dir, older));
  for (auto& x : all_peers()) {
    if (std::find(peers.begin(), peers.end(), x.name) == peers.end())
      continue;
    if (x.program().empty())
      missing(x.name);
    else
      result.push_back(x.start(base_dir));
  }
  return result;
}

} // namespace bench
