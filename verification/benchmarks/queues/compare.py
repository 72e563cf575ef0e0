#!/usr/bin/env python3
"""Compares the throughput of this checkout with that of another built checkout, in turns.

By default, each broker serves its own checkout's Python and Node.js packages; both get the same load generators. Every
round starts fresh brokers, because the JVM compiles each process differently, and one can stay a fifth slower than the
next. Within a round, the two take short turns, because the machine's speed drifts.

Requires valkey-benchmark, and npm run prepack in each checkout's clients/node.
"""

import argparse
import json
import math
import os
import shutil
import statistics
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from broker import REPOSITORY, Broker

JOBS = REPOSITORY / "verification/benchmarks/jobs"
WARM_UP_TURNS = 2
Workload = Callable[[Broker], float]


def messages(broker: Broker) -> float:
    options = ["--target", f"blip://{broker.address}", "--qos", "1", "--warmup", "1s", "--duration", "1s", "--json"]
    return json.loads(subprocess.check_output([REPOSITORY / "blipmq", "bench", *options]))["rate"]


def python_jobs(broker: Broker, packages: Path, count: int) -> float:
    environment = {**os.environ, "PYTHONPATH": str(packages / "clients/python/src")}
    command = [sys.executable, "-B", str(JOBS / "python_jobs.py"), "blipmq", str(broker.port), str(count)]
    return float(subprocess.check_output(command, env=environment))


def node_jobs(broker: Broker, packages: Path, count: int) -> float:
    modules = broker.folder / "node_modules"
    if not modules.exists():
        modules.mkdir()
        (modules / "blipmq").symlink_to(packages / "clients/node")
        shutil.copy(JOBS / "node-jobs.mjs", broker.folder)
    command = ["node", "node-jobs.mjs", "blipmq", str(broker.port), str(count), "1"]
    return float(subprocess.check_output(command, cwd=broker.folder))


def pops(broker: Broker, count: int, pipeline: int) -> float:
    def run(depth: int, *command: str) -> float:
        options = ["-p", str(broker.port), "-n", str(count), "-c", "50", "-P", str(depth), "--csv"]
        output = subprocess.check_output(["valkey-benchmark", *options, *command], stderr=subprocess.DEVNULL)
        return float(output.splitlines()[-1].split(b'"')[3])

    run(16, "LPUSH", "list", "0" * 64)
    return run(pipeline, "RPOP", "list")


def workloads(options: argparse.Namespace) -> dict[str, Workload]:
    def packages(broker: Broker) -> Path:
        return (options.packages or broker.launcher.parent).resolve()

    return {
        "qos1": messages,
        "python-jobs": lambda broker: python_jobs(broker, packages(broker), options.jobs),
        "node-jobs": lambda broker: node_jobs(broker, packages(broker), options.jobs),
        "rpop": lambda broker: pops(broker, 24_000, 1),
        "rpop-pipelined": lambda broker: pops(broker, 120_000, 16),
    }


def take_turns(measure: Workload, first: Broker, second: Broker) -> dict[Broker, float]:
    for broker in [first, second] * WARM_UP_TURNS:
        measure(broker)
    rates = [measure(broker) for broker in (first, second, second, first)]
    return {first: statistics.geometric_mean(rates[::3]), second: statistics.geometric_mean(rates[1:3])}


def report(name: str, pairs: list[tuple[float, float]]) -> None:
    """Prints the geometric means, their ratio and its standard error."""
    ours, theirs = (statistics.geometric_mean(rates) for rates in zip(*pairs))
    ratios = [one / other for one, other in pairs]
    error = statistics.stdev(map(math.log, ratios)) / math.sqrt(len(ratios))
    rounds = " ".join(f"{ratio:.0%}" for ratio in ratios)
    print(f"{name}: {ours:,.0f} against {theirs:,.0f} a second, {ours / theirs:.0%} ± {error:.0%} (rounds: {rounds})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", type=Path)
    parser.add_argument("--rounds", type=int, default=8)
    parser.add_argument("--jobs", type=int, default=60_000, help="for each new worker; few measure its start")
    parser.add_argument("--packages", type=Path, metavar="CHECKOUT", help="use its packages with both brokers")
    options = argparse.Namespace()
    measures = workloads(options)
    parser.add_argument("--workloads", nargs="+", choices=measures, default=list(measures))
    parser.parse_args(namespace=options)
    if options.rounds < 2:
        parser.error("--rounds must be at least 2")
    pairs: dict[str, list[tuple[float, float]]] = {name: [] for name in options.workloads}
    for turn in range(options.rounds):
        with Broker() as ours, Broker(checkout=options.other.resolve()) as theirs:
            for name, found in pairs.items():
                rates = take_turns(measures[name], *((ours, theirs) if turn % 2 else (theirs, ours)))
                found.append((rates[ours], rates[theirs]))
    for name, found in pairs.items():
        report(name, found)


if __name__ == "__main__":
    main()
