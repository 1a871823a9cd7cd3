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

TEST_CASE("a quiet watch that fails names the revision that it had reached") {
  streaming_store x{{"id: 20\nevent: progress\ndata: {}\n\n"}};
  CHECK(x.run({"watch", "a", "--from", "2", "--timeout", "3s"})
          .ends_with("--from 21 goes on from here"));
}

TEST_CASE("a watch without members fails after the timeout") {
  streaming_store x{{change_event(2)}};
  auto end = x.run({"watch", "--prefix", "--from", "2", "--previous",
                    "--keys-only", "--json", "--timeout", "3s"});
  CHECK(x.asked.at(1)
        == "1 GET /kv?watch&prefix=&from=2&previous&values=false");
  CHECK(end.starts_with(
    R"(not done|{"revision":2,"type":"put","key":"a","value":"dg==",)"
    R"("encoding":"base64"})"));
  CHECK(end.ends_with("--from 3 goes on from here"));
  CHECK(x.now == 3s);
}

TEST_CASE("a watch whose streams only begin waits for a leader") {
  std::string ready = "event: ready\ndata: {}\n\n";
  for (auto& failure : {refusal(503), not_sent()})
    for (auto outage : {7s, 12s}) {
      streaming_store x{{ready, ready, ready, change_event(5)}};
      auto has_begun = false;
      x.serve = [&, usual = x.serve](const request& asked) {
        has_begun = has_begun || asked.listen;
        return has_begun && !asked.listen && x.now < outage ? failure
                                                            : usual(asked);
      };
      CHECK(x.run({"watch", "a", "--limit", "1", "--timeout", "10s"})
              .starts_with(outage < 10s ? "done" : "not done"));
    }
}

TEST_CASE("a watch that has fallen behind the history ends for good") {
  streaming_store x{{"event: compacted\ndata: {}\n\n", change_event(9)}};
  CHECK(x.run({"watch", "a"})
          .starts_with("invalid||the changes from revision 5 on are not kept"));
}

TEST_CASE("each change is one line, whatever its key and values are") {
  streaming_store x{{"id: 5\nevent: change\n"
                     R"(data: {"revision":5,"changes":[)"
                     R"({"type":"put","key":"a\tb","value":"Cg==",)"
                     R"("previous":{"value":"/w=="}},)"
                     R"({"type":"delete","key_base64":"Gw=="}]})"
                     "\n\n"}};
  CHECK(x.run({"watch", "--prefix", "--limit", "2"})
        == "done|5\tput\ta\\tb\t\\n\t\\xff\n5\tdelete\t\\x1b\n|");
}
