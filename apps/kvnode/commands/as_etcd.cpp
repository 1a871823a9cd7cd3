#include "kvnode/commands/as_etcd.hpp"

#include "kvnode/api/etcd/etcd_flags.hpp"
#include "kvnode/api/etcd/etcd_version.hpp"
#include "kvnode/api/etcd/flag_table.hpp"
#include "kvnode/process/origin_note.hpp"

#include <caf/raft/offline/invitation.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/support/automatic_certificate.hpp>

#include <fmt/format.h>

#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace kvnode {

namespace {

using etcd::flag_set;
using etcd::member_place;

constexpr auto about_etcd
  = R"(Runs a member with the flags, the ETCD_* variables or the YAML file of etcd
Usage: kvnode etcd [FLAGS]

kvnode does the same if it is started under the name etcd. Its further options
can be set by the KVNODE_* variables.

)";

void make_data_dir(const flag_set& flags) {
  namespace fs = std::filesystem;
  if (fs::create_directories(data_dir_of(flags)))
    fs::permissions(data_dir_of(flags), fs::perms::owner_all);
}

void check_directory(const std::string& path) {
  auto has = [&](const char* x) { return std::filesystem::exists(path + x); };
  if (has("/member") && has("/LOCK"))
    throw std::runtime_error{
      path
      + " has the data of kvnode, and etcd has begun another store in its "
        "folder member. To go on with kvnode's, move that folder away"};
  if (has("/member"))
    throw std::runtime_error{path
                             + " has the data of etcd, which kvnode reads only "
                               "from a snapshot. Save one, move the directory "
                               "aside, and see kvnode snapshot restore --help"};
  if (has("/unfinished-cluster") && !has("/place"))
    throw std::runtime_error{
      path
      + " is from a restore or recovery that was interrupted. Repeat that"};
}

// -- automatic certificates ---------------------------------------------------

void write_automatic(const std::string& path, raft::tls_purpose purpose,
                     const std::vector<server_url>& urls) {
  std::vector<std::string> hosts;
  std::ranges::transform(urls, std::back_inserter(hosts), &server_url::host);
  raft::wall_time now{std::chrono::system_clock::now()};
  auto made = raft::automatic_certificate(purpose, hosts,
                                          {now - std::chrono::days(1),
                                           now + std::chrono::days(3650)})
                .value();
  write_for_member(path + ".key", made.key);
  write_for_member(path + "-ca.crt", made.authority);
  write_for_member(path + ".crt", made.certificate);
}

/// As in etcd, these encrypt, but prove nothing.
void add_automatic_certificates(flag_set& flags) {
  if (flags.is_on("auto-tls") && serves_https(flags)
      && flags.get("cert-file").empty()) {
    make_data_dir(flags);
    auto path = data_dir_of(flags) + "/auto-client";
    if (!std::filesystem::exists(path + ".crt"))
      write_automatic(path, raft::tls_purpose::clients,
                      flags.urls("advertise-client-urls",
                                 "https://localhost:2379"));
    flags.set("cert-file", path + ".crt");
    flags.set("key-file", path + ".key");
  }
  if (flags.is_on("peer-auto-tls") && peer_listener_of(flags).uses_tls
      && flags.get("peer-cert-file").empty()) {
    if (flags.is_on("peer-client-cert-auth")
        || !flags.get("peer-trusted-ca-file").empty()
        || !flags.get("peer-crl-file").empty())
      throw invalid_option{"--peer-auto-tls admits every peer. To check them, "
                           "set --peer-cert-file and --peer-key-file instead"};
    make_data_dir(flags);
    auto path = data_dir_of(flags) + "/auto-peer";
    tell(STDERR_FILENO, raft::log_level::warning,
         "with --peer-auto-tls, everyone can pose as a member");
    if (!std::filesystem::exists(path + ".crt")
        || !flags.get("initial-advertise-peer-urls").empty())
      write_automatic(path, raft::tls_purpose::members, {peer_url_of(flags)});
    flags.set("peer-cert-file", path + ".crt");
    flags.set("peer-key-file", path + ".key");
    flags.set("peer-trusted-ca-file", path + "-ca.crt");
  }
}

// -- the place ----------------------------------------------------------------
// The flags have no id, and `--initial-cluster` may be anything after the first start. So the
// data directory has a note.

/// @param known The other positions get the member's own address, as `--join` allows.
member_place place_among(raft::server_id id,
                         const std::map<raft::server_id, std::string>& known) {
  member_place result{
    id.value, std::vector(known.rbegin()->first.value, known.at(id)), true};
  for (const auto& [other, address] : known)
    result.members.at(other.value - 1) = address;
  return result;
}

