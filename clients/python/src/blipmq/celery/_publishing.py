"""Publishing rules that the transport and the backend share."""

from __future__ import annotations

import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TypeVar

from kombu.exceptions import OperationalError

from .._client import Client
from .._errors import Refused, Unavailable
from .._leases import log
from .._payload import GENERATED_ID_PREFIX, Json

T = TypeVar("T")

_scope: ContextVar[tuple[str, Counter[str]] | None] = ContextVar("blipmq_deduplication", default=None)


@contextmanager
def deduplicated(name: str) -> Iterator[None]:
    """Lets the broker discard the tasks that any process has already sent in a block with this name."""
    previous = _scope.set((name, Counter()))
    try:
        yield
    finally:
        _scope.reset(previous)


def dedup_id(message: Json) -> str:
    scope, task_id = _scope.get(), message["properties"].get("correlation_id")
    if scope is None or not task_id:
        return GENERATED_ID_PREFIX + uuid.uuid4().hex
    name, sent = scope
    sent[task_id] += 1
    return f"{GENERATED_ID_PREFIX}{name}-{task_id}-{sent[task_id]}"


def publish(client: Client, topic: str, line: Json, advice: str) -> None:
    """Publishes a message, and adds the advice to the error if it is too large."""
    try:
        client.publish(topic, [line])
    except Refused as refusal:
        if refusal.code != 413:
            raise
        problem = refusal.detail.partition("; split it")[0]
        raise Refused(413, f"{problem}; raise the broker's server.max_message_size_bytes, or {advice}") from None


def insist(what: str, call: Callable[[], T]) -> T:
    """Repeats a call until the broker is back, so that an outage does not fail a finished task."""
    while True:
        try:
            return call()
        except (Unavailable, OperationalError) as error:
            # Kombu wraps a transport's refusals as well as its connection errors.
            if isinstance(error.__cause__, Refused) and error.__cause__.code not in (429, 507):
                raise
            log.warning("cannot %s yet: %s", what, error)
            time.sleep(1)
