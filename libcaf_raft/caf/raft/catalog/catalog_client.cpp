#include "caf/raft/catalog/catalog_client.hpp"

#include "caf/raft/catalog/catalog_requests.hpp"
#include "caf/raft/catalog/former_group.hpp"
#include "caf/raft/catalog/open_groups.hpp"

#include <set>

namespace caf::raft::in_catalog {

namespace {

/// Keeps no copy of the catalog: it asks where a group is when the group's handle does not
/// find the leader. So it sends nothing while its handles are idle.
class catalog_client_state : public catalog_requests {
public:
  using handle
    = receiver_of<create, open, list, remove, get_members, change, get_state,
                  move_group, retire_node, mend_group, drop_versions,
                  get_overview, recover_here, watch_members, get_client_door,
                  locate_group, leave>;
  static constexpr const char* name = "raft.catalog_client";

  catalog_client_state(scheduled_actor* owner,
                       std::vector<std::string> addresses, remote_dialer dial,
                       const detail::catalog_types& types,
                       std::string description)
    : catalog_requests(owner, {}, options{}.members),
      client_(spawn_remote_client(
        owner->system(), io_thread_if_any(owner->system()), dial, addresses, {},
        {own_group,
         {},
         actor_cast<handle>(owner),
         remote_request_timeout,
         cluster_})),
      groups_({owner,
               dial,
               types,
               {remote_request_timeout, /* covers_all_commands */ true},
               std::move(description),
               cluster_}),
      given_(std::move(addresses)),
      dial_(std::move(dial)) {
    own = typed_group<table>(client_);
  }

  catalog_client_state(const catalog_client_state&) = delete;
  catalog_client_state& operator=(const catalog_client_state&) = delete;

  /// Also runs after `exit_reason::kill`, which no handler sees.
  ~catalog_client_state() {
    post_from_outside(client_, close_client{});
  }

  using catalog_requests::on;

  void on(const open& x) {
    answer_with(self, open_group(x.name));
  }

  void on(const remove& x) {
    answer_with(self, remove_and_close(x));
  }

  void on(const recover_here&) {
    refuse_without_node();
  }

  void on(const watch_members&) {
    refuse_without_node();
  }

  void on(get_client_door) {
    refuse_without_node();
  }

  void on(locate_group x) {
    auto* known = groups_.find(x.group);
    if ((known != nullptr || x.group == own_group)
        && locating_.insert(x.group).second)
      locate(x.group, known != nullptr ? known->name : "");
  }

  void on(leave) {
    self->quit();
  }

private:
  void refuse_without_node() {
    pending_answer{self}.refuse(
      {errc::rejected, "this request needs the catalog of a node"});
  }

  /// Each answer also tells the addresses of all nodes.
  task<result_of<location>> find(std::string group) {
    find_group question{std::move(group)};
    auto result = co_await in_actor::request(own, question);
    if (result) {
      group_located nodes;
      for (auto& [id, x] : result->addresses)
        nodes.addresses.push_back(x);
      post(self, client_, std::move(nodes));
    }
    co_return result;
  }

  /// A node advertises only one of its ports, and this client may need another.
  std::vector<std::string> addresses_in(const location& x) const {
    std::vector<std::string> result;
    for (auto id : x.group.nodes)
      if (x.addresses.contains(id))
        result.push_back(x.addresses.at(id));
    auto is_given = [this](auto& y) {
      return std::ranges::count(given_, y) > 0;
    };
    if (std::ranges::all_of(result, is_given))
      return result;
    for (auto& address : given_)
      if (std::ranges::none_of(x.addresses,
                               [&](auto& y) { return y.second == address; }))
        result.push_back(address);
    return result;
  }

  task<result_of<caf::message>> open_group(std::string group) {
    auto found = co_await find(std::move(group));
    if (!found)
      co_return found.error();
    if (!found->group.id)
      co_return failure{errc::rejected, "there is no group of this name"};
    auto result
      = groups_.handle_of(groups_.open(found->group, addresses_in(*found)));
    sweep();
    co_return result;
  }

  task<result_of<group_info>> remove_and_close(remove x) {
    auto found = co_await find(x.name);
    if (!found && found.error().code != errc::update_pending)
      co_return found.error();
    auto result = co_await in_actor::request(own, x);
    if (!result || !result->id)
      co_return result;
    groups_.close_removed(result->id);
    if (found) {
      auto check = await_end_of_group(self, dial_, record_of(found->group),
                                      found->addresses,
                                      settings{}.election_timeout);
      std::ignore = co_await check;
    }
    co_return result;
  }

  /// Closes the idle handles of the groups that others have removed. It runs whenever the
  /// number of handles has doubled, so it costs two queries for each of them.
  task<> sweep() {
    while (groups_.size() >= next_sweep_at_) {
      next_sweep_at_ = SIZE_MAX;
      size_t left = 0;
      auto ids = groups_.ids();
      for (auto id : ids)
        if (auto* known = groups_.find(id)) {
          co_await locate(id, known->name);
          left += groups_.find(id) != nullptr ? 1 : 0;
        }
      next_sweep_at_ = std::max(first_sweep_at, 2 * left);
    }
  }

  task<> locate(group_id id, std::string group) {
    auto found = co_await find(std::move(group));
    if (found && groups_.find(id) != nullptr)
      co_await follow(id, *found);
    locating_.erase(id);
  }

  /// Acts on what the catalog says about the name of an open group.
  task<> follow(group_id id, location found) {
    if (found.group.id != id) {
      has_replaced question{found.group.name, found.group.id, id};
      result_of<bool> goes_on = false;
      if (question.id)
        goes_on = co_await in_actor::request(own, question);
      // A catalog of 0.3.0 refuses the question. After other failures, the handle asks again.
      if (!goes_on && goes_on.error().code != errc::rejected
          && goes_on.error().code != errc::update_pending)
        co_return;
      if (!goes_on || !*goes_on) {
        groups_.close_removed(id);
        co_return;
      }
      groups_.replace(id, found.group);
    }
    groups_.open(found.group, addresses_in(found));
  }

  static constexpr size_t first_sweep_at = 8;

  chosen_cluster cluster_ = named_group{}.cluster;
  /// Stands in for a member of `own_group`.
  remote_client_actor client_;
  open_groups groups_;
  /// The addresses that the application has named.
  std::vector<std::string> given_;
  remote_dialer dial_;
  std::set<group_id> locating_;
  /// The number of handles at which `sweep` runs.
  size_t next_sweep_at_ = first_sweep_at;
};

} // namespace

actor spawn_catalog_client(actor_system& sys, const remote_dialer& dial,
                           const std::vector<std::string>& addresses,
                           const detail::catalog_types& types,
                           const std::string& description) {
  return actor_cast<actor>(spawn_at<catalog_client_state>(
    sys, io_thread_if_any(sys), addresses, dial, types, description));
}

} // namespace caf::raft::in_catalog
