#pragma once

// Each family of commands has one file in this folder, with its parameters, their
// checks, its requests and its output.

#include "kvctl/cli/command.hpp"

namespace kvctl {

command_list key_commands();
command_list watch_commands();
command_list txn_commands();
command_list lock_commands();
command_list lease_commands();
command_list backup_commands();
command_list import_commands();
command_list member_commands();
command_list pod_commands();
command_list leader_commands();
command_list status_commands();
command_list group_commands();
command_list catalog_commands();
/// The subcommands of `catalog` that have a file.
command_list catalog_backup_commands();
command_list support_commands();
command_list compare_commands();
command_list endpoint_commands();

/// Returns the commands of all families, in the order of the help.
inline command_list all_commands() {
  command_list result;
  for (auto* family :
       {&key_commands, &watch_commands, &txn_commands, &lock_commands,
        &lease_commands, &backup_commands, &import_commands, &member_commands,
        &leader_commands, &status_commands, &group_commands, &catalog_commands,
        &support_commands, &compare_commands, &endpoint_commands,
        &pod_commands})
    for (auto& x : family())
      result.push_back(std::move(x));
  return result;
}

} // namespace kvctl
