"""Measures single jobs in turns. verification/benchmarks/bench-single-jobs.sh runs it, with redis-py and BullMQ."""

from __future__ import annotations

import argparse
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from broker import REPOSITORY, Broker, check

HERE = Path(__file__).resolve().parent
PEERS = {"python": "redis-py", "node": "BullMQ"}


class Candidate(NamedTuple):
    name: str
    command: list[str | Path]
    python_path: str = ""

    def measure(self, mode: str, size: int) -> dict[str, float]:
        environment = {**os.environ, "PYTHONPATH": self.python_path}
        return json.loads(subprocess.check_output([*self.command, mode, str(size)], env=environment))


def package(name: str, language: str, checkout: Path, address: str) -> Candidate:
    if language == "node":
        module = checkout / "clients/node/dist/index.js"
        check(module.exists(), f"{module} is missing; run npm ci and npm run prepack in its package")
        return Candidate(name, ["node", HERE / "single-job.mjs", "blipmq", module, address])
    command = [sys.executable, "-B", HERE / "single_job.py", "blipmq", address]
    return Candidate(name, command, str(checkout / "clients/python/src"))


def peer(language: str, bullmq: Path, address: str) -> Candidate:
    if language == "node":
        return Candidate("BullMQ", ["node", HERE / "single-job.mjs", "bullmq", bullmq / "dist/cjs/index.js", address])
    return Candidate("redis-py", [sys.executable, "-B", HERE / "single_job.py", "redis", address])


def start_valkey(stack: ExitStack) -> str:
    """Returns the address of a Valkey that writes its append-only file."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = ["valkey-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--appendonly", "yes"]
    process = stack.enter_context(subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL))
    stack.callback(process.kill)
    while True:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return f"127.0.0.1:{port}"
        check(process.poll() is None, "Valkey did not start")
        time.sleep(0.02)


def compare(language: str, candidates: list[Candidate], rounds: int, mode: str, size: int) -> None:
    runs: dict[str, list[dict[str, float]]] = {each.name: [] for each in candidates}
    for turn in range(rounds):
        for each in candidates if turn % 2 else reversed(candidates):
            runs[each.name].append(each.measure(mode, size))
    for figure in runs["this"][0]:
        print(f"{language}, " + ("jobs a second" if mode == "rate" else f"milliseconds to {figure}"))
        ours = statistics.median(run[figure] for run in runs["this"])
        for name, own_runs in runs.items():
            values = [round(run[figure], 2) for run in own_runs]
            median = statistics.median(run[figure] for run in own_runs)
            ratio = "" if name == "this" else f"; this has {ours / median:.2f} times that"
            print(f"  {name:9}{median:8.2f} of {values}{ratio}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--languages", nargs="+", choices=PEERS, default=list(PEERS))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--other", type=Path, metavar="CHECKOUT", help="also measure this built checkout")
    parser.add_argument("--rate", type=int, metavar="SECONDS", help="measure jobs a second instead of times")
    parser.add_argument("--address", help="use this broker or these nodes, and no peer")
    parser.add_argument("--other-address", help="the broker or nodes for the other checkout")
    parser.add_argument("--bullmq", type=Path, required=True, help="the folder of the package")
    options = parser.parse_args()
    mode, size = ("rate", options.rate) if options.rate else ("latency", 200)
    with ExitStack() as stack:
        sides = [("this", REPOSITORY, options.address)]
        if options.other:
            sides.append(("other", options.other.resolve(), options.other_address))
        addresses = {}
        for name, checkout, address in sides:
            addresses[name] = address or stack.enter_context(Broker(checkout=checkout)).address
            if not address:
                # The broker's compilers need thousands of jobs.
                package(name, "python", checkout, addresses[name]).measure("warm-up", 5000)
        valkey = None if options.address else start_valkey(stack)
        for language in options.languages:
            candidates = [package(name, language, checkout, addresses[name]) for name, checkout, _ in sides]
            candidates += [peer(language, options.bullmq, valkey)] if valkey else []
            compare(language, candidates, options.rounds, mode, size)


if __name__ == "__main__":
    main()
