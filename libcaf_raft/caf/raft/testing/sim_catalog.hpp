#pragma once

#include "caf/raft/backup.hpp"
#include "caf/raft/task.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

namespace caf::raft::testing {

/// The program of a simulated node: the arguments of `node::spawn_catalog`.
struct catalog_program {
  in_catalog::options options;
  raft::detail::catalog_types types;
  raft::detail::catalog_factory make;
};

template <class Machine>
catalog_program program_of(
  const in_catalog::options& options = {},
  const std::function<Machine(const in_catalog::group_info&)>& make
  = [](const auto&) { return raft::detail::make_default<Machine>(); }) {
  return {options, raft::detail::catalog_types_of<Machine>(),
          raft::detail::catalog_factory_of(make)};
}

/// A simulated cluster whose nodes run a catalog (docs/library/testing_your_machine.md).
/// Besides the invariants of Raft and of state machines for each group, it checks that no
/// member comes back without its data, the rules of placement, and in `settle` that the
/// overview names each group that lacks a copy.
///
/// A handle must not outlive the process of its node. So only tasks get handles, and a crash
/// ends them.
class sim_catalog {
public:
  /// Where a task gets its catalog from.
  enum class door : uint8_t {
    node,
    /// A `remote_catalog`, which shares the faults of the node beside it.
    client,
  };

  /// Called at each start of a node.
  using program_choice = std::function<catalog_program(server_id)>;

  /// Starts all nodes.
  /// @param cfg Its groups and its state machine are replaced by those of the catalog.
  sim_catalog(cluster_settings cfg, program_choice programs);

  sim_catalog(cluster_settings cfg, const catalog_program& program);

  /// For time and faults. Nodes that it starts run the catalog, too.
  sim_cluster& cluster() {
    return sim_;
  }

  /// Starts a further node, and runs until the catalog has added it.
  /// @param at A node that is up.
  result_of<server_id> add_node(server_id at);

  /// Makes the factory and `on_drop` block at a node, or lets them go on. A restart of the
  /// node ends that, too.
  void block_factory(server_id at, bool on = true);

  /// Begins a task in a new actor at a node, unless that is down.
  /// @param work Takes a `scheduled_actor*` and the catalog, and returns an
  ///             `in_actor::task<>`. It lives as long as that, so it may have captures.
  template <class Machine, class F>
  void spawn(server_id at, F work, door by = door::node) {
    spawn_task(at, by, [work](scheduled_actor* self, const actor& catalog) {
      return work(self, actor_cast<in_catalog::handle_of<Machine>>(catalog));
    });
  }

  // The following functions run the cluster until they are done. They fail with
  // `outcome_unknown` if the node is down, or crashes meanwhile.

  /// Sends the catalog of a node any request but `open`.
  template <class Request>
  auto ask(server_id at, const Request& x, door by = door::node) {
    return ask_as<in_catalog::any_handle>(at, x, by);
  }

  /// Opens a group, and sends it a request.
  template <class Machine, class... Ts>
  auto ask_group(server_id at, const std::string& name, const Ts&... request) {
    using answer = raft::detail::answer_to<group_of<Machine>, Ts...>;
    return result_of_task<answer>(
      at, door::node, [=](scheduled_actor* self, const actor& catalog) {
        return open_and_send<answer, Machine>(self, catalog, {name},
                                              request...);
      });
  }

  /// As `in_backup::save`, but a group that cannot be saved only has a `problem`.
  result_of<in_backup::contents> save(server_id at, const std::string& path);

  /// As `in_backup::restore`.
  result_of<in_backup::restore_report>
  restore(server_id at, const std::string& path,
          const in_backup::restore_options& cfg = {});

  /// Runs until no move is under way or planned, no node is being retired, and the overview
  /// names all groups that lack a copy. It is a violation if that alone takes a minute.
  /// @returns The last overview; a failure if that takes longer than `limit`.
  result_of<in_catalog::overview> settle(server_id at, timespan limit);

  /// Runs until no member that is up has messages for other groups.
  /// @returns A failure that says what they wait for, if that takes longer than `limit`.
  result_of<done> await_messages(timespan limit);

  /// Does for the running members of each group what `same_everywhere` does, and runs the
  /// queries of `cfg.probe`.
  /// @pre The clients rest, and each group has a majority.
  void compare_members(const bytes& query);

  /// Returns what the members that are up say of themselves.
  std::map<group_id, std::vector<status>> statuses();

  /// The number of members whose data was deleted.
  size_t dropped_members() const {
    return dropped_.size();
  }

private:
  struct process;

  using task_maker
    = std::function<in_actor::task<>(scheduled_actor*, const actor& catalog)>;

  using outcomes_by_group = std::map<group_id, std::map<server_id, outcome>>;

  outcomes_by_group ask_members(const bytes& query);

  std::string compare_once(const bytes& query, std::set<group_id>& compared);

  template <class Handle, class Request>
  auto ask_as(server_id at, const Request& x, door by) {
    return result_of_task<raft::detail::answer_to<Handle, Request>>(
      at, by, [x](scheduled_actor*, const actor& catalog) {
        return in_actor::request(actor_cast<Handle>(catalog), x);
      });
  }

  /// @param begin Returns what is to be awaited.
  template <class T, class F>
  result_of<T> result_of_task(server_id at, door by, const F& begin) {
    auto result = std::make_shared<std::optional<result_of<T>>>();
    spawn_task(at, by, [=](scheduled_actor* self, const actor& catalog) {
      return keep_result(self, begin(self, catalog), result);
    });
    if (auto ok = run_while_up(at, [&] { return result->has_value(); }); !ok)
      return ok.error();
    return std::move(**result);
  }

  template <class Awaited, class Pointer>
  static in_actor::task<> keep_result([[maybe_unused]] scheduled_actor* self,
                                      Awaited awaited, Pointer to) {
    auto result = co_await awaited;
    to->emplace(std::move(result));
  }

  template <class Answer, class Machine, class... Ts>
  static in_actor::task<result_of<Answer>>
  open_and_send([[maybe_unused]] scheduled_actor* self, actor catalog,
                in_catalog::open which, Ts... request) {
    auto typed = actor_cast<in_catalog::handle_of<Machine>>(catalog);
    auto group = co_await in_actor::request(typed, which);
    if (!group)
      co_return group.error();
    auto result = co_await in_actor::request(*group, request...);
    co_return result;
  }

  cluster_settings with_catalog(cluster_settings cfg);
  /// Returns null if the node is down. Starts its catalog unless that runs.
  process* process_of(server_id id);
  void spawn_task(server_id at, door by, const task_maker& make);
  std::optional<std::string> unnamed_group(server_id at,
                                           const in_catalog::overview& plan);
  result_of<done> run_while_up(server_id at,
                               const std::function<bool()>& is_done);

  program_choice programs_;
  std::map<server_id, std::weak_ptr<process>> processes_;
  std::set<std::pair<group_id, member_identity>> dropped_;
  /// See `host::mark_drop`; for each directory.
  std::map<member_identity, std::set<group_id>> drop_marks_;
  /// Last, since its actors use the other members until they end.
  sim_cluster sim_;
};

} // namespace caf::raft::testing
