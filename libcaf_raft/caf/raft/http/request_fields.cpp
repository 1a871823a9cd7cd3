#include "caf/raft/http/request_fields.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include <algorithm>
#include <charconv>
#include <iterator>

namespace caf::raft::admin {

namespace {

failure invalid_field(const char* text) {
  return {errc::invalid_argument, text};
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
      return invalid_field(expected);
    if (auto version = parse_tagged_version(text.substr(1, end - 1)))
      result.versions.push_back(*version);
    text = trimmed(text.substr(end + 1));
    if (!text.empty() && text.front() != ',')
      return invalid_field(expected);
    is_first = false;
  }
}

http_answer read_conditions::applied_to(http_answer found) const {
  auto fits = [&](const entity_tags& xs) {
    return found.version ? xs.fit(*found.version) : xs.any;
  };
  if (only && !fits(*only)) {
    auto result = error_answer(412, "precondition_failed",
                               "the version does not match");
    result.version = found.version;
    return result;
  }
  if (!fits(known))
    return found;
  http_answer result;
  result.status = 304;
  result.version = found.version;
  return result;
}

result_of<read_conditions> parse_read_conditions(const http_request& from) {
  read_conditions result;
  if (from.if_match) {
    auto tags = parse_etags(*from.if_match);
    if (!tags)
      return tags.error();
    result.only = *tags;
  }
  if (from.if_none_match) {
    auto tags = parse_etags(*from.if_none_match);
    if (!tags)
      return tags.error();
    result.known = *tags;
  }
  return result;
}

result_of<uint64_t> parse_number(const query_string& from,
                                 std::string_view name, uint64_t otherwise) {
  auto text = from.find(name);
  if (!text)
    return otherwise;
  auto value = parse_number(*text);
  if (!value)
    return failure{errc::invalid_argument,
                   std::string{name} + ": expected a number"};
  return *value;
}

result_of<bool> parse_flag(const query_string& from, std::string_view name,
                           bool otherwise) {
  auto text = from.find(name);
  if (!text)
    return otherwise;
  auto value = parse_flag(*text);
  if (!value)
    return failure{errc::invalid_argument,
                   std::string{name} + ": expected true or false"};
  return *value;
}

result_of<uint64_t> parse_page_limit(const query_string& from) {
  auto limit = parse_number(from, "limit", 100);
  if (!limit)
    return limit;
  if (*limit == 0)
    return invalid_field("limit: expected at least 1");
  return std::min(*limit, max_page_items);
}

bool prefers_text(std::string_view accept) {
  auto text = weight_of("text/plain", accept);
  return text > 0 && text >= weight_of("application/json", accept);
}

} // namespace caf::raft::admin
