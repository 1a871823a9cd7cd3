// Three nodes with many busy groups, for bench/compare_releases:
//
//     PROGRAM GROUPS DIRECTORY ADDRESS ADDRESS ADDRESS
//
// Answers each line "fixed MILLISECONDS" or "leaders MILLISECONDS" with the commits a
// second.

#include "../../lib/group_hosts.hpp"

#include <iostream>

int main(int argc, char** argv) {
  if (argc != 6)
    return 2;
  bench::group_hosts all{
    {1, 2, 3}, std::stoul(argv[1]), argv[2], {argv + 3, argv + argc}};
  all.ask_each(caf::raft::request_kind::command);
  std::string to;
  for (int64_t span = 0; std::cin >> to >> span;) {
    if (to == "leaders")
      all.turn_to_leaders();
    else
      all.turn_to_fixed_nodes();
    std::cout << all.commit_for(std::chrono::milliseconds(span)) << std::endl;
  }
}
