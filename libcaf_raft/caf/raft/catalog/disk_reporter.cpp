#include "caf/raft/catalog/disk_reporter.hpp"

#include "caf/raft/cluster/patience.hpp"

namespace caf::raft::in_catalog {

disk_reporter::~disk_reporter() {
  post_from_outside(client_, close_client{});
}

task<> disk_reporter::run() {
  auto me = catalog_.node.actors.me;
  auto& listed = catalog_.state.disk_problems;
  std::string reported;
  for (;;) {
    co_await in_actor::sleep_for(self,
                                 catalog_.node.cfg.catalog.election_timeout);
    auto own = co_await in_actor::request(catalog_.own, get_state{});
    if (!own || !own->members.value)
      continue;
    report_disk report{me.id, me.incarnation, disk_problem_of(*own)};
    // The catalog may have the report of an earlier run.
    if (report.problem == reported
        && (!reported.empty() || !listed.contains(me.id)))
      continue;
    auto is_taken = co_await send(report, own->members.value);
    if (is_taken)
      reported = report.problem;
  }
}

task<bool> disk_reporter::send(report_disk x, configuration_ptr nodes) {
  std::vector<std::string> addresses;
  addresses.reserve(nodes->members.size());
  for (auto& y : nodes->members)
    if (y.id != x.node || x.problem.empty())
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
  co_return result && result->code == errc::none;
}

} // namespace caf::raft::in_catalog
