"""The standard library's HTTP connections, without two costs that dominate a small request."""

from __future__ import annotations

import http.client
import re
import ssl
from typing import Any

# The head of a successful response that has a length and leaves the connection open.
_USUAL_HEAD = re.compile(
    rb"HTTP/1\.1 200 OK\r\n"
    rb"(?:(?:content-length: (\d{1,12})|(?!connection:|content-length:|transfer-encoding:)[\w-]+:[^\r\n]*)\r\n)+\r\n",
    re.IGNORECASE,
)
_NO_HEADERS = http.client.HTTPMessage()
_LARGE_BYTES = 1 << 20


class _Response(http.client.HTTPResponse):
    """Skips the headers of a usual response. The standard parser, which is one for e-mail, reads any other."""

    def begin(self) -> None:
        head = _USUAL_HEAD.match(self.fp.peek())
        if head is None or head[1] is None:
            super().begin()
            return
        self.fp.read(head.end())
        self.version, self.reason = 11, "OK"
        self.status = self.code = 200
        self.headers = self.msg = _NO_HEADERS
        self.length = int(head[1])
        self.chunked = self.will_close = False


class Connection(http.client.HTTPConnection):
    """Sends a request's head and body in one write, so that the broker wakes up once."""

    response_class = _Response
    _parts: list[bytes] | None = None

    def endheaders(self, message_body: Any = None, *, encode_chunked: bool = False) -> None:  # noqa: ANN401
        parts = self._parts = []
        try:
            super().endheaders(message_body, encode_chunked=encode_chunked)
        finally:
            self._parts = None
        request = b"".join(parts)
        try:
            self.send(request)
        except (BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
            # The broker cuts a slow upload short after refusing it. Its response says why.
            if len(request) < _LARGE_BYTES:
                raise

    def send(self, data: Any) -> None:  # noqa: ANN401 - the base class takes many types
        if self._parts is None:
            super().send(data)
        else:
            self._parts.append(data)


class TlsConnection(Connection, http.client.HTTPSConnection):
    """The same over TLS."""
