#!/usr/bin/env python3
"""Measures the processor time of a cluster's leader when it serves MQTT subscribers itself, and when two edges do.

The messages have 100 bytes and QoS 0. One topic for all gets 10 a second. A topic for each
subscriber gets 2 a second, in bursts of 12 topics. The loads take turns, after a round that warms
up. The times include idling, but not the JIT compilers. The election timeout is 3 seconds.
Requires Linux and a built checkout, and takes about three minutes.
"""

from __future__ import annotations

import argparse
import os
import resource
import select
import socket
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, BrokerProcess, check, form_cluster
from storms import text

# No other byte on a subscriber's connection has this value.
MARK = b"~"
PAYLOAD = MARK + b"x" * 99
BURST = 12
CONNECTING_TOGETHER = 100
PATIENCE = 60


class Load(NamedTuple):
    subscribers: int
    on_edges: bool
    own_topics: bool

    def topic(self, subscriber: int) -> str:
        return f"{'edge' if self.on_edges else 'leader'}/{subscriber % self.subscribers if self.own_topics else 'all'}"

    def __str__(self) -> str:
        topics = "a topic each" if self.own_topics else "one topic"
        return f"{self.subscribers:,} on {'edges' if self.on_edges else 'the leader'}, {topics}"


# Each row has a load, the load that it is compared with, and the goal for their ratio.
ROWS = (
    (Load(600, True, False), Load(600, False, False), 1 / 3),
    (Load(6000, True, False), Load(600, True, False), 1.5),
    (Load(600, True, True), Load(600, False, True), 1.0),
)
LOADS = list(dict.fromkeys([Load(0, False, False), *(load for row in ROWS for load in row[:2])]))


def packet(kind: int, body: bytes) -> bytes:
    return bytes([kind, len(body)]) + body


def connect(stack: ExitStack, broker: BrokerProcess) -> socket.socket:
    link = stack.enter_context(socket.create_connection((HOST, broker.port), PATIENCE))
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    link.sendall(packet(0x10, text("MQTT") + b"\x04\x02\x00\x00" + text("")))
    return link


def subscribe(stack: ExitStack, load: Load, brokers: list[BrokerProcess]) -> select.epoll:
    poll = stack.enter_context(select.epoll())
    for first in range(0, load.subscribers, CONNECTING_TOGETHER):
        numbers = range(first, min(first + CONNECTING_TOGETHER, load.subscribers))
        links = [connect(stack, brokers[number % len(brokers)]) for number in numbers]
        for number, link in zip(numbers, links):
            link.sendall(packet(0x82, b"\x00\x01" + text(load.topic(number)) + b"\x00"))
        for link in links:
            with link.makefile("rb") as answers:
                check(answers.read(9) == b"\x20\x02\x00\x00\x90\x03\x00\x01\x00", "a subscriber was refused")
            poll.register(link, select.EPOLLIN)
    return poll


def publish(publisher: socket.socket, poll: select.epoll, load: Load, seconds: float) -> None:
    """Publishes at the load's rate, and returns once every delivery has arrived."""
    rate, burst = (2 * load.subscribers / BURST, BURST) if load.own_topics else (10, 1)
    writes = round(rate * seconds)
    due = writes * (burst if load.own_topics else load.subscribers)
    began, sent, got = time.monotonic(), 0, 0
    while (elapsed := time.monotonic() - began) < seconds or got < due:
        check(elapsed < seconds + PATIENCE, f"{load}: {got} of {due} deliveries")
        if sent < writes and elapsed >= sent / rate:
            topics = (load.topic(sent * burst + index) for index in range(burst))
            publisher.sendall(b"".join(packet(0x30, text(topic) + PAYLOAD) for topic in topics))
            sent += 1
        got += sum(os.read(descriptor, 1 << 16).count(MARK) for descriptor, _ in poll.poll(0.004))
    check(got == due, f"{load}: {got} deliveries in place of {due}")


def thread_nanos(broker: BrokerProcess) -> dict[str, int]:
    times = {}
    for thread in Path(f"/proc/{broker.process.pid}/task").iterdir():
        with suppress(OSError):
            if "Compiler" not in (thread / "comm").read_text():
                times[thread.name] = int((thread / "schedstat").read_text().split()[0])
    return times


def measure(load: Load, leader: BrokerProcess, edges: list[BrokerProcess], seconds: float) -> tuple[float, float]:
    """Returns the processor time of the leader, and of both edges together, in milliseconds a second."""
    with ExitStack() as stack:
        poll, publisher = subscribe(stack, load, edges if load.on_edges else [leader]), connect(stack, leader)
        publish(publisher, poll, load, 1)
        before = {broker: thread_nanos(broker) for broker in (leader, *edges)}
        publish(publisher, poll, load, seconds)
        used = [
            sum(nanos - earlier.get(thread, 0) for thread, nanos in thread_nanos(broker).items()) / 1e6 / seconds
            for broker, earlier in before.items()
        ]
    check(leader.passes("/leaderz"), "the leader has changed")
    print(f"{time.strftime('%T')} {load}: leader {used[0]:.1f}, edges {sum(used[1:]):.1f}", file=sys.stderr)
    return used[0], sum(used[1:])


def start(stack: ExitStack) -> tuple[BrokerProcess, list[BrokerProcess]]:
    """Starts three nodes and two edges. Returns the leader and the edges."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="blipmq-edge-cost-")))
    nodes = [BrokerProcess(stack, folder / f"n{i}", BLIPMQ_CLUSTER_ELECTION_TIMEOUT_MS="3000") for i in range(3)]
    form_cluster(stack, nodes)
    url = "blip://" + ",".join(node.address for node in nodes)
    mirror = f'[[connectors.bridge]]\nname = "edge"\nurl = "{url}"\nmirror = true\nin = ["edge/#"]\n'
    edges = [BrokerProcess(stack, folder / f"e{i}", mirror, BLIPMQ_WAL_ENABLED="false") for i in range(2)]
    for broker in nodes + edges:
        broker.launch()
    for broker in nodes + edges:
        broker.await_ready()
    return next(node for node in nodes if node.passes("/leaderz")), edges


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=6)
    parser.add_argument("--seconds", type=int, default=3, help="the length of one measurement")
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with ExitStack() as stack:
        leader, edges = start(stack)
        _, *rounds = (
            {load: measure(load, leader, edges, arguments.seconds) for load in LOADS}
            for _ in range(1 + arguments.rounds)
        )
    print(f"{'ms a second, medians':36} leader   edges   the leader's rounds")
    medians = {}
    for load in LOADS:
        of_leader, of_edges = zip(*(each[load] for each in rounds))
        medians[load] = statistics.median(of_leader)
        print(f"{load!s:36}{medians[load]:7.1f}{statistics.median(of_edges):8.1f}  ", *map(round, of_leader))
    for load, other, goal in ROWS:
        print(f"{load}: {medians[load] / medians[other]:.2f} of {other} (goal: at most {goal:.2f})")


if __name__ == "__main__":
    main()
