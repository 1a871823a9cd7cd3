// A client of the bank, in a process of its own. client.py does the same by JSON.

#include "branch.hpp"

#include "caf/raft/remote_catalog.hpp"
#include "caf/raft/task.hpp"

#include <fmt/format.h>

#include <random>

using raft::in_actor::request;
using raft::in_actor::task;
using catalog = raft::in_catalog::handle_of<branch>;
using branches = std::vector<std::pair<std::string, raft::group_of<branch>>>;

/// Creates the branches b0, b1 and so on, and puts 1,000 into an account of each.
task<uint64_t> found([[maybe_unused]] caf::event_based_actor* self,
                     catalog bank, uint64_t count) {
  deposit capital{"main", 1000};
  for (uint64_t i = 0; i < count; ++i) {
    raft::in_catalog::create wanted{fmt::format("b{}", i)};
    auto created = co_await request(bank, wanted);
    raft::in_catalog::open which{created->name};
    auto group = co_await request(bank, which);
    auto balance = co_await request(*group, capital);
    balance.value();
  }
  co_return capital.amount* count;
}

task<branches> open_all([[maybe_unused]] caf::event_based_actor* self,
                        catalog bank) {
  raft::in_catalog::list everything;
  auto listed = co_await request(bank, everything);
  branches result;
  for (auto& x : *listed) {
    raft::in_catalog::open which{x.name};
    auto group = co_await request(bank, which);
    result.emplace_back(x.name, *group);
  }
  if (result.empty())
    throw std::runtime_error{"the bank has no branches"};
  co_return result;
}

/// Makes random transfers, one after the other. Returns how many are confirmed.
task<uint64_t> pay([[maybe_unused]] caf::event_based_actor* self, branches all,
                   uint64_t count) {
  std::minstd_rand random{std::random_device{}()};
  uint64_t confirmed = 0;
  for (uint64_t i = 0; i < count; ++i) {
    transfer x{"main", all[random() % all.size()].first, "main",
               static_cast<uint32_t>(1 + random() % 20)};
    auto is_covered = co_await request(all[random() % all.size()].second, x);
    confirmed += is_covered && *is_covered ? 1 : 0;
  }
  co_return confirmed;
}

/// The sum lacks the money that is on its way between two branches.
task<uint64_t> sum_up([[maybe_unused]] caf::event_based_actor* self,
                      branches all) {
  uint64_t sum = 0;
  for (auto& x : all) {
    auto money = co_await request(x.second, total{});
    sum += *money;
  }
  co_return sum;
}

int main(int argc, char** argv) try {
  using raft::in_actor::run;
  std::string command = argc > 2 ? argv[2] : "";
  if (argc == 4 ? command != "found" && command != "pay" : command != "total")
    throw std::runtime_error{
      "usage: bank-client ADDRESS found BRANCHES | pay COUNT | total"};
  caf::actor_system_config cfg;
  raft::configure(cfg);
  caf::actor_system sys{cfg};
  raft::remote_catalog<branch> bank{sys, {argv[1]}};
  if (command == "found")
    fmt::print("{}\n", run(sys, found, *bank, std::stoul(argv[3])));
  else if (command == "pay")
    fmt::print("{}\n",
               run(sys, pay, run(sys, open_all, *bank), std::stoul(argv[3])));
  else
    fmt::print("{}\n", run(sys, sum_up, run(sys, open_all, *bank)));
} catch (const std::exception& ex) {
  fmt::print(stderr, "{}\n", ex.what());
  return 1;
}
