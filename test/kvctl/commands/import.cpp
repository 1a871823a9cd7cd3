#include "kvctl/support/played_store.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

struct import_stage : played_store {
  import_stage() {
    serve = [this](const request& x) {
      if (x.body == "too large")
        return refusal(413);
      if (!x.headers.empty() && keys.contains(x.target))
        return refusal(412);
      keys[x.target] = x.body;
      return success();
    };
  }

  std::map<std::string, std::string> keys{{"/kv/old", "newer"}};
};

const std::string exported = "\xef\xbb\xbf"
                             R"({"key":"a b","value":"1","version":7})"
                             "\r\n\r\n"
                             R"({"key_base64":"/w==","value_base64":"/v8="})"
                             "\n"
                             R"({"key":"lock/1","value":"","lease":"1"})"
                             "\n"
                             R"({"key":"old","value":"older"})";

} // namespace

TEST_CASE("an import decodes the items of a list") {
  import_stage x;
  x.run({"import"}, R"({"key":"a","value":"MQ==","encoding":"base64"})");
  CHECK(x.keys["/kv/a"] == "1");
}

TEST_CASE("an import writes the keys that are missing and have no lease") {
  import_stage x;
  CHECK(x.run({"import"}, exported)
        == "done|2 written, 1 left as they are, 1 with a lease left out\n|");
  CHECK(x.keys
        == std::map<std::string, std::string>{
          {"/kv/a%20b", "1"}, {"/kv/%FF", "\xfe\xff"}, {"/kv/old", "newer"}});
  CHECK(
    x.run({"import", "--overwrite"}, exported).starts_with("done|3 written"));
  CHECK(x.keys["/kv/old"] == "older");
}

TEST_CASE("an import takes the lease 0 for none, and survives deep nesting") {
  import_stage x;
  auto deep = std::string(200'000, '[') + std::string(200'000, ']');
  auto line = [](const std::string& field) {
    return R"({"key":"a","value":"1",)" + field + "}\n";
  };
  CHECK(x.run({"import", "--overwrite"},
              line(R"("lease":0)") + line(R"("lease":"0")")
                + line(R"("encoding":)" + deep) + line(R"("lease":)" + deep))
        == "done|3 written, 0 left as they are, 1 with a lease left out\n|");
}

TEST_CASE("an import fails at the first line that it cannot write") {
  for (const auto* line :
       {R"({"key":"b","value":"too large"})", R"({"key":"b")",
        R"({"key":"b","value_base64":"?"})", "[]",
        R"({"key":"Yg==","mod_revision":2,"value":"MQ=="})"}) {
    import_stage x;
    auto end = x.run({"import"}, exported + "\n" + line + "\n" + exported);
    CAPTURE(end);
    CHECK(end.starts_with("invalid||line 6: "));
    CHECK(end.find("Before it: 2 written") != end.npos);
  }
}

TEST_CASE("an import does not take a zero byte for the end of a line") {
  import_stage x;
  std::string item = R"({"key":"a","value":"1"})";
  CHECK(x.run({"import"}, item + '\0' + item).starts_with("invalid||line 1: "));
  CHECK(x.run({"import"}, item + '\0').starts_with("done|1 written"));
}

TEST_CASE("an import whose answer is lost says how to check the key") {
  played_store x;
  x.serve = [](const request&) { return lost(); };
  auto end = x.run({"import", "--overwrite"}, exported);
  CHECK_MESSAGE(end.find("Check with kvctl get") != end.npos, end);
}
