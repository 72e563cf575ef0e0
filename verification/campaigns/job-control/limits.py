#!/usr/bin/env python3
"""Runs six workers in three languages under a rate limit through a stall, and a running limit through a kill.

Requires Linux, and the Node.js package built with npm run prepack.
"""

import argparse
import socketserver
import sys
import threading
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

from blipmq import Queue
from nodes import Nodes

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, ROOT, Process, check

HERE = Path(__file__).resolve().parent
RATE = 10
TOLERANCE_SECONDS = 0.1
STALL_SECONDS = 0.3
MAX_RUNNING = 3


class Service(socketserver.ThreadingTCPServer):
    """Records calls. A call is a line with the worker's name and the seconds that it takes."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__((HOST, 0), Call)
        self.lock = threading.Lock()
        self.running = 0
        self.reset()

    def reset(self) -> None:
        self.starts: list[float] = []
        self.workers: Counter[str] = Counter()
        self.peak = 0


class Call(socketserver.StreamRequestHandler):
    server: Service

    def handle(self) -> None:
        worker, seconds = self.rfile.readline().decode().split()
        service = self.server
        with service.lock:
            service.starts.append(time.monotonic())
            service.workers[worker] += 1
            service.running += 1
            service.peak = max(service.peak, service.running)
        time.sleep(float(seconds))
        with service.lock:
            service.running -= 1


def start_workers(stack: ExitStack, nodes: Nodes, service: Service, queue: Queue) -> None:
    """Returns once each worker has run a job."""
    jars = ":".join(map(str, (ROOT / "clients/cli/target/blipmq").rglob("*.jar")))
    java = str(Path(f"/proc/{nodes.brokers[0].process.pid}/exe").resolve())
    commands = {
        "java": [java, "-XX:TieredStopAtLevel=1", "-cp", jars, str(HERE / "Worker.java")],
        "python": [sys.executable, "-B", str(HERE / "worker.py")],
        "node": ["node", str(HERE / "limits-worker.mjs")],
    }
    target = [",".join(nodes.addresses), str(service.server_address[1])]
    settings = {"PYTHONPATH": str(ROOT / "clients/python/src")}
    workers = [
        Process(stack, nodes.folder, [*command, *target, f"{language}{number}"], settings)
        for language, command in commands.items()
        for number in (1, 2)
    ]
    for worker in workers:
        worker.launch()
    while len(service.workers) < len(workers):
        check(all(worker.process.poll() is None for worker in workers), (nodes.folder / "log").read_text())
        for job in queue.enqueue_many([0.5] * 24):
            job.wait(120)


def limit_rate(nodes: Nodes, service: Service, queue: Queue, jobs: int) -> bool:
    queue.set_limits(rate_limit=RATE)
    service.reset()
    began = time.monotonic()
    enqueued = queue.enqueue_many([0] * jobs)
    enqueued[jobs // 2].wait(jobs + 60)
    nodes.stall(STALL_SECONDS)
    for job in reversed(enqueued):
        job.wait(jobs + 60)
    seconds, starts = time.monotonic() - began, service.starts
    spans = [starts[at] - starts[at - RATE] for at in range(RATE, len(starts))]
    refused = sum(span < 1 - TOLERANCE_SECONDS for span in spans)
    print(f"the closest {RATE + 1} calls span {min(spans):.3f} s")
    print(f"rate: {len(starts)} calls in {seconds:.1f} s, {refused} over the limit, by {dict(service.workers)}")
    return len(starts) == jobs and refused == 0 and seconds <= 1.1 * jobs / RATE


def limit_running(nodes: Nodes, service: Service, queue: Queue, jobs: int, outlast: float) -> bool:
    queue.set_limits(rate_limit=0, max_running=MAX_RUNNING)
    service.reset()
    # Two long jobs run through the change of leader, beside short ones.
    queue.enqueue_many([0.1] * (jobs // 2) + [outlast] * 2 + [0.1] * (jobs // 2))
    leases, killed, deadline = 0, False, time.monotonic() + jobs + outlast + 180
    while nodes.figure("calls", "lag"):
        check(time.monotonic() < deadline, "the jobs do not finish")
        leases = max(leases, nodes.figure("calls", "in_flight"))
        if not killed and len(service.starts) >= jobs // 2 + 4:
            nodes.kill_leader()
            killed = True
        time.sleep(0.05)
    print(f"running: {len(service.starts)} calls, at most {service.peak} at a time and {leases} leases")
    return killed and service.peak == leases == MAX_RUNNING


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=300)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--long-job", type=float, default=20, help="seconds")
    options = parser.parse_args()
    with ExitStack() as stack:
        nodes, service = Nodes(stack, options.nodes), stack.enter_context(Service())
        threading.Thread(target=service.serve_forever, daemon=True).start()
        stack.callback(service.shutdown)
        queue = Queue("calls", nodes.client)
        start_workers(stack, nodes, service, queue)
        rate = limit_rate(nodes, service, queue, options.jobs)
        check(limit_running(nodes, service, queue, options.jobs, options.long_job), "the running limit was missed")
        check(rate, "the rate was missed")


if __name__ == "__main__":
    main()
