"""Brokers on the loopback whose leader can be killed."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from blipmq import Client

ROOT = Path(__file__).resolve().parents[3]
HOST = "127.0.0.1"


def check(condition: object, fault: str) -> None:
    if not condition:
        sys.exit(f"WRONG: {fault}")


def spawn(stack: ExitStack, command: list[str], folder: Path, settings: dict[str, str]) -> subprocess.Popen[bytes]:
    """Runs a process until the stack closes."""
    with open(folder / "log", "ab") as log:
        process = subprocess.Popen(command, cwd=folder, env={**os.environ, **settings}, stdout=log, stderr=log)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


class Nodes:
    """One broker or a cluster, which runs until the stack closes."""

    def __init__(self, stack: ExitStack, count: int) -> None:
        self._stack = stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="blipmq-steering-")))
        self._ports = [self._reserve() for _ in range(count)]
        self._peers = ",".join(f"n{index}={HOST}:{self._reserve()}" for index in range(count)) if count > 1 else ""
        self.processes = [self._start(index) for index in range(count)]
        self.addresses = [f"{HOST}:{port}" for port in self._ports]
        self.client = Client(self.addresses, timeout=120)
        self.client.request("PUT", "/topics/ready", {})

    def kill_leader(self) -> None:
        """Kills the leader with SIGKILL, and starts it again."""
        index = self._leader()
        self.processes[index].kill()
        self.processes[index].wait()
        self.processes[index] = self._start(index)

    def stall(self, seconds: float) -> None:
        """Stops the followers for a time, so that nothing can be committed."""
        leader = self._leader()
        followers = self.processes[:leader] + self.processes[leader + 1 :]
        for follower in followers:
            follower.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        for follower in followers:
            follower.send_signal(signal.SIGCONT)

    def figure(self, topic: str, name: str) -> int:
        return self.client.request("GET", f"/topics/{topic}/subscriptions")["subscriptions"][0][name]

    def _leader(self) -> int:
        return int(self.client.request("GET", "/cluster")["leader"][1:]) if self._peers else 0

    def _reserve(self) -> int:
        reserved = self._stack.enter_context(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind((HOST, 0))
        return reserved.getsockname()[1]

    def _start(self, index: int) -> subprocess.Popen[bytes]:
        home = self.folder / f"n{index}"
        home.mkdir(exist_ok=True)
        settings = {"BIND_ADDR": HOST, "BLIPMQ_PORT": str(self._ports[index]), "BLIPMQ_METRICS_ENABLED": "false"}
        if self._peers:
            settings.update(BLIPMQ_CLUSTER_NODES=self._peers, BLIPMQ_CLUSTER_NODE=f"n{index}")
        return spawn(self._stack, [str(ROOT / "blipmq"), "start"], home, settings)
