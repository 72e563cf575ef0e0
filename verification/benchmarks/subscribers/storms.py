#!/usr/bin/env python3
"""Measures a publisher's confirmation times while many clients connect, subscribe or close at once.

Each client subscribes to its own topics and to a shared one. Requires a built checkout, and takes about a minute.
"""

from __future__ import annotations

import argparse
import resource
import selectors
import socket
import struct
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "crowds"))
sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, check
from bystanders import Conditions
from resume import PHASE_SECONDS, Publisher, start_broker

# The bytes to send, and bytes that the answer must contain.
Step = tuple[bytes, bytes]
# The steps of a user's handshake, and the step that subscribes.
Dialog = tuple[list[Step], Step]

UPGRADE = (
    f"GET /mqtt HTTP/1.1\r\nHost: {HOST}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: mqtt\r\n\r\n"
).encode()
# After this time, the broker regards a connection as established.
SETTLE_SECONDS = 6


def text(value: str) -> bytes:
    return struct.pack(">H", len(value)) + value.encode()


def mqtt(user: int) -> Dialog:
    connect = text("MQTT") + b"\x04\x02\x00\x00" + text(f"user{user}")
    subscribe = b"\x00\x01" + text(f"users/{user}/#") + b"\x01" + text("news") + b"\x01"
    return (
        [(bytes([0x10, len(connect)]) + connect, b"\x20\x02\x00\x00")],
        (bytes([0x82, len(subscribe)]) + subscribe, b"\x90\x04\x00\x01\x01\x01"),
    )


def websocket(user: int) -> Dialog:
    def framed(step: Step) -> Step:
        return bytes([0x82, 0x80 | len(step[0])]) + bytes(4) + step[0], step[1]

    [connect], subscribe = mqtt(user)
    return [(UPGRADE, b"HTTP/1.1 101"), framed(connect)], framed(subscribe)


def native(user: int) -> Dialog:
    def frame(kind: int, number: int, payload: bytes) -> bytes:
        return struct.pack(">IBQ", 9 + len(payload), kind, number) + payload

    # QoS 1, the default start and limits, and credit for 100 messages.
    options = text("") + b"\x01" + bytes(26) + struct.pack(">II", 100, 0) + text("")
    subscribe = frame(0x24, 2, text(f"users/{user}/#") + options) + frame(0x24, 3, text("news") + options)
    return [(frame(0x01, 1, b"\x00\x02"), struct.pack(">BQ", 0x20, 1))], (subscribe, struct.pack(">BQ", 0x25, 3))


PROTOCOLS: dict[str, Callable[[int], Dialog]] = {"mqtt": mqtt, "websocket": websocket, "native": native}


def connect_all(port: int, count: int) -> list[socket.socket]:
    peers = [socket.socket() for _ in range(count)]
    for peer in peers:
        peer.setblocking(False)
        peer.connect_ex((HOST, port))
    return peers


def converse(peers: Sequence[socket.socket], dialogs: Sequence[Sequence[Step]]) -> None:
    """Takes each peer through its steps, all at once."""
    remaining, answers = [list(steps) for steps in dialogs], [b""] * len(peers)
    with selectors.DefaultSelector() as selector:
        for index, peer in enumerate(peers):
            selector.register(peer, selectors.EVENT_WRITE, index)
        while selector.get_map():
            ready = selector.select(60)
            check(ready, f"{len(selector.get_map())} clients got no answer")
            for key, events in ready:
                peer, steps = peers[key.data], remaining[key.data]
                if events & selectors.EVENT_WRITE:
                    selector.modify(peer, selectors.EVENT_READ, key.data)
                else:
                    data = peer.recv(1 << 16)
                    check(data, f"a connection has ended after {answers[key.data]!r}")
                    answers[key.data] += data
                    if steps[0][1] not in answers[key.data]:
                        continue
                    steps.pop(0)
                if steps:
                    peer.sendall(steps[0][0])
                else:
                    selector.unregister(peer)


def measure(folder: Path, conditions: Conditions, protocol: str, count: int) -> None:
    dialogs = [PROTOCOLS[protocol](user) for user in range(count)]
    with ExitStack() as stack:
        broker = start_broker(stack, folder / protocol, conditions)
        publisher = Publisher(stack, conditions, broker.port, count)
        time.sleep(PHASE_SECONDS)

        def storm(title: str, steps: list[list[Step]], peers: Sequence[socket.socket] = ()) -> list[socket.socket]:
            publisher.report()
            began = time.perf_counter()
            peers = peers or connect_all(broker.port, count)
            converse(peers, steps)
            publisher.report(f"{protocol}: {count:,} {title} in {time.perf_counter() - began:.1f} s")
            return list(peers)

        for peer in storm("connect and subscribe", [[*handshake, subscribe] for handshake, subscribe in dialogs]):
            peer.close()
        time.sleep(PHASE_SECONDS)
        publisher.report(f"{protocol}: all close")
        connected = storm("connect", [handshake for handshake, _ in dialogs])
        time.sleep(SETTLE_SECONDS)
        for peer in storm("subscribe", [[subscribe] for _, subscribe in dialogs], connected):
            peer.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=5_000)
    parser.add_argument("--protocol", choices=PROTOCOLS, action="append", help="default: all")
    Conditions.add_options(parser)
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with tempfile.TemporaryDirectory() as folder:
        for protocol in arguments.protocol or PROTOCOLS:
            measure(Path(folder), Conditions.of(arguments), protocol, arguments.clients)


if __name__ == "__main__":
    main()
