"""Shares one channel's prefetch between its queues.

Each source has a thread. Sources that may have a backlog take turns, and ask for all the room
without waiting. An empty source waits in the broker for one message, and reserves no room for it:
if the room is gone by then, the message is released for other workers.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from dataclasses import dataclass

from .._errors import Refused, Unavailable
from .._leases import Leases, log
from .._payload import Json
from .._transport import is_outage

POLL_SECONDS = 1.0
FREE_SLOT_SECONDS = 0.02


@dataclass(eq=False)
class Feed:
    """One source of a queue that is being consumed."""

    queue: str
    leases: Leases
    cancelled: threading.Event
    empty: bool = False
    answered: bool = False


class Prefetch:
    """`changed` guards all state, and is held while `room` and `accept` are called."""

    def __init__(
        self,
        changed: threading.Condition,
        order: str | None,
        room: Callable[[], int],
        accept: Callable[[Feed, Json], None],
    ) -> None:
        self._changed = changed
        self._order = order
        self._room = room
        self._accept = accept
        self._feeds: list[Feed] = []
        self._free_slots: Callable[[], int] | None = None
        self._disabled = False

    def serve(self, free_slots: Callable[[], int], *, disabled: bool) -> None:
        """Sets how many tasks the worker can start at once, and whether it never fetches more than that."""
        self._free_slots = free_slots
        self._disabled = disabled

    def _slots(self) -> int | None:
        """Returns the worker's free slots, or None if it may fetch ahead.

        Under a group's limit, prefetched tasks would hoard the group's slots and then start in a
        burst. The other queues stop prefetching too, because they would never leave a slot free.
        """
        if self._free_slots and (self._disabled or any(feed.leases.limited for feed in self._feeds)):
            return self._free_slots()
        return None

    def _wanted(self) -> int:
        slots = self._slots()
        return self._room() if slots is None else min(slots, self._room())

    def add(self, feed: Feed) -> None:
        with self._changed:
            self._feeds.append(feed)
            if self._order == "sorted":
                self._feeds.sort(key=lambda each: each.queue)
            elif self._order != "priority":
                # A new queue goes before those that have had a turn.
                served = {each.queue for each in self._feeds if each.answered}
                self._feeds.sort(key=lambda each: each.queue in served)

    def run(self, feed: Feed) -> None:
        """Fetches for a feed until it is cancelled."""
        try:
            while request := self._await_turn(feed):
                try:
                    self._received(feed, feed.leases.receive(*request))
                except (Unavailable, Refused) as error:
                    # The worker has connected, so a proxy's 404 is an outage even before the feed's first answer.
                    if isinstance(error, Refused) and error.code <= 404 and not is_outage(error):
                        raise
                    log.warning("waiting for the broker: %s", error)
                    self._received(feed, [])
                    feed.cancelled.wait(POLL_SECONDS)
        finally:
            with self._changed:
                self._feeds.remove(feed)
                self._changed.notify_all()

    def _await_turn(self, feed: Feed) -> tuple[int, float] | None:
        """Returns how many messages to ask for and how long to wait, or None once cancelled."""
        with self._changed:
            while not feed.cancelled.is_set():
                # Only the first answer tells whether the group has a limit.
                room = self._wanted() if feed.answered or not self._free_slots else min(1, self._wanted())
                if room <= 0:
                    # Tasks can arrive unseen from now on.
                    feed.empty = False
                elif len(self._feeds) == 1:
                    return room, POLL_SECONDS
                elif feed.empty:
                    return 1, POLL_SECONDS
                elif feed is next(each for each in self._feeds if not each.empty):
                    return room, 0
                # Slots become free without a notification.
                self._changed.wait(None if self._slots() is None else FREE_SLOT_SECONDS)
            return None

    def _received(self, feed: Feed, messages: list[Json]) -> None:
        with self._changed:
            for fields in messages:
                # A message at QoS 0 has no receipt, and cannot go back.
                if feed.cancelled.is_set() or ("receipt" in fields and self._wanted() <= 0):
                    feed.leases.release(fields.get("receipt", ""))
                else:
                    self._accept(feed, fields)
            feed.empty = not messages
            feed.answered = True
            if messages and self._order not in ("priority", "sorted"):
                self._feeds.sort(key=lambda each: each.queue == feed.queue)
            self._changed.notify_all()
