// Feeds as flows of CAF 1.x. The test stands in for the group.

#include "fixtures/net_fakes.hpp"

#include "caf/raft/compat/feed_flow.hpp"
#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

#ifdef CAF_RAFT_HAS_FLOW

using namespace caf::raft;
using namespace caf::raft::as_client;
using namespace net;

namespace {

struct echo {
  using commands = list<int32_t>;
  using queries = list<int64_t>;

  bool apply(index_t, const int32_t&) {
    return true;
  }

  int64_t query(const int64_t& x) const {
    return x;
  }
};

struct flow_fixture : virtual_process {
  /// Answers a request, if there is one, with the next 100 commands.
  bool serve() {
    auto all = group.take<submit>();
    feed_request asked;
    if (all.empty() || !from_fields(all[0].payload, asked))
      return false;
    feed_answer page{.next = asked.from + 100};
    for (auto i = asked.from; i < page.next; ++i)
      page.commands.push_back({i, term_t{1}, {}});
    tell(all[0].reply_to, outcome{.id = {}, .answer = to_fields(page)});
    return true;
  }

  size_t serve_all() {
    size_t pages = 0;
    for (run(); pages < 100 && serve();)
      ++pages;
    return pages;
  }

  std::vector<uint64_t> heard;
  collector<submit> group{sys.system()};
};

} // namespace

TEST_CASE("a flow fetches commands only as its observer takes them") {
  flow_fixture it;
  auto [pull, push] = caf::async::make_spsc_buffer_resource<uint64_t>();
  it.sys.system().spawn([&it, to = push](caf::event_based_actor* self) {
    observe_commands(self, it.group.as<feed_source>(), index_t{1})
      .map([](const command_or_gap& x) {
        return std::get<0>(x).entry.index().value;
      })
      .subscribe(to);
  });
  auto ahead = it.serve_all();
  CHECK(ahead > 0);
  CHECK(ahead < 10);
  it.sys.system().spawn([&it, from = pull](caf::event_based_actor* self) {
    from.observe_on(self).take(2000).for_each(
      [&it](uint64_t x) { it.heard.push_back(x); });
  });
  // The feed ends with the flow.
  CHECK(it.serve_all() < 30);
  REQUIRE(it.heard.size() == 2000);
  for (size_t i = 0; i < it.heard.size(); ++i)
    REQUIRE(it.heard[i] == i + 1);
  CHECK(caf::raft::testing::running_actors(it.sys.system()) == 1);
}

TEST_CASE("a flow has the state and the rest, and fails when the feed ends") {
  flow_fixture it;
  auto code = errc::none;
  auto note = [&it](const command_or_state<int64_t>& x) {
    auto* state = std::get_if<observed_state<int64_t>>(&x);
    it.heard.push_back(state != nullptr ? static_cast<uint64_t>(*state->value)
                                        : std::get<0>(x).entry.index().value);
  };
  it.sys.system().spawn([&](caf::event_based_actor* self) {
    observe_state<echo>(self, it.group.as<group_of<echo>>(), int64_t{})
      .do_on_error([&code](const caf::error& x) { code = code_of(x); })
      .for_each(note);
  });
  it.run();
  it.tell(it.group.take<submit>().at(0).reply_to,
          outcome{.id = {},
                  .answer = to_fields(int64_t{77}),
                  .entry = {term_t{}, index_t{9}}});
  CHECK(it.serve());
  it.tell(it.group.take<submit>().at(0).reply_to,
          outcome{.id = {}, .code = errc::removed});
  REQUIRE(it.heard.size() == 101);
  CHECK(it.heard[0] == 77);
  CHECK(it.heard[1] == 10);
  CHECK(code == errc::removed);
}

#endif
