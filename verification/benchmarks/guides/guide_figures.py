"""Measures the Java code that the guides show, beside Guava, Vert.x, SubmissionPublisher and jnats.

Each run is a new JVM, and the rows take turns. The servers stay up, and are warmed first. Prints a Markdown table
of medians. A run's warm rate is the median of its second half, and a ratio is the median of the rounds' ratios.
Fails unless every message arrives.

Requires a built checkout, JDK 25 in JAVA_HOME, Maven and nats-server. JAVA_OPTS adds options to the measured JVM.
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
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1] / "queues"))
from broker import REPOSITORY, Broker

HERE = Path(__file__).resolve().parent
PEER_JARS = HERE.parent / "target/guide-peers"
CLASSES = HERE.parent / "target/guide-classes"
LIBRARIES = "clients/cli/target/blipmq/lib/*"
OTHER = "@other"

# Each of BlipMQ's rows, and the rows that it is compared with. GuideRows.java interprets the names.
COMPARISONS = {
    "bus": ["guava", "vertx", "jdk"],
    "bus-group": ["guava", "vertx"],
    "bus-listen": ["guava"],
    "journal-group": [],
    "bus-request": ["vertx-request"],
    "bus-request-idle": ["bus-request"],
    "remote-group": ["jetstream"],
    "remote-group-async": ["jetstream-async"],
    "remote-async-qos0": ["nats"],
    "remote-request": ["nats-request"],
    "remote-request-qos0": ["nats-request"],
    "remote-request-idle": ["remote-request"],
    "remote-request-idle-apart": ["remote-request"],
}
ROWS = list(dict.fromkeys(row for ours, peers in COMPARISONS.items() for row in [ours, *peers]))


class Run(NamedTuple):
    warm_rate: float
    first_rate: float
    cpu_micros: float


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


def run(row: str, seconds: int, checkout: Path, port: int) -> Run:
    options = ["--enable-native-access=ALL-UNNAMED", *os.environ.get("JAVA_OPTS", "").split()]
    arguments = [row.removesuffix(OTHER), str(seconds), str(port)]
    command = [jdk_tool("java"), *options, "-cp", class_path(checkout), "GuideRows", *arguments]
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=seconds + 60, check=False)
    if done.returncode:
        sys.exit(f"{row} failed:\n{done.stderr}")
    lines = [line.split() for line in done.stdout.splitlines() if line.startswith("second ")]
    rates, micros = ([float(line[column]) for line in lines] for column in (1, 2))
    print(row, *(f"{rate:,.0f}" for rate in rates), file=sys.stderr)
    return Run(median(rates[seconds // 2 :]), rates[0], median(micros[seconds // 2 :]))


def measure(options: argparse.Namespace) -> dict[str, list[Run]]:
    results: dict[str, list[Run]] = {row: [] for row in options.rows}
    ports: dict[Path | str, int] = {}
    with ExitStack() as stack:
        for row in options.rows * options.rounds:
            checkout = options.other.resolve() if row.endswith(OTHER) else REPOSITORY
            server = "nats" if row.startswith(("nats", "jetstream")) else checkout
            if server == "nats" and server not in ports:
                ports[server] = start_nats(stack)
            elif row.startswith("remote") and server not in ports:
                ports[server] = stack.enter_context(Broker(checkout=checkout)).port
                run(row, options.warm_up, checkout, ports[server])
            results[row].append(run(row, options.seconds, checkout, ports.get(server, 0)))
    return results


def print_table(results: dict[str, list[Run]]) -> None:
    print("| Row | A second, warm | Range | First second | Processor µs each, without a server | Ratios |")
    print("|---|--:|--:|--:|--:|---|")
    for row, runs in results.items():
        warm, first, micros = zip(*runs)
        ratios = ", ".join(
            f"{median(rate / its.warm_rate for rate, its in zip(warm, results[peer])):.2f} of {peer}"
            for peer in [*COMPARISONS.get(row, []), row + OTHER]
            if peer in results
        )
        print(
            f"| {row} | {median(warm):,.0f} | {min(warm):,.0f} to {max(warm):,.0f} "
            f"| {median(first):,.0f} | {median(micros):.2f} | {ratios} |"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", default=ROWS, help="by default all: " + " ".join(ROWS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=10, help="the length of each run")
    parser.add_argument("--warm-up", type=int, default=20, help="seconds of load on a new BlipMQ server")
    parser.add_argument("--other", type=Path, help=f"another built checkout, for rows such as bus{OTHER}")
    options = parser.parse_args()
    known = ROWS + [row + OTHER for row in COMPARISONS if options.other]
    if unknown := [row for row in options.rows if row not in known]:
        parser.error(f"unknown row {unknown[0]}; use {' '.join(known)}")
    if min(options.rounds, options.seconds, options.warm_up) < 1:
        parser.error("rounds and seconds must be at least 1")
    build()
    print_table(measure(options))


if __name__ == "__main__":
    main()
