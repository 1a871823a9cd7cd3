#include "kvnode/commands/commands.hpp"
#include "kvnode/offline/saved_state.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <stdexcept>

namespace kvnode {

namespace {

/// Replays an archive, and prints its bases, its holes and the wanted entries.
struct archive_tour {
  uint64_t least_deletes = 10;
  /// If set, the wanted entries are those that change such a key.
  std::optional<std::string> prefix;
  bool has_found_damage = false;

  /// A member may remove old files meanwhile. The tour then begins again.
  void show(archived_cluster from) {
    constexpr int most_attempts = 5;
    for (int i = 0; i < most_attempts; ++i) {
      from.files = archive::without_covered_segments(from.files, from.id);
      try {
        return show_once(from);
      } catch (const std::runtime_error&) {
        if (!has_expired(from))
          throw;
      }
      fmt::print("The oldest files have expired meanwhile. Beginning again\n");
      from.files = archive::list(from.path);
    }
    throw std::runtime_error{"files expire faster than they can be checked. "
                             "Check a copy of the archive"};
  }

  void note_damage(const archived_cluster& in) {
    if (has_expired(in))
      throw std::runtime_error{"files have expired"};
    has_found_damage = true;
  }

  void show_once(const archived_cluster& from) {
    fmt::print("Cluster {} in {}, {} bytes\n", to_string(from.id),
               on_one_line(from.path.string()), from.files.bytes());
    if (from.files.bases.empty()) {
      has_found_damage = true;
      return fmt::print("It has no base, so nothing can be restored from it\n");
    }
    // A member may append meanwhile.
    auto last = archive::last_index(from.files, from.id);
    raft::index_t next;
    for (auto& base : from.files.bases) {
      // Each base is loaded, since a restore may need any of them.
      auto store = load_base(from, base);
      if (!store) {
        note_damage(from);
        fmt::print("Damaged: {}\n", on_one_line(store.error().text));
      } else if (base.index >= next) {
        if (next && next < base.index)
          show_hole(from, next, base.index - 1);
        fmt::print("{}  {}  first state, {} keys\n", time_including(base.time),
                   base.index.value, store->state().live().size());
        next = show_log(from, base, *store);
      }
    }
    if (next && next <= last)
      show_hole(from, next, last);
    if (auto text = describe_unread_end(from); !text.empty())
      fmt::print("{}\n", on_one_line(text));
    if (archive::has_entries_after_damage(from.files, from.id)) {
      note_damage(from);
      fmt::print("Damaged: entry {}. The later ones cannot be restored\n",
                 last.value + 1);
    }
  }

  /// Returns whether the log ends in order before these entries, and a gap follows.
  static bool is_only_gap(const archived_cluster& from, raft::index_t first,
                          raft::index_t last) {
    auto gap = std::ranges::find_if(from.files.gaps, [&](auto& x) {
      return x.index >= first && x.index <= last + 1;
    });
    if (gap == from.files.gaps.end())
      return false;
    archive::listing before{{}, from.files.segments, {}};
    std::erase_if(before.segments,
                  [&](auto& x) { return x.index > gap->index; });
    try {
      return (before.segments.empty() || before.segments.back().index <= first)
             && !archive::has_entries_after_damage(before, from.id);
    } catch (const std::system_error&) {
      return false;
    }
  }

  void show_hole(const archived_cluster& from, raft::index_t first,
                 raft::index_t last) {
    auto is_gap = is_only_gap(from, first, last);
    if (!is_gap)
      note_damage(from);
    fmt::print("Revisions {} to {} cannot be restored: {}\n", first.value,
               last.value,
               is_gap ? "entries were gone before they were archived"
                      : "a file is damaged or missing");
  }

  /// @returns The first entry that is missing.
  raft::index_t show_log(const archived_cluster& from,
                         const archive::file& base,
                         replayed_store& store) const {
    auto time = base.time;
    auto next = archive::read_log(from.files, from.id, base.index + 1,
                                  [&](const archive::timed_entry& x) {
                                    store.apply(x.entry).value();
                                    show_entry(x, store);
                                    time = x.time;
                                    return true;
                                  });
    fmt::print("{}  {}  last state, {} keys\n", time_including(time),
               next.value - 1, store.state().live().size());
    return next;
  }

  void show_entry(const archive::timed_entry& x,
                  const replayed_store& store) const {
    uint64_t deletes = 0;
    uint64_t puts = 0;
    std::string first;
    auto count = [&](const stored_key_change& y) {
      if (prefix ? !y.now.key.starts_with(*prefix) : !y.is_delete())
        return;
      if (deletes + puts == 0)
        first = y.now.key;
      ++(y.is_delete() ? deletes : puts);
    };
    store.changes().read(x.entry.index(), count, [] { return true; });
    if (deletes + puts < (prefix ? 1 : least_deletes))
      return;
    fmt::print("{}  {}  deletes {}{} keys, first '{}'. Before it: --until {}\n",
               exact_time(x.time), x.entry.index().value, deletes,
               puts > 0 ? fmt::format(" and writes {}", puts) : "",
               escaped(first), x.entry.index().value - 1);
  }
};

} // namespace

int run_archive(const argument_list& args) {
  std::string path;
  archive_tour tour;
  option_rows rows{
    {"directory", any_text(path, "DIR"), "An --archive-dir"},
    {"--deletes", number_between(tour.least_deletes, 1, uint64_t{1} << 40),
     "List the entries that delete at least N keys"},
    {.name = "--prefix",
     .value = {"TEXT", [&](const std::string& x) { tour.prefix = x; }},
     .help = "Instead, list all that change a key which begins with this",
     .excludes = {"--deletes"}},
  };
  read_arguments(
    {"kvnode archive",
     "Checks an archive, and lists what it covers and its large deletes", rows},
    args);
  auto found = find_archives(path);
  if (found.empty())
    return complain(path
                    + " is no archive. The folder of a "
                      "cluster must keep its name, which is the cluster id");
  for (auto& x : found)
    tour.show(x);
  return tour.has_found_damage ? EXIT_FAILURE : EXIT_SUCCESS;
}

} // namespace kvnode
