#!/usr/bin/env python3
"""Measures the live heap of a JSON reading of 250 bytes in history, with keys and headers that repeat or differ."""

from __future__ import annotations

import argparse
import time
import uuid
from collections.abc import Callable
from pathlib import Path

from broker import REPOSITORY, Broker, Json
from devices import reading, traceparent

TOPICS = 40
READINGS = 250
PACKING_SECONDS = 4
KINDS: dict[str, Callable[[int], Json]] = {
    "the same header": lambda _: {"headers": {"seq": "0"}},
    "a sequence number": lambda number: {"headers": {"seq": str(number)}},
    "a random UUID as key": lambda _: {"key": str(uuid.uuid4())},
    "a trace header": lambda _: {"headers": {"traceparent": traceparent()}},
}


def fill(broker: Broker, topics: int, metadata: Callable[[int], Json]) -> int:
    """Publishes to new topics, and returns the live heap once their history is packed."""
    for device in range(topics):
        batch = [{"qos": 0, "payload": reading(device, n).decode(), **metadata(n)} for n in range(READINGS)]
        broker.request("POST", f"/topics/{uuid.uuid4()}/messages", batch)
    time.sleep(PACKING_SECONDS)
    return broker.live_heap_bytes()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("others", type=Path, nargs="*", metavar="CHECKOUT", help="measure these built checkouts too")
    for checkout in [REPOSITORY, *parser.parse_args().others]:
        print(checkout, flush=True)
        with Broker(checkout=checkout) as broker:
            before = fill(broker, 4, KINDS["a trace header"])
            for kind, metadata in KINDS.items():
                after = fill(broker, TOPICS, metadata)
                print(f"  {(after - before) // (TOPICS * READINGS)} bytes with {kind}", flush=True)
                before = after


if __name__ == "__main__":
    main()
