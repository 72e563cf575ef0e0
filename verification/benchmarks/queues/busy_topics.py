#!/usr/bin/env python3
"""Measures memory and delay while 1,000 MQTT devices each send ten messages a second to their own subscriber."""

from __future__ import annotations

import argparse
from pathlib import Path

from broker import REPOSITORY, Broker
from mqtt_load import delays, percentile

DEVICES = 1000
RATE = 10_000
WARM_UP_SECONDS = 10


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("others", type=Path, nargs="*", metavar="CHECKOUT", help="measure these built checkouts too")
    parser.add_argument("--seconds", type=int, default=180)
    parser.add_argument("--no-history", action="store_true", help="set queues.history_in_memory = false")
    options = parser.parse_args()
    config = "[queues]\nhistory_in_memory = false\n" if options.no_history else ""
    for checkout in [REPOSITORY, *(other.resolve() for other in options.others)]:
        with Broker(config=config, checkout=checkout) as broker:
            warm = delays(broker.port, DEVICES, RATE, options.seconds)[WARM_UP_SECONDS * RATE :]
            print(
                f"{checkout}: at most {broker.peak_resident_bytes() / 1e6:.0f} MB resident,"
                f" {broker.live_heap_bytes() / 1e6:.0f} MB of live heap at the end;"
                f" median {percentile(warm, 0.5):.2f} ms, p99 {percentile(warm, 0.99):.1f} ms",
                flush=True,
            )


if __name__ == "__main__":
    main()
