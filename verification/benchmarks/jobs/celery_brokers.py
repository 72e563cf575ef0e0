"""Measures Celery on one broker. It is both the producer and the worker's application.

BENCH_URL=blipmq://...|redis://...|amqp://... celery_brokers.py COUNT

The broker is also the result backend; for RabbitMQ that is rpc://, which stores no results.
"""

import os
import signal
import statistics
import subprocess
import sys
import time
import uuid

from celery import Celery

URL = os.environ["BENCH_URL"]
SETTINGS = {
    "blipmq": {
        "broker_transport": "blipmq.celery:Transport",
        "broker_transport_options": {"namespace": "bench"},
        "result_backend": f"blipmq.celery:Backend+{URL}",
    },
    "redis": {"result_backend": URL},
    "amqp": {"result_backend": "rpc://", "broker_transport_options": {"confirm_publish": True}},
}

app = Celery(broker=URL)
app.conf.update(SETTINGS[URL.partition(":")[0]], worker_redirect_stdouts=False)
app.conf.task_default_queue = os.environ.setdefault("BENCH_QUEUE", uuid.uuid4().hex)


@app.task(name="mark", ignore_result=True)
def mark(report: bool) -> None:
    if report:
        os.write(1, f"{time.monotonic()}\n".encode())


@app.task(name="echo")
def echo(value: int) -> int:
    return value


def round_trip_millis(value: int) -> float:
    began = time.monotonic()
    if echo.delay(value).get(60) != value:
        raise RuntimeError(f"task {value} has the wrong result")
    return 1000 * (time.monotonic() - began)


def main(count: int) -> None:
    mark.delay(True)
    began = time.monotonic()
    for number in range(count):
        mark.delay(number == count - 1)
    sent = count / (time.monotonic() - began)
    options = ["--quiet", "-A", "celery_brokers", "worker", "--concurrency=2", "--without-mingle", "--without-gossip"]
    command = [sys.executable, "-m", "celery", *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True) as worker:
        assert worker.stdout is not None
        try:
            first, last = float(worker.stdout.readline()), float(worker.stdout.readline())
            trips = statistics.quantiles(map(round_trip_millis, range(max(2, count // 5))), n=100, method="inclusive")
        finally:
            os.killpg(worker.pid, signal.SIGKILL)
    print(
        f"{sent:.0f} sent/s, {count / (last - first):.0f} run/s,"
        f" delay() to get(): median {trips[49]:.1f} ms, 99th percentile {trips[98]:.1f} ms"
    )


if __name__ == "__main__":
    main(int(sys.argv[1]))
