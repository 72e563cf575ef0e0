#!/usr/bin/env python3
"""Measures BlipMQ with a topic for each device, beside FlashMQ, NATS, JetStream, mosquitto and Valkey.

A row that is a number has that many topics, and one subscriber with a pattern, at QoS 0. The other rows have 1,000
topics, except "new", which has one for each message. In "connections", each topic has a publisher of its own. In
"steady", each device sends ten readings a second to its own subscriber, and the figure is the 99th percentile of the
delay. Payloads are JSON, except in "random". BlipMQ speaks MQTT, except in the "redis" rows, and in the "events" rows,
whose subscriber reads an event stream. The "session" rows have QoS 1 and a persistent subscriber. A row that ends in
"-new" has new topics. In "watched", 9,000 further subscribers each wait for one of the new names. At QoS 1, BlipMQ
confirms before it syncs, unless you pass --synced. With --pattern, one pattern topic stores all names.

Each row gets fresh brokers, which warm up and then take turns. Prints a Markdown table of medians; a ratio is the
median of the rounds' ratios. Exits with 1 unless every message arrives. Requires a built checkout and a C compiler.
"""

from __future__ import annotations

import argparse
import csv
import os
import subprocess
import sys
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("scripts", "benchmarks")]
from broker_process import LAUNCHER
from peers import FLASHMQ, JETSTREAM, MOSQUITTO, NATS, VALKEY, Peer, installed
from servers import Server
from steady_devices import WARM_UP_SECONDS, Fleet

HERE = Path(__file__).resolve().parent
SPREAD = HERE.parent / "target/spread"
PEER_WARM_UP_SECONDS = 0.3
STEADY_DEVICES = 1000
PATTERN = "fleet-west/#"
WITH_PATTERN = "BlipMQ with a pattern"
ONE_STREAM = JETSTREAM._replace(title="JetStream", protocol="jetstream")
PEERS = {peer.title.lower(): peer for peer in (FLASHMQ, NATS, ONE_STREAM, MOSQUITTO, VALKEY)}

# The options of spread.c, and the protocols that take part. BlipMQ speaks the first.
ANY = ["mqtt", "nats", "redis"]
ROWS = {
    **{str(topics): (f"-t {topics}", ANY) for topics in (1, 100, 1000, 10_000, 100_000)},
    "20-subscribers": ("-s 20", ANY),
    "200-subscribers": ("-s 200", ANY),
    "by-name": ("-n", ANY),
    "random": ("-z", ANY),
    "connections": ("-c", ANY),
    "no-history": ("", ANY),
    "redis": ("", ["redis"]),
    "redis-new": ("-t 0", ["redis"]),
    "events": ("", ["events"]),
    "events-new": ("-t 0", ["events"]),
    "qos1": ("-q", ["mqtt"]),
    "session": ("-q -k", ["mqtt", "jetstream"]),
    "session-new": ("-t 0 -q -k", ["mqtt", "jetstream"]),
    "retained": ("-r", ["mqtt"]),
    "new": ("-t 0", ANY),
    "watched": ("-t 0 -w 9000", ["mqtt"]),
    "session-watched": ("-t 0 -q -k -w 9000", ["mqtt"]),
    "steady": ("", ["mqtt"]),
}
UNSYNCED = {"BLIPMQ_WAL_FSYNC_POLICY": "interval_ms:20"}
SETTINGS = {"no-history": {"BLIPMQ_QUEUES_HISTORY_IN_MEMORY": "false"}}


@dataclass
class Result:
    """The rounds of one broker in one row."""

    title: str
    values: list[float] = field(default_factory=list)
    cpu_micros: list[float] = field(default_factory=list)
    peak_mebibytes: float = 0
    fault: str = ""


class Load:
    """A broker, and the spread.c that is connected to it. Both run until the stack closes."""

    def __init__(
        self, stack: ExitStack, title: str, source: Peer | Path, row: str, sizes: str = "", **settings: str
    ) -> None:
        self.server, self.result = Server(stack, source, **SETTINGS.get(row, {}), **settings), Result(title)
        if title == WITH_PATTERN:
            declare = [str(LAUNCHER), "topics", "create", PATTERN, "--addr", self.server.address]
            subprocess.run(declare, check=True, stdout=subprocess.DEVNULL)
        arguments, protocols = ROWS[row]
        protocol = source.protocol if isinstance(source, Peer) else protocols[0]
        command = [str(SPREAD), "-p", str(self.server.port), "-x", protocol, *arguments.split(), *sizes.split()]
        pipe = subprocess.PIPE
        self.process = stack.enter_context(subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True))
        stack.callback(self.process.kill)

    def take_turn(self, seconds: float, measured: bool) -> None:
        if self.result.fault:
            return
        with self.server.turn():
            cpu_seconds = self.server.cpu_seconds()
            print(seconds, file=self.process.stdin, flush=True)
            line = self.process.stdout.readline()
        if not line.startswith("turn "):
            self.result.fault = line.strip() or "the load has ended"
        elif measured:
            deliveries, elapsed = map(float, line.split()[1:])
            self.result.values.append(deliveries / elapsed)
            self.result.cpu_micros.append((self.server.cpu_seconds() - cpu_seconds) / deliveries * 1e6)
            self.result.peak_mebibytes = self.server.peak_mebibytes()


