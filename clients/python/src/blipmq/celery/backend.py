"""Keeps Celery's results as messages.

Each state of a task is a message whose key names the task, and the newest one counts. The messages
are spread over a fixed set of topics, so that a lookup searches few of them. Nobody subscribes to
these topics, so the broker treats results as history and drops the oldest when space is short.
"""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable, Iterator, Sequence
from datetime import datetime
from typing import Any

from celery import states
from celery.backends.base import KeyValueStoreBackend
from celery.exceptions import TimeoutError as ResultTimeout
from kombu.utils.encoding import ensure_bytes

from .._client import path
from .._errors import Refused, Unavailable
from .._leases import log
from .._payload import Json, Message, encode, set_times
from ._urls import client_for

STATE = "celery-state"
FORGOTTEN = "FORGOTTEN"


class Backend(KeyValueStoreBackend):
    """The result backend for `blipmq://` and `blipmqs://` URLs."""

    supports_autoexpire = True

    def __init__(self, url: str | None = None, **options: Any) -> None:
        super().__init__(url=url, **options)
        self._urls = (url or "blipmq://").split(";")
        self._client = client_for(self._urls, self.app.conf.broker_use_ssl)

    def __reduce__(self, args: tuple[object, ...] = (), kwargs: Json | None = None) -> Any:
        return super().__reduce__(args, {**(kwargs or {}), "url": self.url})

    def as_uri(self, include_password: bool = False) -> str:
        scheme, _, rest = self._urls[0].partition("://")
        return ";".join(self._urls) if include_password else f"{scheme}://{rest.rpartition('@')[2]}"

    def exception_safe_to_retry(self, exc: BaseException) -> bool:
        return isinstance(exc, Unavailable)

    def get(self, key: bytes) -> bytes | None:
        """Returns the newest state. As in Celery's other backends, nothing replaces a success.

        A revocation does not replace a failure either. When a chord fails, Celery both fails and
        revokes the group in its body, and the caller must see the error whichever is stored last.
        """
        newest = None
        only_revoked = True
        for version in self._versions(key):
            state = version.headers.get(STATE)
            if state == states.SUCCESS:
                return version.payload
            if state == FORGOTTEN:
                break
            if newest is None or (only_revoked and state == states.FAILURE):
                newest = version.payload
            only_revoked = only_revoked and state == states.REVOKED
        return newest

    def mget(self, keys: Sequence[bytes]) -> list[bytes | None]:
        return [self.get(key) for key in keys]

    def set(self, key: bytes, value: str | bytes) -> None:
        self._set_with_state(key, value, states.PENDING)

    def delete(self, key: bytes) -> None:
        self._set_with_state(key, b"", FORGOTTEN)

    def wait_for(
        self,
        task_id: str,
        timeout: float | None = None,
        interval: float | None = 0.5,
        no_ack: bool = True,
        on_interval: Callable[[], object] | None = None,
    ) -> Json:
        """Polls quickly at first, so that a short task does not cost a whole interval."""
        self._ensure_not_eager()
        began = time.monotonic()
        while True:
            meta: Json = self.get_task_meta(task_id)
            if meta["status"] in states.READY_STATES:
                return meta
            if on_interval:
                on_interval()
            waited = time.monotonic() - began
            if timeout and waited >= timeout:
                raise ResultTimeout("The operation timed out.")
            time.sleep(min(interval or 0.5, 0.002 + waited / 4))

    def _store_result(
        self, task_id: str, result: object, state: str, traceback: str | None = None, request: Any = None, **_: Any
    ) -> object:
        """Unlike the base class, this reads nothing first: `get` protects an earlier success."""
        meta = self._get_result_meta(result=result, state=state, traceback=traceback, request=request)
        while True:
            try:
                self._set_with_state(self.get_key_for_task(task_id), self.encode({**meta, "task_id": task_id}), state)
                return result
            except Unavailable as error:
                # A worker waits for the broker, or Celery would record its finished task as a failure.
                if request is None:
                    raise
                log.warning("cannot store the result of task %s yet: %s", task_id, error)
                time.sleep(1)

    def _set_with_state(self, key: bytes, value: str | bytes, state: str) -> None:
        topic, digest = _place(key)
        line = encode(ensure_bytes(value), {STATE: state, "content-type": self.content_type}, digest)
        set_times(line, None, self.expires or None)
        self._client.publish(topic, [line])

    def _versions(self, key: bytes) -> Iterator[Message]:
        """Yields the unexpired messages for a key, newest first."""
        topic, digest = _place(key)
        before = ""
        while True:
            target = path("topics", topic, "messages", before=before, max=1, filter=f"key == '{digest}'")
            try:
                page = self._client.request("GET", target)
            except Refused as refusal:
                if refusal.code == 404:
                    return
                raise
            for fields in page["messages"]:
                created = datetime.fromisoformat(fields["created"].replace("Z", "+00:00")).timestamp()
                if self.expires and time.time() - created > self.expires:
                    return
                yield Message(fields)
            if not page["searched"]:
                return
            before = page["before"]


def _place(key: bytes) -> tuple[str, str]:
    """Returns one of 256 topics, and a message key that needs no quoting in a filter."""
    digest = hashlib.sha256(ensure_bytes(key)).hexdigest()[:32]
    return f"results/celery/{digest[:2]}", digest
