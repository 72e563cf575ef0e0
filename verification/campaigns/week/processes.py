"""The brokers and workers, each in a process group of its own."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from shop.ledger import Entry, expect, record

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, BrokerProcess, form_cluster

API_KEY = "the-key-of-the-shop"
NETWORK_ERRORS = (OSError, http.client.HTTPException)


def eventually(condition: Callable[[], object], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(1)
    return True


def request(port: int, method: str, path: str, body: object = None, key: str = API_KEY) -> tuple[int, str]:
    """Returns the status and the body, or status 0 if there is no answer."""
    with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=30)) as connection:
        try:
            text = None if body is None else json.dumps(body)
            connection.request(method, path, text, {"Authorization": f"Bearer {key}"})
            response = connection.getresponse()
            return response.status, response.read().decode()
        except NETWORK_ERRORS as error:
            return 0, repr(error)


class Process:
    """A program that can be restarted. Each run has its own name in the ledger, and its own log."""

    def __init__(self, role: str, command: list[str], **environment: str) -> None:
        self.role, self.command, self.environment = role, command, environment
        self.runs = 0
        self.child: subprocess.Popen[bytes] | None = None

    @property
    def name(self) -> str:
        return f"{self.role}-{self.runs}"

    def start(self) -> None:
        self.runs += 1
        environment = {**os.environ, **self.environment, "SHOP_PROCESS": self.name}
        with open(f"logs/{self.name}.log", "wb") as log:
            self.child = subprocess.Popen(self.command, env=environment, stdout=log, stderr=log, start_new_session=True)

    def await_ready(self) -> None:
        if not eventually(Path("ready", self.name).exists, 120):
            raise TimeoutError(f"{self.name} did not start; see its log")

    def running(self) -> bool:
        return self.child is not None and self.child.poll() is None

    def stop(self, kill: bool) -> None:
        assert self.child
        expect("no process ends by itself", self.running(), self.name)
        if not kill:
            self.child.terminate()
            expect("SIGTERM ends a process", eventually(lambda: not self.running(), 90), self.name)
        if self.running():
            self.close()
            record("killed", process=self.name)

    def close(self) -> None:
        if self.child and self.running():
            os.killpg(self.child.pid, signal.SIGKILL)
            self.child.wait()


class Brokers:
    """One broker, or the nodes of a cluster."""

    def __init__(self, count: int, launcher: Path, journal_bytes: int) -> None:
        self._reservations = contextlib.ExitStack()
        config = (
            f'[auth]\nallowed_api_keys = ["{API_KEY}"]\n'
            f"[wal]\nmax_bytes = {journal_bytes}\nsegment_size_bytes = {journal_bytes // 16}\n"
        )
        brokers = [BrokerProcess(self._reservations, Path(f"n{index}"), config, launcher) for index in range(count)]
        form_cluster(self._reservations, brokers)
        self.ports = [broker.port for broker in brokers]
        self.metrics_ports = [broker.metrics_port for broker in brokers]
        self.address = ",".join(broker.address for broker in brokers)
        # Like the workers, the nodes run as processes that the ledger knows.
        self.nodes = [Process(each.folder.name, each.command, **each.settings, BLIPMQ_HEAP="256m") for each in brokers]

    def await_ready(self) -> None:
        if not eventually(lambda: all(request(port, "GET", "/readyz")[0] == 200 for port in self.metrics_ports), 180):
            raise TimeoutError("a broker is not ready; see its log")

    def leader(self) -> int:
        for _ in range(120):
            for index, port in enumerate(self.metrics_ports):
                if request(port, "GET", "/leaderz")[0] == 200:
                    return index
            time.sleep(1)
        raise TimeoutError("no broker serves clients")

    def metrics(self, index: int) -> dict[str, float]:
        status, text = request(self.metrics_ports[index], "GET", "/metrics")
        lines = text.splitlines() if status == 200 else []
        return {line.split()[0]: float(line.split()[1]) for line in lines if line and not set("#{") & set(line)}

    def api(self, method: str, path: str, body: object = None) -> Entry:
        """Repeats a request through an outage, and raises if it is refused."""
        for attempt in range(240):
            status, text = request(self.ports[attempt % len(self.ports)], method, f"/api/v1{path}", body)
            if 200 <= status < 300:
                return dict(json.loads(text or "{}"))
            if status not in (0, 307, 503):
                break
            time.sleep(0.5)
        raise RuntimeError(f"{method} {path}: {status} {text}")


@contextlib.contextmanager
def disturbance(queues: list[str] | None = None) -> Iterator[None]:
    """Records a time in which these queues may wait. Without queues, it is an outage of the broker."""
    since = time.time()
    try:
        yield
    finally:
        record("disturbance", since=since, queues=queues)
