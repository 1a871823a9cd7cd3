// A program for 0.3.0. scripts/write-released-data builds it with that release, and
// lets it write directories. Built with this one, it checks that they open whole.
//
//     application write-groups DIRECTORY     application check-groups TAR_FILE
//     application write-catalog DIRECTORY    application check-catalog TAR_FILE
//     application write-backup DIRECTORY     application check-backup BACKUP_FILE
//
// The backup is that of a catalog, and is written to DIRECTORY.backup.

#include "caf/raft/all.hpp"
#include "caf/raft/backup.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <string>

using namespace caf::raft;
using namespace std::chrono_literals;

struct deposit {
  int64_t amount = 0;
};

/// Keeps the id of a session for the program that checks.
struct note {
  as_client::session_id session;
};

struct balance {};

struct noted {};

struct account {
  using commands = list<deposit, note>;
  using queries = list<balance, noted>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const deposit& x) {
    return sum += x.amount;
  }

  int64_t query(const balance&) const {
    return sum;
  }

  bool apply(index_t, const note& x) {
    session = x.session;
    return true;
  }

  as_client::session_id query(const noted&) const {
    return session;
  }

  int64_t sum = 0;
  as_client::session_id session;
};

CAF_RAFT_REGISTER(account)

namespace {

/// More than the eight groups that get a table of their own.
constexpr int64_t accounts = 12;

void check(bool holds, std::string_view claim) {
  if (holds)
    return;
  fmt::print(stderr, "not true: {}\n", claim);
  std::_Exit(EXIT_FAILURE);
}

/// Leaves a session, a snapshot in two of three groups, and entries after it.
void fill(const group_of<account>& group, int64_t number) {
  auto session = ask(group, as_client::open_session{24h}).value();
  ask(group, note{session}).value();
  ask(group, as_client::once{{session, 1}}, deposit{1000 * number}).value();
  if (number % 3 != 0)
    ask(group, make_snapshot{}).value();
  for (auto i = 0; i < number; ++i)
    ask(group, deposit{1}).value();
}

void check_filled(const group_of<account>& group, int64_t number) {
  check(*ask(group, balance{}) == 1001 * number, "all deposits are there");
  auto session = *ask(group, noted{});
  check(*ask(group, as_client::once{{session, 1}}, deposit{1000 * number})
          == 1000 * number,
        "a repetition gets the answer of the original");
  check(*ask(group, deposit{0}) == 1001 * number, "it is not applied again");
}

void use_groups(node& me, bool writes) {
  for (int64_t i = 1; i <= accounts; ++i) {
    auto group = *me.spawn_group<account>({}, group_id{uint64_t(i)});
    writes ? fill(group, i) : check_filled(group, i);
  }
}

void use_catalog(node& me, bool writes, const std::string& backup) {
  auto catalog = *me.spawn_catalog<account>({.members = 1});
  if (!writes && !backup.empty())
    in_backup::restore(me, backup).value();
  for (int64_t i = 1; i <= accounts; ++i) {
    auto name = fmt::format("account-{}", i);
    if (writes)
      ask(catalog, in_catalog::create{name}).value();
    auto group = *ask(catalog, in_catalog::open{name});
    writes ? fill(group, i) : check_filled(group, i);
  }
  if (writes) {
    ask(catalog, in_catalog::create{"closed"}).value();
    fill(*ask(catalog, in_catalog::open{"closed"}), 1);
    ask(catalog, in_catalog::remove{"closed"}).value();
  }
  check(ask(catalog, in_catalog::list{})->size() == accounts,
        "the catalog has all groups but the removed one");
  if (writes && !backup.empty())
    in_backup::save(me, backup).value();
}

void run(caf::actor_system& sys, std::string_view command,
         const std::string& directory, const std::string& backup) {
  auto me = node::start(sys, {.members = {"127.0.0.1:0"},
                              .data_dir = directory,
                              .bootstrap_wait = {},
                              .journal_bytes = 256 << 10})
              .value();
  auto writes = command.starts_with("write-");
  if (command.ends_with("-groups"))
    use_groups(*me, writes);
  else
    use_catalog(*me, writes, backup);
  // As after a crash, the newest entries are only in the journal.
  if (writes)
    std::_Exit(EXIT_SUCCESS);
  check(me->stop(60s), "the node stops");
}

} // namespace

int main(int argc, char** argv) {
  check(argc == 3, "there are two arguments");
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  std::string_view command = argv[1];
  std::string path = argv[2];
  auto is_backup = command.ends_with("-backup");
  if (command.starts_with("write-"))
    run(sys, command, path, is_backup ? path + ".backup" : "");
  std::string copy = std::filesystem::temp_directory_path() / "released-XXXXXX";
  check(mkdtemp(copy.data()) != nullptr, "there is a temporary directory");
  auto unpack = fmt::format("tar -xzf '{}' -C '{}'", path, copy);
  check(is_backup || std::system(unpack.c_str()) == 0,
        "the file can be unpacked");
  // The second start reads what this release has added.
  run(sys, command, copy, is_backup ? path : "");
  run(sys, command, copy, "");
  std::filesystem::remove_all(copy);
}
