"""Applies the option TIMEOUT to all the requests of one call together."""

from __future__ import annotations

import math
import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from .._client import Client
from .._payload import Json
from .._transport import Sent, Transport

MIN_ANSWER_SECONDS = 0.05

_deadline: ContextVar[float | None] = ContextVar("blipmq_deadline", default=None)


@contextmanager
def within(seconds: float | None) -> Iterator[None]:
    """Limits the requests in the block, unless an outer block has a limit. `math.inf` leaves the client's own."""
    outer = _deadline.get()
    previous = _deadline.set(time.monotonic() + seconds if outer is None and seconds else outer)
    try:
        yield
    finally:
        _deadline.reset(previous)


def _seconds_left() -> float:
    return (_deadline.get() or math.inf) - time.monotonic()


class _DeadlineTransport(Transport):
    """Keeps the limit of `within`, whether the broker refuses connections or stays silent."""

    def attempts(self, timeout: float) -> Iterator[None]:
        left = _seconds_left()
        for _ in super().attempts(left if timeout and left < math.inf else timeout):
            yield
            if _seconds_left() <= 0:
                return

    def send(self, method: str, target: str, body: Json | bytes | None = None, seconds: float = 0) -> Sent:
        # A silent node must leave time for the others.
        share = max(MIN_ANSWER_SECONDS, _seconds_left() / len(self.nodes))
        return super().send(method, target, body, min(seconds or self.answer_seconds, share))


class DeadlineClient(Client):
    _transport_type = _DeadlineTransport
