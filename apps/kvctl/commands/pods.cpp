// What the Helm chart does before a pod starts, and before pods go
// (docs/operate/kubernetes.md).

#include "kvctl/client/calls.hpp"
#include "kvctl/client/login.hpp"
#include "kvctl/client/requests.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/system/input.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/output.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>

namespace kvctl {

namespace {

namespace fs = std::filesystem;

/// Less than the four minutes of the chart's jobs, so that a failure is explained.
constexpr std::chrono::minutes patience_of_pods{3};

constexpr std::chrono::seconds pause_between_rounds{1};

// -- the members --------------------------------------------------------------

struct committed_members {
  command_result end;
  /// If so, a failure passes, and is no reason to go on without the members.
  bool has_leader = true;
  uint64_t index = 0;
  std::map<std::string, uint64_t> ids_by_address{};
  /// The cluster has asked for a token or a login.
  bool is_refused = false;
};

/// Reads the members where all acknowledged changes are known. Needs a leader.
committed_members read_members(options opts, const environment& env) {
  auto barrier = ask_revision(opts, env);
  if (barrier.end.code != outcome::done)
    return {.end = barrier.end,
            .has_leader = false,
            .is_refused = barrier.answer.status == 401};
  opts.endpoints = {opts.endpoints[barrier.endpoint]};
  auto found = call({.target = "/members"}, opts, env);
  if (found.end.code != outcome::done)
    return {found.end};
  if (!found.answer.version)
    return {{outcome::not_done, "a change of the members is under way"}};
  committed_members result{{}, true, *found.answer.version};
  auto body = json::parse(found.answer.body);
  for (auto& x : body.at("members"))
    result.ids_by_address[x.at("address").get<std::string>()]
      = x.at("id").get<uint64_t>();
  return result;
}

command_result change_at(uint64_t index, request change, const options& opts,
                         const environment& env) {
  change.check_with = "kvctl member list";
  require_version(change, index);
  return call(change, opts, env).end;
}

const char* advice_for(const command_result& x) {
  return x.code == outcome::invalid
           ? ". If the cluster has tokens or users, the chart needs "
             "tokens.secretName or users.secretName"
           : "";
}

/// Calls `round` until it returns a result, or fails for good or for too long.
/// @param round Returns how far it has come, and whether that is the end.
template <class F>
command_result in_rounds(const environment& env, F round) {
  std::string said;
  for (auto end = env.now() + patience_of_pods;;) {
    auto [result, is_over] = round();
    result.problem += advice_for(result);
    if (is_over || result.code == outcome::invalid)
      return result;
    if (env.now() >= end)
      return {outcome::not_done,
              result.problem.empty() ? "the time is up" : result.problem};
    if (result.code == outcome::done)
      continue;
    if (std::exchange(said, result.problem) != result.problem)
      env.warn(result.problem);
    env.pause(pause_between_rounds);
  }
}

/// Returns the number of the pod `NAME-NUMBER`.
std::optional<uint64_t> number_of_pod(std::string_view pod) {
  auto dash = pod.rfind('-');
  return dash == pod.npos ? std::nullopt
                          : kvnode::parse_number(pod.substr(dash + 1));
}

// -- shrinking ----------------------------------------------------------------

struct pod_set {
  std::string name;
  std::string domain;
  uint64_t replicas = 0;
  bool may_be_down = false;
  bool may_be_refused = false;

  std::string host_of(uint64_t pod) const {
    return fmt::format("{}-{}.{}", name, pod, domain);
  }

