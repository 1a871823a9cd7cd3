// Shared by the examples: three nodes in one process, on free loopback ports and
// in a temporary directory. A real application runs each node on its own
// machine, and starts it as examples/counter does.

#pragma once

#include "free_address.hpp"

#include "caf/raft/all.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Ends the program with a failure unless the claim holds.
inline void check(bool holds, std::string_view claim) {
  if (holds)
    return;
  fmt::print(stderr, "not true: {}\n", claim);
  std::_Exit(EXIT_FAILURE);
}

/// Declare it before all handles of groups and actors: its actor system waits
/// for them when it ends. Nodes are numbered from 0; node N is member N + 1.
class three_nodes {
public:
  three_nodes() {
    auto name = std::filesystem::temp_directory_path() / "raft-example-XXXXXX";
    base_ = name.string();
    check(mkdtemp(base_.data()) != nullptr, "there is a temporary directory");
    for (auto& x : reserved_)
      addresses_.push_back(x.text());
    for (size_t i = 0; i < nodes_.size(); ++i)
      start(i);
  }

  ~three_nodes() {
    for (size_t i = 0; i < nodes_.size(); ++i)
      stop(i);
    std::error_code ignored;
    std::filesystem::remove_all(base_, ignored);
  }

  /// Starts a member of a group on each node.
  template <class Machine>
  std::vector<caf::raft::group_of<Machine>>
  spawn_group(const caf::raft::settings& cfg = {},
              caf::raft::group_id group = caf::raft::group_id{1}) {
    std::vector<caf::raft::group_of<Machine>> result;
    result.reserve(nodes_.size());
    for (auto& x : nodes_)
      result.push_back(*x->spawn_group<Machine>(cfg, group));
    return result;
  }

  /// Starts the catalog on each node.
  template <class Machine>
  std::vector<caf::raft::in_catalog::handle_of<Machine>> spawn_catalog() {
    std::vector<caf::raft::in_catalog::handle_of<Machine>> result;
    result.reserve(nodes_.size());
    for (auto& x : nodes_)
      result.push_back(*x->spawn_catalog<Machine>());
    return result;
  }

  /// Starts a node, without groups. The constructor does so for all three.
  void start(size_t i) {
    caf::raft::node_settings me;
    me.id = caf::raft::server_id{i + 1};
    me.members = addresses_;
    me.data_dir = directory(i).string();
    me.bootstrap_wait = {}; // No other member can know these addresses.
    auto started = caf::raft::node::start(sys_, me);
    nodes_[i] = std::move(*started);
  }

  void stop(size_t i) {
    nodes_[i].reset();
  }

  /// @pre The node runs.
  caf::raft::node& operator[](size_t i) {
    return *nodes_[i];
  }

  std::filesystem::path directory(size_t i) const {
    return std::filesystem::path{base_} / fmt::format("node-{}", i + 1);
  }

  caf::actor_system& system() {
    return sys_;
  }

private:
  struct config : caf::actor_system_config {
    config() {
      caf::raft::configure(*this);
    }
  };

  config cfg_;
  caf::actor_system sys_{cfg_};
  std::string base_;
  std::array<free_address, 3> reserved_;
  std::vector<std::string> addresses_;
  std::array<std::unique_ptr<caf::raft::node>, 3> nodes_;
};
