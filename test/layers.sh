#!/usr/bin/env bash
# Shows that scripts/check-layers refuses what it should, in a small tree of sources.
set -euo pipefail
check=$(realpath -- "$(dirname -- "$0")/../scripts/check-layers")
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT

# write FILE HEADER: writes a file, relative to caf/raft/, that includes the header.
write() {
  local file=$tree/libcaf_raft/caf/raft/$1
  mkdir -p "${file%/*}"
  echo "#include \"caf/raft/$2\"" >"$file"
}

# refuses FILE HEADER REASON
refuses() {
  local output
  write "$1" "$2"
  if output=$("$check" "$tree" </dev/null) || [[ $output != *"$1:1:"*"$3"* ]]; then
    echo "$1 includes $2: expected '$3', got '$output'"
    exit 1
  fi
  rm "$tree/libcaf_raft/caf/raft/$1"
}

write server/good.cpp core/quorum.hpp
write ../../released/caf/raft/detail/former.hpp node.hpp
"$check" "$tree" </dev/null

refuses storage/x.hpp offline/survivors.hpp "storage must not include offline"
refuses server/x.cpp node.hpp "server must not include node"
refuses server/x.cpp net/transport.hpp "server must not include net"
refuses status.hpp client.hpp "data must not include compat"
refuses http/x.cpp admin.hpp "http must not include admin"
refuses unlisted.hpp types.hpp "has no layer"
refuses unlisted/x.hpp types.hpp "has no layer"
refuses core/x.cpp detail/former.hpp "earlier releases"
refuses core/x.cpp core/../node.hpp "whole path"
refuses core/x.ipp node.hpp "has no layer"
write core/y.hpp core/x.hpp
refuses core/x.hpp core/y.hpp "circle"
