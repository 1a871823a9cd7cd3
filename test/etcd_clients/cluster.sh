# Three members of kvnode or of etcd, for scripts that run etcd's clients. Source it after
# scripts/lib.sh.

kvnode=${KVNODE:-$root/build/kvnode}
# The scheme of the members that get the flags of etcd.
over=http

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
  ln -s "$(realpath -m "$kvnode")" "$work/etcd"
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

# identity_flags SERVER ID: prints the flags of etcd that a restore takes, too.
identity_flags() {
  local id all=()
  for id in 1 2 3; do all+=("etcd-$id=$over://127.0.0.1:$(($(client_port "$1" "$id") + 1))"); done
  echo "--name etcd-$2 --data-dir $work/$1$2 --initial-cluster $(IFS=,; echo "${all[*]}")" \
    "--initial-advertise-peer-urls ${all[$2 - 1]#*=}"
}

# start_member SERVER ID [OPTION...]: if `as_etcd` names a program, it gets the flags of etcd.
start_member() {
  local id port peers=()
  for id in 1 2 3; do peers+=("127.0.0.1:$(($(client_port "$1" "$id") + 1))"); done
  port=$(client_port "$1" "$2")
  if [[ $1 != etcd && ! ${as_etcd-} ]]; then
    start "$1$2" "$kvnode" --id "$2" --cluster "$(IFS=,; echo "${peers[*]}")" \
      --port "$port" --data-dir "$work/$1$2" "${@:3}"
  else
    start "$1$2" "${as_etcd:-etcd}" $(identity_flags "$1" "$2") \
      --listen-peer-urls "$over://${peers[$2 - 1]}" \
      --{listen,advertise}-client-urls="$over://127.0.0.1:$port" "${@:3}"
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
  curl --silent --fail --insecure --max-time 5 --data "${3:-{\}}" "$over://127.0.0.1:$1/v3/$2"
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

# enable_users ENDPOINT PREFIX: adds root, and `app` for that prefix. The passwords are `secret`.
enable_users() {
  local words
  for words in 'user add '{root,app}:secret 'role add app' 'user grant-role app app' \
    "role grant-permission app readwrite $2 --prefix" 'auth enable'; do
    etcdctl --endpoints "$1" $words &>>"$work/users.log" || fail "$words fails"
  done
}

# debian_go ARGUMENT...: runs Go with Debian's libraries.
debian_go() {
  GO111MODULE=off GOPATH=/usr/share/gocode GOFLAGS='' go "$@"
}
