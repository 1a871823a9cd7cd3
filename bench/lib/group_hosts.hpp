#pragma once

// Uses only the installed headers, so that it also builds with the release before.

#include "caf/raft/node.hpp"

#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace bench {

namespace raft = caf::raft;

/// Nodes in this process, each with a member of every group.
class group_hosts {
public:
  /// How many commands are under way, over all groups.
  static constexpr size_t under_way = 2048;

  /// The time limit of each request.
  static constexpr std::chrono::seconds patience{10};

  /// @param threads `node_settings::group_threads`.
  group_hosts(const std::vector<uint64_t>& ids, size_t groups,
              const std::string& dir, const std::vector<std::string>& addresses,
              unsigned threads = 0) {
    for (auto id : ids) {
      raft::node_settings me;
      me.id = raft::server_id{id};
      me.members = addresses;
      me.data_dir = fmt::format("{}/{}", dir, id);
      me.bootstrap_wait = {};
      me.max_groups = static_cast<unsigned>(groups);
      me.group_threads = threads;
      nodes_.push_back(std::move(*raft::node::start(sys_, me)));
    }
    for (uint64_t group = 0; group < groups; ++group) {
      for (auto& node : nodes_)
        members_.push_back(
          *node->spawn_group([] { return std::make_unique<tally>(); }, {},
                             raft::group_id{group + 1}));
    }
    turn_to_fixed_nodes();
  }

  ~group_hosts() {
    for (auto& node : nodes_)
      node->stop({});
  }

  /// Returns when each group has answered one request.
  void ask_each(raft::request_kind kind) {
    auto limit = steady::now() + std::chrono::minutes(2);
    for (size_t group = 0; group < asked_.size(); ++group)
      submit(group, kind);
    for (auto left = asked_.size(); left > 0;) {
      auto answer = next_answer();
      if (steady::now() > limit)
        throw std::runtime_error{fmt::format("{} groups do not answer", left)};
      if (answer.code == raft::errc::none)
        --left;
      else
        submit(answer.id.value, kind);
    }
  }

  /// Later requests of a group go to a node that leads it only by chance, as at first.
  void turn_to_fixed_nodes() {
    asked_.resize(members_.size() / nodes_.size());
    for (size_t group = 0; group < asked_.size(); ++group)
      asked_[group] = members_[group * nodes_.size() + group % nodes_.size()];
  }

  /// Later requests go to the present leaders.
  void turn_to_leaders() {
    for (size_t i = 0; i < members_.size(); ++i) {
      raft::post_from_outside(members_[i],
                              raft::ask_is_leader{{}, patience, me()});
      if (next_answer().answer == raft::bytes{std::byte{1}})
        asked_[i / nodes_.size()] = members_[i];
    }
  }

  /// Keeps commands under way, for one group after the other.
  /// @returns The commits a second.
  double commit_for(std::chrono::milliseconds span) {
    auto start = steady::now();
    size_t sent = 0;
    double done = 0;
    for (size_t answered = 0;; ++answered) {
      std::chrono::duration<double> passed = steady::now() - start;
      while (passed < span && sent < answered + under_way)
        submit(sent++ % asked_.size(), raft::request_kind::command);
      if (answered == sent)
        return done / passed.count();
      done += next_answer().code == raft::errc::none ? 1 : 0;
    }
  }

private:
  using steady = std::chrono::steady_clock;

  class tally final : public raft::state_machine {
  public:
    raft::bytes apply(raft::index_t, raft::bytes_view) override {
      ++count_;
      return {};
    }

    raft::bytes query(raft::bytes_view) override {
      return raft::to_bytes(std::to_string(count_));
    }

    bool quick() const override {
      return true;
    }

  private:
    uint64_t count_ = 0;
  };

  struct system_config : caf::actor_system_config {
    system_config() {
      raft::configure(*this);
    }
  };

  raft::client_actor me() const {
    return caf::actor_cast<raft::client_actor>(self_);
  }

  void submit(size_t group, raft::request_kind kind) {
    raft::post_from_outside(asked_[group],
                            raft::submit{raft::request_id{group}, kind,
                                         raft::bytes(8), patience, me()});
  }

  raft::outcome next_answer() {
    raft::outcome result;
    self_->receive([&](const raft::outcome& x) { result = x; });
    return result;
  }

  system_config cfg_;
  caf::actor_system sys_{cfg_};
  caf::scoped_actor self_{sys_};
  std::vector<std::unique_ptr<raft::node>> nodes_;
  /// By group, then by node.
  std::vector<raft::group_actor> members_;
  /// For each group, the member that gets its requests.
  std::vector<raft::group_actor> asked_;
};

} // namespace bench
