"""Publishes the messages of an event loop in the order of the calls.

A lane is a queue with one request under way. All topics share the main lane, whose route never waits
for room. A topic that is full moves to a lane of its own, and returns once that lane is empty.
All of a topic's waiting messages are in one lane, which keeps their order.
A reply also starts a lane of its own, so that its request does not time out behind other topics.
"""

from __future__ import annotations

import asyncio
import time
from collections import Counter, deque
from collections.abc import Awaitable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import NamedTuple

from ._client import MAX_BATCH_LINES, line_text, transport_of
from ._errors import Refused, Unavailable
from ._patterns import matches
from ._payload import Json
from ._publisher import Publisher, check_topic, for_many, may_be_stored, unconfirmed
from ._transport import is_temporary, pause_seconds

MAX_BATCH_BYTES = 1 << 20


@dataclass(slots=True)
class _Entry:
    topic: str
    text: bytes
    at_most_once: bool
    # Its place among the broker object's calls.
    ticket: int
    # For how long it is repeated, from its first attempt on.
    patience: float
    began: float
    confirmed: asyncio.Future[None]
    failures: int = 0
    was_sent: bool = False

    def finish(self, error: Exception | None) -> None:
        if self.confirmed.done():
            return
        if error:
            self.confirmed.set_exception(error)
        else:
            self.confirmed.set_result(None)


class _Hold(NamedTuple):
    """A subscription whose first attempt is under way."""

    ticket: int
    pattern: str
    tried: asyncio.Event

    def applies_to(self, entry: _Entry) -> bool:
        return self.ticket < entry.ticket and matches(self.pattern, entry.topic)


class _Lane:
    task: asyncio.Task[None]

    def __init__(self, topic: str | None) -> None:
        #: None for the main lane.
        self.topic = topic
        self.queue: deque[_Entry] = deque()
        #: The most lines for the next request.
        self.window = MAX_BATCH_LINES
        self.failures = 0
        #: When the broker last took one of its messages. An unsent message's time runs only from then.
        self.moved_at = time.monotonic()
        #: The end of its last request, which goes on even if its callers are cancelled.
        self.attempted: asyncio.Future[None] | None = None

    def take(self, count: int, holds: set[_Hold]) -> list[_Entry]:
        """Takes the next batch. A topic's lines in it have one QoS, so that all or none of them are repeated.

        New messages do not join a repeated batch, which would start their time.
        """
        batch: list[_Entry] = []
        kinds: dict[str, bool] = {}
        size = 0
        for _ in range(min(count, self.window, len(self.queue))):
            if not (entry := self.queue[0]).confirmed.done():
                size += len(entry.text) + len(entry.topic)
                differs = kinds.setdefault(entry.topic, entry.at_most_once) != entry.at_most_once
                is_complete = batch and (size > MAX_BATCH_BYTES or entry.was_sent != batch[0].was_sent)
                if differs or is_complete or (holds and any(h.applies_to(entry) for h in holds)):
                    break
                batch.append(entry)
            self.queue.popleft()
        for entry in batch:
            self._renew(entry)
            entry.was_sent = True
        return batch

    def _renew(self, entry: _Entry) -> None:
        if not entry.was_sent:
            entry.began = max(entry.began, self.moved_at)

    def put_back(self, batch: list[_Entry]) -> None:
        self.queue.extendleft(entry for entry in reversed(batch) if not entry.confirmed.done())

    def expire(self, error: Exception, began: float, next_attempt: float, free_attempts: int) -> None:
        """Counts a failed attempt for each topic's next batch, and fails the messages that have no time for another."""
        counts: Counter[str] = Counter()
        length = len(self.queue) if self.topic is None else min(len(self.queue), MAX_BATCH_LINES)
        entries = [self.queue.popleft() for _ in range(length)]
        for entry in entries:
            counts[entry.topic] += 1
            if counts[entry.topic] <= MAX_BATCH_LINES:
                self._renew(entry)
                if not entry.failures:
                    entry.began = max(entry.began, began)
                entry.failures += 1
                if entry.failures > free_attempts and next_attempt > entry.began + entry.patience:
                    entry.finish(error)
        self.put_back(entries)


