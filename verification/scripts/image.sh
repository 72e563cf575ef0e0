#!/usr/bin/env bash
# The container image without a container engine: unpacks it and runs its entry point in a chroot, as its
# user and with its environment, in a network of its own. Requires root, jq and iproute2.
#
#   verification/scripts/image.sh [IMAGE]    distribution/target/release/blipmq-*-image-*.tar unless given
[ "${1:-}" = --inside ] || exec unshare --net "$0" --inside "$@"
shift
ip link set lo up
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/chroot.sh
source "$repository/verification/scripts/chroot.sh"
port=7878
metrics_port=9090

image=$(readlink -f "${1:-$(ls "$repository"/distribution/target/release/blipmq-*-image-*.tar)}")
root=$work/root
mkdir "$work/image" "$root"
tar --extract --file "$image" --directory "$work/image"
for layer in $(jq -r '.[0].Layers[]' "$work/image/manifest.json"); do
  tar --extract --gzip --file "$work/image/$layer" --directory "$root"
done
make_devices "$root"
jq .config "$work/image/$(jq -r '.[0].Config' "$work/image/manifest.json")" >"$work/config"

user=$(jq -r .User "$work/config")
in_root "$root" "${user%:*}" "$work/entry" /bin/env -i \
  "$(jq -r '(.Env + .Entrypoint) | join(" ")' "$work/config")"
in_root "$root" "${user%:*}" "$work/health" "$(jq -r '.Healthcheck.Test[1:] | join(" ")' "$work/config")"

blipmq=$work/entry
start first
"$work/health" || fail "the health check failed"
key=$(sed -n 's/^New API key, kept in .*: //p' "$work/first.out")
[[ ${#key} == 48 ]] || fail "no API key in the output of the first start"
if "$blipmq" pub orders --addr "127.0.0.1:$port" x 2>/dev/null; then fail "a publish without a key passed"; fi
seq 1 20 | blip pub orders --api-key "$key" --qos 1 --lines - >/dev/null
expect "billing" "$(seq 1 10)" "$(blip sub orders --api-key "$key" --group billing --count 10)"
stop first

start second
expect "keys that the second start prints" "" "$(grep 'API key' "$work/second.out" || true)"
expect "billing after a restart" "$(seq 11 20)" \
  "$(blip sub orders --api-key "$key" --group billing --count 10)"
stop second

# The Debian package's configuration names another folder, and must find the same journal.
sed -i 's#"/var/lib/blipmq/journal"#"/var/lib/blipmq"#' "$root/etc/blipmq/blipmq.toml"
start third
grep -q 'Opened the existing journal in /var/lib/blipmq/journal' "$work/third.out" ||
  fail "the package's configuration did not find the image's journal"
stop third

echo "image: passed ($(basename "$image"))"
