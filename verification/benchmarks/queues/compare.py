#!/usr/bin/env python3
"""Compares QoS 1 throughput and empty jobs a second with another built checkout, in turns.

Each broker serves its own checkout's Python package; both get this checkout's load generator. Every round starts fresh
brokers, because the JVM compiles each process differently, and one can stay a tenth slower than the next.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
from pathlib import Path

from broker import REPOSITORY, Broker

WARM_UP_SECONDS = 5


def messages(broker: Broker, seconds: int) -> float:
    options = ["--target", f"blip://{broker.address}", "--qos", "1", "--duration", f"{seconds}s", "--json"]
    options += ["--warmup", f"{WARM_UP_SECONDS}s"]
    return json.loads(subprocess.check_output([REPOSITORY / "blipmq", "bench", *options]))["rate"]


def jobs(broker: Broker, count: int) -> float:
    program = REPOSITORY / "verification/benchmarks/jobs/python_jobs.py"
    environment = {**os.environ, "PYTHONPATH": str(broker.launcher.parent / "clients/python/src")}
    command = [sys.executable, "-B", program, "blipmq", str(broker.port), str(count)]
    # The first run warms the broker up.
    subprocess.check_output(command, env=environment)
    return float(subprocess.check_output(command, env=environment))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("other", type=Path)
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--jobs", type=int, default=30_000)
    options = parser.parse_args()
    for name, measure, size in (("QoS 1 messages", messages, options.seconds), ("empty jobs", jobs, options.jobs)):
        ours: list[int] = []
        theirs: list[int] = []
        sides = [(REPOSITORY, ours), (options.other.resolve(), theirs)]
        for turn in range(options.rounds):
            for checkout, rates in sides if turn % 2 else reversed(sides):
                with Broker(checkout=checkout) as broker:
                    rates.append(round(measure(broker, size)))
        ratio = statistics.median(ours) / statistics.median(theirs)
        print(f"{name} a second: {ratio:.1%} of the other's median\n  this:  {ours}\n  other: {theirs}", flush=True)


if __name__ == "__main__":
    main()
