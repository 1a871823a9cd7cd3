#include "kvnode/process/log_text.hpp"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <regex>
#include <string>

using namespace kvnode;
using nlohmann::json;
using raft::log_level;

namespace {

constexpr raft::server_id member{3};

/// 2025-01-31T08:05:00.123Z
const log_text::time_point moment{std::chrono::milliseconds(1738310700123)};

std::string as_text(const raft::log_line& x) {
  return log_text{log_format::text, member}.line(x, moment);
}

json as_json(const raft::log_line& x) {
  auto line = log_text{log_format::json, member}.line(x, moment);
  CHECK(std::count(line.begin(), line.end(), '\n') == 1);
  CHECK(line.ends_with("}\n"));
  return json::parse(line);
}

} // namespace

TEST_CASE("a log line has a time as in RFC 3339, a level and a text") {
  // The time zone of the machine decides the rest.
  std::regex expected{
    R"(2025-0[12]-\d\dT\d\d:\d[05]:00\.123[+-]\d\d:\d\d warning all is well\n)"};
  auto line = as_text({log_level::warning, {}, "all is well"});
  CAPTURE(line);
  CHECK(std::regex_match(line, expected));
}

TEST_CASE("a log line in JSON has a field for each part") {
  auto line = as_json({log_level::error, raft::group_id{7}, "lost"});
  CHECK(line["level"] == "error");
  CHECK(line["member"] == 3);
  CHECK(line["group"] == 7);
  CHECK(line["message"] == "lost");
  auto text = as_text({log_level::error, {}, "lost"});
  CHECK(text.starts_with(line["time"].get<std::string>() + " error "));
  // It is about the node.
  CHECK_FALSE(as_json({log_level::info, {}, "a"}).contains("group"));
}

TEST_CASE("text of others cannot forge a log line") {
  std::string forged = "a\n2025-01-31T08:05:00.123Z error b\r\x1b[2J\"}\n{\"";
  auto text = as_text({log_level::info, {}, forged});
  CHECK(std::count(text.begin(), text.end(), '\n') == 1);
  CHECK(text.find_first_of("\r\x1b") == text.npos);
  auto line = as_json({log_level::info, {}, forged});
  CHECK(line["message"] == forged);
  CHECK(line["level"] == "info");
  // What is not UTF-8 stays a valid object, too.
  CHECK(as_json({log_level::info, {}, "\xff"})["message"] == "\xef\xbf\xbd");
}

TEST_CASE("other lines of the process have the format of the log") {
  log_text text{log_format::text, member};
  CHECK(text.notice(log_level::error, "kvnode: a\nb", moment)
        == "kvnode: a\\nb\n");
  log_text objects{log_format::json, member};
  auto line = json::parse(objects.notice(log_level::error, "a\nb", moment));
  CHECK(line["message"] == "a\nb");
  CHECK(line["level"] == "error");
}
