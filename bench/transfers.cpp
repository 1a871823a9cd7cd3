// Compares commands that send a message to a random other group with plain commands, in a
// catalog on three nodes in this process. Also compares the idle cost before and after.

#include "lib/figures.hpp"
#include "lib/transfer_branch.hpp"

#include "../examples/free_address.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <random>
#include <thread>

using namespace bench::transfers;

namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

double cpu_seconds() {
  return static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
}

class bank {
public:
  bank(const bench::options& opts, size_t count)
    : span_(opts.span),
      dir_((opts.dir.empty() ? std::filesystem::temp_directory_path()
                             : std::filesystem::path{opts.dir})
           / fmt::format("transfers-{}", getpid())) {
    std::vector<raft::in_catalog::handle_of<branch>> catalogs;
    for (uint64_t id = 1; id <= addresses_.size(); ++id) {
      raft::node_settings me{.id = raft::server_id{id}, .members = {}};
      for (auto& x : addresses_)
        me.members.push_back(x.text());
      me.data_dir = dir_ / std::to_string(id);
      me.bootstrap_wait = {};
      me.max_groups = std::max(me.max_groups, static_cast<unsigned>(count + 1));
      nodes_.push_back(raft::node::start(sys_, me).value());
      catalogs.push_back(*nodes_.back()->spawn_catalog<branch>(
        {.groups = {.request_timeout = 30s},
         .catalog = {.request_timeout = 30s}}));
    }
    for (size_t i = 0; i < count; ++i) {
      auto& catalog = catalogs[i % catalogs.size()];
      auto name = std::to_string(i);
      raft::ask(catalog, raft::in_catalog::create{name}).value();
      groups_.push_back(*raft::ask(catalog, raft::in_catalog::open{name}));
    }
  }

  ~bank() {
    for (auto& x : nodes_)
      x->stop({});
    nodes_.clear();
    std::error_code ignored;
    std::filesystem::remove_all(dir_, ignored);
  }

  /// Counts the credits that have arrived, and the time until all are acknowledged.
  void measure(bool sends, size_t under_way, bench::figures& to) {
    auto before = money();
    auto start = steady::now();
    auto cpu = cpu_seconds();
    load(sends, under_way, start + span_);
    for (auto& x : groups_)
      while (raft::ask(x, raft::get_state{})->symptoms.outbox.messages > 0)
        std::this_thread::sleep_for(1ms);
    std::chrono::duration<double> time = steady::now() - start;
    cpu = cpu_seconds() - cpu;
    auto count = static_cast<double>(money() - before);
    std::string name = sends ? "transfers" : "plain";
    to.add(name, count / time.count());
    to.add(name + "_cpu_us", 1e6 * cpu / std::max(count, 1.0));
  }

private:
  struct config : caf::actor_system_config {
    config() {
      raft::configure(*this);
    }
  };

  int64_t money() const {
    int64_t result = 0;
    for (auto& x : groups_)
      result += *raft::ask(x, balance{});
    return result;
  }

  void load(bool sends, size_t under_way, steady::time_point end) {
    size_t sent = 0;
    std::function<void(caf::event_based_actor*)> send = [&](auto* self) {
      if (sent >= under_way && steady::now() >= end)
        return;
      auto request = [&](const auto& x) {
        self->request(groups_[sent++ % groups_.size()], caf::infinite, x)
          .then([&send, self](int64_t) { send(self); },
                [&send, self](const caf::error&) { send(self); });
      };
      if (sends)
        request(transfer{std::to_string(random_() % groups_.size())});
      else
        request(credit{});
    };
    caf::scoped_actor waiting{sys_};
    waiting->wait_for(sys_.spawn([&](caf::event_based_actor* self) {
      while (sent < under_way)
        send(self);
    }));
  }

  steady::duration span_;
  std::filesystem::path dir_;
  std::array<free_address, 3> addresses_;
  std::minstd_rand random_{std::random_device{}()};
  config cfg_;
  caf::actor_system sys_{cfg_};
  std::vector<std::unique_ptr<raft::node>> nodes_;
  std::vector<raft::group_of<branch>> groups_;
};

/// Adds the milliseconds of CPU in each idle second.
void measure_idle(const bench::options& opts, const char* name,
                  bench::figures& to) {
  // Groups fall asleep, and the nodes balance their leaders.
  std::this_thread::sleep_for(5 * opts.span);
  for (size_t run = 0; run < opts.runs; ++run) {
    auto before = cpu_seconds();
    std::this_thread::sleep_for(opts.span);
    to.add(name, 1e3 * (cpu_seconds() - before)
                   / std::chrono::duration<double>(opts.span).count());
  }
}

void compare(const bench::options& opts, size_t groups, size_t under_way,
             bool idles) {
  bank all{opts, groups};
  bench::figures got;
  bench::figures warm_up;
  all.measure(false, under_way, warm_up);
  if (idles)
    measure_idle(opts, "idle_before", got);
  all.measure(true, under_way, warm_up);
  if (idles) {
    measure_idle(opts, "idle_after", got);
    fmt::print("ms of CPU in an idle second: {} before the first message, {} "
               "afterwards\n",
               got.show("idle_before", 1), got.show("idle_after", 1));
    return got.print_json(opts, "transfers");
  }
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto sends : {false, true})
      all.measure(sends, under_way, got);
  for (std::string name : {"plain", "transfers"})
    fmt::print("{:9} | {} a second | {} us of CPU for each\n", name,
               got.show(name, 0), got.show(name + "_cpu_us", 1));
  fmt::print("transfers in plain commands: {:.2f}\n",
             got.ratio_of("transfers", "plain"));
  got.print_json(opts, "transfers");
}

} // namespace

int main(int argc, char** argv) {
  size_t groups = 100;
  size_t under_way = 2048;
  auto idles = false;
  return bench::answer(
    argc, argv, "What does a message between groups cost?",
    [&](const bench::options& opts) {
      compare(opts, opts.smoke ? 3 : groups, under_way, idles);
    },
    [&](CLI::App& app) {
      app.add_option("--groups", groups, "Number of groups")
        ->check(CLI::Range(1, 10'000));
      app.add_option("--under-way", under_way, "Number of open commands")
        ->check(CLI::Range(1, 16'384));
      app.add_flag("--idle", idles, "Measure the idle cost instead");
    });
}
