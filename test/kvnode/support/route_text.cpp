#include "kvnode/support/route_text.hpp"

#include "kvnode/api/http/key_fields.hpp"
#include "kvnode/api/http/reporters.hpp"
#include "kvnode/store/kv_codec.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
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

std::string copy_of(const ask_machine& x) {
  namespace read_as = caf::raft::read_as;
  if (x.kind == caf::raft::request_kind::local_query)
    return "local ";
  if (x.mode.kind == read_as::kind::at_least)
    return fmt::format("from entry {} ", x.mode.index.value);
  if (x.mode.kind == read_as::kind::at_most)
    return fmt::format("within {} ms ", x.mode.age.count() / 1'000'000);
  return x.mode.kind == read_as::kind::lease ? "lease " : "";
}

std::string describe(const ask_machine& x) {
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
  if (asked->op == query::op_t::get)
    return fmt::format("{}get {}", copy_of(x), asked->key);
  // No key is before the first one with the prefix.
  auto is_first = asked->start == first_of_prefix(asked->prefix);
  return fmt::format("{}list {}* from {} limit {}", copy_of(x), asked->prefix,
                     is_first ? "" : asked->start, asked->limit);
}

std::string describe(const ask_work&) {
  return "work";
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

/// A member that leads, with a committed configuration at this index.
raft::status status_with(uint64_t index,
                         std::vector<raft::member> members = {}) {
  raft::status result;
  result.leader = raft::server_id{1};
  result.commit_index = raft::index_t{index};
  raft::configuration all;
  all.members = std::move(members);
  result.members = {result.commit_index,
                    std::make_shared<raft::configuration>(std::move(all))};
  return result;
}

/// Tries some versions: " if 1 or 2", " unless any".
template <class ReplyAt>
std::string conditions_of(const plan& x, const std::vector<uint64_t>& versions,
                          ReplyAt reply_at) {
  std::vector<uint64_t> accepted;
  std::vector<uint64_t> known;
  for (auto version : versions) {
    auto status = played_call{x}.reply(reply_at(version)).result().status;
    if (status != 412)
      accepted.push_back(version);
    if (status == 304)
      known.push_back(version);
  }
  auto list = [&](const std::vector<uint64_t>& xs) {
    return xs == versions ? "any"
           : xs.empty()   ? "never"
                          : fmt::format("{}", fmt::join(xs, " or "));
  };
  return (accepted == versions ? "" : " if " + list(accepted))
         + (known.empty() ? "" : " unless " + list(known));
}

/// Tells the routes that read the status apart by their answers.
std::string describe_status(const plan& x) {
  auto answer = played_call{x}.reply(status_with(99)).result();
  if (answer.content == http_answer::content_t::metrics)
    return "metrics";
  for (auto [field, name] : {std::pair{R"("health")", "health"},
                             {R"("live")", "live"},
                             {R"("findings")", "explanation"},
                             {R"("role")", "status"}})
    if (answer.text.find(field) != answer.text.npos)
      return name;
  return "members" + conditions_of(x, {0, 1, 99}, [](uint64_t i) {
           return status_with(i);
         });
}

/// Returns what the call does next. Makes a change of the members, to see its answer.
std::string describe(played_call& x) {
  if (x.given)
    return describe(*x.given);
  auto result = std::visit([](auto& y) { return describe(y); },
                           x.asked.front().what);
  if (std::holds_alternative<ask_change>(x.asked.front().what)
      && x.reply(raft::members_changed{}).result().status == 204)
    result += " plain";
  return result;
}

template <class Reply>
std::string second_steps(const plan& x, const Reply& one, const Reply& other) {
  return fmt::format(": {}; {}", describe(played_call{x}.reply(one)),
                     describe(played_call{x}.reply(other)));
}

} // namespace

std::shared_ptr<server_facts> usual_facts() {
  auto result = std::make_shared<server_facts>();
  result->has_caught_up = true;
  result->max_value = SIZE_MAX;
  return result;
}

route_options routes_for(const std::shared_ptr<server_facts>& facts,
                         bool ckite) {
  operations reports{.reporters = {store_reporter(facts)}};
  if (facts->comparisons)
    reports.reporters.push_back(
      comparison_reporter([x = facts->comparisons] { return x->news(); }));
  route_options result;
  add_routes(result, facts, std::move(reports), ckite);
  return result;
}

const route_options& usual_routes(bool ckite) {
  static const route_options both[] = {routes_for(),
                                       routes_for(usual_facts(), true)};
  return both[ckite ? 1 : 0];
}

raft::outcome key_found(uint64_t version) {
  auto kind = version == 0 ? answer::kind_t::not_found : answer::kind_t::found;
  return {.id = {}, .answer = encode(answer{kind, version_t{version}})};
}

std::string describe(const plan& x) {
  played_call first{x};
  auto result = describe(first);
  // The second step without members, and with member 1 at 0.0.0.0:1.
  if (result == "status" && x.may_write)
    return result
           + second_steps(x, raft::status{},
                          status_with(1,
                                      {{raft::server_id{1}, "0.0.0.0:1", {}}}));
  if (result == "status")
    return describe_status(x);
  if (result.find("get ") == result.npos)
    return result;
  // The second step if the key does not exist, and if it has version 2.
  return result
         + (x.may_write ? second_steps(x, key_found(0), key_found(2))
                        : conditions_of(x, {1, 2, 12, 99}, key_found));
}

plan routed(std::string_view text, std::string_view body, bool ckite) {
  return route(request_from(text, body), usual_routes(ckite));
}

void check(const std::vector<row>& rows, std::string_view body, bool ckite) {
  for (auto& x : rows) {
    CAPTURE(x.request);
    CHECK(describe(routed(x.request, body, ckite)) == x.expected);
  }
}

} // namespace kvnode::testing
