"""Feeds bring a subscription's events to its consumer, one batch at a time, which bounds their memory."""

from __future__ import annotations

import asyncio
import atexit
import threading
import time
import weakref
from collections import deque
from collections.abc import Callable
from contextlib import aclosing, closing

from ._api import path
from ._background import PerProcess, log, reactor, warn_once
from ._client import NO_GROUP, Client, transport_of
from ._delivery import Delivery, Verdict
from ._errors import BlipError, Closed, Refused, Reject, RetryLater
from ._events import Event, EventStream, Gap, Mark
from ._job import describe, text_of
from ._leases import TICK_SECONDS, Leases, may_pass
from ._payload import Json
from ._transport import is_temporary
from ._worker import MAX_PREFETCH, MAX_UNSETTLED, MAX_WAIT_SECONDS, POLL_SECONDS, PREFETCH_SECONDS

OTHER_FILTER = 409

# How many messages are watched for a missing `ack`. Some of them return to other consumers.
MAX_WATCHED = 32


def has_expired(event: Event) -> bool:
    return isinstance(event, dict) and "expires" in event and event["expires"] <= time.monotonic()


class Feed:
    """The events that wait for a consumer. `lock` guards all state, and no method but `flush` blocks."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.changed = threading.Condition(self.lock)
        #: For a thread that waits only for the end, and should not wake up for each batch.
        self.ended = threading.Condition(self.lock)
        #: Wakes the waiters that `changed` does not reach. Any thread may call it.
        self.on_change: Callable[[], None] = lambda: None
        self.events: deque[Event] = deque()
        #: Whether the broker has had the subscription.
        self.is_subscribed = False
        #: Whether the first attempt to subscribe has failed.
        self.is_late = False
        self.is_fetching = False
        #: Why no more events will come.
        self.end: Exception | None = None

    @property
    def failure(self) -> Exception | None:
        """Why the broker could not be reached."""
        raise NotImplementedError

    def start(self) -> None:
        raise NotImplementedError

    def ask(self, seconds: float) -> None:
        """Says that the consumer has no events left, and will wait this long. The caller holds the lock."""
        raise NotImplementedError

    def deliver(self, fields: Json, *, to_handler: bool) -> Delivery:
        return Delivery(fields)

    def expire(self, fields: Json) -> Gap | None:
        """Drops a message whose time to live has ended here. The caller holds the lock."""
        while self.events and has_expired(self.events[0]):
            self.events.popleft()
        return Gap(True, "a message expired while it waited for the program")

    def finish(self) -> bool:
        """Reads only the messages that stopping would lose, and marks their end. Returns False if none can be."""
        return False

    def notify(self) -> None:
        with self.lock:
            self.changed.notify_all()
            self.on_change()

    def fail(self, error: Exception) -> None:
        with self.lock:
            self.end = self.end or error
            self.ended.notify_all()
            self.notify()

    def stop(self) -> None:
        with self.lock:
            self.events.clear()
            self.fail(Closed("the consumer is closed"))

    def flush(self) -> None:
        """Waits for the requests that are under way."""

    async def aflush(self) -> None:
        await asyncio.to_thread(self.flush)


class _StreamFeed(Feed):
    def __init__(self, stream: EventStream, topic: str) -> None:
        super().__init__()
        self._topic = topic
        self._is_failing = False
        self._stream = stream
        stream.is_awaited = True
        stream.on_failure = self._failed

    @property
    def failure(self) -> Exception | None:
        return self._stream.failure

    def finish(self) -> bool:
        if self._stream.starts_at_latest:
            self._stream.finish()
        return self._stream.starts_at_latest

    def stop(self) -> None:
        super().stop()
        self._stream.cancel()

    def _failed(self) -> None:
        if not self.is_subscribed:
            self.is_late = True
            self.notify()
        elif not self._is_failing:
            self._is_failing = True
            log.warning("the consumer of %s is waiting for the broker: %s", self._topic, self.failure)

    def _add(self, batch: list[Event]) -> None:
        if batch and not self.end:
            if batch[-1] is Mark.OPENED:
                if self._is_failing:
                    log.info("the consumer of %s has reconnected", self._topic)
                self.is_subscribed, self._is_failing = True, False
                batch.pop()
            self.events += batch
            self.notify()


class ThreadFeed(_StreamFeed):
    """Reads an event stream in a thread."""

    _is_full = False

    def start(self) -> None:
        threading.Thread(target=self._read, name="blipmq-stream", daemon=True).start()

    def ask(self, seconds: float) -> None:
        if self._is_full:
            self._is_full = False
            self.changed.notify_all()

    def _read(self) -> None:
        try:
            with closing(self._stream.batches()) as batches:
                for batch in batches:
                    with self.lock:
                        while batch and self.events:
                            self._is_full = self.is_fetching = True
                            self.changed.wait()
                        self.is_fetching = False
                        self._add(batch)
        except Exception as error:  # noqa: BLE001 - the consumer raises it
            self.fail(error)


class TaskFeed(_StreamFeed):
    """Reads an event stream on the consumer's event loop."""

    def start(self) -> None:
        self._emptied = asyncio.Event()
        self._task = asyncio.create_task(self._read())

    def ask(self, seconds: float) -> None:
        self._emptied.set()

    def stop(self) -> None:
        super().stop()
        self._task.cancel()

    async def aflush(self) -> None:
        await asyncio.wait([self._task])

    async def _read(self) -> None:
        try:
            async with aclosing(self._stream.abatches()) as batches:
                async for batch in batches:
                    while batch and self.events:
                        self.is_fetching = True
                        self._emptied.clear()
                        await self._emptied.wait()
                    self.is_fetching = False
                    self._add(batch)
        except Exception as error:  # noqa: BLE001 - the consumer raises it
            self.fail(error)


