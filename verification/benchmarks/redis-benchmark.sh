#!/usr/bin/env bash
# Runs valkey-benchmark against BlipMQ and Valkey in turns, at the same fsync policy, and prints
# requests per second. The first round warms both up. It fails if a server's pops leave values
# behind, or if a last round with numbered values loses, doubles or reorders one.
#
#   verification/benchmarks/redis-benchmark.sh [always|everysec|no] [requests] [rounds]
set -euo pipefail

policy=${1:-everysec}
requests=${2:-300000}
rounds=${3:-4}
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
work=$(mktemp -d)
servers=()
# shellcheck source=verification/scripts/logged-errors.sh
source "$root/verification/scripts/logged-errors.sh"
trap 'kill -KILL "${servers[@]}" 2>/dev/null; wait 2>/dev/null; rm -rf "$work"' EXIT

declare -A policies=([always]=always [everysec]=interval_ms:1000 [no]=none)
base=$((20000 + RANDOM % 12000))
declare -A ports=([blipmq]=$base [valkey]=$((base + 1)))

PORT=$base METRICS_PORT=$((base + 2)) WAL_PATH="$work/wal" FSYNC_POLICY=${policies[$policy]} \
  "$root/blipmq" start >"$work/blipmq.log" 2>&1 &
servers+=($!)
valkey-server --bind 127.0.0.1 --port "${ports[valkey]}" --dir "$work" --save '' \
  --appendonly yes --appendfsync "$policy" --auto-aof-rewrite-percentage 0 >"$work/valkey.log" &
servers+=($!)

for port in "${ports[@]}"; do
  until [[ $(valkey-cli -p "$port" ping 2>/dev/null) == PONG ]]; do
    if ((SECONDS > 120)); then
      cat "$work"/*.log >&2
      exit 1
    fi
    sleep 0.1
  done
done

fail() {
  echo "$*" >&2
  exit 1
}

# pop_numbers PORT: sends 800 pops on one connection, 16 in each write, and prints the values
pop_numbers() {
  exec 3<>"/dev/tcp/127.0.0.1/$1"
  {
    for _ in {1..50}; do cat "$work/pops"; done
    printf %s $'*1\r\n$4\r\nQUIT\r\n'
  } >&3 &
  tr -d '\r' <&3 | grep -v '^[$+]'
}

# check_order SERVER: 50 connections pop 40,000 numbers
check_order() {
  local port=${ports[$1]} client clients=()
  seq 40000 |
    awk '{ printf "*3\r\n$5\r\nLPUSH\r\n$7\r\nnumbers\r\n$%d\r\n%s\r\n", length, $0 }' |
    valkey-cli -p "$port" --pipe >/dev/null
  for _ in {1..16}; do printf %s $'*2\r\n$4\r\nRPOP\r\n$7\r\nnumbers\r\n'; done >"$work/pops"
  for client in {1..50}; do
    pop_numbers "$port" >"$work/popped.$client" &
    clients+=($!)
  done
  wait "${clients[@]}"
  for client in {1..50}; do
    sort -nc "$work/popped.$client" || fail "$1 has reordered values"
  done
  sort -n "$work"/popped.* | cmp - <(seq 40000) || fail "$1 has lost or doubled values"
  echo "$1: every value was popped once, and in order"
}

value=$(printf '%064d' 0)
echo "round pipeline server command requests/s"
for ((round = 1; round <= rounds; round++)); do
  for pipeline in 1 16; do
    for command in "LPUSH list $value" "RPOP list" "XADD stream * field $value"; do
      read -ra words <<<"$command"
      for server in blipmq valkey; do
        rate=$(valkey-benchmark -p "${ports[$server]}" -n $((requests * (pipeline > 1 ? 4 : 1))) \
          -c 50 -P "$pipeline" --csv "${words[@]}" 2>"$work/error" | tail -n 1 | cut -d '"' -f 4) ||
          rate="failed: $(tail -n 1 "$work/error")"
        echo "$round $pipeline $server ${words[0]} $rate"
        if [[ ${words[0]} == RPOP && $(valkey-cli -p "${ports[$server]}" llen list) != 0 ]]; then
          fail "$server has values left after as many pops as pushes"
        fi
      done
    done
  done
  for port in "${ports[@]}"; do
    valkey-cli -p "$port" del stream >/dev/null
  done
done
check_order blipmq
check_order valkey
check_logs "$work/blipmq.log"
