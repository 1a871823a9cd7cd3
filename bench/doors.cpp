// Sends the same commands through each way that the manual offers, in turns, to three
// nodes in this process. A further way needs a row in `ways_into`.

#include "lib/door_counter.hpp"
#include "lib/figures.hpp"

#include "../examples/free_address.hpp"

#include "caf/raft/remote_group.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <unistd.h>

#include <array>
#include <ctime>
#include <filesystem>
#include <functional>
#include <stdexcept>

using namespace bench;

namespace {

namespace raft = caf::raft;

using steady = std::chrono::steady_clock;
using typed_handles = std::vector<raft::group_of<door_counter>>;

constexpr std::chrono::seconds patience{10};

struct byte_counter final : raft::state_machine {
  raft::bytes apply(raft::index_t, raft::bytes_view) override {
    return raft::bytes(sizeof(int64_t));
  }

  raft::bytes query(raft::bytes_view) override {
    return {};
  }

  bool quick() const override {
    return true;
  }
};

struct own_system {
  struct config : caf::actor_system_config {
    config() {
      raft::configure(*this);
    }
  };

  config cfg;
  caf::actor_system sys{cfg};
};

/// Each group exists twice: with a typed machine, and with bytes. The handles at members
/// belong to one node after the other, whichever leads.
struct three_nodes {
  three_nodes(const options& opts, size_t groups)
    : dir((opts.dir.empty() ? std::filesystem::temp_directory_path()
                            : std::filesystem::path{opts.dir})
          / fmt::format("doors-{}", getpid())) {
    for (uint64_t id = 1; id <= addresses.size(); ++id)
      start_node(id, groups);
    for (uint64_t i = 0; i < groups; ++i)
      start_group(raft::group_id{i + 1}, raft::group_id{groups + i + 1});
  }

  ~three_nodes() {
    clients.clear();
    for (auto& x : nodes)
      x->stop({});
    nodes.clear();
    std::error_code ignored;
    std::filesystem::remove_all(dir, ignored);
  }

  void start_node(uint64_t id, size_t groups) {
    raft::node_settings me{.id = raft::server_id{id}, .members = {}};
    for (auto& x : addresses)
      me.members.push_back(x.text());
    me.data_dir = dir / std::to_string(id);
    me.bootstrap_wait = {};
    me.max_groups = std::max(me.max_groups, static_cast<unsigned>(2 * groups));
    nodes.push_back(raft::node::start(inside.sys, me).value());
    ports.push_back(*raft::port_for_groups::open(inside.sys, 0, "127.0.0.1"));
    published.push_back(fmt::format("127.0.0.1:{}", ports.back().number()));
  }

  void start_group(raft::group_id id, raft::group_id for_bytes) {
    for (size_t i = 0; i < nodes.size(); ++i) {
      auto x = *nodes[i]->spawn_group<door_counter>({}, id);
      auto y = *nodes[i]->spawn_group(
        [] { return std::make_unique<byte_counter>(); }, {}, for_bytes);
      ports[i].publish(x).value();
      if (i == (id.value - 1) % nodes.size()) {
        typed.push_back(x);
        untyped.push_back(y);
      }
    }
    remote.push_back(*clients.emplace_back(outside.sys, published, id));
  }

