#!/usr/bin/env python3
"""Measures Node.js and asyncio: 500 publishes at a time, and one request at a time.

The publishes go to one topic, to 500 topics, to new names in a pattern topic, and to such names of 200 bytes.
A message has 256 bytes, and the broker has its defaults. The loads take turns, and the first half of the rounds
warms up. Requires a built checkout, and `npm ci` in clients/node.
"""

from __future__ import annotations

import argparse
import asyncio
import itertools
import json
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("scripts", "benchmarks")]
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "clients/python/src"))
import blipmq
from libraries import compile_node_package
from servers import Server

BODY = "x" * 256


async def measure_asyncio(address: str, rounds: int, seconds: float) -> list[list[float]]:
    async with blipmq.aconnect(address) as broker:
        await broker.subscribe("ask", lambda question: broker.reply(question, BODY), group="g")
        orders = itertools.count()
        loads = (
            lambda: [broker.publish("all", BODY) for _ in range(500)],
            lambda: [broker.publish(f"users/{user}", BODY) for user in range(500)],
            lambda: [broker.publish(f"orders/{next(orders)}", BODY) for _ in range(500)],
            lambda: [broker.publish(f"orders/{next(orders):0193}", BODY) for _ in range(500)],
            lambda: [broker.request("ask", BODY)],
        )
        rates: list[list[float]] = [[] for _ in loads]
        for _ in range(rounds):
            for load, seen in zip(loads, rates, strict=True):
                count, began = 0, time.monotonic()
                while time.monotonic() - began < seconds:
                    count += len(await asyncio.gather(*load()))
                seen.append(count / (time.monotonic() - began))
        return rates


def report(language: str, rates: list[list[float]]) -> None:
    one, *many, requests = (statistics.median(seen[len(seen) // 2 :]) for seen in rates)
    cells = "".join(f"{rate:12,.0f}{rate / one:8.2f}" for rate in many)
    print(f"{language:12}{one:12,.0f}{cells}{requests:12,.0f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=6)
    parser.add_argument("--seconds", type=float, default=1, help="the length of a turn")
    options = parser.parse_args()
    rounds, seconds = options.rounds, options.seconds
    compile_node_package()
    with ExitStack() as stack:
        broker = Server(stack)
        blipmq.Client(broker.address).request("PUT", "/topics/orders%2F%23", {})
        titles = "".join(f"{title:>12}{'ratio':>8}" for title in ("500 topics", "new names", "long names"))
        print(f"{'per second':12}{'one topic':>12}{titles}{'requests':>12}")
        command = ["node", str(Path(__file__).with_suffix(".mjs")), broker.address, str(rounds), str(seconds)]
        report("Node.js", json.loads(subprocess.check_output(command)))
        report("asyncio", asyncio.run(measure_asyncio(broker.address, rounds, seconds)))


if __name__ == "__main__":
    main()
