#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace kvctl {

/// The HTTP address of a member.
struct endpoint {
  /// A name or an IP address, without brackets.
  std::string host;
  uint16_t port = 0;
  /// Whether the member wants TLS: `https://`.
  bool has_tls = false;

  bool operator==(const endpoint&) const = default;
};

/// Returns `HOST:PORT`, with IPv6 addresses in brackets.
std::string to_string(const endpoint& x);

/// Parses `http://HOST:PORT` or `https://HOST:PORT`.
std::optional<endpoint> parse_url(std::string_view text);

enum class command_t : uint8_t {
  get,
  put,
  del,
  list,
  backup,
  backup_verify,
  member_list,
  member_add,
  member_remove,
  member_promote,
  leader,
  leader_move,
  status,
  explain,
  health,
  support,
  compare,
  watch,
  txn,
  lock,
  lease_grant,
  lease_renew,
  lease_show,
  lease_list,
  lease_revoke,
  import_keys,
};

/// A change does nothing unless its condition holds.
struct condition {
  enum class kind_t : uint8_t {
    always,
    /// The key does not exist.
    absent,
    /// The key exists.
    present,
    /// The key has this version, or the members are at this index.
    version,
  };

  kind_t kind = kind_t::always;
  uint64_t version = 0;

  bool operator==(const condition&) const = default;
};

/// The names of PEM files.
struct tls_files {
  /// Who issues the certificates of members; empty: those that the system
  /// trusts.
  std::string authority{};
  /// The certificate of this client; empty: none.
  std::string certificate{};
  /// Its key; empty: in the same file.
  std::string key{};
};

/// The source of the value for `put`, or of the transaction for `txn`.
struct value_source {
  enum class kind_t : uint8_t { text, file, standard_input };

  kind_t kind = kind_t::text;
  /// The value itself, or the name of the file.
  std::string text;

  bool operator==(const value_source&) const = default;
};

struct options {
  command_t command = command_t::status;
  /// At least one.
  std::vector<endpoint> endpoints;
  std::chrono::milliseconds timeout{10'000};
  /// Whether `timeout` was given without a unit.
  bool timeout_lacks_unit = false;
  bool json = false;
  /// The key, the prefix of keys, the lock, the lease, the backup's file, or the
  /// member: its id or address. May be empty for `list`, `watch` and `leader move`.
  std::string subject;
  /// Only for `put`, `txn` and `import`.
  value_source value;
  condition only;
  /// The value of kvnode's `?consistency=`.
  std::string consistency = "linearizable";
  /// The maximum number of keys to list, or changes to watch; zero: all.
  uint64_t limit = 0;
  /// Whether `list` prints keys and values instead of a table.
  bool with_values = false;
  /// The id of a new member; zero: the next free one.
  uint64_t id = 0;
  /// Whether a new member stays a learner.
  bool learner = false;
  /// Whether to wait until the member is a voter.
  bool wait = false;
  bool dry_run = false;
  /// The seconds of a new lease; zero: none.
  uint64_t ttl = 0;
  /// The lease for `put`; empty: none.
  std::string lease{};
  /// `watch`: the subject is a prefix.
  bool is_prefix = false;
  /// The first revision to watch; zero: the next one.
  uint64_t from = 0;
  bool with_previous = false;
  bool keys_only = false;
  /// The command that `lock` runs, with its arguments; empty: none.
  std::vector<std::string> program{};
  /// How long `lock` waits for its turn; none: for ever.
  std::optional<std::chrono::milliseconds> max_wait{};
  /// `import` also replaces keys that exist.
  bool overwrites = false;
  tls_files tls{};
  /// The file with the token for kvnode; empty: none was named.
  std::string token_file{};
};

/// The result of --help and --version.
struct text_wanted {
  std::string text;
};

struct usage_error {
  /// One line.
  std::string text;
};

/// Parses the command line.
/// @param args The arguments without the program's name.
/// @param usual_endpoints The endpoints that count without `--endpoints`: the
///                        value of KVCTL_ENDPOINTS. Empty: a member on this
///                        machine, at kvnode's default port.
std::variant<options, text_wanted, usage_error>
parse_command_line(std::vector<std::string> args,
                   std::string_view usual_endpoints);

} // namespace kvctl