def measure_steady(title: str, source: Peer | Path, seconds: int) -> Result:
    """Makes one long run, because the delays depend on how much history has built up."""
    with ExitStack() as stack:
        server = Server(stack, source)
        fleet = Fleet(stack, server.port, STEADY_DEVICES)
        cpu_seconds = server.cpu_seconds()
        fleet.run(seconds)
        micros = (server.cpu_seconds() - cpu_seconds) / fleet.sent * 1e6
        fault = "" if fleet.received == fleet.sent else f"{fleet.received} of {fleet.sent} messages arrived"
        return Result(title, [fleet.delay_milliseconds(0.99)], [micros], server.peak_mebibytes(), fault)


def measure(row: str, options: argparse.Namespace) -> list[Result]:
    """Returns BlipMQ's result first."""
    sources: dict[str, Peer | Path] = {WITH_PATTERN if options.pattern else "BlipMQ": LAUNCHER}
    if options.other:
        sources["Other checkout"] = options.other.resolve() / "blipmq"
    sources.update({peer.title: peer for peer in options.peers if peer.protocol in ROWS[row][1]})
    if row == "steady":
        return [measure_steady(title, source, options.steady_seconds) for title, source in sources.items()]
    sizes, settings = f"-b {options.bytes} -l {options.name_bytes}", {} if options.synced else UNSYNCED
    with ExitStack() as stack:
        loads = []
        for title, source in sources.items():
            loads.append(Load(stack, title, source, row, sizes, **settings))
            loads[-1].take_turn(PEER_WARM_UP_SECONDS if isinstance(source, Peer) else options.warm_up, measured=False)
        for load in loads * options.rounds:
            load.take_turn(options.seconds, measured=True)
        return [load.result for load in loads]


def cells(row: str, result: Result, ours: Result) -> list[str]:
    if result.fault:
        return [row, result.title, "FAILED: " + result.fault]
    shown = ("{:.2f} ms" if row == "steady" else "{:,.0f}").format
    ratios = [one / other for one, other in zip(ours.values, result.values)]
    return [
        row,
        result.title,
        shown(median(result.values)),
        f"{shown(min(result.values))} to {shown(max(result.values))}",
        "" if result is ours or ours.fault else f"{median(ratios):.2f}",
        f"{median(result.cpu_micros):.2f}",
        f"{result.peak_mebibytes:.0f}",
    ]


def installed_peers(names: str) -> list[Peer]:
    for name in filter(None, names.split(",")):
        if name not in PEERS:
            raise argparse.ArgumentTypeError(f"unknown peer {name}; use {','.join(PEERS)}")
    return installed(*(peer for name, peer in PEERS.items() if name in names.split(",")))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", default=list(ROWS), help="by default all: " + " ".join(ROWS))
    parser.add_argument("--peers", type=installed_peers, default=",".join(PEERS), help="by default %(default)s")
    parser.add_argument("--other", type=Path, help="another built checkout, as a further peer")
    parser.add_argument("--bytes", type=int, default=256, help="the size of a payload, from 32 to 65,536")
    parser.add_argument("--name-bytes", type=int, default=20, help="the size of a topic's name, from 20 to 200")
    parser.add_argument("--synced", action="store_true", help="keeps the default of wal.fsync_policy")
    parser.add_argument("--pattern", action="store_true", help="declares one pattern topic for all names")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=1, help="the length of each turn")
    parser.add_argument("--warm-up", type=float, default=15, help="seconds for BlipMQ in each row")
    parser.add_argument("--steady-seconds", type=int, default=120, help="seconds for each broker in the row steady")
    parser.add_argument("--results", type=Path, default=SPREAD.with_name("topics.tsv"), help="a file of the medians")
    options = parser.parse_args()
    if unknown := [row for row in options.rows if row not in ROWS]:
        parser.error(f"unknown row {unknown[0]}; use {' '.join(ROWS)}")
    if min(options.rounds, options.seconds, options.warm_up) <= 0:
        parser.error("rounds and seconds must be positive")
    if options.steady_seconds <= WARM_UP_SECONDS:
        parser.error(f"--steady-seconds must exceed the warm-up of {WARM_UP_SECONDS}")
    return options


def compile_spread() -> None:
    SPREAD.parent.mkdir(exist_ok=True)
    # Another benchmark may be running the program.
    compiled = SPREAD.with_suffix(f".{os.getpid()}")
    subprocess.run(["cc", "-O2", "-Wall", "-Wextra", "-o", compiled, HERE / "spread.c"], check=True)
    compiled.replace(SPREAD)


def main() -> None:
    options = parse_options()
    compile_spread()
    print("| Row | Broker | Deliveries a second, or delay | Range | BlipMQ ÷ this | Processor µs each | Peak MiB |")
    print("|---|---|--:|--:|--:|--:|--:|")
    failed = False
    with options.results.open("w", buffering=1, encoding="utf-8", newline="") as file:
        table = csv.writer(file, delimiter="\t", lineterminator="\n")
        table.writerow(["row", "name", "value", "cpu_micros", "peak_mebibytes"])
        for row in options.rows:
            results = measure(row, options)
            for result in results:
                print("|", " | ".join(cells(row, result, results[0])), "|", flush=True)
                if result.fault:
                    failed = True
                else:
                    figures = median(result.values), median(result.cpu_micros), result.peak_mebibytes
                    table.writerow([row, result.title, *(f"{figure:.2f}" for figure in figures)])
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
