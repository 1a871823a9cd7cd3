#include "kvctl/commands/watch.hpp"

#include "kvctl/store_views.hpp"
#include "kvctl/support/played_store.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <string>
#include <vector>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;

namespace {

/// A store at revision 4. Each watch gets the next stream, a byte at a time; after
/// the last one, members are down.
struct streaming_store : played_store {
  explicit streaming_store(std::deque<std::string> streams) {
    serve = [streams](const request& x) mutable {
      if (!x.listen)
        return success(R"({"revision":4})");
      if (streams.empty())
        return not_sent();
      for (auto& byte : streams.front())
        if (!x.listen({&byte, 1}))
          break;
      streams.pop_front();
      return success();
    };
  }
};

} // namespace

TEST_CASE("a watch goes on at the next member, without gap or repetition") {
  streaming_store x{{change_event(5) + change_event(7).substr(0, 60),
                     ": comment\n\n" + change_event(5) + change_event(7)
                       + "id: 20\nevent: progress\ndata: {}\n\n",
                     "id: 9\nevent: progress\n\n",
                     change_event(21) + change_event(22)}};
  CHECK(x.run({"watch", "a", "--limit", "3"})
        == "done|5\tput\ta\tv\n7\tput\ta\tv\n21\tput\ta\tv\n|");
  CHECK(x.asked
        == std::vector<std::string>{
          "1 POST /txn", "1 GET /kv?watch&key=a&from=5",
          "2 GET /kv?watch&key=a&from=6", "1 GET /kv?watch&key=a&from=21",
          "2 GET /kv?watch&key=a&from=21"});
}

TEST_CASE("a watch without members fails after the timeout") {
  streaming_store x{{change_event(2)}};
  auto end = x.run({"watch", "--prefix", "--from", "2", "--previous",
                    "--keys-only", "--json", "--timeout", "3s"});
  CHECK(x.asked.at(1)
        == "1 GET /kv?watch&prefix=&from=2&previous&values=false");
  CHECK(end.starts_with(
    R"(not done|{"revision":2,"type":"put","key":"a","value":"dg=="})"));
  CHECK(end.ends_with("--from 3 goes on from here"));
  CHECK(x.now == 3s);
}

TEST_CASE("a watch that has fallen behind the history ends for good") {
  streaming_store x{{"event: compacted\ndata: {}\n\n", change_event(9)}};
  CHECK(x.run({"watch", "a"})
          .starts_with("invalid||the changes from revision 5 on are not kept"));
}

TEST_CASE("an older member gets no parameter that it would ignore") {
  for (auto& args :
       std::vector<std::vector<std::string>>{{"put", "a", "v", "--ttl", "5"},
                                             {"put", "a", "v", "--lease", "5"},
                                             {"watch", "a"},
                                             {"lease", "list"},
                                             {"lease", "show", "5"}}) {
    played_store x;
    x.serve = [](const request&) {
      auto result = refusal(400);
      result.body = R"({"error":"bad_request","message":"POST and DELETE on a )"
                    R"(bare path expect the id of a member"})";
      return result;
    };
    CHECK(x.run(args).ends_with("Update all members"));
    CHECK(x.asked == std::vector<std::string>{"1 POST /txn"});
  }
}

TEST_CASE("each change is one line, whatever its key and values are") {
  CHECK(change_rows(json::parse(R"({"revision":3,"changes":[
    {"type":"put","key":"a\tb","value":"Cg==","previous":{"value":"/w=="}},
    {"type":"delete","key_base64":"Gw=="}]})"))
        == "3\tput\ta\\tb\t\\n\t\\xff\n3\tdelete\t\\x1b\n");
}

TEST_CASE("a transaction tells its branch, and is not repeated") {
  played_store x;
  x.serve = [](const request&) {
    return success(R"({"succeeded":false,"revision":9,"results":[
      {"put":{"version":9}},{"txn":{"succeeded":true,"results":[
        {"get":{"count":2,"items":[{"key":"a","value":"1\n"},
                                   {"key":"b","value_base64":"/w=="}]}}]}},
      {"delete":{"count":1}}]})");
  };
  CHECK(x.run({"txn"}, "{}")
          .starts_with("refused|revision 9: else\n  put: version 9\n"
                       "  txn: then\n    get: 2 keys\n      a\t1\\n\n"
                       "      b\t\\xff\n  delete: 1 key\n|"));
  x.asked.clear();
  x.serve = [](const request&) { return lost(); };
  CHECK(x.run({"txn"}, "{}").starts_with("unknown|"));
  CHECK(x.asked.size() == 1);
}
