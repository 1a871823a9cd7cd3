#include "kvnode/support/route_text.hpp"

#include "kvnode/store/kv_codec.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <array>
#include <map>
#include <memory>

namespace kvnode::testing {

using caf::raft::as_text;

namespace {

std::string describe(const condition& x) {
  switch (x.kind) {
    case condition::kind_t::always:
      return "";
    case condition::kind_t::absent:
      return " if absent";
    case condition::kind_t::present:
      return " if present";
    case condition::kind_t::version:
      return x.version.value == ~uint64_t{0}
               ? " if never"
               : fmt::format(" if {}", x.version.value);
  }
  return "?";
}

template <class Read>
std::string copy_of(const Read& x) {
  namespace read_as = caf::raft::read_as;
  if (x.kind == caf::raft::request_kind::local_query)
    return "local ";
  if (x.mode.kind == read_as::kind::at_least)
    return fmt::format("from entry {} ", x.mode.index.value);
  if (x.mode.kind == read_as::kind::at_most)
    return fmt::format("within {} ms ", x.mode.age.count() / 1'000'000);
  return x.mode.kind == read_as::kind::lease ? "lease " : "";
}

std::string describe(const ask_store& x) {
  if (x.kind == caf::raft::request_kind::command) {
    auto cmd = decode_command(x.payload);
    REQUIRE(cmd);
    auto op = cmd->op == command::op_t::put
                ? fmt::format("put {}={}", cmd->key, as_text(cmd->value))
                : fmt::format("delete {}", cmd->key);
    return op + describe(cmd->only);
  }
  auto asked = decode_query(x.payload);
  REQUIRE(asked);
  return fmt::format("{}list {}* from {} limit {}", copy_of(x), asked->prefix,
                     asked->start, asked->limit);
}

std::string describe(const ask_key& x) {
  return fmt::format("{}get {}", copy_of(x), x.key);
}

std::string describe(const http_answer& x) {
  return x.allow ? fmt::format("{} allow {}", x.status, *x.allow)
                 : std::to_string(x.status);
}

std::string describe(const ask_status&) {
  return "status";
}

std::string describe(const ask_log& x) {
  return fmt::format("log from {} limit {}", x.from.value, x.limit);
}

std::string describe(const ask_leadership& x) {
  return fmt::format("leadership to {}", x.to.value);
}

std::string describe(const ask_snapshot&) {
  return "snapshot";
}

std::string describe(const ask_change& x) {
  static constexpr std::array names{"add",     "remove", "set",
                                    "promote", "demote", "address"};
  std::string result = names.at(static_cast<size_t>(x.change.kind));
  for (auto& member : x.change.members)
    result += fmt::format(" {}{}{}{}", member.id.value,
                          member.address.empty() ? "" : "@", member.address,
                          member.voter ? "" : "~");
  if (x.change.only_at)
    result += fmt::format(" if {}", x.change.only_at->value);
  if (x.change.dry_run)
    result += " dry";
  if (x.wait_for_voters)
    result += " waits";
  return result;
}

/// "1 or 2 or any"
std::string describe(const entity_tags& x) {
  std::string result = x.any ? "any" : "";
  for (auto version : x.versions)
    result += (result.empty() ? "" : " or ") + std::to_string(version);
  return result.empty() ? "never" : result;
}

http_method method(std::string_view x) {
  static const std::map<std::string_view, http_method> all{
    {"GET", http_method::get},    {"HEAD", http_method::head},
    {"PUT", http_method::put},    {"POST", http_method::post},
    {"DELETE", http_method::del}, {"OPTIONS", http_method::options},
  };
  auto i = all.find(x);
  return i == all.end() ? http_method::other : i->second;
}

} // namespace

std::string describe(const plan& x) {
  auto result = std::visit([](auto& y) { return describe(y); }, x.first);
  if (std::holds_alternative<ask_status>(x.first)) {
    if (x.then.kind == answer_kind::members)
      result = "members";
    if (x.then.kind == answer_kind::health)
      result = "health";
    if (x.then.kind == answer_kind::live)
      result = "live";
    if (x.then.kind == answer_kind::explanation)
      result = "explanation";
  }
  if (x.then.kind == answer_kind::plain_change)
    result += " plain";
  if (x.then.only)
    result += " if " + describe(*x.then.only);
  if (x.then.known.any || !x.then.known.versions.empty())
    result += " unless " + describe(x.then.known);
  // The second step if the key does not exist, and if it has version 2.
  if (x.then.next)
    result += fmt::format(": {}; {}", describe(x.then.next({})),
                          describe(x.then.next(version_t{2})));
  // The second step without members, and with member 1 at 0.0.0.0:1.
  if (x.then.next_by_status) {
    caf::raft::status current;
    auto without_members = describe(x.then.next_by_status(current));
    caf::raft::configuration members;
    members.members.push_back({caf::raft::server_id{1}, "0.0.0.0:1", {}});
    current.members.value
      = std::make_shared<caf::raft::configuration>(std::move(members));
    result += fmt::format(": {}; {}", without_members,
                          describe(x.then.next_by_status(current)));
  }
  return result;
}

http_request request_from(std::string_view text, std::string_view body) {
  http_request request;
  for (std::string_view name : {" If-None-Match: ", " If-Match: "}) {
    if (auto at = text.find(name); at != text.npos) {
      auto value = text.substr(at + name.size());
      (name == " If-Match: " ? request.if_match : request.if_none_match)
        = value;
      text = text.substr(0, at);
    }
  }
  auto space = text.find(' ');
  request.method = method(text.substr(0, space));
  request.target = text.substr(space + 1);
  request.body = body;
  return request;
}

plan routed(std::string_view text, std::string_view body, bool ckite) {
  return route(request_from(text, body), {ckite});
}

void check(const std::vector<row>& rows, std::string_view body, bool ckite) {
  for (auto& x : rows) {
    CAPTURE(x.request);
    CHECK(describe(routed(x.request, body, ckite)) == x.expected);
  }
}

} // namespace kvnode::testing
