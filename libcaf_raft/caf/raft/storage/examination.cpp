#include "caf/raft/storage/examination.hpp"

#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/group_log.hpp"
#include "caf/raft/storage/lmdb_pages.hpp"
#include "caf/raft/storage/member_note.hpp"
#include "caf/raft/storage/record_packs.hpp"
#include "caf/raft/storage/snapshot_file.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/storage/tail_journal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <utility>

namespace caf::raft::storage {

namespace {

/// Further damage to a directory is not listed.
constexpr size_t most_findings = 100;

/// How often a scrub tries to read a part that the member keeps changing.
constexpr int scrub_attempts = 12;

/// LMDB overwrites the pages of a commit no earlier than two commits later.
constexpr uint64_t harmless_commits = 1;

/// Thrown to end the reading.
struct read_enough {};

/// How far the entries of a group were read. A scrub goes on there.
struct log_progress {
  index_t done;
  /// The checksums of the entries after `base`; none if the log has lost some since.
  std::optional<uint64_t> sum = 0;
  index_t base;
};

using progress_of_logs = std::map<group_id, log_progress>;

/// Calls `each` with the index and the record of a group's entries: from the pack that
/// has `first` on.
template <class F>
void visit_records(lmdb_pages& log, const examined_group& group, index_t first,
                   F each) {
  auto visit = [&](bytes_view key, bytes_view pack) {
    index_t index{read_as<uint64_t>(key)};
    for (auto record : records_of(index, pack))
      each(std::exchange(index, index + 1), record);
  };
  log.read_table(group.table, visit, {first.value, group.section});
}

/// Reads the parts of a directory. If a member is running in it, the first damage
/// ends the reading.
class examiner : public examination {
public:
  /// @param go_on Null if no member is running.
  examiner(std::string directory, const configuration_codec& codec,
           const std::function<bool(size_t)>* go_on = nullptr)
    : directory_(std::move(directory)),
      codec_(codec),
      go_on_(go_on) {
    // nop
  }

  /// Comes before `read_journal` and `read_logs`.
  void read_records() {
    attempt(log_path_, [&] {
      log_.emplace(open(log_path_));
      if (reads_previous_commit)
        log_->use_previous_commit();
      log_->read_main([&](bytes_view key, bytes_view value) {
        records_.add(as_text(key), value, codec_);
      });
      if (damage.empty())
        records_.check(log_->commit());
    });
    owner = records_.owner;
    for (auto& [id, log] : records_.groups) {
      auto& group = group_for(id);
      auto name = records_.table_of(id);
      if (records_.tables.contains(name))
        group.table = records_.tables[name];
      group.section = name == shared_key ? id.value : 0;
      group.summary.base = group.summary.last = log.base.id;
      if (log.base.members)
        group.summary.configurations
          = {{log.base.members_index, log.base.members}};
      group.summary.term = log.state.promise.term;
      group.promise = log.state.promise;
      group.beginning = log.base;
      group.summary.written = log.state.last.index;
    }
  }

  void read_snapshots() {
    auto listed = list_snapshots(directory_);
    // In this order, since a running member may just be joining its cluster.
    auto expected = owner_of_snapshots();
    for (auto& [id, found] : listed) {
      auto& group = group_for(id);
      auto before = findings_;
      group.summary.snapshot = found.last;
      group.snapshot_path = found.path;
      reading_ = &group;
      attempt(found.path, [&] { read_snapshot(group, expected); });
      group.has_intact_snapshot = findings_ == before;
    }
    reading_ = nullptr;
  }

  void read_journal() {
    auto mark = records_.mark.value_or(journal_mark{});
    if (mark.ring == 0)
      return;
    attempt(directory_ + "/journal", [&] {
      tail_journal journal{directory_, mark.ring, tail_journal::access::read};
      auto found = journal.recover(mark.taken);
      remarks = std::move(found.remarks);
      std::vector<log_write> writes;
      for (auto& x : found.batches)
        decode_batch(x, writes);
      for (auto& x : writes) {
        auto& group = group_for(x.group);
        add_write(group.journal, x);
        if (x.state)
          group.promise = *x.state;
        group.summary.term = group.promise.term;
        if (auto first = group.journal.truncate_from)
          group.summary.written = std::min(group.summary.written, first - 1)
                                  + group.journal.append.size();
      }
      if (!found.damage.empty())
        throw storage::damage(found.damage);
    });
  }

