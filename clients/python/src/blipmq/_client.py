"""HTTP requests to a broker or a cluster, with open connections and failover."""

from __future__ import annotations

import http.client
import json
import os
import ssl
import threading
import time
import uuid
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple
from urllib.parse import quote, urlencode, urlsplit

from ._errors import BlipError, Refused, Unavailable
from ._payload import GENERATED_ID_PREFIX, Json

DEFAULT_PORT = 7878

# A node that takes longer than this to answer is taken to be down.
ANSWER_SECONDS = 10.0

MAX_PAUSE_SECONDS = 1.0
MAX_IDLE_CONNECTIONS = 16
MAX_BATCH_LINES = 1_000
MAX_BATCH_BYTES = 4 << 20

# The broker's codes for a timeout, a full queue and a shutdown, and a proxy's for a missing broker.
TEMPORARY_CODES = frozenset({408, 429, 502, 503, 504})

NO_GROUP = 410

NETWORK_ERRORS = (OSError, http.client.HTTPException)


class Node(NamedTuple):
    tls: bool
    host: str
    port: int
    prefix: str

    @classmethod
    def parse(cls, address: str, tls: bool) -> Node:
        url = urlsplit(address if "//" in address else "//" + address)
        try:
            port = url.port or {"http": 80, "https": 443}.get(url.scheme, DEFAULT_PORT)
        except ValueError:
            port = 0
        if not port or not url.hostname or url.scheme not in ("", "http", "https", "blip", "blips"):
            raise ValueError(f"{address!r} is not a broker's address; use host:port or https://host:port")
        return cls(tls or url.scheme in ("https", "blips"), url.hostname, port, url.path.rstrip("/"))

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


def path(*parts: str, **query: object) -> str:
    """Builds a path below /api/v1 from names, and leaves out parameters that are None."""
    names = ("+" + part if part in (".", "..") else quote(part, safe="") for part in parts)
    parameters = urlencode({name: value for name, value in query.items() if value is not None}, quote_via=quote)
    return "/" + "/".join(names) + ("?" + parameters if parameters else "")


