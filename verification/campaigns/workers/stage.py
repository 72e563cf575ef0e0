"""One kind of worker with its own queue and relay, and the steps that scenarios are made of."""

from __future__ import annotations

import itertools
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from blipmq import JobHandle, Queue
from blipmq._client import path, transport_of
from brokers import KEY, Brokers
from handlers import celery_app
from relay import Relay

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PATIENCE = 60
# Celery imports its parts on first use, which fails if two threads do so at once.
CELERY_LOCK = threading.Lock()


def command(kind: str) -> list[str]:
    if kind == "java":
        java = os.path.join(os.environ["JAVA_HOME"], "bin", "java")
        classes = f"{ROOT}/verification/system-tests/target/test-classes:{ROOT}/clients/cli/target/blipmq/lib/*"
        return [java, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classes, "io.blipmq.system.ContractWorker"]
    if kind == "node":
        return ["node", str(HERE / "contract-worker.mjs")]
    return [sys.executable, str(HERE / "handlers.py"), kind]


class Stage:
    def __init__(self, kind: str, brokers: Brokers, folder: Path, deadline: float, block: float) -> None:
        self.kind, self.deadline, self.block = kind, deadline, block
        self._brokers, self._folder, self._client = brokers, folder, brokers.client
        self._numbers = itertools.count()
        self.handles: dict[str, JobHandle] = {}
        self.worker: subprocess.Popen[bytes] | None = None
        self._options: dict[str, str] = {}
        self._topic = folder.name
        self._celery = None
        if kind.startswith("celery"):
            address = ",".join(map(str, transport_of(self._client).nodes))
            with CELERY_LOCK:
                self._celery = celery_app(address, KEY, folder.name, brokers.certificate, brokers.key)
            self._topic = f"celery/queues/{folder.name}"
        # A follower would redirect the Java client past the relay.
        ports = [brokers.leader()] if kind == "java" else brokers.ports
        self.relay = Relay(ports, brokers.server_tls, brokers.client_tls)
        settings = {"preset": "jobs", "ack_deadline_ms": int(deadline * 1000), "retry_backoff_ms": 10}
        self._client.request("PUT", path("topics", self._topic, "groups", "workers"), settings)
        (folder / "notes").touch()

    def start(self, concurrency: int = 2, timeout: float = 3600, on_stuck: str = "") -> None:
        """Starts a worker, unless one with these options is running."""
        options = {"CONCURRENCY": str(concurrency), "TIMEOUT": str(timeout), "ON_STUCK": on_stuck}
        if self.worker and self.worker.poll() is None and options == self._options:
            return
        self.kill()
        self._options = options
        env = {**os.environ, **options, "BLIPMQ_ADDR": self.relay.address, "BLIPMQ_API_KEY": KEY}
        env.update(QUEUE=self._folder.name, CERTIFICATE=self._brokers.certificate, KEY_FILE=self._brokers.key)
        with open(self._folder / "log", "wb") as log:
            self.worker = subprocess.Popen(
                command(self.kind), cwd=self._folder, env=env, stdout=log, stderr=log, start_new_session=True
            )

    def kill(self) -> None:
        """Kills the worker and its children."""
        if self.worker:
            with suppress(ProcessLookupError):
                os.killpg(self.worker.pid, signal.SIGKILL)
            self.worker.wait()
            self.worker = None

    def add(self, *actions: str, key: str | None = None, ttl_ms: int | None = None) -> list[str]:
        """Adds jobs in one batch, so that a worker can receive them together."""
        jobs = [f"{action}-{next(self._numbers)}" for action in actions]
        if self._celery:
            for job in jobs:
                with CELERY_LOCK:
                    self._celery.send_task("perform", [job])
            return jobs
        # Jobs with a key have no result, so that nothing but the contract holds their successors back.
        headers = {"content-type": "text/plain", **({} if key else {"blip-keep-result": "true"})}
        lines = [{"payload": job, "key": key, "ttl_ms": ttl_ms, "headers": dict(headers)} for job in jobs]
        ids = self._client.publish(self._topic, lines)
        self.handles.update(zip(jobs, map(Queue(self._topic, self._client).job, ids)))
        return jobs

    def begin(self, *actions: str, key: str | None = None) -> list[str]:
        """Adds jobs, and waits until the first has started."""
        jobs = self.add(*actions, key=key)
        self.noted("start", jobs[0])
        return jobs

    def finish(self, job: str) -> None:
        (self._folder / f"{job}.go").touch()
        self.noted("end", job)

    def noted(self, event: str, job: str) -> None:
        self.until(f"the {event} of {job}", lambda: f"{event} {job}" in self.notes())

    def notes(self) -> list[str]:
        return (self._folder / "notes").read_text().splitlines()

    def log(self) -> str:
        return (self._folder / "log").read_text(errors="replace")

    def rival(self, count: int, seconds: float) -> int:
        """Acts as a second worker until it has finished `count` jobs, and returns how many it got."""
        end, got = time.monotonic() + seconds, 0
        target = path("topics", self._topic, "receive", group="workers", worker="rival", wait="250ms")
        while got < count and time.monotonic() < end:
            if receipts := [each["receipt"] for each in self._client.request("POST", target)["messages"]]:
                self._client.request("POST", path("topics", self._topic, "ack"), {"receipts": receipts})
                got += len(receipts)
        return got

    def runs(self, jobs: list[str]) -> list[int]:
        """Waits until the queue is empty, and returns how often each job has started."""
        self.until("an empty queue", lambda: self.count("lag") == 0)
        return [self.notes().count(f"start {job}") for job in jobs]

    def count(self, name: str) -> int:
        """Returns one of the group's statistics."""
        return int(self._client.request("GET", path("topics", self._topic, "subscriptions"))["subscriptions"][0][name])

    def until(self, what: str, condition: Callable[[], object]) -> None:
        end = time.monotonic() + PATIENCE + self.deadline
        while not condition():
            assert time.monotonic() < end, f"timed out waiting for {what}"
            time.sleep(0.05)
