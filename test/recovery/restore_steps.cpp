#include "caf/raft/backup/restore_steps.hpp"

#include "fixtures/scratch_directory.hpp"

#include <doctest/doctest.h>

#include <fstream>

using namespace caf::raft;

namespace {

/// Writes a backup with groups that are named "1", "2" and so on.
std::string write_groups(const scratch_directory& home, uint64_t count) {
  auto path = home.path + "/backup";
  std::ofstream file{path};
  in_backup::writer backup;
  for (uint64_t i = 1; i <= count; ++i) {
    in_backup::saved_group group{.name = std::to_string(i), .id = group_id{i}};
    group.state.last = {term_t{1}, index_t{1}};
    for (auto& x : in_backup::parts_of(group, bytes(1)))
      file << backup.add(x);
  }
  file << backup.finish();
  return path;
}

} // namespace

TEST_CASE("a restore names many groups in several steps, before it sends any") {
  constexpr auto count = 2 * in_catalog::max_names_in_step + 1;
  scratch_directory home;
  auto path = write_groups(home, count);
  std::set<std::string> named;
  auto begin = [&](const in_catalog::begin_restore& x) {
    CHECK(x.names.size() <= in_catalog::max_names_in_step);
    CHECK(x.replaced == x.names);
    named.insert(x.names.begin(), x.names.end());
    return done{};
  };
  auto send = [&](const std::string&) { return named.size() == count; };
  auto end = [](const in_catalog::end_restore& x) {
    CHECK(x.names.empty());
    return std::string{};
  };
  auto report = in_backup::restore_groups(path, {.replace = true},
                                          {begin, send, end});
  CHECK(report.value().restored.size() == count);
  INFO("a failure says what is done already");
  auto fail_third = [sent = 0](const std::string&) mutable -> result_of<bool> {
    if (++sent == 3)
      return failure{errc::rejected, "no"};
    return true;
  };
  auto text = in_backup::send_groups(path, "", fail_third).error().text;
  CHECK(text.find("restored before: 2") != std::string::npos);
}

TEST_CASE("kept groups that hang share one limit, and hold up no other group") {
  using std::chrono::minutes;
  scratch_directory home;
  time_point now;
  std::optional<time_point> sent;
  std::optional<time_point> ended;
  in_backup::restore_target node;
  node.begin = [](auto&) { return done{}; };
  node.send = [&](const std::string& x) {
    sent = now;
    return in_backup::decode(x)->group.name == "4";
  };
  node.end = [&](auto&) {
    ended = now;
    return std::string{};
  };
  // The restored group loads for an hour, and only one kept group works.
  node.has_loaded = [&](const std::string& name) {
    now += minutes(1);
    REQUIRE(now < time_point{minutes(600)});
    return name == "3" || (name == "4" && now >= time_point{minutes(60)});
  };
  node.now = [&] { return now; };
  auto report = *in_backup::restore_groups(write_groups(home, 4), {}, node);
  CHECK(report.restored == std::vector<std::string>{"4"});
  CHECK(report.kept == std::vector<std::string>{"1", "2", "3"});
  CHECK(sent == time_point{});
  CHECK(ended == time_point{minutes(72)});
  REQUIRE(report.left_out.size() == 2);
  CHECK(report.left_out[1].name == "2");
  CHECK(report.left_out[1].problem.find("not known") != std::string::npos);
}
