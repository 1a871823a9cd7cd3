# Data goes from etcd to kvnode and back, as in docs/store/moving.md.

source test/etcd_clients/etcdctl.sh

moved_url=http://127.0.0.1:2479
moved_member=(--name only --initial-cluster only=http://127.0.0.1:2480
              --initial-advertise-peer-urls http://127.0.0.1:2480)

# serve COMMAND...
serve() {
  [[ ! ${pids[moved]-} ]] || stop moved
  start moved "$@"
  within 60 gateway 2479 kv/range '{"key":"AA=="}' >/dev/null || fail "$1 does not start"
}

# serve_etcd DIRECTORY
serve_etcd() {
  serve etcd "${moved_member[@]}" --data-dir "$1" --listen-peer-urls http://127.0.0.1:2480 \
    --listen-client-urls $moved_url --advertise-client-urls $moved_url
}

# Enough for a tree of three levels in both directions.
fill() {
  local i
  gateway 2479 lease/grant '{"ID":7,"TTL":600}' >/dev/null
  for i in 1 2 3 4 1; do
    jq -n --arg i $i '{success: [range(128) | {request_put: {
        key: ("k/\($i)/\(.)" | @base64), value: ("v" * (. * 60 + 1) | @base64)}}]}' \
      | gateway 2479 kv/txn @- >/dev/null
  done
  prints 'compacted revision 4' compact 4 --physical
  prints OK put leased 1 --lease 7
  prints OK put $'\xff\n' ''
  prints 128 del --prefix k/2/
}

# Sets `contents`, and `revision` to that of a write which the snapshot lacks.
save() {
  contents=$(ctl get --prefix '' -w json | jq -c .kvs)
  prints '*Snapshot saved at*' snapshot save "$1"
  revision=$(put late 1)
}

has_arrived() {
  [[ $(ctl get --prefix '' -w json | jq -c .kvs) == "$contents" ]] || fail "the keys differ"
  prints '*TTL(600s)*attached keys(?leased?)' lease timetolive 7 --keys
  prints '*required revision has been compacted*' watch late --rev $((revision + 1))
  (($(put k/1/1 changed) > revision)) || fail "the revision has fallen"
}

# is_refused FILE REASON
is_refused() {
  local said
  ! said=$("$kvnode" restore "$1" --data-dir "$work/refused" 2>&1) && [[ $said == *"$2"* ]] \
    || fail "restore of $1: expected '$2', got '$said'"
  [[ ! -e $work/refused ]] || fail "a refused restore has left files"
}

check_moving() {
  local endpoints=$moved_url contents revision
  local ours=(--data-dir "$work/second" --cluster 127.0.0.1:2480)
  serve_etcd "$work/first"
  fill
  save "$work/etcd.db"
  head -c 100000 "$work/etcd.db" >"$work/short.db"
  is_refused "$work/short.db" "cut short"

  "$kvnode" restore "$work/etcd.db" "${ours[@]}" >/dev/null
  serve "$kvnode" "${ours[@]}" --join --port 2479
  has_arrived
  save "$work/backup"

  "$kvnode" export "$work/backup" --format etcd >"$work/back.db" 2>"$work/export.log"
  head -c -5 "$work/back.db" >"$work/short.db"
  ! "$kvnode" snapshot status "$work/short.db" &>/dev/null || fail "a cut snapshot passes"
  [[ $("$kvnode" snapshot status "$work/back.db" 2>&1) == *"bytes for --max-data"* ]] \
    || fail "snapshot status does not say how much the data counts"
  # It checks the structure of the database.
  prints '*, *B' snapshot status "$work/back.db"
  prints '*restored snapshot*' snapshot restore "$work/back.db" "${moved_member[@]}" \
    --data-dir "$work/third"
  serve_etcd "$work/third"
  has_arrived
  prints '*revoked' lease revoke 7
  prints 384 del --prefix k/
  prints 'compacted revision*' compact "$(put last 1)" --physical
  has_keys 2 '' || fail "etcd cannot remove the restored keys"

  stop moved
  is_refused "$work/third/member/snap/db" --skip-hash-check
  "$kvnode" restore "$work/third/member/snap/db" --skip-hash-check \
    --data-dir "$work/fourth" | grep ', 2 keys, 0 leases' >/dev/null \
    || fail "the database of a stopped member is not restored"
}
