"""Extends the ack deadlines of a group's deliveries."""

from __future__ import annotations

import math
import time
from collections.abc import Callable

from ._api import member, path
from ._client import Client

MAX_RECEIPTS = 1_000
MAX_INTERVAL_SECONDS = 10.0
SETTINGS_SECONDS = 30.0


class Extender:
    """Each call tries every node once, and then raises a BlipError."""

    def __init__(self, client: Client, pattern: str, group: str) -> None:
        self.client = client
        self.pattern = pattern
        self._group = group
        self._settings_read = -math.inf
        #: How often to extend: three times within the group's deadline.
        self.interval = MAX_INTERVAL_SECONDS
        self.on_canceled: Callable[[str], None] = lambda receipt: None

    def read_settings(self, max_age: float = SETTINGS_SECONDS) -> None:
        if time.monotonic() - self._settings_read >= max_age:
            settings = self.client.request("GET", path("topics", self.pattern, "groups", self._group), timeout=0)
            self.interval = min(MAX_INTERVAL_SECONDS, member(settings, "ack_deadline_ms") / 3000)
            self._settings_read = time.monotonic()

    def extend(self, receipts: list[str]) -> tuple[list[str], list[str]]:
        """Returns the receipts that are void, and those whose messages had already returned to the group."""
        unknown, late = [], []
        for start in range(0, len(receipts), MAX_RECEIPTS):
            body = {"receipts": receipts[start : start + MAX_RECEIPTS]}
            answer = self.client.request("POST", path("topics", self.pattern, "extend"), body, timeout=0)
            unknown += member(answer, "unknown")
            late += answer.get("late", [])
            for receipt in answer.get("canceled", []):
                self.on_canceled(receipt)
        return unknown, late
