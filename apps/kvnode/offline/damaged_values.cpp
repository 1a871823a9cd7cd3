#include "kvnode/offline/damaged_values.hpp"

#include "kvnode/store/diverged_reason.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace kvnode {

std::vector<value_name> find_damaged_values(const kv_state& state,
                                            bool with_history) {
  std::vector<stored_change> all;
  for (auto at = state.all_from(""); auto* key = at.get(); at.next())
    for (auto* x = key->newest; x != nullptr;
         x = with_history ? x->older : nullptr)
      all.push_back({key, x});
  std::ranges::sort(all, {},
                    [](auto& x) { return x.version->value().position; });
  std::vector<value_name> result;
  value_reader reader;
  for (auto& [key, version] : all) {
    try {
      reader.peek(state, version->record(key->name()));
    } catch (const damaged_value&) {
      result.push_back({std::string{key->name()}, version->modified()});
    }
  }
  return result;
}

std::vector<std::string> verify_values(raft::offline::stopped_member& member) {
  constexpr size_t most_findings = 100;
  if (member.with_checkpoint.empty())
    return {};
  replayed_store store;
  if (auto ok = store.load_snapshot(member); !ok)
    return {ok.error().text};
  auto damaged = find_damaged_values(store.state(), true);
  std::vector<std::string> result;
  if (auto& gap = store.state().values->missing_file(); !gap.empty())
    result.push_back(gap);
  for (size_t i = 0; i < std::min(damaged.size(), most_findings); ++i)
    result.push_back(fmt::format("{} is damaged: {}",
                                 values_folder_in(member.path),
                                 describe_value(damaged[i])));
  if (damaged.size() > most_findings)
    result.push_back(
      fmt::format("so are {} further values", damaged.size() - most_findings));
  return result;
}

void note_missing_values(raft::offline::stopped_member& member) {
  replayed_store store;
  if (member.with_checkpoint.empty() || !store.load_snapshot(member))
    return;
  if (auto& gap = store.state().values->missing_file(); !gap.empty())
    member.groups.front().damage.push_back(gap);
}

void inspect_survivor(raft::offline::stopped_member& member) {
  note_missing_values(member);
  auto has_diverged = [](auto& x) { return x.ends_with(diverged_reason); };
  auto mark = diverged_mark_in(member.path);
  for (auto& x : member.groups) {
    if (std::filesystem::exists(mark))
      x.damage.insert(x.damage.begin(),
                      "according to " + mark + std::string{diverged_reason});
    else if (is_distrusted_without_reason(member.path))
      x.damage.insert(
        x.damage.begin(),
        distrust_mark_in(member.path)
          + " is empty, as after a divergence on a full disk. Presumably"
          + std::string{diverged_reason});
    x.lacks_snapshot |= std::ranges::any_of(x.damage, has_diverged);
  }
}

std::string describe_value(const value_name& x) {
  return fmt::format(
    "the value of key '{}' at revision {} is missing or fails its checksum",
    escaped(x.key), x.revision.value);
}

std::vector<value_name> mend_values(kv_state& state,
                                    const std::vector<value_name>& damaged,
                                    const kv_state& other) {
  std::vector<value_name> rest;
  for (auto& name : damaged) {
    auto* own = state.find(hashed_name{name.key})->newest;
    const auto* theirs = other.find_version(name);
    try {
      value_reader reader;
      auto value = theirs != nullptr
                     ? reader.load(other, theirs->record(name.key)).value
                     : "";
      if (is_intact(own->value(), raft::as_bytes(value)))
        own->move_value(state.values->add(value).position);
      else
        rest.push_back(name);
    } catch (const damaged_value&) {
      rest.push_back(name);
    }
  }
  return rest;
}

} // namespace kvnode
