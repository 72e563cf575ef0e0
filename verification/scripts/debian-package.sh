#!/usr/bin/env bash
# The Debian package, from its installation to its purge: runs the service's command as the unit does,
# publishes, upgrades, goes back, removes. It works on a copy of this machine's files that lives in memory
# and is gone afterwards. Requires root on Debian or Ubuntu.
#
#   verification/scripts/debian-package.sh [PACKAGE]    distribution/target/release/blipmq_*.deb unless given
if [ "${1:-}" != --inside ]; then
  copy=$(mktemp -d)
  status=0
  unshare --mount "$0" --inside "$copy" "$@" || status=$?
  rmdir "$copy"
  exit "$status"
fi
copy=$2
shift 2
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"

package=$(readlink -f "${1:-$(ls "$repository"/distribution/target/release/blipmq_*.deb)}")
# Not below $work, which is deleted at the end with all that is mounted there.
mount -t tmpfs tmpfs "$copy"
root=$copy/root
mkdir "$copy"/{changes,overlay,root}
mount -t overlay overlay -o "lowerdir=/,upperdir=$copy/changes,workdir=$copy/overlay" "$root"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev"
for node in "null 3" "random 8" "urandom 9"; do
  mknod -m 666 "$root/dev/${node% *}" c 1 "${node#* }"
done

inside() {
  DEBIAN_FRONTEND=noninteractive chroot "$root" "$@" >"$work/dpkg.err" 2>&1 || fail "$* failed"
}

# The same package with a higher version.
dpkg-deb --raw-extract "$package" "$work/next"
# Checked here, because minimal systems tell dpkg not to install /usr/share/doc.
expect_manual "$work/next/usr/share/doc/blipmq"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
dpkg-deb -Znone --root-owner-group --build "$work/next" "$root/next.deb" >/dev/null
rm -rf "$work/next"
cp "$package" "$root/first.deb"

install=$(snippet docs/install.md 'apt install')
inside sh -c "$(sed 's/^sudo //; s/blipmq_.*\.deb/first.deb/' <<<"$install")"
unit=$root/usr/lib/systemd/system/blipmq.service
inside systemd-analyze verify /usr/lib/systemd/system/blipmq.service
expect "systemd-analyze verify" "" "$(<"$work/dpkg.err")"
expect "the unit's rules for restarts" $'StartLimitIntervalSec=0\nRestart=on-failure\nRestartSec=2' \
  "$(grep -E '^(StartLimit|Restart)' "$unit")"
expect "the unit's answer to a filtered system call" SystemCallErrorNumber=EPERM \
  "$(grep '^SystemCallErrorNumber' "$unit")"
expect "the data folder" "blipmq 700" "$(chroot "$root" stat --format '%U %a' /var/lib/blipmq)"
expect "the configuration" "root blipmq 640" "$(chroot "$root" stat --format '%U %G %a' /etc/blipmq/blipmq.toml)"
inside /usr/bin/blipmq-cli version
inside /usr/bin/blipmqd --help
grep -q 'Usage: blipmq start' "$work/dpkg.err" || fail "blipmqd is not blipmq start"

# The service's command as the unit has it; where it listens comes from this script.
user=$(sed -n 's/^User=//p' "$unit")
command=$(sed -n 's/^ExecStart=//p' "$unit")
cat >"$work/service" <<EOF
#!/bin/sh
exec env -u WAL_PATH chroot --userspec=$user:$user "$root" $command
EOF
cat >"$work/command" <<EOF
#!/bin/sh
exec chroot "$root" /usr/bin/blipmq "\$@"
EOF
chmod +x "$work"/{service,command}

service() {
  blipmq=$work/service
  start "$1"
  blipmq=$work/command
}

service installed
seq 1 30 | blip pub orders --qos 1 --lines - >/dev/null
expect "after the installation" "$(seq 1 10)" "$(blip sub orders --group billing --count 10)"
stop installed

echo '# mine' >>"$root/etc/blipmq/blipmq.toml"
inside dpkg --install /next.deb
service upgraded
expect "after the upgrade" "$(seq 11 20)" "$(blip sub orders --group billing --count 10)"
stop upgraded

echo BLIPMQ_HEAP=1g >"$root/etc/default/blipmq"
inside dpkg --install /first.deb
inside dpkg --remove blipmq
[[ ! -e $root/usr/bin/blipmq ]] || fail "the removal left the command"
inside dpkg --install /first.deb
expect "the configuration after all that" "# mine" "$(tail -1 "$root/etc/blipmq/blipmq.toml")"
service back
expect "after a removal" "$(seq 21 30)" "$(blip sub orders --group billing --count 10)"
stop back

rm "$root/etc/blipmq/blipmq.toml"
inside dpkg --install /next.deb
inside dpkg --purge blipmq
for left in /var/lib/blipmq /etc/blipmq /etc/default/blipmq /usr/lib/blipmq; do
  [[ ! -e $root$left ]] || fail "the purge left $left"
done
! chroot "$root" id blipmq >/dev/null 2>&1 || fail "the purge left the user"

echo "debian-package: passed ($(basename "$package"))"
