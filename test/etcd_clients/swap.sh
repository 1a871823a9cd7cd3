# Three members of etcd, with users and the command lines of kubeadm, get another binary and
# then their own again (docs/store/moving.md).

source test/etcd_clients/etcdctl.sh

# peer_flags ID LAST_ID
peer_flags() {
  local id all=()
  for id in $(seq "$2" -1 1); do all+=("m$id=https://127.0.0.1:${id}380"); done
  echo "--name=m$1 --data-dir=$work/m$1 --initial-cluster=$(IFS=,; echo "${all[*]}")" \
    "--initial-advertise-peer-urls=https://127.0.0.1:${1}380"
}

# run PROGRAM ID [FLAG...]: each member lists only those before it, and joins them.
run() {
  local url=https://127.0.0.1:${2}379 state=existing
  (($2 > 1)) || state=new
  start "m$2" "$1" $(peer_flags "$2" "$2") --initial-cluster-state=$state \
    --{listen,advertise}-client-urls="$url" --listen-peer-urls="https://127.0.0.1:${2}380" \
    --listen-metrics-urls="http://127.0.0.1:${2}381" --snapshot-count=10000 \
    --cert-file="$work/server.crt" --key-file="$work/server.key" \
    --peer-cert-file="$work/peer.crt" --peer-key-file="$work/peer.key" \
    --{,peer-}client-cert-auth=true --{,peer-}trusted-ca-file="$work/ca.crt" \
    --experimental-initial-corrupt-check=true "${@:3}"
}

make_certificates() {
  local name new=(req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256)
  openssl "${new[@]}" -subj /CN=ca -keyout "$work/ca.key" -out "$work/ca.crt"
  for name in server peer root ann; do
    openssl "${new[@]}" -subj /CN=$name -keyout "$work/$name.key" -out "$work/$name.crt" \
      -CA "$work/ca.crt" -CAkey "$work/ca.key" -addext subjectAltName=IP:127.0.0.1
  done
  printf '[ca]\ndatabase=%s\ndefault_md=sha256\n' "$work/index" >"$work/ca.conf"
  touch "$work/index"
  local ca=(ca -config "$work/ca.conf" -name ca -cert "$work/ca.crt" -keyfile "$work/ca.key")
  openssl "${ca[@]}" -revoke "$work/ann.crt"
  openssl "${ca[@]}" -gencrl -crldays 1 -out "$work/without-ann.crl"
} 2>"$work/openssl.log"

# as NAME COMMAND...
as() {
  ETCDCTL_CERT=$work/$1.crt ETCDCTL_KEY=$work/$1.key "${@:2}"
}

# status_of NAME URL
status_of() {
  curl -so /dev/null -w '%{http_code}' --cacert "$work/ca.crt" --cert "$work/$1.crt" \
    --key "$work/$1.key" "$2" || true
}

has_voters() {
  [[ $(ctl member list | grep -c ', started, .*, false$') == "$1" ]]
} 2>/dev/null

succeeds() {
  ctl "$@"
} &>/dev/null

# swap SNAPSHOT TOOL PROGRAM
swap() {
  local id
  for id in 1 2 3; do stop "m$id"; done
  for id in 1 2 3; do
    rm -r "$work/m$id"
    ETCDCTL_API=3 "$2" snapshot restore "$1" $(peer_flags $id 3) &>>"$work/restore.log" \
      || fail "$2 cannot restore"
  done
  for id in 1 2 3; do run "$3" $id; done
  within 120 has_voters 3 && within 60 succeeds get a || fail "$3 does not start"
  [[ $(ctl get a/1 -w json | jq -c .kvs) == "$contents" ]] || fail "the keys differ"
  prints OK put a/2 x --user ann:secret
  as ann prints OK put a/2 x
  as ann prints '*permission denied' put b x
  prints '*authentication failed*' put a/2 x --user ann:wrong
}

add_users() {
  prints '*created' user add root:secret
  prints '*created' user add ann:secret
  prints '*created' role add app
  prints '*updated' role grant-permission app readwrite a/ --prefix
  prints '*granted*' user grant-role ann app
  prints '*Enabled' auth enable
}

