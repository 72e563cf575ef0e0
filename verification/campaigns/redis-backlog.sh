#!/usr/bin/env bash
# Pushes values of 1 KB to one Redis list of a broker with a heap of 128 MB, kills the broker with
# SIGKILL, starts it again, and checks that all of them come out in order.
#
#   verification/campaigns/redis-backlog.sh [megabytes] [queue|stack]     default: 5120 queue
#
# Needs valkey-cli, and that much free space in TMPDIR.
set -euo pipefail

megabytes=${1:-5120}
values=$((megabytes * 1024))
pop=rpop
[[ ${2:-queue} == queue ]] || pop=lpop
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
work=$(mktemp -d)
broker=''
# shellcheck source=verification/scripts/logged-errors.sh
source "$root/verification/scripts/logged-errors.sh"
trap '[[ -z $broker ]] || kill -KILL "$broker"; wait 2>/dev/null; rm -rf "$work"' EXIT

fail() {
  tail -n 20 "$work/log" >&2
  echo "redis-backlog: $*" >&2
  exit 1
}

export PORT=$((20000 + RANDOM % 6000)) METRICS_PORT=$((26000 + RANDOM % 6000))
export WAL_PATH="$work/wal" BLIPMQ_WAL_MAX_BYTES=$(((2 * megabytes + 1024) << 20))

redis() {
  valkey-cli -h 127.0.0.1 -p "$PORT" "$@"
}

start_broker() {
  BLIPMQ_JAVA_OPTS=-Xmx128m "$root/blipmq" start >>"$work/log" 2>&1 &
  broker=$!
  until [[ $(redis ping 2>/dev/null) == PONG ]]; do
    kill -0 "$broker" 2>/dev/null || fail "the broker did not start"
    sleep 0.1
  done
}

start_broker
awk -v n="$values" 'BEGIN {
  padding = sprintf("%1014s", ""); gsub(/ /, "x", padding)
  for (i = 1; i <= n; i++) printf "*3\r\n$5\r\nLPUSH\r\n$1\r\nq\r\n$1024\r\n%010d%s\r\n", i, padding
}' | redis --pipe >"$work/pipe" || fail "a push failed: $(tail -n 3 "$work/pipe")"
echo "redis-backlog: $values values pushed after $SECONDS s"

kill -KILL "$broker"
wait "$broker" 2>/dev/null || true
start_broker
length=$(redis llen q)
[[ $length == "$values" ]] || fail "the list has $length of $values values after the kill"
echo "redis-backlog: serves again after $SECONDS s"

redis --raw -r $((values / 512)) "$pop" q 512 |
  awk -v n="$values" -v pop="$pop" '
    substr($0, 1, 10) + 0 != (pop == "rpop" ? NR : n + 1 - NR) || length($0) != 1024 { bad = 1; exit }
    END { exit bad || NR != n }' || fail "the values did not come out whole and in order"
[[ $(redis llen q) == 0 ]] || fail "the list is not empty at the end"
check_logs "$work/log"
echo "redis-backlog: passed: $megabytes MB through a SIGKILL, in order, after $SECONDS s"
