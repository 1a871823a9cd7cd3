#pragma once

#include "kvnode/offline/moment.hpp"
#include "kvnode/options/arguments.hpp"

#include <optional>

namespace kvnode {

/// `--until`, for the commands that read an archive.
inline option_row until_option(std::optional<moment>& to) {
  auto take = [&to](const std::string& text) {
    to = parse_moment(text);
    if (!to)
      refuse_value(text, "a revision, or a time with its zone such as "
                         "2030-01-31T14:05:00Z or 2030-01-31T15:05:00+01:00");
  };
  return {"--until",
          {"TIME|REVISION", take},
          "The last revision or time of an archive to include [its end]"};
}

/// `--skip-hash-check`, for the commands that read a snapshot of etcd.
inline option_row skip_hash_option(bool& to) {
  return {
    "--skip-hash-check", flag_for(to),
    "Accept a database of etcd without a checksum, such as member/snap/db"};
}

} // namespace kvnode
