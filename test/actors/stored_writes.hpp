#pragma once

#include "actors/net_fakes.hpp"
#include "caf/raft/node/disk_actors.hpp"
#include "caf/raft/testing/sim_disk.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace net {

/// What a log actor reports about one write.
struct stored_reports {
  std::vector<term_stored> terms;
  std::vector<log_stored> writes;
};

/// @returns The reports of a real log actor, since nothing else can make a
/// `durable`.
inline stored_reports reports_of(virtual_process& process,
                                 const log_write& write) {
  testing::sim_disk disk{server_id{1}, incarnation_t{11}};
  auto& sys = process.sys.system();
  collector<term_stored, log_stored> listener{sys};
  auto real = spawn_log_actor(sys, placement::scheduled, disk.open(), logger{},
                              fatal_handler{});
  process.tell(real, recover_group{write.group, 0, listener.as<log_client>()});
  process.tell(real,
               report_stored{write.group, listener.as<stored_listener>()});
  process.tell(real, store{write});
  return {listener.take<term_stored>(), listener.take<log_stored>()};
}

/// @returns The report that all writes of group 1 up to this one are durable.
inline log_stored stored_up_to(virtual_process& process, write_id newest) {
  log_write last;
  last.group = group_id{1};
  last.number = newest;
  auto said = reports_of(process, last).writes;
  REQUIRE(said.size() == 1);
  return said.front();
}

} // namespace net
