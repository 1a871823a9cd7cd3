#include "caf/raft/admin/json_codec.hpp"

#include "caf/raft/admin/json_offer.hpp"
#include "caf/raft/admin/openapi.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <deque>
#include <map>
#include <set>

using namespace caf::raft;
using namespace caf::raft::admin;

namespace {

enum class color : uint8_t { red, green };

struct item {
  std::string name;
  uint8_t count = 1;
};

class hidden {
  template <class Archive>
  friend void json_fields(Archive& ar, hidden& x) {
    ar("value", x.value_);
  }

  int value_ = 0;
};

struct renamed : hidden {};

struct extended : hidden {
  int more = 0;
};

struct described : extended {
  template <class Archive>
  friend void json_fields(Archive& ar, described& x) {
    json_fields(ar, static_cast<hidden&>(x));
    ar("more", x.more);
  }
};

static_assert(caf::raft::admin::names_only_its_base<extended>());
static_assert(!caf::raft::admin::names_only_its_base<hidden>());
static_assert(!caf::raft::admin::names_only_its_base<renamed>());
static_assert(!caf::raft::admin::names_only_its_base<described>());

struct order {
  std::vector<item> items;
  std::optional<bool> gift;
  std::variant<std::monostate, item, int, long> extra;
  std::map<std::string, double> prices;
  std::map<int, color> colors;
  std::array<int16_t, 2> place{};
  std::array<std::byte, 2> code{};
  std::chrono::seconds within{};
  hidden secret;
  std::vector<order> parts;
};

template <class T>
std::string written(T x) {
  std::string result;
  write_json({result}, x);
  return result;
}

/// Reads and writes a value, or returns the error.
template <class T = order>
std::string echo(std::string_view text) {
  try {
    T x{};
    read_json({parse_strictly(text)}, x);
    return written(x);
  } catch (const json_error& x) {
    return x.what();
  }
}

} // namespace

TEST_CASE("each kind of value comes back as it was sent") {
  std::string text
    = R"({"items":[{"name":"ä\"\n\u0000","count":255}],"gift":true,)"
      R"("extra":{"integer_4":-1},"prices":{"":0.1,"{":2},"colors":[[7,1]],)"
      R"("place":[-32768,32767],"code":"AP8=","within":9,)"
      R"("secret":{"value":3},"parts":[]})";
  CHECK(echo(text) == text);
  CHECK(echo<uint64_t>("18446744073709551615") == "18446744073709551615");
  CHECK(echo<int64_t>("-9223372036854775808") == "-9223372036854775808");
  CHECK(echo<std::deque<float>>("[0.1, 3]") == "[0.1,3]");
  CHECK(echo<std::deque<float>>("[-3.4028235e+38,-0.0,0]")
        == "[-3.4028235e+38,-0.0,0]");
  CHECK(echo<std::set<index_t>>("[2,1]") == "[1,2]");
  CHECK(echo<std::optional<bytes>>("null") == "null");
}

TEST_CASE("a missing field has its default") {
  CHECK(echo<item>("{}") == R"({"name":"","count":1})");
}

TEST_CASE("an error names its field") {
  const std::pair<std::string, std::string> rows[]{
    {R"({"items":[{},{"cont":1}]})",
     "items[1].cont: unknown field; expected name, count"},
    {R"({"items":[{"count":256}]})",
     "items[0].count: expected an integer from 0 to 255"},
    {R"({"items":[{"count":-1}]})", "items[0].count: expected an integer"},
    {R"({"within":9223372036854775808})", "within: expected an integer"},
    {R"({"within":-9223372036854775809})", "within: expected an integer"},
    {R"({"within":1.5})", "within: expected an integer"},
    {R"({"within":"1"})", "within: expected an integer"},
    {R"({"within":null})", "within: expected an integer"},
    {R"({"within":1,"within":1})", "within: this field occurs twice"},
    {R"({"gift":1})", "gift: expected true or false"},
    {R"({"items":{}})", "items: expected an array"},
    {R"({"extra":{}})", "extra: expected an object with one field"},
    {R"({"extra":{"null":0}})", "extra.null: expected null"},
    {R"({"extra":{"item":{"name":1}}})", "extra.item.name: expected a string"},
    {R"({"colors":[[1,0],[1,1]]})", "colors[1]: this key occurs twice"},
    {R"({"place":[1,2,3]})", "place: expected an array of length 2"},
    {R"({"code":"AA=="})", "code: expected 2 bytes"},
    {R"({"code":"?"})", "code: expected a string in base64"},
    {R"({"prices":{"a":1e999}})", "prices.a: invalid JSON"},
    {R"({"items":[{"name":"\ud800"}]})", "items[0].name: invalid JSON"},
    {"{\"items\":[{\"name\":\"\xff\"}]}",
     "items[0].name: invalid JSON at byte 20: invalid string: ill-formed "
     "UTF-8"},
    {"[]", "expected an object"},
    {"{}{}", "invalid JSON at byte 3"},
    {std::string{"{}\0x", 4}, "invalid JSON"}};
  for (auto& x : rows)
    CHECK(echo(x.first).substr(0, x.second.size()) == x.second);
  CHECK(echo<float>("1e39") == "expected a number from -3.4e+38 to 3.4e+38");
}

TEST_CASE("the depth and the number of values are limited") {
  auto nested = [](size_t n) {
    return std::string(n, '[') + std::string(n, ']');
  };
  CHECK_NOTHROW(parse_strictly(nested(max_json_depth)));
  CHECK_THROWS_AS(parse_strictly(nested(max_json_depth + 1)), json_error);
  CHECK(echo(nested(500'000)).ends_with("may be 32 levels deep"));
  CHECK_NOTHROW(parse_strictly(written(std::vector<int>(max_json_values - 1))));
  CHECK(echo(written(std::vector<int>(max_json_values)))
        == "[65535]: a request may have 65536 values");
}

TEST_CASE("no value is replaced silently in an answer") {
  CHECK_THROWS_WITH(written(item{"\xff"}), "name: this text is not UTF-8");
  CHECK(written(-std::numeric_limits<float>::infinity()) == R"("-Infinity")");
}

TEST_CASE("the OpenAPI document describes each kind of value") {
  json_offer offer{
    {{"order", true, &shape_of<order>, &shape_of<item>, nullptr, nullptr}},
    {},
    "eu/shop"};
  server_settings cfg{.json = {std::make_shared<json_offer>(offer)}};
  auto api = nlohmann::json::parse(openapi_document(cfg, "eu/"));
  CHECK(api["paths"].contains("/groups/eu%2Fshop/order"));
  auto& schemas = api["components"]["schemas"];
  auto& all = schemas["order"]["properties"];
  CHECK(all["parts"]["items"]["$ref"] == "#/components/schemas/order");
  CHECK(all["gift"].dump()
        == R"({"anyOf":[{"type":"boolean"},{"type":"null"}]})");
  CHECK(all["extra"]["maxProperties"] == 1);
  CHECK(all["prices"]["additionalProperties"]["type"] == "number");
  CHECK(all["colors"]["items"]["prefixItems"][1]["maximum"] == 255);
  CHECK(all["place"]["minItems"] == 2);
  CHECK(all["code"]["contentEncoding"] == "base64");
  CHECK(schemas["item"]["additionalProperties"] == false);
  CHECK(schemas["item_answer"]["required"].dump() == R"(["name","count"])");
  CHECK(nlohmann::json::parse(openapi_document(cfg, "us/"))["paths"].empty());
}
