"""Consumers, for threads and for asyncio. They share their rules, and differ in how they wait."""

from __future__ import annotations

import asyncio
import inspect
import math
import os
import threading
from collections.abc import AsyncIterator, Callable, Coroutine, Generator, Iterator
from contextlib import nullcontext, suppress
from typing import Any

from ._background import warn_once
from ._base_consumer import (
    RETRY_SECONDS,
    BaseConsumer,
    OnMessage,
    Waits,
    check_handler,
    deadline_of,
    in_handler,
    next_attempt,
)
from ._delivery import Delivery
from ._errors import Closed
from ._events import Gap, OnGap, _RetainedTopics
from ._feeds import Feed, GroupFeed
from ._inheritance import ADVICE, CallGuard, watch_forks
from ._payload import Duration, Json

# A signal handler can close a consumer just before its own thread waits, so no wait is longer.
MAX_WAIT_SECONDS = 1.0

_UNGUARDED = nullcontext()


def _ends_task(error: BaseException) -> bool:
    """Awaiting a cancelled future is an ordinary failure. Python 3.10 cannot tell it from the task's cancellation."""
    if isinstance(error, asyncio.CancelledError):
        return bool(getattr(asyncio.current_task(), "cancelling", lambda: True)())
    return not isinstance(error, Exception)


class Consumer(BaseConsumer, Iterator[Delivery]):
    """A subscription. Loop over it, call `receive`, or give it a handler. Thread-safe."""

    _handler: OnMessage | None = None
    _guard: CallGuard | None = None
    _is_inherited = False
    # For a consumer that continues in children: the values that its reader holds, and a removal under way.
    _values: _RetainedTopics | None = None
    _last: Json | None = None

    def receive(self, timeout: Duration | None = None) -> Delivery | None:
        """Returns the next message, or None after `timeout` seconds. Raises Closed once the consumer is closed."""
        self._check_no_handler()
        if self._is_inherited:
            warn_once(f"a forked child cannot settle the messages of its parent's consumer of {self.topic}; {ADVICE}")
        return self._receive(deadline_of(timeout))

    def receive_retained(self, timeout: Duration | None = 30) -> Delivery | None:
        """Returns the next of the current values, or None once they are complete. Raises TimeoutError."""
        self._check_retained()
        self._check_no_handler()
        message = self._receive(deadline_of(timeout), only_retained=True)
        if message is None and not self._is_synced:
            raise self._incomplete()
        return message

    def on_message(self, handler: OnMessage) -> Consumer:
        """Calls the handler for one message at a time, in a thread that does not keep the program running.

        Returning finishes the message, and raising retries it: in place, three times, unless it is a group's.
        """
        check_handler(handler, may_be_async=False)
        self._begin_listening()
        self._handler = handler
        threading.Thread(target=self._listen, args=(handler,), name="blipmq-handler", daemon=True).start()
        return self

    def await_retained(self, timeout: Duration | None = 30) -> None:
        """Waits until the handler has handled all current values. Raises TimeoutError."""
        self._wait(self._until_synced(timeout))

    def wait(self) -> None:
        """Waits until the consumer is closed. Raises the error if the broker refuses it for good."""
        with self._feed.lock:
            for _ in self._until_ended():
                self._feed.ended.wait(MAX_WAIT_SECONDS)

    def close(self) -> None:
        """Ends the subscription and its loop. Waits for a running handler, and for a group's settlements.

        A handler without a group or a `start` first gets the messages that have been published so far.
        """
        try:
            self._finish_backlog()
        finally:
            self._stop()
        self._wait(self._until_idle())
        self._feed.flush()
        self._on_close()

    def unsubscribe(self) -> None:
        """Ends the subscription at once. Discards its backlog, unless a group keeps it."""
        self._stop()
        self._on_close()

    def __next__(self) -> Delivery:
        try:
            message = self.receive()
        except Closed:
            raise StopIteration from None
        assert message
        return message

    def __enter__(self) -> Consumer:  # noqa: PYI034 - Self needs Python 3.11
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def _finish_backlog(self) -> None:
        self._wait(self._until_finished())

    def _stop(self) -> None:
        if self._is_inherited:
            self._leave_to_parent()
        self._feed.stop()

    def _prepare_for_forks(self, follows: bool, new_feed: Callable[[], Feed]) -> None:
        self._new_feed = new_feed
        if follows:
            self._guard = CallGuard()
            self._values = _RetainedTopics() if self._retained else None
        watch_forks(self)

    def _forked_in_child(self) -> None:
        is_open = not self._feed.end
        # A handler that forks would run again in its own child, and fork again.
        follows = is_open and self._guard and in_handler.get() is not self
        self._guard = CallGuard() if follows else None
        if follows:
            self._leave_to_parent()
            self._is_synced, self._has_handler, self._missing_value, self._last = False, False, None, None
            self._feed = self._new_feed()
            self._feed.start()
            if self._handler:
                self.on_message(self._handler)
        elif is_open and isinstance(self._feed, GroupFeed) and not self._has_handler:
            # It can still receive, and messages at QoS 0 need no settlement.
            self._is_inherited = True
        else:
            self._leave_to_parent()

    def _note_value(self, values: _RetainedTopics, message: Json) -> None:
        """A fork can come before the reader has applied a removal, so that counts only with the next message."""
        with self._feed.lock:
            if self._last:
                values.saw(self._last)
            self._last = None if message.get("payload") else message
            if not self._last:
                values.saw(message)

    def _wait(self, waits: Waits) -> None:
        with self._feed.lock:
            for seconds in waits:
                self._feed.changed.wait(min(seconds, MAX_WAIT_SECONDS))

    def _receive(self, deadline: float, *, only_retained: bool = False) -> Delivery | None:
        while not (only_retained and self._is_synced):
            if not self._feed.events:
                self._wait(self._until_event(deadline))
            event = self._take()
            if isinstance(event, Delivery):
                if self._values:
                    self._note_value(self._values, event._fields)
                return event
            if event:
                try:
                    with self._guard or _UNGUARDED:
                        self._on_gap(event)
                except Exception as error:  # noqa: BLE001 - it is raised or logged
                    self._gap_handler_failed(error)
            elif self._is_overdue(deadline):
                break
        return None

    def _listen(self, handler: OnMessage) -> None:
        in_handler.set(self)
        try:
            while message := self._receive(math.inf):
                self._handle(handler, message)
        except BaseException as error:  # noqa: BLE001 - a handler's sys.exit ends only its consumer
            self._end_listening(error)

    def _handle(self, handler: OnMessage, message: Delivery) -> None:
        retries = list(RETRY_SECONDS)
        while pause := self._conclude(message, self._call(handler, message), retries):
            self._wait(self._until_retry(pause))
            if self._feed.end:
                return
            message = next_attempt(message)

    def _call(self, handler: OnMessage, message: Delivery) -> Exception | None:
        message._verdicts = []
        try:
            with self._guard or _UNGUARDED:
                result = handler(message)
            if inspect.iscoroutine(result):
                result.close()
                raise TypeError("an async handler requires blipmq.aconnect")
        except Exception as error:  # noqa: BLE001 - it fails only this message
            return error
        except BaseException as error:
            self._handler_exited(message, error)
            raise
        return None