  void read_logs(progress_of_logs& done) {
    auto snapshots = list_snapshots(directory_);
    for (auto& [id, group] : groups) {
      reading_ = &group;
      auto base = group.summary.base.index;
      auto covered = snapshots[id].last.index;
      may_lack_more = may_lack_more || covered < base;
      if (covered < base)
        note(directory_ + "/snapshots",
             fmt::format("the snapshot of group {} up to entry {} is missing",
                         id.value, base.value));
      attempt(log_path_, [&] {
        read_log(*reading_, covered, done[reading_->summary.group]);
      });
    }
    reading_ = nullptr;
    if (!log_ || go_on_ != nullptr)
      return;
    log_->check_free_pages();
    // A page in the wrong place may show entries that were replaced.
    may_lack_more = may_lack_more || (lacks_sum_ && log_->has_page_twice());
  }

  /// Checks what only the whole file can show. It reads few pages, so that a running
  /// member seldom changes them meanwhile.
  void read_structure() {
    attempt(log_path_, [&] {
      auto pages = open(log_path_);
      // Each commit changes these.
      pages.check_free_pages();
      pages.check_tables(go_on_ == nullptr);
    });
  }

  /// The damage to parts that all groups share.
  std::vector<std::string> shared;
  /// Whether the damage may be more than entries that cannot be read.
  bool may_lack_more = false;
  bool reads_previous_commit = false;

private:
  examined_group& group_for(group_id id) {
    groups[id].summary.group = id;
    return groups[id];
  }

  void note(const std::string& path, std::string text) {
    if (!text.starts_with(path))
      text = path + " is damaged: " + text;
    ++findings_;
    for (auto* xs :
         {&damage, reading_ != nullptr ? &reading_->summary.damage : &shared})
      if (xs->size() < most_findings && std::ranges::count(*xs, text) == 0)
        xs->push_back(text);
    if (go_on_ != nullptr)
      throw read_enough{};
  }

  /// Notes an error if it is damage, and throws it otherwise.
  void note(const std::string& path, const storage_error& why) {
    if (why.code() != 0 && why.code() != ENOENT)
      throw storage_error{why};
    note(path, why.code() == 0 ? why.what() : path + " is missing");
  }

  template <class F>
  void attempt(const std::string& path, F f) {
    try {
      f();
    } catch (const storage_error& x) {
      note(path, x);
    }
  }

  lmdb_pages open(const std::string& path) {
    auto report = [this, path](const storage_error& why) { note(path, why); };
    if (go_on_ != nullptr)
      return {file::open_direct(path, O_RDONLY), report, [this](size_t n) {
                if (!(*go_on_)(n))
                  throw read_enough{};
              }};
    auto data = file::open(path, O_RDONLY);
    data.drop_cache();
    return {std::move(data), report};
  }

  identity owner_of_snapshots() const {
    if (auto stored = read_owner(directory_, codec_);
        stored.cluster || (stored.id && damage.empty()))
      return stored;
    auto noted
      = read_member_note(directory_, codec_).value_or(member_note{}).owner;
    // A recovery by 0.3.0 leaves the old note, which must not judge that release's files.
    noted.initial = nullptr;
    return noted;
  }

  void check_head(const examined_group& group,
                  const std::map<std::string, bytes>& records,
                  const identity& expected) const {
    auto find = [&](std::string_view key) {
      auto i = records.find(std::string{key});
      return i == records.end() ? std::nullopt
                                : std::optional<bytes_view>{i->second};
    };
    auto x = decode_snapshot_record(find, codec_);
    if (!x.is_complete)
      throw storage::damage("it is incomplete");
    refuse_foreign(group.snapshot_path, x, expected);
    if (x.group != group.summary.group || x.head.last != group.summary.snapshot)
      throw storage::damage("its content does not match its name");
  }

