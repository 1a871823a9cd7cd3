#include "caf/raft/backup.hpp"
#include "caf/raft/backup/new_file.hpp"
#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/offline/replayed_group.hpp"
#include "caf/raft/server/applier_actor.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace caf::raft::in_backup {

namespace {

/// All functions throw `std::runtime_error`.
class salvager {
public:
  salvager(const std::vector<std::string>& directories,
           const detail::catalog_factory& make)
    : directories_(directories),
      make_(make) {
    std::set<cluster_id> clusters;
    for (auto& x : directories) {
      auto& opened
        = *survivors_.emplace_back(offline::stopped_member::open(x).value());
      if (opened.cluster)
        clusters.insert(opened.cluster);
      text_ += fmt::format("{}: node {}\n", x, opened.id.value);
      for (auto& damage : opened.damage)
        text_ += fmt::format("  damaged: {}\n", damage);
    }
    if (clusters.size() > 1)
      throw std::runtime_error{"the directories belong to different clusters"};
  }

  void read_catalog(const std::set<server_id>& lost) {
    using machine = typed_machine<in_catalog::table>;
    auto found = offline::compare_group(survivors_, in_catalog::own_group);
    if (!found)
      throw std::runtime_error{"no directory has a usable catalog"};
    // Damage in any group keeps the whole node from starting.
    auto is_intact = [](auto& x) { return x->damage.empty(); };
    if (found->can_live && std::ranges::all_of(survivors_, is_intact))
      throw std::runtime_error{
        "these directories are a majority of the catalog. Start their nodes: "
        "kvctl catalog then names the groups that need a recovery"};
    if (auto text = offline::still_running({{}, {*found}}, lost); !text.empty())
      throw std::runtime_error{text};
    auto& best = *survivors_[found->best];
    auto state = offline::replay(best, found->kept, std::make_unique<machine>(),
                                 {});
    auto question = machine::encode_query(in_catalog::whole_table{});
    if (!decode_table(state.machine->query(question), catalog_))
      throw std::runtime_error{"the catalog cannot be read"};
    text_ += "The catalog: " + offline::evidence_of(*found, best.id) + "\n";
    if (offline::is_newcomer(best, found->kept))
      text_ += "That node was still catching up, so the cluster may have nodes "
               "that it does not know. Make sure that none of them runs.\n";
    has_whole_catalog_ = found->is_complete;
  }

  salvage_report write(const std::string& path) {
    std::map<group_id, saved_group> all;
    for (auto& x : survivors_)
      for (auto& y : x->groups)
        if (y.group < in_catalog::own_group)
          all[y.group].id = y.group;
    for (auto& [name, x] : catalog_.records)
      all[x.id] = in_catalog::saved_group_of(catalog_, x);
    for (auto& x : unrestored_groups(catalog_))
      all[x.id] = x;
    new_file file{path};
    writer format;
    for (auto& [id, group] : all)
      for (auto& x : parts_or_problem(group))
        file.write(format.add(x));
    file.write(format.finish());
    file.commit();
    return {backup_reader::open(path)->groups(),
            text_ + next_steps(all.size(), path)};
  }

private:
  std::vector<part> parts_or_problem(saved_group group) {
    text_ += group.name.empty() ? fmt::format("Group {}: ", group.id.value)
                                : fmt::format("Group {:?}: ", group.name);
    std::vector<part> result;
    auto error = thrown_by([&] { result = replay_best(group); });
    // The best copy may be fine, so it must be neither called lost nor passed over.
    if (has_met_used_machine_)
      throw std::runtime_error{
        "the factory has returned a state machine that has data. Give it an "
        "empty directory for its files, and salvage again"};
    if (!error)
      return result;
    ++lost_;
    group.problem = *error;
    text_ += fmt::format("Lost: {:?}.\n", *error);
    return {{group}};
  }

  /// One way to get the state of a group.
  struct source {
    size_t position = 0;
    offline::stored_group data;
    /// A sentence for the report if it leaves out entries.
    std::string halt{};
  };

  /// Returns all ways, those with the most entries first. A member may have halted for a
  /// reason of its own, and the others have then acknowledged the entries after that.
  std::vector<source> sources_of(const saved_group& group) const {
    auto halted_at = judge_group(catalog_, catalog_.at(group.name)).halted_at;
    std::set<entry_id> halts;
    for (auto& [id, x] : catalog_.details_of(group.name).members)
      halts.insert(x.machine.failed_entry);
    std::vector<source> result;
    for (size_t i = 0; i < survivors_.size(); ++i) {
      auto* data = offline::usable_copy(*survivors_[i], group.id);
      if (data == nullptr)
        continue;
      auto is_tried_whole = true;
      for (auto failed : halts) {
        source shorter{i, *data};
        shorter.halt = offline::end_before(shorter.data, failed);
        // A copy of an older term has another entry in that place.
        if (shorter.halt.empty() || data->last.term < failed.term)
          continue;
        result.push_back(std::move(shorter));
        is_tried_whole = is_tried_whole && failed != halted_at;
      }
      if (is_tried_whole)
        result.push_back({i, *data});
    }
    std::ranges::stable_sort(result, std::greater{}, [](const source& x) {
      return std::pair{x.data.last, x.data.damage.empty()};
    });
    return result;
  }

