#pragma once

// The tokens of clients. The file has only their hashes (docs/operate/security.md).

#include "caf/raft/error.hpp"
#include "caf/raft/support/watched_files.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

/// What a client may do. Each role includes those before it.
enum class token_role : uint8_t { none, read, write, admin };

std::string_view to_string(token_role role);

std::optional<token_role> find_role(std::string_view name);

using token_hash = std::array<unsigned char, 32>;

/// Returns the SHA-256 of a token. A slow hash is of no use: a token has 256
/// random bits, so nobody can guess it, however fast.
token_hash hash_of(std::string_view token);

/// Parses 64 hexadecimal digits.
std::optional<token_hash> parse_hash(std::string_view text);

/// A line of the file, or a client that a `user_source` knows.
struct token_entry {
  /// For people, without white space.
  std::string name;
  token_role role = token_role::none;
  token_hash hash{};
  /// The token is only for keys that begin with this; empty: for everything.
  std::string prefix{};
  /// Not zero for a user, whose keys the application knows. Tells users of one name apart.
  uint64_t user = 0;

  bool is_for_all_keys() const {
    return prefix.empty() && (user == 0 || role == token_role::admin);
  }

  bool operator==(const token_entry&) const = default;
};

using token_list = std::vector<token_entry>;

/// Parses the lines of `line_of`, those of older versions, and comments.
/// @param left_out If set, an older line that may hide a prefix is not invalid:
///                 its token is left out, and this gets a message about it.
/// @returns `invalid_argument` with the number of the first invalid line.
result_of<token_list>
parse_tokens(std::string_view text,
             std::vector<std::string>* left_out = nullptr);

/// Returns the line of a token for the file, without a line end. It ends with a
/// check of all before. No part of it is a valid line, neither for us nor for
/// older versions, which expect the name of a role as the second word.
std::string line_of(const token_entry& entry);

/// Finds a token by its hash. Takes the same time whichever it is, or none.
const token_entry* find_token(const token_list& all, std::string_view token);

/// Draws a new token from the system's random numbers.
std::string draw_token();

/// Whether a text begins like a token of `draw_token`.
bool begins_with_token(std::string_view text);

/// The tokens of a file, which is read again when it changes. `current` can be
/// called from any thread.
class token_file {
public:
  /// @returns `invalid_argument` with the reason if the file cannot be read, is
  ///          not valid, or has no tokens.
  static result_of<std::shared_ptr<token_file>> open(const std::string& name);

  /// For tests.
  explicit token_file(token_list tokens);

  std::shared_ptr<const token_list> current() const;

  /// Returns whether the file still has this token, with the same rights.
  bool has(const token_entry& x) const;

  /// A message for each token that `open` has left out: see `parse_tokens`.
  const std::vector<std::string>& left_out() const {
    return left_out_;
  }

  /// Reads the file again if it has changed: see `watched_files::refresh`. If
  /// `open` would refuse it or leave out a token, the former tokens stay.
  result_of<bool> refresh();

  /// Returns whether the former content is still in use because `refresh` has refused a
  /// change on disk. Any thread may call this.
  bool is_outdated() const {
    return is_outdated_;
  }

private:
  result_of<done> read(std::vector<std::string>* left_out);

  std::string name_;
  std::vector<std::string> left_out_;
  watched_files file_{std::vector<std::string>{}};
  std::atomic<bool> is_outdated_ = false;
  mutable std::mutex mutex_;
  std::shared_ptr<const token_list> tokens_;
};

/// The clients that an application knows itself, besides those of a file. For any thread.
class user_source {
public:
  struct search_result {
    /// Null if there is none.
    std::shared_ptr<const token_entry> user{};
    /// Other members may know it already.
    bool is_too_early = false;
  };

  virtual ~user_source() = default;

  /// While this is true, clients have to identify themselves.
  virtual bool has_users() const = 0;

  /// @param certified_name As in `connection_facts`.
  virtual search_result find_user(std::string_view token,
                                  std::string_view certified_name) const = 0;
};

} // namespace caf::raft::admin
