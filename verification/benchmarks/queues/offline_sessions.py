#!/usr/bin/env python3
"""Measures what offline MQTT sessions with backlogs on disk cost a broker: its start, and its idle processor time.

The first launcher writes a journal, so name the oldest release first. Each launcher then starts on a copy, in turns,
and all idle side by side. The messages have a TTL of a day, so none is due. Prints a Markdown table.
"""

from __future__ import annotations

import argparse
import shutil
import socket
import time
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from broker import DEFAULT_LAUNCHER, Broker, check
from mqtt_load import connect_packet, packet, text

SESSIONS_AT_ONCE = 100
ACCEPTED = b"\x20\x02\x00\x00\x90\x03\x00\x01\x01"
TTL_MILLIS = 24 * 3_600_000

# A stop writes a checkpoint only after this much, and only a checkpoint leaves the backlogs on disk.
CHECKPOINT_BYTES = 5 << 20


def leave_sessions(broker: Broker, numbers: range, topics: int) -> None:
    with ExitStack() as stack:
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", broker.port))) for _ in numbers]
        for link, number in zip(links, numbers):
            subscribe = packet(0x82, b"\x00\x01" + text(f"devices/{number % topics}") + b"\x01")
            link.sendall(connect_packet(f"device-{number}", flags=0) + subscribe)
        for link in links:
            answer = link.recv(len(ACCEPTED), socket.MSG_WAITALL)
            check(answer == ACCEPTED, f"after {numbers.start} sessions, one got {answer.hex()}; try a larger --heap")
            link.sendall(packet(0xE0, b""))
        for link in links:
            link.recv(1)


def write_journal(broker: Broker, sessions: int, topics: int) -> None:
    for first in range(0, sessions, SESSIONS_AT_ONCE):
        leave_sessions(broker, range(first, min(sessions, first + SESSIONS_AT_ONCE)), topics)
    for topic in range(topics):
        broker.publish(f"devices/{topic}", [{"payload": "x" * 100, "ttl_ms": TTL_MILLIS}] * 3)
    for _ in range(CHECKPOINT_BYTES // 100_000):
        broker.publish("filler", [{"payload": "x" * 100_000}])
    broker.stop(kill=False)


def bytes_read(broker: Broker) -> int:
    return int(Path(f"/proc/{broker.process.pid}/io").read_text().split()[1])


def idle(brokers: list[Broker], seconds: int) -> list[str]:
    """Returns each broker's processor time and reads during that time, as cells of the table."""
    before = [(broker.cpu_seconds(), bytes_read(broker)) for broker in brokers]
    time.sleep(seconds)
    return [
        f"{broker.cpu_seconds() - cpu:.2f} s, {(bytes_read(broker) - read) >> 10} KiB read"
        for broker, (cpu, read) in zip(brokers, before)
    ]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("launchers", nargs="*", type=Path, default=[DEFAULT_LAUNCHER])
    parser.add_argument("--sessions", type=int, default=50_000)
    parser.add_argument("--topics", type=int, help="how many topics the sessions share; by default each has its own")
    parser.add_argument("--starts", type=int, default=5)
    parser.add_argument("--first-seconds", type=int, default=180, help="how long the first minutes last")
    parser.add_argument("--idle-seconds", type=int, default=120)
    parser.add_argument("--heap", default="2g")
    options = parser.parse_args()

    with ExitStack() as stack:
        writer = stack.enter_context(Broker(options.heap, launcher=options.launchers[0]))
        write_journal(writer, options.sessions, options.topics or options.sessions)
        brokers = [stack.push(Broker(options.heap, launcher=launcher)) for launcher in options.launchers]
        starts: list[list[tuple[float, float]]] = [[] for _ in brokers]
        for _ in range(options.starts):
            for broker, measured in zip(brokers, starts):
                shutil.copytree(writer.folder / "wal", broker.folder / "wal")
                measured.append((broker.start(), broker.cpu_seconds()))
                broker.stop(kill=True)
                shutil.rmtree(broker.folder / "wal")
        for broker in brokers:
            shutil.copytree(writer.folder / "wal", broker.folder / "wal")
            broker.start()
        first = idle(brokers, options.first_seconds)
        later = idle(brokers, options.idle_seconds)

    print(f"| Launcher | Start | Processor time | First {options.first_seconds} s | Next {options.idle_seconds} s |")
    print("|---|--:|--:|--:|--:|")
    for launcher, measured, early, late in zip(options.launchers, starts, first, later):
        seconds, cpu = map(median, zip(*measured))
        print(f"| {launcher} | {seconds:.2f} s | {cpu:.2f} s | {early} | {late} |")


if __name__ == "__main__":
    main()
