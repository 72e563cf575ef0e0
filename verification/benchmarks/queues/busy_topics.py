#!/usr/bin/env python3
"""Measures memory and delay while MQTT devices each send ten JSON readings a second to their own subscriber.

A hundred quiet devices send only at the start. At the end, all history is read back and compared with what was sent.
Exits with 1 if a message was lost, or if a quiet topic has lost history.
"""

from __future__ import annotations

import argparse
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import quote

from broker import DEFAULT_LAUNCHER, Broker, check
from devices import READINGS_A_SECOND, WARM_UP_SECONDS, Fleet, header, reading, topic
from mqtt_load import connect, text

QUIET_DEVICES = 100
QUIET_READINGS = 50
SAMPLES = 16


def history_length(broker: Broker, device: int, sent: int) -> int:
    """Reads a topic's history, and checks that it is the end of what the device has sent."""
    path, start = f"/topics/{quote(topic(device), safe='')}/messages?max=512&wait=0s&from=", "earliest"
    kept: list[bytes] = []
    while page := broker.request("GET", path + start)["messages"]:
        kept += (message["payload"].encode() for message in page)
        start = f"offset:{page[-1]['offset'] + 1}"
    expected = [reading(device, number) for number in range(sent - len(kept), sent)]
    check(kept == expected, f"the history of {topic(device)} is not what was sent")
    return len(kept)


def send_quiet_readings(stack: ExitStack, port: int, devices: range) -> None:
    client = connect(stack, port, "quiet")
    for device in devices:
        payloads = (reading(device, number) for number in range(QUIET_READINGS))
        client.sendall(b"".join(header(payload) + text(topic(device)) + payload for payload in payloads))


def measure(broker: Broker, options: argparse.Namespace) -> bool:
    """Prints the figures, and returns whether nothing was lost."""

    def sample(second: int) -> None:
        if second % max(1, options.seconds // SAMPLES) == 0:
            print(f"  {second:4} s: {broker.resident_bytes() / 1e6:.0f} MB resident", flush=True)

    quiet = range(options.devices, options.devices + QUIET_DEVICES)
    with ExitStack() as stack:
        send_quiet_readings(stack, broker.port, quiet)
        fleet = Fleet(stack, broker.port, options.devices, options.connections or options.devices, options.traced)
        broker_seconds, own_seconds = broker.cpu_seconds(), time.process_time()
        fleet.run(options.seconds, sample)
        broker_seconds, own_seconds = broker.cpu_seconds() - broker_seconds, time.process_time() - own_seconds
        print(f"  at most {broker.peak_resident_bytes() / 1e6:.0f} MB resident")
        print(f"  {fleet.sent:,} messages sent, {fleet.sent - fleet.received:,} lost")
        print(f"  median {fleet.delay_milliseconds(0.5):.2f} ms, p99 {fleet.delay_milliseconds(0.99):.1f} ms")
        print(
            f"  processor time a message: {broker_seconds / fleet.sent * 1e6:.1f} us for the broker,"
            f" {own_seconds / fleet.sent * 1e6:.1f} us for this load",
            flush=True,
        )
        whole = options.no_history or read_history(broker, options, quiet)
        print(f"  {broker.live_heap_bytes() / 1e6:.0f} MB of live heap", flush=True)
    return whole and fleet.sent == fleet.received


def read_history(broker: Broker, options: argparse.Namespace, quiet: range) -> bool:
    """Returns whether the quiet topics have all of theirs."""
    busy = [history_length(broker, device, options.seconds * READINGS_A_SECOND) for device in range(options.devices)]
    whole = sum(history_length(broker, device, QUIET_READINGS) == QUIET_READINGS for device in quiet)
    print(f"  history read back: {sum(busy):,} messages, {min(busy):,} to {max(busy):,} in a busy topic")
    print(f"  {whole} of {len(quiet)} quiet topics have their whole history")
    print(f"  at most {broker.peak_resident_bytes() / 1e6:.0f} MB resident, with the reading")
    return whole == len(quiet)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("others", type=Path, nargs="*", metavar="CHECKOUT", help="measure these built checkouts too")
    parser.add_argument("--launcher", type=Path, default=DEFAULT_LAUNCHER, help="for example, bin/blipmq of an archive")
    parser.add_argument("--seconds", type=int, default=480)
    parser.add_argument("--devices", type=int, default=1000)
    parser.add_argument("--connections", type=int, help="the devices share this many; by default, each has its own")
    parser.add_argument("--no-history", action="store_true", help="set queues.history_in_memory = false")
    parser.add_argument("--traced", action="store_true", help="give each reading a trace header of its own")
    options = parser.parse_args()
    if options.seconds <= WARM_UP_SECONDS:
        parser.error(f"--seconds must exceed the warm-up of {WARM_UP_SECONDS}")
    config = "[queues]\nhistory_in_memory = false\n" if options.no_history else ""
    results = []
    for launcher in [options.launcher, *(other / "blipmq" for other in options.others)]:
        print(launcher, flush=True)
        with Broker(config=config, launcher=launcher) as broker:
            results.append(measure(broker, options))
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