class AsyncConsumer(BaseConsumer, AsyncIterator[Delivery]):
    """Like `Consumer`, on one event loop. Cancelling a call loses no message."""

    def __init__(self, topic: str, feed: Feed, on_gap: OnGap, retained: bool) -> None:
        super().__init__(topic, feed, on_gap, retained)
        self._loop = asyncio.get_running_loop()
        self._thread = threading.get_ident()
        self._changed = asyncio.Event()
        feed.on_change = self._wake

    async def receive(self, timeout: Duration | None = None) -> Delivery | None:
        """Returns the next message, or None after `timeout` seconds. Raises Closed once the consumer is closed."""
        self._check_no_handler()
        return await self._receive(deadline_of(timeout))

    async def receive_retained(self, timeout: Duration | None = 30) -> Delivery | None:
        """Returns the next of the current values, or None once they are complete. Raises TimeoutError."""
        self._check_retained()
        self._check_no_handler()
        message = await self._receive(deadline_of(timeout), only_retained=True)
        if message is None and not self._is_synced:
            raise self._incomplete()
        return message

    def on_message(self, handler: OnMessage) -> AsyncConsumer:
        """Calls a plain or async handler for one message at a time, in a task.

        Returning finishes the message, and raising retries it: in place, three times, unless it is a group's.
        """
        check_handler(handler, may_be_async=True)
        self._begin_listening()
        self._task = self._loop.create_task(self._listen(handler))
        self._task.add_done_callback(self._listened)
        return self

    async def await_retained(self, timeout: Duration | None = 30) -> None:
        """Waits until the handler has handled all current values. Raises TimeoutError."""
        await self._wait(self._until_synced(timeout))

    async def wait(self) -> None:
        """Waits until the consumer is closed. Raises the error if the broker refuses it for good."""
        self._check_process()
        if self._has_handler and self._task.get_loop() is self._loop:
            await asyncio.wait([self._task])
        await self._wait(self._until_ended())

    async def close(self) -> None:
        """Like `Consumer.close`."""
        try:
            try:
                await self._finish_backlog()
            finally:
                self._feed.stop()
            await self._wait(self._until_idle())
            await self._feed.aflush()
        finally:
            self._on_close()

    async def unsubscribe(self) -> None:
        """Like `Consumer.unsubscribe`."""
        self._check_process()
        self._unsubscribe()

    async def __anext__(self) -> Delivery:
        try:
            message = await self.receive()
        except Closed:
            raise StopAsyncIteration from None
        assert message
        return message

    async def __aenter__(self) -> AsyncConsumer:  # noqa: PYI034 - Self needs Python 3.11
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.close()

    def _unsubscribe(self) -> None:
        self._feed.stop()
        self._on_close()

    async def _finish_backlog(self) -> None:
        await self._wait(self._until_finished())

    def _check_process(self) -> None:
        """A forked child can go on only with its parent's event loop."""
        if (loop := asyncio.get_running_loop()) is not self._loop and os.getpid() != self._pid:
            self._loop, self._changed = loop, asyncio.Event()
            self._leave_to_parent()
            self._feed.on_change = self._wake

    def _wake(self) -> None:
        # The loop may have been closed.
        with suppress(RuntimeError):
            if threading.get_ident() == self._thread:
                self._changed.set()
            else:
                self._loop.call_soon_threadsafe(self._changed.set)

    async def _wait(self, waits: Waits) -> None:
        self._check_process()
        while True:
            with self._feed.lock:
                if (seconds := next(waits, None)) is None:
                    return
            self._changed.clear()
            timer = self._loop.call_later(seconds, self._changed.set) if seconds < math.inf else None
            try:
                await self._changed.wait()
            finally:
                if timer:
                    timer.cancel()

    async def _receive(self, deadline: float, *, only_retained: bool = False) -> Delivery | None:
        while not (only_retained and self._is_synced):
            if not self._feed.events:
                await self._wait(self._until_event(deadline))
            event = self._take()
            if isinstance(event, Delivery):
                return event
            if event:
                await self._report(event)
            elif self._is_overdue(deadline):
                # A loop that only polls must let the feed read.
                await asyncio.sleep(0)
                break
        return None

    async def _report(self, gap: Gap) -> None:
        try:
            if inspect.isawaitable(result := self._on_gap(gap)):
                await result
        except asyncio.CancelledError:
            self._feed.events.appendleft(gap)
            raise
        except Exception as error:  # noqa: BLE001 - it is raised or logged
            self._gap_handler_failed(error)

    async def _listen(self, handler: OnMessage) -> None:
        in_handler.set(self)
        while message := await self._receive(math.inf):
            await self._handle(handler, message)

    def _listened(self, task: asyncio.Task[None]) -> None:
        self._end_listening((None if task.cancelled() else task.exception()) or Closed())

    async def _handle(self, handler: OnMessage, message: Delivery) -> None:
        retries = list(RETRY_SECONDS)
        while pause := self._conclude(message, await self._call(handler, message), retries):
            await self._wait(self._until_retry(pause))
            if self._feed.end:
                return
            message = next_attempt(message)

    async def _call(self, handler: OnMessage, message: Delivery) -> BaseException | None:
        message._verdicts = []
        try:
            if (result := handler(message)) is not None and inspect.isawaitable(result):
                await result
        except BaseException as error:
            if _ends_task(error):
                self._handler_exited(message, error)
                raise
            return error
        return None


class Subscribing(Coroutine[Any, Any, AsyncConsumer]):
    """The result of an async `subscribe`. Use it with `await`, `async with` or `async for`."""

    def __init__(self, opening: Coroutine[Any, Any, AsyncConsumer]) -> None:
        self._opening = opening

    def __await__(self) -> Generator[Any, None, AsyncConsumer]:
        return self._opening.__await__()

    def send(self, value: object) -> object:
        return self._opening.send(value)

    def throw(self, *error: Any) -> object:  # noqa: ANN401 - it has several signatures
        return self._opening.throw(*error)

    def close(self) -> None:
        self._opening.close()

    async def __aenter__(self) -> AsyncConsumer:
        self._consumer = await self
        return self._consumer

    async def __aexit__(self, *error: object) -> None:
        await self._consumer.close()

    async def __aiter__(self) -> AsyncIterator[Delivery]:
        async with self as consumer:
            async for message in consumer:
                yield message