/// For a directory of a restore, or of a member with kvnode's own options.
member_place place_in_data(const flag_set& flags) {
  auto member = raft::offline::stopped_member::open(data_dir_of(flags)).value();
  std::map<raft::server_id, std::string> known{
    {member->id, peer_url_of(flags).address}};
  if (!member->groups.empty() && member->groups.front().members)
    for (const auto& x : member->groups.front().members->members)
      known[x.id] = x.address;
  // A restore without flags has left the default.
  auto lacks_list = known.size() == 1
                    && known[member->id]
                         == peer_url_of(flag_set{{}, {}}).address;
  auto own = peer_url_of(flags).address;
  auto is_another = [&](auto& x) {
    return x.first != member->id && x.second == own;
  };
  // Each member would become a cluster.
  if (lacks_list ? etcd::items_of(flags.get("initial-cluster")).size() > 1
                 : std::ranges::any_of(known, is_another))
    throw std::runtime_error{
      data_dir_of(flags)
      + " was written for another member or list. Restore again, with the "
        "--name and --initial-cluster of this start"};
  if (lacks_list)
    known[member->id] = own;
  return place_among(member->id, known);
}

std::optional<member_place> await_place(const flag_set& flags,
                                        const raft::node_settings& node,
                                        const std::function<bool()>& go_on) {
  auto own = peer_url_of(flags).address;
  tell(STDERR_FILENO, raft::log_level::info,
       fmt::format("waiting for a cluster to which a member at {} was added "
                   "(etcdctl member add)",
                   own));
  auto found
    = raft::offline::await_invitation(node.listen, node.tls, go_on).value();
  if (!found)
    return std::nullopt;
  return place_among(found->id, {{found->id, own},
                                 {found->sender, found->address_of_sender}});
}

/// A member has moved if its URL differs from that of its first start.
member_place read_place(const std::string& path, const flag_set& flags) {
  member_place result;
  std::string first_address;
  std::ifstream file{path};
  file >> result.id >> result.joins >> first_address;
  for (std::string x; file >> x;)
    result.members.push_back(x);
  if (result.id == 0 || result.id > result.members.size())
    throw std::runtime_error{"cannot read " + path + ". Remove that file"};
  if (auto own = peer_url_of(flags).address;
      own != first_address && !flags.get("initial-advertise-peer-urls").empty())
    std::ranges::replace(result.members,
                         std::string{result.members[result.id - 1]}, own);
  return result;
}

std::optional<member_place> find_place(const flag_set& flags,
                                       const raft::node_settings& node,
                                       const std::function<bool()>& go_on) {
  auto note = node.data_dir + "/place";
  std::optional<member_place> result;
  if (!std::filesystem::exists(node.data_dir + "/LOCK"))
    result = flags.get("initial-cluster-state") == "existing"
               ? await_place(flags, node, go_on)
               : initial_place(flags);
  else if (std::filesystem::exists(note))
    return read_place(note, flags);
  else
    result = place_in_data(flags);
  if (result) {
    make_data_dir(flags);
    write_for_member(note,
                     fmt::format("{} {:d} {} {}\n", result->id, result->joins,
                                 peer_url_of(flags).address,
                                 fmt::join(result->members, " ")));
  }
  return result;
}

options parse_translated(const argument_list& args,
                         const environment& variables) {
  auto result = parse_command_line(args, variables);
  if (!result)
    throw invalid_option{etcd::with_etcd_names(result.error().text)};
  return std::move(*result);
}

} // namespace

std::optional<options> options_as_etcd(const argument_list& args,
                                       const environment& variables,
                                       const std::function<bool()>& go_on) {
  flag_set flags{args, variables};
  if (flags.is_on("help"))
    throw text_wanted{about_etcd + etcd::describe_flags()};
  if (flags.is_on("version"))
    throw text_wanted{
      fmt::format("etcd Version: {}\nkvnode Version: " CAF_RAFT_VERSION "\n",
                  etcd::etcd_version)};
  check_directory(data_dir_of(flags));
  add_automatic_certificates(flags);
  auto translated = options_for(flags);
  auto early = parse_translated(translated, variables);
  set_log_style({early.format, {}});
  if (auto names = ignored_flags(flags); !names.empty())
    tell(STDERR_FILENO, raft::log_level::warning,
         fmt::format("without effect in kvnode: {}", fmt::join(names, ", ")));
  auto place = find_place(flags, early.node, go_on);
  if (!place)
    return std::nullopt;
  translated.push_back(fmt::format("--id={}", place->id));
  translated.push_back(
    fmt::format("--cluster={}", fmt::join(place->members, ",")));
  translated.push_back(fmt::format("--join={}", place->joins));
  auto result = parse_translated(translated, variables);
  // Scripts wait for it.
  result.ready_line = "ready to serve client requests";
  return result;
}

} // namespace kvnode
