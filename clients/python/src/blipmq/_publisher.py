"""Publishes the messages of a `Broker`: text as text, and QoS 0 at most once."""

from __future__ import annotations

import asyncio
import base64
import copy
import http.client
import ssl
from collections import deque
from collections.abc import Mapping
from contextlib import suppress

from ._client import MAX_BATCH_LINES, Client, in_thread, transport_of
from ._errors import BlipError, Refused, Unavailable, Unconfirmed
from ._link import Link
from ._payload import BYTES_TYPE, JSON_TYPE, TEXT_TYPE, Json, encode, payload_bytes
from ._settlements import MAX_RESULT_BYTES
from ._transport import Node, Sent, Transport

# JSON's escapes can make text six times as long, and Base64 only a third longer.
MAX_ESCAPED_LENGTH = 1 << 16

LIMITS = "the broker's max_message_size_bytes limits a payload, and http.max_body_bytes its Base64 form"


def encode_plain(data: object, headers: Mapping[str, str] | None, key: str | None) -> Json:
    """Returns a batch line with a string as text, bytes as they are, and any other value as JSON."""
    is_text = isinstance(data, str)
    line = encode(data.encode() if isinstance(data, str) else data, headers, key)
    # The headers may be those of a received message with another kind of payload.
    kind = line["headers"]["content-type"]
    if is_text and kind == BYTES_TYPE:
        line["headers"]["content-type"] = TEXT_TYPE
    elif "encoding" not in line and kind == TEXT_TYPE:
        line["headers"]["content-type"] = JSON_TYPE
    elif kind == TEXT_TYPE and "content-encoding" not in line["headers"]:
        try:
            base64.b64decode(line["payload"]).decode()
        except UnicodeDecodeError:
            line["headers"]["content-type"] = BYTES_TYPE
    if len(line["payload"]) > MAX_ESCAPED_LENGTH:
        if (size := payload_bytes(line)) > MAX_RESULT_BYTES:
            raise Refused(413, f"a payload of {size} bytes is too large for any broker; {LIMITS}")
        if "encoding" not in line:
            line.update(payload=base64.b64encode(line["payload"].encode()).decode(), encoding="base64")
    return line


class _AtMostOnceTransport(Transport):
    """Repeats a request only if the broker cannot have acted on it, because QoS 0 has no deduplication."""

    def take_idle(self, link: Link, node: Node) -> http.client.HTTPConnection | None:
        """Skips the connections that the broker has closed, on which a request would be lost."""
        while connection := link.take(node):
            with suppress(OSError):
                connection.sock.settimeout(0)
                try:
                    connection.sock.recv(1)
                except (BlockingIOError, ssl.SSLWantReadError):
                    return connection
            connection.close()
        return None

    def read(self, sent: Sent) -> Json:
        try:
            return super().read(sent)
        except Unavailable as error:
            if error._status in (307, 503):
                raise
            raise Unconfirmed(f"a message at QoS 0 may be lost: {error}") from None


class Publisher:
    """Thread-safe."""

    def __init__(self, client: Client) -> None:
        self.client = client
        self._at_most_once = copy.copy(client)
        # The two transports share their state, so a new address applies to both.
        self._at_most_once._transport = object.__new__(_AtMostOnceTransport)
        self._at_most_once._transport.__dict__ = vars(transport_of(client))

    def publish(self, topic: str, lines: list[Json], timeout: float | None = None) -> None:
        """Publishes lines that have the same QoS."""
        try:
            (self._at_most_once if lines[0].get("qos") == 0 else self.client).publish(topic, lines, timeout=timeout)
        except Refused as refusal:
            refusal.detail = refusal.detail.removeprefix("line 1: ") + (f" ({LIMITS})" if refusal.code == 413 else "")
            raise

    def publish_each(self, topic: str, lines: list[Json]) -> list[Exception | None]:
        """Returns each line's error. One invalid line refuses a whole batch, but must fail only its own caller."""
        try:
            self.publish(topic, lines)
        except Exception as error:  # noqa: BLE001 - the callers raise it
            ids = error._ids if isinstance(error, BlipError) else [None] * len(lines)
            is_invalid = not isinstance(error, BlipError) or (isinstance(error, Refused) and error.code in (400, 413))
            if is_invalid and len(lines) > 1:
                return [None if ids[at] else self.publish_each(topic, [line])[0] for at, line in enumerate(lines)]
            return [None if confirmed else error for confirmed in ids]
        return [None] * len(lines)


Waiting = deque[tuple[Json, "asyncio.Future[None]"]]


class AsyncPublisher:
    """Concurrent messages to a topic share requests, and keep their order. It belongs to one event loop."""

    def __init__(self, publisher: Publisher) -> None:
        self._publisher = publisher
        self._topics: dict[str, tuple[Waiting, asyncio.Task[None]]] = {}

    async def publish(self, topic: str, line: Json) -> None:
        if topic not in self._topics or self._topics[topic][1].done():
            waiting: Waiting = deque()
            self._topics[topic] = waiting, asyncio.create_task(self._drain(topic, waiting))
        confirmed = asyncio.get_running_loop().create_future()
        self._topics[topic][0].append((line, confirmed))
        await confirmed

    async def flush(self) -> None:
        if self._topics:
            await asyncio.wait([task for _, task in self._topics.values()])

    async def _drain(self, topic: str, waiting: Waiting) -> None:
        try:
            while waiting:
                batch: Waiting = deque()
                qos = waiting[0][0].get("qos")
                while waiting and len(batch) < MAX_BATCH_LINES and waiting[0][0].get("qos") == qos:
                    if not (entry := waiting.popleft())[1].cancelled():
                        batch.append(entry)
                if batch:
                    await self._send(topic, batch)
        finally:
            del self._topics[topic]

    async def _send(self, topic: str, batch: Waiting) -> None:
        lines = [line for line, _ in batch]
        try:
            errors = await in_thread(self._publisher.client, lambda: self._publisher.publish_each(topic, lines))
        except Unavailable as outage:
            errors = [outage] * len(lines)
        for (_, confirmed), error in zip(batch, errors, strict=True):
            if confirmed.cancelled():
                continue
            if error:
                confirmed.set_exception(error)
            else:
                confirmed.set_result(None)
