# Patroni keeps running, as a user with a password, while etcd is exchanged for kvnode and
# back again. After each exchange its primary is killed.

source test/etcd_clients/patroni.sh

# swap_store TOOL PROGRAM
swap_store() {
  local id file=$work/snapshot-$SECONDS primary
  primary=$(primaries)
  etcdctl --user root:secret snapshot save "$file" &>>"$work/restore.log" || fail "no snapshot"
  if [[ $2 == etcd ]]; then
    "$kvnode" export "$file" --format etcd >"$file.db" 2>>"$work/restore.log"
    file+=.db
  fi
  for id in 1 2 3; do stop "$server$id"; done
  for id in 1 2 3; do
    rm -r "${work:?}/$server$id"
    "$1" snapshot restore "$file" $(identity_flags "$server" $id) &>>"$work/restore.log" \
      || fail "$1 cannot restore"
  done
  for id in 1 2 3; do as_etcd=$2 start_member "$server" $id --auth-token-ttl 15; done
  # For longer than the lease of the primary, and than its session.
  ! within 25 has_other_primary "$primary" || echo "the primary has paused"
  within 180 is_complete || fail "Patroni does not go on with $2"
  survives primary
}

check_patroni_swap() {
  local login=', username: app, password: secret'
  as_etcd=etcd start_cluster "$server"
  enable_users 127.0.0.1:2379 /service/
  start_database
  swap_store "$kvnode" "$work/etcd"
  swap_store etcdctl etcd
  check_rows
}
