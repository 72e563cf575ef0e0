"""A message as a consumer gets it."""

from __future__ import annotations

from collections.abc import Callable, Generator

from ._errors import BlipError, Reject
from ._payload import Json, Message

#: None acknowledges a message. A text or a handler's error fails it.
Verdict = str | BaseException | None


class Queued:
    """The result of settling. The settlement goes out in the background, so `await` is allowed, and returns at once."""

    def __await__(self) -> Generator[None, None, None]:
        yield from ()


class Delivery(Message):
    """A message from a consumer. Any thread can settle it, and only the first settlement counts."""

    def __init__(self, fields: Json, settle: Callable[[Json, Verdict], None] | None = None) -> None:
        super().__init__(fields)
        self._settle = settle
        # Without a group: how the handler has settled it, while a call is running.
        self._verdicts: list[Verdict] | None = None

    @property
    def text(self) -> str:
        """The payload as UTF-8 text. Invalid bytes become U+FFFD."""
        text: str = self._fields["payload"]
        return self.payload.decode(errors="replace") if self._fields["encoding"] == "base64" else text

    @property
    def attempt(self) -> int:
        """Counts the deliveries of this message to its group or its handler, from 1."""
        return int(self._fields.get("attempt", 1))

    def ack(self) -> Queued:
        """Tells the group that the message is done. Without a group, it does nothing."""
        return self._finish(None)

    def nack(self, reason: str = "") -> Queued:
        """Retries the message after a backoff. Without a group, only a running handler can do that."""
        return self._finish(str(reason))

    def reject(self, reason: str = "") -> Queued:
        """Makes the message a dead letter of the group. In a handler without a group, it skips the message."""
        return self._finish(Reject(reason))

    def _finish(self, verdict: Verdict) -> Queued:
        if self._settle:
            self._settle(self._fields, verdict)
        elif (verdicts := self._verdicts) is not None:
            verdicts.append(verdict)
        elif verdict is not None:
            raise BlipError("only a group or a running handler can retry or reject a message; subscribe with a group")
        return Queued()

    def __repr__(self) -> str:
        return f"Delivery(topic={self.topic!r}, text={self.text[:200]!r})"