  std::filesystem::path dir;
  std::array<free_address, 3> addresses;
  own_system inside;
  own_system outside;
  std::vector<std::unique_ptr<raft::node>> nodes;
  std::vector<raft::port_for_groups> ports;
  std::vector<std::string> published;
  std::vector<raft::remote_group<door_counter>> clients;
  std::vector<raft::group_actor> untyped;
  typed_handles typed;
  typed_handles remote;
};

// -- the ways -----------------------------------------------------------------

/// One measurement: so many commands are under way, for one group after the other.
struct turn {
  size_t under_way = 0;
  steady::time_point end;
  size_t committed = 0;
  size_t failed = 0;
};

void send_bytes(const std::vector<raft::group_actor>& groups, turn& x) {
  caf::scoped_actor self{groups[0].home_system()};
  auto me = caf::actor_cast<raft::client_actor>(self);
  for (size_t sent = 0, answered = 0;; ++answered) {
    for (; steady::now() < x.end && sent < answered + x.under_way; ++sent)
      raft::post_from_outside(groups[sent % groups.size()],
                              raft::submit{{},
                                           raft::request_kind::command,
                                           raft::bytes(sizeof(int64_t)),
                                           patience,
                                           me});
    if (answered == sent)
      return;
    self->receive([&](const raft::outcome& y) {
      ++(y.code == raft::errc::none ? x.committed : x.failed);
    });
  }
}

/// @tparam Before What precedes each command.
template <class... Before>
void send_typed(const typed_handles& groups, turn& x) {
  size_t sent = 0;
  std::function<void(caf::event_based_actor*)> send = [&](auto* self) {
    auto count = [&, self](size_t& in) {
      ++in;
      if (steady::now() < x.end)
        send(self);
    };
    self
      ->request(groups[sent++ % groups.size()], patience, Before{}...,
                add_amount{1})
      .then([&, count](int64_t) { count(x.committed); },
            [&, count](const caf::error&) { count(x.failed); });
  };
  auto& sys = groups[0].home_system();
  caf::scoped_actor {
    sys
    } -> wait_for(sys.spawn([&](caf::event_based_actor* self) {
      while (sent < x.under_way)
        send(self);
    }));
}

struct way {
  std::string name;
  /// Returns when all commands are answered.
  std::function<void(turn&)> run;
  /// The way that it is compared with.
  std::string base = "bytes";
};

std::vector<way> ways_into(const three_nodes& all) {
  return {
    {"bytes", [&](turn& x) { send_bytes(all.untyped, x); }},
    {"typed", [&](turn& x) { send_typed(all.typed, x); }},
    {"once", [&](turn& x) { send_typed<raft::as_client::once>(all.typed, x); }},
    {"remote", [&](turn& x) { send_typed(all.remote, x); }},
  };
}

// -- measuring ----------------------------------------------------------------

turn measure(const way& by, const options& opts, size_t under_way,
             figures& to) {
  auto start = steady::now();
  auto cpu_before = std::clock();
  turn x{under_way, start + opts.span};
  by.run(x);
  auto cpu = static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC;
  auto committed = static_cast<double>(x.committed);
  to.add(by.name,
         committed
           / std::chrono::duration<double>(steady::now() - start).count());
  to.add(by.name + "_cpu_us", 1e6 * cpu / std::max(committed, 1.0));
  to.add(by.name + "_failed", static_cast<double>(x.failed));
  return x;
}

/// Waits for the elections, wakes the groups and opens the sessions.
void warm_up(const way& by, const options& opts, size_t under_way) {
  figures ignored;
  for (auto attempt = 0; attempt < 10; ++attempt)
    if (auto x = measure(by, opts, under_way, ignored);
        x.failed == 0 && x.committed > 0)
      return;
  throw std::runtime_error{"commands keep failing: " + by.name};
}

void compare(const std::vector<way>& ways, const options& opts,
             size_t under_way) {
  for (auto& x : ways)
    warm_up(x, opts, under_way);
  figures got;
  for (size_t run = 0; run < opts.runs; ++run)
    for (auto& x : ways)
      measure(x, opts, under_way, got);
  constexpr auto row = "{:9} | {:26} | {:22} | {:14} | {}\n";
  fmt::print(row, "way", "commits/s", "us of CPU for each", "failed",
             "relative rate");
  for (auto& x : ways)
    fmt::print(row, x.name, got.show(x.name, 0),
               got.show(x.name + "_cpu_us", 1), got.show(x.name + "_failed", 0),
               got.has(x.base) ? fmt::format(
                 "{:.2f} of {}", got.ratio_of(x.name, x.base), x.base)
                               : "");
  fmt::print("the CPU time is that of the clients and of all three members\n");
  got.print_json(opts, "doors");
}

} // namespace

int main(int argc, char** argv) {
  size_t groups = 1;
  size_t under_way = 256;
  std::vector<std::string> only;
  return answer(
    argc, argv, "How fast is each way to send a command?",
    [&](const options& opts) {
      three_nodes all{opts, groups};
      auto ways = ways_into(all);
      std::erase_if(ways, [&](auto& x) {
        return !only.empty() && std::ranges::count(only, x.name) == 0;
      });
      if (ways.size() < only.size())
        throw std::runtime_error{"--only names an unknown way"};
      compare(ways, opts, under_way);
    },
    [&](CLI::App& app) {
      app.add_option("--groups", groups, "Number of groups")
        ->check(CLI::Range(1, 10'000));
      app.add_option("--under-way", under_way, "Number of open commands")
        ->check(CLI::Range(1, 16'384));
      app.add_option("--only", only, "Measure only these ways");
    });
}
