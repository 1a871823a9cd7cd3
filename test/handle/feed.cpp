// The actor that pulls the changes of a group. The test stands in for the group.

#include "fixtures/net_fakes.hpp"

#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/feed.hpp"
#include "caf/raft/fields.hpp"

#include <caf/send.hpp>
#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::as_client;
using namespace net;
using namespace std::chrono_literals;

namespace {

detail::feed_settings with_state(uint64_t from) {
  auto decode = [](applied_state at, bytes_view x) {
    return x.empty() ? caf::message{}
                     : caf::make_message(at, std::string{as_text(x)});
  };
  return {.from = index_t{from},
          .state_query = to_bytes("all"),
          .state_message = decode};
}

struct feed_fixture : virtual_process {
  explicit feed_fixture(detail::feed_settings settings) {
    subscriber = sys.system().spawn(
      [this, to = heard](caf::event_based_actor* self) -> caf::behavior {
        return {
          [this, self, to](const applied_command& x) {
            *to += to_string(x.entry.index()) + " ";
            if (x.entry.index() == index_t{2} && answer_second)
              answer_second(self->make_response_promise());
          },
          [to](commands_compacted x) {
            *to += "gap " + to_string(x.last) + " ";
          },
          [to](applied_state at, const std::string& x) {
            *to += x + " " + to_string(at.last) + " ";
          },
          [to, why = reason](const feed_ended& x) {
            *to += to_string(x.reason.code);
            *why = x.reason.text;
          },
        };
      });
    detail::start_feed(group.as<feed_source>(),
                       caf::actor_cast<caf::strong_actor_ptr>(subscriber),
                       std::move(settings));
    run();
  }

  /// Answers the only request.
  /// @returns The index that it has asked for, or its query.
  std::string answer(outcome result) {
    auto all = group.take<submit>();
    REQUIRE(all.size() == 1);
    tell(all[0].reply_to, std::move(result));
    feed_request asked;
    REQUIRE(from_fields(all[0].payload, asked));
    return asked.query ? std::string{as_text(*asked.query)}
                       : to_string(asked.from);
  }

  std::string page(std::initializer_list<uint64_t> commands, uint64_t next,
                   bool has_gap = false) {
    feed_answer content{.next = index_t{next}, .has_gap = has_gap};
    for (auto x : commands)
      content.commands.push_back({index_t{x}, term_t{1}, to_bytes("x")});
    return answer({.id = {}, .answer = to_fields(content)});
  }

  std::string state(std::string_view content, uint64_t last) {
    return answer({.id = {},
                   .answer = to_bytes(content),
                   .entry = {term_t{}, index_t{last}}});
  }

  std::shared_ptr<std::string> heard = std::make_shared<std::string>();
  /// What the subscriber answers to the command with index 2.
  std::function<void(caf::response_promise)> answer_second;
  std::shared_ptr<std::string> reason = std::make_shared<std::string>();
  collector<submit> group{sys.system()};
  caf::actor subscriber;
};

} // namespace

TEST_CASE("a feed goes on at its place after empty pages, failures and gaps") {
  feed_fixture it{{.from = index_t{3}}};
  CHECK(it.page({3, 5}, 7) == "3");
  CHECK(it.page({}, 7) == "7");
  CHECK(it.answer({.id = {}, .code = errc::no_leader}) == "7");
  CHECK(it.group.all<submit>().empty());
  it.run_for(1s);
  CHECK(it.page({8}, 20, true) == "7");
  CHECK(it.page({21}, 22) == "20");
  CHECK(*it.heard == "3 5 8 gap 19 21 ");
}

TEST_CASE("a feed sends the state, and then the commands after exactly that") {
  feed_fixture it{with_state(0)};
  CHECK(it.state("a", 4) == "all");
  CHECK(it.page({6}, 10, true) == "5");
  CHECK(it.state("b", 15) == "all");
  CHECK(it.page({16}, 17) == "16");
  CHECK(*it.heard == "a 4 6 b 15 16 ");
}

