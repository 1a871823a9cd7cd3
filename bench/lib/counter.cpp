#include "counter.hpp"

#include "process/support/waiting.hpp"

#include "caf/raft/admin/as_json.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/remote_group.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <iostream>
#include <list>
#include <mutex>
#include <optional>
#include <sstream>
#include <thread>

namespace bench {

struct increment {};

struct deposit {
  uint64_t amount = 0;
};

struct read_count {};

struct exact_counter {
  using commands = caf::raft::list<increment, deposit>;
  using queries = caf::raft::list<read_count>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  uint64_t apply(caf::raft::index_t, const increment&) {
    return ++value;
  }

  uint64_t apply(caf::raft::index_t, const deposit& x) {
    return value += x.amount;
  }

  uint64_t query(const read_count&) const {
    return value;
  }

  uint64_t value = 0;
};

} // namespace bench

CAF_RAFT_REGISTER(bench::exact_counter)

namespace bench {

struct counter_config : caf::actor_system_config {
  counter_config() {
    caf::raft::configure(*this);
  }
};

namespace {

namespace admin = caf::raft::admin;
namespace read_as = caf::raft::read_as;

using counter_handle = caf::raft::group_of<exact_counter>;

// -- members ------------------------------------------------------------------

/// Keeps one request open until the end.
struct request_loop {
  void go_on() const {
    if (harness::steady::now() >= end)
      return;
    auto next = [*this](uint64_t) {
      ++*done;
      go_on();
    };
    // A lease read that has become a linearizable one does not count.
    auto next_read = [*this](uint64_t, const read_as::stamp& stamp) {
      *done += stamp.kind == read->kind ? 1 : 0;
      go_on();
    };
    auto again = [*this](const caf::error&) { go_on(); };
    if (read)
      self->request(*group, caf::infinite, *read, read_count{})
        .then(next_read, again);
    else if (is_once)
      self
        ->request(*group, caf::infinite, caf::raft::as_client::once{},
                  increment{})
        .then(next, again);
    else
      self->request(*group, caf::infinite, increment{}).then(next, again);
  }

  caf::event_based_actor* self;
  const counter_handle* group;
  /// Null for commands.
  const read_as::mode* read;
  bool is_once;
  harness::steady::time_point end;
  uint64_t* done;
};

double rate_of_requests(const counter_handle& group, const std::string& how,
                        size_t open, harness::milliseconds span) {
  read_as::mode mode;
  for (auto kind : {read_as::kind::lease, read_as::kind::local})
    if (how == to_string(kind))
      mode.kind = kind;
  auto* read = how == to_string(mode.kind) ? &mode : nullptr;
  auto begin = harness::steady::now();
  uint64_t done = 0;
  caf::scoped_actor self{group.home_system()};
  self->wait_for(self->spawn([&](caf::event_based_actor* client) {
    request_loop loop{client, &group, read, how == "once", begin + span, &done};
    for (size_t i = 0; i < open; ++i)
      loop.go_on();
  }));
  return static_cast<double>(done) / harness::seconds_since(begin);
}

} // namespace

int become_counter(const std::vector<std::string>& args) {
  counter_config cfg;
  caf::actor_system sys{cfg};
  caf::raft::node_settings me;
  me.id = caf::raft::server_id{std::stoull(args.at(0))};
  me.data_dir = args.at(1);
  me.members.assign(args.begin() + 3, args.end());
  auto node = caf::raft::node::start(sys, me);
  caf::raft::settings with_lease;
  with_lease.lease_duration = with_lease.election_timeout;
  auto group = (*node)->spawn_group<exact_counter>(with_lease).value();
  auto port = static_cast<uint16_t>(std::stoul(args.at(2)));
  caf::raft::publish_group(group, port, "127.0.0.1").value();
  std::unique_ptr<admin::server> server;
  for (std::string line; std::getline(std::cin, line);) {
    std::string verb;
    size_t open = 0;
    int64_t ms = 0;
    std::istringstream{line} >> verb >> open >> ms;
    if (verb == "leads") {
      auto leads = caf::raft::ask(group, caf::raft::is_leader{});
      std::cout << (leads && *leads ? "yes" : "no") << std::endl;
    } else if (verb == "serve") {
      // With a short lifetime, keys expire as fast as they come.
      admin::server_settings http{
        .port = static_cast<uint16_t>(open),
        .json = {admin::as_json<exact_counter, deposit>("north", group)},
        .key_lifetime = harness::seconds(1)};
      server = admin::serve(**node, http).value();
      std::cout << server->address() << std::endl;
    } else {
      std::cout << rate_of_requests(group, verb, open,
                                    harness::milliseconds(ms))
                << std::endl;
    }
  }
  return 0;
}

// -- clients ------------------------------------------------------------------

struct counting_clients::impl {
  /// Waits until another increment is wanted; false at the end.
  bool take_turn() {
    std::unique_lock lock{mutex};
    wanted_more.wait(lock, [&] { return begun < wanted || is_over; });
    ++begun;
    return !is_over;
  }

