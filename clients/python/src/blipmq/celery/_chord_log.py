"""Counts the finished parts of chords.

Each chord has a topic, whose messages have these keys:

    open    a random token that names this run of the chord; an empty one closes it
    shape   the header's task ids as nested lists, if it has nested groups
    size    the number of parts, written before the last part is sent
    add     a part that `add_to_chord` has added
    (else)  the outcome of the part whose id has this digest

All readers see one order, so they agree on which part completed the set. That part sends the
callback and then deletes the topic. If its worker dies in between, the part runs again and reaches
the same conclusion. A part counts once however often it runs, with its first outcome.

A group without consumers covers these topics, so that the broker does not evict them as history.
The messages of an abandoned chord expire.
"""

from __future__ import annotations

import uuid
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from kombu.utils.functional import LRUCache

from .._api import path
from .._client import NO_GROUP, Client
from .._errors import Refused
from .._keyed import MAX_PAGE, KeyedReader, Query, optional
from .._payload import Json, Message, encode, set_times
from ._options import Options
from ._publishing import LARGE_RESULT, digest, publish

OPEN, SHAPE, SIZE, ADD = "open", "shape", "size", "add"
GROUP = "open-chords"
MIN_LIFETIME_SECONDS = 7 * 24 * 3600
MAX_TALLIES = 16
MAX_UNSIZED = 10_000


class Completed(NamedTuple):
    token: str
    shape: list[Any] | None
    outcomes: list[bytes]
    # Whether an earlier run of the last part may have sent the callback.
    repeated: bool


@dataclass
class Tally:
    """The count of a chord's parts, up to an offset."""

    offset: int
    size: int | None = None
    added: set[str] = field(default_factory=set)
    finished: set[str] = field(default_factory=set)
    completed_by: str | None = None

    def count(self, fields: Json) -> None:
        if self.completed_by:
            return
        self.offset, key = fields["offset"], fields["key"]
        if key == SIZE:
            self.size = Message(fields).data
        elif key == ADD:
            self.added.add(Message(fields).data)
        elif key not in (OPEN, SHAPE):
            self.finished.add(key)
            if self.size is not None and len(self.finished) >= self.size + len(self.added):
                self.completed_by = key


class ChordLog:
    """Thread-safe. Every method is safe to repeat."""

    def __init__(self, client: Client, reader: KeyedReader, options: Options, expires: float | None) -> None:
        self._client = client
        self._reader = reader
        self._root = f"{options.results}/chords"
        self._pattern = f"{self._root}/+"
        self._lifetime = max(expires or 0, MIN_LIFETIME_SECONDS)
        self._tallies = LRUCache(MAX_TALLIES)
        self._unsized = LRUCache(MAX_UNSIZED)
        self._has_group = False

    def open(self, chord: str, shape: list[Any] | None) -> None:
        if not self._has_group:
            target = path("topics", self._pattern, "groups", GROUP)
            if not optional(self._client, "GET", target, NO_GROUP):
                self._client.request("PUT", target, {})
            self._has_group = True
        if not self.is_open(chord):
            self.append(chord, OPEN, uuid.uuid4().hex)
        if shape:
            self.append(chord, SHAPE, shape)
        self._unsized[chord] = True

    def set_size(self, chord: str, size: int) -> None:
        """Accepts only the sender's size. Celery reports a nested group's size under the same id."""
        if chord in self._unsized:
            self.append(chord, SIZE, size)
            self._unsized.pop(chord, None)

    def is_open(self, chord: str) -> bool:
        return bool(_token(self._reader.newest([Query(self._topic(chord), OPEN)])[0]))

    def append(self, chord: str, key: str, value: object) -> None:
        line = encode(value, None, key)
        set_times(line, None, self._lifetime)
        publish(self._client, self._topic(chord), line, LARGE_RESULT)

    def finish_part(self, chord: str, task_id: str, outcome: bytes) -> Completed | None:
        """Records an outcome, and returns all of them if this part completes the chord."""
        topic, key = self._topic(chord), digest(task_id)
        self.append(chord, key, outcome)
        opened, size, own = self._reader.newest([Query(topic, each) for each in (OPEN, SIZE, key)])
        token = _token(opened)
        if not opened or not token:
            # The chord ended while this part ran for a second time.
            self.close(chord)
            return None
        if not size or not own or own["offset"] - opened["offset"] <= Message(size).data:
            return None
        # Repeated and added parts get here too. Each continues the count of the one before it.
        with self._tallies.mutex:
            tally = self._tallies.pop(token, None) or Tally(opened["offset"])
        for fields in self._reader.read(topic, tally.offset):
            tally.count(fields)
        if tally.completed_by != key:
            self._tallies[token] = tally
            return None
        first: dict[str, Message] = {}
        for fields in self._reader.read(topic, opened["offset"]):
            first.setdefault(fields["key"], Message(fields))
        if not tally.finished <= first.keys():
            # Another run of this part has sent the callback and deleted the topic.
            return None
        outcomes = [message.payload for each, message in first.items() if each in tally.finished]
        return Completed(token, first[SHAPE].data if SHAPE in first else None, outcomes, own["offset"] > tally.offset)

    def close(self, chord: str) -> None:
        try:
            optional(self._client, "DELETE", path("topics", self._topic(chord)), 404)
        except Refused as refusal:
            if refusal.code != 403:
                raise
            self.append(chord, OPEN, "")
            self._acknowledge(self._topic(chord))

    def _acknowledge(self, topic: str) -> None:
        """Turns a topic's messages into history, which the broker deletes by itself."""
        left = sum(1 for _ in self._reader.read(topic))
        while left > 0:
            target = path("topics", self._pattern, "receive", group=GROUP, priority=topic, max=min(left, MAX_PAGE))
            messages = self._client.request("POST", target)["messages"]
            own = [each["receipt"] for each in messages if each["topic"] == topic]
            others = [each["receipt"] for each in messages if each["topic"] != topic]
            if others:
                body = {"receipts": others, "release": True}
                self._client.request("POST", path("topics", self._pattern, "nack"), body)
            if not own:
                return
            self._client.request("POST", path("topics", self._pattern, "ack"), {"receipts": own})
            left -= len(own)

    def _topic(self, chord: str) -> str:
        return f"{self._root}/{digest(chord)}"


def _token(opened: Json | None) -> str:
    return str(Message(opened).data) if opened else ""
