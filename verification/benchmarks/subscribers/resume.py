#!/usr/bin/env python3
"""Measures what it costs to resume event streams. Requires a built checkout, and takes about a minute.

1. The time from connecting until five missed messages have arrived, with few and with many stored.
2. A publisher's confirmation times while many streams open, reconnect or close at once.
"""

from __future__ import annotations

import argparse
import http.client
import json
import multiprocessing
import random
import re
import resource
import selectors
import socket
import statistics
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack
from multiprocessing.connection import Connection
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "crowds"))
sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, BrokerProcess, check
from bystanders import Bystanders, Conditions, Target, print_waits

TOPICS = 100
MISSED = 5
PHASE_SECONDS = 2


class Api:
    def __init__(self, port: int) -> None:
        self._connection = http.client.HTTPConnection(HOST, port, timeout=120)

    def post(self, path: str, body: str, kind: str = "text/plain") -> bytes:
        self._connection.request("POST", f"/api/v1/{path}", body.encode(), {"Content-Type": kind})
        response = self._connection.getresponse()
        answer = response.read()
        check(response.status == 200, f"{path}: {answer!r}")
        return answer

    def publish(self, topic: str, payload: str, count: int = 1) -> None:
        lines = (json.dumps({"payload": payload}) + "\n") * count
        self.post(f"topics/{topic.replace('/', '%2F')}/messages", lines, "application/x-ndjson")


def follow(port: int, queries: Sequence[str], awaited: bytes, count: int = 1) -> list[tuple[socket.socket, str]]:
    """Opens streams all at once, and reads each until `count` whole events have the text. Returns their last ids."""
    streams = {}
    with selectors.DefaultSelector() as selector:
        for index in range(len(queries)):
            peer = socket.socket()
            peer.setblocking(False)
            peer.connect_ex((HOST, port))
            selector.register(peer, selectors.EVENT_WRITE, (index, bytearray()))
        while len(streams) < len(queries):
            ready = selector.select(120)
            check(ready, f"{len(queries) - len(streams)} streams did not get {awaited!r}")
            for key, events in ready:
                peer, (index, text) = key.fileobj, key.data
                if events & selectors.EVENT_WRITE:
                    peer.sendall(f"GET /api/v1/events?{queries[index]} HTTP/1.0\r\n\r\n".encode())
                    selector.modify(peer, selectors.EVENT_READ, key.data)
                    continue
                data = peer.recv(1 << 16)
                text += data
                check(data and b"event: gap" not in text, f"a stream has ended or has a gap: {text[-300:]!r}")
                if text.count(awaited) >= count and text.endswith(b"\n\n"):
                    selector.unregister(peer)
                    streams[index] = peer, re.findall(rb"\nid: (\S+)", text)[-1].decode()
    return [streams[index] for index in range(len(queries))]


def resume_millis(port: int, after: str) -> tuple[float, str]:
    began = time.perf_counter()
    [(peer, bookmark)] = follow(port, [f"topics=stored/%23&after={after}"], b'"missed"', MISSED)
    millis = (time.perf_counter() - began) * 1000
    peer.close()
    return millis, bookmark


def start_broker(stack: ExitStack, folder: Path, conditions: Conditions) -> BrokerProcess:
    broker = BrokerProcess(stack, folder, launcher=conditions.launcher)
    conditions.apply(stack, broker)
    broker.start()
    return broker


