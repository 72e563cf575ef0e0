"""A queue's recurring jobs. A schedule's name is unique within the broker, so queues can collide."""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass

from ._background import warn_once
from ._client import Client, member, path
from ._errors import Refused, WrongAnswer
from ._payload import Json


@dataclass(frozen=True)
class Schedules:
    client: Client
    queue: str
    topics: Collection[str]

    def declare(self, name: str, scoped: bool, body: Json) -> None:
        before = None
        # Only the warnings depend on this.
        with suppress(Refused, WrongAnswer):
            before = self._topic_of(name)
        self.client.request("PUT", path("schedules", self._full(name, scoped)), body)
        if scoped and before in self.topics:
            warn_once(
                f"queue {self.queue} also has the schedule {name} without scoped=True, so both add jobs;"
                f" call delete_schedule({name!r})"
            )
        elif not scoped and before is not None and before not in self.topics:
            warn_once(
                f"queue {self.queue} has taken over the schedule {name}, which adds no more jobs to {before};"
                " pass scoped=True to give each queue its own"
            )

    def delete(self, name: str, scoped: bool) -> bool:
        name = self._full(name, scoped)
        if self._topic_of(name) not in self.topics:
            return False
        self._request("DELETE", name)
        return True

    def _full(self, name: str, scoped: bool) -> str:
        return f"{self.queue}/{name}" if scoped else name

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
