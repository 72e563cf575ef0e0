#!/usr/bin/env bash
# Empty jobs a second, in turns: the Python package against RQ, the Node.js package against BullMQ, and
# Celery on BlipMQ against Celery on Valkey. Valkey writes its append-only file. The first round warms up.
#
#   verification/benchmarks/bench-jobs.sh [rounds]
#
# Requires valkey-server, npm, and micromamba for the Python peers.
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"

peers=${XDG_CACHE_HOME:-$HOME/.cache}/blipmq/job-peers
[[ -x $peers/bin/rq ]] ||
  micromamba create --yes --quiet --prefix "$peers" --channel conda-forge python=3.12 celery=5.6 rq redis-py
npm install --silent --prefer-offline --prefix "$peers" bullmq@6 ioredis@6
[[ -d $repository/clients/node/node_modules ]] ||
  npm ci --silent --prefix "$repository/clients/node" --no-audit --no-fund
npm run --silent --prefix "$repository/clients/node" prepack
mkdir -p "$work/node_modules"
ln -s "$repository/clients/node" "$work/node_modules/blipmq"
ln -s "$peers/node_modules/bullmq" "$work/node_modules/bullmq"
cp "$repository"/verification/benchmarks/jobs/* "$work"
cd "$work"
export PYTHONPATH=$repository/clients/python/src:$work PYTHONDONTWRITEBYTECODE=1

blipmq=$repository/blipmq
start broker
valkey=$(free_port)
valkey-server --bind 127.0.0.1 --port "$valkey" --save '' --appendonly yes >valkey.log &
started+=($!)
timeout 30 sh -c "until valkey-cli -p $valkey ping >/dev/null 2>&1; do sleep 0.1; done"

python=("$peers/bin/python" python_jobs.py)
for ((round = 1; round <= ${1:-4}; round++)); do
  echo "round $round"
  echo "  Python: $("${python[@]}" blipmq "$port" 10000), RQ: $("${python[@]}" rq "$valkey" 200)," \
    "RQ without forking: $("${python[@]}" rq-simple "$valkey" 1000)"
  for concurrency in 1 50; do
    echo "  Node.js at concurrency $concurrency: $(node node-jobs.mjs blipmq "$port" 20000 $concurrency)," \
      "BullMQ: $(node node-jobs.mjs bullmq "$valkey" 10000 $concurrency)"
  done
  echo "  Celery: $("${python[@]}" celery-blipmq "$port" 2000), on Valkey: $("${python[@]}" celery-valkey "$valkey" 2000)"
done
stop broker