class Client:
    """The connections to a broker. It is safe to share between threads, and across a fork.

    `address` is `host:port` or a URL; separate a cluster's nodes with commas. The defaults for
    `address` and `api_key` come from BLIPMQ_ADDR and BLIPMQ_API_KEY. `tls` is True for the system's
    certificates, or an SSLContext. Requests are repeated for up to `timeout` seconds; keep that
    below the broker's deduplication window of two minutes.
    """

    def __init__(
        self,
        address: str | Sequence[str] | None = None,
        *,
        api_key: str | None = None,
        tls: bool | ssl.SSLContext = False,
        timeout: float = 30.0,
    ) -> None:
        address = address or os.environ.get("BLIPMQ_ADDR") or f"127.0.0.1:{DEFAULT_PORT}"
        addresses = address.split(",") if isinstance(address, str) else address
        secure = bool(tls) or addresses[0].strip().startswith("blips://")
        self._nodes = [Node.parse(each.strip(), secure) for each in addresses]
        self._current = self._nodes[0]
        self._context = tls if isinstance(tls, ssl.SSLContext) else None
        key = (api_key or os.environ.get("BLIPMQ_API_KEY", "")).strip()
        self._headers = {"Authorization": f"Bearer {key}".encode()} if key else {}
        self._idle: deque[tuple[Node, int, http.client.HTTPConnection]] = deque()
        self.timeout = timeout

    def close(self) -> None:
        """Closes the idle connections. The client opens new ones if it is used again."""
        while (idle := self._pop_idle()) is not None:
            idle[2].close()

    def request(
        self, method: str, target: str, body: Json | bytes | None = None, *, timeout: float | None = None
    ) -> Json:
        """Sends a request that is safe to repeat, and returns the JSON response. Bytes are a batch."""
        headers: dict[str, str | bytes] = dict(self._headers)
        if isinstance(body, bytes):
            headers["Content-Type"] = "application/x-ndjson"
            headers["Blipmq-Deadline-Ms"] = str(int(ANSWER_SECONDS * 500))
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        failure: BlipError | None = None
        for _ in self._attempts(self.timeout if timeout is None else timeout):
            node = self._current
            try:
                return self._exchange(node, method, target, data, headers)
            except Refused as refusal:
                if refusal.code not in TEMPORARY_CODES:
                    raise
                failure = refusal if refusal.code == 429 else Unavailable(f"{node}: {refusal}")
                if refusal.code != 429:
                    self._fail_over(node)
            except NETWORK_ERRORS as error:
                failure = self._unavailable(node, error)
        assert failure is not None
        raise failure

    def publish(self, topic: str, lines: Sequence[Json]) -> list[str]:
        """Publishes batch lines and returns their ids. A repeated request stores no duplicates."""
        ids: list[str] = []
        batch: list[bytes] = []
        size = 0
        for line in lines:
            line["headers"].setdefault("blip-dedup-id", GENERATED_ID_PREFIX + uuid.uuid4().hex)
            text = json.dumps(line, separators=(",", ":")).encode()
            if batch and (len(batch) == MAX_BATCH_LINES or size + len(text) > MAX_BATCH_BYTES):
                ids += self._publish_batch(topic, batch)
                batch, size = [], 0
            batch.append(text)
            size += len(text)
        return ids + self._publish_batch(topic, batch) if batch else ids

    def _publish_batch(self, topic: str, batch: list[bytes]) -> list[str]:
        target = path("topics", topic, "messages", ids="true")
        problem: Json = {}
        for _ in self._attempts(self.timeout):
            runs = self.request("POST", target, b"\n".join(batch))["results"]
            problem = next((run["problem"] for run in runs if "problem" in run), {})
            if not problem:
                return [each for run in runs for each in run["ids"]]
            if problem["code"] not in TEMPORARY_CODES:
                break
        raise Refused(problem["code"], f"{problem['detail']} (other messages of the batch were stored)")

    def events(self, target: str, cancelled: threading.Event | None = None) -> Iterator[Json]:
        """Yields server-sent events. Reconnects for as long as it takes, and resumes by event id.

        Once `cancelled` is set, it ends with the broker's next event or heartbeat.
        """
        cancelled = cancelled or threading.Event()
        headers: dict[str, str | bytes] = {**self._headers, "Accept": "text/event-stream"}
        while not cancelled.is_set():
            node = self._current
            connection = self._connect(node, 6 * ANSWER_SECONDS)
            try:
                connection.request("GET", node.prefix + "/api/v1" + target, headers=headers)
                response = connection.getresponse()
                if response.status != 200:
                    raise self._refusal(node, response, response.read())
                event_id = b""
                for line in response:
                    name, _, value = line.rstrip(b"\r\n").partition(b": ")
                    if not line.endswith(b"\n") or cancelled.is_set():
                        break
                    if name == b"id":
                        event_id = value
                    elif event_id:
                        headers["Last-Event-ID"] = event_id
                    if name == b"data":
                        yield json.loads(value)
            except Refused as refusal:
                if refusal.code not in TEMPORARY_CODES:
                    raise
                self._fail_over(node)
            except NETWORK_ERRORS as error:
                self._unavailable(node, error)
            finally:
                connection.close()
            cancelled.wait(MAX_PAUSE_SECONDS / 2)

    def _attempts(self, timeout: float) -> Iterator[None]:
        """Yields at once for each node and a stale connection, and then with growing pauses."""
        deadline = time.monotonic() + timeout
        for _ in range(len(self._nodes) + 1):
            yield
        pause = 0.05
        while time.monotonic() + pause < deadline:
            time.sleep(pause)
            pause = min(2 * pause, MAX_PAUSE_SECONDS)
            yield

    def _exchange(
        self, node: Node, method: str, target: str, data: bytes | None, headers: Mapping[str, str | bytes]
    ) -> Json:
        connection = self._take(node)
        try:
            connection.request(method, node.prefix + "/api/v1" + target, data, headers)
            response = connection.getresponse()
            text = response.read()
        except BaseException:
            connection.close()
            raise
        if response.will_close or len(self._idle) >= MAX_IDLE_CONNECTIONS:
            connection.close()
        else:
            self._idle.append((node, os.getpid(), connection))
        if response.status >= 300:
            raise self._refusal(node, response, text)
        try:
            answer: Json = json.loads(text) if text else {}
        except ValueError:
            raise BlipError(f"{node} does not answer like a BlipMQ broker; check the address") from None
        return answer

    def _refusal(self, node: Node, response: http.client.HTTPResponse, text: bytes) -> Refused:
        if response.status == 307:
            leader = Node.parse(response.getheader("Location", "").partition("/api/v1")[0], node.tls)
            self._current = leader
            return Refused(503, f"the leader is {leader}")
        try:
            detail = str(json.loads(text)["detail"])
        except (ValueError, KeyError, TypeError):
            detail = f"HTTP status {response.status} from {node}"
        if response.status == 401:
            detail += "; set BLIPMQ_API_KEY, or pass api_key"
        refusal = Refused(response.status, detail)
        refusal._from_proxy = "problem+json" not in response.getheader("Content-Type", "")
        return refusal

    def _unavailable(self, node: Node, error: Exception) -> Unavailable:
        """Moves on to the next node, and returns the error to raise if none answers."""
        if isinstance(error, ssl.SSLCertVerificationError):
            raise BlipError(
                f"the certificate of {node} is not trusted: {error.verify_message};"
                " pass tls=ssl.create_default_context(cafile=...)"
            ) from error
        self._fail_over(node)
        return Unavailable(f"no answer from the broker at {node} ({error}); start it, or set BLIPMQ_ADDR and tls")

    def _fail_over(self, node: Node) -> None:
        self.close()
        if self._current == node:
            place = self._nodes.index(node) if node in self._nodes else -1
            self._current = self._nodes[(place + 1) % len(self._nodes)]

    def _take(self, node: Node) -> http.client.HTTPConnection:
        while (idle := self._pop_idle()) is not None:
            # A forked process must not use its parent's sockets.
            if idle[:2] == (node, os.getpid()):
                return idle[2]
            idle[2].close()
        return self._connect(node, ANSWER_SECONDS)

    def _pop_idle(self) -> tuple[Node, int, http.client.HTTPConnection] | None:
        try:
            return self._idle.pop()
        except IndexError:
            return None

    def _connect(self, node: Node, timeout: float) -> http.client.HTTPConnection:
        if not node.tls:
            return http.client.HTTPConnection(node.host, node.port, timeout=timeout)
        self._context = self._context or ssl.create_default_context()
        return http.client.HTTPSConnection(node.host, node.port, timeout=timeout, context=self._context)
