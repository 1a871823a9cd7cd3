#include "caf/raft/admin/member_changes.hpp"

#include "caf/raft/http/guards.hpp"
#include "caf/raft/http/request_fields.hpp"
#include "caf/raft/http/text.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/support/plain_text.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <optional>

namespace caf::raft::admin {

namespace {

constexpr size_t max_body = 64 << 10;

constexpr auto expected_member
  = R"(expected {"id":ID,"address":"HOST:PORT","voter":true})";

failure invalid_change(std::string text) {
  return {errc::invalid_argument, std::move(text)};
}

nlohmann::json parse_body(const http_request& from) {
  if (from.body.size() > max_body)
    return nlohmann::json::value_t::discarded;
  return nlohmann::json::parse(for_json_parser(plain_text(from.body)), nullptr,
                               false);
}

/// @returns The normalized address; `nullopt` if it is not valid.
std::optional<std::string> address_of(std::string_view text) {
  auto result = parse_address(text);
  return result ? std::optional{*result} : std::nullopt;
}

/// Reads a member. Absent fields keep their values in `to`.
bool read_member(const nlohmann::json& from, wanted_member& to) {
  if (!from.is_object())
    return false;
  auto is_promoted = false;
  for (auto& [key, value] : from.items()) {
    if (key == "id" && value.is_number_unsigned() && value != 0) {
      to.id = server_id{value.get<uint64_t>()};
    } else if (key == "address" && value.is_string()) {
      auto address = address_of(value.get<std::string>());
      if (!address)
        return false;
      to.address = *address;
    } else if (key == "voter" && value.is_boolean()) {
      to.voter = value.get<bool>();
    } else if (key == "promote" && value.is_boolean()) {
      is_promoted = value.get<bool>();
    } else if (key == "id" || key == "address" || key == "voter") {
      return false;
    }
  }
  // GET /members shows a learner that will become a voter with `promote`.
  to.voter = to.voter || is_promoted;
  return to.id || !to.address.empty();
}

/// Refuses new addresses to which other members cannot connect.
result_of<ask_change> reachable(ask_change wanted) {
  // A list of all members is checked against the current ones: `change_all`.
  if (wanted.change.kind == change_kind::set)
    return wanted;
  if (auto ok = check_addresses(wanted.change, {}); !ok)
    return ok.error();
  return wanted;
}

/// Adds the conditions and options that all changes have.
result_of<ask_change> with_conditions(ask_change asked,
                                      const http_request& from,
                                      const query_string& query) {
  auto checked = reachable(std::move(asked));
  if (!checked)
    return checked;
  auto& wanted = *checked;
  auto dry_run = parse_flag(query, "dry_run");
  if (!dry_run)
    return dry_run.error();
  wanted.change.dry_run = *dry_run;
  if (!wanted.change.dry_run && asks_for_dry_run(query))
    return invalid_change("the parameter for a dry run is dry_run");
  if (auto wait = query.find("wait")) {
    if (*wait != "voter")
      return invalid_change("wait: expected voter");
    wanted.wait_for_voters = true;
  }
  if (from.if_none_match)
    return invalid_change("If-None-Match is not supported for members");
  if (!from.if_match)
    return wanted;
  auto tags = parse_etags(*from.if_match);
  if (!tags)
    return tags.error();
  if (tags->any)
    return wanted;
  // Configurations have increasing indexes, so only the newest of these can
  // still be the current one.
  auto& all = tags->versions;
  auto newest = std::max_element(all.begin(), all.end());
  wanted.change.only_at = index_t{newest == all.end() ? ~uint64_t{0} : *newest};
  return wanted;
}

ask_change one(change_kind kind, wanted_member member) {
  ask_change result;
  result.change.kind = kind;
  result.change.members.push_back(std::move(member));
  return result;
}

} // namespace

bool has_port_0(std::string_view address) {
  return address.ends_with('0')
         && address.find_last_not_of('0') == address.rfind(':');
}

result_of<done> check_addresses(const raft::change& change,
                                const std::vector<raft::member>& members) {
  if (change.kind == change_kind::remove)
    return done{};
  for (auto& x : change.members) {
    auto is_same = [&](const raft::member& known) {
      return known.address == x.address && (!x.id || x.id == known.id);
    };
    if ((is_wildcard(x.address) || has_port_0(x.address))
        && std::none_of(members.begin(), members.end(), is_same))
      return invalid_change(
        "other members cannot connect to " + x.address
        + ". Expected the address of the member's machine, and the "
          "port at which it accepts peers");
  }
  return done{};
}

result_of<ask_change> parse_new_member(const http_request& from,
                                       const query_string& query) {
  wanted_member member;
  if (!read_member(parse_body(from), member) || member.address.empty())
    return invalid_change(expected_member);
  return with_conditions(one(change_kind::add, std::move(member)), from, query);
}

result_of<ask_change> parse_all_members(const http_request& from,
                                        const query_string& query) {
  auto whole = parse_body(from);
  // A copy would recurse as deep as the body is nested.
  auto& body = whole.contains("members") ? whole["members"] : whole;
  if (!body.is_array() || body.empty())
    return invalid_change(
      "expected a list of members, as GET /members shows them");
  ask_change result;
  result.change.kind = change_kind::set;
  for (auto& x : body) {
    wanted_member member;
    if (!read_member(x, member))
      return invalid_change(expected_member);
    result.change.members.push_back(std::move(member));
  }
  return with_conditions(std::move(result), from, query);
}

result_of<ask_change> parse_member_change(const http_request& from,
                                          std::string_view id,
                                          const query_string& query) {
  auto body = parse_body(from);
  wanted_member member;
  auto number = parse_member_id(id);
  if (!number)
    return invalid_change(
      "'" + std::string{id}
      + "' is not a valid member id. Expected a positive number");
  member.id = *number;
  if (!read_member(body, member) || member.id != *number
      || body.contains("voter") == body.contains("address"))
    return invalid_change(
      R"(expected {"voter":true}, {"voter":false} or {"address":"HOST:PORT"})");
  auto kind = body.contains("address") ? change_kind::address
              : member.voter           ? change_kind::promote
                                       : change_kind::demote;
  return with_conditions(one(kind, std::move(member)), from, query);
}

result_of<ask_change> parse_removal(const http_request& from,
                                    std::string_view member,
                                    const query_string& query) {
  wanted_member result;
  if (auto id = parse_member_id(member)) {
    result.id = *id;
  } else if (auto address = address_of(member)) {
    result.address = *address;
  } else {
    return invalid_change("expected the id or the address of a member");
  }
  return with_conditions(one(change_kind::remove, std::move(result)), from,
                         query);
}

result_of<ask_change> parse_new_address(const http_request& from,
                                        std::string_view address,
                                        const query_string& query) {
  auto found = address_of(address);
  if (!found)
    return invalid_change("expected the address of a member, HOST:PORT");
  wanted_member member{.id = {}, .address = *found};
  // CKite sends no body. If there is one, it is that of POST /members.
  if (!from.body.empty()
      && (!read_member(parse_body(from), member) || member.address != *found))
    return invalid_change(expected_member);
  return with_conditions(one(change_kind::add, std::move(member)), from, query);
}

bool is_member_id(std::string_view xs) {
  if (!xs.starts_with("0x") && !xs.starts_with("0X"))
    return parse_number(xs).has_value();
  xs.remove_prefix(2);
  return !xs.empty() && xs.size() <= 16
         && xs.find_first_not_of("0123456789abcdefABCDEF") == xs.npos;
}

std::optional<server_id> parse_member_id(std::string_view xs) {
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
  return server_id{value};
}

} // namespace caf::raft::admin
