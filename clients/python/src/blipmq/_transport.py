"""Single HTTP requests to a broker or a cluster, with open connections and failover."""

from __future__ import annotations

import functools
import json
import os
import re
import socket
import ssl
import time
import weakref
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple, TypeVar

from ._background import PerProcess, Pool
from ._errors import BlipError, Refused, Unavailable, Unconfirmed, WrongAnswer
from ._http import READ_BYTES, Response, encode_request, write
from ._link import DEFAULT_PORT, Link, Node, link_for
from ._payload import Json
from ._tokens import TokenSource

T = TypeVar("T")

# A node that takes longer than this to answer is taken to be down.
ANSWER_SECONDS = 10.0

MAX_PAUSE_SECONDS = 1.0

# A redirect leads past the load balancer, which would close the connections to a machine that has vanished.
# With these options, the kernel does so after ten seconds. macOS has TCP_KEEPALIVE in place of TCP_KEEPIDLE.
PROBES = {"TCP_KEEPIDLE": 5, "TCP_KEEPALIVE": 5, "TCP_KEEPINTVL": 1, "TCP_KEEPCNT": 5, "TCP_USER_TIMEOUT": 10_000}

# The broker's codes for a timeout, a full queue and a shutdown, and a proxy's for a missing broker.
TEMPORARY_CODES = frozenset({408, 429, 502, 503, 504})


@functools.lru_cache(maxsize=32)
def _host_header(node: Node) -> str:
    return node._replace(host=node.host.encode("idna").decode()).authority.removesuffix(":443" if node.tls else ":80")


def worker_name() -> str:
    """Names this process among a group's workers, in characters that a header can hold."""
    name = os.environ.get("BLIPMQ_WORKER_NAME") or f"{socket.gethostname()}:{os.getpid()}"
    return re.sub(r"[^ -~]", "?", name.strip()[:255])


def is_temporary(error: Exception) -> bool:
    if isinstance(error, Refused):
        return error.code in TEMPORARY_CODES
    return isinstance(error, Unavailable) and not isinstance(error, Unconfirmed)


def is_outage(error: BaseException) -> bool:
    """Tells whether no broker has answered. After a first success, streams, receives and settlements outlast that.

    A proxy answers 404 or 5xx while its broker restarts.
    """
    if isinstance(error, Refused):
        return error._from_proxy and (error.code == 404 or error.code >= 500)
    return isinstance(error, (Unavailable, WrongAnswer))


def pause_seconds(pauses: int) -> float:
    """Returns the pause before the next attempt, after this many earlier pauses."""
    return min(0.05 * (1 << min(pauses, 10)), MAX_PAUSE_SECONDS)


def _turned_away(status: int, text: str, *, from_proxy: bool = False) -> Unavailable:
    error = Unavailable(text)
    error._status, error._from_proxy = status, from_proxy
    return error


def batch_headers(wait_seconds: float | None) -> dict[str, str]:
    """`wait_seconds` is how long the broker may wait for room; None for the route that never waits."""
    headers = {"Content-Type": "application/x-ndjson"}
    if wait_seconds is not None:
        headers["Blipmq-Deadline-Ms"] = str(int(wait_seconds * 1000))
    return headers


class Request(NamedTuple):
    method: str
    target: str
    data: bytes | None
    headers: dict[str, str]

    def encode(self, node: Node, key: str) -> bytes:
        method, target, data, headers = self
        headers = {"Authorization": f"Bearer {key}", **headers} if key else headers
        return encode_request(method, f"{node.prefix}/api/v1{target}", _host_header(node), headers, data)


class Sent(NamedTuple):
    """A request whose response has not been read."""

    node: Node
    sock: socket.socket
    key: str


# The transports that were given no address.
_defaults: weakref.WeakSet[Transport] = weakref.WeakSet()


def reread_default_address() -> None:
    """Points the clients that were given no address at what BLIPMQ_ADDR names now."""
    for each in list(_defaults):
        each.set_address(None)