add_and_remove_member() {
  prints '*added to cluster*' member add m4 --learner --peer-urls https://127.0.0.1:4380
  prints '*already exists' member add m4 --peer-urls https://127.0.0.1:4380
  prints '*in sync with leader' member promote 4
  run "$work/etcd" 4 --client-crl-file="$work/without-ann.crl"
  within 120 succeeds member promote 4 && within 60 has_voters 4 || fail "m4 does not join"
  [[ $(status_of ann https://127.0.0.1:4379/version) == 000 ]] || fail "ann is not revoked"
  [[ $(status_of root https://127.0.0.1:4379/a/1) == 404 ]] || fail "a bare path is a key"
  [[ $(status_of root http://127.0.0.1:4381/metrics) == 200 ]] || fail "there are no metrics"
  [[ $(status_of root http://127.0.0.1:4381/kv/a/1) == 404 ]] || fail "monitors reach keys"
  stop m4
  rm "$work/m4.log"
  run "$work/etcd" 4
  awaits m4 'ready to serve client requests'
  prints '*removed from cluster*' member remove 4
  stop m4
}

end_watch_by_revoking() {
  as ann in_background watch watch --prefix a/ --rev "$(put a/3 before)"
  awaits watch before
  prints '*revoked*' user revoke-role ann app
  prints OK put a/3 after
  awaits watch canceled
  ! has_printed watch after || fail "a watch outlives its right"
  prints '*granted*' user grant-role ann app
}

refuse_wrong_restores() {
  local flags output wrong=$work/wrong
  for flags in "" "$(peer_flags 1 3 | sed 's/--data-dir=[^ ]*//')"; do
    "$kvnode" snapshot restore "$work/etcd.db" $flags --data-dir "$wrong" >/dev/null
    output=$(timeout 60 "$work/etcd" $(peer_flags 2 3 | sed s/https/http/g) --data-dir "$wrong" 2>&1) || true
    [[ $output == *'Restore again'* ]] || fail "a restore with '$flags' starts as m2: $output"
    rm -r "$wrong"
  done
}

# Member 1 comes last.
start_with_majority() {
  local id endpoints=https://127.0.0.1:2379
  for id in 2 3 1; do
    ((id > 1)) || within 60 succeeds user add ann:secret || fail "a majority does not begin"
    run "$work/etcd" $id $(peer_flags $id 3) --initial-cluster-state=new \
      --peer-crl-file="$work/without-ann.crl"
  done
  within 60 has_voters 3 || fail "the last member does not join"
  for id in 1 2 3; do stop "m$id" && rm -r "$work/m$id"; done
}

check_swap() {
  local endpoints=https://127.0.0.1:1379 id contents
  export ETCDCTL_CACERT=$work/ca.crt ETCDCTL_CERT=$work/root.crt ETCDCTL_KEY=$work/root.key
  make_certificates
  start_with_majority
  for id in 1 2 3; do run etcd $id $(peer_flags $id 3) --initial-cluster-state=new; done
  within 120 succeeds put a/1 x || fail "etcd does not start"
  add_users
  contents=$(ctl get a/1 -w json | jq -c .kvs)
  prints '*Snapshot saved at*' snapshot save "$work/etcd.db"
  [[ $("$work/etcd" --data-dir "$work/m1" 2>&1) == *'has the data of etcd'* ]] \
    || fail "the directory of etcd is not refused"
  refuse_wrong_restores
  swap "$work/etcd.db" "$kvnode" "$work/etcd"
  add_and_remove_member
  end_watch_by_revoking
  prints '*Snapshot saved at*' snapshot save "$work/backup"
  [[ $("$kvnode" -w json snapshot status "$work/backup" | jq .totalKey) == 3 ]] \
    || fail "snapshot status does not count the keys"
  "$kvnode" export "$work/backup" --format etcd >"$work/back.db" 2>"$work/export.log"
  swap "$work/back.db" etcdctl etcd
}
