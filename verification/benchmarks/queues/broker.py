"""A broker process on the loopback for the benchmarks in this folder, with a small HTTP client. Requires Linux."""

from __future__ import annotations

import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from urllib.parse import quote
from urllib.request import urlopen

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import LAUNCHER, ROOT, BrokerProcess, check, form_cluster

REPOSITORY = ROOT
DEFAULT_LAUNCHER = LAUNCHER
KEEP_RESULT = {"blip-keep-result": "true"}
Json = dict[str, Any]


class Refused(Exception):
    """The broker has answered with an error."""


class Broker(BrokerProcess):
    """Runs while its `with` block does. An empty `heap` means the default; a `launcher` replaces the checkout's."""

    def __init__(
        self, heap: str = "", config: str = "", checkout: Path = REPOSITORY, launcher: Path | None = None
    ) -> None:
        self.launcher = launcher.absolute() if launcher else checkout.resolve() / "blipmq"
        self._stack = ExitStack()
        folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory(prefix="blipmq-bench-")))
        super().__init__(self._stack, folder, config, self.launcher, **({"BLIPMQ_HEAP": heap} if heap else {}))

    @staticmethod
    def launch_cluster(stack: ExitStack, checkout: Path) -> list[Broker]:
        """Starts three nodes without waiting for them. They run until the stack closes."""
        nodes = [stack.push(Broker(checkout=checkout)) for _ in range(3)]
        form_cluster(stack, nodes)
        for node in nodes:
            node.launch()
        return nodes

    def __enter__(self) -> Broker:  # noqa: PYI034 (Self needs Python 3.11)
        with ExitStack() as failed:
            failed.push(self)
            self.start_seconds = self.start()
            failed.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def start(self, sign: str = "event=started") -> float:
        seconds = super().start(sign)
        self.connection = http.client.HTTPConnection(self.address, timeout=120)
        self.used = time.monotonic()
        return seconds

    def cpu_seconds(self) -> float:
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def resident_bytes(self, field: str = "VmRSS") -> int:
        return 1024 * int(re.findall(rf"{field}:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[0])

    def peak_resident_bytes(self) -> int:
        return self.resident_bytes("VmHWM")

    def java(self) -> Path:
        return Path(f"/proc/{self.process.pid}/exe").resolve()

    def live_heap_bytes(self) -> int:
        jcmd = self.java().with_name("jcmd")
        if not jcmd.exists():
            # An archive's runtime has no tools.
            jcmd = Path(os.environ["JAVA_HOME"], "bin", "jcmd")
        command = [jcmd, str(self.process.pid), "GC.class_histogram"]
        return int(subprocess.check_output(command).split()[-1])

    def metric(self, name: str) -> int:
        with urlopen(f"http://127.0.0.1:{self.metrics_port}/metrics") as response:
            return int(float(re.findall(rf"^{name} (\S+)", response.read().decode(), re.MULTILINE)[0]))

    def request(self, method: str, path: str, body: Json | list[Json] | None = None) -> Json:
        """Sends a list as a batch of lines."""
        if time.monotonic() - self.used > 20:
            self.connection.close()
        lines = body if isinstance(body, list) else [body] if body else []
        headers = {"Content-Type": "application/x-ndjson"} if isinstance(body, list) else {}
        self.connection.request(method, "/api/v1" + path, "\n".join(map(json.dumps, lines)).encode(), headers)
        response = self.connection.getresponse()
        text = response.read()
        self.used = time.monotonic()
        if response.status not in (200, 204):
            raise Refused(f"{response.status} {text.decode()[-600:]}")
        return json.loads(text or "{}")

    def create_queue(self, topic: str) -> None:
        self.request("PUT", f"/topics/{topic}/groups/workers", {"preset": "jobs"})

    def publish(self, topic: str, messages: list[Json]) -> list[str]:
        """Returns the ids."""
        answer = self.request("POST", f"/topics/{quote(topic, safe='')}/messages?ids=true", messages)
        return [job_id for run in answer["results"] for job_id in run["ids"]]

    def receive(self, topic: str, most: int = 1000) -> list[Json]:
        jobs = self.request("POST", f"/topics/{topic}/receive?group=workers&max={most}&wait=60s")["messages"]
        check(jobs, f"no job of {topic} arrived within a minute")
        return jobs

    def settle(self, topic: str, verb: str, jobs: list[Json], **more: object) -> None:
        self.request("POST", f"/topics/{topic}/{verb}", {"receipts": [job["receipt"] for job in jobs], **more})

    def lag(self, topic: str) -> int:
        return self.request("GET", f"/topics/{topic}/subscriptions")["subscriptions"][0]["lag"]
