"""A TCP proxy on the loopback, whose connections can be cut."""

from __future__ import annotations

import math
import random
import socket
import struct
import threading
from collections.abc import Sequence
from contextlib import suppress

HOST = "127.0.0.1"
BAD_GATEWAY = b"HTTP/1.1 502 Bad Gateway\r\nAccess-Control-Allow-Origin: *\r\nContent-Length: 0\r\n\r\n"


class Proxy:
    """Passes each connection to the first port that accepts it. If none does, `refusal` is its answer.

    A connection is cut once the broker has sent more than `max_bytes` on it.
    """

    def __init__(
        self, ports: Sequence[int], refusal: bytes = b"", max_bytes: int | None = None, at: tuple[str, int] = (HOST, 0)
    ) -> None:
        self._ports, self._refusal = ports, refusal
        self._max_bytes = max_bytes or math.inf
        self._listener = socket.create_server(at)
        self.address = f"{at[0]}:{self._listener.getsockname()[1]}"
        # Each connection has the event that was current when it began.
        self._cut = threading.Event()
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self) -> None:
        """Makes each open connection lose a part of the broker's next bytes, and resets it then."""
        cut, self._cut = self._cut, threading.Event()
        cut.set()

    def _accept(self) -> None:
        while True:
            threading.Thread(target=self._serve, args=(self._listener.accept()[0], self._cut), daemon=True).start()

    def _serve(self, near: socket.socket, cut: threading.Event) -> None:
        with near, suppress(OSError):
            far = self._connect()
            if far is None:
                near.recv(1 << 16)
                near.sendall(self._refusal)
                return
            with far, suppress(OSError):
                threading.Thread(target=self._forward, args=(near, far), daemon=True).start()
                sent = 0
                while (data := far.recv(1 << 16)) and not cut.is_set() and sent <= self._max_bytes:
                    near.sendall(data)
                    sent += len(data)
                near.sendall(data[: random.randrange(len(data) or 1)])
            near.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            near.shutdown(socket.SHUT_RD)

    def _connect(self) -> socket.socket | None:
        for port in self._ports:
            with suppress(OSError):
                return socket.create_connection((HOST, port))
        return None

    def _forward(self, near: socket.socket, far: socket.socket) -> None:
        with suppress(OSError):
            while data := near.recv(1 << 16):
                far.sendall(data)
        with suppress(OSError):
            far.shutdown(socket.SHUT_RDWR)