def measure_resume(folder: Path, conditions: Conditions, stored: int, rounds: int) -> list[float]:
    """Returns the median times in a running broker, and after a restart, when the messages are on disk."""
    with ExitStack() as stack:
        broker = start_broker(stack, folder / str(stored), conditions)
        api = Api(broker.port)
        # Both sizes take as many requests, which warm the broker up equally.
        for batch in range(min(stored, 10 * TOPICS)):
            api.publish(f"stored/{batch % TOPICS}", "x" * 50, max(1, stored // (10 * TOPICS)))
        [(peer, bookmark)] = follow(broker.port, ["topics=stored/%23"], b"event: bookmark")
        peer.close()
        running, previous = [], bookmark
        for _ in range(2 * rounds):
            for topic in random.sample(range(TOPICS), MISSED):
                api.publish(f"stored/{topic}", "missed")
            previous = bookmark
            millis, bookmark = resume_millis(broker.port, previous)
            running.append(millis)
        broker.stop(kill=False)
        broker.start()
        restarted = [resume_millis(broker.port, previous)[0] for _ in range(2 * rounds)]
    medians = [statistics.median(each[rounds:]) for each in (running, restarted)]
    print(
        f"{stored:>9,} stored: {medians[0]:.2f} ms; after a restart {medians[1]:.2f} ms,"
        f" the first time {restarted[0]:.0f} ms",
        flush=True,
    )
    return medians


def publish_steadily(port: int, streams: int, pipe: Connection) -> None:
    """Answers each request on the pipe with the confirmation times since the previous one."""
    api, millis = Api(port), []
    while True:
        began = time.perf_counter()
        api.publish(f"users/{random.randrange(streams)}/inbox", "x")
        millis.append((time.perf_counter() - began) * 1000)
        if pipe.poll(0.002):
            pipe.recv()
            pipe.send(millis)
            millis = []


class Publisher:
    """Publishes to the users' topics from a process of its own, beside the bystanders, until the stack closes."""

    def __init__(self, stack: ExitStack, conditions: Conditions, port: int, users: int) -> None:
        self._pipe, other_end = multiprocessing.Pipe()
        process = multiprocessing.Process(target=publish_steadily, args=(port, users, other_end))
        process.start()
        stack.callback(process.kill)
        self._bystanders = Bystanders(stack, conditions, Target([port]))

    def report(self, title: str = "") -> None:
        """Prints the confirmation times since the previous call, or discards them if there is no title."""
        self._pipe.send(None)
        check(self._pipe.poll(120), "the publisher has stopped")
        millis = sorted(self._pipe.recv())
        median, p99, longest = (millis[int((len(millis) - 1) * share)] for share in (0.5, 0.99, 1))
        waits = self._bystanders.take()
        if title:
            print(f"{title}: {len(millis):,} publishes, median {median:.1f}, p99 {p99:.1f}, max {longest:.1f} ms")
            print_waits(waits)


def measure_crowd(folder: Path, conditions: Conditions, count: int) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with ExitStack() as stack:
        broker = start_broker(stack, folder / "crowd", conditions)
        publisher, api = Publisher(stack, conditions, broker.port, count), Api(broker.port)
        tokens = [api.post("tokens", json.dumps({"topics": [f"users/{user}/#", "news"]})) for user in range(count)]
        queries = [f"access_token={json.loads(answer)['token']}" for answer in tokens]
        publisher.report()
        streams = follow(broker.port, queries, b"event: bookmark")
        publisher.report(f"{count:,} streams open")
        time.sleep(PHASE_SECONDS)
        publisher.report("they stay open")
        for storm in range(3):
            for peer, _ in streams:
                peer.close()
            api.publish("news", f"news {storm}")
            began = time.perf_counter()
            resuming = [f"{query}&after={streams[index][1]}" for index, query in enumerate(queries)]
            streams = follow(broker.port, resuming, f'"news {storm}"'.encode())
            publisher.report(f"all resume in {time.perf_counter() - began:.1f} s")
            time.sleep(PHASE_SECONDS)
            publisher.report()
        for peer, _ in streams:
            peer.close()
        time.sleep(PHASE_SECONDS)
        publisher.report("all close")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in {"few": 10_000, "many": 1_000_000, "rounds": 500, "streams": 5_000}.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--part", type=int, choices=(1, 2), help="run only this part")
    Conditions.add_options(parser)
    arguments = parser.parse_args()
    conditions = Conditions.of(arguments)
    with tempfile.TemporaryDirectory() as folder:
        if arguments.part != 2:
            print(f"resuming {TOPICS} topics after {MISSED} missed messages, median of {arguments.rounds}:")
            sizes = arguments.few, arguments.many
            few, many = (measure_resume(Path(folder), conditions, each, arguments.rounds) for each in sizes)
            print(f"ratio: {many[0] / few[0]:.2f}; after a restart {many[1] / few[1]:.2f}", flush=True)
        if arguments.part != 1:
            measure_crowd(Path(folder), conditions, arguments.streams)


if __name__ == "__main__":
    main()
