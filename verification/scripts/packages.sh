#!/usr/bin/env bash
# Installs the wheel and the npm archive outside the checkout, and runs the first programs of each
# package's README. Then a Python producer gets its result from the Node.js worker.
#
#   verification/scripts/packages.sh [FOLDER]    FOLDER has the packages; without it they are built first
#
# TESTED_LAUNCHER names another broker than the checkout's.
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"
# shellcheck source=verification/scripts/manual.sh
source "$repository/verification/scripts/manual.sh"

release=$(realpath --canonicalize-missing "${1:-$work/release}")
[[ -n ${1:-} ]] || "$repository/distribution/packages.sh" "$release"
blipmq=${TESTED_LAUNCHER:-$repository/blipmq}
start broker
export BLIPMQ_ADDR=127.0.0.1:$port PYTHONPATH=$work/site
mkdir "$work/app"
cd "$work/app"

/usr/bin/python3 -m pip install --quiet --no-index --root-user-action=ignore --target "$PYTHONPATH" "$release"/blipmq-*.whl
snippet clients/python/README.md 'for message in news' | sed "s/localhost:7878/$BLIPMQ_ADDR/" >news.py
expect "the Python subscriber" hello "$(timeout 60 python3 news.py)"
snippet clients/python/README.md '@exports.worker' >app.py
snippet clients/python/README.md 'from app import' >producer.py
python3 -m blipmq worker app 2>"$work/worker.err" &
started+=($!)
expect "the Python producer" "export for customer 7" "$(python3 producer.py)"
kill "${started[-1]}"
wait "${started[-1]}" || fail "the Python worker did not stop cleanly"

npm install --silent --no-audit --no-fund --prefix . "$release"/blipmq-[0-9]*.tgz
snippet clients/node/README.md 'const message of news' | sed "s/localhost:7878/$BLIPMQ_ADDR/" >news.mjs
expect "the Node.js subscriber" hello "$(timeout 60 node news.mjs)"
snippet clients/node/README.md 'queue.work(' >worker.mjs
snippet clients/node/README.md 'job.result(' >producer.mjs
node worker.mjs &
started+=($!)
expect "the Node.js producer" "export for customer 7" "$(timeout 60 node producer.mjs)"
expect "the Python producer with a Node.js worker" "export for customer 7" "$(python3 producer.py)"
kill "${started[-1]}"
wait "${started[-1]}" || fail "the Node.js worker did not stop cleanly"
stop broker

echo "packages: passed"
