#!/usr/bin/env bash
# One job at a time, in turns: the Node.js package against BullMQ on Valkey, and the Python package against a
# bare redis-py pair. Prints the milliseconds to the enqueue's return, to the handler and to the result.
#
#   verification/benchmarks/bench-single-jobs.sh [--other CHECKOUT] [--rounds N] [--languages node python]
#   verification/benchmarks/bench-single-jobs.sh --rate SECONDS [--address HOST:PORT,...]    jobs a second
#
# Requires valkey-server, npm, and redis-py-python from verification/scripts/clients.sh.
set -euo pipefail
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)

peers=${XDG_CACHE_HOME:-$HOME/.cache}/blipmq/job-peers-node
npm install --silent --prefer-offline --prefix "$peers" bullmq@6 ioredis@6
package=$repository/clients/node
[[ -d $package/node_modules ]] || npm ci --silent --prefix "$package" --no-audit --no-fund
if [[ ! -f $package/dist/index.js || -n $(find "$package/src" -newer "$package/dist/index.js") ]]; then
  npm run --silent --prefix "$package" prepack
fi
PYTHONPATH=$repository/verification/benchmarks/queues exec redis-py-python -B \
  "$repository/verification/benchmarks/jobs/single_jobs.py" --bullmq "$peers/node_modules/bullmq" "$@"
