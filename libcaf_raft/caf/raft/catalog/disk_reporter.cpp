#include "caf/raft/catalog/disk_reporter.hpp"

#include "caf/raft/cluster/patience.hpp"

namespace caf::raft::in_catalog {

disk_reporter::~disk_reporter() {
  post_from_outside(client_, close_client{});
}

task<> disk_reporter::run() {
  auto me = catalog_.node.actors.me;
  auto& listed = catalog_.state.disk_problems;
  // The copy cannot tell whether a report has arrived: it lags while the disk is full.
  std::string reported;
  // A table with thousands of groups has megabytes.
  constexpr int looks_for_a_fetch = 3;
  uint64_t looks_with_problem = 0;
  auto seemed_stuck = false;
  for (;;) {
    co_await in_actor::sleep_for(self,
                                 catalog_.node.cfg.catalog.election_timeout);
    auto own = co_await in_actor::request(catalog_.own, get_state{});
    if (!own || !own->members.value)
      continue;
    report_disk report{me.id, me.incarnation, disk_problem_of(*own)};
    auto has_problem = !report.problem.empty();
    // After a pause of this process, a disk that works seems stuck for a moment.
    auto seems_stuck = has_problem && own->trouble.empty();
    if (!std::exchange(seemed_stuck, seems_stuck) && seems_stuck)
      continue;
    if (has_problem && ++looks_with_problem % looks_for_a_fetch == 0)
      co_await fetch_table(own->members.value);
    // The catalog may have the report of an earlier run.
    if (report.problem == reported
        && (!reported.empty() || !listed.contains(me.id)))
      continue;
    auto answer = co_await ask<verdict>(report, own->members.value,
                                        has_problem);
    if (answer && answer->code == errc::none)
      reported = report.problem;
  }
}

/// The read is linearizable, so it may also be the first state of the copy.
task<> disk_reporter::fetch_table(configuration_ptr nodes) {
  auto last = co_await ask<uint64_t>(last_command{}, nodes, true);
  if (!last || *last <= catalog_.state.last.value)
    co_return;
  auto whole = co_await ask<table>(whole_table{}, nodes, true);
  if (whole && whole->last > catalog_.state.last)
    on_table_(*whole);
}

template <class Answer, class Request>
task<result_of<Answer>>
disk_reporter::ask(Request x, configuration_ptr nodes, bool avoids_own) {
  std::vector<std::string> addresses;
  addresses.reserve(nodes->members.size());
  for (auto& y : nodes->members)
    if (y.id != catalog_.me() || !avoids_own)
      addresses.push_back(relay_address(y.id));
  auto& sys = self->system();
  client_ = spawn_remote_client(sys, io_thread_if_any(sys),
                                catalog_.node.others.dial, std::move(addresses),
                                {}, {own_group});
  auto others = typed_group<table>(client_);
  auto result = co_await in_actor::request(others, x);
  // The first node that answers may have a full disk, too. The leader is known a little later.
  if (!result) {
    co_await in_actor::sleep_for(
      self, catalog_.node.cfg.catalog.election_timeout / 2);
    result = co_await in_actor::request(others, x);
  }
  post(self, std::exchange(client_, nullptr), close_client{});
  co_return result;
}

} // namespace caf::raft::in_catalog