class _Lanes:
    """The lanes of one event loop, which alone uses them."""

    def __init__(self, publisher: Publisher) -> None:
        self._publisher = publisher
        self._transport = transport_of(publisher.client)
        self._lanes: dict[str | None, _Lane] = {}
        # The confirmations that callers wait for, of each topic that has any.
        self._unfinished: dict[str, set[asyncio.Future[None]]] = {}
        self.holds: set[_Hold] = set()

    async def publish(self, entry: _Entry, *, may_overtake: bool) -> None:
        unfinished = self._unfinished.setdefault(entry.topic, set())
        if may_overtake and not unfinished:
            self._lane(entry.topic)
        unfinished.add(entry.confirmed)
        try:
            self._add(entry)
            await entry.confirmed
        finally:
            unfinished.remove(entry.confirmed)
            if not unfinished:
                del self._unfinished[entry.topic]

    async def flush(self) -> None:
        """Waits only for the messages so far, because other tasks may go on publishing."""
        attempts = {lane.attempted for lane in self._lanes.values() if lane.attempted}
        if waits := attempts.union(*self._unfinished.values()):
            await asyncio.wait(waits)

    def _add(self, entry: _Entry) -> None:
        (self._running(entry.topic) or self._lane(None)).queue.append(entry)

    def _running(self, topic: str | None) -> _Lane | None:
        """A task that is cancelled before it starts leaves its lane behind."""
        lane = self._lanes.get(topic)
        return lane if lane and not lane.task.done() else None

    def _lane(self, topic: str | None) -> _Lane:
        if not (lane := self._running(topic)):
            lane = self._lanes[topic] = _Lane(topic)
            lane.task = asyncio.create_task(self._drain(lane))
        return lane

    async def _drain(self, lane: _Lane) -> None:
        try:
            # An eager task starts before its lane has a message.
            while True:
                count = len(lane.queue)
                # A task that subscribes, and was created before these messages, gets to start.
                await asyncio.sleep(0)
                if batch := lane.take(count, self.holds):
                    await self._attempt(lane, batch)
                elif lane.queue and (holds := [hold for hold in self.holds if hold.applies_to(lane.queue[0])]):
                    await holds[0].tried.wait()
                if not lane.queue:
                    return
        finally:
            del self._lanes[lane.topic]

    async def _attempt(self, lane: _Lane, batch: list[_Entry]) -> None:
        began = time.monotonic()
        lane.attempted = asyncio.get_running_loop().create_future()
        try:
            failure = await self._send(lane, batch)
        finally:
            lane.attempted.set_result(None)
        lane.failures = lane.failures + 1 if failure else 0
        if failure:
            # Each node is tried at once, and so is a fresh connection after a stale one.
            nodes = len(self._transport.nodes)
            pause = pause_seconds(lane.failures - nodes - 1) if lane.failures > nodes else 0
            lane.expire(failure, began, time.monotonic() + pause, nodes)
            if lane.queue:
                await asyncio.sleep(pause)

    async def _send(self, lane: _Lane, batch: list[_Entry]) -> Exception | None:
        """Sends a batch once, and puts back what must be sent again. Returns a failure that calls for a pause."""
        # A full topic's first message waits in the broker. It goes alone, so that no other can pass it there.
        own = lane.topic if len(batch) == 1 else None
        try:
            errors = await self._request(own, batch)
        except Exception as error:  # noqa: BLE001 - the callers raise it
            lane.put_back(batch)
            return self._failed(lane, batch, error)
        if None in errors:
            lane.moved_at = time.monotonic()
        full, failure = set(), None
        for entry, refusal in zip(batch, errors, strict=True):
            if refusal is None or not is_temporary(refusal):
                entry.finish(refusal)
            elif own is None and isinstance(refusal, Refused):
                full.add(entry.topic)
            else:
                failure = refusal
        lane.put_back(batch)
        lane.window = min(MAX_BATCH_LINES, 4 * lane.window)
        for topic in full:
            self._lane(topic).window = 1
        if full:
            self._divert(lane)
        return failure

    async def _request(self, own: str | None, batch: list[_Entry]) -> list[Exception | None]:
        texts = [for_many(entry.topic, entry.text) if own is None else entry.text for entry in batch]
        at_most_once, link = any(entry.at_most_once for entry in batch), self._transport.link
        return await self._transport.in_thread(
            lambda: self._publisher.attempt(own, texts, at_most_once),
            self._publisher.client.timeout,
            link.publishing if own is None else link.calling,
        )

    def _failed(self, lane: _Lane, batch: list[_Entry], error: Exception) -> Exception | None:
        """Handles the failure of a whole request, whose batch is back in its lane."""
        code = error.code if isinstance(error, Refused) else 0
        if may_be_stored(error):
            for entry in batch:
                if entry.at_most_once:
                    entry.finish(unconfirmed(error))
        if len(batch) > 1 and code in (400, 413):
            # One line may be at fault, and must fail only its own caller.
            lane.window = len(batch) // 2
        elif is_temporary(error):
            return error
        else:
            for entry in batch:
                entry.finish(error)
        return None

    def _divert(self, lane: _Lane) -> None:
        """Moves the messages of topics that have a lane of their own to that lane."""
        if lane.topic is None:
            entries, lane.queue = lane.queue, deque()
            for entry in entries:
                self._add(entry)


class AsyncPublisher:
    """Any event loop can use it, and gets lanes of its own."""

    def __init__(self, publisher: Publisher) -> None:
        self._publisher = publisher
        self._loops: dict[asyncio.AbstractEventLoop, _Lanes] = {}
        self._tickets = 0

    def ticket(self) -> int:
        """Numbers a call of `subscribe`, which may start later."""
        self._tickets += 1
        return self._tickets - 1

    def publish(
        self, topic: str, line: Json, limit: float | None = None, *, may_overtake: bool = False
    ) -> Awaitable[None]:
        check_topic(topic)
        loop, patience = asyncio.get_running_loop(), limit or self._publisher.client.timeout
        text, at_most_once = line_text(line), line.get("qos") == 0
        entry = _Entry(topic, text, at_most_once, self._tickets, patience, time.monotonic(), loop.create_future())
        if limit:
            late = Unavailable(f"the broker has not confirmed a message to {topic} within {limit} s")
            timer = loop.call_later(limit, entry.finish, late)
            entry.confirmed.add_done_callback(lambda _: timer.cancel())
        return self._lanes_of(loop).publish(entry, may_overtake=may_overtake)

    @contextmanager
    def holding(self, ticket: int, pattern: str) -> Iterator[None]:
        """Holds back the matching messages that this loop has published since the ticket."""
        holds, hold = self._lanes_of(asyncio.get_running_loop()).holds, _Hold(ticket, pattern, asyncio.Event())
        holds.add(hold)
        try:
            yield
        finally:
            holds.remove(hold)
            hold.tried.set()

    async def flush(self) -> None:
        await self._lanes_of(asyncio.get_running_loop()).flush()

    def _lanes_of(self, loop: asyncio.AbstractEventLoop) -> _Lanes:
        if loop not in self._loops:
            for other in self._loops.copy():
                if other.is_closed():
                    self._loops.pop(other, None)
            self._loops[loop] = _Lanes(self._publisher)
        return self._loops[loop]
