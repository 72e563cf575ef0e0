#!/usr/bin/env python3
"""Measures the Java code that the guides show, beside Guava, Vert.x, SubmissionPublisher and jnats.

Each row has a JVM of its own, which measures its first second and warms up. The rows then take turns. Prints a
Markdown table of medians; a ratio is the median of the rounds' ratios. Fails unless every message arrives.

Requires a built checkout and JDK 25; the peers require install-peers.sh and nats-server. JAVA_OPTS adds options to the
measured JVM: -Dbytes=N sets the size of a payload, -DnameBytes=N about that of a topic's name, -Dpublishers=N the
number of publishing threads, and -DhandlerMillis=N the time that a handler takes.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from statistics import median

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("scripts", "benchmarks")]
from broker_process import HOST, ROOT
from libraries import java_libraries, jdk_tool
from peers import JAVA_PEERS, JETSTREAM, is_installed
from servers import Server, temporary_folder

HERE = Path(__file__).resolve().parent
CLASSES = HERE.parent / "target/guide-classes"
OTHER = "@other"
# The first words of the rows that need nats-server, and of all that PeerRows.java runs.
ON_NATS = ("nats", "jetstream")
PEERS = ("guava", "vertx", *ON_NATS)

# A client makes fewer calls a second than an embedded bus, so the JVM compiles it later.
REMOTE_WARM_UP_FACTOR = 3

# Each of BlipMQ's rows, and the rows that it is compared with. GuideRows.java interprets the names.
COMPARISONS = {
    "bus": ["guava", "vertx", "jdk"],
    "bus-group": ["guava", "vertx"],
    "bus-listen": ["guava"],
    "bus-topics": ["bus", "guava"],
    "bus-topics-pattern": ["bus", "guava"],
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
    "remote-async-qos0-topics-pattern": ["nats-topics"],
    "remote-async-qos0-new-pattern": ["nats-new"],
    "remote-request": ["nats-request"],
    "remote-request-qos0": ["nats-request"],
    "remote-request-idle": ["remote-request"],
    "remote-request-idle-apart": ["remote-request"],
}
ROWS = list(dict.fromkeys(row for ours, peers in COMPARISONS.items() for row in [ours, *peers]))


def class_path(checkout: Path) -> str:
    return f"{CLASSES}:{java_libraries(checkout)}:{JAVA_PEERS}/*"


def program(row: str) -> str:
    return "PeerRows" if row.startswith(PEERS) else "GuideRows"


def can_run(row: str) -> bool:
    has_server = not row.startswith(ON_NATS) or JETSTREAM.program()
    return not row.startswith(PEERS) or is_installed(row, JAVA_PEERS.exists() and has_server)


def build(rows: list[str]) -> None:
    sources = {HERE / f"{name}.java" for name in ("GuideRows", *map(program, rows))}
    subprocess.run([jdk_tool("javac"), "-cp", class_path(ROOT), "-d", CLASSES, *sources], check=True)


class Row:
    """The JVM of a row, warmed up, and its measurements. It runs until the stack closes."""

    def __init__(
        self, stack: ExitStack, name: str, checkout: Path, port: int, warm_up: float, certificate: str
    ) -> None:
        self.name = name
        self.rates: list[float] = []
        self.cpu_micros: list[float] = []
        java = [jdk_tool("java"), *os.environ.get("JAVA_OPTS", "").split(), "-cp", class_path(checkout)]
        command = [*java, f"-Dcertificate={certificate}", program(name), name.removesuffix(OTHER), str(port)]
        folder = temporary_folder(stack)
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


def tls_settings(stack: ExitStack) -> dict[str, str]:
    folder = temporary_folder(stack)
    cert, key = str(folder / "cert.pem"), str(folder / "key.pem")
    names = ["-subj", "/CN=localhost", "-addext", f"subjectAltName=IP:{HOST}"]
    command = ["openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-keyout", key, "-out", cert, *names]
    subprocess.run(command, check=True, capture_output=True)
    return {"BLIPMQ_TLS_CERTIFICATES": cert, "BLIPMQ_TLS_KEYS": key}


def measure(options: argparse.Namespace) -> dict[str, Row]:
    rows: dict[str, Row] = {}
    ports: dict[Path | str, int] = {}
    with ExitStack() as stack:
        tls = tls_settings(stack) if options.tls else {}
        for name in options.rows:
            print("warming up", name, file=sys.stderr)
            checkout = options.other.resolve() if name.endswith(OTHER) else ROOT
            port = 0
            if name.startswith(ON_NATS):
                port = ports["nats"] = ports.get("nats") or Server(stack, JETSTREAM).port
            elif name.startswith("remote"):
                port = ports[checkout] = ports.get(checkout) or Server(stack, checkout / "blipmq", **tls).port
            rows[name] = Row(stack, name, checkout, port, options.warm_up, tls.get("BLIPMQ_TLS_CERTIFICATES", ""))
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
    parser.add_argument("--tls", action="store_true", help="for BlipMQ's remote rows only; requires openssl")
    options = parser.parse_args()
    known = ROWS + [row + OTHER for row in COMPARISONS if options.other]
    if unknown := [row for row in options.rows if row not in known]:
        parser.error(f"unknown row {unknown[0]}; use {' '.join(known)}")
    if min(options.rounds, options.seconds, options.warm_up) <= 0:
        parser.error("rounds and seconds must be positive")
    options.rows = list(filter(can_run, options.rows))
    build(options.rows)
    print_table(measure(options))


if __name__ == "__main__":
    main()
