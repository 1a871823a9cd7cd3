# Restores a snapshot for three members, and pauses and kills them at random while they found
# their cluster. One cluster must come of it, with every write that was acknowledged.
# ROUNDS says how often; SEED repeats the faults of a run, but not their timing.

ctl() {
  ETCDCTL_API=3 timeout 60 etcdctl --endpoints "$endpoints" "$@"
}

# Writes to all members in turn, and notes the keys that they acknowledge.
write_on() {
  local i
  for ((i = 0; ; ++i)); do
    ! curl --silent --fail --max-time 0.3 -o /dev/null -X PUT --data x \
      "http://127.0.0.1:$(client_port kvnode $((i % 3 + 1)))/kv/w$i" || echo "w$i"
    sleep 0.05
  done
}

# disturb ID
disturb() {
  local pid=${pids[kvnode$1]-}
  if [[ ! $pid ]]; then
    start_member kvnode "$1"
  else
    case $((RANDOM % 7)) in
      0) stop "kvnode$1" ;;
      1) kill -STOP "$pid" ;;
      *) kill -CONT "$pid" ;;
    esac
  fi
}

# cluster_at ID
cluster_at() {
  gateway "$(client_port kvnode "$1")" kv/range '{"key":"AA=="}' | jq -er .header.cluster_id
}

restore_once() {
  local id step missing
  rm -rf "$work"/kvnode* "$work/writer.log"
  for id in 1 2 3; do
    "$kvnode" snapshot restore "$work/saved" $(identity_flags kvnode "$id") >/dev/null
  done
  start writer write_on
  for ((step = 0; step < 32; ++step)); do
    disturb $((RANDOM % 3 + 1))
    sleep "0.$((RANDOM % 6))"
  done
  for id in 1 2 3; do
    if [[ ${pids[kvnode$id]-} ]]; then kill -CONT "${pids[kvnode$id]}"; else disturb "$id"; fi
  done
  for id in 1 2 3; do within 60 cluster_at "$id" >/dev/null || fail "member $id does not serve"; done
  stop writer
  [[ $(for id in 1 2 3; do cluster_at "$id"; done | uniq | wc -l) == 1 ]] \
    || fail "there are several clusters"
  missing=$(comm -23 <(echo restored | sort - "$work/writer.log") \
    <(ctl get '' --prefix --keys-only | sort))
  [[ ! $missing ]] || fail "keys are missing: $missing"
  for id in 1 2 3; do stop "kvnode$id"; done
}

check_restores() {
  local round id seed=${SEED:-$RANDOM} as_etcd=$work/etcd
  echo "SEED=$seed"
  RANDOM=$seed
  start_cluster kvnode
  ctl put restored yes >/dev/null
  endpoints=${endpoints%%,*} ctl snapshot save "$work/saved" &>/dev/null
  for id in 1 2 3; do stop "kvnode$id"; done
  for ((round = 1; round <= ${ROUNDS:-5}; ++round)); do
    restore_once
    echo "round $round: $(wc -l <"$work/writer.log") writes"
  done
}
