#!/usr/bin/env bash
# Measures MQTT over TLS in turns with mosquitto, and HTTP in turns with an nginx that answers 204. Prints
# messages or requests a second, and the server's processor time for each. The load generator speaks plain
# MQTT, so socat adds TLS, on the same processors. The first round warms up. bench-network.sh measures
# WebSocket.
#
#   verification/benchmarks/bench-transports.sh [rounds [seconds]]
#
# Requires Debian's mosquitto, nginx, openssl, socat and wrk.
set -euo pipefail

rounds=${1:-4}
seconds=${2:-3}
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
work=$(mktemp -d)
PATH=$PATH:/usr/sbin
declare -A pids
# shellcheck source=verification/scripts/logged-errors.sh
source "$root/verification/scripts/logged-errors.sh"
trap 'kill "${pids[@]}" 2>/dev/null; wait; rm -rf "$work"' EXIT
cd "$work"
base=$((20000 + RANDOM % 12000))

# serve <name> <port> <command> ...: starts it, and waits for the port
serve() {
  "${@:3}" >"$1.log" 2>&1 &
  pids[$1]=$!
  until (: <"/dev/tcp/127.0.0.1/$2") 2>/dev/null; do
    kill -0 "${pids[$1]}" || { cat "$1.log" >&2 && exit 1; }
    sleep 0.1
  done
}

ticks() {
  awk '{ print $14 + $15 }' "/proc/${pids[$1]}/stat"
}

# measure <label> <server> <command> ...: the command prints the number of operations
measure() {
  local before count
  before=$(ticks "$2")
  count=$("${@:3}")
  awk -v what="$round $1 $2" -v count="$count" -v seconds="$seconds" -v hertz="$(getconf CLK_TCK)" \
    -v ticks=$(($(ticks "$2") - before)) \
    'BEGIN { printf "%s %.0f %.2f\n", what, count / seconds, ticks / hertz * 1e6 / count }'
}

mqtt() {
  "$root/blipmq" bench --json --target "mqtt://127.0.0.1:$1" --window 2000 --warmup 0s \
    --duration "${seconds}s" >bench.json
  awk -v seconds="$seconds" -F '"rate":' '{ print $2 * seconds }' bench.json
}

http() {
  wrk -t 1 -c 64 -d "${seconds}s" -s "$1.lua" "http://127.0.0.1:$2/api/v1/topics/$3" >wrk.txt
  ! grep -E 'Non-2xx|Socket errors' wrk.txt >&2 || exit 1
  awk '/requests in/ { print $1 }' wrk.txt
}

openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key.pem -out cert.pem 2>/dev/null
printf '%s\n' "user $(id -un)" 'allow_anonymous true' 'max_queued_messages 0' 'set_tcp_nodelay true' \
  "listener $((base + 2)) 127.0.0.1" 'certfile cert.pem' 'keyfile key.pem' >mosquitto.conf
echo "daemon off; master_process off; pid nginx.pid; events {} http { access_log off;
  keepalive_requests 100000000; server { listen 127.0.0.1:$((base + 4)); return 204; } }" >nginx.conf
echo 'wrk.method = "POST"; wrk.body = string.rep("x", 256)' >publish.lua
cat >receive.lua <<'EOF'
local receipts = {}
function request()
  local receipt = table.remove(receipts)
  if receipt then return wrk.format("POST", wrk.path .. "/ack", nil, '{"receipts":[' .. receipt .. ']}') end
  return wrk.format("POST", wrk.path .. "/receive?group=workers&max=1", nil, "")
end
function response(_, _, body) receipts[#receipts + 1] = body:match('"receipt":("[^"]*")') end
EOF

export BLIPMQ_METRICS_ENABLED=false
serve blipmq $base env PORT=$base WAL_PATH=plain "$root/blipmq" start
serve blipmq-tls $((base + 1)) env PORT=$((base + 1)) WAL_PATH=tls BLIPMQ_TLS_CERTIFICATES=cert.pem \
  BLIPMQ_TLS_KEYS=key.pem "$root/blipmq" start
serve mosquitto $((base + 2)) mosquitto -c mosquitto.conf
serve nginx $((base + 4)) nginx -p "$work" -e stderr -c nginx.conf
for i in 1 2; do
  serve socat$i $((base + 10 + i)) socat -b 65536 "TCP-LISTEN:$((base + 10 + i)),bind=127.0.0.1,fork,nodelay" \
    "OPENSSL:127.0.0.1:$((base + i)),cafile=cert.pem,commonname=localhost,nodelay"
done

echo "round work server rate/s us"
for ((round = 1; round <= rounds; round++)); do
  measure tls blipmq-tls mqtt $((base + 11))
  measure tls mosquitto mqtt $((base + 12))
  measure publish blipmq http publish $base "jobs$round/messages"
  measure receive-and-ack blipmq http receive $base "jobs$round"
  measure publish nginx http publish $((base + 4)) jobs
done
check_logs "$work"/*.log
