# Functions for the scripts in this directory, which source this file. They then run in
# the top directory of the project.

# The help of a script is the comment at its beginning.
if [[ ${1-} == --help || ${1-} == -h ]]; then
  sed -n '2,/^[^#]/s/^# \?//p' "$0"
  exit
fi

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

# scripts/setup may be about to install it.
if command -v ninja >/dev/null \
  || { [[ ${CAF_RAFT_SETUP-} != skip ]] && command -v apt-get >/dev/null; }; then
  export CMAKE_GENERATOR=${CMAKE_GENERATOR:-Ninja}
fi

# Ninja's progress: the steps that are done, all steps, and the seconds so far.
export NINJA_STATUS=${NINJA_STATUS:-'[%f/%t] %es '}

die() {
  echo "${0##*/}: $*" >&2
  exit 1
}

# The commit of the release before this one.
previous_release=b5b4b195

# compile ARGUMENT...: `cmake --build` on all cores; in a soak, at idle priority.
compile() {
  ${CAF_RAFT_IDLE:+chrt --idle 0} cmake --build "$@" --parallel "$(nproc)"
}

# build PRESET [TARGET...]: configures and builds a preset.
build() {
  cmake --preset "$1" >/dev/null
  compile --preset "$1" ${2:+--target "${@:2}"}
}

# announce TEXT MINUTES: says what begins, and how many minutes of CPU time it takes.
announce() {
  echo "$1 The first time, this takes about $2 minutes of CPU time, shared among your" \
    "cores ($(nproc)); later, only changes are compiled."
}

# build_older COMMIT TARGET...: builds another commit; sets `older` to its build tree.
build_older() {
  older=$root/build/older/$(git rev-parse --verify "$1^{commit}")/build
  if [[ ! -e $older/cmake_install.cmake ]]; then
    copy_sources "${older%/*}" "$1" >/dev/null
    cmake -S "${older%/*}" -B "$older"
  fi
  compile "$older" --target "${@:2}"
}

# compile_with BUILD_TREE PREFIX ARGUMENT...: installs the library of a build tree, and
# compiles a program with it.
compile_with() {
  local flags
  cmake --install "$1" --prefix "$2" >/dev/null
  read -ra flags < <(pkg-config --cflags --libs "$(find "$2" -name caf_raft.pc)")
  c++ -O1 "${@:3}" "${flags[@]}"
}

# copy_sources DIRECTORY [COMMIT]: makes the directory a copy of a commit, or of the
# working tree. Leaves equal files and build trees alone, so that little is built again.
# Prints the files that it has changed.
copy_sources() {
  local staging
  command -v rsync >/dev/null || die "rsync was not found; scripts/setup ci installs it"
  staging=$(mktemp -d)
  if (($# > 1)); then
    git archive "$2"
  else
    git ls-files -z --cached --others --exclude-standard \
      | tar -c --null --ignore-failed-read --warning=none -T -
  fi | tar -x -C "$staging"
  mkdir -p "$1"
  rsync --recursive --links --executability --checksum --delete --exclude='/build*/' \
    --out-format=%n "$staging/" "$1"
  rm -rf "$staging"
}

# program_of TEST: prints the program that has a test: test_kvnode_store for
# kvnode/store/kv_store.
program_of() {
  local folder=${1%%:*}
  folder=${folder%/*}
  # The folders of kvctl share one.
  [[ $folder != kvctl/* ]] || folder=kvctl
  echo "test_${folder//\//_}"
}

# Installs the packages of package-lock.json in node_modules/, if it has changed.
npm_packages() {
  command -v npm >/dev/null || die "npm was not found; scripts/setup ci installs it"
  # npm writes this file when it has installed everything.
  if [[ package-lock.json -nt node_modules/.package-lock.json ]]; then
    npm ci --ignore-scripts --no-audit --no-fund
  fi
}

# --- the stages of scripts/check and .ci/run ---

# begin_stages DIRECTORY: the output of each stage goes to a file there.
begin_stages() {
  logs=$root/$1
  rm -rf "$logs"
  mkdir -p "$logs"
}

# stage NAME COMMAND...: runs a stage, and prints and records its result and time.
stage() {
  local name=$1 result=ok start=$SECONDS log=$logs/$1.log
  shift
  "$@" >"$log" 2>&1 </dev/null || result=FAIL
  printf '%-4s  %-10s %5d s\n' "$result" "$name" $((SECONDS - start)) | tee -a "$logs/results"
  [[ $result == FAIL ]] || return 0
  # Lines of progress would hide the failure.
  grep -vE '^\[[0-9]+/[0-9]+\] |^ +Start +[0-9]+: | Passed +[0-9.]+ sec$' "$log" \
    | cut -c 1-400 | tail -n 60
  echo "      full log: $log"
  return 1
}

# Prints how many stages, and how many tests in their logs, passed and failed: each kind
# by itself, and then their sum.
totals() {
  local passed failed tests=0 failed_tests=0 all bad
  passed=$(grep -c ^ok "$logs/results" || true)
  failed=$(grep -c ^FAIL "$logs/results" || true)
  while read -r bad all; do
    tests=$((tests + all))
    failed_tests=$((failed_tests + bad))
  done < <(sed -nE 's/.*tests passed, ([0-9]+) tests? failed out of ([0-9]+)/\1 \2/p' \
    "$logs"/*.log)
  echo "Stages: $passed of $((passed + failed)) good." \
    "Tests: $((tests - failed_tests)) of $tests good. Together:"
  echo "$((passed + tests - failed_tests)) passed, $((failed + failed_tests)) failed"
  ((failed + failed_tests == 0))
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

# Chooses `base` for the examples with several processes:
# node N has the ports base + N, + 100 and + 200.
choose_ports() {
  local offset
  base=$((20000 + RANDOM % 10000))
  for offset in {0,1,2}0{1..6}; do
    ! listening $((base + 10#$offset)) || { choose_ports; return; }
  done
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
