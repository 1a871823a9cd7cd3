#include "caf/raft/data/renewal.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using std::chrono::hours;

TEST_CASE("a certificate is due when a third of its lifetime is left, or 30 "
          "days") {
  constexpr hours day{24};
  CHECK(!should_renew(365 * day, 30 * day));
  CHECK(should_renew(365 * day, 30 * day - hours(1)));
  CHECK(!should_renew(day, hours(8)));
  CHECK(should_renew(day, hours(7)));
  CHECK(should_renew(365 * day, -day));
}

TEST_CASE("times are rounded down for people") {
  CHECK(text_of_time(hours(12 * 24 + 23)) == "12 days");
  CHECK(text_of_time(hours(47)) == "47 hours");
  CHECK(text_of_time(std::chrono::minutes(119)) == "119 minutes");
}
