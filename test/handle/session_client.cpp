// The client side of sessions. The test stands in for the member.

#include "fixtures/net_fakes.hpp"

#include "caf/raft/core/ledger/sessions.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/session_client.hpp"

#include <caf/send.hpp>
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::as_client;
using namespace std::chrono_literals;

namespace {

using client = caf::raft::detail::session_client;

struct shared_state {
  std::function<void(client&, request_id)> task;
  request_id last_task;
  std::map<request_id, outcome> outcomes;
};

class host {
public:
  using handle = receiver_of<outcome, close_session,
                             caf::raft::detail::sessions_due, wake>;
  static constexpr const char* name = "host";

  host(caf::scheduled_actor* self, const group_actor& member, shared_state* to)
    : to_(to),
      client_(client::make({self, member, {}, &last_, [to](outcome& x) {
                              to->outcomes.emplace(x.id, x);
                            }})) {
    // nop
  }

  void on(outcome& x) {
    if (!client_->take(x))
      to_->outcomes.emplace(x.id, x);
  }

  void on(close_session x) {
    client_->request(++last_, x);
  }

  void on(caf::raft::detail::sessions_due x) {
    client_->on(x);
  }

  void on(wake) {
    to_->task(*client_, to_->last_task = ++last_);
  }

private:
  shared_state* to_;
  request_id last_;
  std::unique_ptr<client> client_;
};

std::string text_of(const submit& x) {
  if (x.kind == request_kind::command)
    return "plain";
  auto what = decode_operation(x.payload).value().what;
  if (auto* y = std::get_if<op::once>(&what))
    return fmt::format("{}.{} from {}", y->session.value, y->number,
                       y->done_below);
  if (auto* y = std::get_if<op::close_session>(&what))
    return fmt::format("close {}", y->session.value);
  if (auto* y = std::get_if<op::renew_session>(&what))
    return fmt::format("renew {}", y->session.value);
  return std::holds_alternative<op::settle>(what) ? "settle" : "open";
}

struct client_fixture : shared_state, net::virtual_process {
  request_id call(std::function<void(client&, request_id)> f) {
    task = std::move(f);
    tell(front, wake{});
    return last_task;
  }

  request_id command(std::optional<once> how = once{}) {
    return call([&](client& x, auto id) { x.command(id, how, to_bytes("x")); });
  }

  /// Describes what the member has got since the last call.
  std::string sent() {
    std::string result;
    for (auto& x : member.take<submit>()) {
      result += (result.empty() ? "" : "; ") + text_of(x);
      newest = x;
    }
    return result;
  }

  /// Answers the newest request, which must be the only new one.
  void answer(const std::string& expected, errc code, uint64_t index = 0) {
    REQUIRE(sent() == expected);
    tell(front, outcome{newest.id, code, {}, {term_t{index}, index_t{index}}});
  }

  net::collector<submit> member{sys.system()};
  host::handle front = spawn_at<host>(sys.system(), placement::scheduled,
                                      member.as<group_actor>(),
                                      static_cast<shared_state*>(this));
  submit newest;
};

/// The client has session 7, and has used its first number.
struct with_session : client_fixture {
  with_session() {
    auto id = command();
    answer("open", errc::none, 7);
    answer("7.1 from 1", errc::none, 8);
    REQUIRE(outcomes.at(id).code == errc::none);
  }
};

} // namespace

TEST_CASE_FIXTURE(with_session, "a command is repeated with the same id") {
  auto id = command(once{.within = 3s});
  SUBCASE("after an unknown outcome") {
    answer("7.2 from 2", errc::outcome_unknown);
    run_for(1s);
    CHECK(member.all<submit>().at(0).time_left == 2980ms);
  }
  SUBCASE("if there is no answer") {
    CHECK(sent() == "7.2 from 2");
    run_for(1s);
  }
  CHECK(!outcomes.contains(id));
  CHECK(sent().starts_with("7.2 from 2"));
  tell(front, outcome{id, errc::none, to_bytes("again")});
  CHECK(as_text(outcomes.at(id).answer) == "again");
  run_for(1h);
  CHECK(sent() == "");
}

TEST_CASE_FIXTURE(with_session, "a command in doubt keeps its session") {
  auto id = command(once{.within = 10ms});
  answer("7.2 from 2", errc::outcome_unknown);
  CHECK(outcomes.at(id).code == errc::outcome_unknown);
  CHECK(outcomes.at(id).operation == operation_id{session_id{7}, 2});
  for (auto i = 0; i < 1023; ++i)
    tell(front, outcome{command()});
  CHECK(sent().ends_with("; 7.1025 from 2"));
  command();
  answer("open", errc::none, 2000);
  CHECK(sent() == "2000.1 from 1");
}

TEST_CASE_FIXTURE(with_session, "only a fresh command moves to a new session") {
  auto id = command();
  SUBCASE("fresh") {
    answer("7.2 from 2", errc::session_ended, 9);
    answer("close 7; open", errc::none, 20);
    CHECK(sent() == "20.1 from 1");
  }
  SUBCASE("in doubt") {
    answer("7.2 from 2", errc::outcome_unknown);
    run_for(20ms);
    answer("7.2 from 2", errc::session_ended, 9);
    CHECK(outcomes.at(id).code == errc::session_ended);
    CHECK(sent() == "close 7");
  }
}

