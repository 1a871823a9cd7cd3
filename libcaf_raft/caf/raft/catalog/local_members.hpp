#pragma once

#include "caf/raft/catalog/catalog_copy.hpp"
#include "caf/raft/catalog/open_groups.hpp"

namespace caf::raft::in_catalog {

/// The most of an exception's text that the catalog gets, in bytes.
inline constexpr size_t max_problem_bytes = 1024;

/// Starts, stops and drops the members of this node as the catalog says, and connects them
/// with the handles here and the clients elsewhere.
class local_members {
public:
  /// A member that runs.
  struct running : started {
    std::string name;
    /// As it was started.
    index_t joined;
    uint64_t mended = 0;
    /// The configuration of its last `members_recorded`.
    std::optional<index_t> recorded{};
    /// False while it is halted, or lacks a version.
    bool applies = true;
  };

  explicit local_members(catalog_copy& catalog);

  /// Acts on a change of a group.
  /// @param name Its name, if the catalog may list it.
  void follow(group_id id, const std::string& name);

  /// The same for all groups, when the copy was replaced.
  void follow_all();

  /// Stops all members for good, and keeps their data. Ends when none is starting.
  task<> stop_all();

  /// Returns the handles of a group that the catalog lists.
  const open_groups::group& handles_of(const record& x);

  /// A wait for a member ends when its start does, or earlier under this condition.
  enum class until : uint8_t {
    /// The catalog was told that it is late.
    reported,
    /// It is reported, and either other members serve or the factory seems blocked for good.
    dispensable,
    started,
  };

  task<> await_start(group_id id, until enough);

  /// The same for all members that are starting now.
  task<> await_starts(until enough);

  /// Such a member may send messages already, although `find` does not have it yet.
  bool is_starting(group_id id) const;

  /// Returns the answer to `open`.
  result_of<caf::message> open(const std::string& name);

  /// Returns null if no member of the group runs here.
  const running* find(group_id id) const;

  /// Lets the handle of a group use the other members while this one applies nothing.
  void note_machine(group_id id, const server_actor& member, bool applies);

  /// Keeps the data of a group that the node restores, at least until the result is released.
  std::shared_ptr<void> hold(group_id id) {
    return local(id).use;
  }

  /// For a member that the application has ended with `leave`: the catalog still counts on it.
  void restart_if_ended(group_id id);

  /// The actors of a member have ended.
  task<> ended(group_id id);

  void add_watcher(const watch_members& msg);

  scheduled_actor* self;

private:
  /// A group that has data on this node.
  struct local_group {
    /// Shared with the actors of the member. The last owner sends `remove_group`. Null
    /// while the member ends.
    std::shared_ptr<void> use;
    std::string name;
    result_of<running> member = failure{};
    /// It ends only to start again.
    bool keeps_data = false;
    /// No member may start with its data, even if the group has come back.
    bool is_half_dropped = false;
    /// Set while `start_later` waits.
    bool starts_later = false;
    /// Set while `start` waits for the application. Changes of the group wait as well.
    bool is_starting = false;
    /// Set while the catalog lists a member that has yet to start: when that is reported.
    std::optional<time_point> late_at;
    bool is_reported = false;
    /// The tasks in `await_start`.
    std::vector<message_id> waiting;
  };

  local_group& local(group_id id);
  /// Returns null unless the catalog has this group under this name.
  const record* listed(group_id id, const std::string& name) const;
  /// The same, and the group must have a member at this node.
  const record* listed_here(group_id id, const std::string& name) const;
  member_order order_for(const record& x) const;
  task<> start(record x);
  void note_failed_start(local_group& own, const record& x, const failure& why);
  task<> report_failed_start(record x, std::string_view why);
  bool has_to_wait(group_id id, until enough) const;
  bool is_late_at(group_id id, time_point due) const;
  task<> watch_start(group_id id);
  void resume_waiting(local_group& own);
  task<> start_later(group_id id);
  task<> end(group_id id, bool keeps_data, bool is_removed);
  task<bool> call_until_done(group_id id, std::function<void(const host&)> f);
  void close_handles(group_id id);
  void tell_recorded(running& to, const record& x) const;
  member_started start_event(group_info group, const started& x) const;

  template <class Event>
  void tell_watchers(const Event& x);

  catalog_copy& catalog_;
  group_router_actor router_;
  open_groups handles_;
  std::map<group_id, local_group> all_;
  std::vector<weak_actor_ptr> watchers_;
  bool is_stopped_ = false;
};

} // namespace caf::raft::in_catalog
