"""Holds a group's deliveries until they are settled."""

from __future__ import annotations

import functools
import os
import threading
import time
import uuid
from collections.abc import Callable, Sequence
from contextlib import suppress

from ._api import member, path
from ._background import log, reactor
from ._client import Client, transport_of
from ._errors import BlipError, Refused, Unavailable, WrongAnswer
from ._extender import MAX_RECEIPTS, Extender
from ._keeper import KeptGroup
from ._patterns import warn_of_foreign_wildcard
from ._payload import Json
from ._settlements import MAX_REASON_LENGTH, Outcome, Reply, Settlements
from ._transport import ANSWER_SECONDS, Sent, is_outage

__all__ = ["Leases", "log"]

TICK_SECONDS = 0.25

# The leases in an answer that is overdue by this much may have ended.
OVERDUE_SECONDS = 1.0
GROUP_VANISHED = (
    "the group %s of %s had vanished and was created again, so its position and backlog are lost;"
    " check that the broker has the right journal"
)


def may_pass(error: Exception) -> bool:
    """Tells whether to keep asking for messages after this error."""
    return isinstance(error, Unavailable) or (isinstance(error, Refused) and error.code > 404)


class Leases:
    """Receives a group's messages, extends their deadlines, and settles them. Thread-safe.

    While this process is blocked, the keeper extends the deadlines, for up to `limit` seconds from
    a delivery. In a forked child, settling and closing do nothing.
    """

    def __init__(
        self,
        client: Client,
        pattern: str,
        group: str,
        priority: Sequence[str] = (),
        on_lost: Callable[[str], None] = lambda receipt: None,
        *,
        limit: float | None = None,
        on_settled: Callable[[], None] = lambda: None,
        publication_order: bool = False,
        filter: str | None = None,
        preset: str | None = "jobs",
    ) -> None:
        warn_of_foreign_wildcard(pattern)
        self._client = client
        self._transport = transport_of(client)
        self._pattern = pattern
        self._group = group
        order = ",".join(topic.replace(",", "\\,") for topic in priority) or None
        orders = {"priority": order, "publication_order": "true" if publication_order else None}
        query = {"group": group, "preset": preset, "worker": uuid.uuid4().hex, **orders, "filter": filter or None}
        self._target = path("topics", pattern, "receive", **query)
        self._on_lost = on_lost
        self._on_settled = on_settled
        self._pid = os.getpid()
        self.extender = Extender(client, pattern, group)
        self.keeper = KeptGroup(client, pattern, group, limit)
        self._settlements = Settlements(self.extender, self._settled)
        self._lock = threading.RLock()
        self._changed = threading.Condition(self._lock)
        self._held: set[str] = set()
        #: How many outcomes the broker has not confirmed yet.
        self.unsettled = 0
        # When the deadlines last started; None while no timer is running.
        self._extended: float | None = None
        #: Whether the broker has answered for this group.
        self.has_succeeded = False
        #: Whether the group has a limit, which jobs that are fetched ahead would defeat.
        self.limited = False

    def receive(self, count: int, wait_seconds: float) -> list[Json]:
        """Leases up to `count` messages. Tries each node once, and then raises Unavailable."""
        return self._receive(count, wait_seconds, time.monotonic(), None)

    def receive_later(
        self, room: Callable[[], int], wait_seconds: float, then: Callable[[list[Json] | Exception], None]
    ) -> None:
        """Like `receive`, in the background. Asks `room` for the count when the request goes out.

        A few threads wait for their answers themselves, which is quickest. Other requests take no thread
        while the broker holds them.
        """
        link = self._transport.link

        def send() -> None:
            count, began = room(), time.monotonic()
            try:
                sent = self._transport.send("POST", self._receiving(count, wait_seconds))
            except Exception:  # noqa: BLE001 - the next attempt reports it
                finish(count, began, None)
                return
            if link.direct_fetches.acquire(blocking=False):
                try:
                    finish(count, began, sent)
                finally:
                    link.direct_fetches.release()
            else:
                read = functools.partial(finish, count, began, sent)
                reactor.get().when_readable(sent.sock, ANSWER_SECONDS, lambda: link.fetching.submit(read))

        def finish(count: int, began: float, sent: Sent | None) -> None:
            try:
                messages = self._receive(count, 0, began + wait_seconds, sent)
            except Exception as error:  # noqa: BLE001 - the caller decides
                then(error)
            else:
                then(messages)

        link.fetching.submit(send)

    def ack(self, receipt: str, reply: Reply | None = None, key: tuple[str, str] | None = None) -> None:
        self._add(Outcome(receipt, None, reply, key=key))

    def fail(self, receipt: str, reason: str, *, final: bool = False) -> None:
        # The broker refuses text with an unpaired surrogate.
        reason = reason.encode(errors="backslashreplace").decode()
        self._add(Outcome(receipt, {"reason": reason[:MAX_REASON_LENGTH], "dead_letter": final}))

    def postpone(self, receipt: str, seconds: float) -> None:
        self._add(Outcome(receipt, {"postpone": True, "delay_ms": round(seconds * 1000)}))

    def release(self, receipt: str) -> None:
        """Returns a message that has not been started. That uses up no attempt."""
        self._add(Outcome(receipt, {"release": True}))

    def stop_extending(self, receipt: str) -> None:
        """Lets a message return to the group at its deadline, unless it is settled by then."""
        self.keeper.drop([receipt])
        with self._lock:
            self._held.discard(receipt)

    def close(self, timeout: float | None = None) -> None:
        """Sends the remaining settlements, by default for as long as the client's timeout."""
        if os.getpid() != self._pid:
            return
        with self._changed:
            if not self._changed.wait_for(lambda: not self.unsettled, self.patience if timeout is None else timeout):
                log.error("the broker is unavailable, so finished jobs of %s may run again", self._pattern)
            self._held.clear()
        self.keeper.close()

    @property
    def patience(self) -> float:
        return max(self._client.timeout, OVERDUE_SECONDS)

    def _receiving(self, count: int, wait_seconds: float) -> str:
        return f"{self._target}&max={min(count, MAX_RECEIPTS)}&wait={int(wait_seconds * 1000)}ms"

    def _receive(self, count: int, wait_seconds: float, began: float, sent: Sent | None) -> list[Json]:
        try:
            answer = None
            if sent is not None:
                with suppress(Unavailable):
                    answer = self._transport.read(sent)
            if answer is None:
                answer = self._client.request("POST", self._receiving(count, wait_seconds), timeout=0)
            messages: list[Json] = member(answer, "messages")
            if expiries := answer.get("expires_in_ms"):
                _note_expiries(messages, expiries)
            if self.has_succeeded and answer.get("created"):
                log.warning(GROUP_VANISHED, self._group, self._pattern)
            self.has_succeeded = True
            self.limited = answer.get("limited", False)
            if time.monotonic() - began > wait_seconds + OVERDUE_SECONDS:
                messages = self._still_leased(messages)
        except (Refused, WrongAnswer) as error:
            # At first, these mean a wrong address or name. Later, a topic or a proxy's route can return.
            is_gone = isinstance(error, Refused) and (error.code == 404 or (error._from_proxy and error.code <= 400))
            if self.has_succeeded and (is_outage(error) or is_gone):
                raise Unavailable(str(error)) from error
            raise
        if receipts := _receipts(messages):
            self.keeper.keep(receipts)
            with self._changed:
                self._held.update(receipts)
                if self._extended is None:
                    self._extended = time.monotonic()
                    self._extend_later()
        return messages

    def _still_leased(self, messages: list[Json]) -> list[Json]:
        unknown, late = self.extender.extend(_receipts(messages))
        if not (unknown or late):
            return messages
        # Starting only some of them could break the order of a key.
        for receipt in _receipts(messages):
            self.release(receipt)
        return [message for message in messages if "receipt" not in message]

    def _add(self, outcome: Outcome) -> None:
        if os.getpid() == self._pid:
            with self._lock:
                self.unsettled += 1
            self._settlements.add(outcome)

    def _settled(self, receipts: list[str]) -> None:
        self.keeper.drop(receipts)
        with self._changed:
            self._held.difference_update(receipts)
            self.unsettled -= len(receipts)
            self._changed.notify_all()
        self._on_settled()

    def _extend_later(self) -> None:
        self._transport.link.extending.later(min(TICK_SECONDS, self.extender.interval), self._extend)

    def _extend(self) -> None:
        with self._changed:
            if not self._held or self._extended is None:
                self._extended = None
                return
            held = list(self._held)
        try:
            self.keeper.pass_on_token()
            with suppress(Refused, WrongAnswer):
                self.extender.read_settings()
            now = time.monotonic()
            if now - self._extended >= self.extender.interval:
                lost, _ = self.extender.extend(held)
                self._extended = now
                self.keeper.drop(lost)
                with self._changed:
                    self._held.difference_update(lost)
                for receipt in lost:
                    self._on_lost(receipt)
        except BlipError as error:
            log.debug("cannot extend the deadlines of %s: %s", self._pattern, error)
        finally:
            self._extend_later()


def _note_expiries(messages: list[Json], millis_by_receipt: Json) -> None:
    """Gives each message with a TTL the member `expires`, a monotonic time."""
    now = time.monotonic()
    for message in messages:
        if message.get("receipt") in millis_by_receipt:
            message["expires"] = now + millis_by_receipt[message["receipt"]] / 1000


def _receipts(messages: list[Json]) -> list[str]:
    return [message["receipt"] for message in messages if "receipt" in message]
