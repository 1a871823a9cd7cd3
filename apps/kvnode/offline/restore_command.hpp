#pragma once

// The commands that read what a store has left (docs/operate/restore.md). Each
// takes its arguments, beginning with its name, and returns the exit status.

#include <string>
#include <vector>

namespace kvnode {

/// `kvnode restore`: begins a cluster with a backup or an archive.
int run_restore(const std::vector<std::string>& args);

/// `kvnode export`: prints the keys of a stopped member, a backup or an archive.
int run_export(const std::vector<std::string>& args);

/// `kvnode archive`: lists what an archive covers, and its large deletes.
int run_archive(const std::vector<std::string>& args);

} // namespace kvnode