  void read_snapshot(examined_group& group, const identity& expected) {
    auto before = findings_;
    auto pages = open(group.snapshot_path);
    std::vector<bytes> tables;
    std::map<std::string, bytes> records;
    pages.read_main([&](bytes_view key, bytes_view value) {
      if (as_text(key) == "chunks" || as_text(key) == "rest")
        tables.emplace_back(value.begin(), value.end());
      else if (value.size() < checksum_size
               || seal_of(as_text(key), value.subspan(checksum_size))
                    != read_as<uint64_t>(value))
        throw storage::damage("a record of its head fails its checksum");
      else
        records[std::string{as_text(key)}].assign(value.begin(), value.end());
    });
    if (findings_ == before)
      check_head(group, records, expected);
    // This maps the file, which a running member may truncate at any time.
    if (go_on_ == nullptr && findings_ == before) {
      snapshot_file whole{group.snapshot_path, codec_};
      auto& head = whole.head();
      if (head.members)
        group.summary.configurations.push_back(
          {head.members_index, head.members});
      group.continues_snapshot = head.last.index <= group.beginning.id.index;
      if (!group.continues_snapshot)
        group.beginning = {head.last, head.members, head.members_index};
    }
    for (auto& x : tables)
      pages.read_table(x, [](bytes_view key, bytes_view value) {
        decode_chunk(read_as<uint64_t>(key), value);
      });
  }

  /// @param covered The entries up to this one are known to be committed.
  void read_log(examined_group& group, index_t covered,
                log_progress& progress) {
    auto& done = progress.done;
    auto& sum = progress.sum;
    if (done && progress.base != group.summary.base.index)
      sum.reset();
    progress.base = group.summary.base.index;
    auto& state = records_.groups[group.summary.group].state;
    auto name = [&](index_t first, index_t last, const char* problem) {
      sum.reset();
      auto which = first == last
                     ? "entry " + to_string(first)
                     : fmt::format("entries {} to {}", first.value, last.value);
      note(log_path_, fmt::format("{} of group {} {} ({}known to be committed)",
                                  which, group.summary.group.value, problem,
                                  last <= covered ? "" : "not "));
    };
    auto is_all = !done;
    auto next = std::max(done, group.summary.base.index) + 1;
    auto visit = [&](index_t index, bytes_view record) {
      if (index < next && !is_all)
        return;
      auto x = entry::parse(index, record, nullptr);
      if (!x && x.error().cause == failure_cause::newer_release)
        throw unusable(x.error().text);
      if (!x && next > state.last.index)
        throw storage::damage("it has bytes after the last entry of group "
                              + to_string(group.summary.group));
      // The key of a damaged record may be wrong, too.
      if (!x) {
        name(next, next, "fails its checksum");
        ++next;
        return;
      }
      if (index > next)
        name(next, index - 1, "cannot be read");
      if (sum)
        *sum ^= read_as<uint32_t>(record);
      next = index + 1;
      done = index;
      if (!group.is_replaced(index))
        add_entry(group, *x);
    };
    // The pack of the last entry that was read may have a damaged end.
    if (!group.table.empty())
      visit_records(*log_, group, done, visit);
    if (next <= state.last.index)
      name(next, state.last.index, "cannot be read");
    for (auto& x : group.journal.append) {
      // The newest commit may have replaced the entries before this one.
      if (reads_previous_commit && x.term() != group.summary.last.term
          && has_had_others(group))
        break;
      add_entry(group, x);
    }
    lacks_sum_ = lacks_sum_ || !sum;
    if (sum && *sum != state.sum && !group.table.empty()) {
      may_lack_more = true;
      // Only a reading of all entries can confirm this.
      progress = {};
      throw storage::damage("it contains an entry that was replaced before");
    }
  }

  /// Only another member can make this one replace entries.
  bool has_had_others(const examined_group& group) const {
    auto has_others = [](auto& x) { return x.value->members.size() > 1; };
    return !owner.initial || owner.initial->members.size() > 1
           || std::ranges::any_of(group.summary.configurations, has_others);
  }

  /// Extends the usable part of a log. That begins anew after a gap that the
  /// snapshot covers.
  void add_entry(examined_group& whole, const entry& x) const {
    auto& group = whole.summary;
    auto& snapshot = group.snapshot;
    if (x.term() == snapshot.term && x.index() >= snapshot.index)
      whole.continues_snapshot = true;
    if (x.index() == snapshot.index && x.id() != snapshot)
      group.written = snapshot.index; // The snapshot replaces this log.
    if (group.written && x.index() > group.written)
      return;
    if (x.kind() == entry_kind::configuration)
      group.configurations.push_back({x.index(), *codec_.decode(x.payload())});
    if (x.index() != group.last.index + 1) {
      if (x.index() > snapshot.index + 1)
        return;
      group.base = x.index() > snapshot.index ? snapshot : x.id();
    }
    group.last = x.id();
  }

