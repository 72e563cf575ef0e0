"""Many event streams in one thread, which resume from their bookmarks as pages do, and the referee of each."""

from __future__ import annotations

import asyncio
import json
import random
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import lru_cache

from proxy import HOST


class View:
    """What one subscriber has got. A gap excuses only the lines that were published before its notice."""

    def __init__(self, name: str, published: Callable[[], int]) -> None:
        self.name, self._published = name, published
        self.next_line = self.gaps = self.skipped = self.repeated = self._excused = 0
        self.flags: dict[str, str] = {}
        self.fault = ""

    def gap(self) -> None:
        self.gaps += 1
        self._excused = self._published()

    def message(self, topic: str, payload: str) -> None:
        if topic.startswith("run/flags/"):
            self.flags[topic] = payload
            return
        line = int(payload)
        if line < self.next_line:
            self.repeated += 1
            untold = line >= self._excused
        else:
            self.skipped += line - self.next_line
            untold = line > max(self.next_line, self._excused)
        if untold and not self.fault:
            self.fault = f"{self.name} got line {line} in place of {self.next_line}, and was not told"
        self.next_line = max(self.next_line, line + 1)


@lru_cache(maxsize=10_000)
def parse_message(data: bytes) -> tuple[str, str]:
    message = json.loads(data)
    return message["topic"], message["payload"]


class Stream:
    """One subscriber. It has its own address on the loopback, by which the load balancer picks an edge."""

    def __init__(self, number: int, view: View) -> None:
        self._address = f"127.1.{number // 250}.{number % 250 + 1}"
        self._view = view
        self._bookmark = ""
        self.cutting = False

    async def follow(self, port: int, token: str) -> None:
        while True:
            await asyncio.sleep(random.uniform(0.2, 2))
            with suppress(OSError, asyncio.IncompleteReadError):
                reader, writer = await asyncio.open_connection(HOST, port, local_addr=(self._address, 0))
                try:
                    path = f"/api/v1/events?retained=true&access_token={token}&after={self._bookmark}"
                    writer.write(f"GET {path} HTTP/1.1\r\nHost: {HOST}\r\nAccept: text/event-stream\r\n\r\n".encode())
                    await self._read(reader)
                finally:
                    writer.transport.abort()

    async def _read(self, reader: asyncio.StreamReader) -> None:
        status = int((await reader.readuntil(b"\r\n\r\n")).split()[1])
        if status not in (200, 503):
            self._view.fault = f"{self._view.name} was refused with {status}"
        rest = b""
        while status == 200 and (size := int(await reader.readuntil(b"\r\n"), 16)):
            *events, rest = (rest + (await reader.readexactly(size + 2))[:-2]).split(b"\n\n")
            if self.cutting:
                self.cutting = False
                return
            for event in events:
                self._handle(event)

    def _handle(self, event: bytes) -> None:
        fields = {name: value.strip() for name, _, value in (line.partition(b":") for line in event.split(b"\n"))}
        if b"id" in fields:
            self._bookmark = fields[b"id"].decode()
        kind = fields.get(b"event")
        if kind == b"gap":
            self._view.gap()
        elif kind == b"syncing":
            self._view.flags = {}
        elif kind is None and b"data" in fields:
            self._view.message(*parse_message(fields[b"data"]))


class Crowd(threading.Thread):
    def __init__(self, views: Sequence[View], port: int, token: str) -> None:
        super().__init__(daemon=True)
        self._streams = [Stream(number, view) for number, view in enumerate(views)]
        self._port, self._token = port, token
        self._loop = asyncio.new_event_loop()

    def run(self) -> None:
        self._loop.run_until_complete(self._follow())

    def catch_up(self) -> None:
        """Waits until the streams have handled the bytes that have arrived."""
        asyncio.run_coroutine_threadsafe(asyncio.sleep(0.01), self._loop).result()

    async def _follow(self) -> None:
        await asyncio.gather(*(stream.follow(self._port, self._token) for stream in self._streams))

    def cut(self, chance: random.Random) -> None:
        """Makes a quarter of the streams lose their next bytes, and then their connection."""
        for stream in chance.sample(self._streams, len(self._streams) // 4):
            stream.cutting = True
