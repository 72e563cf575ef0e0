#!/usr/bin/env bash
# Runs the load and the checks of cluster-kill-loop.sh against other faults: partitions, pauses, full
# disks, damaged files, wrong clocks, lost disks, new addresses, restarts. Fault.java lists them. Each
# node has its own network namespace, a small disk and a certificate; nothing is visible outside of
# this script. --delay holds each packet between two nodes for so long, in each direction.
#
#   verification/campaigns/cluster-faults.sh [--delay MILLISECONDS] [all | FAULT,FAULT,... [times [seed]]]
#
# Requires root, 3 GB of memory for the disks, and Debian's iproute2, nftables, openssl, python3 and
# libfaketime.
# Exits with 0 if all checks pass. Otherwise, exits with 1 and prints where the nodes' logs are.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/programs.sh"

if [[ ${1:-} != --inside ]]; then
  build campaigns/stress
  folder=$(mktemp -d -t cluster-faults.XXXXXX)
  unshare --net --mount "${BASH_SOURCE[0]}" --inside "$folder" "$@"
  exec rm -r "$folder"
fi
folder=$2
shift 2
delay=0
if [[ ${1:-} == --delay ]]; then
  delay=$2
  shift 2
fi
cd "$folder"

# Nodes know each other by name. Machine.java changes their addresses in this copy.
cp /etc/hosts hosts
mount --bind hosts /etc/hosts
mount -t tmpfs names /run
ip link set lo up
ip link add name switch up type bridge
ip address add 10.78.0.254/24 dev switch
key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
# Made yesterday, so that a node whose clock is behind accepts them.
certify() {
  # shellcheck disable=SC2016 # the dynamic linker expands it
  LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME=-1d openssl req -x509 "${key[@]}" "$@" 2>/dev/null
}
certify -subj /CN=nodes -addext keyUsage=critical,keyCertSign,cRLSign -keyout ca.key -out ca.pem
for i in 1 2 3; do
  ip netns add "n$i"
  ip link add name "port$i" up master switch type veth peer name eth0 netns "n$i"
  ip -n "n$i" address add "10.78.0.$i/24" dev eth0
  ip -n "n$i" address add "10.78.0.1$i/24" dev eth0
  echo "10.78.0.1$i n$i.nodes" >>hosts
  ip -n "n$i" link set eth0 up
  ip -n "n$i" link set lo up
  mkdir -p "n$i/wal"
  mount -t tmpfs -o size=1g disk "n$i/wal"
  certify -subj "/CN=n$i" -addext "subjectAltName=DNS:n$i.nodes,IP:10.78.0.$i" -CA ca.pem -CAkey ca.key \
    -keyout "n$i/node.key" -out "n$i/node.pem"
done

if ((delay > 0)); then
  # Nodes send to each other by way of the switch, which routes those packets through a TUN device.
  ip tuntap add mode tun name delay
  ip link set delay up txqueuelen 10000
  echo 1 >/proc/sys/net/ipv4/ip_forward
  for device in all delay; do
    echo 0 >"/proc/sys/net/ipv4/conf/$device/rp_filter"
  done
  ip rule add iif switch lookup 100
  ip route add default dev delay table 100
  for i in 1 2 3; do
    ip -n "n$i" route add 10.78.0.0/25 via 10.78.0.254
  done
  "$root/verification/campaigns/cluster-delay.py" delay "$delay" &
  trap 'kill $!' EXIT
fi

faults=${1:-all}
[[ ! $faults =~ all|_FULL ]] ||
  expect_errors journal_full journal_reclaim_failed IOException
[[ ! $faults =~ all|_DAMAGED ]] ||
  expect_errors journal_damaged journal_messages_lost cluster_journal_damaged cluster_log_damaged
PROGRAM_JAVA_OPTS='-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1'
program campaigns/stress io.blipmq.stress.ClusterKillLoop "$broker_jar" "$folder" namespaces \
  "$faults" "${2:-1}" "${3:-$RANDOM}"
