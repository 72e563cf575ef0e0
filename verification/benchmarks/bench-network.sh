#!/usr/bin/env bash
# Compares the speed of BlipMQ on loopback with NATS, Valkey, mosquitto and nginx with Nchan. On each
# workload, the brokers take turns for several rounds. They stay up between workloads, and so stay warm.
# Installs the others from Debian's packages and Maven Central where they are missing; clients.sh
# installs Valkey. Prints Markdown tables of the medians, and of the ratios to the best peer. The exit
# code is 1 if a broker lost, duplicated or reordered a message. If other processes used more than 0.2
# cores, measure again.
#
#   verification/benchmarks/bench-network.sh [rounds [seconds [workloads [contenders]]]]
#   verification/benchmarks/bench-network.sh quick [workloads [contenders]]      to see that it works
#
#   The default is 3 rounds of 1 second and the workloads throughput,fan-out: about eight minutes.
#   The other groups are latency and fsync. Workload.java and Contender.java in
#   verification/benchmarks/src/main/java/io/blipmq/benchmarks/network list the single names.
#   For example: bench-network.sh 5 3 QOS0_1_TO_100,IDLE_CONNECTIONS BLIPMQ_MQTT,NATS
#
#   RESULTS=FILE          where to write the medians as tab-separated values;
#                         by default verification/benchmarks/target/network.tsv
#   FRESH=1               starts a broker for each run, and reports its peak memory
#   FOLDER=…              another disk than /tmp's, for journals and append-only files
#   HIVEMQ=1              installs and adds HiveMQ CE
#   OTHER_MQTT=127.0.0.1:1883             adds an MQTT broker that you have started
#   OTHER_MQTT_WEBSOCKET=127.0.0.1:8080   its WebSocket listener
#   OTHER_MQTT_NAME=…     its name in the results
#   OTHER_MQTT_PID=…      its process, if that is not the one that listens on the port
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

as_root() {
  if [[ $(id -u) == 0 ]]; then "$@"; else sudo "$@"; fi
}

missing=()
for program in nats-server mosquitto; do
  if [[ -z $(PATH=$PATH:/usr/sbin command -v "$program") ]]; then
    missing+=("$program")
  fi
done
if [[ ! -e /usr/lib/nginx/modules/ngx_nchan_module.so ]]; then
  missing+=(nginx libnginx-mod-nchan)
fi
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
  set -- 1 0.5 "$@"
  export QUICK=1
fi
PROGRAM_JAVA_OPTS=${PROGRAM_JAVA_OPTS:--Xmx1g -XX:+UseSerialGC -da -Dslf4j.internal.verbosity=ERROR}
work=$(mktemp -d "${FOLDER:-${TMPDIR:-/tmp}}/bench-network.XXXXXX")
trap 'rm -rf "$work"' EXIT
program benchmarks io.blipmq.benchmarks.network.NetworkFigures "$root" "$work" \
  "${RESULTS:-$root/verification/benchmarks/target/network.tsv}" \
  "${1:-3}" "${2:-1}" "${3:-throughput,fan-out}" "${4:-}"
