# Writes the id and the list of this pod's member to its configuration file.
#
# An initial pod N is always member N + 1. A further pod adds itself and gets its id from
# the cluster, since the id of a removed member is never used again. This runs once for
# each pod, so a removed member does not add itself again when its container restarts.
set -euo pipefail
cd /mnt/data
ordinal=${POD_NAME##*-}
address=$POD_NAME.$DOMAIN:9021
cluster=$INITIAL_CLUSTER
join=true

if ((ordinal < INITIAL_REPLICAS)); then
  id=$((ordinal + 1))
  if [[ ! ${RESTORE-} ]]; then
    join=false
  elif ((id == 1)) && [[ ! -e member ]]; then
    kvnode restore "/mnt/backups/$RESTORE" --data-dir member --cluster "$cluster"
  fi
else
  stored=0
  [[ ! -e kvnode.conf ]] || stored=$(sed -n 's/^id = //p' kvnode.conf)
  while :; do
    # The leader refuses an address that a member has.
    members=$(kvctl member add "$address" || kvctl member list) || members=
    id=$(awk -v address="$address" '$2 == address {print $1}' <<<"$members")
    # A follower's list may be old, but ids only grow.
    ((${id:-0} <= stored)) || break
    # Without a leader, the others may need this member's vote.
    if ((stored)) && { [[ $id ]] || ! kvctl leader; }; then
      id=$stored
      break
    fi
    sleep 1
  done
  if ((stored && id != stored)) && [[ -e member ]]; then
    echo "member $stored was removed; moving its data to $PWD/removed"
    rm -rf removed
    mv member removed
  fi
  # The list needs an address for each id up to the member's own.
  for ((i = INITIAL_REPLICAS; i < id; i++)); do
    cluster+=,$address
  done
fi

printf 'id = %s\ncluster = %s\njoin = %s\n' "$id" "$cluster" "$join" | tee kvnode.conf.new
sync kvnode.conf.new
mv kvnode.conf.new kvnode.conf
sync .