  void count(const counter_handle& group) {
    while (take_turn()) {
      std::optional<uint64_t> value;
      while (!value && !is_over)
        value = try_once(group);
      std::lock_guard lock{mutex};
      if (value >= 1 && value <= answers.size())
        answers[*value - 1] = true;
      ++done;
    }
  }

  /// @returns Nothing if the increment was not done, and never will be.
  std::optional<uint64_t> try_once(const counter_handle& group) {
    auto result = caf::raft::ask(group, increment{});
    if (result)
      return *result;
    if (result.error().code != caf::raft::errc::outcome_unknown)
      return std::nullopt;
    ++fates;
    caf::raft::as_client::fate_of question{result.error().operation};
    while (!is_over)
      if (auto found = caf::raft::ask(group, question))
        return found->answer_as<uint64_t>();
    return std::nullopt;
  }

  counter_config cfg;
  caf::actor_system sys{cfg};
  std::list<caf::raft::remote_group<exact_counter>> groups;
  std::mutex mutex;
  std::condition_variable wanted_more;
  uint64_t wanted = 0;
  uint64_t begun = 0;
  std::vector<bool> answers;
  std::atomic<uint64_t> done = 0;
  std::atomic<uint64_t> fates = 0;
  std::atomic<bool> is_over = false;
  std::vector<std::thread> threads;
};

counting_clients::counting_clients(const std::vector<std::string>& addresses,
                                   size_t clients, uint64_t count)
  : impl_(std::make_unique<impl>()) {
  impl_->answers.resize(count);
  for (size_t i = 0; i < clients; ++i) {
    auto& group = impl_->groups.emplace_back(impl_->sys, addresses);
    impl_->threads.emplace_back([this, &group] { impl_->count(*group); });
  }
}

counting_clients::~counting_clients() {
  {
    std::lock_guard lock{impl_->mutex};
    impl_->is_over = true;
  }
  impl_->wanted_more.notify_all();
  for (auto& x : impl_->threads)
    x.join();
}

void counting_clients::run_until(uint64_t done,
                                 const std::function<void()>& meanwhile) {
  uint64_t before = impl_->done;
  {
    std::lock_guard lock{impl_->mutex};
    impl_->wanted = done;
  }
  impl_->wanted_more.notify_all();
  auto await_count = [&](uint64_t goal) {
    for (uint64_t seen = 0; (seen = impl_->done) < goal;)
      harness::await(
        "an increment", [&] { return impl_->done > seen; },
        harness::seconds(60));
  };
  await_count(before + (done - before) / 4);
  if (meanwhile)
    meanwhile();
  await_count(done);
}

uint64_t counting_clients::total() {
  uint64_t result = 0;
  harness::await("the counter", [&] {
    auto found = caf::raft::ask(*impl_->groups.front(), read_count{});
    result = found ? *found : 0;
    return static_cast<bool>(found);
  });
  return result;
}

uint64_t counting_clients::fates() const {
  return impl_->fates;
}

bool counting_clients::has_each_answer_once() const {
  std::lock_guard lock{impl_->mutex};
  return std::ranges::count(impl_->answers, false) == 0;
}

} // namespace bench
