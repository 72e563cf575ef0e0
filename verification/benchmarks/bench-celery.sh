#!/usr/bin/env bash
# Celery on BlipMQ, Valkey and RabbitMQ in turns: tasks sent and run per second, and the time from
# delay() to get(). Valkey writes its append-only file, and RabbitMQ confirms. The first round warms up.
#
#   verification/benchmarks/bench-celery.sh [rounds [tasks]]
#
# Requires valkey-server, and micromamba for Celery and RabbitMQ.
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
# shellcheck source=verification/scripts/broker.sh
source "$repository/verification/scripts/broker.sh"

peers=${XDG_CACHE_HOME:-$HOME/.cache}/blipmq/celery-peers
[[ -x $peers/bin/rabbitmq-server ]] || micromamba create --yes --quiet --prefix "$peers" --channel conda-forge \
  python=3.12 celery=5.6 redis-py=6 rabbitmq-server=4
cd "$work"
export PYTHONPATH=$repository/clients/python/src:$repository/verification/benchmarks/jobs PYTHONDONTWRITEBYTECODE=1

await_port() {
  timeout 120 bash -c "until (exec 3<>/dev/tcp/127.0.0.1/$1) 2>/dev/null; do sleep 0.2; done" ||
    fail "$2 has not started"
}

blipmq=$repository/blipmq
start broker

valkey=$(free_port)
valkey-server --bind 127.0.0.1 --port "$valkey" --save '' --appendonly yes >valkey.err &
started+=($!)
await_port "$valkey" Valkey

# RabbitMQ would otherwise start a port mapper that listens everywhere and outlives this script.
export ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT
ERL_EPMD_PORT=$(free_port)
"$peers/bin/epmd" 2>epmd.err &
started+=($!)
await_port "$ERL_EPMD_PORT" epmd

rabbit=$(free_port)
cat >rabbitmq.conf <<END
listeners.tcp.1 = 127.0.0.1:$rabbit
distribution.listener.interface = 127.0.0.1
deprecated_features.permit.transient_nonexcl_queues = true
deprecated_features.permit.global_qos = true
END
echo '[].' >plugins
# With RABBITMQ_ALLOW_INPUT, the start script becomes the server instead of forking it.
PATH=$peers/bin:$PATH HOME=$work RABBITMQ_ALLOW_INPUT=1 RABBITMQ_NODENAME=bench@localhost \
  RABBITMQ_DIST_PORT=$(free_port) RABBITMQ_CONFIG_FILE=$work/rabbitmq.conf \
  RABBITMQ_ENABLED_PLUGINS_FILE=$work/plugins RABBITMQ_MNESIA_BASE=$work/rabbit RABBITMQ_LOG_BASE=$work \
  ERL_FLAGS='-noinput -kernel inet_dist_use_interface {127,0,0,1}' \
  "$peers/lib/rabbitmq/sbin/rabbitmq-server" >rabbit.err 2>&1 &
started+=($!)
await_port "$rabbit" RabbitMQ

for ((round = 1; round <= ${1:-4}; round++)); do
  echo "round $round"
  for peer in "BlipMQ blipmq://127.0.0.1:$port" "Valkey redis://127.0.0.1:$valkey" "RabbitMQ amqp://127.0.0.1:$rabbit"; do
    printf '  %s: ' "${peer% *}"
    BENCH_URL=${peer#* } "$peers/bin/python" -m celery_brokers "${2:-3000}" 2>celery.err
  done
done
stop broker