  std::vector<part> replay_best(const saved_group& group) {
    std::map<server_id, index_t> joined;
    for (auto& [id, x] : catalog_.details_of(group.name).members)
      joined[id] = x.joined;
    auto found = offline::compare_group(survivors_, group.id, joined);
    if (!found || (!found->kept.last.index && !found->is_complete))
      throw std::runtime_error{"no directory has a usable copy"};
    // The copy is that of a member that the group has left behind.
    if (found->kept.last.index < catalog_.at(group.name).members_at)
      found->is_complete = false;
    std::optional<std::string> first_error;
    for (auto& x : sources_of(group)) {
      // An empty copy says nothing about a group that has entries.
      if (!x.data.last.index && found->kept.last.index)
        continue;
      std::vector<part> result;
      if (auto error = thrown_by(
            [&] { result = replay(group, x, first_error.has_value()); })) {
        first_error = first_error.value_or(*error);
        continue;
      }
      auto lacks_entries = x.data.last != found->kept.last;
      found->is_complete = found->is_complete && !lacks_entries;
      found->kept = x.data;
      whole_ += found->is_complete ? 1 : 0;
      text_ += offline::evidence_of(*found, survivors_[x.position]->id)
               + x.halt;
      if (lacks_entries && first_error)
        text_ += fmt::format(" More cannot be replayed: {:?}.", *first_error);
      text_ += '\n';
      return result;
    }
    throw std::runtime_error{
      first_error.value_or("no directory has a usable copy")};
  }

  std::vector<part> replay(const saved_group& group, const source& from,
                           bool is_repeated) {
    auto& owner = *survivors_[from.position];
    auto machine = make_({group.name, group.id, {owner.id}});
    auto applied = machine->applied_index();
    // A machine with a disk of its own has kept what the last attempt has applied. After a
    // checkpoint, it cannot begin anew.
    auto goes_on = owner.with_checkpoint.contains(group.id)
                   && applied <= from.data.last.index;
    if (is_repeated && applied && !goes_on)
      machine = make_({group.name, group_id{spare_id_--}, {owner.id}});
    if (!is_repeated && applied && machine->own_checkpoints() == nullptr)
      has_met_used_machine_ = true;
    offline::check_stored_types(directories_[from.position], group.id,
                                *machine);
    return offline::parts_of(
      offline::replay(owner, from.data, std::move(machine),
                      catalog_.details_of(group.name).skipped),
      group, from.data.last);
  }

  std::string next_steps(size_t groups, const std::string& path) const {
    constexpr auto doubt
      = "The catalog may lack its last changes. If a group was created, "
        "removed, restored or\nrecovered shortly before the loss, this report "
        "can be wrong about it.\n";
    auto result = fmt::format(
      "\nOf {} groups, {} are whole, {} may lack their last writes, and {} are "
      "lost.\nThe last entries of a group may be writes that were never "
      "acknowledged.\n{}\n"
      "1. Keep the old directories aside, and start a new cluster with empty "
      "ones.\n"
      "   If some groups are in no catalog, begin it with "
      "in_backup::found_cluster.\n"
      "2. Restore the groups there:\n"
      "       kvctl catalog restore {:?}\n",
      groups, whole_, groups - whole_ - lost_, lost_,
      has_whole_catalog_ ? "" : doubt, path);
    if (lost_ > 0)
      result += "3. Add the lost groups from your last backup. The others stay "
                "as they are:\n"
                "       kvctl catalog restore BACKUP\n";
    return result + "Start the clients only after that.\n";
  }

  const std::vector<std::string>& directories_;
  const detail::catalog_factory& make_;
  offline::survivor_list survivors_;
  in_catalog::table catalog_;
  std::string text_;
  bool has_whole_catalog_ = false;
  bool has_met_used_machine_ = false;
  size_t whole_ = 0;
  size_t lost_ = 0;
  /// An id that no group has.
  uint64_t spare_id_ = UINT64_MAX;
};

} // namespace

result_of<salvage_report>
salvage(const std::vector<std::string>& directories, const std::string& path,
        const detail::catalog_factory& make, const std::set<server_id>& lost) {
  try {
    // It may be the last backup, which is needed for the lost groups.
    if (std::filesystem::exists(path))
      return failure{errc::rejected, path + " exists. Name a new file"};
    salvager work{directories, make};
    work.read_catalog(lost);
    return work.write(path);
  } catch (const std::exception& ex) {
    return failure{errc::rejected, ex.what()};
  }
}

} // namespace caf::raft::in_backup
