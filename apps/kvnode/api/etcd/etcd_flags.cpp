#include "kvnode/api/etcd/etcd_flags.hpp"

#include "kvnode/api/etcd/flag_table.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/credentials.hpp>
#include <caf/raft/support/watched_files.hpp>

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <utility>

namespace kvnode::etcd {

namespace {

constexpr auto usual_peer_url = "http://localhost:2380";

std::string stable_name(std::string_view flag) {
  constexpr std::string_view prefix = "experimental-";
  return std::string{flag.substr(flag.starts_with(prefix) ? prefix.size() : 0)};
}

server_url url_in(std::string_view flag, std::string_view text) {
  auto result = parse_url(text);
  if (!result)
    throw std::runtime_error{fmt::format(
      "--{}: '{}' is not valid. Expected http://HOST:PORT or https://HOST:PORT",
      flag, text)};
  return *result;
}

/// Returns a value of the file as the command line has it.
std::string text_of_node(const std::string& name, const YAML::Node& x) {
  if (x.IsNull())
    return {};
  if (x.IsSequence())
    return fmt::format("{}", fmt::join(x.as<std::vector<std::string>>(), ","));
  if (is_boolean_flag(name))
    return x.as<bool>() ? "true" : "false";
  return as_on_command_line(name, x.as<std::string>());
}

bool is_flag(const std::string& name) {
  return std::ranges::count(flag_names(), name) > 0;
}

/// The keys of the file that are not named like their flags. Those of nested maps are joined
/// by dots. Those without a flag have no effect in etcd either.
constexpr std::pair<std::string_view, std::string_view> renamed_keys[] = {
  {"snapshot-catch-up-entries", "snapshot-catchup-entries"},
  {"hostwhitelist", "host-whitelist"},
  {"socket-options.reuse-address", "socket-reuse-address"},
  {"socket-options.reuse-port", "socket-reuse-port"},
  {"discovery-config.token", "discovery-token"},
  {"discovery-config.client.endpoints", "discovery-endpoints"},
  {"client-transport-security.skip-client-san-verification", ""},
  {"grpc-additional-server-options", ""},
};

/// Returns the flag for a key of the file, if there is any.
std::string flag_of_key(const std::string& key) {
  auto name = stable_name(key);
  for (auto [own, flag] : renamed_keys)
    if (name == own)
      return std::string{flag};
  // Only those of a discovery that is refused anyway.
  if (name.starts_with("discovery-config."))
    return {};
  for (std::string side : {"client", "peer"}) {
    auto prefix = side + "-transport-security.";
    if (!name.starts_with(prefix))
      continue;
    name.erase(0, prefix.size());
    if (name.starts_with("allowed-"))
      return side.append("-cert-").append(name);
    if (side == "peer" || name == "crl-file")
      return side.append("-").append(name);
  }
  return name;
}

using key_visitor = std::function<void(const std::string&, const YAML::Node&)>;

/// Visits the values as etcd sees them: in any case of the keys, and with merged maps first.
void visit_keys(const YAML::Node& map, const std::string& prefix,
                const key_visitor& each, int depth = 0) {
  // An anchor may contain itself.
  constexpr int max_depth = 8;
  if (depth > max_depth)
    throw YAML::Exception{map.Mark(), "the maps are nested too deeply"};
  if (auto merged = map["<<"]; merged && merged.IsSequence())
    for (auto i = merged.size(); i-- > 0;)
      visit_keys(merged[i], prefix, each, depth + 1);
  else if (merged)
    visit_keys(merged, prefix, each, depth + 1);
  for (const auto& x : map) {
    auto own = boost::to_lower_copy(x.first.as<std::string>());
    auto key = prefix + own;
    if (own == "<<")
      continue;
    // etcd's file can reach the fields of its structs, too.
    if (key == "clienttlsinfo" || key == "peertlsinfo")
      throw YAML::Exception{x.first.Mark(),
                            "expected client-transport-security or "
                            "peer-transport-security in place of this key"};
    if (x.second.IsMap() && !is_flag(flag_of_key(key)))
      visit_keys(x.second, key + '.', each, depth + 1);
    else
      each(key, x.second);
  }
}

/// yaml-cpp takes the end of the text for a missing colon or quote, and so drops settings.
/// With one more line, it either fails or swallows that line, too.
bool is_complete(const std::string& text, const YAML::Node& root) {
  // Braces need their end anyway, and a line of ASCII would not fit UTF-16.
  if (root.size() == 0 || root.Style() == YAML::EmitterStyle::Flow
      || text.find('\0') != text.npos)
    return true;
  const std::string key = "end-of-this-file";
  auto column = std::min(root.Mark().column, root.begin()->first.Mark().column);
  std::string indent(static_cast<size_t>(column), ' ');
  try {
    // Only the first document counts, and another one shows that it has ended.
    if (YAML::LoadAll(text).size() > 1)
      return true;
    const auto all = YAML::LoadAll(text + '\n' + indent + key + ": true\n");
    return all.back().IsMap() && all.back()[key].IsDefined();
  } catch (const YAML::Exception&) {
    return false;
  }
}

} // namespace

std::vector<std::string> items_of(std::string_view list) {
  std::vector<std::string> result;
  while (!list.empty()) {
    auto item = list.substr(0, list.find(','));
    list.remove_prefix(std::min(item.size() + 1, list.size()));
    if (!trimmed(item).empty())
      result.emplace_back(trimmed(item));
  }
  return result;
}

// -- reading ------------------------------------------------------------------

flag_set::flag_set(const std::vector<std::string>& args,
                   const std::function<const char*(const char*)>& variables,
                   const std::vector<std::string>& variable_names) {
  std::ranges::copy_if(variable_names, std::back_inserter(unknown_),
                       [](auto& x) { return x.starts_with("ETCD_"); });
  for (const auto& name : flag_names())
    for (const auto* prefix : {"ETCD_EXPERIMENTAL_", "ETCD_"}) {
      auto variable = prefix + boost::to_upper_copy(name);
      std::ranges::replace(variable, '-', '_');
      std::erase(unknown_, variable);
      if (const auto* value = variables ? variables(variable.c_str()) : nullptr)
        set(name, value);
    }
  read_arguments(args);
  if (auto path = get("config-file");
      !path.empty() && !is_on("help") && !is_on("version")) {
    auto dropped = std::exchange(values_, {});
    read_file(path);
    for (const auto& [name, value] : dropped)
      if (name != "config-file" && get(name) != value)
        overridden_.push_back("--" + name);
  }
}

void flag_set::read_arguments(const std::vector<std::string>& args) {
  for (auto i = args.begin(); i != args.end(); ++i) {
    if (*i == "--" && i + 1 == args.end())
      break;
    auto equals = i->find('=');
    auto flag = i->substr(0, equals);
    auto name = flag == "-h"
                  ? "help"
                  : stable_name(flag.substr(
                    std::min(flag.find_first_not_of('-'), flag.size())));
    if (!flag.starts_with('-')
        || (!is_flag(name) && name != "help" && name != "version"))
      throw std::runtime_error{
        fmt::format("'{}' is not a flag of etcd (see --help)", flag)};
    if (equals != i->npos)
      set(name, i->substr(equals + 1));
    else if (is_boolean_flag(name) || is_obsolete_flag(name))
      set(name, "true");
    else if (++i != args.end() && !i->starts_with("--"))
      set(name, *i);
    else
      throw std::runtime_error{flag + " needs a value"};
  }
}

void flag_set::read_file(const std::string& path) {
  try {
    auto text = raft::read_file(path).value();
    auto root = YAML::Load(text);
    if (!root.IsMap() && !root.IsNull())
      throw std::runtime_error{path + ": expected lines like name: value"};
    if (!is_complete(text, root))
      throw std::runtime_error{
        path
        + ": a quote is not closed, or the last line is not like name: value"};
    std::map<std::string, std::string> key_of_flag;
    auto take_flag = [&](const std::string& name, const std::string& key,
                         const YAML::Node& x) {
      // As after a wrong indentation, or from a template that was not filled in.
      if (x.IsMap() && !name.ends_with("-json"))
        throw YAML::Exception{x.Mark(), key + " takes a single value"};
      auto before = get(name);
      set(name, x.IsMap() ? YAML::Dump(x) : text_of_node(name, x));
      // etcd heeds only one of them, which need not be the later one.
      if (auto other = std::exchange(key_of_flag[name], key);
          !other.empty() && other != key && get(name) != before)
        throw YAML::Exception{
          x.Mark(),
          fmt::format("{} contradicts {}. Remove one of them", key, other)};
    };
    auto take = [&](const std::string& key, const YAML::Node& x) {
      auto name = flag_of_key(key);
      // Two keys may stand for one flag, and an empty one must not take back the other.
      if (is_flag(name) && (x.IsNull() || (x.IsScalar() && x.Scalar().empty())))
        return;
      if (is_flag(name))
        take_flag(name, key, x);
      else if (key.ends_with("-transport-security") && !x.IsNull())
        throw YAML::Exception{x.Mark(), "expected lines like name: value"};
      else if (!name.empty() && !x.IsNull())
        unknown_.push_back(key);
    };
    if (root.IsMap())
      visit_keys(root, {}, take);
  } catch (const YAML::Exception& x) {
    throw std::runtime_error{
      fmt::format("{}, line {}: {}", path, x.mark.line + 1, x.msg)};
  }
}

void flag_set::set(const std::string& name, std::string value) {
  value = std::string{trimmed(value)};
  if (value.empty()) {
    values_.erase(name);
  } else if (!is_boolean_flag(name)) {
    values_[name] = std::move(value);
  } else if (boost::to_lower(value);
             value == "true" || value == "t" || value == "1") {
    values_[name] = "true";
  } else if (value == "false" || value == "f" || value == "0") {
    values_[name] = "false";
  } else {
    throw std::runtime_error{fmt::format(
      "--{}: '{}' is not valid. Expected true or false", name, value)};
  }
}

std::string flag_set::get(const std::string& name,
                          const std::string& otherwise) const {
  auto found = values_.find(name);
  return found != values_.end() ? found->second : otherwise;
}

std::vector<server_url> flag_set::urls(const std::string& name,
                                       const std::string& otherwise) const {
  auto texts = items_of(get(name));
  std::vector<server_url> result;
  for (const auto& x : texts.empty() ? items_of(otherwise) : texts)
    result.push_back(url_in(name, x));
  return result;
}

// -- the member ---------------------------------------------------------------

std::string data_dir_of(const flag_set& flags) {
  return flags.get("data-dir", flags.get("name", "default") + ".etcd");
}

server_url peer_url_of(const flag_set& flags) {
  auto all = flags.urls("initial-advertise-peer-urls", usual_peer_url);
  if (all.size() > 1)
    throw std::runtime_error{
      "--initial-advertise-peer-urls: a member of kvnode has one peer URL"};
  return all.front();
}

server_url peer_listener_of(const flag_set& flags) {
  auto all = flags.urls("listen-peer-urls", usual_peer_url);
  return std::ranges::max(all, {}, [own = peer_url_of(flags)](auto& x) {
    return std::pair{x.address == own.address,
                     x.host() != "localhost" && x.host() != "127.0.0.1"};
  });
}

std::map<std::string, server_url> listed_members(const flag_set& flags) {
  std::map<std::string, server_url> result;
  for (const auto& x : items_of(flags.get("initial-cluster"))) {
    auto equals = x.find('=');
    if (equals == x.npos
        || !result
              .emplace(x.substr(0, equals),
                       url_in("initial-cluster", x.substr(equals + 1)))
              .second)
      throw std::runtime_error{
        fmt::format("--initial-cluster: '{}' is not valid. Expected one "
                    "NAME=URL for each member",
                    x)};
  }
  // As in etcd, its own default follows the name and the URL.
  if (result.size() == 1 && result.begin()->first == "default"
      && result.begin()->second.address == "localhost:2380")
    result.clear();
  return result;
}

/// Two hosts may be the same unless both are numbers.
void check_own_url(const flag_set& flags) {
  auto all = listed_members(flags);
  auto listed = all.find(flags.get("name", "default"));
  auto given = flags.get("initial-advertise-peer-urls");
  if (listed == all.end() || given.empty())
    return;
  auto is_numeric = [](const server_url& x) {
    return x.address.starts_with('[')
           || x.host().find_first_not_of("0123456789.") == std::string::npos;
  };
  auto port_of = [](const server_url& x) {
    return x.address.substr(x.address.rfind(':'));
  };
  const auto& [name, url] = *listed;
  auto own = peer_url_of(flags);
  auto is_of_another = std::ranges::any_of(all, [&](const auto& x) {
    return x.second.address == own.address;
  });
  if (url.uses_tls != own.uses_tls
      || (url.address != own.address
          && (port_of(url) != port_of(own) || is_of_another
              || (is_numeric(url) && is_numeric(own)))))
    throw std::runtime_error{fmt::format(
      "--initial-cluster has {}={}://{}, but --initial-advertise-peer-urls is "
      "{}. Both must have the URL of the member with this --name",
      name, url.uses_tls ? "https" : "http", url.address, given)};
}

member_place initial_place(const flag_set& flags) {
  check_own_url(flags);
  auto name = flags.get("name", "default");
  auto all = listed_members(flags);
  if (all.empty())
    all = {{name, peer_url_of(flags)}};
  if (!all.contains(name))
    throw std::runtime_error{fmt::format(
      "--initial-cluster has no member with the --name '{}'", name)};
  member_place result;
  for (const auto& [other, url] : all) {
    result.members.push_back(url.address);
    if (other == name)
      result.id = result.members.size();
  }
  return result;
}

bool offers_peers_tls(const flag_set& flags) {
  if (peer_listener_of(flags).uses_tls
      || flags.get("peer-trusted-ca-file").empty())
    return false;
  return static_cast<bool>(raft::tls_context::open(
    {flags.get("peer-cert-file"), flags.get("peer-key-file"),
     flags.get("peer-trusted-ca-file")},
    raft::tls_purpose::members));
}

bool serves_https(const flag_set& flags) {
  for (const auto* name :
       {"listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"})
    if (std::ranges::any_of(flags.urls(name, ""), &server_url::uses_tls))
      return true;
  return false;
}

} // namespace kvnode::etcd
