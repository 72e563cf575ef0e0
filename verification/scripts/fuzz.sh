#!/usr/bin/env bash
# Runs Jazzer on the parsers, one target after another, on one core.
#
#   verification/scripts/fuzz.sh [seconds [target...]]     180 seconds each, all targets
#   verification/scripts/fuzz.sh replay target file        checks one saved input
#
# Ends with 0 if no target has a finding. Each target's corpus, log and findings stay in
# verification/fuzz/target/campaign, so the next run continues from them.
# shellcheck source=verification/scripts/programs.sh
source "$(dirname "${BASH_SOURCE[0]}")/programs.sh"

work=$root/verification/fuzz/target/campaign

# jazzer <target> <arguments of libFuzzer>
# Libraries get no hooks: they cost time, and the hooks for Unsafe fail in Netty's queues.
jazzer() {
  local target=$1
  shift
  PROGRAM_JAVA_OPTS="-Xmx512m -XX:+UseSerialGC -XX:+EnableDynamicAgentLoading
    -XX:-OmitStackTraceInFastThrow -Dblipmq.fuzz.target=$target" \
    program fuzz com.code_intelligence.jazzer.Jazzer --target_class=io.blipmq.fuzz.Campaign \
    '--instrumentation_includes=io.blipmq.**' '--instrumentation_excludes=io.blipmq.fuzz.**' \
    '--custom_hook_includes=io.blipmq.**:java.util.regex.**' '--custom_hook_excludes=io.blipmq.fuzz.**' \
    "--reproducer_path=$work/$target" -timeout=20 "$@"
}

if [[ ${1:-} == replay ]]; then
  mkdir -p "$work/$2"
  jazzer "$2" "$3"
  exit
fi

seconds=${1:-180}
targets=$(program fuzz io.blipmq.fuzz.Campaign "$root" "$work" "${@:2}")
status=0
for target in $targets; do
  folder=$work/$target
  if jazzer "$target" "-max_total_time=$seconds" -max_len=4096 -use_value_profile=1 \
    "-artifact_prefix=$folder/" "$folder/corpus" >"$folder/log" 2>&1; then
    echo "$target: $(grep -a DONE "$folder/log")"
  else
    status=1
    echo "$target: FAILED, see $folder/log"
    grep -a -A8 '^== Java Exception\|ERROR' "$folder/log" | cut -c1-300 || true
    grep -a 'Test unit written' "$folder/log" || true
  fi
done
exit "$status"
