"""`Topic`, a thin layer over `connect` and `aconnect`."""

from __future__ import annotations

import asyncio
import math
import weakref
from collections.abc import AsyncGenerator, Hashable, Mapping
from contextlib import suppress
from datetime import datetime

from ._broker import AsyncBroker, Broker
from ._client import Client, transport_of
from ._consumer import AsyncConsumer
from ._events import EventStream, Follower, OnGap, warning_for
from ._payload import Duration, Message

# Topics with equal clients share a broker while any of them uses it, which keeps the order of their calls.
_brokers: weakref.WeakValueDictionary[Hashable, AsyncBroker] = weakref.WeakValueDictionary()


def _broker_of(client: Client) -> AsyncBroker:
    key = transport_of(client).identity, client.timeout
    return _brokers.get(key) or _brokers.setdefault(key, AsyncBroker(client))


class Topic:
    """A topic to publish to, or a pattern to follow. Creating one performs no I/O."""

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
        """Like `Broker.publish`."""
        Broker(self.client).publish(self.name, data, key=key, delay=delay, ttl=ttl, headers=headers, retain=retain)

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
        """Like `AsyncBroker.publish`."""
        broker = _broker_of(self.client)
        await broker.publish(self.name, data, key=key, delay=delay, ttl=ttl, headers=headers, retain=retain)

    def follow(
        self, start: str = "latest", *, retained: bool = False, on_gap: OnGap | None = None, filter: str | None = None
    ) -> Follower:
        """Like `Broker.subscribe`, but if the broker is down, it returns anyway and later reports a gap."""
        stream = EventStream.of_topic(transport_of(self.client), self.name, start, filter, retained=retained)
        return Follower(stream, on_gap or warning_for(self.name))

    def afollow(
        self, start: str = "latest", *, retained: bool = False, on_gap: OnGap | None = None, filter: str | None = None
    ) -> AsyncGenerator[Message, None]:
        """Like `follow`, for `async for`. It subscribes in a task, for which later calls of `apublish` wait."""

        def subscribe() -> asyncio.Task[AsyncConsumer]:
            return asyncio.create_task(
                _broker_of(self.client).subscribe(
                    self.name, start=start, retained=retained, on_gap=on_gap, filter=filter, timeout=math.inf
                )
            )

        async def follow(subscribing: asyncio.Task[AsyncConsumer] | None) -> AsyncGenerator[Message, None]:
            async with await (subscribing or subscribe()) as consumer:
                async for message in consumer:
                    yield message

        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            return follow(None)
        messages = follow(subscribing := subscribe())
        # A generator that never starts cannot close its consumer.
        weakref.finalize(messages, _abandon_from_any_thread, loop, subscribing)
        return messages


def _abandon_from_any_thread(loop: asyncio.AbstractEventLoop, subscribing: asyncio.Task[AsyncConsumer]) -> None:
    def abandon() -> None:
        if not (subscribing.cancel() or subscribing.cancelled() or subscribing.exception()):
            subscribing.result()._unsubscribe()

    # The loop may have been closed.
    with suppress(RuntimeError):
        loop.call_soon_threadsafe(abandon)
