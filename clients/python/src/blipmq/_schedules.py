"""A queue's recurring jobs.

A schedule's name is unique within the broker, so a queue stores its own as `queue+name`. A schedule
that is stored under the bare name and publishes to the queue is the same one, and never gets a twin.
"""

from __future__ import annotations

from dataclasses import dataclass

from ._api import member, path
from ._client import Client
from ._errors import Refused
from ._payload import Json


@dataclass(frozen=True)
class Schedules:
    client: Client
    queue: str
    has_priorities: bool

    def declare(self, name: str, body: Json, *, rename: bool) -> None:
        full, has_bare = self._full(name), self._is_own(name)
        # A new name would lose the schedule's progress and its pause.
        keeps_name = has_bare and not rename and not self._is_own(full)
        self.client.request("PUT", path("schedules", name if keeps_name else full), body)
        if has_bare and not keeps_name:
            self._request("DELETE", name)

    def delete(self, name: str, *, only_bare: bool) -> bool:
        own = [name] if self._is_own(name) else []
        if not only_bare and self._request("GET", self._full(name)):
            own.append(self._full(name))
        for each in own:
            self._request("DELETE", each)
        return bool(own)

    def _full(self, name: str) -> str:
        # No topic's name has a plus sign, so the first one ends the queue's name.
        return f"{self.queue}+{name}"

    def _is_own(self, name: str) -> bool:
        """Whether a schedule exists, and publishes to the queue or to a priority that its workers read."""
        try:
            found = self._request("GET", name)
        except Refused as refusal:
            # The API key does not cover another queue's topic.
            if refusal.code != 403:
                raise
            return False
        if found is None:
            return False
        topic = str(member(found, "topic"))
        return topic == self.queue or (self.has_priorities and topic.rpartition("/")[0] == self.queue)

    def _request(self, method: str, name: str) -> Json | None:
        try:
            return self.client.request(method, path("schedules", name))
        except Refused as refusal:
            if refusal._is_missing:
                return None
            raise
