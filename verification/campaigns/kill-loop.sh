#!/usr/bin/env bash
# Kills a broker with SIGKILL at random instants, again and again, under mixed load (several
# publishers and groups, acknowledgements, redeliveries, dead letters that are sent back and fail
# again, topics and groups created and deleted, Redis lists and transactions, HTTP and Redis workers,
# small segments, checkpoints). It checks from outside that what was confirmed is delivered, what was
# settled or deleted does not come back, order holds, no running job starts a second time, and each
# job's status and result match what its worker did.
#
# Four kills in five wait for a compaction. Every 20 rounds, it restores and checks a backup.
#
#   verification/campaigns/kill-loop.sh [rounds [seed]]        200 rounds unless told otherwise
#
# Ends with 0 if every promise was kept; else with 1, and the journal is left where it says.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

PROGRAM_JAVA_OPTS='-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1'
program campaigns/stress io.blipmq.stress.KillLoop "$broker_jar" "${1:-200}" ${2+"$2"}
