#include "caf/raft/backup.hpp"
#include "caf/raft/backup/new_file.hpp"
#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

// Between nodes and the files of backups. Dereferencing a failure throws it, and
// `storage::guarded` returns it again.

namespace caf::raft::in_backup {

namespace {

/// Reads the state of a group from a backup.
class saved_view : public state_view {
public:
  saved_view(backup_reader& file, const checker::found_group& x)
    : file_(file),
      offset_(x.offset),
      parts_left_(x.state.parts()) {
    // nop
  }

  bool read(bytes& to, size_t wanted) override {
    for (; ahead_.size() < wanted && parts_left_ > 0; --parts_left_) {
      auto chunk = decode(*file_.read(offset_))->chunk;
      ahead_.insert(ahead_.end(), chunk.begin(), chunk.end());
    }
    auto end = ahead_.begin()
               + static_cast<ptrdiff_t>(std::min(wanted, ahead_.size()));
    to.insert(to.end(), ahead_.begin(), end);
    ahead_.erase(ahead_.begin(), end);
    return parts_left_ > 0 || !ahead_.empty();
  }

private:
  backup_reader& file_;
  uint64_t offset_;
  uint64_t parts_left_;
  bytes ahead_;
};

/// Stands in for the application's state machine, of which a new cluster needs only a view.
struct saved_machine : state_machine {
  bytes apply(index_t, bytes_view) override {
    return {};
  }

  bytes query(bytes_view) override {
    return {};
  }

  std::unique_ptr<state_view> view() override {
    return std::move(state);
  }

  std::string describe_types() const override {
    return types;
  }

  std::unique_ptr<state_view> state;
  std::string types;
};

offline::first_state first_state_of(backup_reader& file,
                                    const checker::found_group& x) {
  if (!x.problem.empty())
    throw storage::unusable(
      fmt::format("the backup lacks group {}: {}", x.id.value, x.problem));
  auto machine = std::make_shared<saved_machine>();
  machine->state = std::make_unique<saved_view>(file, x);
  machine->types = x.state.types;
  offline::first_state result{
    .group = x.id, .machine = machine, .time = x.state.time};
  machine->state->read(result.ledger, x.state.ledger_size);
  auto ledger = core::load_ledger(result.ledger);
  if (!ledger)
    throw storage::unusable("the backup needs a later release");
  result.version = ledger->version;
  return result;
}

template <class Request>
result_of<detail::answer_to<in_catalog::node_handle, Request>>
ask_catalog(const running_groups& at, const Request& x) {
  auto catalog = actor_cast<in_catalog::node_handle>(at.catalog());
  if (!catalog)
    return failure{errc::rejected, "this node has no catalog"};
  return ask(catalog, x);
}

} // namespace

result_of<contents> save(node& from, const std::string& path) {
  if (auto ok = detail::may_wait(from.system(), "save", detail::all_groups);
      !ok)
    return ok.error();
  return storage::guarded([&]() -> result_of<contents> {
    new_file file{path};
    checker whole;
    for (stream source{from.system(), *from.groups()}; !source.has_ended();) {
      auto piece = source.read(std::chrono::seconds(1));
      if (!piece)
        return piece.error();
      whole.add(*piece).value();
      file.write(*piece);
    }
    auto result = whole.finish();
    if (auto ok = commit_backup(file, *result); !ok)
      return ok.error();
    return result;
  });
}

result_of<bool> restore_record(const running_groups& to, std::string record,
                               bool replace) {
  return ask_catalog(to, in_catalog::restore_step{in_catalog::restore_part{
                           std::move(record), replace}});
}

restore_target restore_target_at(const running_groups& to, bool replace) {
  auto step = [&to](const auto& x) { return ask_catalog(to, x); };
  auto send = [&to, replace](std::string record) {
    return restore_record(to, std::move(record), replace);
  };
  auto has_loaded = [step](const std::string& name) {
    return step(in_catalog::restore_step{in_catalog::await_load{name}});
  };
  return {step, send, step, has_loaded, &std::chrono::steady_clock::now};
}

result_of<restore_report> restore(node& to, const std::string& path,
                                  const restore_options& cfg) {
  return restore_groups(path, cfg,
                        restore_target_at(*to.groups(), cfg.replace));
}

result_of<offline::founded_cluster> found_cluster(offline::first_member first,
                                                  const std::string& path) {
  auto file = backup_reader::open(path);
  if (!file)
    return file.error();
  if (first.now == wall_time{})
    first.now = std::chrono::system_clock::now();
  return storage::guarded([&]() -> result_of<offline::founded_cluster> {
    std::vector<offline::first_state> groups;
    for (auto& x : file->groups()) {
      if (!x.name.empty())
        continue;
      groups.push_back(first_state_of(*file, x));
      first.known = {std::max(first.known.term, x.state.last.term),
                     std::max(first.known.index, x.state.last.index)};
    }
    if (groups.empty())
      return failure{errc::invalid_argument,
                     "all groups of this backup are in a catalog: start an "
                     "empty cluster, and restore them there"};
    return offline::found_cluster(first, groups);
  });
}

} // namespace caf::raft::in_backup
