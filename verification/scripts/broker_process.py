"""Starts real brokers on the loopback, for the campaigns and benchmarks in Python."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path

from logged_errors import undeclared_errors

ROOT = Path(__file__).resolve().parents[2]
LAUNCHER = Path(os.environ.get("BLIPMQ_LAUNCHER", ROOT / "blipmq"))
HOST = "127.0.0.1"
START_SECONDS = 600


def check(condition: object, fault: str) -> None:
    if not condition:
        sys.exit(f"WRONG: {fault}")


def reserve_port(stack: ExitStack) -> int:
    """Returns a port that the system gives to nobody else until the stack closes, even while its server is down."""
    holder = stack.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((HOST, 0))
    return holder.getsockname()[1]


class Process:
    """A program that can be restarted, and is killed when the stack closes. It appends to `log` in its folder.

    An error in that log then fails the script, unless `expected_errors` has its event or its exception.
    """

    def __init__(self, stack: ExitStack, folder: Path, command: Sequence[str], settings: Mapping[str, str]) -> None:
        self.folder, self.log = folder, folder / "log"
        self.command, self.settings = list(command), dict(settings)
        self._child: subprocess.Popen[bytes] | None = None
        self.expected_errors: set[str] = set()
        stack.push(self._close)

    def _close(self, _: object, failure: BaseException | None, __: object) -> None:
        self.stop(kill=True)
        errors = undeclared_errors(self.log, self.expected_errors) if self.log.exists() else []
        for error in errors:
            print(error, file=sys.stderr)
        # An earlier failure keeps its own message.
        if failure is None or (isinstance(failure, SystemExit) and not failure.code):
            check(not errors, f"{self.folder.name} has logged an error")

    @property
    def process(self) -> subprocess.Popen[bytes]:
        assert self._child, "the process has not been started"
        return self._child

    def launch(self) -> None:
        """Starts the process without waiting for it."""
        environment = {**os.environ, **self.settings}
        with self.log.open("ab") as log:
            self._child = subprocess.Popen(
                self.command, cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def start(self, sign: str = "event=started") -> float:
        """Starts the process, and returns how many seconds it took to print the sign."""
        with self.log.open("a+b") as log:
            began, output = time.monotonic(), b""
            self.launch()
            while sign.encode() not in (output := output + log.read()):
                if self.process.poll() is not None or time.monotonic() - began > START_SECONDS:
                    ending = (output + log.read())[-500:].decode(errors="replace")
                    raise RuntimeError(f"{self.command[0]} did not start: {ending}")
                time.sleep(0.005)
        return time.monotonic() - began

    def stop(self, kill: bool) -> None:
        if self._child:
            if kill:
                self._child.kill()
            else:
                self._child.terminate()
            self._child.wait()


class BrokerProcess(Process):
    """A broker on reserved ports that has not been started. `config` is its configuration file."""

    def __init__(
        self, stack: ExitStack, folder: Path, config: str = "", launcher: Path = LAUNCHER, **settings: str
    ) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        folder = folder.resolve()
        (folder / "blipmq.toml").write_text(config)
        self.port, self.metrics_port = reserve_port(stack), reserve_port(stack)
        self.address = f"{HOST}:{self.port}"
        place = {
            "BIND_ADDR": HOST,
            "METRICS_ADDR": HOST,
            "BLIPMQ_PORT": str(self.port),
            "BLIPMQ_METRICS_PORT": str(self.metrics_port),
            "BLIPMQ_WAL_DIRECTORY": str(folder / "wal"),
        }
        command = [str(launcher), "start", "--config", str(folder / "blipmq.toml")]
        super().__init__(stack, folder, command, {**place, **settings})

    def passes(self, path: str) -> bool:
        """Returns whether a check on the metrics port, such as /readyz, answers 200."""
        with suppress(OSError), closing(HTTPConnection(HOST, self.metrics_port, timeout=10)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status == 200
        return False

    def await_ready(self) -> None:
        deadline = time.monotonic() + START_SECONDS
        while not self.passes("/readyz"):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{self.folder.name} is not ready: {self.log.read_text()[-500:]}")
            time.sleep(0.2)


def form_cluster(stack: ExitStack, nodes: Sequence[BrokerProcess]) -> None:
    """Makes brokers the nodes n0, n1 and so on of one cluster, before they start. A single broker stays alone."""
    if len(nodes) > 1:
        members = ",".join(f"n{index}={HOST}:{reserve_port(stack)}" for index in range(len(nodes)))
        for index, node in enumerate(nodes):
            node.settings.update(BLIPMQ_CLUSTER_NODES=members, BLIPMQ_CLUSTER_NODE=f"n{index}")
