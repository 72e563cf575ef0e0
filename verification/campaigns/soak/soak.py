#!/usr/bin/python3 -B
"""Checks that nothing piles up in a broker, in the hub behind its bridges, or in a Java client.

Each has 96 MB of heap, and the broker's journal runs out of topic and subscription numbers in the first minutes.
The first third of the run fills the tables that keep their latest entries, and warms up. The exit code is 0 if live
heap, descriptors and checkpoints are no larger in the last third than in the second, within a small allowance, and
no class keeps gaining objects. Runs under 30 minutes may still be warming up.
Requires Linux, openssl and redis-py.
"""

from __future__ import annotations

import argparse
import base64
import collections
import contextlib
import functools
import http.server
import itertools
import os
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

import churn
from daemon import HOST, KEY, ROOT, Daemon, descriptors, instances, jdk_tool, live_heap_bytes
from peers import Mqtt

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from logged_errors import undeclared_errors

ALLOWED_GROWTH = {"heap KiB": 256, "descriptors": 4, "checkpoint KiB": 32}
ALLOWED_OBJECTS_A_ROUND = 0.15
# A broker remembers 16,384 deleted topics and 10,000 producers, and a client has a producer for each topic.
AGING_TOPICS = 16_500
AGING_TOPICS_A_SECOND = 100
# Each bridge remembers the retained values of 4,096 topics.
AGING_VALUES = 4_200
AGING_VALUES_A_SECOND = 25
MAX_FAILED_SHARE = 0.01
MIN_DONE_SHARE = 0.1
SAMPLE_SECONDS = 45
REUSED_OFFSET = 10**12


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204 if random.random() < 0.95 else 500)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Load:
    """Repeats each action on a thread of its own, at a fixed pace if the machine allows it."""

    def __init__(self, period: float) -> None:
        self.period = period
        self.start = time.monotonic()
        self.ended = threading.Event()
        self.done: collections.Counter[str] = collections.Counter()
        self.failed: collections.Counter[str] = collections.Counter()

    def add(self, action: Callable, target: object) -> None:
        arguments = action.__name__, functools.partial(action, target)
        threading.Thread(target=self.repeat, args=arguments, daemon=True).start()

    def repeat(self, kind: str, action: Callable[[str], None]) -> None:
        due = time.monotonic() + random.random() * self.period
        while not self.ended.wait(max(0, due - time.monotonic())):
            due = time.monotonic() + self.period
            try:
                action(os.urandom(6).hex())
                self.done[kind] += 1
            except Exception as error:  # noqa: BLE001 (every failure is counted)
                if not self.ended.is_set():
                    self.failed[kind] += 1
                    if self.failed[kind] <= 3:
                        print(f"{kind} failed: {error!r:.400}", flush=True)


def aged_broker(folder: Path, hub: Daemon, hook_port: int) -> Daemon:
    broker = Daemon(
        folder,
        f"""[tls]
        certificates = ["cert.pem"]
        keys = ["key.pem"]
        [[connectors.webhook]]
        name = "hook"
        topic = "hook/#"
        url = "http://{HOST}:{hook_port}/"
        allow_private = true
        secret = "whsec_{base64.b64encode(os.urandom(32)).decode()}"
        retry_backoff_ms = 100
        [[connectors.bridge]]
        name = "native"
        url = "blip://{HOST}:{hub.port}"
        api_key = "{KEY}"
        out = ["up/#"]
        in = ["down/#"]
        [[connectors.bridge]]
        name = "mqtt"
        url = "mqtt://{HOST}:{hub.open_port}"
        out = ["up-mqtt/#"]
        in = ["down-mqtt/#"]
        """,
    )
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost"
    command = ["openssl", *request.split(), "-keyout", "key.pem", "-out", "cert.pem"]
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    with broker.running():
        churn.prepare(broker)
        # A clean stop writes a checkpoint only after enough records.
        for _ in range(5):
            broker.call("POST", "/topics/bulk/messages", "x" * 1_000_000)
    broker.age(left=300)
    return broker


def start_client(broker: Daemon) -> subprocess.Popen:
    jars = ":".join(map(str, (ROOT / "clients/cli/target/blipmq").rglob("*.jar")))
    flags = ["-Xmx96m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0", "-cp", jars]
    source = str(Path(__file__).with_name("Client.java"))
    command = [jdk_tool(broker.process, "java"), *flags, source, f"{HOST}:{broker.open_port}"]
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def java_client(client: subprocess.Popen, name: str) -> None:
    print(name, file=client.stdin, flush=True)
    answer = client.stdout.readline()
    assert answer == "ok\n", answer


