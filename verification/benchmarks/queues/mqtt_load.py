"""A steady MQTT load at QoS 0. Unlike `blipmq bench`, it has no warm-up of its own, so it can measure a cold broker."""

from __future__ import annotations

import gc
import resource
import select
import socket
import struct
import time
from contextlib import ExitStack

from broker import check

PAYLOAD_BYTES = 256
DUE = struct.Struct("d")


def text(value: str) -> bytes:
    return len(value).to_bytes(2, "big") + value.encode()


def packet(first: int, body: bytes) -> bytes:
    head, length = [first], len(body)
    while length > 0x7F:
        head.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes([*head, length]) + body


def connect_packet(*fields: str, flags: int = 0x02, keep_alive: int = 0, mqtt5: bool = False) -> bytes:
    """The fields are the client ID, and those that the flags announce."""
    header = struct.pack(">BBH", 5 if mqtt5 else 4, flags, keep_alive) + (b"\x00" if mqtt5 else b"")
    return packet(0x10, text("MQTT") + header + b"".join(map(text, fields)))


def connect(stack: ExitStack, port: int, name: str, mqtt5: bool = False) -> socket.socket:
    client = stack.enter_context(socket.create_connection(("127.0.0.1", port)))
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client.sendall(connect_packet(name, mqtt5=mqtt5))
    kind, length = client.recv(2, socket.MSG_WAITALL)
    check(kind == 0x20 and client.recv(length, socket.MSG_WAITALL)[:2] == b"\x00\x00", "the connection was refused")
    return client


def subscribe(client: socket.socket, topic: str) -> None:
    body = b"\x00\x01" + text(topic) + b"\x00"
    client.sendall(bytes([0x82, len(body)]) + body)
    check(client.recv(5, socket.MSG_WAITALL) == b"\x90\x03\x00\x01\x00", "the subscription was refused")


def publish_header(topic: str) -> bytes:
    length = len(text(topic)) + PAYLOAD_BYTES
    return bytes([0x30, length & 0x7F | 0x80, length >> 7]) + text(topic)


def delays(port: int, topics: int, rate: int, seconds: int) -> list[float]:
    """Gives each topic a publisher and a subscriber. Returns the milliseconds from due time to delivery, in order."""
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    with ExitStack() as stack:
        poll = stack.enter_context(select.epoll())
        publishers, subscribers = [], {}
        for topic in (f"device/{number:06}" for number in range(topics)):
            subscriber = connect(stack, port, f"subscriber {topic}")
            subscribe(subscriber, topic)
            subscribers[subscriber.fileno()] = subscriber, bytearray()
            poll.register(subscriber, select.EPOLLIN)
            publishers.append((connect(stack, port, f"publisher {topic}"), publish_header(topic)))
        size, padding = len(publishers[0][1]) + PAYLOAD_BYTES, bytes(PAYLOAD_BYTES - DUE.size)
        gc.disable()
        stack.callback(gc.enable)
        found: list[float] = []
        sent, total, began = 0, rate * seconds, time.monotonic()
        while len(found) < total:
            now = time.monotonic()
            check(now < began + seconds + 10, f"{total - len(found)} messages were lost")
            while sent < total and (due := began + sent / rate) <= now:
                publisher, header = publishers[sent % topics]
                publisher.sendall(header + padding + DUE.pack(due))
                sent += 1
            # The timeout of epoll is whole milliseconds.
            select.select([poll], [], [], max(0.0, began + sent / rate - time.monotonic()))
            for descriptor, _ in poll.poll(0):
                subscriber, unread = subscribers[descriptor]
                unread += subscriber.recv(1 << 16)
                now = time.monotonic()
                while len(unread) >= size:
                    found.append(1000 * (now - DUE.unpack_from(unread, size - DUE.size)[0]))
                    del unread[:size]
        return found


def percentile(values: list[float], share: float) -> float:
    return sorted(values)[int(len(values) * share)]
