"""Plain topics."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Mapping
from contextlib import aclosing
from datetime import datetime

from ._client import Client, in_thread, transport_of
from ._events import EventStream, Follower, OnGap, follow_async, warning_for
from ._payload import Duration, Message, encode, with_options


class Topic:
    """A plain topic, or a pattern to follow. Creating one performs no I/O."""

    def __init__(self, name: str, client: Client | None = None) -> None:
        self.name = name
        self.client = client or Client()

    def publish(
        self,
        data: object,
        *,
        key: str | None = None,
        delay: Duration | datetime | None = None,
        ttl: Duration | None = None,
        headers: Mapping[str, str] | None = None,
        retain: bool = False,
    ) -> None:
        """Publishes bytes or a JSON value, and returns once the broker has stored it.

        With `retain`, it also becomes the topic's current value. Empty bytes clear that value.
        """
        line = with_options(encode(data, headers, key), delay, ttl, None, retain)
        self.client.publish(self.name, [line])

    async def apublish(
        self,
        data: object,
        *,
        key: str | None = None,
        delay: Duration | datetime | None = None,
        ttl: Duration | None = None,
        headers: Mapping[str, str] | None = None,
        retain: bool = False,
    ) -> None:
        """Like `publish`, for async code."""
        line = with_options(encode(data, headers, key), delay, ttl, None, retain)
        await in_thread(self.client, lambda: self.client.publish(self.name, [line]))

    def follow(
        self, start: str = "latest", *, retained: bool = False, on_gap: OnGap | None = None, filter: str | None = None
    ) -> Follower:
        """Yields messages from `latest`, `earliest`, `offset:N` or `time:T` on, and acknowledges nothing.

        It connects when the iteration begins, and resumes after a reconnect. If messages may be
        missing, it calls `on_gap` before it yields the next one, or else logs a warning. With
        `retained`, the current values come first, and again after each gap. Any thread can end the
        iteration with `close`.
        """
        return Follower(self._stream(start, retained, filter), on_gap or warning_for(self.name))

    async def afollow(
        self, start: str = "latest", *, retained: bool = False, on_gap: OnGap | None = None, filter: str | None = None
    ) -> AsyncGenerator[Message, None]:
        """Like `follow`, for `async for`. It uses no thread, and cancelling the task closes its connection.

        `on_gap` may be an async function.
        """
        stream = self._stream(start, retained, filter)
        async with aclosing(follow_async(stream, on_gap or warning_for(self.name))) as messages:
            async for message in messages:
                yield message

    def _stream(self, start: str, retained: bool, filter: str | None) -> EventStream:
        return EventStream.of_topic(transport_of(self.client), self.name, start, filter, retained=retained)
