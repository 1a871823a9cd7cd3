#include "store/support/backup_client.hpp"

#include "kvnode/offline/replayed_store.hpp"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <vector>

namespace kvnode::testing {

namespace {

using namespace std::chrono_literals;

constexpr key_range every_key{{"\0", 1}, {"\0", 1}};

/// A backup that is being read, into a store of its own.
struct open_backup {
  raft::server_id member;
  std::weak_ptr<store_process> process;
  std::shared_ptr<kv_content> content;
  /// The newest revision that any member had when the backup was asked for.
  version_t least;
  kv_export from{content->exports, {.piece_bytes = 1000, .pinned_bytes = 0}};
  replayed_store restored{};
  kv_store& copy = restored.store();
  std::unique_ptr<raft::state_loader> loader = copy.loader();
  raft::index_t index{};
};

class backup_client {
public:
  explicit backup_client(store_cluster& cluster) : cluster_(cluster) {
    // nop
  }

  void begin() {
    auto id = cluster_.any_member();
    if (auto process = id ? cluster_.process(id) : nullptr)
      ask(std::shared_ptr<open_backup>{new open_backup{
        id, process, process->content, cluster_.truth.newest()}});
  }

private:
  void ask(const std::shared_ptr<open_backup>& x) {
    if (x->process.expired() || !cluster_.sim.is_up(x->member))
      return;
    raft::read_as::mode mode;
    if (x->index)
      mode = raft::read_as::at_least{x->index};
    auto then = [this, x](const raft::outcome& y) {
      if (y.code != raft::errc::none)
        return;
      x->index = x->index ? x->index : y.entry.index;
      take(x);
    };
    cluster_.sim.submit(x->member, only_group, raft::request_kind::query,
                        x->from.query(), 2s, then, mode);
  }

  void take(const std::shared_ptr<open_backup>& x) {
    auto piece = x->from.take();
    if (!piece) {
      ++cluster_.seen["backup cut off"];
      return;
    }
    x->loader->write(piece->content);
    if (piece->is_last)
      return check(*x, *piece);
    auto& sim = cluster_.sim;
    // Some pauses outlast the history.
    auto longest = cluster_.draw(8) == 0 ? 4000 : 600;
    sim.at(sim.now() + cluster_.draw(longest) * 1ms, [this, x] { ask(x); });
  }

  void check(open_backup& x, const kv_export::piece& about) {
    x.loader->finish();
    auto& truth = cluster_.truth;
    auto next = truth.next_change(every_key, about.revision + 1);
    if (about.revision < x.least || about.revision > x.index
        || (next && *next <= x.index) || about.keys != x.copy.size())
      complain(x, about.revision, "its summary is wrong");
    auto answer = x.copy.query(encode_request(describe_store{}));
    // With the oldest revision, this shows that the history is there, too.
    for (auto revision : {about.revision, result_in(answer).compacted})
      if (revision
          && keys_at(x, revision) != truth.range_at(every_key, revision))
        complain(x, revision, "its keys are wrong");
    ++cluster_.seen["backup"];
    if (x.content->present().compacted > about.revision)
      ++cluster_.seen["backup of a compacted revision"];
    restore(x, about.revision);
  }

  /// Does to the state what `kvnode restore` does.
  void restore(open_backup& x, version_t revision) {
    auto keys = x.copy.size();
    x.restored.begin_anew(x.index + 2);
    for (auto at = x.restored.state().live().from(""); auto* key = at.get();
         at.next(), --keys) {
      value_reader reader;
      auto found = reader.load(x.restored.state(),
                               key->newest->record(key->name()));
      auto wanted = cluster_.truth.find(key->name(), revision);
      if (!wanted || found.value != wanted->value
          || found.lease != wanted->lease || found.created != wanted->created
          || found.modified <= x.index)
        complain(x, revision, "its restore has a wrong key");
    }
    if (keys != 0
        || keys_at(x, revision).at(0) != to_string(store_error::compacted))
      complain(x, revision, "its restore lacks keys, or has their history");
    ++cluster_.seen["restore"];
  }

  static std::vector<std::string> keys_at(open_backup& x, version_t revision) {
    auto answer = x.copy.query(
      encode_request(transaction{.success = {read_keys{every_key, revision}}}));
    auto found = result_in(answer);
    if (found.error != store_error::none)
      return {std::string{to_string(found.error)}};
    std::vector<std::string> result;
    for (auto& record : found.transaction.parts.at(0).records)
      result.push_back(text_of(record));
    return result;
  }

  void complain(const open_backup& x, version_t revision, const char* text) {
    cluster_.complain(fmt::format("the backup of entry {}, at revision {}: {}",
                                  x.index.value, revision.value, text));
  }

  store_cluster& cluster_;
};

} // namespace

void take_backups(store_cluster& cluster, raft::timespan longest) {
  cluster.repeat(longest, [client = std::make_shared<backup_client>(cluster)] {
    client->begin();
    return true;
  });
}

} // namespace kvnode::testing
