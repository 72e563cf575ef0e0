#!/usr/bin/env bash
# The archive of a release on a machine without Java: unpacks it in a chroot that has a shell and the C
# library and nothing else, starts the broker, publishes, reads, stops, and goes on after a restart.
# Both archives must contain the manual. Without root it runs beside what this machine has.
#
#   verification/scripts/release.sh [FOLDER]     FOLDER has the archives; without it they are built first,
#                                                from what is in clients/cli/target/blipmq
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/chroot.sh
source "$repository/verification/scripts/chroot.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"

release=${1:-$work/release}
if [[ -z ${1:-} ]]; then
  status=0
  "$repository/distribution/archives.sh" "$release" || status=$?
  if ((status == 3)); then
    echo "release: skipped; no release can be made with this JDK" >&2
    exit 0
  fi
  ((status == 0)) || exit "$status"
fi
if can_chroot; then
  make_root "$work/root"
  tar --extract --file "$release"/blipmq-*-linux-*.tar.gz --directory "$work/root/opt"
  home=$(cd "$work/root/opt" && echo *)
  ln -s "../opt/$home/bin/blipmq" "$work/root/bin/blipmq"
  in_root "$work/root" 0 "$work/blipmq" /bin/blipmq
  blipmq=$work/blipmq
  expect_manual "$work/root/opt/$home"
else
  echo "release: no permission for a chroot; the archive runs beside this machine's Java" >&2
  mkdir "$work/opt"
  tar --extract --file "$release"/blipmq-*-linux-*.tar.gz --directory "$work/opt"
  home=$(cd "$work/opt" && echo *)
  blipmq=$work/opt/$home/bin/blipmq
  expect_manual "$work/opt/$home"
fi

start first
seq 1 100 | blip pub orders --qos 1 --lines - >/dev/null
expect "billing" "$(seq 1 60)" "$(blip sub orders --group billing --from earliest --count 60)"
stop first
grep -o 'took_ms=[0-9]*' "$work/first.out" | head -1
start second
expect "billing after a restart" "$(seq 61 100)" "$(blip sub orders --group billing --count 40)"
# A command that sends JSON needs more modules of the runtime than pub and sub do.
blip seek orders --group billing --to earliest --dry-run >/dev/null
stop second

# Monitoring tools set these options for every Java on a machine.
# shellcheck source=verification/scripts/programs.sh
jdk=$(source "$repository/verification/scripts/programs.sh" && echo "${java%/java}")
echo 'public class Agent { public static void premain(String options) {} }' >"$work/Agent.java"
echo 'Premain-Class: Agent' >"$work/manifest"
"$jdk/javac" "$work/Agent.java"
"$jdk/jar" --create --file "$work/agent.jar" --manifest "$work/manifest" -C "$work" Agent.class
launcher=$(compgen -G "$work/opt/$home/bin/blipmq" || echo "$work/root/opt/$home/bin/blipmq")
for option in -Xshare:off "-javaagent:$work/agent.jar" -Dcom.sun.management.jmxremote \
  "-XX:StartFlightRecording=filename=$work/recording.jfr"; do
  JAVA_TOOL_OPTIONS=$option "$launcher" --version >"$work/option.err" 2>&1 || fail "no start with $option"
done

# The other two names of the command, and the example configuration.
cat >"$work/daemon" <<EOF
#!/bin/sh
cd "${launcher%/bin/blipmq}" && exec $(snippet docs/install.md bin/blipmqd | sed -n 1p)
EOF
chmod +x "$work/daemon"
blipmq=$work/daemon start example
"$launcher-cli" --addr "127.0.0.1:$port" pub chat hello
expect blipmq-cli hello "$("$launcher-cli" --addr "127.0.0.1:$port" sub chat --from earliest --count 1)"
stop example

# The runtime trusts the authorities of the system that it runs on, and none of the build machine's.
if [[ -d $work/root ]]; then
  security=$work/root/opt/$home/runtime/lib/security
  [[ ! -e $security/cacerts ]] || fail "the runtime has the build machine's trust store"
  (($(grep -c BEGIN "$security/cacerts.pem") > 100)) || fail "the runtime lacks the public authorities"
  mkdir -p "$work/root/etc/ssl/certs" "$work/root/usr/share/zoneinfo"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$work/root/key.pem" -out "$work/root/cert.pem" 2>/dev/null
  # It also follows the system's time zones if they are newer than its own.
  echo '# version 2999a' >"$work/root/usr/share/zoneinfo/tzdata.zi"
  BLIPMQ_TLS_CERTIFICATES=/cert.pem BLIPMQ_TLS_KEYS=/key.pem start third
  ! "$blipmq" stats --tls --addr "127.0.0.1:$port" &>/dev/null || fail "an unknown authority is trusted"
  cp "$work/root/cert.pem" "$work/root/etc/ssl/certs/ca-certificates.crt"
  blip stats --tls >/dev/null
  stop third
  expect "the time-zone rules" tzdb=2999a "$(grep -o 'tzdb=[^ ]*' "$work/third.out")"
fi

# The other archive, with this machine's Java.
plain=${home%-linux-*}
tar --extract --file "$release/$plain.tar.gz" --directory "$work"
expect_manual "$work/$plain"
expect "--version without a runtime" "$("$blipmq" --version)" "$("$work/$plain/bin/blipmq" --version)"

echo "release: passed ($home)"
