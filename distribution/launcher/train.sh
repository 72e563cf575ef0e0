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
record_jars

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
# Most brokers start with a configuration file.
printf '[log]\nlevel = "info"\n' >blipmq.toml
# shellcheck disable=SC2086 # the flags are words
env -i PATH="$PATH" HOME="$work" LC_ALL=C.UTF-8 BIND_ADDR=127.0.0.1 PORT=$port \
  METRICS_ADDR=127.0.0.1 METRICS_PORT=$((port + 1)) WAL_PATH="$work/wal" \
  "$java_home/bin/java" $daemon_flags $g1_flags -Xmx1g -XX:AOTCacheOutput="$work/daemon.aot" \
  -jar "$home/blipmq.jar" start --config blipmq.toml &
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

# api <method> <path> [curl's options] ...
api() {
  method=$1 path=$2
  shift 2
  curl -q -fsS --noproxy '*' --max-time 20 -X "$method" "$@" "http://127.0.0.1:$port/api/v1/$path"
}

# member <name>: prints that text member of the JSON in $job
member() {
  printf '%s\n' "$job" | sed -n "s/.*\"$1\":\"\([^\"]*\)\".*/\1/p"
}

# The requests of the Python and Node.js packages for one job and its result.
train_jobs() {
  lines='Content-Type: application/x-ndjson'
  awaited='{"watch":"training","wait_ms":1,"items":[{"ref":"a","topic":"jobs","id":"0:0","group":"workers"}]}'
  api GET topics/jobs/groups/workers 2>/dev/null || api PUT topics/jobs/groups/workers -d '{"preset":"jobs"}'
  api POST 'topics/jobs/messages?ids=true' -H "$lines" \
    -d '{"payload":"1","headers":{"blip-keep-result":"true","blip-dedup-id":"1"}}'
  api GET topics/jobs/groups/workers
  api POST lookup -d "$awaited"
  job=$(api POST 'topics/jobs/receive?group=workers&preset=jobs&worker=training&max=1')
  api POST 'topics/results%2Fjobs/messages?ids=true' -H "$lines" \
    -d "{\"payload\":\"2\",\"ttl_ms\":60000,\"headers\":{\"correlation-data\":\"$(member correlation-data)\"}}"
  api POST topics/jobs/ack -d "{\"receipts\":[\"$(member receipt)\"]}"
  api POST lookup -d "$awaited"
  api GET 'topics/jobs/messages/0:0?group=workers'
}

# resp <word> ...: prints a Redis command
resp() {
  printf '*%d\r\n' $#
  for word; do printf '$%d\r\n%s\r\n' ${#word} "$word"; done
}

train_redis() {
  {
    resp HELLO 3
    resp LPUSH list a b c
    resp RPOP list
    resp BRPOP list 1
    resp BLMOVE list processing RIGHT LEFT 1
    resp LREM processing 1 c
    resp BRPOP list 0.01
    resp XGROUP CREATE stream workers 0 MKSTREAM
    resp XADD stream '*' payload a
    resp XREADGROUP GROUP workers training STREAMS stream '>'
    resp QUIT
  } | curl -q -sS --noproxy '*' --max-time 20 "telnet://127.0.0.1:$port"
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
if command -v curl >/dev/null; then
  train_jobs || true
  train_redis || true
fi
# See io.blipmq.cli.Training for the commands.
command_flags="$command_flags -Dblipmq.training=true"
printf 'three\n' | once "-XX:AOTCacheOutput=$work/command.aot"

kill -TERM $daemon
wait $daemon || true
daemon=''
for role in daemon command; do
  [ ! -s "$work/$role.aot" ] || mv "$work/$role.aot" "$(cache $role)"
done