def age_values(broker: Daemon) -> None:
    """Sends brief retained values over both bridges, as an hour of this load would."""
    for _ in range(AGING_VALUES // AGING_VALUES_A_SECOND):
        due = time.monotonic() + 1
        with Mqtt(broker.port) as device:
            assert device.connect("aging")
            for prefix in ("up/", "up-mqtt/") * AGING_VALUES_A_SECOND:
                device.publish(prefix + os.urandom(6).hex(), b"x", retain=True, ttl_seconds=20)
        time.sleep(max(0, due - time.monotonic()))


def age_tables(client: subprocess.Popen) -> None:
    """Sends one-time topics from the client over the native bridge to the hub, as hours of this load would."""
    for _ in range(AGING_TOPICS // AGING_TOPICS_A_SECOND):
        due = time.monotonic() + 1
        java_client(client, " ".join("up/" + os.urandom(6).hex() for _ in range(AGING_TOPICS_A_SECOND)))
        time.sleep(max(0, due - time.monotonic()))


def level(samples: list[int]) -> int:
    """Returns the lower quartile, because work in progress only ever adds to a sample."""
    return sorted(samples)[len(samples) // 4]


def growing_classes(histograms: list[Path], rounds: float) -> list[str]:
    """Returns the classes that gain objects from each quarter of the samples to the next.

    This finds a leak that is smaller than the noise of the whole heap.
    """
    counts = [instances(one) for one in histograms]
    quarters = [counts[len(counts) * n // 4 : len(counts) * (n + 1) // 4] for n in range(4)]
    growing = []
    for name in counts[-1]:
        levels = [level([one[name] for one in quarter]) for quarter in quarters]
        if all(after - before > ALLOWED_OBJECTS_A_ROUND * rounds / 4 for before, after in itertools.pairwise(levels)):
            growing.append(f"{name} {levels}")
    return growing


def watch(load: Load, seconds: float, folder: Path, daemons: dict[str, Daemon], client: subprocess.Popen) -> list[str]:
    """Takes the samples, and returns the figures that keep growing."""
    series = collections.defaultdict(list)
    processes = {**{name: one.process for name, one in daemons.items()}, "client": client}
    third, start = max(2, round(seconds / SAMPLE_SECONDS / 3)), load.start
    for sample in range(1, 3 * third + 1):
        time.sleep(max(0, start + seconds * sample / (3 * third) - time.monotonic()))
        for name, process in processes.items():
            series[name, "descriptors"].append(descriptors(process))
            series[name, "heap KiB"].append(live_heap_bytes(process, folder / f"{name}-{sample:02}.txt") >> 10)
            if name in daemons:
                series[name, "checkpoint KiB"].append(daemons[name].checkpoint_bytes() >> 10)
        if sample == 1:
            print("minute,", ", ".join(map(" ".join, series)))
        print(f"{(time.monotonic() - start) / 60:5.1f}", *(f"{one[-1]:7}" for one in series.values()), flush=True)
    growing = []
    for (name, figure), samples in series.items():
        before, after = level(samples[third:-third]), level(samples[-third:])
        print(f"{name} {figure}: {before}, then {after}")
        if not after or after - before > ALLOWED_GROWTH[figure]:
            growing.append(f"{name} {figure} did not level off")
    for name in processes:
        histograms = [folder / f"{name}-{sample + 1:02}.txt" for sample in range(third, 3 * third)]
        classes = growing_classes(histograms, seconds * 2 / 3 / load.period)
        growing += [f"{name} keeps gaining objects of {one}" for one in classes]
    return growing


def check_work(load: Load, rounds: float, broker: Daemon, hub: Daemon) -> list[str]:
    """Returns the reasons why level figures would prove nothing."""
    print(f"done: {dict(load.done)}; failed: {dict(load.failed)}")
    problems = [f"{kind} failed" for kind, count in load.failed.items() if count > MAX_FAILED_SHARE * rounds]
    kinds = [action.__name__ for action in (*churn.BRIEF, churn.downlink, java_client)]
    problems += [f"{kind} fell behind" for kind in kinds if load.done[kind] < MIN_DONE_SHARE * rounds]
    for connector in broker.call("GET", "/connectors")["connectors"]:
        aging = {"native": AGING_TOPICS + AGING_VALUES, "mqtt": AGING_VALUES}.get(connector["name"], 0)
        if connector["sent"] - aging < load.done["traffic"] / 2:
            problems.append(f"a connector fell behind: {connector}")
    if broker.call("POST", "/topics/last/messages", "x")["offset"] < REUSED_OFFSET:
        problems.append("the topic numbers did not run out")
    for daemon in broker, hub:
        lines = daemon.log.read_text().splitlines()
        problems += [line for line in lines if "event=memory_refused" in line][:3]
    return problems


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=45)
    parser.add_argument("--period", type=float, default=0.7, help="seconds between two actions of one kind")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    folder = Path(tempfile.mkdtemp(prefix="blipmq-soak-"))
    print(f"logs and class histograms: {folder}", flush=True)
    hook = http.server.ThreadingHTTPServer((HOST, 0), Hook)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    with contextlib.ExitStack() as stack:
        hub = Daemon(folder / "hub")
        stack.enter_context(hub.running())
        broker = aged_broker(folder / "broker", hub, hook.server_port)
        stack.enter_context(broker.running())
        client = start_client(broker)
        stack.callback(client.wait)
        stack.callback(client.kill)
        java_client(client, "first")
        load = Load(options.period)
        stack.callback(load.ended.set)
        for action in *churn.BRIEF, *churn.LASTING:
            load.add(action, broker)
        load.add(churn.downlink, hub)
        churn.return_leases(broker)
        # Both at once make a checkpoint a tenth of the journal, which then briefly refuses publishes.
        age_values(broker)
        age_tables(client)
        load.add(java_client, client)
        problems = watch(load, options.minutes * 60, folder, {"broker": broker, "hub": hub}, client)
        problems += check_work(load, options.minutes * 60 / options.period, broker, hub)
    problems += undeclared_errors(broker.log) + undeclared_errors(hub.log)
    print(f"processor time: {sum(os.times()[:4]):.0f} s")
    print("\n".join("FAILED: " + one for one in problems) or "everything leveled off")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
