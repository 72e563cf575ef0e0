# Source this file to run a broker in a temporary folder. Both are removed when the script exits.
#
#   blipmq   how the command is called; set it before start
#   work     the folder; its .err files are shown when the script fails
#   broker   the process id of the broker, while there is one
#
# An error in a broker's output fails the script, unless it is declared: see logged-errors.sh.

set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/logged-errors.sh"

script=$(basename "$0" .sh)
work=$(mktemp -d)
broker=''
broker_logs=()
started=() # everything else that runs in the background

finish() {
  local status=$?
  trap - EXIT
  for process in $broker ${started[@]+"${started[@]}"}; do
    kill -KILL "$process" 2>/dev/null || true
    wait "$process" 2>/dev/null || true
  done
  check_logs ${broker_logs[@]+"${broker_logs[@]}"} || status=1
  if ((status != 0)); then
    for log in "$work"/*.err; do
      if [[ -s $log ]]; then
        echo "--- ${log##*/}" >&2
        tail -50 "$log" >&2
      fi
    done
  fi
  rm -rf "$work"
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

fail() {
  echo "$script: $*" >&2
  exit 1
}

# expect <what> <wanted> <got>
expect() {
  [[ $2 == "$3" ]] || fail "$1: expected '$(head -c 300 <<<"$2")', got '$(head -c 300 <<<"$3")'"
}

free_port() {
  local port tries
  for ((tries = 0; tries < 100; tries++)); do
    port=$((20000 + RANDOM % 12000))
    if ! (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then
      echo "$port"
      return
    fi
  done
  fail "no free port found"
}

port=$(free_port)
metrics_port=$(free_port)

# http <method> <path>: prints the response with its headers
http() {
  exec 3<>"/dev/tcp/127.0.0.1/$metrics_port"
  printf '%s %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' "$1" "$2" >&3
  cat <&3
  exec 3>&-
}

is_ready() {
  [[ $(http GET /readyz | head -1) == *" 200 "* ]]
}

# start <name>: a broker on this script's journal, ready when this returns; its output is <name>.out
# and <name>.err. Waits for start_seconds, 60 by default.
start() {
  check_logs "$work/$1".{out,err} || fail "the previous broker has logged an error"
  broker_logs+=("$work/$1".{out,err})
  BIND_ADDR=127.0.0.1 PORT=$port METRICS_ADDR=127.0.0.1 METRICS_PORT=$metrics_port \
    WAL_PATH=$work/wal "$blipmq" start >"$work/$1.out" 2>"$work/$1.err" &
  broker=$!
  local tries seconds=${start_seconds:-60}
  for ((tries = 0; tries < seconds * 10; tries++)); do
    kill -0 "$broker" 2>/dev/null || fail "the broker ended: $(tail -5 "$work/$1.out")"
    if is_ready 2>/dev/null; then
      return
    fi
    sleep 0.1
  done
  fail "the broker was not ready after $seconds s"
}

# stop <name>: stops the broker, and checks that it exits with 0 and has reported no problem
stop() {
  kill -TERM "$broker"
  local status=0
  wait "$broker" || status=$?
  broker=''
  expect "exit code after SIGTERM" 0 "$status"
  expect "standard error of the broker" "" "$(<"$work/$1.err")"
}

# blip <command> ...: runs a command, which must succeed and leave standard error empty
blip() {
  "$blipmq" "$@" --addr "127.0.0.1:$port" 2>"$work/command.err" || fail "blipmq $* failed"
  expect "standard error of blipmq $*" "" "$(<"$work/command.err")"
}
