// The same random requests go to etcd and to kvnode, and must get the same answers.

#include "kvnode/text.hpp"
#include "process/support/testing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

using namespace harness;

namespace {

/// Draws requests for the JSON gateway. A revision in them is `@N`: the Nth change.
class request_source {
public:
  explicit request_source(uint64_t seed) : rng_(seed) {
    // nop
  }

  /// @param changes How many revisions there are.
  std::pair<std::string, json> next(size_t changes) {
    changes_ = changes;
    auto choice = draw(100);
    if (choice < 25)
      return {"kv/put", put()};
    if (choice < 55)
      return {"kv/range", range(true)};
    if (choice < 63)
      return {"kv/deleterange", erase(false)};
    if (choice < 88)
      return {"kv/txn", transaction(true)};
    if (choice < 90)
      return {"kv/compaction", {{"revision", revision()}}};
    if (choice < 97)
      return {"lease/grant", {{"ID", lease()}, {"TTL", 3600}}};
    return {"lease/revoke", {{"ID", lease()}}};
  }

private:
  size_t draw(size_t bound) {
    return rng_() % bound;
  }

  std::string key() {
    constexpr std::string_view all[] = {"a", "a/1", "a/2", "b", "c", "\xff"};
    return kvnode::base64(all[draw(std::size(all))]);
  }

  std::string value() {
    return kvnode::base64(std::string(draw(3), 'v'));
  }

  size_t lease() {
    return 1 + draw(3);
  }

  std::string revision() {
    return fmt::format("@{}",
                       changes_ - 1 - draw(std::min<size_t>(changes_, 12)));
  }

  json keys() {
    json result{{"key", key()}};
    if (auto choice = draw(4); choice < 2)
      result["range_end"] = choice == 0 ? key() : "AA==";
    return result;
  }

  json put() {
    json result{{"key", key()}, {"value", value()}, {"prev_kv", draw(2) == 0}};
    if (draw(4) == 0)
      result["lease"] = lease();
    result["ignore_value"] = draw(10) == 0;
    result["ignore_lease"] = draw(10) == 0;
    return result;
  }

  /// @param is_part etcd overlooks that a part puts a key which another one deletes, if
  ///                the range has no end.
  json erase(bool is_part) {
    auto result = keys();
    if (is_part && result.value("range_end", "") == "AA==")
      result.erase("range_end");
    result["prev_kv"] = draw(2) == 0;
    return result;
  }

  json range(bool may_be_past) {
    constexpr const char* targets[] = {"KEY", "VERSION", "CREATE", "MOD",
                                       "VALUE"};
    auto result = keys();
    result["limit"] = draw(4);
    result["keys_only"] = draw(5) == 0;
    result["count_only"] = draw(8) == 0;
    if (draw(2) == 0) {
      result["sort_order"] = draw(2) == 0 ? "ASCEND" : "DESCEND";
      result["sort_target"] = targets[draw(std::size(targets))];
    }
    if (may_be_past && draw(3) == 0)
      result["revision"] = revision();
    for (auto* name : {"min_mod_revision", "max_mod_revision",
                       "min_create_revision", "max_create_revision"})
      if (draw(10) == 0)
        result[name] = revision();
    return result;
  }

  json comparison() {
    constexpr const char* relations[] = {"EQUAL", "GREATER", "LESS",
                                         "NOT_EQUAL"};
    const std::tuple<const char*, const char*, json> fields[]
      = {{"VERSION", "version", draw(3)},
         {"CREATE", "create_revision", revision()},
         {"MOD", "mod_revision", revision()},
         {"VALUE", "value", value()},
         {"LEASE", "lease", draw(3)}};
    auto& [target, name, wanted] = fields[draw(std::size(fields))];
    auto result = keys();
    result.update(
      {{"result", relations[draw(4)]}, {"target", target}, {name, wanted}});
    return result;
  }

  json transaction(bool may_nest) {
    auto result = json::object();
    for (auto n = draw(3); n > 0; --n)
      result["compare"].push_back(comparison());
    for (auto* branch : {"success", "failure"})
      for (auto n = draw(3); n > 0; --n) {
        auto choice = draw(may_nest ? 6 : 5);
        result[branch].push_back(
          choice < 2    ? json{{"request_put", put()}}
          : choice < 4  ? json{{"request_range", range(false)}}
          : choice == 4 ? json{{"request_delete_range", erase(true)}}
                        : json{{"request_txn", transaction(false)}});
      }
    return result;
  }

  std::mt19937_64 rng_;
  size_t changes_ = 0;
};

/// Translates between the revisions of one store, which may have gaps, and `@N`.
class numbered_store {
public:
  explicit numbered_store(uint16_t port) : client_(port) {
    await("the store to serve", [&] {
      return client_.post("/v3/kv/put", R"({"key":"YQ=="})").status == 200;
    });
    ask("kv/range", {{"key", "YQ=="}});
  }

  size_t changes() const {
    return revisions_.size();
  }

  /// Returns the answer without what belongs to one cluster; of an error, its text.
  json ask(const std::string& method, json request) {
    to_revisions(request);
    auto answer = client_.post("/v3/" + method, request.dump());
    REQUIRE(answer.end == outcome::answered);
    auto result = json::parse(answer.body);
    if (answer.status != 200)
      return {answer.status, result.at("code"), result.at("message")};
    auto newest = result.at("header").at("revision").get<std::string>();
    if (revisions_.empty() || revisions_.back() != newest)
      revisions_.push_back(newest);
    to_numbers(result);
    return result;
  }

private:
  void to_revisions(json& x) const {
    if (x.is_structured())
      for (auto& part : x)
        to_revisions(part);
    else if (x.is_string() && x.get<std::string>().starts_with('@'))
      x = revisions_.at(std::stoul(x.get<std::string>().substr(1)));
  }

  void to_numbers(json& x) const {
    for (auto* name : {"cluster_id", "member_id", "raft_term"})
      if (x.is_object())
        x.erase(name);
    for (auto& [name, part] : x.items())
      if (part.is_structured())
        to_numbers(part);
      else if (name.ends_with("revision"))
        part = fmt::format("@{}", std::ranges::find(revisions_,
                                                    part.get<std::string>())
                                    - revisions_.begin());
  }

  http_client client_;
  std::vector<std::string> revisions_;
};

} // namespace

TEST_CASE("random requests get the same answers as from etcd") {
  const std::string path = "/usr/bin/etcd";
  if (!installed(path))
    return;
  temporary_directory home;
  auto port = free_port();
  auto clients = fmt::format("http://127.0.0.1:{}", port);
  auto peers = fmt::format("http://127.0.0.1:{}", free_port());
  process etcd{
    {.args = {path, "--listen-client-urls", clients, "--advertise-client-urls",
              clients, "--listen-peer-urls", peers,
              "--initial-advertise-peer-urls", peers, "--initial-cluster",
              "default=" + peers},
     .environment = {"no_proxy=127.0.0.1"},
     .directory = home.path(),
     .log = home.path() + "/log"}};
  cluster servers{{.members = 1}};
  servers.start_all();
  numbered_store theirs{port};
  numbered_store ours{servers.http_port(1)};
  auto seed = number_from("CAF_RAFT_SEED", 1);
  request_source source{seed};
  for (auto i = 0; i < 2000; ++i) {
    auto next = source.next(ours.changes());
    INFO("seed ", seed, ", request ", i, ": ", next.first, " ",
         next.second.dump());
    REQUIRE(ours.ask(next.first, next.second).dump()
            == theirs.ask(next.first, next.second).dump());
  }
  CHECK(ours.changes() > 300);
}
