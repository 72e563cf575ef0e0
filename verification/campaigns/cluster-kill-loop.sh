#!/usr/bin/env bash
# Kills the leader of a cluster of three with SIGKILL, again and again, under mixed load, and starts
# it anew. Checks from outside what kill-loop.sh does, whichever node leads, and says how long it
# took until publishes were confirmed again. The load comes by the native protocol, MQTT, HTTP and
# Redis, and goes on while a node is killed and while it returns.
#
# Without --delay, each kill waits for a compaction, every fifth leader returns empty and copies a
# snapshot, and every tenth round restores and checks a backup.
#
#   verification/campaigns/cluster-kill-loop.sh [--delay MILLISECONDS] [rounds [seed]]
#
# 200 rounds unless told otherwise. With --delay, it runs in the network of cluster-faults.sh and
# requires the same, and every tenth leader returns at another address.
#
# Ends with 0 if every promise was kept; else with 1, and the journals are left where it says.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

if [[ ${1:-} == --delay ]]; then
  ten=$(printf 'LEADER_KILLED,%.0s' {1..9})LEADER_MOVED
  exec "$root/verification/campaigns/cluster-faults.sh" --delay "$2" "$ten" \
    $(((${3:-200} + 9) / 10)) "${4:-$RANDOM}"
fi

folder=$(mktemp -d -t cluster-kill-loop.XXXXXX)
PROGRAM_JAVA_OPTS='-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1'
program campaigns/stress io.blipmq.stress.ClusterKillLoop "$broker_jar" "$folder" loopback \
  LEADER_KILLED "${1:-200}" "${2:-$RANDOM}"
rm -r "$folder"
