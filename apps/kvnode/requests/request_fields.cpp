#include "kvnode/requests/request_fields.hpp"

#include "kvnode/units.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include <algorithm>
#include <charconv>
#include <iterator>

namespace kvnode {

namespace {

using raft::failure;
using raft::result_of;

failure invalid(const char* text) {
  return {raft::errc::invalid_argument, text};
}

/// Parses the text between the quotes of an entity tag. Web servers that
/// compress an answer append the coding: Apache turns `7` into `7-gzip`.
std::optional<uint64_t> parse_tagged_version(std::string_view tag) {
  auto end = std::min(tag.find_first_not_of("0123456789"), tag.size());
  auto suffix = tag.substr(end);
  auto coding
    = suffix.substr(std::min(suffix.find_first_not_of("-;"), suffix.size()));
  static constexpr std::string_view codings[] = {"gzip", "br", "deflate",
                                                 "zstd"};
  auto is_known = std::find(std::begin(codings), std::end(codings), coding)
                  != std::end(codings);
  if (!suffix.empty() && (coding.size() == suffix.size() || !is_known))
    return std::nullopt;
  return parse_number(tag.substr(0, end));
}

/// Returns the weight that a client gives to a media type: 0 to 1, and 0 if it
/// does not name the type.
double weight_of(std::string_view type, std::string_view accept) {
  while (!accept.empty()) {
    auto end = std::min(accept.find(','), accept.size());
    auto item = accept.substr(0, end);
    accept.remove_prefix(std::min(end + 1, accept.size()));
    if (!boost::iequals(trimmed(item.substr(0, item.find(';'))), type))
      continue;
    double result = 1;
    if (auto q = item.find("q="); q != item.npos)
      std::from_chars(item.data() + q + 2, item.data() + item.size(), result);
    return result;
  }
  return 0;
}

} // namespace

result_of<std::string> decode_key(std::string_view encoded) {
  auto key = percent_decoded(encoded);
  if (!key)
    return invalid("a % in the key is not followed by two hexadecimal digits");
  if (key->empty())
    return invalid("the key is empty");
  if (key->size() > max_key_size)
    return invalid("the key is longer than 4096 bytes");
  return std::move(*key);
}

result_of<entity_tags> parse_etags(std::string_view text) {
  static constexpr auto expected
    = "expected * or entity tags in double quotes, separated by commas";
  entity_tags result;
  if (text == "*") {
    result.any = true;
    return result;
  }
  auto is_first = true;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t,"), text.size()));
    if (text.empty() && !is_first)
      return result;
    text.remove_prefix(text.starts_with("W/") ? 2 : 0);
    auto end = text.find('"', 1);
    if (!text.starts_with('"') || end == text.npos)
      return invalid(expected);
    if (auto version = parse_tagged_version(text.substr(1, end - 1)))
      result.versions.push_back(*version);
    text = trimmed(text.substr(end + 1));
    if (!text.empty() && text.front() != ',')
      return invalid(expected);
    is_first = false;
  }
}

result_of<std::vector<condition>>
parse_conditions(const http_request& request) {
  using kind = condition::kind_t;
  using conditions = std::vector<condition>;
  if (request.if_match && request.if_none_match)
    return invalid("If-Match and If-None-Match cannot be combined");
  if (request.if_none_match) {
    if (request.method == http_method::del)
      return invalid("If-None-Match is not supported for DELETE");
    if (*request.if_none_match != "*")
      return invalid("If-None-Match: expected * for a write");
    return conditions{{kind::absent, {}}};
  }
  if (!request.if_match)
    return conditions{condition{}};
  auto tags = parse_etags(*request.if_match);
  if (!tags)
    return tags.error();
  if (tags->any)
    return conditions{{kind::present, {}}};
  conditions result;
  for (auto version : tags->versions)
    if (version != 0)
      result.push_back({kind::version, version_t{version}});
  // None of the tags is ours, so no version matches.
  if (result.empty())
    result.push_back({kind::version, version_t{~uint64_t{0}}});
  return result;
}

result_of<raft::read_as::mode> parse_consistency(const query_string& from) {
  if (auto local = from.find("local")) {
    if (*local == "true" || local->empty())
      return raft::read_as::mode{.kind = raft::read_as::kind::local};
    if (*local != "false")
      return invalid("local: expected true or false");
  }
  auto asked = from.find("consistency");
  if (auto mode = asked ? parse_read_mode(*asked) : raft::read_as::mode{})
    return *mode;
  return invalid("consistency: expected linearizable, lease, at-least:INDEX, "
                 "at-most:MS or local");
}

raft::request_kind request_kind_for(const raft::read_as::mode& mode) {
  return mode.kind == raft::read_as::kind::local
           ? raft::request_kind::local_query
           : raft::request_kind::query;
}

result_of<lease_id> parse_lease_id(std::string_view text) {
  lease_id result = 0;
  auto end = text.data() + text.size();
  if (std::from_chars(text.data(), end, result).ptr != end || result == 0)
    return invalid("expected the id of a lease: a decimal number other than 0");
  return result;
}

result_of<int64_t> parse_ttl(std::string_view text) {
  constexpr std::chrono::seconds second{1};
  auto time = parse_time(text, second);
  if (!time || *time < second || (*time % second).count() != 0
      || *time / second > max_lease_seconds)
    return invalid("ttl: expected whole seconds, from 1 to 9000000000");
  return *time / second;
}

std::string_view first_of_prefix(std::string_view prefix) {
  return prefix.empty() ? std::string_view{"\0", 1} : prefix;
}

result_of<uint64_t> parse_number(const query_string& from,
                                 std::string_view name, uint64_t otherwise) {
  auto text = from.find(name);
  if (!text)
    return otherwise;
  auto value = parse_number(*text);
  if (!value)
    return failure{raft::errc::invalid_argument,
                   std::string{name} + ": expected a number"};
  return *value;
}

result_of<uint64_t> parse_page_limit(const query_string& from) {
  auto limit = parse_number(from, "limit", 100);
  if (!limit)
    return limit;
  if (*limit == 0)
    return invalid("limit: expected at least 1");
  return std::min(*limit, max_page_items);
}

bool prefers_text(std::string_view accept) {
  auto text = weight_of("text/plain", accept);
  return text > 0 && text >= weight_of("application/json", accept);
}

bool is_member_id(std::string_view xs) {
  if (!xs.starts_with("0x") && !xs.starts_with("0X"))
    return parse_number(xs).has_value();
  xs.remove_prefix(2);
  return !xs.empty() && xs.size() <= 16
         && xs.find_first_not_of("0123456789abcdefABCDEF") == xs.npos;
}

std::optional<raft::server_id> parse_member_id(std::string_view xs) {
  if (!is_member_id(xs))
    return std::nullopt;
  auto is_hex = xs.starts_with("0x") || xs.starts_with("0X");
  if (is_hex)
    xs.remove_prefix(2);
  uint64_t value = 0;
  auto end = xs.data() + xs.size();
  auto found = std::from_chars(xs.data(), end, value, is_hex ? 16 : 10);
  if (found.ec != std::errc{} || found.ptr != end || value == 0)
    return std::nullopt;
  return raft::server_id{value};
}

} // namespace kvnode
