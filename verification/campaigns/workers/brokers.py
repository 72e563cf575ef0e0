"""One broker, or three nodes with TLS. Both require an API key."""

from __future__ import annotations

import ssl
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from blipmq import Client

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, BrokerProcess, form_cluster

KEY = "contract-key"


class Brokers:
    """Runs until the stack closes."""

    def __init__(self, stack: ExitStack, folder: Path, cluster: bool) -> None:
        self.server_tls = self.client_tls = None
        #: One certificate serves the nodes, the relays and the workers.
        self.certificate = self.key = ""
        settings = {"BLIPMQ_ALLOWED_API_KEYS": KEY, "BLIPMQ_METRICS_ENABLED": "false"}
        if cluster:
            self._create_certificate(folder)
            settings.update(BLIPMQ_TLS_CERTIFICATES=self.certificate, BLIPMQ_TLS_KEYS=self.key)
        nodes = [BrokerProcess(stack, folder / f"n{index}", **settings) for index in range(3 if cluster else 1)]
        form_cluster(stack, nodes)
        for node in nodes:
            node.launch()
        self.ports = [node.port for node in nodes]
        addresses = [node.address for node in nodes]
        self.client = Client(addresses, api_key=KEY, tls=self.client_tls or False, timeout=100)
        self.client.request("PUT", "/topics/ready", {})

    def leader(self) -> int:
        return self.ports[int(self.client.request("GET", "/cluster")["leader"][1:]) if self.client_tls else 0]

    def _create_certificate(self, folder: Path) -> None:
        self.certificate, self.key = str(folder / "tls.pem"), str(folder / "tls.key")
        command = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:{HOST}"
        files = ["-out", self.certificate, "-keyout", self.key]
        subprocess.run(command.split() + files, check=True, capture_output=True)
        self.client_tls = ssl.create_default_context(cafile=self.certificate)
        self.server_tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.certificate)
        self.server_tls.load_cert_chain(self.certificate, self.key)
        self.server_tls.verify_mode = ssl.CERT_REQUIRED
