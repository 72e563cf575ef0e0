"""HTTP requests to a broker or a cluster, with open connections and failover."""

from __future__ import annotations

import functools
import http.client
import json
import os
import re
import socket
import ssl
import threading
import time
import weakref
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple, TypeVar
from urllib.parse import quote, urlsplit

from ._background import PerProcess
from ._errors import BlipError, Refused, Unavailable, WrongAnswer
from ._http import Connection, TlsConnection
from ._link import Link, link_for
from ._payload import GENERATED_ID_PREFIX, Duration, Json, millis

T = TypeVar("T")

DEFAULT_PORT = 7878

# A node that takes longer than this to answer is taken to be down.
ANSWER_SECONDS = 10.0

MAX_PAUSE_SECONDS = 1.0
MAX_BATCH_LINES = 1_000
MAX_BATCH_BYTES = 4 << 20

# The broker's codes for a timeout, a full queue and a shutdown, and a proxy's for a missing broker.
TEMPORARY_CODES = frozenset({408, 429, 502, 503, 504})

NO_GROUP = 410

NETWORK_ERRORS = (OSError, http.client.HTTPException)

_UNRESERVED = re.compile(r"[A-Za-z0-9_.~-]*")
_to_json = json.JSONEncoder(separators=(",", ":")).encode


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

    @property
    def authority(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else str(self)

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://{self.authority}{self.prefix}"

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


def path(*parts: str, **query: object) -> str:
    """Builds a path below /api/v1 from names, and leaves out parameters that are None."""
    names = ["+" + part if part in (".", "..") else _quoted(part) for part in parts]
    parameters = [f"{name}={_quoted(str(value))}" for name, value in query.items() if value is not None]
    return "/" + "/".join(names) + ("?" + "&".join(parameters) if parameters else "")


def _quoted(text: str) -> str:
    return text if _UNRESERVED.fullmatch(text) else quote(text, safe="")


def worker_name() -> str:
    """Names this process among a group's workers, in characters that a header can hold."""
    name = os.environ.get("BLIPMQ_WORKER_NAME") or f"{socket.gethostname()}:{os.getpid()}"
    return re.sub(r"[^ -~]", "?", name.strip()[:255])


def is_temporary(error: BlipError) -> bool:
    return isinstance(error, Unavailable) or (isinstance(error, Refused) and error.code in TEMPORARY_CODES)


def member(answer: Json, name: str) -> Any:  # noqa: ANN401 - JSON can hold any value
    """Returns a member that every answer of the broker has, and a proxy's own answer lacks."""
    if not isinstance(answer, dict) or name not in answer:
        raise WrongAnswer("the server does not answer like a BlipMQ broker; check the address")
    return answer[name]


class Sent(NamedTuple):
    """A request whose response has not been read."""

    node: Node
    connection: http.client.HTTPConnection


# The clients that were given no address.
_default_clients: weakref.WeakSet[Client] = weakref.WeakSet()


def reread_default_address() -> None:
    """Points the clients that were given no address at what BLIPMQ_ADDR names now."""
    for client in list(_default_clients):
        client._set_address(None)


class Client:
    """The connections to a broker. It is safe to share between threads, and across a fork.

    `address` is `host:port` or a URL; separate a cluster's nodes with commas. The defaults for
    `address` and `api_key` come from BLIPMQ_ADDR and BLIPMQ_API_KEY. `tls` is True for the system's
    certificates, or an SSLContext. Requests are repeated for up to `timeout` seconds; keep that
    below the broker's deduplication window of two minutes.

    `cert` names the files of a client certificate and its key. With `keeper=False`, workers start
    no process that extends their leases while a handler holds the GIL.
    """

    def __init__(
        self,
        address: str | Sequence[str] | None = None,
        *,
        api_key: str | None = None,
        tls: bool | ssl.SSLContext = False,
        timeout: float = 30.0,
        cert: tuple[str, str | None] | None = None,
        keeper: bool = True,
    ) -> None:
        self._secure = bool(tls or cert)
        self._context = tls if isinstance(tls, ssl.SSLContext) else None
        key = (api_key or os.environ.get("BLIPMQ_API_KEY", "")).strip()
        self._headers = {"Authorization": f"Bearer {key}".encode()} if key else {}
        self._cert = cert and (os.path.abspath(cert[0]), cert[1] and os.path.abspath(cert[1]))
        if cert:
            self._tls_context().load_cert_chain(*cert)
        self._own_context = isinstance(tls, ssl.SSLContext)
        self._keeper = keeper
        self._credentials = key, self._context
        self._answer_seconds = ANSWER_SECONDS
        self.timeout = timeout
        self._set_address(address)
        if not address:
            _default_clients.add(self)

    def _set_address(self, address: str | Sequence[str] | None) -> None:
        address = address or os.environ.get("BLIPMQ_ADDR") or f"127.0.0.1:{DEFAULT_PORT}"
        addresses = address.split(",") if isinstance(address, str) else address
        secure = self._secure or addresses[0].strip().startswith("blips://")
        self._nodes = [Node.parse(each.strip(), secure) for each in addresses]
        self._identity = (tuple(self._nodes), *self._credentials)
        self._links = PerProcess(functools.partial(link_for, self._identity))

    @property
    def _current(self) -> Node:
        return self._link.current or self._nodes[0]

    def close(self) -> None:
        """Closes the idle connections. The client opens new ones if it is used again."""
        self._link.close_idle()

    def token(self, topics: str | Sequence[str], *, ttl: Duration = 3600) -> str:
        """Returns a token with which a browser can read these topics or patterns for `ttl` seconds."""
        body = {"topics": [topics] if isinstance(topics, str) else list(topics), "ttl_ms": millis(ttl)}
        try:
            return str(member(self.request("POST", "/tokens", body), "token"))
        except Refused as refusal:
            if refusal.code == 404:
                raise Refused(404, f"{refusal}; tokens require a broker newer than 1.0.0") from None
            raise

    async def atoken(self, topics: str | Sequence[str], *, ttl: Duration = 3600) -> str:
        """Like `token`, for async code."""
        return await self._in_thread(lambda: self.token(topics, ttl=ttl))

    def request(
        self, method: str, target: str, body: Json | bytes | None = None, *, timeout: float | None = None
    ) -> Json:
        """Sends a request that is safe to repeat, and returns the JSON response. Bytes are a batch."""
        failure: BlipError | None = None
        for _ in self._attempts(self.timeout if timeout is None else timeout):
            try:
                return self._read(self._send(method, target, body))
            except BlipError as error:
                if not is_temporary(error):
                    raise
                failure = error
        assert failure is not None
        raise failure

    def publish(self, topic: str, lines: Sequence[Json], *, timeout: float | None = None) -> list[str]:
        """Publishes batch lines and returns their ids. A repeated request stores no duplicates."""
        texts = []
        for line in lines:
            line["headers"].setdefault("blip-dedup-id", GENERATED_ID_PREFIX + os.urandom(16).hex())
            texts.append(_to_json(line).encode())
        ids: list[str | None] = [None] * len(texts)
        try:
            for batch in _batches(texts):
                self._publish_batch(topic, texts, batch, ids, self.timeout if timeout is None else timeout)
        except BlipError as error:
            error._ids = ids
            if len(ids) > 1:
                text = f"{error} ({len(ids) - ids.count(None)} of {len(ids)} items are confirmed as stored)"
                error.args = (*error.args[:-1], text)
                if isinstance(error, Refused):
                    error.detail = text
            raise
        return [each for each in ids if each is not None]

    def _publish_unique(self, topic: str, line: Json) -> tuple[str, bool | None]:
        """Publishes a line with the caller's deduplication id. Returns its id, and whether it was a duplicate."""
        [run] = self._publish_batch(topic, [_to_json(line).encode()], [0], [None], self.timeout)
        # A duplicate has no offset, but neither has a delayed message.
        is_delayed = line.get("delay_ms") or "blip-deliver-at" in line["headers"]
        return run["ids"][0], "offset" not in run and run.get("duplicate", None if is_delayed else True)

    def _publish_batch(
        self, topic: str, texts: list[bytes], batch: list[int], ids: list[str | None], timeout: float
    ) -> list[Json]:
        """Publishes the texts whose indexes are in `batch`, and fills in their ids. Returns the last answer's runs."""
        target = path("topics", topic, "messages", ids="true")
        problem: Json = {}
        for _ in self._attempts(timeout):
            try:
                answer = self.request("POST", target, b"\n".join(texts[index] for index in batch), timeout=timeout)
            except Refused as refusal:
                # The broker counts the lines of one request, from 1.
                line = re.search(r"\bline (\d+)", refusal.detail)
                if line and len(texts) > 1 and int(line[1]) <= len(batch):
                    refusal.detail = refusal.detail.replace(line[0], f"the item at index {batch[int(line[1]) - 1]}", 1)
                raise
            runs: list[Json] = member(answer, "results")
            confirmed = [each for run in runs for each in ([None] * run["count"] if "problem" in run else run["ids"])]
            for index, each in zip(batch, confirmed, strict=True):
                ids[index] = each
            batch = [index for index in batch if ids[index] is None]
            if not batch:
                return runs
            problem = next(run["problem"] for run in runs if "problem" in run)
            if problem["code"] not in TEMPORARY_CODES:
                break
        raise Refused(problem["code"], f"the item at index {batch[0]}: {problem['detail']}")

    def events(self, target: str, cancelled: threading.Event | None = None) -> Iterator[Json]:
        """Yields server-sent events. Reconnects for as long as it takes, and resumes by event id.

        Once `cancelled` is set, it ends with the broker's next event or heartbeat.
        """
        from ._events import EventStream

        return EventStream(self, target, cancelled).read()

    @property
    def _link(self) -> Link:
        return self._links.get()

    async def _in_thread(self, call: Callable[[], T]) -> T:
        """Runs a blocking call outside the event loop, and outside the application's own thread pool."""
        # The keeper process imports this module, and is much smaller without asyncio.
        import asyncio

        future = self._link.calling.call(call)
        answer = asyncio.wrap_future(future)
        try:
            # In an outage, calls would otherwise queue up and each use the whole timeout in turn.
            await asyncio.wait([answer], timeout=max(self.timeout, ANSWER_SECONDS))
            while not answer.done():
                if self._link.is_failing and future.cancel():
                    raise Unavailable(f"no answer from the broker at {self._current}; start it, or set BLIPMQ_ADDR")
                await asyncio.wait([answer], timeout=MAX_PAUSE_SECONDS)
            return answer.result()
        finally:
            answer.cancel()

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

    def _send(self, method: str, target: str, body: Json | bytes | None = None, seconds: float = 0) -> Sent:
        """Sends a request once, to the current node. `seconds` replaces the usual time for an answer."""
        headers: dict[str, str | bytes] = dict(self._headers)
        if "/receive?" in target:
            headers["Blipmq-Worker"] = worker_name()
        if isinstance(body, bytes):
            headers["Content-Type"] = "application/x-ndjson"
            headers["Blipmq-Deadline-Ms"] = str(int(self._answer_seconds * 500))
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        node, link, seconds = self._current, self._link, seconds or self._answer_seconds
        idle = link.take(node)
        connection = idle or self._connect(node, seconds)
        try:
            if idle is None:
                connection.connect()
                if isinstance(connection.sock, ssl.SSLSocket) and (certificate := connection.sock.getpeercert(True)):
                    link.certificates |= {certificate}
            elif connection.sock.gettimeout() != seconds:
                connection.sock.settimeout(seconds)
            connection.request(method, node.prefix + "/api/v1" + target, data, headers)
        except BaseException as error:
            connection.close()
            if isinstance(error, NETWORK_ERRORS):
                raise self._unavailable(node, error) from None
            raise
        return Sent(node, connection)

    def _read(self, sent: Sent) -> Json:
        """Reads a response. Raises Unavailable after moving on to the next node."""
        node, connection = sent
        try:
            response = connection.getresponse()
            text = response.read()
        except BaseException as error:
            connection.close()
            if isinstance(error, NETWORK_ERRORS):
                raise self._unavailable(node, error) from None
            raise
        link = self._link
        if response.will_close:
            connection.close()
        else:
            link.put_back(node, connection)
        if response.status >= 300:
            raise self._failure(node, response.status, response.headers, text)
        link.is_failing = False
        try:
            answer: Json = json.loads(text) if text else {}
        except ValueError:
            raise WrongAnswer(f"{node} does not answer like a BlipMQ broker; check the address") from None
        return answer

    def _failure(self, node: Node, status: int, headers: http.client.HTTPMessage, text: bytes) -> BlipError:
        """Returns the error for a response, and moves on if another node may answer better."""
        if status == 307:
            try:
                self._link.current = Node.parse(headers.get("Location", "").partition("/api/v1")[0], node.tls)
            except ValueError:
                return WrongAnswer(f"{node} redirects to something other than a broker; check the address")
            return Unavailable(f"{node}: the leader is {self._current}")
        try:
            detail = str(json.loads(text)["detail"])
        except (ValueError, KeyError, TypeError):
            detail = f"HTTP status {status} from {node}"
        if status in TEMPORARY_CODES and status != 429:
            self._fail_over(node)
            return Unavailable(f"{node}: {detail}")
        if status == 401:
            detail += "; set BLIPMQ_API_KEY, or pass api_key"
        refusal = Refused(status, detail)
        refusal._from_proxy = "problem+json" not in headers.get("Content-Type", "")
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
        self._link.is_failing = True
        if self._current == node:
            place = self._nodes.index(node) if node in self._nodes else -1
            self._link.current = self._nodes[(place + 1) % len(self._nodes)]

    def _connect(self, node: Node, timeout: float) -> http.client.HTTPConnection:
        if not node.tls:
            return Connection(node.host, node.port, timeout=timeout)
        return TlsConnection(node.host, node.port, timeout=timeout, context=self._tls_context())

    def _tls_context(self) -> ssl.SSLContext:
        self._context = self._context or ssl.create_default_context()
        return self._context


def _batches(texts: list[bytes]) -> Iterator[list[int]]:
    """Yields the indexes of the lines for each request."""
    batch: list[int] = []
    size = 0
    for index, text in enumerate(texts):
        if batch and (len(batch) == MAX_BATCH_LINES or size + len(text) > MAX_BATCH_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(index)
        size += len(text)
    if batch:
        yield batch
