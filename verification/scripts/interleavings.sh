#!/usr/bin/env bash
# Runs tiny random Java programs under Fray, which controls the order of their threads: embedded, and
# the client on an in-memory channel. Stops at the first failure, and prints its program and seed.
# Requires Linux on x86-64.
#
#   verification/scripts/interleavings.sh [schedules [first seed]]     300 from seed 1
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/programs.sh"

if [[ $(uname -sm) != 'Linux x86_64' ]]; then
  echo "interleavings.sh requires Linux on x86-64" >&2
  exit 2
fi
build threads
target=$root/verification/threads/target
lib=$target/lib
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Fray needs an instrumented JDK. Its Maven plugin would download one; jlink makes it from this one.
plugin=$(echo "$lib"/fray-instrumentation-jdk-*.jar)
jdk=${XDG_CACHE_HOME:-$HOME/.cache}/blipmq/fray-$(cat "$plugin" "${java%/bin/java}/release" | cksum | cut -d' ' -f1)
if [[ ! -d $jdk ]]; then
  path=$(printf '%s:' "$lib"/{fray-instrumentation-base,fray-runtime,kotlin,asm}-*.jar)$plugin
  "${java%java}jlink" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC "-J-javaagent:$plugin" "-J--module-path=$path" \
    "-J--class-path=$path" -J--add-modules=org.pastalab.fray.instrumentation.jdk --fray-instrumentation \
    --add-modules java.instrument,java.logging,java.management,java.rmi,jdk.unsupported,jdk.net \
    --output "$work/jdk"
  unzip -q "$lib"/fray-jvmti-*.jar libjvmti.so -d "$work/jdk"
  mkdir -p "$(dirname "$jdk")"
  mv "$work/jdk" "$jdk"
fi

"$jdk/bin/java" -XX:TieredStopAtLevel=1 -cp "$target/test-classes:$target/classes:$lib/*" io.blipmq.threads.JdkPatch \
  "$work/patch" "${java%/bin/java}"

# Netty's pools would carry state from one seed to the next.
if "$jdk/bin/java" -ea:io.blipmq... -Xmx1g -XX:+UseSerialGC -XX:ActiveProcessorCount=2 \
  --enable-native-access=ALL-UNNAMED "-agentpath:$jdk/libjvmti.so" \
  "-javaagent:$(echo "$lib"/fray-instrumentation-agent-*.jar)" --patch-module "java.base=$work/patch" \
  -Dio.netty.allocator.type=unpooled -Dio.netty.leakDetection.level=disabled -Dio.netty.noPreferDirect=true \
  -Dio.netty.recycler.maxCapacityPerThread=0 -Dslf4j.internal.verbosity=ERROR \
  -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider --add-opens java.base/java.util.concurrent=ALL-UNNAMED \
  -cp "${CLASSPATH:+$CLASSPATH:}$target/test-classes:$target/classes:$lib/*" io.blipmq.threads.Interleavings \
  "${1:-300}" "${2:-1}" "$work/report" >"$work/out" 2>"$work/err"; then
  tail -n 1 "$work/report/fray.log"
else
  cat "$work/report/fray.log" || true
  grep -v -e ^passed -e event=listener_ended "$work/err" | tail -n 60
  exit 1
fi
