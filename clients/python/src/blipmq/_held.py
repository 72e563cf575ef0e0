"""What a worker knows about a job that it has received."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Hashable

from ._job import Job
from ._payload import Json


class Held:
    """One delivery of a job."""

    def __init__(self, fields: Json, group: Hashable) -> None:
        self.job = Job(fields)
        self.receipt: str = fields.get("receipt", "")
        self._group = group
        #: When it arrived, and later when it started.
        self.since = time.monotonic()
        #: Whether it found no free slot when it arrived.
        self.parked = False
        #: The keeper's number for it, if it is parked.
        self.ticket = 0
        self.timed_out_at: float | None = None
        self.task: asyncio.Task[object] | None = None
        #: Jobs with the same key that were delivered with this one, and must run after it.
        self.successors: list[Held] = []

    @property
    def has_expired(self) -> bool:
        expires: float | None = self.job._fields.get("expires")
        return expires is not None and time.monotonic() >= expires

    @property
    def identity(self) -> Hashable:
        return (self._group, *map(self.job._fields.get, ("topic", "partition", "offset", "created")))