class GroupFeed(Feed):
    """Fetches a group's messages on demand, and returns those that a slow consumer does not get to."""

    def __init__(self, client: Client, pattern: str, group: str, start: str | None, filter: str | None) -> None:
        super().__init__()
        self._client, self._pattern, self._group = client, pattern, group
        self._start, self._filter = start, filter
        self._failure: Exception | None = None
        self._is_pausing = False
        # The size of the last batch, and when it arrived.
        self._count, self._arrived = 0, 0.0
        # The attempts of the first messages, until the program settles one.
        self._watched: dict[tuple[object, ...], int] | None = {}

    @property
    def failure(self) -> Exception | None:
        return self._failure

    def start(self) -> None:
        transport_of(self._client).link.fetching.submit(self._join)

    def _exists(self, group: str) -> bool:
        try:
            self._client.request("GET", group, timeout=0)
        except Refused as refusal:
            if refusal.code not in (404, NO_GROUP):
                raise
            return False
        return True

    def _join(self) -> None:
        if self.end:
            return
        target = path("topics", self._pattern, "groups", self._group)
        try:
            # A PUT replaces the filter for all consumers; a receive with another one is refused.
            declared = None if self._filter and self._exists(target) else self._filter
            self._client.request("PUT", target, {"from": self._start, "filter": declared}, timeout=0)
        except Exception as error:  # noqa: BLE001 - the consumer raises it
            if isinstance(error, BlipError) and is_temporary(error):
                self._failure, self.is_late = error, True
                self.notify()
                reactor.get().later(TICK_SECONDS, self.start)
            else:
                self.fail(error)
            return
        source = self._client, self._pattern, self._group
        self._leases = Leases(*source, on_settled=self.notify, filter=self._filter, preset=None)
        self._leases.has_succeeded = True
        self.is_subscribed, self._failure = True, None
        _joined.get().add(self)
        self.notify()

    def ask(self, seconds: float) -> None:
        if not self.is_subscribed or self.is_fetching or self._is_pausing or self._leases.unsettled >= MAX_UNSETTLED:
            return
        growth = min(4, PREFETCH_SECONDS / max(time.monotonic() - self._arrived, 1e-6))
        count = 1 if self._leases.limited else max(1, min(MAX_PREFETCH, int(self._count * growth)))
        self.is_fetching = True
        self._leases.receive_later(lambda: count, min(seconds, POLL_SECONDS), self._received)

    def _received(self, answer: list[Json] | Exception) -> None:
        with self.lock:
            self.is_fetching = False
            if isinstance(answer, list):
                self.events += answer
                self._count, self._arrived, self._failure = len(answer), time.monotonic(), None
                if self.end:
                    self._release()
                elif answer:
                    reactor.get().later(MAX_WAIT_SECONDS, self._release_overdue)
            elif may_pass(answer) and not (isinstance(answer, Refused) and answer.code == OTHER_FILTER):
                if not self._failure:
                    log.warning("waiting for the broker: %s", answer)
                self._failure, self._is_pausing = answer, True
                if self._watched:
                    # A restart of the broker also repeats messages.
                    self._watched.clear()
                reactor.get().later(TICK_SECONDS, self._resume)
            else:
                self.fail(answer)
            self.notify()

    def _resume(self) -> None:
        self._is_pausing = False
        self.notify()

    def _release_overdue(self) -> None:
        with self.lock:
            if time.monotonic() >= self._arrived + MAX_WAIT_SECONDS:
                self._count = 0
                self._release()

    def _release(self, wanted: Callable[[Json], bool] = lambda fields: True) -> None:
        """Returns waiting messages to the group. A message at QoS 0 has no receipt, and cannot be returned."""
        for _ in range(len(self.events)):
            fields = self.events.popleft()
            if isinstance(fields, dict) and "receipt" in fields and wanted(fields):
                self._leases.release(fields["receipt"])
            elif not self.end:
                self.events.append(fields)

    def deliver(self, fields: Json, *, to_handler: bool) -> Delivery:
        if not to_handler:
            self._leases.stop_extending(fields.get("receipt", ""))
            self._check_for_missing_ack(fields)
        return Delivery(fields, self._settle)

    def expire(self, fields: Json) -> None:
        self._leases.release(fields["receipt"])

    def _check_for_missing_ack(self, fields: Json) -> None:
        """Only the repeat of its own message counts, because another consumer may have failed."""
        if self._watched is None or "receipt" not in fields:
            return
        place, attempt = tuple(map(fields.get, ("topic", "partition", "offset"))), fields.get("attempt", 1)
        if attempt > self._watched.get(place, attempt):
            self._watched = None
            warn_once(
                f"a consumer of {self._pattern} in the group {self._group} has never settled a message, so its messages"
                " repeat after the ack deadline; call ack() for each, or pass a handler, which acknowledges for you"
            )
        elif len(self._watched) < MAX_WATCHED:
            self._watched[place] = attempt

    def _settle(self, fields: Json, verdict: Verdict) -> None:
        with self.lock:
            if not (receipt := fields.pop("receipt", None)):
                return
            self._watched = None
            if verdict is None:
                self._leases.ack(receipt)
            elif isinstance(verdict, RetryLater):
                self._leases.postpone(receipt, verdict.seconds)
            elif isinstance(verdict, Reject):
                self._leases.fail(receipt, text_of(verdict), final=True)
            else:
                self._leases.fail(receipt, verdict if isinstance(verdict, str) else describe(verdict))
            if verdict is not None and "key" in fields:
                # The later messages of its key must not overtake the retry.
                self._release(lambda other: (other["topic"], other.get("key")) == (fields["topic"], fields["key"]))

    def stop(self) -> None:
        with self.lock:
            self._release()
            super().stop()

    def flush(self) -> None:
        if not self.is_subscribed:
            return
        with self.lock:
            leases, patience = self._leases, min(self._leases.patience + POLL_SECONDS, threading.TIMEOUT_MAX)
            if not self.changed.wait_for(lambda: not (self.is_fetching or leases.unsettled), patience):
                log.error("the broker is unavailable, so settled messages of %s may come again", self._pattern)
                _joined.get().discard(self)


_joined: PerProcess[weakref.WeakSet[GroupFeed]] = PerProcess(weakref.WeakSet)


@atexit.register
def _flush_groups() -> None:
    """Sends the last settlements of a program that has not closed its consumers."""
    feeds = list(_joined.get())
    for feed in feeds:
        feed.stop()
    for feed in feeds:
        feed.flush()
