# Functions for the scripts in this directory, which source this file. They then run in
# the top directory of the project.

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
# Where scripts/demo and scripts/cluster keep data, logs and pids.
demo_dir=$(realpath -m -- "${DEMO_DIR:-$root/demo-data}")
# The certificates of the members, if they use TLS (scripts/demo --tls).
certs=$demo_dir/certs
cd -- "$root"

# Requests to members must not go through the user's proxy.
export no_proxy=127.0.0.1,localhost
# They have no load balancer to wait for when they stop.
export KVNODE_SHUTDOWN_DELAY=${KVNODE_SHUTDOWN_DELAY:-0}

if command -v ninja >/dev/null; then
  export CMAKE_GENERATOR=${CMAKE_GENERATOR:-Ninja}
fi

die() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# build PRESET [TARGET]: configures and builds a preset.
build() {
  cmake --preset "$1" >/dev/null
  cmake --build --preset "$1" --parallel "$(nproc)" ${2:+--target "$2"}
}

# Installs the packages of package-lock.json in node_modules/, if it has changed.
npm_packages() {
  command -v npm >/dev/null || die "npm was not found; scripts/setup ci installs it"
  # npm writes this file when it has installed everything.
  if [[ package-lock.json -nt node_modules/.package-lock.json ]]; then
    npm ci --ignore-scripts --no-audit --no-fund
  fi
}

# --- members in the Procfile ---

members() {
  sed -n 's/^kvnode\([0-9]*\):.*/\1/p' Procfile
}

# Sets `scheme` to that of the members, and `trust` to the arguments that curl needs.
use_scheme() {
  scheme=http
  trust=()
  if [[ -e $certs/ca.crt ]]; then
    scheme=https
    trust=(--cacert "$certs/ca.crt")
  fi
}

# load ID: sets `command` to the command of the Procfile, but with data in $demo_dir,
# `http_port` and `raft_port` to the member's ports, and `scheme`.
load() {
  local line i addresses=() id=$1
  line=$(sed -n "s/^kvnode$id: *//p" Procfile)
  [[ $line ]] || die "there is no member $id in the Procfile"
  read -ra command <<<"$line"
  for i in "${!command[@]}"; do
    case ${command[i]} in
      --port) http_port=${command[i + 1]} ;;
      --cluster) IFS=, read -ra addresses <<<"${command[i + 1]}" ;;
      --data-dir) command[i + 1]=$demo_dir/kvnode-$id ;;
    esac
  done
  raft_port=${addresses[id - 1]##*:}
  use_scheme
  if [[ $scheme == https ]]; then
    command+=(--tls-cert "$certs/member-$id.crt" --tls-key "$certs/member-$id.key"
              --tls-ca "$certs/ca.crt")
  fi
}

# pid_of ID: prints the member's pid; fails if it is not running. It checks the command
# line, since the pid in an old file may belong to another process.
pid_of() {
  local pid line
  pid=$(cat "$demo_dir/kvnode-$1.pid" 2>/dev/null) || return 1
  line=$(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline") 2>/dev/null || return 1
  [[ $line == *"kvnode --id $1 "* ]] && echo "$pid"
}

# fetch PORT PATH: prints the answer of a member; fails if its status is an error.
fetch() {
  use_scheme
  curl --silent --fail --max-time 2 "${trust[@]}" "$scheme://127.0.0.1:$1$2"
}

# listening PORT: whether a process on this machine accepts connections there.
listening() {
  (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null
}

# within SECONDS COMMAND...: repeats the command until it succeeds; fails after that
# time.
within() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 0.1
  done
}
