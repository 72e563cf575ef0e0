"""Holds a group's deliveries until they are settled."""

from __future__ import annotations

import logging
import threading
import time
import uuid
from collections import defaultdict
from collections.abc import Callable, Sequence
from typing import NamedTuple

from ._client import Client, path
from ._errors import BlipError, Refused, Unavailable
from ._payload import Json

log = logging.getLogger("blipmq")

# The broker keeps this much of a failure's text.
MAX_REASON_LENGTH = 512

MAX_RECEIPTS = 1_000
SETTINGS_SECONDS = 30.0
PROXY_PAUSE_SECONDS = 0.25


class Outcome(NamedTuple):
    receipt: str
    # The members of a nack, or None to acknowledge.
    nack: Json | None = None
    # A topic and a message to publish first.
    reply: tuple[str, Json] | None = None


def _is_proxy_failure(error: BlipError) -> bool:
    return isinstance(error, Refused) and error._from_proxy and (error.code == 404 or error.code >= 500)


class Leases:
    """Receives a group's messages, extends their deadlines, and settles them in batches.

    One thread sends settlements and another extends, so that neither waits for a handler or for the
    other. Both keep trying while the broker is down. All methods are thread-safe.
    """

    def __init__(
        self,
        client: Client,
        pattern: str,
        group: str,
        priority: Sequence[str] = (),
        on_lost: Callable[[str], None] = lambda receipt: None,
    ) -> None:
        self._client = client
        self._pattern = pattern
        self._group = group
        self._priority = ",".join(topic.replace(",", "\\,") for topic in priority) or None
        self._on_lost = on_lost
        self._worker = uuid.uuid4().hex
        self._changed = threading.Condition()
        self._held: set[str] = set()
        self._outcomes: list[Outcome] = []
        self._closed = threading.Event()
        self._extend_seconds = 10.0
        self._settings_read = -SETTINGS_SECONDS
        self._has_received = False
        self._batch_deadline = 0.0
        self._threads = [
            threading.Thread(target=loop, name="blipmq-leases", daemon=True)
            for loop in (self._settle_loop, self._extend_loop)
        ]
        for thread in self._threads:
            thread.start()

    def receive(self, count: int, wait_seconds: float) -> list[Json]:
        """Leases up to `count` messages. Tries each node once, and then raises Unavailable."""
        target = path(
            "topics",
            self._pattern,
            "receive",
            group=self._group,
            preset="jobs",
            worker=self._worker,
            priority=self._priority,
            max=min(count, MAX_RECEIPTS),
            wait=f"{int(wait_seconds * 1000)}ms",
        )
        try:
            messages: list[Json] = self._client.request("POST", target, timeout=0)["messages"]
        except Refused as refusal:
            # At first, 404 means a wrong address or name. Later, a topic or a proxy's route can return.
            if refusal.code == 404 and self._has_received:
                raise Unavailable(str(refusal)) from refusal
            raise
        self._has_received = True
        with self._changed:
            self._held.update(message["receipt"] for message in messages if "receipt" in message)
        return messages

    def ack(self, receipt: str, reply: tuple[str, Json] | None = None) -> None:
        self._add(Outcome(receipt, None, reply))

    def fail(self, receipt: str, reason: str, *, final: bool = False) -> None:
        # The broker refuses text with an unpaired surrogate.
        reason = reason.encode(errors="backslashreplace").decode()
        self._add(Outcome(receipt, {"reason": reason[:MAX_REASON_LENGTH], "dead_letter": final}))

    def release(self, receipt: str) -> None:
        """Returns a message that has not been started. That uses up no attempt."""
        self._add(Outcome(receipt, {"release": True}))

    def close(self) -> None:
        """Sends the remaining settlements, for as long as the client's timeout."""
        with self._changed:
            self._closed.set()
            self._changed.notify_all()
        self._threads[0].join(self._client.timeout)
        if self._threads[0].is_alive():
            log.error("the broker is unavailable, so finished jobs of %s will run again", self._pattern)

    def _add(self, outcome: Outcome) -> None:
        with self._changed:
            # A message at QoS 0 has no receipt.
            if outcome.receipt or outcome.reply:
                self._outcomes.append(outcome)
                self._changed.notify()

    def _settle_loop(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._outcomes or self._closed.is_set())
                batch = self._outcomes[:MAX_RECEIPTS]
                del self._outcomes[:MAX_RECEIPTS]
            if not batch:
                return
            self._settle(batch)
            with self._changed:
                self._held.difference_update(outcome.receipt for outcome in batch)

    def _settle(self, batch: list[Outcome]) -> None:
        self._batch_deadline = time.monotonic() + self._client.timeout
        replies = defaultdict(list)
        receipts = defaultdict(list)
        for receipt, nack, reply in batch:
            if reply:
                replies[reply[0]].append(reply[1])
            if receipt:
                receipts[None if nack is None else tuple(nack.items())].append(receipt)
        for topic, lines in replies.items():
            # One refused reply must not take the others with it; their ids prevent duplicates.
            if not self._insist("store results", self._client.publish, topic, lines) and len(lines) > 1:
                for line in lines:
                    self._insist("store a result", self._client.publish, topic, [line])
        # Acknowledgements go first: a nack also takes back later messages with the same key.
        for members, some in sorted(receipts.items(), key=lambda entry: entry[0] is not None):
            target = path("topics", self._pattern, "ack" if members is None else "nack")
            self._insist("settle jobs", self._client.request, "POST", target, dict(members or (), receipts=some))

    def _insist(self, what: str, call: Callable[..., object], *arguments: object) -> bool:
        """Repeats a call until the broker answers, and returns whether it has accepted."""
        while True:
            try:
                call(*arguments)
                return True
            except Unavailable as error:
                log.warning("cannot %s yet: %s", what, error)
            except BlipError as error:
                # A proxy may never accept this request, so later batches wait only for a limited time.
                if _is_proxy_failure(error) and time.monotonic() < self._batch_deadline:
                    time.sleep(PROXY_PAUSE_SECONDS)
                    continue
                log.error("cannot %s of %s: %s", what, self._pattern, error)
                return False

    def _extend_loop(self) -> None:
        extended = time.monotonic()
        while not self._closed.wait(min(0.25, self._extend_seconds)):
            now = time.monotonic()
            try:
                if not self._held:
                    extended = now
                    continue
                if now - self._settings_read >= SETTINGS_SECONDS:
                    settings = self._client.request(
                        "GET", path("topics", self._pattern, "groups", self._group), timeout=0
                    )
                    self._extend_seconds = min(10.0, settings["ack_deadline_ms"] / 3000)
                    self._settings_read = now
                if now - extended >= self._extend_seconds:
                    self._extend()
                    extended = now
            except BlipError as error:
                log.debug("cannot extend the deadlines of %s: %s", self._pattern, error)

    def _extend(self) -> None:
        with self._changed:
            held = list(self._held)
        for start in range(0, len(held), MAX_RECEIPTS):
            body = {"receipts": held[start : start + MAX_RECEIPTS]}
            answer = self._client.request("POST", path("topics", self._pattern, "extend"), body, timeout=0)
            for receipt in answer["unknown"]:
                with self._changed:
                    self._held.discard(receipt)
                self._on_lost(receipt)
