#!/usr/bin/env python3
"""Measures the Java code that the guides show, beside Guava, Vert.x, SubmissionPublisher and jnats.

Each row has a JVM of its own, which measures its first second and warms up. The rows then take turns. Prints a
Markdown table of medians; a ratio is the median of the rounds' ratios. Fails unless every message arrives.

Requires a built checkout, JDK 25 in JAVA_HOME, Maven and nats-server. JAVA_OPTS adds options to the measured JVM;
-Dbytes=N sets the size of a payload, and -DnameBytes=N about that of a topic's name.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path
from statistics import median

sys.path.append(str(Path(__file__).resolve().parents[1] / "queues"))
from broker import REPOSITORY, Broker

HERE = Path(__file__).resolve().parent
PEER_JARS = HERE.parent / "target/guide-peers"
CLASSES = HERE.parent / "target/guide-classes"
LIBRARIES = "clients/cli/target/blipmq/lib/*"
OTHER = "@other"

# A client makes fewer calls a second than an embedded bus, so the JVM compiles it later.
REMOTE_WARM_UP_FACTOR = 3

# Each of BlipMQ's rows, and the rows that it is compared with. GuideRows.java interprets the names.
COMPARISONS = {
    "bus": ["guava", "vertx", "jdk"],
    "bus-group": ["guava", "vertx"],
    "bus-listen": ["guava"],
    "bus-topics": ["bus"],
    "bus-new": ["bus"],
    "journal-group": [],
    "bus-request": ["vertx-request"],
    "bus-request-idle": ["bus-request"],
    "remote-group": ["jetstream"],
    "remote-group-async": ["jetstream-async"],
    "remote-async-qos0": ["nats"],
    "remote-group-async-topics": ["remote-group-async", "jetstream-async-topics"],
    "remote-group-async-new": ["jetstream-async-new"],
    "remote-async-qos0-new": ["nats-new"],
    "remote-async-qos0-topics": ["nats-topics"],
    "remote-request": ["nats-request"],
    "remote-request-qos0": ["nats-request"],
    "remote-request-idle": ["remote-request"],
    "remote-request-idle-apart": ["remote-request"],
}
ROWS = list(dict.fromkeys(row for ours, peers in COMPARISONS.items() for row in [ours, *peers]))


def jdk_tool(name: str) -> str:
    return f"{os.environ['JAVA_HOME']}/bin/{name}" if "JAVA_HOME" in os.environ else name


def class_path(checkout: Path) -> str:
    return f"{CLASSES}:{checkout / LIBRARIES}:{PEER_JARS}/*"


def is_stale(output: Path, source: Path) -> bool:
    return not output.exists() or output.stat().st_mtime < source.stat().st_mtime


def build() -> None:
    if is_stale(PEER_JARS, HERE / "pom.xml"):
        shutil.rmtree(PEER_JARS, ignore_errors=True)
        goal = ["dependency:copy-dependencies", f"-DoutputDirectory={PEER_JARS}"]
        subprocess.run(["mvn", "-B", "-q", *goal], cwd=HERE, stdout=sys.stderr, check=True)
    source = HERE / "GuideRows.java"
    if is_stale(CLASSES / "GuideRows.class", source):
        subprocess.run([jdk_tool("javac"), "-cp", class_path(REPOSITORY), "-d", CLASSES, source], check=True)


def start_nats(stack: ExitStack) -> int:
    """Returns the port. The server runs until the stack closes."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    program = shutil.which("nats-server") or "/usr/sbin/nats-server"
    command = [program, "-a", "127.0.0.1", "-p", "-1", "--jetstream", "--store_dir", folder]
    server = stack.enter_context(subprocess.Popen(command, stderr=subprocess.PIPE, text=True))
    stack.callback(server.kill)
    for line in server.stderr:
        if listening := re.search(r"client connections on \S+:(\d+)", line):
            return int(listening[1])
    sys.exit("nats-server did not start")


class Row:
    """The JVM of a row, warmed up, and its measurements. It runs until the stack closes."""

    def __init__(self, stack: ExitStack, name: str, checkout: Path, port: int, warm_up: float) -> None:
        self.name = name
        self.rates: list[float] = []
        self.cpu_micros: list[float] = []
        java = [jdk_tool("java"), *os.environ.get("JAVA_OPTS", "").split(), "-cp", class_path(checkout)]
        command = [*java, "GuideRows", name.removesuffix(OTHER), str(port)]
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        pipe = subprocess.PIPE
        self.process = stack.enter_context(subprocess.Popen(command, cwd=folder, stdin=pipe, stdout=pipe, text=True))
        self.first_rate, _ = self.run(1)
        self.run(warm_up * (REMOTE_WARM_UP_FACTOR if port else 1))

    def run(self, seconds: float) -> tuple[float, float]:
        """Returns the rate, and the microseconds of processor time for each message."""
        print(seconds, file=self.process.stdin, flush=True)
        for line in self.process.stdout:
            if line.startswith("turn "):
                rate, micros = map(float, line.split()[1:])
                return rate, micros
        sys.exit(f"{self.name} failed")

    def take_turn(self, seconds: float) -> None:
        rate, micros = self.run(seconds)
        self.rates.append(rate)
        self.cpu_micros.append(micros)


def measure(options: argparse.Namespace) -> dict[str, Row]:
    rows: dict[str, Row] = {}
    ports: dict[Path | str, int] = {}
    with ExitStack() as stack:
        for name in options.rows:
            print("warming up", name, file=sys.stderr)
            checkout = options.other.resolve() if name.endswith(OTHER) else REPOSITORY
            port = 0
            if name.startswith(("nats", "jetstream")):
                port = ports["nats"] = ports.get("nats") or start_nats(stack)
            elif name.startswith("remote"):
                port = ports[checkout] = ports.get(checkout) or stack.enter_context(Broker(checkout=checkout)).port
            rows[name] = Row(stack, name, checkout, port, options.warm_up)
        for name in options.rows * options.rounds:
            rows[name].take_turn(options.seconds)
    return rows


def print_table(rows: dict[str, Row]) -> None:
    print("| Row | A second, warm | Range | First second | Processor µs each, without the server | Ratios |")
    print("|---|--:|--:|--:|--:|---|")
    for name, row in rows.items():
        ratios = ", ".join(
            f"{median(ours / its for ours, its in zip(row.rates, rows[peer].rates)):.2f} of {peer}"
            for peer in [*COMPARISONS.get(name, []), name + OTHER]
            if peer in rows
        )
        print(
            f"| {name} | {median(row.rates):,.0f} | {min(row.rates):,.0f} to {max(row.rates):,.0f} "
            f"| {row.first_rate:,.0f} | {median(row.cpu_micros):.2f} | {ratios} |"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", default=ROWS, help="by default all: " + " ".join(ROWS))
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--seconds", type=float, default=1, help="the length of each turn")
    parser.add_argument(
        "--warm-up", type=float, default=6, help=f"seconds for each row, times {REMOTE_WARM_UP_FACTOR} with a server"
    )
    parser.add_argument("--other", type=Path, help=f"another built checkout, for rows such as bus{OTHER}")
    options = parser.parse_args()
    known = ROWS + [row + OTHER for row in COMPARISONS if options.other]
    if unknown := [row for row in options.rows if row not in known]:
        parser.error(f"unknown row {unknown[0]}; use {' '.join(known)}")
    if min(options.rounds, options.seconds, options.warm_up) <= 0:
        parser.error("rounds and seconds must be positive")
    build()
    print_table(measure(options))


if __name__ == "__main__":
    main()
