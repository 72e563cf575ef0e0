#!/usr/bin/env bash
# Compares the speed of BlipMQ on loopback with NATS, Valkey and mosquitto, each
# loaded by `blipmq bench` in a process of its own: every workload, all brokers in turns, each
# started afresh. Installs the others from Debian's packages and Maven Central where they are
# missing; clients.sh installs Valkey. Prints a Markdown table at the end: medians, the slowest and the fastest round, and how
# many times as fast ours is, from the ratios of the rounds; for IDLE_CONNECTIONS the bytes of each
# connection. If other processes used more than 0.2 cores, measure again.
#
#   verification/scripts/bench-network.sh quick             to see that it works: a few minutes
#   verification/scripts/bench-network.sh [rounds [seconds [workloads]]]
#
#   The default is 5 rounds of 5 seconds and all workloads, which takes about an hour. Workload.java in
#   verification/benchmarks/src/main/java/io/blipmq/benchmarks/network lists the workloads. QOS1_1_TO_1 and
#   QOS1_4_TO_4 run for at least 10 seconds, and a second table shows the subscribers' lag in them. A broker
#   in a JVM warms up for 10 seconds, any other for 2.
#   For example: bench-network.sh 5 3 QOS0_1_TO_1,QOS1_4_TO_4
#   Needs a quiet machine. FOLDER=… for another disk than
#   /tmp's, where journals and append-only files are. OTHER_MQTT=127.0.0.1:1883 adds an MQTT broker
#   that you have started yourself, and HIVEMQ=1 installs and adds HiveMQ CE.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/programs.sh"

as_root() {
  if [[ $(id -u) == 0 ]]; then "$@"; else sudo "$@"; fi
}

missing=()
for program in nats-server mosquitto; do
  if [[ -z $(PATH=$PATH:/usr/sbin command -v "$program") ]]; then
    missing+=("$program")
  fi
done
if ((${#missing[@]} > 0)); then
  echo "installing ${missing[*]}" >&2
  # Their services are not wanted: each run starts a broker of its own. What cannot be installed is
  # left out of the table, which says so.
  as_root env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 apt-get install -y "${missing[@]}" >&2 ||
    echo "not installed: ${missing[*]}" >&2
fi

hivemq=$root/verification/benchmarks/target/hivemq
if [[ -n ${HIVEMQ:-} && ! -d $hivemq ]]; then
  mvn -B -q -f "$root/verification/benchmarks/hivemq/pom.xml" dependency:copy-dependencies \
    -DoutputDirectory="$hivemq" >&2 || {
    rm -rf "$hivemq"
    echo "not installed: HiveMQ CE" >&2
  }
fi

# IDLE_CONNECTIONS opens ten thousand connections, here and in the broker.
ulimit -n "$(ulimit -Hn)"

if [[ ${1:-} == quick ]]; then
  shift
  set -- 1 1 "$@"
fi
program benchmarks io.blipmq.benchmarks.network.NetworkFigures "$root" \
  "${FOLDER:-${TMPDIR:-/tmp}}" "${1:-5}" "${2:-5}" "${3:-}"
