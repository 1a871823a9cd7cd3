# Removes the members of the pods from number $REPLICAS on, one at a time.
set -euo pipefail

while :; do
  if members=$(kvctl member list); then
    id=$(awk -v pod="^$NAME-[0-9]+[.]" -v start=$((${#NAME} + 2)) -v replicas="$REPLICAS" \
      '$2 ~ pod && int(substr($2, start)) >= replicas {id = $1} END {print id}' <<<"$members")
    [[ $id ]] || exit 0
    kvctl member remove "$id" && continue
  elif ! getent hosts "$NAME-$REPLICAS.$DOMAIN"; then
    # The upgrade may be the one that repairs the cluster.
    echo "no member answers, and there is no pod to remove"
    exit 0
  fi
  sleep 1
done
