"""A relay between a worker and a broker on the loopback, which can delay, cut and answer wrongly."""

from __future__ import annotations

import asyncio
import ssl
import threading
from collections import deque
from contextlib import suppress

HOST = "127.0.0.1"


def response(status: int, body: bytes = b"") -> bytes:
    return b"HTTP/1.1 %d Proxy\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s" % (status, len(body), body)


class Relay:
    """Listens on one port for each node. With TLS, it decrypts, so that its wrong answers can be read."""

    def __init__(self, ports: list[int], server: ssl.SSLContext | None, client: ssl.SSLContext | None) -> None:
        #: Seconds by which all data is delayed.
        self.delay = 0.0
        #: Holds all data back, like a broken network.
        self.silent = False
        #: What the next requests get in place of the broker's answer, before their connection is cut.
        self.answers: deque[bytes] = deque()
        self._server, self._client = server, client
        loop = asyncio.new_event_loop()
        self.address = ",".join(f"{HOST}:{loop.run_until_complete(self._listen(port))}" for port in ports)
        self._connections: set[asyncio.Future[object]] = set()
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def _listen(self, port: int) -> int:
        async def serve(requests: asyncio.StreamReader, near: asyncio.StreamWriter) -> None:
            with suppress(OSError):
                answers, far = await asyncio.open_connection(HOST, port, ssl=self._client)
                both = asyncio.gather(self._pump(requests, far, near), self._pump(answers, near, None))
                self._connections.add(both)
                await both
                self._connections.remove(both)
            near.close()

        return (await asyncio.start_server(serve, HOST, 0, ssl=self._server)).sockets[0].getsockname()[1]

    async def _pump(
        self, source: asyncio.StreamReader, target: asyncio.StreamWriter, asker: asyncio.StreamWriter | None
    ) -> None:
        with suppress(OSError):
            while data := await source.read(1 << 20):
                while self.silent:
                    await asyncio.sleep(0.05)
                if asker and self.answers:
                    asker.write(self.answers.popleft())
                    break
                await asyncio.sleep(self.delay)
                target.write(data)
                await target.drain()
        if asker:
            # Closing TLS in an orderly way would wait for the broker.
            target.transport.abort()
        else:
            target.close()
