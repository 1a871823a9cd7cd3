#pragma once

#include "kvnode/urls.hpp"

#include <functional>
#include <map>
#include <vector>

// Translates the configuration of etcd to the options of kvnode (docs/store/moving.md). All
// functions throw `std::runtime_error` with a line for the operator.

namespace kvnode::etcd {

/// The flags that are set, by their names without dashes and without `experimental-`.
class flag_set {
public:
  /// Reads the command line and the variables, or only the file that one of them names.
  /// @param variable_names Of all that are set, to find those that are unknown.
  flag_set(const std::vector<std::string>& args,
           const std::function<const char*(const char*)>& variables,
           const std::vector<std::string>& variable_names = {});

  std::string get(const std::string& name,
                  const std::string& otherwise = {}) const;

  bool is_on(const std::string& name) const {
    return get(name) == "true";
  }

  std::vector<server_url> urls(const std::string& name,
                               const std::string& otherwise) const;

  /// Checks the value. An empty one removes the flag.
  void set(const std::string& name, std::string value);

  const std::map<std::string, std::string>& all() const {
    return values_;
  }

  /// The variables, or the keys of the file, that stand for no flag.
  const std::vector<std::string>& unknown() const {
    return unknown_;
  }

  /// The flags that were dropped for the file, with their dashes.
  const std::vector<std::string>& overridden() const {
    return overridden_;
  }

private:
  void read_arguments(const std::vector<std::string>& args);
  void read_file(const std::string& path);

  std::map<std::string, std::string> values_;
  std::vector<std::string> unknown_;
  std::vector<std::string> overridden_;
};

/// A member among the others, as `--id`, `--cluster` and `--join` describe it.
struct member_place {
  size_t id = 0;
  std::vector<std::string> members{};
  bool joins = false;
  /// A running cluster may expect another id at its address.
  bool is_guess = false;
  /// As `node_settings::other_members`.
  std::vector<std::string> others{};
};

std::string data_dir_of(const flag_set& flags);

/// Returns the URL at which the others reach this member.
server_url peer_url_of(const flag_set& flags);

/// Returns the main URL at which it accepts them.
server_url peer_listener_of(const flag_set& flags);

/// Returns the members in `--initial-cluster`, by their names.
std::map<std::string, server_url> listed_members(const flag_set& flags);

/// Checks that `--initial-cluster` and `--initial-advertise-peer-urls` can mean the same URL.
void check_own_url(const flag_set& flags);

/// Returns the place in a new cluster, whose ids follow the order of the names.
member_place initial_place(const flag_set& flags);

/// Returns whether any URL for clients or metrics begins with `https`.
bool serves_https(const flag_set& flags);

/// Returns whether a member with `http` for its peers has certificates for them. It then also
/// speaks TLS, so that the others can change to `https` one by one.
bool offers_peers_tls(const flag_set& flags);

/// Returns all options except for those of the place.
std::vector<std::string> options_for(const flag_set& flags);

/// Returns the flags that have no effect, with their dashes.
std::vector<std::string> ignored_flags(const flag_set& flags);

/// Returns a line for each way in which the member does other than it was told.
std::vector<std::string> warnings_about(const flag_set& flags);

/// Replaces the names of kvnode's options in a message by those of etcd's flags.
std::string with_etcd_names(std::string_view message);

/// Lists the flags that have an effect, and those that are refused.
std::string describe_flags();

} // namespace kvnode::etcd
