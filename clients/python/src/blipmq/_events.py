"""Reads server-sent events, in a thread or on an event loop."""

from __future__ import annotations

import asyncio
import copy
import enum
import http.client
import inspect
import io
import json
import math
import socket
import threading
import time
from collections.abc import AsyncGenerator, Callable, Generator, Iterator
from contextlib import aclosing, closing, contextmanager, suppress
from dataclasses import dataclass

from ._api import path
from ._background import log, shut_down
from ._errors import BlipError, Refused, Unavailable
from ._patterns import warn_of_foreign_wildcard
from ._payload import Json, Message
from ._transport import ANSWER_SECONDS, MAX_PAUSE_SECONDS, NETWORK_ERRORS, Node, Transport, is_outage, is_temporary

# The broker sends heartbeats, so a stream that is silent for this long is broken.
SILENCE_SECONDS = 6 * ANSWER_SECONDS
READ_BYTES = 1 << 16

# Asks for bookmarks as event ids. A broker that sends them repeats the header.
BOOKMARKS = "Blipmq-Bookmarks"
LAST_EVENT_ID = "Last-Event-ID"
# Marks a new message that has become its topic's current value.
WAS_RETAINED = "mqtt-retain"
# Without removals, no message reports that a value has expired. A follower forgets all but this many of those.
KEPT_EXPIRED = 1024
# A start is not late if the nodes that are down fail within this time, and another one answers.
PROMPT_SECONDS = 1.0

_read_json = json.JSONDecoder().raw_decode


@dataclass(frozen=True)
class Gap:
    """A notice that a subscriber has missed messages. Unless it is `certain`, the broker cannot tell."""

    certain: bool
    #: The cause, in words for a log.
    reason: str

    def __str__(self) -> str:
        return f"messages {'were' if self.certain else 'may have been'} missed: {self.reason}"


class Mark(enum.Enum):
    """A point that a stream has reached."""

    #: The broker has the subscription.
    OPENED = enum.auto()
    #: The current values are complete.
    SYNCED = enum.auto()


Event = Json | Gap | Mark
OnGap = Callable[[Gap], object]


def warning_for(topic: str) -> OnGap:
    return lambda gap: log.warning("following %s: %s; pass on_gap to handle this", topic, gap)