  std::string directory_;
  std::string log_path_ = directory_ + "/log/data.mdb";
  configuration_codec codec_;
  const std::function<bool(size_t)>* go_on_;
  std::optional<lmdb_pages> log_;
  main_records records_;
  /// The group that is blamed for damage; null for the parts that all groups share.
  examined_group* reading_ = nullptr;
  size_t findings_ = 0;
  bool lacks_sum_ = false;
};

uint64_t newest_commit(const std::string& directory) {
  auto path = directory + "/log/data.mdb";
  if (!std::filesystem::exists(path))
    return 0;
  return lmdb_pages{file::open(path, O_RDONLY), [](auto&) {}}.commit();
}

/// Draws the conclusions when all parts of a group are read.
void conclude(examined_group& group, const examiner& all) {
  auto& x = group.summary;
  x.damage.insert(x.damage.begin(), all.shared.begin(), all.shared.end());
  // A log that begins with the first entry needs no snapshot.
  if (!group.has_intact_snapshot && !x.base.index
      && x.last.index >= x.snapshot.index)
    x.snapshot = {};
  // A snapshot was received, but the log was not replaced yet.
  if (x.last.index <= x.snapshot.index && x.last != x.snapshot)
    x.base = x.last = x.snapshot;
  x.written = std::max(x.written, x.last.index);
  auto& xs = x.configurations;
  auto is_at_base = [&](auto& y) { return y.index <= x.base.index; };
  if (all.owner.initial && std::ranges::none_of(xs, is_at_base))
    xs.push_back({index_t{}, all.owner.initial});
  auto index_of = &placed_configuration::index;
  std::ranges::stable_sort(xs, {}, index_of);
  auto same_index = [](auto& a, auto& b) { return a.index == b.index; };
  xs.erase(std::unique(xs.begin(), xs.end(), same_index), xs.end());
  x.members = xs.empty() ? nullptr : xs.back().value;
}

/// Whether the log is readable from the snapshot to its end.
bool is_whole_after_snapshot(const examined_group& group) {
  auto& x = group.summary;
  return x.last.index == x.written
         && (group.continues_snapshot || !x.snapshot.index
             || x.last == x.snapshot);
}

/// One damaged page of the newest commit can hide the owner and all entries. This takes
/// them from the commit before, for a recovery. The directory remains damaged.
void add_previous_commit(examination& to, const std::string& directory,
                         const configuration_codec& codec) {
  examiner before{directory, codec};
  before.reads_previous_commit = true;
  progress_of_logs done;
  before.read_records();
  before.read_snapshots();
  before.read_journal();
  before.read_logs(done);
  if (!to.owner.id && before.owner.cluster)
    to.owner = before.owner;
  for (auto& [id, x] : before.groups) {
    conclude(x, before);
    auto [i, is_new] = to.groups.try_emplace(id);
    auto& known = i->second.summary;
    if (!known.members)
      known.members = x.summary.members;
    if (!is_new && (known.damage.empty() || x.summary.last <= known.last))
      continue;
    x.summary.damage = is_new ? to.damage : known.damage;
    x.summary.term = std::max(x.summary.term, known.term);
    x.summary.written = std::max(x.summary.written, known.written);
    i->second = std::move(x);
  }
}

/// The last configuration that can be read need not be the newest one.
void add_member_note(examination& to, const std::string& directory,
                     const configuration_codec& codec) {
  auto note = read_member_note(directory, codec);
  if (!note || (to.owner.id && to.owner.incarnation != note->owner.incarnation))
    return;
  if (!to.owner.id)
    to.owner = note->owner;
  for (auto& [id, newest] : note->groups) {
    auto [i, is_new] = to.groups.try_emplace(id);
    auto& x = i->second.summary;
    x.group = id;
    if (is_new)
      x.damage = to.damage;
    if (!x.damage.empty()
        && (x.configurations.empty()
            || x.configurations.back().index < newest.index))
      x.members = newest.value;
  }
}

} // namespace

identity read_owner(const std::string& directory,
                    const configuration_codec& codec) {
  main_records found;
  // Damage to other records does not matter here.
  std::ignore = guarded([&] {
    lmdb_pages pages{file::open(directory + "/log/data.mdb", O_RDONLY),
                     [](const auto&) {}};
    pages.read_main([&](bytes_view key, bytes_view value) {
      if (as_text(key) == identity_key)
        found.add(identity_key, value, codec);
    });
  });
  return found.owner;
}

examination examine(const std::string& directory,
                    const configuration_codec& codec) {
  examiner found{directory, codec};
  progress_of_logs done;
  found.read_records();
  found.read_snapshots();
  found.read_journal();
  auto reason = read_distrust(directory);
  if (!reason)
    reason = why_outdated(directory);
  found.may_lack_more = reason || !found.damage.empty();
  found.read_logs(done);
  if (found.damage.empty())
    found.read_structure();
  if (reason)
    for (auto* xs : {&found.damage, &found.shared})
      xs->push_back(*reason);
  found.has_all_that_counts = !found.may_lack_more;
  for (auto& [id, x] : found.groups) {
    conclude(x, found);
    found.has_all_that_counts &= is_whole_after_snapshot(x);
  }
  auto is_about_log = [&](auto& x) {
    return x.starts_with(directory + "/log/");
  };
  if (!found.has_all_that_counts
      && std::ranges::any_of(found.damage, is_about_log))
    add_previous_commit(found, directory, codec);
  if (!found.has_all_that_counts && !found.damage.empty())
    add_member_note(found, directory, codec);
  return std::move(static_cast<examination&>(found));
}

void read_examined(const std::string& directory, const examined_group& group,
                   index_t first, const configuration_codec& codec,
                   const std::function<bool(const entry&)>& each) {
  if (first > group.summary.last.index)
    return;
  auto next = first;
  auto give = [&](index_t index, bytes_view record) {
    if (next > group.summary.last.index)
      throw read_enough{};
    if (index != next)
      return;
    auto memory = std::make_shared<const bytes>(record.begin(), record.end());
    if (!each(parse_entry(group.summary.group, index, *memory, codec, memory)))
      throw read_enough{};
    ++next;
  };
  try {
    // The examination has reported the damage outside of this range.
    lmdb_pages log{file::open(directory + "/log/data.mdb", O_RDONLY),
                   [](auto&) {}};
    visit_records(log, group, first, [&](index_t index, bytes_view record) {
      if (!group.is_replaced(index))
        give(index, record);
    });
    for (auto& x : group.journal.append)
      give(x.index(), x.record());
  } catch (const read_enough&) {
    return;
  }
  if (next <= group.summary.last.index)
    throw damage("entry " + to_string(next) + " cannot be read");
}

std::string scrub(const std::string& directory,
                  const configuration_codec& codec,
                  const std::function<bool(size_t)>& go_on) {
  enum part { snapshots, journal, logs, structure };
  progress_of_logs done;
  auto read = [&](examiner& found, part which) {
    if (which == snapshots)
      return found.read_snapshots();
    if (which == structure)
      return found.read_structure();
    found.read_records();
    which == journal ? found.read_journal() : found.read_logs(done);
  };
  // The member writes meanwhile. So a finding counts if two attempts have it whose pages
  // were not reused, or if all attempts have it. A reading that is to confirm a finding
  // begins at the same place; others go on where the member has overtaken them.
  auto is_complete = true;
  for (auto which : {snapshots, journal, logs, structure}) {
    std::string suspected;
    std::map<std::string, int> counts;
    auto attempt = 0;
    for (; attempt < scrub_attempts; ++attempt) {
      auto commit = newest_commit(directory);
      auto done_before = done;
      examiner found{directory, codec, &go_on};
      try {
        read(found, which);
        break;
      } catch (const read_enough&) {
        if (found.damage.empty())
          return {};
      }
      auto& text = found.damage.front();
      auto is_quiet = which == snapshots
                      || newest_commit(directory) <= commit + harmless_commits;
      if ((is_quiet && std::exchange(suspected, text) == text)
          || ++counts[text] == scrub_attempts)
        return text;
      if (is_quiet)
        done = std::move(done_before);
    }
    is_complete = is_complete && attempt < scrub_attempts;
  }
  if (!is_complete)
    throw storage_error{{errc::outcome_unknown,
                         "the member has changed its files faster than they "
                         "could be read"}};
  return {};
}

} // namespace caf::raft::storage
