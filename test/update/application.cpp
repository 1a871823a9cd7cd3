// The application that scripts/check-versions updates. Without VERSION_2 it is
// compiled against the previous release of the library.
//
//     application member ID DIRECTORY CLIENT_PORT RAFT_ADDRESS...
//     application client ADDRESS...
//
// Both run until SIGTERM. Each thread of the client sends its numbers in order, and
// repeats one until it is answered. So a gap is a lost command. Each member does the same
// for the groups of a catalog, which it keeps creating.

#include "caf/raft/all.hpp"
#include "caf/raft/remote_group.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <thread>
#include <vector>

namespace raft = caf::raft;

constexpr int64_t senders = 8;

struct next {
  int64_t sender = 0;
  int64_t number = 0;
};

struct receipt {
  /// The last number of the sender.
  int64_t last = 0;
  int64_t version = 0;
};

struct total {};

struct tally_v1 {
  using commands = raft::list<next>;
  using queries = raft::list<total>;
  static constexpr bool snapshots = true;

  receipt apply(raft::index_t, const next& x) {
    if (last[x.sender] + 1 == x.number)
      ++last[x.sender];
    return {last[x.sender], 1};
  }

  int64_t query(const total&) const {
    int64_t result = 0;
    for (auto& [sender, number] : last)
      result += number;
    return result;
  }

  std::map<int64_t, int64_t> last;
};

#ifdef VERSION_2

struct tally {
  using version = raft::in_machine::version<2, tally_v1>;
  using commands = raft::list<next>;
  using queries = raft::list<total>;
  static constexpr bool snapshots = true;

  void upgrade(const raft::entry_info&, tally_v1& old) {
    sum = old.query(total{});
    for (auto& [sender, number] : old.last)
      last.at(static_cast<size_t>(sender)) = number;
  }

  receipt apply(raft::index_t, const next& x) {
    auto& own = last.at(static_cast<size_t>(x.sender));
    if (own + 1 == x.number) {
      ++own;
      ++sum;
    }
    return {own, 2};
  }

  int64_t query(const total&) const {
    return sum;
  }

  int64_t sum = 0;
  std::vector<int64_t> last = std::vector<int64_t>(senders);
};

#else

using tally = tally_v1;

#endif

CAF_RAFT_REGISTER(tally)

namespace {

sigset_t stop_signal;

void await_stop() {
  auto which = 0;
  sigwait(&stop_signal, &which);
}

using catalog_handle = raft::in_catalog::handle_of<tally>;

/// Sends the next number to each group in turn, and creates one in each round.
void use_catalog(const std::stop_token& stop, const catalog_handle& catalog,
                 int64_t sender, const std::string& notes) {
  constexpr size_t most_new_groups = 10;
  std::ifstream earlier{notes};
  std::vector<int64_t> seen{std::istream_iterator<int64_t>{earlier}, {}};
  for (auto limit = seen.size() + most_new_groups; !stop.stop_requested();) {
    if (seen.size() < limit
        && raft::ask(catalog,
                     raft::in_catalog::create{std::to_string(seen.size())}))
      seen.push_back(0);
    for (size_t i = 0; i < seen.size() && !stop.stop_requested(); ++i) {
      auto group = raft::ask(catalog,
                             raft::in_catalog::open{std::to_string(i)});
      auto answer = group ? raft::ask(*group, next{sender, seen[i] + 1})
                          : group.error();
      if (answer && std::exchange(seen[i], answer->last) >= answer->last) {
        fmt::print(stderr, "group {} has lost a command\n", i);
        std::_Exit(1);
      }
    }
#ifdef VERSION_2
    std::ignore = raft::ask(catalog, raft::in_catalog::drop_versions{2});
    if (auto plan = raft::ask(catalog, raft::in_catalog::get_overview{});
        plan && plan->oldest_version == 2)
      fmt::print(stderr, "none of {} groups needs version 1\n", plan->groups);
#endif
  }
  std::ofstream later{notes};
  for (auto x : seen)
    later << x << '\n';
}

/// Prints its total at the end.
int member(caf::actor_system& sys, const std::vector<std::string>& args) {
  raft::node_settings me;
  me.id = raft::server_id{std::stoul(args.at(0))};
  me.data_dir = args.at(1);
  me.members = {args.begin() + 3, args.end()};
  me.log_lines = [](const raft::log_line& x) {
    fmt::print(stderr, "group {}: {}\n", x.group.value, x.text);
  };
  raft::settings cfg;
  cfg.snapshot_entries = 1000;
  auto node = raft::node::start(sys, me);
  auto group = (*node)->spawn_group<tally>(cfg);
  auto port = static_cast<uint16_t>(std::stoul(args.at(2)));
  raft::publish_group(*group, port, "127.0.0.1").value();
  std::jthread user{use_catalog, *(*node)->spawn_catalog<tally>(),
                    static_cast<int64_t>(me.id.value), me.data_dir + ".seen"};
  await_stop();
  user = {};
  auto sum = raft::ask(*group, total{});
  fmt::print("{}\n", sum ? *sum : -1);
  return (*node)->stop(std::chrono::seconds(10)) ? 0 : 1;
}

/// Prints how many commands each version has acknowledged.
int client(caf::actor_system& sys, const std::vector<std::string>& addresses) {
  raft::remote_group<tally> group{sys, addresses};
  std::atomic<bool> stops = false;
  std::array<std::atomic<int64_t>, 2> done{};
  auto send = [&](int64_t sender) {
    for (receipt seen{0, 1}; !stops;) {
      auto answer = raft::ask(*group, next{sender, seen.last + 1});
      while (!answer)
        answer = raft::ask(*group, next{sender, seen.last + 1});
      if (answer->last != seen.last + 1 || answer->version < seen.version) {
        fmt::print(stderr, "number {} of version {} follows {} of version {}\n",
                   answer->last, answer->version, seen.last, seen.version);
        std::_Exit(1);
      }
      seen = *answer;
      ++done.at(static_cast<size_t>(seen.version - 1));
    }
  };
  std::vector<std::thread> threads;
  for (int64_t i = 0; i < senders; ++i)
    threads.emplace_back(send, i);
  await_stop();
  stops = true;
  for (auto& x : threads)
    x.join();
  fmt::print("{} {}\n", done[0].load(), done[1].load());
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  if (argc < 3)
    return 2;
  sigemptyset(&stop_signal);
  sigaddset(&stop_signal, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &stop_signal, nullptr);
  caf::actor_system_config cfg;
  raft::configure(cfg);
  caf::actor_system sys{cfg};
  std::vector<std::string> args{argv + 2, argv + argc};
  return argv[1] == std::string{"member"} ? member(sys, args)
                                          : client(sys, args);
}