TEST_CASE_FIXTURE(with_session, "later commands do not push an open one out") {
  auto slow = command();
  for (size_t i = 1; i < core::sessions::max_kept; ++i)
    tell(front, outcome{command()});
  CHECK(sent().ends_with("; 7.4097 from 2"));
  command();
  answer("open", errc::none, 9000);
  CHECK(sent() == "9000.1 from 1");
  tell(front, outcome{slow});
  CHECK(sent() == "close 7");
}

TEST_CASE_FIXTURE(client_fixture, "plain commands do without a session") {
  auto strict = command();
  command(std::nullopt);
  answer("open", errc::update_pending);
  CHECK(outcomes.at(strict).code == errc::update_pending);
  command(std::nullopt);
  CHECK(sent() == "plain; plain");
  run_for(5s);
  command(std::nullopt);
  CHECK(sent() == "open");
}

TEST_CASE_FIXTURE(client_fixture, "a command expires while a session opens") {
  command();
  auto id = command(once{.within = 100ms});
  run_for(100ms);
  CHECK(outcomes.at(id).code == errc::no_leader);
  answer("open", errc::none, 7);
  CHECK(sent() == "7.1 from 1");
}

TEST_CASE_FIXTURE(client_fixture, "a session lives as long as its owner") {
  net::collector<wake> owner{sys.system()};
  call([&](client& x, auto id) {
    x.request(id, open_session{3s, owner.as<caf::actor>().address()});
  });
  answer("open", errc::none, 7);
  run_for(1s);
  answer("renew 7", errc::none, 8);
  command(once{session_id{7}, 10ms});
  answer("7.1 from 1", errc::outcome_unknown);
  command(once{session_id{7}});
  answer("7.2 from 1", errc::none, 9);
  caf::anon_send_exit(owner.as<caf::actor>(), caf::exit_reason::kill);
  run();
  answer("close 7", errc::none, 10);
  run_for(1min);
  CHECK(outcomes.at(command(once{session_id{7}})).code == errc::session_ended);
  CHECK(sent() == "");
}

TEST_CASE_FIXTURE(client_fixture, "only a refusal ends the attempts to close") {
  call([](client& x, auto id) { x.request(id, open_session{1h}); });
  answer("open", errc::none, 7);
  auto id = call(
    [](client& x, auto y) { x.request(y, close_session{session_id{7}}); });
  SUBCASE("an outage") {
    run_for(1min);
    for (auto& x : member.take<submit>())
      tell(front, outcome{x.id, errc::no_leader});
    CHECK(outcomes.at(id).code == errc::no_leader);
    answer("close 7", errc::none, 8);
  }
  SUBCASE("a refusal") {
    answer("close 7", errc::rejected);
    CHECK(outcomes.at(id).code == errc::rejected);
  }
  run_for(1min);
  CHECK(sent() == "");
}

TEST_CASE_FIXTURE(client_fixture, "an owner does not close a session again") {
  net::collector<wake> owner{sys.system()};
  call([&](client& x, auto id) {
    x.request(id, open_session{3s, owner.as<caf::actor>().address()});
  });
  answer("open", errc::none, 7);
  tell(front, close_session{session_id{7}});
  answer("close 7", errc::none, 8);
  caf::anon_send_exit(owner.as<caf::actor>(), caf::exit_reason::kill);
  run();
  CHECK(sent() == "");
}

TEST_CASE_FIXTURE(with_session, "a client that stops does not hide a doubt") {
  auto doubtful = command();
  answer("7.2 from 2", errc::outcome_unknown);
  auto unread = command();
  call([](client& x, auto) { x.stop(); });
  CHECK(outcomes.at(doubtful).code == errc::outcome_unknown);
  CHECK(outcomes.at(unread).code == errc::no_leader);
}

TEST_CASE_FIXTURE(
  with_session,
  "a restored group gets no command in doubt, and no former session") {
  auto id = command();
  REQUIRE(sent() == "7.2 from 2");
  call([&](client& x, auto) { x.change_group(member.as<group_actor>()); });
  run_for(2s);
  SUBCASE("the former group may have applied it") {
    answer("", errc::outcome_unknown);
    REQUIRE(sent() == "");
    CHECK(outcomes.at(id).code == errc::session_ended);
    CHECK(outcomes.at(command(once{outcomes.at(id).operation})).code
          == errc::session_ended);
  }
  SUBCASE("it has") {
    answer("", errc::none, 9);
    CHECK(outcomes.at(id).code == errc::none);
  }
  SUBCASE("it has not") {
    SUBCASE("and says so") {
      answer("", errc::rejected);
    }
    SUBCASE("since it had ended") {
      call([](client& x, auto) { x.forget_former_groups(); });
    }
    answer("open", errc::none, 100);
    answer("100.1 from 1", errc::none, 101);
    CHECK(outcomes.at(id).code == errc::none);
  }
  run_for(10s);
  CHECK(sent() == "");
}
