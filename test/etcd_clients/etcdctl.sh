# The commands of etcdctl for data, leases, locks, elections and status.

ctl() {
  ETCDCTL_API=3 timeout 60 etcdctl --endpoints "$endpoints" --command-timeout 30s "$@"
}

# prints EXPECTED ARGUMENT...: compares the output, with its lines joined by spaces.
prints() {
  local got
  got=$(ctl "${@:2}" 2>&1 | tr -s '\n' ' ') || true
  # shellcheck disable=SC2053 # The expected text is a pattern.
  [[ ${got% } == $1 ]] || fail "etcdctl ${*:2}: expected '$1', got '${got% }'"
}

# in_background NAME ARGUMENT...
in_background() {
  start "$1" env ETCDCTL_API=3 etcdctl --endpoints "$endpoints" "${@:2}"
}

# has_printed NAME TEXT
has_printed() {
  [[ -e $work/$1.log && $(tr -s '\n' ' ' <"$work/$1.log") == *"$2"* ]]
}

awaits() {
  within 60 has_printed "$@" || fail "$1 has not printed '$2'"
}

has_keys() {
  [[ $(ctl get --prefix "$2" -w json | jq '.count // 0') == "$1" ]]
}

# put KEY VALUE: prints the revision.
put() {
  ctl put "$@" -w json | jq .header.revision
}

keys() {
  local first second
  first=$(put k/a 1)
  second=$(put k/a 2)
  prints OK put k/b 0
  prints 'OK k/b 0' put k/b 3 --prev-kv
  prints 'k/a 2 k/b 3' get k/ --prefix
  prints 'k/a 1' get k/a --rev "$first"
  prints 'k/a 2' get k/a k/b --consistency s
  prints k/b get k/ --prefix --keys-only --order DESCEND --sort-by MODIFY --limit 1
  prints 3 get k/b --from-key --print-value-only
  prints "*\"create_revision\":$first,\"mod_revision\":$second,\"version\":2,*" get k/a -w json
  prints 'SUCCESS OK k/c new' txn <<<$'value("k/a") = "2"\n\nput k/c new\nget k/c\n\ndel k/a\n'
  prints 'FAILURE 1' txn <<<$'version("k/a") > "2"\n\nput k/c no\n\ndel k/c\n'
  prints "compacted revision $second" compaction "$second"
  prints '*required revision has been compacted' get k/a --rev "$first"
  prints '*required revision is a future revision' get k/a --rev 99999999
  prints '2 k/a 2 k/b 3' del k/ --prefix --prev-kv
  prints 0 del k/a
}

leases() {
  local id
  read -r _ id _ < <(ctl lease grant 600)
  prints OK put l/a 1 --lease "$id"
  prints OK put l/a 2 --ignore-lease
  prints "lease $id granted with TTL(600s), remaining(*s), attached keys(\[l/a\])" \
    lease timetolive --keys "$id"
  prints "lease $id keepalived with TTL(600)" lease keep-alive --once "$id"
  prints "found 1 leases $id" lease list
  prints "lease $id revoked" lease revoke "$id"
  prints '' get l/a
  prints '*requested lease not found' put l/a 1 --lease "$id"
  read -r _ id _ < <(ctl lease grant 2)
  ctl put l/b 1 --lease "$id" &>/dev/null || true # It may have ended already.
  within 60 has_keys 0 l/ || fail "a lease does not end"
}

# Also across the loss of the leader.
watches() {
  local leader
  in_background watch watch w/ --prefix --prev-kv --rev "$(put w/a 1)"
  awaits watch 'PUT w/a 1'
  leader=$(leader_of "$server")
  stop "$server$leader"
  within 60 leader_of "$server" >/dev/null || fail "no new leader"
  start_member "$server" "$leader"
  within 60 knows_all "$(client_port "$server" "$leader")" || fail "a member does not return"
  prints OK put w/a 2
  prints 1 del w/a
  awaits watch 'PUT w/a 1 PUT w/a 1 w/a 2 DELETE w/a 2 w/a'
  stop watch
}

locks() {
  prints held lock m echo held
  in_background holder lock m
  awaits holder m/
  in_background waiter lock m echo mine
  within 60 has_keys 2 m/ || fail "the second client does not wait for the lock"
  ! has_printed waiter mine || fail "two clients hold one lock"
  kill -INT "${pids[holder]}"
  awaits waiter mine
  in_background observer elect --listen e
  in_background first elect e one
  awaits observer one
  in_background second elect e two
  within 60 has_keys 2 e/ || fail "the second candidate does not wait"
  kill -INT "${pids[first]}"
  awaits observer two
}

