#!/usr/bin/env bash
# Follows the manual's setup guides word for word: installs the Linux archive, then runs the scripts in
# verification/guides, which take their commands and files from the pages. The usual ports and folders
# exist only in this script's namespaces. Requires root and the programs of clients.sh.
#
#   verification/scripts/guides.sh [FOLDER [GUIDE ...]]
#
# FOLDER has the archive: distribution/target/release unless given.
[ "${1:-}" = --inside ] ||
  exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" --inside "$@"
shift
ip link set lo up
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"

archive=$(readlink -f "${1:-$repository/distribution/target/release}"/blipmq-*-linux-*.tar.gz)
guides=("${@:2}")
((${#guides[@]} > 0)) || guides=(install production fleet certificates devices proxies tenants cluster edges)
PATH=/usr/local/bin:$PATH:/usr/sbin
export no_proxy='*'
# Short-lived brokers never repay the optimizing compiler.
export BLIPMQ_JAVA_OPTS=-XX:TieredStopAtLevel=1

mount -t tmpfs changes /run
for folder in /etc /usr/local/bin /var/lib /var/log; do
  mkdir -p "/run/changes$folder" "/run/overlay$folder"
  mount -t overlay overlay \
    -o "lowerdir=$folder,upperdir=/run/changes$folder,workdir=/run/overlay$folder" "$folder"
done
# An installation on this machine is hidden, not removed.
rm -rf /usr/local/bin/blipmq /etc/blipmq /var/lib/blipmq
mkdir /etc/blipmq

# This script runs on 10.0.0.4; `on n1 COMMAND` runs on 10.0.0.1, and likewise n2, n3, n5 and n6.
ip link add name switch up type bridge
ip address add 10.0.0.4/24 dev switch
for i in 1 2 3 5 6; do
  ip netns add "n$i"
  ip link add name "port$i" up master switch type veth peer name eth0 netns "n$i"
  ip -n "n$i" address add "10.0.0.$i/24" dev eth0
  ip -n "n$i" link set eth0 up
  ip -n "n$i" link set lo up
done
on() {
  nsenter "--net=/run/netns/$1" "${@:2}"
}

# The pages call this machine mq.example.com. The old file could be a link that leaves /etc.
rm -f /etc/hosts
printf '%s\n' "127.0.0.1 localhost $HOSTNAME" '10.0.0.4 mq.example.com' >/etc/hosts

# spawn <name> <command> ...: runs it in the background, with its output in <name>.err
spawn() {
  "${@:2}" >"$work/$1.err" 2>&1 &
  started+=($!)
}

# end_all: stops everything that was spawned, as an operator would
end_all() {
  kill -TERM "${started[@]}" 2>/dev/null || true
  wait "${started[@]}" || true
  started=()
}

# eventually <command> ...: repeats it until it succeeds
eventually() {
  local deadline=$((SECONDS + 90))
  until "$@" >"$work/eventually.err" 2>&1; do
    ((SECONDS < deadline)) || fail "still failing after 90 s: $*"
    sleep 0.1
  done
}

# prints <text> <command> ...: succeeds if the output contains the text
prints() {
  local output
  output=$("${@:2}" 2>&1) || true
  echo "$output"
  [[ $output == *"$1"* ]]
}

# listens <host> <port>
listens() {
  (exec 3<>"/dev/tcp/$1/$2")
}

# issue_certificate: writes the files of Let's Encrypt for mq.example.com into this folder: cert.pem,
# chain.pem, fullchain.pem and privkey.pem. Their authority, root.pem, becomes the system's only one.
issue_certificate() {
  local new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
  {
    "${new[@]}" -subj /CN=root -keyout root.key -out root.pem
    "${new[@]}" -subj /CN=intermediate -CA root.pem -CAkey root.key -keyout chain.key -out chain.pem
    "${new[@]}" -subj /CN=mq.example.com -CA chain.pem -CAkey chain.key -keyout privkey.pem -out cert.pem \
      -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:mq.example.com
  } 2>"$work/openssl.err"
  cat cert.pem chain.pem >fullchain.pem
  install -D -m 644 root.pem /etc/ssl/certs/ca-certificates.crt
}

# The pages name the release's archive for x64.
cd "$work"
name=$(basename "$archive" .tar.gz)
ln -s "$archive" .
snippet docs/install.md 'tar xzf' >install.sh
sed -i "s/linux-x64/linux-${name##*-}/; s/^sudo //" install.sh
sh -e <(head -n -1 install.sh)

for guide in "${guides[@]}"; do
  began=$SECONDS
  mkdir "$work/$guide"
  cd "$work/$guide"
  # shellcheck source=/dev/null
  source "$repository/verification/guides/$guide.sh"
  end_all
  check_logs "$work"/*.err || fail "a program of $guide has logged an error"
  rm "$work"/*.err
  unset BLIPMQ_ADDR BLIPMQ_API_KEY
  echo "guides: $guide passed in $((SECONDS - began)) s"
done
