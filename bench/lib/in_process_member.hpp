#pragma once

#include <string>
#include <vector>

namespace bench {

/// The main function of a member of an `in_process_cluster` with libcaf_raft: a
/// durable node with default settings, whose state machine keeps the last
/// value.
/// @param args ID ADDRESS,ADDRESS,ADDRESS DIR
/// @returns The exit code, once stdin has ended.
int become_member(const std::vector<std::string>& args,
                  bool client_on_io_thread);

} // namespace bench
