# Three members of Patroni with PostgreSQL. Kills the primary, then the leader of the
# store, then both. There must never be two primaries, and no row that was committed may
# be missing.

postgres_bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)

start_patroni() {
  local as=()
  ((EUID != 0)) || as=(setpriv --reuid postgres --regid postgres --init-groups)
  cat >"$work/pg/$1.yml" <<END
scope: test
name: pg$1
restapi: {listen: "127.0.0.1:800$1", connect_address: "127.0.0.1:800$1"}
etcd3: {hosts: "$endpoints"${login-}}
bootstrap:
  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 8, synchronous_mode: true,
        synchronous_mode_strict: true, postgresql: {use_pg_rewind: true}}
  initdb: [data-checksums, no-sync, {auth: trust}]
postgresql:
  listen: 127.0.0.1:543$1
  connect_address: 127.0.0.1:543$1
  data_dir: $work/pg/data$1
  bin_dir: $postgres_bin
  pgpass: $work/pg/pass$1
  parameters: {unix_socket_directories: $work/pg, shared_buffers: 16MB}
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
END
  start "patroni$1" env --chdir "$work/pg" "${as[@]}" patroni "$work/pg/$1.yml"
}

# PostgreSQL is no child of Patroni.
kill_patroni() {
  local postmaster
  stop "patroni$1"
  postmaster=$(head -n 1 "$work/pg/data$1/postmaster.pid" 2>/dev/null) || return 0
  pids[postgres]=$postmaster
  stop postgres
}

# sql MEMBER STATEMENT
sql() {
  timeout 5 "$postgres_bin/psql" -XqAt -h 127.0.0.1 -p "543$1" -U postgres -c "$2" 2>/dev/null
}

primaries() {
  local id
  for id in 1 2 3; do
    [[ $(sql "$id" 'select pg_is_in_recovery()') != f ]] || echo "$id"
  done
}

# Inserts rows at the primary, and notes those that were committed.
write_rows() {
  local row found
  for ((row = 1; ; ++row)); do
    found=$(primaries)
    # Looks again, since the members were not asked at the same moment.
    [[ $found != *$'\n'* || $(primaries) != "$found" ]] || echo "$found" >>"$work/two"
    [[ ! $found ]] || ! sql "${found:0:1}" "insert into rows values ($row)" \
      || echo "$row" >>"$work/committed"
  done
}

is_complete() {
  curl --silent --fail --max-time 2 127.0.0.1:8001/cluster | jq -e '
    ([.members[].role] | sort) == ["leader", "replica", "sync_standby"]
    and all(.members[]; .state == "running") and ([.members[].timeline] | unique | length) == 1'
} >/dev/null 2>&1

has_rows() {
  (($(wc -l <"$work/committed") >= $1))
}

# survives WHAT: `primary`, `store` or `both`.
survives() {
  local primary leader began=$SECONDS
  primary=$(primaries)
  [[ $1 == primary ]] || leader=$(leader_of "$server")
  [[ $1 == store ]] || kill_patroni "$primary"
  [[ $1 == primary ]] || stop "$server$leader"
  if [[ $1 == store ]]; then
    # For longer than the lease of the primary.
    ! within 25 has_other_primary "$primary" || fail "the primary was lost with the store's leader"
  fi
  within 120 has_rows $(($(wc -l <"$work/committed") + 3)) || fail "no writes after killing $1"
  echo "killed $1: member $(primaries) writes after $((SECONDS - began)) s"
  [[ $1 == primary ]] || start_member "$server" "$leader"
  [[ $1 == store ]] || start_patroni "$primary"
  within 180 is_complete || fail "the cluster is not complete after killing $1"
}

has_other_primary() {
  [[ $(primaries) != "$1" ]]
}

start_database() {
  local id
  trap 'for id in 1 2 3; do [[ ! ${pids[patroni$id]-} ]] || kill_patroni $id; done; clean_up' EXIT
  mkdir "$work/pg"
  ((EUID != 0)) || { chmod go+x "$work" && chown postgres "$work/pg"; }
  for id in 1 2 3; do start_patroni "$id"; done
  within 240 is_complete || fail "Patroni does not start"
  sql "$(primaries)" 'create table rows (n int)'
  touch "$work/committed"
  start writer write_rows
  within 60 has_rows 10 || fail "no rows are written"
}

check_rows() {
  local missing
  stop writer
  [[ ! -e $work/two ]] || fail "there were two primaries"
  missing=$(comm -23 <(sort "$work/committed") <(sql "$(primaries)" 'select n from rows' | sort))
  [[ ! $missing ]] || fail "rows are missing: $missing"
  echo "all $(wc -l <"$work/committed") committed rows are there"
}

check_patroni() {
  start_database
  survives primary
  survives store
  survives both
  check_rows
}
