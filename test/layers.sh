#!/usr/bin/env bash
# Shows that scripts/check-layers refuses what it should, in a small tree of sources.
set -euo pipefail
check=$(realpath -- "$(dirname -- "$0")/../scripts/check-layers")
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT

# write FILE HEADER: writes a file that includes the header, in quotes unless it has <>.
write() {
  local header=$2
  [[ $header == '<'* ]] || header=\"$header\"
  mkdir -p "$tree/${1%/*}"
  echo "#include $header" >"$tree/$1"
}

# refuses FILE HEADER REASON
refuses() {
  local output
  write "$1" "$2"
  if output=$("$check" "$tree" </dev/null) || [[ $output != *"$1:1:"*"$3"* ]]; then
    echo "$1 includes $2: expected '$3', got '$output'"
    exit 1
  fi
  rm "$tree/$1"
}

mkdir "$tree/cmake"
cp "${check%/*}/../cmake/public_headers.cmake" "$tree/cmake"
lib=libcaf_raft/caf/raft
write apps/kvnode/serve/good.cpp '<caf/raft/offline/survivors.hpp>'
write examples/x/good.cpp ../three_nodes.hpp
write $lib/server/good.cpp caf/raft/core/quorum.hpp
write libcaf_raft/released/caf/raft/detail/former.hpp caf/raft/node.hpp
"$check" "$tree" </dev/null

refuses $lib/storage/x.hpp caf/raft/offline/survivors.hpp "storage must not include offline"
refuses $lib/server/x.cpp caf/raft/node.hpp "server must not include node"
refuses $lib/server/x.cpp caf/raft/net/transport.hpp "server must not include net"
refuses $lib/status.hpp caf/raft/client.hpp "data must not include compat"
refuses $lib/http/x.cpp caf/raft/admin.hpp "http must not include admin"
refuses $lib/unlisted.hpp caf/raft/types.hpp "has no layer"
refuses $lib/unlisted/x.hpp caf/raft/types.hpp "has no layer"
refuses $lib/core/x.cpp caf/raft/detail/former.hpp "earlier releases"
refuses $lib/core/x.cpp caf/raft/core/../node.hpp "whole path"
refuses $lib/core/x.ipp caf/raft/node.hpp "has no layer"
write $lib/core/y.hpp caf/raft/core/x.hpp
refuses $lib/core/x.hpp caf/raft/core/y.hpp "circle"
rm "$tree/$lib/core/y.hpp"

store=apps/kvnode/store
refuses $store/x.cpp kvnode/serve/serve.hpp "kvnode/store must not include kvnode/serve"
refuses $store/x.cpp ../serve/serve.hpp "whole path"
refuses $store/x.cpp apps/kvnode/serve/serve.hpp "whole path"
refuses $store/x.cpp '<apps/kvnode/serve/serve.hpp>' "whole path"
refuses examples/x/x.cpp ../../$lib/core/quorum.hpp "whole path"
refuses apps/kvctl/text/x.cpp kvctl/cli/x.hpp "kvctl/text must not include kvctl/cli"
refuses apps/kvctl/unlisted/x.cpp '<string>' "has no layer"
refuses apps/kvnode/values/x.cpp '<caf/all.hpp>' "CAF belongs"
refuses apps/kvnode/serve/x.cpp caf/raft/offline/private.hpp public_headers.cmake
refuses $store/x.cpp '<caf/raft/detail/bindings.hpp>' public_headers.cmake
refuses examples/x/x.cpp '<caf/raft/offline/private.hpp>' public_headers.cmake
refuses examples/tested_x/x.cpp caf/raft/testing/private.hpp public_headers.cmake
write $store/y.hpp kvnode/store/x.hpp
refuses $store/x.hpp kvnode/store/y.hpp "circle"
write examples/x/y.hpp x.hpp
refuses examples/x/x.hpp y.hpp "circle"
