#!/usr/bin/env bash
# Measures MQTT through a follower against MQTT at the leader, in turns, on a cluster that runs.
#
#   verification/benchmarks/relay-cost.sh LEADER_HOST:PORT FOLLOWER_HOST:PORT [rounds [duration]]
#
# Publisher and subscriber both use the address, so a relayed message crosses the relay twice.
set -euo pipefail
blipmq=$(dirname "${BASH_SOURCE[0]}")/../../blipmq
declare -A address=([direct]=${1:?the address of the leader} [relayed]=${2:?the address of a follower})
duration=${4:-5s}

bench() {
  "$blipmq" bench --target "mqtt://${address[$1]}" --duration "$duration" --json "${@:2}"
}

for ((round = 1; round <= ${3:-3}; round++)); do
  for qos in 0 1; do
    for way in direct relayed; do
      latency=$(bench "$way" --qos "$qos" --rate 1000 | jq .latency_us.p50)
      rate=$(bench "$way" --qos "$qos" | jq .rate)
      echo "round=$round qos=$qos way=$way median_us=$latency messages_per_s=$rate"
    done
  done
done
