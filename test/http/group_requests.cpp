#include "caf/raft/http/group_requests.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::admin;
using namespace std::chrono_literals;

namespace {

class quiet_site final : public call_site {
public:
  using call_site::call_site;

  void answer(const http_answer&) override {
    release();
  }

  void begin_stream(std::string_view) override {
    // nop
  }

  void send(std::string_view, std::string_view) override {
    // nop
  }

  void finish(grpc_code, std::string_view) override {
    release();
  }

private:
  bool can_send() const override {
    return true;
  }
};

/// A thread with one connection.
struct thread_fixture : group_requests::owner, call_host {
  virtual ~thread_fixture() = default;

  time_point now() const override {
    return time;
  }

  call_table* calls_of(uint64_t) override {
    return &table;
  }

  void send(group_id to, std::vector<batched_request> batch) override {
    for (auto& x : batch) {
      sent.push_back(fmt::format(
        "{} to {}", x.kind == request_kind::barrier ? "barrier" : "payload",
        to.value));
      ids.push_back(x.id);
    }
  }

  void send(group_id to, request_id id, group_request&, timespan) override {
    sent.push_back(fmt::format("other to {}", to.value));
    ids.push_back(id);
  }

  void wake() override {
    // nop
  }

  void ask(request_id id, group_id group, group_request& what,
           timespan time_left) override {
    requests.ask(1, id, group, what, time_left);
  }

  void changed() override {
    // nop
  }

  server_view server() override {
    return requests.server();
  }

  call_site& ask_for(group_request what, uint64_t group = 0) {
    auto& site = table.add<quiet_site>(table);
    if (std::holds_alternative<ask_log>(what))
      site.request(std::move(what), log_handler{[this](auto&) { ++answered; }},
                   group_id{group});
    else
      site.request(std::move(what),
                   outcome_handler{[this](auto&) { ++answered; }},
                   group_id{group});
    return site;
  }

  std::string take() {
    requests.flush();
    return fmt::format("{}", fmt::join(std::exchange(sent, {}), ", "));
  }

  void give_page(request_id id) {
    log_page page;
    page.id = id;
    requests.on(page);
  }

  time_point time{1h};
  std::vector<std::string> sent;
  std::vector<request_id> ids;
  size_t answered = 0;
  http_settings cfg;
  http_statistics all{1};
  group_requests requests{cfg, all, *this};
  call_table table{cfg, *this};
};

ask_machine barrier(const read_as::mode& mode = {}) {
  return {request_kind::barrier, {}, mode};
}

} // namespace

TEST_CASE_FIXTURE(thread_fixture, "a barrier is shared only until it is sent") {
  ask_for(barrier());
  ask_for(barrier());
  CHECK(take() == "barrier to 0");
  ask_for(barrier());
  requests.on_batched({.id = ids.at(0)});
  CHECK(answered == 2);
  CHECK(take() == "barrier to 0");
  requests.on_batched({.id = ids.at(1)});
  CHECK(answered == 3);
}

TEST_CASE_FIXTURE(thread_fixture,
                  "barriers of other modes or groups are not shared") {
  ask_for(barrier());
  ask_for(barrier(read_as::lease{}));
  ask_for(barrier(read_as::at_least{5}));
  ask_for(barrier(), 2);
  CHECK(take() == "barrier to 0, barrier to 0, barrier to 0, barrier to 2");
}

TEST_CASE_FIXTURE(thread_fixture,
                  "the group sees each barrier when too many share one") {
  for (size_t i = 0; i < group_requests::max_sharing + 2; ++i)
    ask_for(barrier());
  CHECK(take() == "barrier to 0, barrier to 0, barrier to 0");
  requests.on_batched({.id = ids.at(0)});
  ask_for(barrier());
  ask_for(barrier());
  CHECK(take() == "barrier to 0");
}

TEST_CASE_FIXTURE(thread_fixture,
                  "requests keep their order, each to its own group") {
  ask_for(ask_machine{}, 1);
  ask_for(ask_snapshot{}, 1);
  ask_for(ask_machine{}, 2);
  ask_for(ask_machine{}, 1);
  CHECK(take() == "payload to 1, other to 1, payload to 2, payload to 1");
}

TEST_CASE_FIXTURE(thread_fixture,
                  "a reply that its call does not get is undone") {
  ask_machine command{.payload = {},
                      .undo = [](auto&) { return to_bytes("undo"); }};
  ask_for(command, 2);
  ask_for(command, 2).finish(grpc_code::canceled, {});
  take();
  requests.on_batched({.id = ids.at(0)});
  CHECK(take().empty());
  requests.on_batched({.id = ids.at(1)});
  CHECK(take() == "payload to 2");
  CHECK(answered == 1);
}

TEST_CASE_FIXTURE(thread_fixture, "pages of the log are read one at a time") {
  ask_for(ask_log{}, 1);
  ask_for(ask_log{}, 2).finish(grpc_code::canceled, {});
  ask_for(ask_log{}, 3);
  CHECK(take() == "other to 1");
  give_page(ids.at(0));
  CHECK(take() == "other to 3");
  CHECK(answered == 1);
}

TEST_CASE_FIXTURE(thread_fixture,
                  "a group that never answers keeps no page from others") {
  ask_for(ask_log{}, 1);
  time += cfg.request_timeout;
  ask_for(ask_log{}, 2);
  CHECK(take() == "other to 1, other to 2");
  give_page(ids.at(0));
  CHECK(answered == 0);
  give_page(ids.at(1));
  CHECK(answered == 1);
}

TEST_CASE_FIXTURE(thread_fixture, "a refusal ends a request for a page, too") {
  ask_for(ask_log{}, 1);
  ask_for(ask_log{}, 2);
  requests.on(outcome{.id = ids.at(0), .code = errc::removed});
  CHECK(answered == 1);
  CHECK(take() == "other to 1, other to 2");
}
