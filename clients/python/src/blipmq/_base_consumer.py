"""The rules that the consumers for threads and for asyncio share."""

from __future__ import annotations

import inspect
import itertools
import math
import os
import time
from collections.abc import Callable, Iterator, Sequence
from contextvars import ContextVar
from typing import TypeVar

from ._background import log
from ._delivery import Delivery, Verdict
from ._errors import BlipError, Closed, Reject, RetryLater, Unavailable
from ._events import Gap, Mark, OnGap
from ._feeds import Feed, has_expired
from ._inheritance import InheritedFeed
from ._job import needs_logging
from ._payload import Duration, seconds_of

C = TypeVar("C", bound="BaseConsumer")

OnMessage = Callable[[Delivery], object]

# Yields how long to wait for the feed's next change. It runs with the feed's lock held.
Waits = Iterator[float]

# How long after its timeout `receive` still waits for a batch that is on its way.
GRACE_SECONDS = 1.0
# The pauses before a handler without a group gets a message again.
RETRY_SECONDS = (0.1, 0.2, 0.4)
# Closing discards the backlog once the handler has taken no message for this long.
STALL_SECONDS = 30.0

#: The consumer whose handler is running.
in_handler: ContextVar[BaseConsumer | None] = ContextVar("blipmq_in_handler", default=None)

_serials = itertools.count()


def note_publish() -> None:
    """Call this after a publish. If a handler has made it, another consumer's backlog may have grown."""
    if consumer := in_handler.get():
        consumer._has_published = True


def closing_rounds(consumers: Sequence[C]) -> Iterator[C]:
    """Yields the consumers whose backlogs to finish. Each round finishes one more link of a chain of handlers."""
    for _ in consumers:
        for consumer in consumers:
            consumer._has_published = False
        yield from consumers
        if not any(consumer._has_published for consumer in consumers):
            return


def deadline_of(timeout: Duration | None) -> float:
    return math.inf if timeout is None else time.monotonic() + seconds_of(timeout)


def _until(condition: Callable[[], object], deadline: float = math.inf) -> Waits:
    while not condition() and (left := deadline - time.monotonic()) > 0:
        yield left


def check_handler(handler: object, *, may_be_async: bool) -> None:
    if not callable(handler) or inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(f"the handler is {handler!r}; pass a function without yield")
    if not may_be_async and inspect.iscoroutinefunction(handler):
        raise TypeError("an async handler requires blipmq.aconnect")


