#include "kvnode/api/http/key_fields.hpp"

#include "kvnode/units.hpp"

#include <charconv>

namespace kvnode {

namespace {

using raft::result_of;

raft::failure invalid(const char* text) {
  return {raft::errc::invalid_argument, text};
}

/// A missing key has 0 in all numbers, and none has a negative one.
key_comparison version_is(key_comparison::relation_t relation, int64_t number) {
  return {.field = key_field::modified, .relation = relation, .number = number};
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

result_of<std::vector<key_comparison>>
parse_conditions(const http_request& request) {
  using enum key_comparison::relation_t;
  using conditions = std::vector<key_comparison>;
  if (request.if_match && request.if_none_match)
    return invalid("If-Match and If-None-Match cannot be combined");
  if (request.if_none_match) {
    if (request.method == http_method::del)
      return invalid("If-None-Match is not supported for DELETE");
    if (*request.if_none_match != "*")
      return invalid("If-None-Match: expected * for a write");
    return conditions{version_is(equal, 0)};
  }
  if (!request.if_match)
    return conditions{};
  auto tags = parse_etags(*request.if_match);
  if (!tags)
    return tags.error();
  if (tags->any)
    return conditions{version_is(greater, 0)};
  conditions result;
  for (auto version : tags->versions)
    if (version != 0)
      result.push_back(version_is(equal, static_cast<int64_t>(version)));
  // None of the tags is ours, so no version matches.
  if (result.empty())
    result.push_back(version_is(equal, -1));
  return result;
}

result_of<raft::read_as::mode> parse_consistency(const query_string& from) {
  auto is_local = parse_flag(from, "local");
  if (!is_local)
    return is_local.error();
  if (*is_local)
    return raft::read_as::mode{.kind = raft::read_as::kind::local};
  auto asked = from.find("consistency");
  if (auto mode = asked ? parse_read_mode(*asked) : raft::read_as::mode{})
    return *mode;
  return invalid("consistency: expected linearizable, lease, at-least:INDEX, "
                 "at-most:MS or local");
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

} // namespace kvnode
