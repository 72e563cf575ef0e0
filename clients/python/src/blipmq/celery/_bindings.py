"""Shares the bindings of durable queues between processes.

Each exchange has a topic with a message for every bind and unbind. Those messages are history, so
a consumer announces its bindings again when they are old or gone.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from typing import NamedTuple

from .._client import Client
from .._errors import Refused, Reject
from .._keyed import KeyedReader, Query
from .._payload import Message, encode
from ._options import Options

KEY = "binding"
CACHE_SECONDS = 5.0
RENEW_SECONDS = 24 * 3600.0


class Binding(NamedTuple):
    exchange_type: str
    routing_key: str
    queue: str


class SharedBindings:
    """Thread-safe. A process whose API key may not use these topics knows only its own bindings."""

    def __init__(self, client: Callable[[], Client], options: Options) -> None:
        self._client = client
        self._options = options
        self._cache: dict[str, tuple[float, dict[Binding, float]]] = {}

    def of(self, exchange: str, *, cached: bool) -> dict[Binding, float]:
        """Returns an exchange's bindings, each with the time of its last announcement."""
        expires, bindings = self._cache.get(exchange, (0.0, {}))
        if not cached or time.monotonic() >= expires:
            bindings = self._read(exchange)
            self._cache[exchange] = (time.monotonic() + CACHE_SECONDS, bindings)
        return bindings

    def add(self, exchange: str, binding: Binding) -> None:
        if time.time() - self.of(exchange, cached=False).get(binding, 0) > RENEW_SECONDS:
            self._write(exchange, binding, bound=True)

    def remove(self, exchange: str, queue: str, routing_key: str) -> None:
        for binding in self.of(exchange, cached=False):
            if (binding.queue, binding.routing_key) == (queue, routing_key):
                self._write(exchange, binding, bound=False)

    def _read(self, exchange: str) -> dict[Binding, float]:
        bindings: dict[Binding, float] = {}
        reader, topic = KeyedReader(self._client()), self._options.topic("bindings", exchange)
        try:
            # Most exchanges have no such topic, and the broker would log each attempt to read it.
            for fields in reader.read(topic) if reader.newest([Query(topic, KEY)])[0] else ():
                with contextlib.suppress(Reject, KeyError, TypeError, ValueError):
                    change = Message(fields).data
                    if change["bound"]:
                        bindings[Binding(*change["binding"])] = float(change["at"])
                    else:
                        del bindings[Binding(*change["binding"])]
        except Refused as refusal:
            if refusal.code != 403:
                raise
        return bindings

    def _write(self, exchange: str, binding: Binding, *, bound: bool) -> None:
        line = encode({"binding": binding, "bound": bound, "at": time.time()}, None, KEY)
        try:
            self._client().publish(self._options.topic("bindings", exchange), [line])
        except Refused as refusal:
            # A worker must start on a full broker, to drain it. It announces the binding later.
            if not bound and refusal.code != 403:
                raise
        self._cache.pop(exchange, None)
