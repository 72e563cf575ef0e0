#!/usr/bin/env python3
"""Measures publish to handler, in turns: the packages on BlipMQ, and redis-py and ioredis on Valkey.

The publisher and the subscriber are separate processes. A message is text, and holds the
time at which it was published. BlipMQ has its defaults, so it journals each message; Valkey stores
none. Requires Linux, a built checkout and verification/scripts/clients.sh.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import statistics
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("scripts", "benchmarks")]
from broker_process import HOST, ROOT, check
from libraries import compile_node_package, python_environment
from peers import VALKEY
from servers import Server, cpu_seconds, temporary_folder

HERE = Path(__file__).resolve().parent
PEERS = {"python": "redis-py", "asyncio": "redis.asyncio", "node": "ioredis"}
# How many messages are published at a time, and the pause after them in seconds.
LOADS = {"single": (1, 0), "burst": (500, 0), "paced": (1, 0.002)}


class Side(NamedTuple):
    """A server, and the checkout whose packages use it. A peer has no title."""

    server: Server
    protocol: str
    title: str = ""
    checkout: Path = ROOT


class Pair:
    """A publisher and a subscriber, which stay running between turns."""

    def __init__(self, stack: ExitStack, language: str, side: Side, options: argparse.Namespace) -> None:
        self.title = side.title or PEERS[language]
        program, environment = ["redis-py-python", "-u", HERE / "client.py"], python_environment(side.checkout)
        if language == "node":
            program = ["node", HERE / "client.mjs"]
            environment["BENCH_PACKAGE"] = str(compile_node_package(side.checkout))
        # Two pairs can share a broker.
        topic = f"{language}-{self.title.replace(' ', '-')}"
        self._pids, self._children = {"server": side.server.process.pid}, []
        for role in ["publisher"] if options.alone else ["publisher", "subscriber"]:
            address = f"{side.protocol}{'s' if options.tls else ''}://{side.server.address}"
            kind, pipe = "redis" if side.protocol == "redis" else "blipmq", subprocess.PIPE
            command = [*program, topic, role, kind, address, options.qos]
            child = stack.enter_context(subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=environment))
            stack.callback(child.kill)
            check(child.stdout.readline() == "ready\n", f"the {role} did not start")
            self._pids[role] = child.pid
            self._children.append(child)

    def warm_up(self, messages: float, size: int) -> None:
        """The compilers of Java and Node.js count calls, so a fixed time is too short on a busy machine."""
        while messages > 0:
            messages -= self.measure("single", 0.25, size)["messages a second"] / 4

    def measure(self, load: str, seconds: float, size: int) -> dict[str, float]:
        before = {role: cpu_seconds(pid) for role, pid in self._pids.items()}
        publisher, *subscribers = self._children
        print(json.dumps([*LOADS[load], seconds, size]), file=publisher.stdin, flush=True)
        sent, began, ended = json.loads(publisher.stdout.readline())
        for subscriber in subscribers:
            delays, ended = json.loads(subscriber.stdout.readline())
            check(len(delays) == sent, f"{len(delays)} of {sent} messages arrived")
            if load == "paced":
                delays.sort()
                return {"median delay, µs": delays[sent // 2], "99th percentile, µs": delays[sent * 99 // 100]}
        used = {role: cpu_seconds(pid) - before[role] for role, pid in self._pids.items()}
        costs = {f"{role}'s processor, µs": 1e6 * time / sent for role, time in used.items()}
        return {"messages a second": 1e6 * sent / (ended - began), **costs}


def compare(language: str, load: str, size: int, pairs: list[Pair], options: argparse.Namespace) -> None:
    runs: dict[Pair, list[dict[str, float]]] = {pair: [] for pair in pairs}
    for turn in range(options.rounds):
        for pair in pairs if turn % 2 else reversed(pairs):
            runs[pair].append(pair.measure(load, options.seconds, size))
    others = "".join(f"{pair.title:>15}  ratio" for pair in pairs[1:])
    print(f"{f'{language}, {load}, {size} bytes':32}{'BlipMQ':>10}{others} (above 1 is better)")
    for figure in runs[pairs[0]][0]:
        ours, *others = (statistics.median(run[figure] for run in runs[pair]) for pair in pairs)
        ratios = [theirs / max(ours, 1e-9) if figure.endswith("µs") else ours / theirs for theirs in others]
        cells = "".join(f"{theirs:15,.1f}{ratio:7.2f}" for theirs, ratio in zip(others, ratios))
        print(f"  {figure:30}{ours:10,.1f}{cells}", flush=True)


def start_servers(stack: ExitStack, tls: bool) -> tuple[Server, Server]:
    """With TLS, both servers have one certificate, which this process's children trust."""
    if not tls:
        return Server(stack), Server(stack, VALKEY)
    folder = temporary_folder(stack)
    cert, key = str(folder / "cert.pem"), str(folder / "key.pem")
    names = ["-subj", "/CN=localhost", "-addext", f"subjectAltName=IP:{HOST}"]
    command = ["openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-keyout", key, "-out", cert, *names]
    subprocess.run(command, check=True, capture_output=True)
    os.environ.update(SSL_CERT_FILE=cert, NODE_EXTRA_CA_CERTS=cert)
    settings = f"port 0\ntls-port {{port}}\ntls-cert-file {cert}\ntls-key-file {key}\ntls-auth-clients no\n"
    broker = Server(stack, BLIPMQ_TLS_CERTIFICATES=cert, BLIPMQ_TLS_KEYS=key)
    return broker, Server(stack, VALKEY.plus(settings))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--languages", nargs="+", choices=PEERS, default=list(PEERS))
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=list(LOADS))
    parser.add_argument("--bytes", nargs="+", type=int, default=[100], help="the sizes of a message")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.8, help="the length of a turn")
    parser.add_argument("--warm-messages", type=int, default=20_000, help="single publishes before measuring")
    parser.add_argument("--qos", choices="01", default="1")
    parser.add_argument("--tls", action="store_true", help="requires openssl")
    parser.add_argument("--alone", action="store_true", help="measures the publisher without a subscriber")
    parser.add_argument("--against", type=Path, metavar="CHECKOUT", help="also runs its packages, on this broker")
    options = parser.parse_args()
    with ExitStack() as stack:
        broker, valkey = start_servers(stack, options.tls)
        sides = [Side(broker, "blip", "BlipMQ"), Side(valkey, "redis")]
        if options.against:
            sides.append(Side(broker, "blip", "other checkout", options.against.resolve()))
        for language in options.languages:
            with ExitStack() as clients:
                pairs = [Pair(clients, language, side, options) for side in sides]
                for pair in pairs:
                    pair.warm_up(options.warm_messages, options.bytes[0])
                for size, load in itertools.product(options.bytes, options.loads):
                    # A blocking publisher has one message under way, and a delay needs a subscriber.
                    if (language, load) == ("python", "burst") or (options.alone and load == "paced"):
                        continue
                    for pair in pairs if load != "paced" else ():
                        pair.measure(load, 2 * options.seconds, size)
                    compare(language, load, size, pairs, options)


if __name__ == "__main__":
    main()
