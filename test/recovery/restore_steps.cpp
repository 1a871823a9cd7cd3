#include "caf/raft/backup/restore_steps.hpp"

#include "fixtures/scratch_directory.hpp"

#include <doctest/doctest.h>

#include <fstream>

using namespace caf::raft;

TEST_CASE("a restore names many groups in several steps, before it sends any") {
  constexpr auto count = 2 * in_catalog::max_names_in_step + 1;
  scratch_directory home;
  auto path = home.path + "/backup";
  {
    std::ofstream file{path};
    in_backup::writer backup;
    for (uint64_t i = 1; i <= count; ++i) {
      in_backup::saved_group group{.name = std::to_string(i),
                                   .id = group_id{i}};
      group.state.last = {term_t{1}, index_t{1}};
      for (auto& x : in_backup::parts_of(group, bytes(1)))
        file << backup.add(x);
    }
    file << backup.finish();
  }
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
