#include <caf/raft/http/access.hpp>

#include <caf/raft/http/audit.hpp>

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::admin;

namespace {

struct without_sessions : user_source {
  bool lags = false;

  bool has_users() const override {
    return true;
  }

  search_result find_user(std::string_view, std::string_view) const override {
    return {.is_too_early = lags};
  }
};

} // namespace

TEST_CASE("only a member that has caught up audits a session as invalid") {
  without_sessions users;
  for (auto lags : {false, true}) {
    users.lags = lags;
    auto client = check_client("session", "", token_role::read, nullptr,
                               &users);
    CHECK(client.refusal.has_value());
    CHECK_FALSE(client.reason.empty());
    CHECK((client.reason == token_is_invalid) == !lags);
  }
}

TEST_CASE("a refusal shows a prefix so that no other one looks the same") {
  CHECK(refuse_keys("a\xff").body().find(R"('a\\xff')") != std::string::npos);
}