  /// Whether this is the address of a pod that the set no longer has.
  bool has_lost(std::string_view address) const {
    auto host = address.substr(0, address.rfind(':'));
    auto pod = number_of_pod(host.substr(0, host.find('.', name.size())));
    return pod && *pod >= replicas && host == host_of(*pod);
  }
};

command_result shrink(const pod_set& set, const options& opts,
                      const environment& env) {
  return in_rounds(env, [&]() -> std::pair<command_result, bool> {
    auto members = read_members(opts, env);
    if (members.end.code != outcome::done) {
      // The upgrade may be the one that repairs the cluster.
      auto is_down = set.may_be_down && !members.has_leader;
      auto is_refused = set.may_be_refused && members.is_refused;
      if ((is_down || is_refused)
          && !env.has_address(set.host_of(set.replicas))) {
        env.warn("no pod has to go, and the members are not checked: "
                 + members.end.problem);
        return {{}, true};
      }
      if (members.end.code == outcome::not_done)
        members.end.problem += ". If the volumes are from a larger cluster, "
                               "give it its former number of replicas first";
      return {members.end, false};
    }
    uint64_t newest = 0;
    for (auto& [address, id] : members.ids_by_address)
      if (set.has_lost(address))
        newest = std::max(newest, id);
    if (newest == 0)
      return {{}, true};
    auto end = change_at(members.index,
                         {.method = "DELETE",
                          .target = fmt::format("/members/{}", newest)},
                         opts, env);
    if (end.code == outcome::done)
      env.print(fmt::format("removed member {}\n", newest));
    return {end, false};
  });
}

// -- the start of a pod -------------------------------------------------------

struct starting_pod {
  uint64_t number = 0;
  std::string address;
  /// The addresses of the initial members.
  std::string cluster;
  fs::path volume;
  std::string backup;

