#!/bin/sh
# Starts a broker, sends it something, and keeps what the JVM learned about starting: the start-up
# caches of the distribution in FOLDER. Without them all works the same, half a second slower, so
# where one cannot be had an empty file says that it was tried.
#
#   train.sh FOLDER        uses FOLDER/runtime or JAVA_HOME
set -eu

home=$1
# shellcheck source=distribution/launcher/launcher.sh
. "${0%/*}/launcher.sh"
find_java
# The caches are for the launcher's own flags.
unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
rm -f "$home"/*.aot

work=$(mktemp -d)
daemon=''
finish() {
  [ -z "$daemon" ] || kill -KILL "$daemon" 2>/dev/null || true
  rm -rf "$work"
  for role in daemon command; do
    [ -f "$(cache $role)" ] || : >"$(cache $role)"
  done
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

port=$((20000 + $$ % 10000))
cd "$work"
# shellcheck disable=SC2086 # the flags are words
env -i PATH="$PATH" HOME="$work" LC_ALL=C.UTF-8 BIND_ADDR=127.0.0.1 PORT=$port \
  METRICS_ADDR=127.0.0.1 METRICS_PORT=$((port + 1)) WAL_PATH="$work/wal" \
  "$java_home/bin/java" $daemon_flags $g1_flags -Xmx1g -XX:AOTCacheOutput="$work/daemon.aot" \
  -jar "$home/blipmq.jar" start &
daemon=$!

# once [JVM option] <command> ...: against the broker that is being trained
once() {
  option=-Xshare:auto
  case $1 in
    -*)
      option=$1
      shift
      ;;
  esac
  # shellcheck disable=SC2086 # the flags are words
  "$java_home/bin/java" $command_flags "$option" -jar "$home/blipmq.jar" "$@" --addr "127.0.0.1:$port"
}

tries=0
until once stats; do
  tries=$((tries + 1))
  if [ $tries -ge 30 ] || ! kill -0 $daemon 2>/dev/null; then exit 1; fi
  sleep 1
done
printf 'one\ntwo\n' | once pub training --qos 1 --lines -
once sub training --group training --from earliest --count 2
# So that the first MQTT messages do not wait for classes to be loaded.
for qos in 0 1; do
  # shellcheck disable=SC2086 # the flags are words
  "$java_home/bin/java" $command_flags -XX:TieredStopAtLevel=1 -jar "$home/blipmq.jar" bench \
    --target "mqtt://127.0.0.1:$port" --qos $qos --rate 2000 --warmup 0s --duration 500ms || true
done
printf 'three\n' | once "-XX:AOTCacheOutput=$work/command.aot" pub training --qos 1 --lines -

kill -TERM $daemon
wait $daemon || true
daemon=''
for role in daemon command; do
  [ ! -s "$work/$role.aot" ] || mv "$work/$role.aot" "$(cache $role)"
done
