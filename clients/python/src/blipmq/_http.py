"""HTTP/1.1 for threads and event loops. The standard library's client takes longer for a request than the broker."""

from __future__ import annotations

import functools
import re
import select
import socket
import ssl
import sys
from collections.abc import Mapping

READ_BYTES = 1 << 16
_MAX_HEAD_BYTES = 1 << 16
_LARGE_BYTES = 1 << 20

_STATUS = re.compile(r"HTTP/1\.([01]) (\d{3})\b")
_HEADER = re.compile(r"\n([\w-]+):[ \t]*([^\r]*)")
# The end of the previous part, and then a chunk's size, or the last chunk with its trailers.
_CHUNK = re.compile(rb"\r\n(?:0*([1-9a-fA-F][0-9a-fA-F]*)[^\r]*|0+(?:[; ][^\r]*)?(?:\r\n[^\r]+)*\r\n)\r\n")


def encode_request(method: str, target: str, host: str, headers: Mapping[str, str], data: bytes | None) -> bytes:
    head = f"{method} {target} HTTP/1.1\r\nHost: {host}\r\nAccept-Encoding: identity\r\n"
    if data or method != "GET":
        head += f"Content-Length: {len(data or b'')}\r\n"
    for name, value in headers.items():
        if "\n" in value or "\r" in value:
            raise ValueError(f"the header {name} has a line break; remove it")
        head += f"{name}: {value}\r\n"
    if " " in target or not target.isprintable():
        raise ValueError(f"{target!r} has a space or a control character; percent-encode it")
    return b"%b\r\n%b" % (head.encode(), data or b"")


def write(sock: socket.socket, request: bytes) -> None:
    try:
        sock.sendall(request)
    except (BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
        # The broker cuts a slow upload short after refusing it. Its response says why.
        if len(request) < _LARGE_BYTES:
            raise


def is_readable(sock: socket.socket) -> bool:
    """Tells at once whether data or the connection's end has arrived. Windows and Eventlet have no `poll`."""
    if not hasattr(select, "poll"):
        return bool(select.select([sock], [], [], 0)[0])
    poll = select.poll()
    poll.register(sock, select.POLLIN)
    return bool(poll.poll(0))


@functools.lru_cache(maxsize=32)
def _parse_head(head: bytes) -> tuple[int, Mapping[str, str], int, bool, bool]:
    """Returns the status, the headers, the length, whether the body is chunked, and whether the connection closes."""
    first = _STATUS.match(text := head.decode("latin-1"))
    headers = {name.lower(): value.rstrip() for name, value in _HEADER.findall(text)}
    if not first or not headers.get("content-length", "0").isdecimal():
        raise ConnectionError("the response is not HTTP")
    has_body = (status := int(first[2])) >= 200 and status not in (204, 304)
    is_chunked = has_body and headers.get("transfer-encoding", "").lower() == "chunked"
    # A body without a length ends with the connection.
    length = int(headers.get("content-length", sys.maxsize)) if has_body and not is_chunked else 0
    will_close = first[1] == "0" or length == sys.maxsize or "close" in headers.get("connection", "").lower()
    return status, headers, length, is_chunked, will_close


class Response:
    """Decodes one response, and performs no I/O."""

    #: It is below 200 until the head is complete.
    status = 0
    #: The names are in lowercase.
    headers: Mapping[str, str]
    is_complete = will_close = _is_chunked = False
    # The bytes that wait for the rest of a head or a chunk's size, and how many the body or its chunk still lacks.
    _rest, _left = b"", 0

    def __init__(self) -> None:
        self._parts: list[bytes] = []

    def feed(self, data: bytes) -> None:
        """Takes the connection's next bytes, or none at its end. Raises ConnectionError for an invalid response."""
        if not data and self._left < sys.maxsize // 2:
            raise ConnectionError("the connection was closed before the response was complete")
        self.is_complete, data, at = not data, self._rest + data, 0
        while self.status < 200 and (end := data.find(b"\r\n\r\n", at)) >= 0:
            self.status, self.headers, self._left, self._is_chunked, self.will_close = _parse_head(data[at:end])
            at = end + (2 if self._is_chunked else 4)
        while self.status >= 200 and not self.is_complete:
            if self._left and at < len(data):
                self._parts.append(part := data[at : at + self._left])
                at, self._left = at + len(part), self._left - len(part)
            elif not (self._left or self._is_chunked):
                self.is_complete = True
            elif chunk := _CHUNK.match(data, at):
                at, self._left, self.is_complete = chunk.end(), int(chunk[1] or b"0", 16), not chunk[1]
            else:
                break
        self._rest = rest = data[at:]
        if rest and self.is_complete:
            self.will_close = True
        elif len(rest) > _MAX_HEAD_BYTES or not (self.status or b"HTTP/1.".startswith(rest[:7])):
            raise ConnectionError("the response is not HTTP")

    def take(self) -> bytes:
        """Returns the part of the body that has arrived since the last call."""
        parts, self._parts = self._parts, []
        return b"".join(parts)
