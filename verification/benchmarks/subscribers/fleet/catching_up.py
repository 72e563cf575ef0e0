#!/usr/bin/env python3
"""Measures catching up over many topics after a restart, against delivering the same positions live.

- session: a backend with a lasting MQTT session returns to a backlog in every topic.
- share, group: the backend is a `$share` subscription, or a group that receives over HTTP.
- leader: like session, but in a cluster whose leader stops.
- pages: event streams have missed one position of each vehicle.
- slow: a fast page returns while six slow ones catch up.

Meanwhile, the bystanders of ../../crowds and /metrics are timed. It fails if a position is missing.

Requires Linux, a built checkout and JDK 25 in JAVA_HOME.
"""

from __future__ import annotations

import argparse
import struct
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from timeit import timeit

from fleet import MIB, PAYLOAD_BYTES, Broker, Fleet, Mqtt, State, check, compiled_viewers, packet, start_broker

sys.path.append(str(Path(__file__).resolve().parents[2] / "crowds"))
from broker_process import form_cluster
from bystanders import Conditions, Target

BACKENDS = ["session", "share", "group", "leader"]
PATTERN_IN_PATH = "fleet%2F%23"
SLOW_PAGES = 6


def read_bytes(broker: Broker) -> int:
    """Includes sockets and class files."""
    return int(Path(f"/proc/{broker.process.pid}/io").read_text().split()[1])


@contextmanager
def bystanders(broker: Broker, conditions: Conditions) -> Iterator[None]:
    """Prints the waits of other clients, and the longest one for /metrics."""
    done = threading.Event()

    def scrape() -> float:
        return timeit(lambda: broker.metric("blipmq_memory_limit_bytes"), number=1)

    def longest() -> float:
        waits = [0.0]
        while not done.wait(5 if len(waits) > 1 else 0.1):
            waits.append(scrape())
        return max(waits)

    scrape()
    with conditions.bystanders(Target([broker.port])), ThreadPoolExecutor(1) as pool, ExitStack() as stack:
        stack.callback(done.set)
        result = pool.submit(longest)
        yield
    print(f"  /metrics took at most {result.result():.2f} s")


@contextmanager
def measured(title: str, broker: Broker, conditions: Conditions, live_seconds: float) -> Iterator[None]:
    with bystanders(broker, conditions):
        journal = sum(file.stat().st_size for file in broker.folder.rglob("*.wal"))
        began, used, read = time.perf_counter(), broker.cpu_seconds(), read_bytes(broker)
        yield
        used = broker.cpu_seconds() - used
        print(
            f"{title}: {time.perf_counter() - began:.1f} s; {used:.1f} s of the broker's processor time,",
            f"{used / max(live_seconds, 0.01):.1f} times the {live_seconds:.1f} s of live delivery;",
            f"read {(read_bytes(broker) - read) / MIB:.0f} MiB, from journal files of {journal / MIB:.0f} MiB",
        )


def drain_mqtt(broker: Broker, missing: set[int]) -> None:
    with ExitStack() as stack:
        backend = Mqtt(stack, broker.port, "backend", present=True)
        data = b""
        while missing:
            more = backend.answers.read1(MIB)
            check(more, "the broker closed the backend's connection")
            data, start, acknowledgements = data + more, 0, bytearray()
            # Every position has two bytes for its length.
            while start + 3 <= len(data):
                end = start + 3 + (data[start + 1] & 127) + (data[start + 2] << 7)
                if end > len(data):
                    break
                packet_id, payload = struct.unpack_from(f"2s{PAYLOAD_BYTES}s", data, end - PAYLOAD_BYTES - 2)
                missing.discard(int(payload))
                acknowledgements += packet(0x40, packet_id)
                start = end
            data = data[start:]
            backend.socket.sendall(acknowledgements)
        backend.ask(b"\xc0\x00", b"\xd0\x00")


def drain_group(broker: Broker, missing: set[int]) -> None:
    while missing:
        positions = broker.receive(PATTERN_IN_PATH)
        missing -= {int(position["payload"]) for position in positions}
        broker.settle(PATTERN_IN_PATH, "ack", positions)


def find_leader(nodes: list[Broker]) -> Broker:
    deadline = time.monotonic() + 120
    while not (leader := next((node for node in nodes if node.passes("/leaderz")), None)):
        check(time.monotonic() < deadline, "the cluster has no leader")
        time.sleep(0.2)
    return leader


def launch_cluster(stack: ExitStack, conditions: Conditions) -> list[Broker]:
    nodes = [stack.push(Broker(launcher=conditions.launcher)) for _ in range(3)]
    conditions.apply(stack, *nodes)
    form_cluster(stack, nodes)
    for node in nodes:
        node.launch()
    return nodes