class BaseConsumer:
    def __init__(self, topic: str, feed: Feed, on_gap: OnGap, retained: bool) -> None:
        self.topic = topic
        self._feed = feed
        self._serial = next(_serials)
        # The process whose threads or event loop serve the feed.
        self._pid = os.getpid()
        self._on_gap = on_gap
        self._retained = retained
        self._on_close: Callable[[], None] = lambda: None
        self._has_handler = self._is_listening = False
        # Whether the first complete set of current values has been taken.
        self._is_synced = False
        self._missing_value: BlipError | None = None
        self._moved_at = 0.0
        # For closing: whether the handler has had its backlog, and whether it has published meanwhile.
        self._has_caught_up = self._has_published = False

    def _until_tried(self, timeout: Duration) -> Waits:
        feed = self._feed
        return _until(lambda: feed.is_subscribed or feed.is_late or feed.end, deadline_of(timeout))

    def _leave_to_parent(self) -> None:
        """Detaches the consumer in a forked child, and touches neither the locks nor the socket of its feed."""
        self._parents_feed, self._feed = self._feed, InheritedFeed(self._feed, self.topic)
        self._is_listening, self._pid = False, os.getpid()

    def _until_subscribed(self, timeout: Duration) -> Waits:
        feed = self._feed
        yield from _until(lambda: feed.is_subscribed or feed.end, deadline_of(timeout))
        if not feed.is_subscribed:
            raise feed.end or Unavailable(f"cannot subscribe to {self.topic}: {feed.failure or 'no answer in time'}")

    def _until_event(self, deadline: float) -> Waits:
        feed, has_asked = self._feed, False
        while not feed.events:
            if feed.end:
                raise feed.end.with_traceback(None)
            left = deadline - time.monotonic()
            if left > 0 or not has_asked:
                feed.ask(max(0, left))
                has_asked = True
            if feed.is_fetching:
                left += GRACE_SECONDS
            if left <= 0:
                return
            yield left

    def _until_synced(self, timeout: Duration | None) -> Waits:
        self._check_retained()
        if not self._has_handler:
            raise RuntimeError("await_retained waits for a handler; call on_message first, or use receive_retained")
        yield from _until(lambda: self._is_synced or not self._is_listening, deadline_of(timeout))
        if not self._is_synced:
            raise self._feed.end or self._incomplete()
        if self._missing_value:
            raise self._missing_value

    def _until_ended(self) -> Waits:
        if isinstance(self._feed, InheritedFeed) and not self._feed.end:
            self._feed.warn()
        yield from _until(lambda: self._feed.end and not self._is_listening)
        if self._feed.end and not isinstance(self._feed.end, Closed):
            raise self._feed.end

    def _until_idle(self) -> Waits:
        """A handler waits for no handler, because two could wait for each other."""
        return _until(lambda: not self._is_listening or in_handler.get())

    def _until_finished(self) -> Waits:
        """Waits while the handler works through the backlog that closing would destroy."""
        if not self._is_listening or in_handler.get() or self._feed.end or not self._feed.finish():
            return
        self._moved_at, self._has_caught_up = time.monotonic(), False
        while self._is_listening and not self._has_caught_up:
            if (left := self._moved_at + STALL_SECONDS - time.monotonic()) <= 0:
                log.warning("closing %s discards its backlog: no progress for %s s", self.topic, STALL_SECONDS)
                self._feed.stop()
                return
            yield left

    def _until_retry(self, seconds: float) -> Waits:
        return _until(lambda: self._feed.end, deadline_of(seconds))

    def _take(self) -> Delivery | Gap | None:
        """Returns None if there is no event, or if it is none for the program."""
        feed = self._feed
        with feed.lock:
            event = feed.events.popleft() if feed.events else None
            if isinstance(event, dict):
                self._moved_at = time.monotonic()
                return feed.expire(event) if has_expired(event) else feed.deliver(event, to_handler=self._has_handler)
            if event is None or isinstance(event, Gap):
                return event
            if event is Mark.FINISHED:
                feed.stop()
            elif event is Mark.CAUGHT_UP:
                self._has_caught_up = True
            else:
                self._is_synced = True
            feed.notify()
            return None

    def _is_overdue(self, deadline: float) -> bool:
        return not self._feed.events and time.monotonic() >= deadline

    def _incomplete(self) -> TimeoutError:
        return TimeoutError(f"the current values of {self.topic} are not complete yet")

    def _check_retained(self) -> None:
        if not self._retained:
            raise RuntimeError("the consumer gets no current values; subscribe with retained=True")

    def _check_no_handler(self) -> None:
        if self._has_handler:
            raise RuntimeError("the consumer's messages go to its handler; subscribe again for a second reader")

    def _begin_listening(self) -> None:
        with self._feed.lock:
            self._check_no_handler()
            self._has_handler = self._is_listening = True

    def _end_listening(self, error: BaseException) -> None:
        if isinstance(error, Exception) and not isinstance(error, Closed):
            log.error("the consumer of %s has stopped: %s", self.topic, error)
        self._is_listening = False
        self._feed.stop()

    def _conclude(self, message: Delivery, error: BaseException | None, retries: list[float]) -> float | None:
        """Settles a message after a call. Returns the pause before the next call, which may use up a retry."""
        verdicts, message._verdicts = message._verdicts, None
        if error is not None and needs_logging(error):
            log.error("the handler failed on a message of %s", message.topic, exc_info=error)
        if message._settle:
            message._finish(error)
            return None
        verdict: Verdict = verdicts[0] if verdicts and verdicts[0] is not None else error
        if verdict is None or isinstance(verdict, Reject):
            return None
        if isinstance(verdict, RetryLater):
            return max(verdict.seconds, RETRY_SECONDS[0])
        if retries:
            return retries.pop(0)
        log.warning("the handler of %s skips a message after %d attempts", message.topic, message.attempt)
        if self._retained and not self._is_synced:
            self._missing_value = BlipError(f"the handler failed on the value of {message.topic}: {verdict!r}")
        return None

    def _handler_exited(self, message: Delivery, error: BaseException) -> None:
        log.warning("the consumer of %s has stopped, because its handler ended with %r", self.topic, error)
        if message._settle:
            message._finish(error)

    def _gap_handler_failed(self, error: Exception) -> None:
        if not self._has_handler:
            raise error
        log.error("on_gap failed for %s", self.topic, exc_info=error)


def next_attempt(message: Delivery) -> Delivery:
    """Returns a copy, because a handler may have changed the message's data."""
    return Delivery({**message._fields, "attempt": message.attempt + 1})
