#include "kvnode/process/restored_start.hpp"

#include "kvnode/process/founder_choice.hpp"
#include "kvnode/process/origin_note.hpp"

#include <caf/raft/node_settings.hpp>
#include <caf/raft/stopped_member.hpp>

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

// The stages of a restored directory. Each is durable before the member acts on it.
constexpr std::string_view waits = "waits";
constexpr std::string_view began = "began";
/// Its data is to be set aside.
constexpr std::string_view yields = "yields";
constexpr std::string_view joins = "joins";

struct restore_note {
  std::string stage;
  /// The id that the restore has printed.
  raft::cluster_id own;
  /// The cluster that the member joins instead.
  raft::cluster_id joined{};
};

std::string note_in(const std::string& data_dir) {
  return data_dir + "/restored";
}

void save_note(const std::string& data_dir, const restore_note& x) {
  write_for_member(note_in(data_dir),
                   fmt::format("{} {:016x} {:016x}\n", x.stage, x.own.value,
                               x.joined.value));
}

std::optional<restore_note> load_note(const std::string& data_dir) {
  auto path = note_in(data_dir);
  if (std::error_code ignored; !std::filesystem::exists(path, ignored))
    return std::nullopt;
  restore_note x;
  std::ifstream file{path};
  if (!(file >> x.stage >> std::hex >> x.own.value >> x.joined.value))
    throw std::runtime_error{fmt::format(
      "cannot read {}. If this member has run before, remove that file", path)};
  return x;
}

/// Returns twice the time in which a running member tries to connect.
raft::timespan silence_for(const raft::node_settings& cfg) {
  auto& address = cfg.members[cfg.id.value - 1];
  // The others do not try more often because this member waits less.
  auto wait = std::max<raft::timespan>(cfg.bootstrap_wait,
                                       raft::usual_bootstrap_wait);
  return 2 * wait
         + (address.starts_with("127.") ? 0s : raft::handshake_timeout);
}

/// @returns `begin` or `join`; `wait` after a signal.
founder_choice::decision await_choice(
  raft::node& node, founder_choice choice, log_output& lines,
  const std::function<bool(std::chrono::milliseconds)>& await_signal) {
  using enum founder_choice::step;
  raft::cluster_id reported;
  do {
    auto now = std::chrono::steady_clock::now();
    for (auto& x : node.take_foreign_members())
      choice.hear({x.id, x.cluster}, !x.is_initial, now);
    auto decided = choice.decide(now);
    if (decided.next == begin || decided.next == join)
      return decided;
    if (auto& [id, cluster] = decided.other;
        decided.next == conflict && std::exchange(reported, cluster) != cluster)
      lines.say(
        {raft::log_level::error,
         {},
         fmt::format("not starting: member {} was restored from another "
                     "revision of the same store. Stop the members with "
                     "the unwanted one, empty their directories, and "
                     "start them as the other restore has printed",
                     id.value)});
  } while (!await_signal(50ms));
  return {};
}

} // namespace

void mark_as_restored(const std::string& data_dir, raft::cluster_id cluster) {
  save_note(data_dir, {std::string{waits}, cluster});
}

void forget_restore(const std::string& data_dir) {
  std::error_code ignored;
  std::filesystem::remove(note_in(data_dir), ignored);
}

raft::result_of<std::unique_ptr<raft::node>>
start_node(caf::actor_system& sys, raft::node_settings cfg, log_output& lines,
           const std::function<bool(std::chrono::milliseconds)>& await_signal) {
  auto note = load_note(cfg.data_dir);
  if (!note)
    return raft::node::start(sys, cfg);
  auto enter = [&](std::string_view stage) {
    note->stage = stage;
    save_note(cfg.data_dir, *note);
  };
  if (note->stage == waits) {
    auto node = raft::node::start(sys, cfg);
    if (!node)
      return node;
    // With the line that `kvnode restore` prints, the other directories are empty.
    auto company
      = cfg.bootstrap_by_majority && !cfg.cluster ? cfg.members.size() / 2 : 0;
    if (company > 0)
      lines.say(
        {raft::log_level::info,
         {},
         "waiting until a majority of the members is restored from this file "
         "and started. Until then they refuse each other, which does no harm"});
    founder_choice choice{{cfg.id, note->own},
                          std::chrono::steady_clock::now(),
                          silence_for(cfg),
                          company};
    auto [next, other] = await_choice(**node, choice, lines, await_signal);
    if (next == founder_choice::step::wait)
      return std::unique_ptr<raft::node>{};
    if (next == founder_choice::step::begin) {
      enter(began);
      return node;
    }
    note->joined = other.cluster;
    enter(yields);
  }
  if (note->stage == yields) {
    auto aside = raft::offline::set_aside(cfg.data_dir);
    if (!aside)
      return aside.error();
    forget_origin_note(cfg.data_dir);
    lines.say({raft::log_level::warning,
               {},
               fmt::format("another member was restored with the same keys, so "
                           "this one joins its cluster. Its id is {}. "
                           "The unused copy can be removed: {}",
                           to_string(note->joined), *aside)});
    enter(joins);
  }
  // The line that the restore has printed stays valid.
  if (note->stage == joins && (!cfg.cluster || cfg.cluster == note->own)) {
    cfg.cluster = note->joined;
    cfg.join = true;
  }
  return raft::node::start(sys, cfg);
}

} // namespace kvnode
