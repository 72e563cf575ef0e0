"""Prints how many empty jobs a second one worker takes from a backlog.

python_jobs.py blipmq|rq|rq-simple|celery-blipmq|celery-valkey PORT COUNT
"""

import os
import signal
import subprocess
import sys
import time
import uuid


def empty() -> None:
    """The job for RQ, which imports it by name."""


def blipmq(port: int, name: str, count: int) -> float:
    from blipmq import Client, Queue

    queue = Queue(name, Client(f"127.0.0.1:{port}"))
    last = queue.enqueue_many([None] * count)[-1]
    times: list[float] = []
    with queue.work(lambda job: times.append(time.monotonic())):
        last.wait()
    return times[-1] - times[0]


def rq(port: int, name: str, count: int, forking: bool) -> float:
    from redis import Redis
    from rq import Queue, SimpleWorker, Worker

    queue = Queue(name, connection=Redis(port=port))
    queue.enqueue_many([Queue.prepare_data("python_jobs.empty", result_ttl=0) for _ in range(count)])
    worker = (Worker if forking else SimpleWorker)([queue], connection=queue.connection)
    began = time.monotonic()
    worker.work(burst=True, logging_level="ERROR")
    return time.monotonic() - began


def celery(url: str, name: str, count: int) -> float:
    os.environ.update(BENCH_URL=url, BENCH_QUEUE=name)
    from celery_jobs import job

    for number in range(count):
        job.delay(number in (0, count - 1))
    options = ["--quiet", "-A", "celery_jobs", "worker", "--concurrency=2", "--without-mingle", "--without-gossip"]
    with subprocess.Popen(
        [sys.executable, "-m", "celery", *options],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    ) as worker:
        assert worker.stdout is not None
        first, last = float(worker.stdout.readline()), float(worker.stdout.readline())
        # A warm shutdown can hang, and is not part of the measurement.
        os.killpg(worker.pid, signal.SIGKILL)
    return last - first


def main(kind: str, port: int, count: int) -> None:
    name = uuid.uuid4().hex
    if kind == "blipmq":
        seconds = blipmq(port, name, count)
    elif kind.startswith("rq"):
        seconds = rq(port, name, count, forking=kind == "rq")
    else:
        seconds = celery(f"{'blipmq' if kind == 'celery-blipmq' else 'redis'}://127.0.0.1:{port}", name, count)
    print(round(count / seconds))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
