# Three members of kvnode or of etcd, for scripts that run etcd's clients. Source it after
# scripts/lib.sh.

# isolate ARGUMENT...: starts the calling script again in a network namespace that has only
# a loopback interface. Programs can use etcd's usual ports there, and disturb nothing.
isolate() {
  if [[ ! ${CAF_RAFT_ISOLATED-} ]]; then
    local as=()
    ((EUID == 0)) || as=(--map-current-user --keep-caps)
    CAF_RAFT_ISOLATED=1 exec unshare --net "${as[@]}" "$script" "$@"
  fi
  PATH=$PATH:/usr/sbin ip link set lo up
  work=$(mktemp -d)
  declare -gA pids
  trap clean_up EXIT
}

# install_missing PACKAGE...
install_missing() {
  scripts/setup packages "$@" >&2
}

clean_up() {
  local name
  for name in "${!pids[@]}"; do stop "$name"; done
  rm -rf "$work"
}

fail() {
  tail -n 15 "$work"/*.log >&2
  die "$@"
}

# start NAME COMMAND...
start() {
  "${@:2}" >>"$work/$1.log" 2>&1 &
  pids[$1]=$!
}

# stop NAME: kills a process and its descendants.
stop() {
  local all
  mapfile -t all < <(family "${pids[$1]}")
  { kill -KILL "${all[@]}"; wait "${pids[$1]}"; } 2>/dev/null || true
  unset "pids[$1]"
}

family() {
  local child
  echo "$1"
  for child in $(cat /proc/"$1"/task/*/children 2>/dev/null); do family "$child"; done
}

# client_port SERVER ID: member 1 of the server that is tested has etcd's usual port.
client_port() {
  echo $(($2 * 10000 - 10000 + 2379 + ($(is_tested "$1") ? 0 : 100)))
}

is_tested() {
  [[ $1 == "${server:-kvnode}" ]] && echo 1 || echo 0
}

# endpoints_of SERVER
endpoints_of() {
  local id all=()
  for id in 1 2 3; do all+=("127.0.0.1:$(client_port "$1" "$id")"); done
  (IFS=,; echo "${all[*]}")
}

# start_member SERVER ID [OPTION...]
start_member() {
  local id port peers=() named=()
  for id in 1 2 3; do
    peers+=("127.0.0.1:$(($(client_port "$1" "$id") + 1))")
    named+=("etcd-$id=http://${peers[-1]}")
  done
  port=$(client_port "$1" "$2")
  local IFS=,
  if [[ $1 == kvnode ]]; then
    start "$1$2" "${KVNODE:-$root/build/kvnode}" --id "$2" --cluster "${peers[*]}" \
      --port "$port" --data-dir "$work/$1$2" "${@:3}"
  else
    start "$1$2" etcd --name "etcd-$2" --data-dir "$work/$1$2" \
      --initial-cluster "${named[*]}" --listen-peer-urls "http://${peers[$2 - 1]}" \
      --initial-advertise-peer-urls "http://${peers[$2 - 1]}" \
      --listen-client-urls "http://127.0.0.1:$port" \
      --advertise-client-urls "http://127.0.0.1:$port" "${@:3}"
  fi
}

# start_cluster SERVER [OPTION...]: returns when all members have told their addresses.
start_cluster() {
  local id
  for id in 1 2 3; do start_member "$1" "$id" "${@:2}"; done
  for id in 1 2 3; do
    within 60 knows_all "$(client_port "$1" "$id")" || fail "$1 does not start"
  done
}

knows_all() {
  gateway "$1" cluster/member/list | jq -e '[.members[].clientURLs[]?] | length == 3' \
    && gateway "$1" kv/range '{"key":"AA=="}'
} >/dev/null 2>&1

# gateway PORT PATH [BODY]
gateway() {
  curl --silent --fail --max-time 5 --data "${3:-{\}}" "http://127.0.0.1:$1/v3/$2"
}

# leader_of SERVER: prints the id of the member that leads.
leader_of() {
  local id
  for id in 1 2 3; do
    if gateway "$(client_port "$1" "$id")" maintenance/status \
      | jq -e '.leader == .header.member_id' >/dev/null; then
      echo "$id"
      return
    fi
  done
  return 1
}

# debian_go ARGUMENT...: runs Go with Debian's libraries.
debian_go() {
  GO111MODULE=off GOPATH=/usr/share/gocode GOFLAGS='' go "$@"
}
