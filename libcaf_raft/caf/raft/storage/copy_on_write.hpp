#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/storage/file.hpp"

#include <string>

// Copy-on-write file systems never overwrite a block: they write its new
// content to another one. On a full disk there is no other one, so reserved
// space is of no use. btrfs can be told to overwrite the blocks of a file.

namespace caf::raft::storage {

/// On btrfs, makes a file overwritten in place, or all files that are later
/// created in a directory. Does nothing on other file systems.
/// @param target Must be empty.
void overwrite_in_place(const file& target);

/// Creates or replaces a file of zeros in real blocks, which are overwritten in
/// place. It is complete and flushed before it gets its name. Throws
/// `storage_error`: `no_space` if there is no space for it.
/// @param header Replaces the first zeros.
void create_in_place(const std::string& path, size_t size,
                     bytes_view header = {});

/// Creates LMDB's lock file if it is missing, and replaces one whose blocks
/// btrfs would copy. LMDB writes to this file through a mapping, so a missing
/// block would end the process with a SIGBUS. Throws `storage_error`:
/// `no_space` if there is no space for the file.
/// @param directory That of the LMDB environment, which this process must not
///                  have open.
void prepare_lock_file(const std::string& directory);

} // namespace caf::raft::storage
