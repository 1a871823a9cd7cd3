#include "caf/raft/detail/type_tree.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace caf::raft::detail {

namespace {

/// Bytes above 127 are parts of letters in UTF-8.
bool is_in_word(char x) {
  return (x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z')
         || (x >= '0' && x <= '9') || x == '_' || (x & 0x80) != 0;
}

/// Joins the identifiers of the type at the end of a signature.
std::string full_name(std::string_view signature) {
  std::string result;
  for (auto x : signature.substr(signature.find('=') + 1))
    if (is_in_word(x))
      result += x;
    else if (!result.empty() && result.back() != '_')
      result += '_';
  return result.substr(0, result.find_last_not_of('_') + 1);
}

constexpr std::string_view notice_prefix = "caf_raft_in_machine_";

/// Returns the last identifier. A notice also gets that of its message, so that it keeps its
/// name if another notice is added.
std::string short_name(std::string_view signature) {
  auto result = last_name(signature);
  if ((result != "undelivered" && result != "answered")
      || !full_name(signature).starts_with(notice_prefix))
    return result;
  auto message = signature.substr(signature.find('<', signature.find('=')) + 1);
  size_t end = 0;
  for (auto depth = 0; end < message.size(); ++end) {
    auto x = message[end];
    if (depth == 0 && (x == ',' || x == '>'))
      break;
    depth += (x == '<' ? 1 : 0) - (x == '>' ? 1 : 0);
  }
  return fmt::format("{}{}_{}", notice_prefix, result,
                     last_name(message.substr(0, end)));
}

bool has_named_part(const type_tree& x, const std::string& name) {
  return !name.empty()
         && std::ranges::count(x.parts, name, &type_tree::name) > 0;
}

/// Names a part of a type for people, for example "field 2 (`who`) of ...".
std::string place_of(const type_tree& whole, size_t part,
                     const std::string& place_of_whole) {
  static const std::map<std::string, std::string> words{
    {"commands", "command {}"},    {"results", "the answer to command {}"},
    {"queries", "query {}"},       {"answers", "the answer to query {}"},
    {"state", "the state"},        {"struct", "field {}"},
    {"variant", "alternative {}"}, {"list", "each element"},
    {"optional", "the content"},
  };
  auto word = words.find(whole.kind);
  auto result = word == words.end()
                  ? "the unit"
                  : fmt::format(fmt::runtime(word->second), part + 1);
  if (auto& name = whole.parts[part].name; !name.empty())
    result += " (`" + name + "`)";
  return place_of_whole.empty() ? result : result + " of " + place_of_whole;
}

/// Which parts only one of two types may have.
enum class tolerance : uint8_t { all, all_but_their_fields, none };

/// Returns the first conflict between the parts of two types of one kind.
std::string conflict_in(const type_tree& ours, const type_tree& theirs,
                        tolerance extra, const std::string& place) {
  auto common = std::min(ours.parts.size(), theirs.parts.size());
  for (size_t i = 0; i < common; ++i) {
    auto& x = ours.parts[i];
    auto& y = theirs.parts[i];
    auto here = place_of(theirs, i, place);
    // A name may change, but not to that of a neighbour.
    if (x.name != y.name
        && (has_named_part(ours, y.name) || has_named_part(theirs, x.name)))
      return fmt::format("the order differs: this program has `{}` in place "
                         "of {}",
                         x.name.empty() ? x.kind : x.name, here);
    if (x.kind == type_tree::any || y.kind == type_tree::any)
      continue;
    if (x.kind != y.kind)
      return fmt::format("{} is `{}` there, but `{}` in this program", here,
                         y.kind, x.kind);
    if (auto result = conflict_in(x, y, extra, here); !result.empty())
      return result;
  }
  // An unknown command or alternative is noticed when it is read, but an
  // unknown field is skipped.
  auto needs_theirs = extra == tolerance::none
                      || (extra == tolerance::all_but_their_fields
                          && theirs.kind == "struct");
  if (needs_theirs && common < theirs.parts.size())
    return "this program lacks " + place_of(theirs, common, place);
  if (extra == tolerance::none && common < ours.parts.size())
    return "only this program has " + place_of(ours, common, place);
  return {};
}

/// Returns whether two machines share their own name, or that of a request.
bool are_related(const type_tree& ours, const type_tree& theirs) {
  auto common = std::min(ours.parts.size(), theirs.parts.size());
  for (size_t i = 0; i < common; ++i)
    for (auto& x : ours.parts[i].parts)
      // Machines of all kinds have the notices of an outbox.
      if (has_named_part(theirs.parts[i], x.name) && !is_notice(x))
        return true;
  return ours.name == theirs.name;
}

/// Returns the first conflict between two machines.
std::string conflict_of(const type_tree& x, const type_tree& y, types_of source,
                        bool is_same_version, tolerance extra) {
  if (!are_related(x, y))
    return fmt::format("the state machine is `{}` there, but `{}` in this "
                       "program. A machine and all of its requests cannot be "
                       "renamed in one step",
                       y.name, x.name);
  auto advice
    = extra == tolerance::none
        ? ". A version must stay as it is: make the change in a new one"
        : ". Commands, queries, fields and alternatives may be renamed "
          "or added at the end, but keep their places and types";
  for (size_t i = 0; i < std::min(x.parts.size(), y.parts.size()); ++i) {
    auto& section = x.parts[i].kind;
    auto counts = source == types_of::published_group
                    ? section != "state"
                    : section == "commands"
                        || (section == "state" && is_same_version);
    auto found = conflict_in(x.parts[i], y.parts[i], extra, {});
    if (counts && !found.empty())
      return found + advice;
  }
  return {};
}

void add_missing(type_tree& to, const type_tree& earlier) {
  if (to.kind != earlier.kind)
    return;
  for (size_t i = 0; i < earlier.parts.size(); ++i)
    if (i < to.parts.size())
      add_missing(to.parts[i], earlier.parts[i]);
    else
      to.parts.push_back(earlier.parts[i]);
}

} // namespace

std::string to_string(const type_tree& x, size_t depth) {
  auto result = std::string(depth, ' ') + x.kind;
  result += x.name.empty() ? "\n" : " " + x.name + "\n";
  for (auto& part : x.parts)
    result += to_string(part, depth + 1);
  return result;
}

std::map<uint64_t, type_tree> parse_versions(std::string_view text) {
  type_tree above;
  // The type of the previous line, and those that contain it.
  std::vector<type_tree*> open{&above};
  auto take = [&](auto is_wanted) {
    auto size = std::find_if_not(text.begin(), text.end(), is_wanted)
                - text.begin();
    return std::exchange(text, text.substr(size)).substr(0, size);
  };
  auto is_space = [](char x) { return x == ' '; };
  while (!text.empty()) {
    auto depth = take(is_space).size();
    auto kind = take(is_in_word);
    take(is_space);
    auto name = take(is_in_word);
    if (kind.empty() || !text.starts_with('\n') || depth >= open.size()
        || depth > type_tree::max_depth)
      return {};
    text.remove_prefix(1);
    open.resize(depth + 1);
    open.back()->parts.push_back({std::string{kind}, std::string{name}});
    open.push_back(&open.back()->parts.back());
  }
  std::map<uint64_t, type_tree> result;
  uint64_t version = 1;
  for (auto& x : above.parts)
    if (x.kind == "version" && x.parts.empty() && &x != &above.parts.back())
      std::from_chars(x.name.data(), x.name.data() + x.name.size(), version);
    else if (x.kind != "machine" || !result.emplace(version, x).second)
      return {};
  return result;
}

std::string last_name(std::string_view signature) {
  std::string result;
  auto depth = 0;
  auto continues = false;
  for (auto x : signature) {
    depth += (x == '<' ? 1 : 0) - (x == '>' ? 1 : 0);
    auto belongs = depth == 0 && is_in_word(x);
    if (belongs && !continues)
      result.clear();
    if (belongs)
      result += x;
    continues = belongs;
  }
  return result;
}

void name_by_types(std::vector<type_tree>& neighbours) {
  std::map<std::string, size_t> uses;
  for (auto& x : neighbours)
    ++uses[x.name = short_name(x.signature)];
  for (auto& x : neighbours)
    if (!x.name.empty() && uses[x.name] > 1)
      x.name = full_name(x.signature);
}

bool is_notice(const type_tree& command) {
  return command.name.starts_with(notice_prefix);
}

std::string type_conflict(std::string_view ours, std::string_view theirs,
                          types_of source) {
  auto xs = parse_versions(ours);
  auto ys = parse_versions(theirs);
  if (xs.empty() || ys.empty())
    return {};
  auto has_versions = xs.rbegin()->first > 1 || ys.rbegin()->first > 1;
  for (auto& [own, x] : xs)
    for (auto& [other, y] : ys) {
      auto extra = tolerance::all;
      if (own == other && has_versions && source != types_of::published_group)
        extra = tolerance::none;
      else if (own >= other && source == types_of::stored_data)
        extra = tolerance::all_but_their_fields;
      auto found = conflict_of(x, y, source, own == other, extra);
      if (found.empty())
        continue;
      return has_versions ? fmt::format("with version {} in this program and "
                                        "version {} there, {}",
                                        own, other, found)
                          : found;
    }
  return {};
}

std::string merge_types(std::string_view earlier, std::string_view later) {
  auto xs = parse_versions(earlier);
  std::string result;
  for (auto& [version, y] : parse_versions(later)) {
    if (auto x = xs.find(version); x != xs.end())
      add_missing(y, x->second);
    result += version > 1 ? fmt::format("version {}\n", version) : "";
    result += to_string(y);
  }
  return result.empty() ? std::string{later} : result;
}

} // namespace caf::raft::detail