status() {
  prints '*is healthy*is healthy*is healthy*' endpoint health --cluster
  prints '*, true, false, *' endpoint status
  prints '*started*started*started*' member list
  prints '' alarm list
  prints 'Finished defragmenting*' defrag
  local revision leader
  revision=$(put s 1)
  ctl endpoint health &>/dev/null # All members have applied it then.
  ctl endpoint hashkv --rev "$revision" -w json \
    | jq -e '[.[].HashKV.hash] | length == 3 and (unique | length) == 1' >/dev/null \
    || fail "the hashes of the members differ"
  leader=$(leader_of "$server")
  prints 'Leadership transferred*' move-leader "$(id_of $((leader % 3 + 1)))"
  [[ $(leader_of "$server") == $((leader % 3 + 1)) ]] || fail "the leader has not moved"
}

id_of() {
  printf %x "$(gateway "$(client_port "$server" "$1")" maintenance/status \
    | jq -r .header.member_id)"
}

# A key has one value and one number, whichever way it is reached.
both_ways() {
  local tag revision url=http://127.0.0.1:2379/kv/both
  tag=$(curl --silent --fail -X PUT --data ours -w '%header{etag}' "$url")
  prints "*\"mod_revision\":${tag//\"/},*" get both -w json
  revision=$(put both theirs)
  [[ $(curl --silent --fail -w ' %header{etag}' "$url") == "theirs \"$revision\"" ]] \
    || fail "GET /kv does not show what etcdctl has written"
}

# etcdctl checks the size and the hash of the file.
snapshot() {
  endpoints=${endpoints%%,*} prints '*Snapshot saved at*' snapshot save "$work/saved"
  head -c 900000 /dev/urandom | curl --silent --fail -T - http://127.0.0.1:2379/kv/noise
  curl --silent --fail -d '{}' http://127.0.0.1:2379/v3/maintenance/snapshot \
    | jq -es 'map(.result) | length > 1 and all(.blob) and (.[:-1] | all(.remaining_bytes))
              and (last.remaining_bytes | not)' >/dev/null \
    || fail "the parts of a snapshot do not say whether more follows"
  prints 1 del noise
}

# has_series PATTERN...
has_series() {
  local all pattern
  all=$(curl --silent --fail http://127.0.0.1:2379/metrics)
  for pattern in "$@"; do
    grep -qx "$pattern" <<<"$all" || fail "no series is like $pattern"
  done
}

# The series of etcd's own dashboard and alerts. Each counted call is made here: earlier ones
# may have gone to other members, or to this one before its restart.
metrics() {
  local endpoints=127.0.0.1:2379 some='[0-9.]*[1-9].*'
  local put='grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'
  in_background counted watch counted --rev "$(put counted once)"
  awaits counted once
  prints '*lease not found' put counted twice --lease 7
  prints 'counted once' get counted
  prints 'SUCCESS 1' txn <<<$'\ndel counted\n\n'
  has_series 'etcd_server_has_leader 1' "grpc_server_started_total{$put} $some" \
    "grpc_server_handled_total{.*\"NotFound\".*} $some" \
    "grpc_server_started_total{.*etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} $some" \
    etcd_server_proposals_{pending,failed_total}' [0-9]*' \
    etcd_server_{leader_changes_seen,proposals_committed,proposals_applied}"_total $some" \
    etcd_{mvcc_db_total_size_{in,in_use_in},server_quota_backend}"_bytes $some" \
    etcd_network_peer_{sent,received}"_bytes_total{.*} $some" \
    etcd_mvcc_{put,delete,range,txn}"_total $some" \
    etcd_debugging_mvcc_{keys_total,current_revision}" $some" 'etcd_server_is_learner 0' \
    process_{open,max}"_fds $some" \
    etcd_network_client_grpc_{sent,received}"_bytes_total $some" \
    {etcd_disk_wal_fsync_duration_seconds_count,process_resident_memory_bytes}" $some"
  [[ $server != kvnode ]] \
    || has_series "grpc_server_handling_seconds_count{$put} $some" "kvnode_watches $some"
  endpoints=127.0.0.1:$(client_port "$server" "$(leader_of "$server")")
  within 60 times_its_peers || fail "the leader has no round trips"
}

times_its_peers() {
  [[ $(curl -s "$endpoints/metrics") == *etcd_network_peer_round_trip_time_seconds_bucket* ]]
}

check_etcdctl() {
  keys
  leases
  watches
  locks
  status
  snapshot
  metrics
  [[ $server != kvnode ]] || both_ways
}
