#!/usr/bin/env bash
# Runs the first job of docs/jobs.md on the x64 archive, on an emulated processor without AVX. The archive's start-up
# caches must not depend on the processor that built them. Requires qemu-user.
#
#   verification/scripts/older-processor.sh FOLDER     FOLDER has the archives
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"

if [[ $(uname -m) != x86_64 ]]; then
  echo "older-processor: skipped; this is not an x64 machine" >&2
  exit 0
fi
command -v qemu-x86_64 >/dev/null || fail "requires qemu-user; run verification/scripts/clients.sh"

tar --extract --file "${1:?name the folder with the archives}"/blipmq-*-linux-x64.tar.gz --directory "$work"
home=$(echo "$work"/blipmq-*)
blipmq=$home/bin/blipmq
mv "$home/runtime/bin/java" "$home/runtime/bin/java.real"
cat >"$home/runtime/bin/java" <<'END'
#!/bin/sh
exec qemu-x86_64 -cpu Nehalem "$0.real" "$@"
END
chmod +x "$home/runtime/bin/java"
cd "$work"
ulimit -c 0
# With AOTMode=on, Java fails if it cannot use a cache. The optimizing compiler is slow to emulate.
export BLIPMQ_JAVA_OPTS='-XX:AOTMode=on -XX:TieredStopAtLevel=1' BLIPMQ_HEAP=128M
export BLIPMQ_ADDR=127.0.0.1:$port PYTHONPATH=$repository/clients/python/src

"$blipmq" --version || fail "the command does not run"
start_seconds=300 start broker
snippet docs/jobs.md '@greetings.worker' >hello.py
python3 -B -m blipmq worker hello 2>"$work/worker.err" &
started+=($!)
producer='from hello import greetings; print(greetings.enqueue({"name": "Ann"}, keep_result=True).result())'
expect "the job's result" "Hello, Ann" "$(timeout 300 python3 -B -c "$producer")"

echo "older-processor: passed"