class Transport:
    """A client's nodes, credentials and connections. It is internal, and any module of the package may use it."""

    def __init__(
        self,
        address: str | Sequence[str] | None,
        credential: str | TokenSource,
        tls: bool | ssl.SSLContext,
        cert: tuple[str, str | None] | None,
        keeper: bool,
    ) -> None:
        self.secure = bool(tls or cert)
        self.context = tls if isinstance(tls, ssl.SSLContext) else None
        self.cert = cert and (os.path.abspath(cert[0]), cert[1] and os.path.abspath(cert[1]))
        if cert:
            self.tls_context().load_cert_chain(*cert)
        self.own_context = isinstance(tls, ssl.SSLContext)
        self.keeper = keeper
        self.credentials = credential, self.context
        self.answer_seconds = ANSWER_SECONDS
        self.set_address(address)
        if not address:
            _defaults.add(self)

    def set_address(self, address: str | Sequence[str] | None) -> None:
        address = address or os.environ.get("BLIPMQ_ADDR") or f"127.0.0.1:{DEFAULT_PORT}"
        addresses = address.split(",") if isinstance(address, str) else address
        secure = self.secure or addresses[0].strip().startswith("blips://")
        self.nodes = [Node.parse(each.strip(), secure) for each in addresses]
        self.identity = (tuple(self.nodes), *self.credentials)
        self.links = PerProcess(functools.partial(link_for, self.identity))

    @property
    def current(self) -> Node:
        return self.link.current or self.nodes[0]

    @property
    def link(self) -> Link:
        return self.links.get()

    def key(self, seconds: float) -> str:
        """Returns the API key, or a token, for which it waits up to that long. Raises Unavailable."""
        link = self.link
        try:
            return link.renewal.token(seconds) if link.renewal else str(self.credentials[0])
        except Unavailable:
            link.is_failing = True
            raise

    def accepted(self, key: str) -> None:
        """Notes a successful response to a request with that key."""
        link = self.link
        link.is_failing, link.turned_away = False, None
        if link.renewal:
            link.renewal.accepted(key)

    async def in_thread(self, call: Callable[[], T], timeout: float, pool: Pool | None = None) -> T:
        """Runs a blocking call outside the event loop, and outside the application's own thread pool."""
        # The keeper process imports this module, and is much smaller without asyncio.
        import asyncio

        future = (pool or self.link.calling).call(call)
        answer = asyncio.wrap_future(future)
        try:
            # In an outage, calls would otherwise queue up and each use the whole timeout in turn.
            await asyncio.wait([answer], timeout=max(timeout, ANSWER_SECONDS))
            while not answer.done():
                if self.link.is_failing and future.cancel():
                    if (renewal := self.link.renewal) and not renewal.latest():
                        raise Unavailable(renewal.problem)
                    raise Unavailable(f"no answer from the broker at {self.current}; start it, or set BLIPMQ_ADDR")
                await asyncio.wait([answer], timeout=MAX_PAUSE_SECONDS)
            return answer.result()
        finally:
            answer.cancel()

    def attempts(self, timeout: float) -> Iterator[None]:
        """Yields at once for each node and a stale connection, and then with growing pauses."""
        deadline = time.monotonic() + timeout
        for _ in range(len(self.nodes) + 1):
            yield
        pauses = 0
        while time.monotonic() + pause_seconds(pauses) < deadline:
            time.sleep(pause_seconds(pauses))
            pauses += 1
            yield

    def send(self, method: str, target: str, body: Json | bytes | None = None, seconds: float = 0) -> Sent:
        """Sends a request once, to the current node. `seconds` replaces the usual time for an answer."""
        headers = batch_headers(self.answer_seconds / 2) if isinstance(body, bytes) else {}
        if "/receive?" in target:
            headers["Blipmq-Worker"] = worker_name()
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        return self.send_request(Request(method, target, data, headers), seconds or self.answer_seconds)

    def send_request(self, request: Request, seconds: float, *, at_most_once: bool = False) -> Sent:
        """With `at_most_once`, the caller cannot repeat the request, so a stale connection must not get it."""
        key, node = self.key(seconds), self.current
        data, sock = request.encode(node, key), self.link.take(node, only_open=at_most_once)
        try:
            sock = sock or self.connect(node, seconds)
            if sock.gettimeout() != seconds:
                sock.settimeout(seconds)
            write(sock, data)
        except BaseException as error:
            if sock:
                sock.close()
            if isinstance(error, OSError):
                raise self.unavailable(node, error) from None
            raise
        return Sent(node, sock, key)

    def read(self, sent: Sent) -> Json:
        """Reads a response. Raises Unavailable after moving on to the next node."""
        (node, sock, key), response = sent, Response()
        try:
            while not response.is_complete:
                response.feed(sock.recv(READ_BYTES))
        except BaseException as error:
            sock.close()
            if isinstance(error, OSError):
                silence, earlier = self.unavailable(node, error), self.link.turned_away
                # The node has taken the request, so it runs, and its last answer says more than its silence.
                if earlier and earlier[0] == node:
                    silence = Unavailable(f"{node}: {earlier[1]} (then no answer: {error})")
                raise silence from None
            raise
        if response.will_close:
            sock.close()
        else:
            self.link.put_back(node, sock)
        text = response.take()
        if response.status >= 300:
            raise self.failure(node, response.status, response.headers, text, key)
        self.accepted(key)
        try:
            answer: Json = json.loads(text.decode()) if text else {}
        except ValueError:
            raise WrongAnswer(f"{node} does not answer like a BlipMQ broker; check the address") from None
        return answer

    def failure(self, node: Node, status: int, headers: Mapping[str, str], text: bytes, key: str) -> BlipError:
        """Returns the error for the response to a request with that key, and moves on if another node may do better."""
        if status == 307:
            try:
                self.link.current = Node.parse(headers.get("location", "").partition("/api/v1")[0], node.tls)
            except ValueError:
                return WrongAnswer(f"{node} redirects to something other than a broker; check the address")
            return _turned_away(status, f"{node}: the leader is {self.current}")
        try:
            problem = json.loads(text)
            detail, subcode = str(problem["detail"]), problem.get("subcode")
        except (ValueError, KeyError, TypeError):
            detail, subcode = f"HTTP status {status} from {node}", None
        from_proxy = "problem+json" not in headers.get("content-type", "")
        self.link.turned_away = (node, detail) if status == 503 and not from_proxy else None
        if status in TEMPORARY_CODES and status != 429:
            self._fail_over(node)
            return _turned_away(status, f"{node}: {detail}", from_proxy=from_proxy)
        if status == 401 and (renewal := self.link.renewal):
            if renewal.outlasts(key, detail, subcode):
                return _turned_away(status, renewal.problem)
        elif status == 401:
            detail += "; set BLIPMQ_API_KEY, or pass api_key, token or token_file"
        refusal = Refused(status, detail)
        refusal._from_proxy = from_proxy
        return refusal

    def unavailable(self, node: Node, error: Exception) -> Unavailable:
        """Moves on to the next node, and returns the error to raise if none answers."""
        if isinstance(error, ssl.SSLCertVerificationError):
            raise BlipError(
                f"the certificate of {node} is not trusted: {error.verify_message};"
                " pass tls=ssl.create_default_context(cafile=...)"
            ) from error
        self._fail_over(node)
        return Unavailable(f"no answer from the broker at {node} ({error}); start it, or set BLIPMQ_ADDR and tls")

    def _fail_over(self, node: Node) -> None:
        self.link.close_idle()
        self.link.is_failing = True
        if self.current == node:
            place = self.nodes.index(node) if node in self.nodes else -1
            self.link.current = self.nodes[(place + 1) % len(self.nodes)]

    def connect(self, node: Node, timeout: float) -> socket.socket:
        sock = socket.create_connection((node.host, node.port), self.connect_seconds(node, timeout))
        try:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.probe_if_redirected(node, sock)
            if node.tls:
                sock = self.tls_context().wrap_socket(sock, server_hostname=node.host)
                if certificate := sock.getpeercert(True):
                    self.link.certificates |= {certificate}
            sock.settimeout(timeout)
        except BaseException:
            sock.close()
            raise
        return sock

    def connect_seconds(self, node: Node, timeout: float) -> float:
        """A node that only a redirect has named soon gives way to the given addresses."""
        return timeout if node in self.nodes else min(timeout, ANSWER_SECONDS / 2)

    def probe_if_redirected(self, node: Node, sock: socket.socket | None) -> None:
        if sock and node not in self.nodes:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for name, value in PROBES.items():
                with suppress(AttributeError, OSError):
                    sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)

    def tls_context(self) -> ssl.SSLContext:
        self.context = self.context or ssl.create_default_context()
        return self.context
