#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// A description of the types of a state machine, and which changes of it keep
// data readable. As text, it has a line for each type: its kind, then its name
// if it has one, indented by its depth.
//
//     machine counter
//      commands
//       struct add
//        integer amount
//      state
//       struct
//        integer sum
//      queries
//       struct total
//      results
//       integer add
//      answers
//       integer total
//
// A machine with versions has such a description for each of them, in order. All
// but that of version 1 follow a line such as "version 2".

namespace caf::raft::detail {

struct type_tree {
  /// Types below this depth are not described.
  static constexpr size_t max_depth = 40;

  /// The kind of a type whose encoding is not known. It matches every kind.
  static constexpr auto any = "any";

  std::string kind;
  /// The name of the member, or else of the type; empty if it is not known.
  std::string name;
  std::vector<type_tree> parts{};
  /// For `name_by_types`; not part of the text.
  std::string_view signature{};
};

std::string to_string(const type_tree& x, size_t depth = 0);

/// Returns the descriptions of all versions; none if one of them is invalid.
std::map<uint64_t, type_tree> parse_versions(std::string_view text);

/// Returns the last identifier of a C++ signature outside of angle brackets.
std::string last_name(std::string_view signature);

/// Names types by their signatures: by the last identifier, or by all of them
/// where neighbours share the last one.
void name_by_types(std::vector<type_tree>& neighbours);

/// Returns whether a command is an `undelivered` or an `answered`.
bool is_notice(const type_tree& command);

/// Where the other description comes from.
enum class types_of : uint8_t {
  /// Commands and the state count, and no field may be missing in this program.
  stored_data,
  /// Commands and the state count. Either side may be the newer one.
  member,
  /// The member that a client talks to: everything but the state counts.
  published_group,
};

/// Returns which difference keeps this program from reading the data of another
/// one, and what may change, in two sentences. Empty if there is none, or if
/// one of the texts is not a description.
///
/// The state may differ between two versions, requests may not. If one of the
/// programs has versions, nothing may be added to those that both have.
std::string type_conflict(std::string_view ours, std::string_view theirs,
                          types_of source);

/// Returns the description of data that two programs without a conflict have
/// written in turn: the later one may lack commands or alternatives. Only its
/// versions are described.
std::string merge_types(std::string_view earlier, std::string_view later);

} // namespace caf::raft::detail
