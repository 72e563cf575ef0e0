"""A broker process for the soak, and the measurements that are taken from outside it."""

from __future__ import annotations

import collections
import contextlib
import http.client
import json
import os
import re
import socket
import struct
import subprocess
import time
import zlib
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
HOST = "127.0.0.1"
KEY = "soak-key-0123456789"
PATIENCE = 90

# Record types; see docs/internals/journal-format.md.
PUBLISH, CHECKPOINT_BEGIN, CHECKPOINT_END = 1, 15, 16


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return probe.getsockname()[1]


class Daemon:
    """History, sessions and deduplication ids end within 30 seconds, so that minutes stand for weeks.

    The history in memory is short too, because the $SYS topics would take three hours to fill theirs.
    """

    def __init__(self, folder: Path, config: str = "") -> None:
        self.folder, self.port, self.open_port = folder, free_port(), free_port()
        self.log = folder / "log"
        folder.mkdir(exist_ok=True)
        (folder / "blipmq.toml").write_text(f"""
            wal = {{ segment_size_bytes = "1MiB", max_bytes = "32MiB", history_age_ms = "30s" }}
            queues.topic_capacity = 8
            mqtt.max_session_expiry_ms = "30s"
            delivery.dedup_window_ms = "20s"
            auth.allowed_api_keys = ["{KEY}"]
            [[listener]]
            bind_addr = "{HOST}:{self.open_port}"
            anonymous = true
            {config}""")

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        env = {name: value for name, value in os.environ.items() if not name.startswith("BLIPMQ_")}
        env.update(
            BLIPMQ_PORT=str(self.port),
            BLIPMQ_METRICS_PORT=str(free_port()),
            BLIPMQ_WAL_DIRECTORY=str(self.folder / "wal"),
            BLIPMQ_HEAP="96m",
            BLIPMQ_JAVA_OPTS="-XX:TieredStopAtLevel=1 -XX:MarkSweepDeadRatio=0",
            BIND_ADDR=HOST,
            METRICS_ADDR=HOST,
        )
        command = [str(ROOT / "blipmq"), "start", "--config", "blipmq.toml"]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, env=env, stdout=log, stderr=log)
        try:
            while "event=started" not in self.log.read_text():
                assert self.process.poll() is None, self.log.read_text()
                time.sleep(0.2)
            yield
        finally:
            self.process.terminate()
            try:
                self.process.wait(PATIENCE)
            finally:
                self.process.kill()

    def call(self, method: str, path: str, body: dict | list | str | None = None) -> dict:
        """Makes a request that must succeed. A list is sent as a batch of lines."""
        headers = {"Authorization": "Bearer " + KEY}
        if isinstance(body, list):
            headers["Content-Type"] = "application/x-ndjson"
            body = "".join(json.dumps(line) + "\n" for line in body)
        with contextlib.closing(http.client.HTTPConnection(HOST, self.port, timeout=PATIENCE)) as connection:
            connection.request(method, "/api/v1" + path, json.dumps(body) if isinstance(body, dict) else body, headers)
            response = connection.getresponse()
            data = response.read()
        assert response.status < 300 and response.status != 207, f"{method} {path}: {response.status} {data!r}"
        return json.loads(data) if data[:1] == b"{" else {}

    def records(self) -> Iterator[tuple[Path, int, bytes]]:
        """Yields the file, the position and the bytes of each record."""
        for path in sorted((self.folder / "wal").glob("*.wal")):
            with contextlib.suppress(FileNotFoundError):
                data, at = path.read_bytes(), 32
                while at + 18 <= len(data) and any(data[at : at + 8]):
                    end = at + 16 + struct.unpack_from("<I", data, at + 8)[0]
                    yield path, at, data[at : max(end, at + 18)]
                    at = end

    def age(self, left: int) -> None:
        """Leaves a stopped broker this many topic and subscription numbers."""
        path, at, found = [one for one in self.records() if one[2][16] == CHECKPOINT_BEGIN][-1]
        record = bytearray(found)
        struct.pack_into("<II", record, 26, 2**31 - 1 - left, 2**31 - 1 - left)
        struct.pack_into("<I", record, 12, zlib.crc32(record[:12] + record[16:]))
        with path.open("r+b") as file:
            file.seek(at)
            file.write(record)

    def checkpoint_bytes(self) -> int:
        """Returns the size of the last complete checkpoint, without the messages in between."""
        complete = current = 0
        for _, _, record in self.records():
            if record[16] == CHECKPOINT_BEGIN:
                current = 0
            elif record[16] == CHECKPOINT_END:
                complete = current
            elif record[16] != PUBLISH:
                current += len(record)
        return complete


def jdk_tool(process: subprocess.Popen, name: str) -> str:
    return str(Path(f"/proc/{process.pid}/exe").resolve().with_name(name))


def live_heap_bytes(process: subprocess.Popen, histogram: Path) -> int:
    """Collects a JVM's garbage, and saves the list of the classes that remain."""
    command = [jdk_tool(process, "jcmd"), "-J-XX:TieredStopAtLevel=1", str(process.pid), "GC.class_histogram"]
    text = subprocess.check_output(command, text=True, timeout=PATIENCE)
    histogram.write_text(text)
    return int(text.split()[-1])


def instances(histogram: Path) -> collections.Counter[str]:
    """Returns the number of objects of each class."""
    counts: collections.Counter[str] = collections.Counter()
    for count, name in re.findall(r"^ *\d+: +(\d+) +\d+ +(\S+)", histogram.read_text(), re.MULTILINE):
        counts[name] += int(count)
    return counts


def descriptors(process: subprocess.Popen) -> int:
    return len(os.listdir(f"/proc/{process.pid}/fd"))
