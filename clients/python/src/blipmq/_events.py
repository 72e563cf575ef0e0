"""Reads server-sent events, in a thread or on an event loop."""

from __future__ import annotations

import asyncio
import http.client
import io
import json
import socket
import threading
from collections.abc import AsyncGenerator, Generator, Iterator
from contextlib import contextmanager, suppress

from ._background import shut_down
from ._errors import BlipError
from ._payload import Json, Message
from ._transport import ANSWER_SECONDS, MAX_PAUSE_SECONDS, NETWORK_ERRORS, Node, Transport, is_temporary

# The broker sends heartbeats, so a stream that is silent for this long is broken.
SILENCE_SECONDS = 6 * ANSWER_SECONDS
READ_BYTES = 1 << 16


class EventStream:
    """Reconnects for as long as it takes, and resumes by event id. It has one reader."""

    def __init__(self, transport: Transport, target: str, cancelled: threading.Event | None = None) -> None:
        self._transport = transport
        self._target = "/api/v1" + target
        self._cancelled = cancelled or threading.Event()
        self._headers = {**transport.headers, "Accept": b"text/event-stream"}
        self._socket: socket.socket | None = None
        self._partial = bytearray()

    def cancel(self) -> None:
        """Ends `read`, from any thread."""
        self._cancelled.set()
        if self._socket is not None:
            shut_down(self._socket)

    def read(self) -> Generator[Json, None, None]:
        while not self._cancelled.is_set():
            node = self._transport.current
            connection = self._transport.connect(node, SILENCE_SECONDS)
            self._partial.clear()
            try:
                connection.request("GET", node.prefix + self._target, headers=self._headers)
                self._socket = connection.sock
                if self._cancelled.is_set():
                    return
                with connection.getresponse() as response:
                    if response.status != 200:
                        raise self._transport.failure(node, response.status, response.headers, response.read())
                    while not self._cancelled.is_set() and (data := response.read1(READ_BYTES)):
                        yield from self._parse(data)
            except (BlipError, *NETWORK_ERRORS) as error:
                self._failed(node, error)
            finally:
                connection.close()
            self._cancelled.wait(MAX_PAUSE_SECONDS / 2)

    async def aread(self) -> AsyncGenerator[Json, None]:
        while True:
            node = self._transport.current
            self._partial.clear()
            writer = None
            try:
                context = self._transport.tls_context() if node.tls else None
                reader, writer = await asyncio.open_connection(node.host, node.port, ssl=context)
                writer.write(self._request(node))
                response = _Response(reader, writer.transport)
                status, headers = await response.head()
                if status != 200:
                    raise self._transport.failure(node, status, headers, await response.read())
                while data := await response.read():
                    for event in self._parse(data):
                        yield event
            except (BlipError, *NETWORK_ERRORS) as error:
                self._failed(node, error)
            finally:
                if writer is not None:
                    writer.transport.abort()
            await asyncio.sleep(MAX_PAUSE_SECONDS / 2)

    def _request(self, node: Node) -> bytes:
        lines = [f"GET {node.prefix}{self._target} HTTP/1.1".encode(), f"Host: {node.authority}".encode()]
        lines += [name.encode() + b": " + value for name, value in self._headers.items()]
        if any(b"\n" in line or b"\r" in line for line in lines):
            raise ValueError("the API key has a line break; remove it")
        return b"\r\n".join([*lines, b"", b""])

    def _parse(self, data: bytes) -> Iterator[Json]:
        self._partial += data
        if b"\n" not in data:
            return
        *events, self._partial = self._partial.split(b"\n\n")
        for event in events:
            fields = dict(line.partition(b": ")[::2] for line in bytes(event).splitlines())
            if fields.get(b"id"):
                self._headers["Last-Event-ID"] = fields[b"id"]
            if b"data" in fields and b"event" not in fields and not self._cancelled.is_set():
                yield json.loads(fields[b"data"])

    def _failed(self, node: Node, error: Exception) -> None:
        if isinstance(error, BlipError):
            if not is_temporary(error):
                raise error
        elif not self._cancelled.is_set():
            self._transport.unavailable(node, error)


class _Response:
    """An HTTP response on an asyncio stream, for which the standard library has no reader."""

    def __init__(self, reader: asyncio.StreamReader, transport: asyncio.WriteTransport) -> None:
        self._reader = reader
        self._transport = transport
        self._chunked = False
        self._length: int | None = None

    async def head(self) -> tuple[int, http.client.HTTPMessage]:
        with self._reading():
            first, _, rest = (await self._reader.readuntil(b"\r\n\r\n")).partition(b"\r\n")
            headers = http.client.parse_headers(io.BytesIO(rest))
            self._chunked = headers.get("Transfer-Encoding", "").lower() == "chunked"
            self._length = int(headers["Content-Length"]) if "Content-Length" in headers else None
            return int(first.partition(b" ")[2][:3]), headers

    async def read(self) -> bytes:
        """Returns the next part of the body, or nothing at its end."""
        with self._reading():
            if self._chunked:
                size = int((await self._reader.readline()).partition(b";")[0], 16)
                return (await self._reader.readexactly(size + 2))[:-2]
            if self._length is None:
                return await self._reader.read(READ_BYTES)
            size, self._length = self._length, 0
            return await self._reader.readexactly(size)

    @contextmanager
    def _reading(self) -> Iterator[None]:
        timer = asyncio.get_running_loop().call_later(SILENCE_SECONDS, self._transport.abort)
        try:
            yield
        except (ValueError, EOFError, asyncio.LimitOverrunError) as error:
            raise http.client.HTTPException("the response is incomplete") from error
        finally:
            timer.cancel()


class Follower(Iterator[Message]):
    """The messages of a topic. Use it as a context manager, or call `close`."""

    def __init__(self, stream: EventStream) -> None:
        self._stream = stream
        self._events = stream.read()

    def __next__(self) -> Message:
        return Message(next(self._events))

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
