#!/usr/bin/env bash
# Runs the FastAPI and NestJS examples with the packages of a release.
#
#   verification/scripts/web-examples.sh FOLDER
#
# TESTED_LAUNCHER names another broker than the checkout's.
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"

# await_line <text> <file>
await_line() {
  local deadline=$((SECONDS + 60))
  until grep -qsF "$1" "$2"; do
    ((SECONDS < deadline)) || fail "no '$1' in ${2##*/}"
    sleep 0.05
  done
}

release=$(realpath "$1")
blipmq=${TESTED_LAUNCHER:-$repository/blipmq}
web_port=$(free_port)
web=http://127.0.0.1:$web_port
BLIPMQ_ALLOWED_API_KEYS=secret BLIPMQ_HTTP_ALLOWED_ORIGINS=$web start broker
export BLIPMQ_ADDR=127.0.0.1:$port BLIPMQ_API_KEY=secret PYTHONPATH=$work/site
cp -r "$repository"/examples/{fastapi,nestjs} "$work"

cd "$work/fastapi"
web-python -m pip install --quiet --no-index --root-user-action=ignore --target "$PYTHONPATH" "$release"/blipmq-*.whl
web-python -m uvicorn app:app --port "$web_port" &>"$work/fastapi.err" &
application=$!
started+=($!)
await_line 'Uvicorn running' "$work/fastapi.err"
expect "the page" "$(<index.html)" "$(curl -fsS "$web")"
curl -fsiN -H "Origin: $web" -H 'Accept: text/event-stream' \
  "$(curl -fsS "$web/customers/7/events" | jq -r .url)" >"$work/events.err" &
started+=($!)
await_line '200 OK' "$work/events.err"
curl -fsS -o /dev/null -X POST "$web/customers/7/exports"
await_line 'percent\":100' "$work/events.err"
kill $application
await_line 'Application shutdown complete' "$work/fastapi.err"

cd "$work/nestjs"
npm install --loglevel error --no-audit --no-fund --ignore-scripts --prefer-offline "$release"/blipmq-[0-9]*.tgz
npm run --silent build
PORT=$web_port node dist/main.js &>"$work/nestjs.err" &
started+=($!)
await_line 'successfully started' "$work/nestjs.err"
id=$(curl -fsS --retry 5 --retry-connrefused -X POST "$web/customers/8/exports" | jq -r .id)
await_line 'exporting for customer 8' "$work/nestjs.err"
kill "${started[-1]}"
# NestJS raises the signal again after its hooks.
wait "${started[-1]}" || expect "the exit code of NestJS" 143 $?
expect "the job that ran at SIGTERM" "export for customer 8" \
  "$(web-python -c 'import blipmq, sys; print(blipmq.Queue("exports").job(sys.argv[1]).result(30))' "$id")"
stop broker

echo "web examples: passed"
