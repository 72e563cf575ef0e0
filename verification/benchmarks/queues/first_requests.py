#!/usr/bin/env python3
"""Measures what the first clients of a fresh broker feel, in turns with other built checkouts."""

from __future__ import annotations

import argparse
import socket
import statistics
import time
from collections import defaultdict
from pathlib import Path

from broker import REPOSITORY, Broker, check
from mqtt_load import delays, percentile


def first_enqueue(broker: Broker) -> float:
    """Makes the requests of the packages' first `enqueue`."""
    began = time.monotonic()
    broker.create_queue("jobs")
    broker.publish("jobs", [{"payload": "{}", "headers": {"blip-dedup-id": "1"}}])
    return 1000 * (time.monotonic() - began)


def first_pop(broker: Broker) -> float:
    began = time.monotonic()
    with socket.create_connection(("127.0.0.1", broker.port)) as client:
        for command, reply in (("LPUSH list a", b":1\r\n"), ("BRPOP list 1", b"*2\r\n$4\r\nlist\r\n$1\r\na\r\n")):
            client.sendall(("*3\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in command.split())).encode())
            check(client.recv(len(reply), socket.MSG_WAITALL) == reply, f"{command} got another reply")
    return 1000 * (time.monotonic() - began)


def first_seconds(broker: Broker) -> float:
    return percentile(delays(broker.port, topics=1, rate=5000, seconds=2), 0.99)


ROWS = {
    "first enqueue": first_enqueue,
    "first LPUSH and BRPOP": first_pop,
    "p99 of the first two seconds, 5,000 MQTT messages a second": first_seconds,
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("others", type=Path, nargs="*", metavar="CHECKOUT")
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    checkouts = [REPOSITORY, *(other.resolve() for other in options.others)]
    results: dict[str, dict[Path, list[float]]] = defaultdict(lambda: defaultdict(list))
    for turn in range(options.rounds):
        for row, measure in ROWS.items():
            for checkout in checkouts if turn % 2 else reversed(checkouts):
                with Broker(checkout=checkout) as broker:
                    results["start"][checkout].append(1000 * broker.start_seconds)
                    results[row][checkout].append(measure(broker))
    for row, runs in results.items():
        print(f"{row}, milliseconds")
        for checkout in checkouts:
            median, low, high = statistics.median(runs[checkout]), min(runs[checkout]), max(runs[checkout])
            ratio = statistics.median(runs[REPOSITORY]) / median
            print(f"  {median:7.1f} ({low:.1f} to {high:.1f}); this has {ratio:.2f} times that: {checkout}")


if __name__ == "__main__":
    main()