  uint64_t initial_pods() const {
    return static_cast<uint64_t>(std::ranges::count(cluster, ',')) + 1;
  }
};

void flush_path(const fs::path& path) {
  auto fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  auto code = fd < 0 || ::fsync(fd) != 0 ? errno : 0;
  ::close(fd);
  if (code != 0)
    throw std::system_error{code, std::generic_category(),
                            "cannot flush " + path.string()};
}

/// kvnode takes the address at the position of its id for its own.
std::string addresses_for(const starting_pod& pod, uint64_t id) {
  std::vector<std::string> all;
  std::istringstream list{pod.cluster};
  for (std::string x; std::getline(list, x, ',');)
    all.push_back(x);
  if (id > all.size())
    all.resize(id, pod.address);
  else if (id != pod.number + 1)
    all.at(id - 1) = pod.address;
  return fmt::format("{}", fmt::join(all, ","));
}

void write_configuration(const starting_pod& pod, uint64_t id, bool joins,
                         const environment& env) {
  auto text = fmt::format("id = {}\ncluster = {}\njoin = {}\n", id,
                          addresses_for(pod, id), joins);
  auto aside = pod.volume / "kvnode.conf.new";
  auto* to = std::fopen(aside.c_str(), "we");
  auto is_written = to != nullptr && std::fputs(text.c_str(), to) >= 0;
  if (to == nullptr || std::fclose(to) != 0 || !is_written)
    throw std::system_error{errno, std::generic_category(),
                            "cannot write " + aside.string()};
  flush_path(aside);
  fs::rename(aside, pod.volume / "kvnode.conf");
  flush_path(pod.volume);
  env.print(text);
}

/// Returns the id that the pod had at its last start; zero if there is none.
uint64_t stored_id(const starting_pod& pod) {
  constexpr std::string_view start = "id = ";
  auto path = pod.volume / "kvnode.conf";
  if (!fs::exists(path))
    return 0;
  auto text = read_file(path).value_or("");
  auto line = std::string_view{text}.substr(0, text.find('\n'));
  auto id = line.starts_with(start)
              ? kvnode::parse_number(line.substr(start.size()))
              : std::nullopt;
  if (!id)
    throw std::system_error{EINVAL, std::generic_category(),
                            "cannot read the id in " + path.string()};
  return *id;
}

bool has_member(const fs::path& directory) {
  return fs::exists(directory) && !fs::is_empty(directory)
         && (fs::exists(directory / "log")
             || !fs::exists(directory / "unfinished-cluster"));
}

std::vector<reply> ask_pods(const request& x, const options& opts,
                            const environment& env) {
  return env.send_to_all(opts.endpoints, x,
                         {status_limit, status_limit, status_limit});
}

bool cluster_runs(const options& opts, const environment& env) {
  auto replies = ask_pods({.target = "/health", .is_probe = true}, opts, env);
  return std::ranges::count(replies, 200u, &reply::status) > 0;
}

bool has_no_cluster(const reply& status) {
  auto body = json::parse(status.body, nullptr, false);
  return status.status == 200 && body.contains("cluster_id")
         && body["cluster_id"].is_null();
}

/// The directory gets its name only when it is complete.
command_result restore_backup(const starting_pod& pod, const environment& env) {
  auto& processes = env.take_signals();
  auto aside = pod.volume / "member.new";
  fs::remove_all(aside);
  fs::remove_all(pod.volume / "member");
  if (auto code
      = processes.start({"kvnode", "restore", pod.backup, "--data-dir", aside,
                         "--cluster", pod.cluster},
                        {}))
    throw std::system_error{code, std::generic_category(), "cannot run kvnode"};
  std::optional<int> status;
  while (!status)
    status = processes.wait(one_day).status;
  if (*status != 0)
    return {outcome::not_done, "the restore has failed. Repeating it is safe"};
  fs::rename(aside, pod.volume / "member");
  return {};
}

/// A pod that is silent may still have the old cluster, so each must say that it has none.
command_result restore_or_join(const starting_pod& pod, const options& opts,
                               const environment& env) {
  return in_rounds(env, [&]() -> std::pair<command_result, bool> {
    if (cluster_runs(opts, env)) {
      env.warn("the cluster runs, so this pod joins it and restores nothing");
      return {{}, true};
    }
    auto statuses = ask_pods({.target = "/status"}, opts, env);
    if (std::cmp_greater_equal(std::ranges::count_if(statuses, has_no_cluster),
                               pod.initial_pods() - 1))
      return {restore_backup(pod, env), true};
    std::string problem
      = "the restore waits until the other initial pods run with empty volumes";
    for (size_t i = 1; i < statuses.size(); ++i)
      if (auto& x = statuses[i]; !has_no_cluster(x))
        problem += fmt::format("; pod {}: {}", i,
                               x.status == 200 ? "it has data" : reason_of(x));
    return {{outcome::not_done, problem}, false};
  });
}

command_result restore_if_due(const starting_pod& pod, const options& opts,
                              const environment& env) {
  if (pod.backup.empty() || pod.number != 0)
    return {};
  if (stored_id(pod) <= 1 && !has_member(pod.volume / "member"))
    return restore_or_join(pod, opts, env);
  env.warn(fmt::format("this pod has run before, so it does not restore "
                       "{}. To restore, delete its data volume",
                       pod.backup));
  return {};
}

/// The id of a removed member is never used again, so the pod gets it from the cluster.
command_result start_further_pod(const starting_pod& pod, const options& opts,
                                 const environment& env) {
  auto stored = stored_id(pod);
  auto id = stored;
  auto end = in_rounds(env, [&]() -> std::pair<command_result, bool> {
    auto members = read_members(opts, env);
    if (members.end.code != outcome::done) {
      if (stored == 0 || members.has_leader)
        return {members.end, false};
      // The others may need its vote.
      env.warn(fmt::format("starting as member {} without a check: {}. If that "
                           "member was removed, delete this pod",
                           stored, members.end.problem));
      return {{}, true};
    }
    if (auto i = members.ids_by_address.find(pod.address);
        i != members.ids_by_address.end()) {
      id = i->second;
      return {{}, true};
    }
    json member{{"address", pod.address}, {"voter", true}};
    return {
      change_at(members.index,
                {.method = "POST", .target = "/members", .body = member.dump()},
                opts, env),
      false};
  });
  if (end.code != outcome::done)
    return end;
  if (id != stored && fs::exists(pod.volume / "member")) {
    env.warn(fmt::format("member {} was removed; its data moves to {}", stored,
                         (pod.volume / "removed").string()));
    fs::remove_all(pod.volume / "removed");
    fs::rename(pod.volume / "member", pod.volume / "removed");
  }
  write_configuration(pod, id, true, env);
  return {};
}

/// Whether a pod is member `number + 1`, as far as is known. Only a running cluster is asked,
/// since any other may need this pod's vote.
bool has_initial_id(const starting_pod& pod, const options& opts,
                    const environment& env) {
  auto id = pod.number + 1;
  auto stored = stored_id(pod);
  if (id > pod.initial_pods() || (stored != 0 && stored != id))
    return false;
  if (!cluster_runs(opts, env))
    return true;
  auto members = read_members(opts, env);
  if (members.end.code == outcome::done)
    return std::ranges::any_of(members.ids_by_address, [&](auto& x) {
      return x.second == id && (stored == id || x.first == pod.address);
    });
  env.warn(fmt::format("cannot check whether this member was removed: {}{}",
                       members.end.problem, advice_for(members.end)));
  return true;
}

command_result start_pod(const starting_pod& pod, const options& opts,
                         const environment& env) {
  try {
    if (auto end = restore_if_due(pod, opts, env); end.code != outcome::done)
      return end;
    if (!has_initial_id(pod, opts, env))
      return start_further_pod(pod, opts, env);
    write_configuration(pod, pod.number + 1, !pod.backup.empty(), env);
    return {};
  } catch (const std::system_error& x) {
    return {outcome::not_done, x.what()};
  }
}

// -- the command line ---------------------------------------------------------

action with_login(const arguments& args, command_function run) {
  if (!args.has("--login"))
    return {std::move(run), effect_t::once};
  return {[run = std::move(run), folder = args.text("--login")](
            const options& opts, const environment& env) -> command_result {
            auto name = read_file(folder + "/username");
            auto password = read_file(folder + "/password");
            if (!name || !password)
              return {outcome::invalid,
                      folder + " needs the files username and password"};
            return run(opts,
                       as_user(token_in(*name), token_in(*password), env));
          },
          effect_t::once};
}

void check_pod_name(const arguments& args, const char* name) {
  if (!number_of_pod(args.text(name)))
    refuse(name, args.text(name), "NAME-NUMBER");
}

action prepare_pod_start(const arguments& args) {
  starting_pod pod{number_of_pod(args.text("POD")).value_or(0),
                   args.text("--address"), args.text("--cluster"),
                   args.text("--volume"), args.text("--restore")};
  return with_login(args, std::bind_front(&start_pod, pod));
}

action prepare_pod_shrink(const arguments& args) {
  pod_set set{args.text("NAME"), args.text("--domain"),
              number_in(args, "--replicas"), args.is_set("--may-be-down"),
              args.is_set("--may-be-refused")};
  return with_login(args, std::bind_front(&shrink, set));
}

parameter required_option(const char* name, const char* type,
                          const char* help) {
  auto result = option(name, type, help);
  result.is_required = true;
  return result;
}

} // namespace

command_list pod_commands() {
  auto login = option("--login", "DIR",
                      "Log in, if the cluster has users, with the files "
                      "username and password in this folder");
  command prepare{
    .name = "prepare",
    .help = "Write kvnode.conf for a pod, and add its member if necessary",
    .parameters
    = {argument("POD", "Its name, which ends with its number", &check_pod_name),
       required_option("--address", "HOST:PORT", "Where it accepts peers"),
       required_option("--cluster", "HOST:PORT,...",
                       "The same for the initial pods, of which pod N is "
                       "member N + 1"),
       required_option("--volume", "DIR",
                       "Has kvnode.conf, and the data directory as member"),
       option("--restore", "FILE",
              "A backup that pod 0 restores if it has no data and no cluster "
              "runs"),
       login},
    .prepare = &prepare_pod_start,
    .subject = subject_t::nodes};
  command shrinking{
    .name = "shrink",
    .help = "Remove the members of the pods beyond a number, one at a time",
    .parameters
    = {argument("NAME", "The name of the StatefulSet", nullptr),
       required_option("--domain", "DOMAIN", "What follows the name of a pod"),
       required_option("--replicas", "N", "How many pods stay"),
       flag("--may-be-down",
            "Succeed if the members cannot be read and pod N does not exist"),
       flag("--may-be-refused",
            "The same, but only if the cluster asks for a token or a login"),
       login},
    .prepare = &prepare_pod_shrink,
    .subject = subject_t::nodes};
  return {{.name = "pod",
           .help = "The steps of the Helm chart",
           .subcommands = {prepare, shrinking}}};
}

} // namespace kvctl