class _RetainedTopics:
    """The topics whose values a follower holds. A value that was cleared during a gap is only absent afterwards."""

    def __init__(self, clock: Callable[[], float] = time.monotonic, *, removals: bool = False) -> None:
        self._removals = removals
        self._clock = clock
        # When each value has expired at the latest.
        self._current: dict[str, float] = {}
        self._sweep_at_size = 2 * KEPT_EXPIRED
        # The topics that had a value before the gap, and have had none since.
        self._doubtful: set[str] = set()

    def syncing(self) -> None:
        self._doubtful.update(self._current)
        self._current.clear()

    def saw(self, message: Json) -> None:
        if message.get("retained") or WAS_RETAINED in message.get("headers", ()):
            self._doubtful.discard(message["topic"])
            if message.get("payload"):
                self._remember(message["topic"], math.inf if self._removals else message.get("ttl_ms") or math.inf)
            else:
                self._current.pop(message["topic"], None)

    def _remember(self, topic: str, ttl_ms: float) -> None:
        now = self._clock()
        self._current[topic] = now + ttl_ms / 1000
        if len(self._current) >= self._sweep_at_size:
            expired = sorted((end, name) for name, end in self._current.items() if end < now)
            for _, name in expired[:-KEPT_EXPIRED]:
                del self._current[name]
            self._sweep_at_size = len(self._current) + max(KEPT_EXPIRED, len(self._current) // 2)

    def synced(self) -> list[Json]:
        """Returns a message without a payload for each value that is gone."""
        gone, self._doubtful = sorted(self._doubtful), set()
        empty = {"retained": True, "encoding": "utf-8", "payload": ""}
        return [{"topic": topic, "headers": {WAS_RETAINED: "1"}, **empty} for topic in gone]


class EventStream:
    """Reconnects for as long as it takes, and resumes by event id. It has one reader."""

    def __init__(self, transport: Transport, target: str, cancelled: threading.Event | None = None) -> None:
        self._transport = transport
        self._target = "/api/v1" + target
        self._cancelled = cancelled or threading.Event()
        self._headers = {**transport.headers, "Accept": b"text/event-stream"}
        self._starts_at_latest = self._removals = False
        #: The last failure that was more than a redirect.
        self.failure: BlipError | None = None
        #: Whether a call with a timeout waits for the first connection.
        self.is_awaited = False
        #: Called when a connection has failed, and the next one follows a pause.
        self.on_failure: Callable[[], None] = lambda: None
        self._inherited_gap: Gap | None = None
        self._redirects = self._failures = 0
        self._began = 0.0
        self._is_late = self._has_succeeded = False
        # Whether the last response had bookmarks; None before the first.
        self._had_bookmarks: bool | None = None
        self._retained: _RetainedTopics | None = None
        self._socket: socket.socket | None = None
        self._partial = bytearray()

    @classmethod
    def of_topic(
        cls,
        transport: Transport,
        topic: str,
        start: str = "latest",
        filter: str | None = None,
        *,
        retained: bool = False,
        removals: bool = False,
    ) -> EventStream:
        """Returns a stream of a topic or pattern, with bookmarks."""
        warn_of_foreign_wildcard(topic)
        flags = {"retained": "true" if retained else None, "removals": "true" if removals else None}
        stream = cls(transport, path("topics", topic, "messages", filter=filter or None, **flags, **{"from": start}))
        stream._headers[BOOKMARKS] = b"true"
        stream._starts_at_latest, stream._removals = start in ("latest", None), removals
        if removals:
            # A change can come before the first scan.
            stream._retained = _RetainedTopics(removals=True)
        return stream

    def continue_from(self, values: _RetainedTopics | None, gap: Gap | None) -> None:
        """Takes over from a parent process, whose consumer holds these values. The gap is the first event."""
        self._retained, self._inherited_gap, self._has_succeeded = copy.deepcopy(values), gap, True

    def cancel(self) -> None:
        """Ends `read`, from any thread."""
        self._cancelled.set()
        if self._socket is not None:
            shut_down(self._socket)

    def read(self) -> Generator[Json | Gap, None, None]:
        with closing(self.batches()) as batches:
            for batch in batches:
                for event in batch:
                    if self._cancelled.is_set():
                        return
                    if not isinstance(event, Mark):
                        yield event

    def batches(self) -> Generator[list[Event], None, None]:
        """Yields the events of each read from the socket."""
        self._began = time.monotonic()
        while not self._cancelled.is_set():
            node = self._transport.current
            connection = self._transport.connect(node, self._opening_seconds)
            try:
                self._transport.open(node, connection, self._opening_seconds)
                connection.request("GET", node.prefix + self._target, headers=self._headers)
                sock = self._socket = connection.sock
                if self._cancelled.is_set():
                    return
                with connection.getresponse() as response:
                    if response.status != 200:
                        raise self._transport.failure(node, response.status, response.headers, response.read())
                    sock.settimeout(SILENCE_SECONDS)
                    yield [*self._opened(response.headers), Mark.OPENED]
                    while not self._cancelled.is_set() and (data := response.read1(READ_BYTES)):
                        yield self._parse(data)
            except (BlipError, *NETWORK_ERRORS) as error:
                self._failed(node, error)
            finally:
                connection.close()
            self._cancelled.wait(self._pause_seconds)

    async def abatches(self) -> AsyncGenerator[list[Event], None]:
        """Like `batches`, on an event loop."""
        self._began = time.monotonic()
        while not self._cancelled.is_set():
            node = self._transport.current
            writer = None
            try:
                reader, writer = await self._aconnect(node)
                self._transport.probe_if_redirected(node, writer.get_extra_info("socket"))
                writer.write(self._request(node))
                response = _Response(reader, writer.transport)
                status, headers = await response.head(self._opening_seconds)
                if status != 200:
                    raise self._transport.failure(node, status, headers, await response.read())
                yield [*self._opened(headers), Mark.OPENED]
                while data := await response.read():
                    yield self._parse(data)
            except (BlipError, *NETWORK_ERRORS) as error:
                self._failed(node, error)
            finally:
                if writer is not None:
                    writer.transport.abort()
            await asyncio.sleep(self._pause_seconds)

    async def _aconnect(self, node: Node) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        context = self._transport.tls_context() if node.tls else None
        connecting = asyncio.ensure_future(asyncio.open_connection(node.host, node.port, ssl=context))
        try:
            # Before Python 3.12, wait_for can swallow a cancellation.
            await asyncio.wait([connecting], timeout=self._transport.connect_seconds(node, self._opening_seconds))
        except BaseException:
            if not connecting.cancel() and not connecting.cancelled() and not connecting.exception():
                connecting.result()[1].transport.abort()
            raise
        if connecting.cancel():
            raise TimeoutError("timed out")
        return connecting.result()

    @property
    def _opening_seconds(self) -> float:
        """While a call waits for the first connection, a silent node must soon give way to the next."""
        return ANSWER_SECONDS if self.is_awaited and self._had_bookmarks is None else SILENCE_SECONDS

    @property
    def _pause_seconds(self) -> float:
        is_starting = self._had_bookmarks is None and not self._is_late
        return 0 if is_starting or self._redirects == 1 else MAX_PAUSE_SECONDS / 2

    def _request(self, node: Node) -> bytes:
        lines = [f"GET {node.prefix}{self._target} HTTP/1.1".encode(), f"Host: {node.authority}".encode()]
        lines += [name.encode() + b": " + value for name, value in self._headers.items()]
        if any(b"\n" in line or b"\r" in line for line in lines):
            raise ValueError("the API key has a line break; remove it")
        return b"\r\n".join([*lines, b"", b""])

    def _opened(self, headers: http.client.HTTPMessage) -> Iterator[Gap]:
        """Reports the gaps of which the broker cannot know: a late start, and a reconnect without a bookmark."""
        self._partial.clear()
        self._has_succeeded = True
        self._redirects = 0
        had, has = self._had_bookmarks, BOOKMARKS in headers
        self._had_bookmarks = has
        if had is None and self._inherited_gap:
            yield self._inherited_gap
        elif had is None and self._is_late and self._starts_at_latest:
            yield Gap(False, "the broker could not be reached at first")
        if had and not has:
            self._headers.pop(LAST_EVENT_ID, None)
        if had is not None and not (had and LAST_EVENT_ID in self._headers):
            yield Gap(False, "the connection was lost, and the broker had sent no bookmark to resume from")

    def _parse(self, data: bytes) -> list[Event]:
        self._partial += data
        events: list[Event] = []
        if b"\n" not in data:
            return events
        whole, _, self._partial = self._partial.rpartition(b"\n\n")
        for text in whole.decode(errors="surrogatepass").split("\n\n"):
            fields = {}
            for line in text.split("\n"):
                name, _, value = line.partition(":")
                fields[name] = value.strip()
            if event_id := fields.get("id"):
                self._headers[LAST_EVENT_ID] = event_id.encode()
            if "data" not in fields:
                continue
            if fields.get("event"):
                events += self._notice(fields["event"], fields["data"])
            else:
                events.append(message := _read_json(fields["data"])[0])
                if self._retained:
                    self._retained.saw(message)
        return events

    def _notice(self, name: str, data: str) -> Iterator[Event]:
        if name == "gap":
            gap = json.loads(data)
            yield Gap(gap["certain"], gap["reason"])
        elif name == "syncing":
            self._retained = self._retained or _RetainedTopics()
            self._retained.syncing()
        elif name == "synced" and self._retained:
            yield from self._retained.synced()
            yield Mark.SYNCED

    def _failed(self, node: Node, error: Exception) -> None:
        is_redirect = isinstance(error, Unavailable) and error._status == 307
        self._redirects = self._redirects + 1 if is_redirect else 0
        if isinstance(error, Refused) and error.code == 400:
            if self._removals and "removals" in error.detail:
                raise Refused(400, f"{error}; with a broker of release 1.2.0, pass removals=False") from None
            # A broker that is older than the previous one refuses its bookmark.
            if self._headers.pop(LAST_EVENT_ID, None):
                return
        if isinstance(error, Refused) and is_outage(error) and self._has_succeeded:
            self.failure = self._transport.unavailable(node, error)
        elif isinstance(error, BlipError):
            if not is_temporary(error):
                raise error
            if self._redirects != 1:
                self.failure = error
        elif not self._cancelled.is_set():
            self.failure = self._transport.unavailable(node, error)
        if self._redirects != 1:
            self._failures += 1
            is_slow = time.monotonic() - self._began >= PROMPT_SECONDS
            self._is_late = is_slow or self._failures >= len(self._transport.nodes)
            if self._pause_seconds and not self._cancelled.is_set():
                self.on_failure()


class _Response:
    """An HTTP response on an asyncio stream, for which the standard library has no reader."""

    def __init__(self, reader: asyncio.StreamReader, transport: asyncio.WriteTransport) -> None:
        self._reader = reader
        self._transport = transport
        self._chunked = False
        self._length: int | None = None

    async def head(self, seconds: float) -> tuple[int, http.client.HTTPMessage]:
        with self._reading(seconds):
            first, _, rest = (await self._reader.readuntil(b"\r\n\r\n")).partition(b"\r\n")
            headers = http.client.parse_headers(io.BytesIO(rest))
            self._chunked = headers.get("Transfer-Encoding", "").lower() == "chunked"
            self._length = int(headers["Content-Length"]) if "Content-Length" in headers else None
            return int(first.partition(b" ")[2][:3]), headers

    async def read(self) -> bytes:
        """Returns the next part of the body, or nothing at its end."""
        with self._reading(SILENCE_SECONDS):
            if self._chunked:
                size = int((await self._reader.readline()).partition(b";")[0], 16)
                return (await self._reader.readexactly(size + 2))[:-2]
            if self._length is None:
                return await self._reader.read(READ_BYTES)
            size, self._length = self._length, 0
            return await self._reader.readexactly(size)

    @contextmanager
    def _reading(self, seconds: float) -> Iterator[None]:
        timer = asyncio.get_running_loop().call_later(seconds, self._transport.abort)
        try:
            yield
        except (ValueError, EOFError, asyncio.LimitOverrunError) as error:
            raise http.client.HTTPException("the response is incomplete") from error
        finally:
            timer.cancel()


class Follower(Iterator[Message]):
    """The messages of a topic. Use it as a context manager, or call `close`."""

    def __init__(self, stream: EventStream, on_gap: OnGap | None = None) -> None:
        self._stream = stream
        self._on_gap = on_gap or warning_for("a topic")
        self._events = stream.read()

    def __next__(self) -> Message:
        while isinstance(event := next(self._events), Gap):
            self._on_gap(event)
        return Message(event)

    def close(self) -> None:
        """Closes the connection and ends the iteration, even if another thread is waiting for a message."""
        self._stream.cancel()
        # A generator that is running refuses this, and ends by itself.
        with suppress(ValueError):
            self._events.close()

    def __enter__(self) -> Follower:  # noqa: PYI034 - Self needs Python 3.11
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


async def follow_async(stream: EventStream, on_gap: OnGap) -> AsyncGenerator[Message, None]:
    async with aclosing(stream.abatches()) as batches:
        async for batch in batches:
            for event in batch:
                if isinstance(event, dict):
                    yield Message(event)
                elif isinstance(event, Gap) and inspect.isawaitable(handled := on_gap(event)):
                    await handled
