"""One broker, or three nodes with TLS. Both require an API key."""

from __future__ import annotations

import os
import socket
import ssl
import subprocess
from contextlib import ExitStack
from pathlib import Path

from blipmq import Client
from relay import HOST

ROOT = Path(__file__).resolve().parents[3]
LAUNCHER = os.environ.get("BLIPMQ_LAUNCHER", str(ROOT / "blipmq"))
KEY = "contract-key"


class Brokers:
    """Runs until the stack closes."""

    def __init__(self, stack: ExitStack, folder: Path, cluster: bool) -> None:
        self._stack = stack
        self.ports = [self._reserve() for _ in range(3 if cluster else 1)]
        self.server_tls = self.client_tls = None
        #: One certificate serves the nodes, the relays and the workers.
        self.certificate = self.key = ""
        settings = {"ALLOWED_API_KEYS": KEY, "METRICS_ENABLED": "false"}
        if cluster:
            self._create_certificate(folder)
            nodes = ",".join(f"n{index}={HOST}:{self._reserve()}" for index in range(3))
            settings.update(CLUSTER_NODES=nodes, TLS_CERTIFICATES=self.certificate, TLS_KEYS=self.key)
        for index, port in enumerate(self.ports):
            own = {**settings, "PORT": str(port), **({"CLUSTER_NODE": f"n{index}"} if cluster else {})}
            self._start(folder / f"n{index}", own)
        addresses = [f"{HOST}:{port}" for port in self.ports]
        self.client = Client(addresses, api_key=KEY, tls=self.client_tls or False, timeout=100)
        self.client.request("PUT", "/topics/ready", {})

    def leader(self) -> int:
        return self.ports[int(self.client.request("GET", "/cluster")["leader"][1:]) if self.client_tls else 0]

    def _reserve(self) -> int:
        """The socket keeps other programs off the port."""
        reserved = self._stack.enter_context(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind((HOST, 0))
        return reserved.getsockname()[1]

    def _start(self, home: Path, settings: dict[str, str]) -> None:
        home.mkdir()
        env = {**os.environ, **{f"BLIPMQ_{name}": value for name, value in settings.items()}}
        with open(home / "log", "wb") as log:
            process = subprocess.Popen([LAUNCHER, "start"], cwd=home, env=env, stdout=log, stderr=log)
        self._stack.callback(process.wait)
        self._stack.callback(process.kill)

    def _create_certificate(self, folder: Path) -> None:
        self.certificate, self.key = str(folder / "tls.pem"), str(folder / "tls.key")
        command = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:{HOST}"
        files = ["-out", self.certificate, "-keyout", self.key]
        subprocess.run(command.split() + files, check=True, capture_output=True)
        self.client_tls = ssl.create_default_context(cafile=self.certificate)
        self.server_tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.certificate)
        self.server_tls.load_cert_chain(self.certificate, self.key)
        self.server_tls.verify_mode = ssl.CERT_REQUIRED