def measure_backend(stack: ExitStack, conditions: Conditions, kind: str, devices: int, readings: int) -> None:
    nodes = launch_cluster(stack, conditions) if kind == "leader" else []
    broker = find_leader(nodes) if nodes else start_broker(stack, conditions, "1g")
    drain = drain_group if kind == "group" else drain_mqtt
    if kind == "group":
        broker.request("PUT", f"/topics/{PATTERN_IN_PATH}/groups/workers")
    else:
        with ExitStack() as brief:
            Mqtt(brief, broker.port, "backend").join("$share/workers/fleet/#" if kind == "share" else "fleet/#")
    count = devices * readings
    first, live, backlog = range(devices), range(count, 2 * count), range(2 * count, 3 * count)
    publisher = Mqtt(stack, broker.port)
    publisher.publish(first, devices, 1)
    drain(broker, set(first))
    used = broker.cpu_seconds()
    with ThreadPoolExecutor(1) as pool:
        backend = pool.submit(drain, broker, set(live))
        publisher.publish(live, devices, 1)
        backend.result()
    used = broker.cpu_seconds() - used
    publisher.publish(backlog, devices, 1)
    broker.stop(kill=False)
    if nodes:
        broker = find_leader(nodes)
    else:
        broker.start()
    title = f"{kind}, {count:,} positions ({count * PAYLOAD_BYTES / MIB:.0f} MiB of payloads)"
    with measured(title, broker, conditions, used):
        drain(broker, set(backlog))


def open_pages(stack: ExitStack, conditions: Conditions, classes: str, pages: int, vehicles: int) -> Fleet:
    options = argparse.Namespace(viewers=pages, vehicles=vehicles, qos=1, heap="1g")
    fleet = Fleet(stack, "events", classes, options, conditions)
    # Sampling the memory would add to the processor time.
    fleet.sampled = float("inf")
    return fleet


def measure_pages(fleet: Fleet, history: int) -> None:
    fleet.publisher.publish(range(history * fleet.vehicles), fleet.vehicles, 1)
    fleet.connect(fleet.everyone)
    used = fleet.broker.cpu_seconds()
    fleet.deliver(fleet.vehicles, fleet.everyone)
    used = fleet.broker.cpu_seconds() - used
    fleet.tell("cut", fleet.everyone)
    fleet.publish(fleet.vehicles)
    fleet.restart()
    with measured(f"{len(fleet.everyone)} pages", fleet.broker, fleet.conditions, used):
        fleet.connect(fleet.everyone)
        fleet.deliver(0, fleet.everyone)


def measure_slow(fleet: Fleet) -> None:
    slow, others = fleet.everyone[:SLOW_PAGES], fleet.everyone[SLOW_PAGES:]
    fast = others[:1]

    def reconnect() -> float:
        (before,) = fleet.tell("cut", fast)
        fleet.publish(100)
        began = time.perf_counter()
        fleet.tell("connect", fast)
        (after,) = fleet.catch_up(fast)
        check(after == State(True, fleet.sent, before.received + 100, 0, 0), f"the fast page has {after}")
        return time.perf_counter() - began

    fleet.connect(slow)
    fleet.tell("cut", slow)
    fleet.publish(2 * fleet.vehicles)
    fleet.restart()
    fleet.connect(others)
    alone = reconnect()
    with bystanders(fleet.broker, fleet.conditions):
        fleet.tell("slow", slow)
        fleet.connect(slow)
        fleet.wait(slow[:1], lambda _: any(state.received for state in fleet.tell("report", slow)))
        print(f"a fast page: {reconnect():.1f} s beside {SLOW_PAGES} slow ones, and {alone:.1f} s alone")


def main() -> None:
    parts = [*BACKENDS, "pages", "slow"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", choices=parts, nargs="+", default=parts)
    parser.add_argument("--topics", type=int, help="default: 2,000 for a backend, 3,000 for pages, 10,000 for slow")
    parser.add_argument("--readings", type=int, default=50, help="a backend's backlog in each topic")
    parser.add_argument("--history", type=int, default=20, help="the positions in each topic before pages join")
    parser.add_argument("--pages", type=int, nargs="+", default=[20, 100, 300])
    Conditions.add_options(parser)
    options = parser.parse_args()
    conditions = Conditions.of(options)
    with compiled_viewers() as classes:
        for part in options.only:
            for pages in options.pages if part == "pages" else [150]:
                with ExitStack() as stack:
                    if part == "pages":
                        fleet = open_pages(stack, conditions, classes, pages, options.topics or 3_000)
                        measure_pages(fleet, options.history)
                    elif part == "slow":
                        measure_slow(open_pages(stack, conditions, classes, pages, options.topics or 10_000))
                    else:
                        measure_backend(stack, conditions, part, options.topics or 2_000, options.readings)


if __name__ == "__main__":
    main()
