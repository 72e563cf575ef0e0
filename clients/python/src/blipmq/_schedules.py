"""A queue's recurring jobs. A schedule's name is unique within the broker, so queues can collide."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass

from ._api import member, path
from ._background import warn_once
from ._client import Client
from ._errors import Refused, WrongAnswer
from ._payload import Json


@dataclass(frozen=True)
class Schedules:
    client: Client
    queue: str
    topics: Collection[str]

    def declare(self, name: str, scoped: bool, body: Json) -> None:
        full = self._full(name, scoped)
        before = unscoped = None
        # Only the warnings depend on this.
        with suppress(Refused, WrongAnswer):
            before = self._topic_of(full)
            unscoped = self._topic_of(name) if scoped else None
        self.client.request("PUT", path("schedules", full), body)
        if unscoped in self.topics:
            warn_once(
                f"queue {self.queue} also has the schedule {name} without scoped=True, so both add jobs;"
                f" call delete_schedule({name!r})"
            )
        if before is not None and before not in self.topics and not (scoped and self._is_own(before)):
            remedy = "give one of them another name" if scoped else "pass scoped=True to give each queue its own"
            warn_once(
                f"queue {self.queue} has taken over the schedule {full}, which adds no more jobs to {before}; {remedy}"
            )

    def delete(self, name: str, scoped: bool) -> bool:
        name = self._full(name, scoped)
        if self._topic_of(name) not in self.topics:
            return False
        self._request("DELETE", name)
        return True

    def _is_own(self, topic: str) -> bool:
        """Whether the topic can be that of a priority which the queue had earlier."""
        return topic.rpartition("/")[0] == self.queue

    def _full(self, name: str, scoped: bool) -> str:
        # No topic's name has a plus sign, so the first one ends the queue's name.
        return f"{self.queue}+{name}" if scoped else name

    def _topic_of(self, name: str) -> str | None:
        found = self._request("GET", name)
        return None if found is None else str(member(found, "topic"))

    def _request(self, method: str, name: str) -> Json | None:
        try:
            return self.client.request(method, path("schedules", name))
        except Refused as refusal:
            if refusal._is_missing:
                return None
            raise
