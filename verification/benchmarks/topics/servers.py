"""Starts the brokers of many_topics.py and figures.py on the loopback. Requires Linux."""

from __future__ import annotations

import os
import re
import shutil
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, BrokerProcess, Process, check, reserve_port

START_SECONDS = 30


class Peer(NamedTuple):
    """The last argument is followed by the path of the configuration."""

    title: str
    protocol: str
    command: list[str]
    config: str

    def program(self) -> str | None:
        return shutil.which(self.command[0], path=os.environ["PATH"] + ":/usr/sbin")


PEERS = {
    "flashmq": Peer(
        "FlashMQ",
        "mqtt",
        ["flashmq", "-c"],
        "allow_anonymous true\nthread_count 1\nmax_qos_msg_pending_per_client 65535\n"
        "max_qos_bytes_pending_per_client 100000000\nclient_max_write_buffer_size 67108864\n"
        "listen {{\nprotocol mqtt\ninet_protocol ip4\ninet4_bind_address {host}\nport {port}\ntcp_nodelay true\n}}\n",
    ),
    "nats": Peer("NATS", "nats", ["nats-server", "-c"], "listen: {host}:{port}\nping_interval: 1h\n"),
    "mosquitto": Peer(
        "mosquitto",
        "mqtt",
        ["mosquitto", "-c"],
        "allow_anonymous true\nmax_queued_messages 0\nmax_inflight_messages 0\nset_tcp_nodelay true\n"
        "listener {port} {host}\n",
    ),
    "valkey": Peer(
        "Valkey",
        "redis",
        ["valkey-server"],
        'bind {host}\nport {port}\nsave ""\nclient-output-buffer-limit pubsub 0 0 0\n',
    ),
}


class Server:
    """A peer, or BlipMQ from a launcher, with settings in its environment. It runs until the stack closes."""

    def __init__(self, stack: ExitStack, source: Peer | Path, **settings: str) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="blipmq-bench-")))
        if isinstance(source, Path):
            broker = BrokerProcess(stack, folder, "", source, **settings)
            broker.start()
            self.port, self.process = broker.port, broker.process
            return
        # FlashMQ cannot bind a port while it is reserved.
        with ExitStack() as reservation:
            self.port = reserve_port(reservation)
        config = folder / "peer.conf"
        config.write_text(source.config.format(host=HOST, port=self.port))
        peer = Process(stack, folder, [str(source.program()), *source.command[1:], str(config)], {})
        peer.launch()
        self.process, deadline = peer.process, time.monotonic() + START_SECONDS
        while not self.listens():
            starting = self.process.poll() is None and time.monotonic() < deadline
            check(starting, f"{source.title} did not start: {peer.log.read_text()[-500:]}")
            time.sleep(0.005)

    def listens(self) -> bool:
        with socket.socket() as client:
            return client.connect_ex((HOST, self.port)) == 0

    @contextmanager
    def turn(self) -> Iterator[None]:
        """Suspends the broker afterward, so that its background work does not fall into another's turn."""
        self.process.send_signal(signal.SIGCONT)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGSTOP)

    def cpu_seconds(self) -> float:
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def peak_mebibytes(self) -> float:
        return self._mebibytes("VmHWM")

    def resident_mebibytes(self) -> float:
        return self._mebibytes("VmRSS")

    def _mebibytes(self, name: str) -> float:
        return int(re.findall(rf"{name}:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[0]) / 1024
