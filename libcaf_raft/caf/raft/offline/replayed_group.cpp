#include "caf/raft/offline/replayed_group.hpp"

#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <fmt/format.h>

#include <fstream>
#include <future>

namespace caf::raft::offline {

first_state replay(stopped_member& from, const stored_group& group,
                   std::unique_ptr<state_machine> machine,
                   const std::set<entry_id>& skipped) {
  auto env = std::make_shared<server_setup>();
  env->group = group.group;
  env->make_machine = [&] { return std::move(machine); };
  env->fatal = &throw_failure;
  env->skipped = skipped;
  return applier_state{nullptr, env, {}}.replay(from, group);
}

std::string end_before(stored_group& group, entry_id failed) {
  if (failed.index <= group.snapshot.index || failed.index > group.last.index)
    return {};
  group.last = {failed.term, failed.index - 1};
  return fmt::format(
    " Entry {} has halted a member, and is left out with the later ones.",
    to_string(failed));
}

void check_stored_types(const std::string& directory, group_id group,
                        const state_machine& machine) {
  std::ifstream file{fmt::format("{}/{}.types", directory, group.value)};
  std::string types{std::istreambuf_iterator{file}, {}};
  auto conflict = detail::type_conflict(machine.describe_types(), types,
                                        detail::types_of::stored_data);
  if (!conflict.empty())
    throw storage::unusable("the state machine does not fit: " + conflict);
}

bytes ledger_of(const first_state& x, index_t last) {
  auto ledger = core::load_ledger(x.ledger).value();
  ledger.is_used = ledger.is_used || x.version > 1 || !x.skipped.empty();
  if (std::exchange(ledger.version, x.version) != x.version)
    ledger.version_since = last;
  ledger.skipped.insert(x.skipped.begin(), x.skipped.end());
  return core::save(ledger);
}

std::unique_ptr<state_view> view_of_state(const first_state& x) {
  auto result = x.machine->view();
  if (!result)
    throw storage::unusable("the state machine needs snapshots for this");
  return result;
}

std::vector<in_backup::part>
parts_of(const first_state& x, in_backup::saved_group group, entry_id last) {
  auto content = ledger_of(x, last.index);
  group.state = {.last = last,
                 .time = x.time,
                 .ledger_size = content.size(),
                 .version = x.version,
                 .types = x.machine->describe_types()};
  auto view = view_of_state(x);
  while (view->read(content, snapshot_chunk_bytes))
    ; // nop
  return in_backup::parts_of(std::move(group), content);
}

std::string evidence_of(const group_findings& x, server_id best) {
  auto last = x.kept.last;
  auto result = fmt::format("Node {} has the entries up to {}.", best.value,
                            to_string(last));
  for (auto id : x.lost)
    result += fmt::format(" Voter {} is lost.", id.value);
  if (x.is_complete)
    return result + " No acknowledged write is missing.";
  return result
         + fmt::format(" Acknowledged writes may be missing: those after entry "
                       "{}, and those of a leader after term {}.",
                       last.index.value, last.term.value);
}

std::string still_running(const findings& found,
                          const std::set<server_id>& lost) {
  constexpr int patience_ms = 2000;
  std::map<std::string, std::future<result_of<std::vector<std::string>>>> tried;
  for (auto& group : found.groups)
    for (auto& x : group.kept.members->members)
      if (!lost.contains(x.id))
        tried[fmt::format("member {} at {}", x.id.value, x.address)]
          = std::async(std::launch::async, find_open_address, patience_ms,
                       x.address);
  std::string result;
  for (auto& [name, answers] : tried)
    if (answers.get())
      result += name + " still answers. ";
  if (!result.empty())
    result += "A member that runs may complete a majority, or know more. Stop "
              "it, and add its directory if it has one of this cluster. If it "
              "is another program, name the member as lost";
  return result;
}

} // namespace caf::raft::offline
