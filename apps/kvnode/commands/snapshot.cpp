#include "kvnode/api/etcd/etcd_flags.hpp"
#include "kvnode/commands/commands.hpp"
#include "kvnode/commands/restore.hpp"
#include "kvnode/commands/source_options.hpp"
#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/offline/saved_state.hpp"

#include <fmt/format.h>

// The counterparts of `etcdutl snapshot status` and `restore`.

namespace kvnode {

namespace {

constexpr auto about_snapshots
  = R"(Reads a backup or a snapshot of etcd, with the flags of etcdutl and etcdctl
Usage: kvnode snapshot status|restore FILE [OPTIONS]

Commands:
  status                      Verify the file and print its revision
  restore                     Write the data directory of a member
)";

void read_snapshot_arguments(option_table table, const argument_list& args) {
  std::string unused;
  // Scripts give these to every command.
  for (const auto* name :
       {"--endpoints", "--cacert", "--cert", "--key", "--user"})
    table.rows.push_back({name, any_text(unused, "TEXT"), "No effect"});
  read_arguments(table, args);
}

std::string
as_table(const std::vector<std::pair<std::string, std::string>>& columns) {
  std::string line = "+";
  std::string names = "|";
  std::string values = "|";
  for (const auto& [name, value] : columns) {
    auto width = std::max(name.size(), value.size());
    line += std::string(width + 2, '-') + '+';
    names += fmt::format(" {:^{}} |", name, width);
    values += fmt::format(" {:>{}} |", value, width);
  }
  return fmt::format("{0}\n{1}\n{0}\n{2}\n{0}\n", line, names, values);
}

/// Tells what a restore would, while etcd still runs. Stdout is that of etcdutl.
void describe_move(const saved_state& x) {
  for (auto& line : x.findings)
    fmt::print(stderr, "{}\n", line);
  new_cluster_settings cfg;
  cfg.known_index = x.known_index;
  cfg.now = std::chrono::system_clock::now();
  if (auto first = first_revision(x.store, cfg); !first)
    fmt::print(stderr, "A restore would be refused: {}.\n", first.error().text);
}

int print_snapshot_status(const argument_list& args) {
  enum class form_t : uint8_t { simple, json, table, fields };
  auto form = form_t::simple;
  std::string path;
  read_snapshot_arguments(
    {"kvnode snapshot status",
     "Verifies a backup or a snapshot of etcd, and describes it",
     {{"source", any_text(path, "FILE"), "The file"},
      {"-w,--write-out",
       one_of(form, {{form_t::simple, {"simple"}},
                     {form_t::json, {"json"}},
                     {form_t::table, {"table"}},
                     {form_t::fields, {"fields"}}}),
       "simple, json, table or fields"}}},
    args);
  std::error_code has_no_size;
  auto size = std::filesystem::file_size(path, has_no_size);
  // Only a copy from etcd's directory may lack the checksum, and it consists of whole pages.
  auto needs_hash = has_no_size || size % 512 != 0;
  auto saved = load_saved_state(path, {}, needs_hash);
  if (has_no_size) {
    size = 0;
    fmt::print(stderr, "This is no regular file, so its size is given as 0.\n");
  }
  if (saved.of_etcd && !needs_hash)
    fmt::print(stderr,
               "The file has no checksum, so its values are not verified.\n");
  if (saved.of_etcd)
    describe_move(saved);
  auto revision = saved.store.changes().present().newest.value;
  auto keys = saved.store.state().live().size();
  auto hash = decode_result(saved.store.store().query(encode_request(
                              hash_store{}, {.is_trusted = true})))
                .value()
                .hash;
  auto rounded = size < 10'000'000 ? fmt::format("{} kB", (size + 999) / 1000)
                                   : fmt::format("{} MB", size / 1'000'000);
  if (form == form_t::json)
    fmt::print(R"({{"hash":{},"revision":{},"totalKey":{},"totalSize":{}}}{})",
               hash, revision, keys, size, '\n');
  else if (form == form_t::fields)
    fmt::print(
      "\"Hash\" : {}\n\"Revision\" : {}\n\"Keys\" : {}\n\"Size\" : {}\n", hash,
      revision, keys, size);
  else if (form == form_t::table)
    fmt::print("{}", as_table({{"HASH", fmt::format("{:x}", hash)},
                               {"REVISION", std::to_string(revision)},
                               {"TOTAL KEYS", std::to_string(keys)},
                               {"TOTAL SIZE", rounded}}));
  else
    fmt::print("{:x}, {}, {}, {}\n", hash, revision, keys, rounded);
  return EXIT_SUCCESS;
}

int restore_snapshot(const argument_list& args) {
  restore_options asked;
  etcd::flag_set flags{{}, {}};
  auto as_in_etcd = [&flags](const std::string& name, const char* help) {
    return option_row{"--" + name,
                      {"TEXT", [&flags, name](auto& x) { flags.set(name, x); }},
                      help};
  };
  auto unused = false;
  read_snapshot_arguments(
    {"kvnode snapshot restore",
     "Writes the data directory of a member. Run it for each one, with the "
     "same file",
     {{"source", any_text(asked.source, "FILE"),
       "A backup or a snapshot of etcd"},
      as_in_etcd("name", "The name of this member [default]"),
      as_in_etcd("data-dir", "Missing or empty [NAME.etcd]"),
      as_in_etcd("initial-cluster",
                 "NAME=URL for each member, separated by commas"),
      as_in_etcd("initial-advertise-peer-urls",
                 "The URL of this member [http://localhost:2380]"),
      skip_hash_option(asked.skips_hash),
      as_in_etcd("bump-revision", "No effect: the revision always jumps ahead"),
      {"--mark-compacted", flag_for(unused), "No effect: it is always done"},
      as_in_etcd("initial-cluster-token", "No effect"),
      as_in_etcd("initial-memory-map-size", "No effect"),
      as_in_etcd("wal-dir", "No effect")}},
    args);
  // The default address tells the first start that the restore has had no list.
  if (flags.get("initial-cluster").empty())
    flags.set("initial-advertise-peer-urls", "");
  auto place = initial_place(flags);
  asked.data_dir = data_dir_of(flags);
  asked.node.id.value = place.id;
  asked.node.members = place.members;
  asked.keeps_revisions = true;
  asked.on_every_member = true;
  restore(asked);
  fmt::print("Then start each member as before, with `kvnode etcd` or under "
             "the name etcd.\n");
  return EXIT_SUCCESS;
}

} // namespace

int run_snapshot(const argument_list& args) {
  if (!args.empty() && args.front() == "status")
    return print_snapshot_status({args.begin() + 1, args.end()});
  if (!args.empty() && args.front() == "restore")
    return restore_snapshot({args.begin() + 1, args.end()});
  if (args == argument_list{"--help"} || args == argument_list{"-h"})
    throw text_wanted{about_snapshots};
  throw invalid_option{"expected snapshot status or snapshot restore. To save "
                       "one, use etcdctl snapshot save or kvctl backup"};
}

} // namespace kvnode