TEST_CASE("a feed waits for the version that knows its query") {
  feed_fixture it{with_state(0)};
  it.answer({.id = {}, .code = errc::update_pending});
  it.run_for(1s);
  CHECK(it.state("a", 4) == "all");
  CHECK(*it.heard == "a 4 ");
}

TEST_CASE("a feed with a place needs no state") {
  feed_fixture it{with_state(9)};
  CHECK(it.page({9}, 10) == "9");
}

TEST_CASE("a feed asks less and less often for a state that takes too long") {
  feed_fixture it{with_state(0)};
  size_t attempts = 0;
  for (auto i = 0; i < 600; ++i) {
    if (!it.group.all<submit>().empty()) {
      it.answer({.id = {}, .code = errc::overloaded});
      ++attempts;
    }
    it.run_for(100ms);
  }
  CHECK(attempts == 9);
}

TEST_CASE("a feed asks for nothing while its subscriber is busy") {
  feed_fixture it{{.from = index_t{1}}};
  auto* job = testing::sim_system::job_of(it.subscriber);
  it.sys.hold(job);
  it.page({1, 2}, 3);
  it.run_for(60s);
  CHECK(it.group.all<submit>().empty());
  it.sys.release(job);
  it.run();
  CHECK(it.page({}, 3) == "3");
}

TEST_CASE("a feed ends") {
  feed_fixture it{with_state(0)};
  SUBCASE("if the state cannot be decoded") {
    it.state("", 4);
    CHECK(*it.heard == to_string(errc::invalid_argument));
  }
  SUBCASE("if its member was removed") {
    it.answer({.id = {}, .code = errc::removed});
    CHECK(*it.heard == to_string(errc::removed));
  }
  SUBCASE("if the group has ended, and drops the request") {
    it.group.take<submit>();
    it.run();
    CHECK(*it.heard == to_string(errc::rejected));
  }
  SUBCASE("with its subscriber") {
    caf::anon_send_exit(it.subscriber, caf::exit_reason::user_shutdown);
    it.run();
    it.state("a", 4);
  }
  it.run_for(5s);
  CHECK(it.group.all<submit>().empty());
}

TEST_CASE("a feed ends if a handler fails at any place of a page") {
  feed_fixture it{{.from = index_t{1}}};
  it.answer_second = [](caf::response_promise to) {
    to.deliver(caf::make_error(caf::sec::runtime_error));
  };
  SUBCASE("the first") {
    it.page({2, 3}, 4);
  }
  SUBCASE("in the middle") {
    it.page({1, 2, 3}, 4);
  }
  SUBCASE("the last") {
    it.page({1, 2}, 3);
  }
  SUBCASE("the last, by dropping its promise") {
    it.answer_second = [](const caf::response_promise&) {};
    it.page({1, 2}, 3);
  }
  it.run();
  CHECK(it.reason->starts_with("the subscriber has"));
  CHECK(it.heard->ends_with(to_string(errc::rejected)));
  CHECK(it.group.all<submit>().empty());
}

TEST_CASE(
  "inside a page, other answers harm neither a feed nor its subscriber") {
  feed_fixture it{{.from = index_t{1}}};
  SUBCASE("a promise that is kept") {
    it.answer_second = [](caf::response_promise to) { to.deliver(caf::unit); };
  }
  SUBCASE("a promise that is dropped") {
    it.answer_second = [](const caf::response_promise&) {};
  }
  SUBCASE("a value") {
    it.answer_second = [](caf::response_promise to) { to.deliver(int32_t{7}); };
  }
  it.page({1, 2, 3}, 4);
  it.page({4}, 5);
  CHECK(*it.heard == "1 2 3 4 ");
}

TEST_CASE("an actor that follows commands hears that the types do not fit") {
  virtual_process it;
  collector<submit> group{it.sys.system()};
  collector<feed_ended> who{it.sys.system()};
  follow_commands(group.as<feed_source>(), who.as<caf::actor>(), index_t{1});
  it.run();
  it.tell(group.take<submit>().at(0).reply_to,
          outcome{.id = {}, .code = errc::invalid_argument});
  CHECK(who.take<feed_ended>().at(0).reason.code == errc::invalid_argument);
}
