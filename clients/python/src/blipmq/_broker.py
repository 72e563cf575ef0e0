"""Publish, subscribe, request and reply, with the names that Java has."""

from __future__ import annotations

import asyncio
import concurrent.futures
import math
import os
import ssl
import time
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import datetime
from typing import Generic, NamedTuple, TypeVar

from ._background import PerProcess
from ._base_consumer import OnMessage, check_handler, closing_rounds, note_publish
from ._client import Client, transport_of
from ._consumer import AsyncConsumer, Consumer, Subscribing
from ._delivery import Delivery
from ._errors import Closed
from ._events import EventStream, Gap, OnGap, warning_for
from ._feeds import Feed, GroupFeed, TaskFeed, ThreadFeed
from ._lanes import AsyncPublisher
from ._payload import Duration, Json, Message, seconds_of, with_options
from ._publisher import Publisher, encode_plain
from ._requester import Requester, address_reply
from ._tokens import TokenFunction

C = TypeVar("C", Consumer, AsyncConsumer)


def connect(
    address: str | Sequence[str] | None = None,
    *,
    api_key: str | None = None,
    token: str | TokenFunction | None = None,
    token_file: str | os.PathLike[str] | None = None,
    tls: bool | ssl.SSLContext = False,
    cert: tuple[str, str | None] | None = None,
    timeout: Duration = 30,
    inbox: str = "replies",
) -> Broker:
    """Returns a broker, which connects on first use. `inbox` is the topic for replies; see `Client` for the rest."""
    seconds = seconds_of(timeout)
    client = Client(
        address, api_key=api_key, token=token, token_file=token_file, tls=tls, cert=cert, timeout=seconds, keeper=False
    )
    return Broker(client, inbox)


def aconnect(
    address: str | Sequence[str] | None = None,
    *,
    api_key: str | None = None,
    token: str | TokenFunction | None = None,
    token_file: str | os.PathLike[str] | None = None,
    tls: bool | ssl.SSLContext = False,
    cert: tuple[str, str | None] | None = None,
    timeout: Duration = 30,
    inbox: str = "replies",
    publication_order: bool = False,
) -> AsyncBroker:
    """Like `connect`, for asyncio. Publishes always keep their order, so `publication_order` has no effect."""
    seconds = seconds_of(timeout)
    client = Client(
        address, api_key=api_key, token=token, token_file=token_file, tls=tls, cert=cert, timeout=seconds, keeper=False
    )
    return AsyncBroker(client, inbox)


def _with_qos(line: Json, qos: int) -> Json:
    if qos not in (0, 1):
        raise ValueError(f"qos is {qos!r}; use 0 or 1")
    line["qos"] = int(qos)
    return line


def _limit(timeout: Duration | None) -> float | None:
    if timeout is not None and not 0 < seconds_of(timeout) < math.inf:
        raise ValueError(f"timeout is {timeout}; use a finite time of more than 0 seconds")
    return None if timeout is None else seconds_of(timeout)


class _Options(NamedTuple):
    group_or_handler: str | OnMessage | None
    group: str | None
    filter: str | None
    retained: bool
    start: str | None
    on_gap: OnGap | None

    def with_group(self) -> _Options:
        """Takes a second argument that is a name as the group."""
        if isinstance(self.group_or_handler, str) and self.group is None:
            return self._replace(group=self.group_or_handler, group_or_handler=None)
        return self


class _BaseBroker(Generic[C]):
    def __init__(self, client: Client, inbox: str = "replies") -> None:
        self._client = client
        self._inbox = inbox
        self._publisher = publisher = Publisher(client)
        # A forked child must leave its parent's subscriptions alone.
        self._requester = PerProcess(lambda: Requester(publisher, inbox))
        self._consumers: PerProcess[set[C]] = PerProcess(set)
        self._is_closed = False

    def _start(self, kind: type[C], topic: str, options: _Options) -> C:
        """Returns a consumer that has begun to subscribe."""
        second, group, filter, retained, start, on_gap = options.with_group()
        is_async = issubclass(kind, AsyncConsumer)
        if not isinstance(topic, str):
            raise TypeError(f"the topic is {topic!r}; pass one name, or a pattern such as 'orders/#'")
        for handler in (second, on_gap):
            if handler is not None:
                check_handler(handler, may_be_async=is_async)
        feed: Feed
        if group is None:
            stream = self._stream(topic, options)
            feed = TaskFeed(stream, topic) if is_async else ThreadFeed(stream, topic)
        elif retained or on_gap:
            raise ValueError("a group gets neither retained values nor gaps; omit retained and on_gap, or the group")
        else:
            feed = GroupFeed(self._client, topic, group, start, filter)
        consumer, consumers = kind(topic, feed, on_gap or warning_for(topic), retained), self._consumers.get()
        consumer._on_close = lambda: self._consumers.get().discard(consumer)
        consumers.add(consumer)
        if self._is_closed:
            consumers.discard(consumer)
            raise Closed("the broker is closed; connect again")
        feed.start()
        return consumer

    def _stream(self, topic: str, options: _Options) -> EventStream:
        source = transport_of(self._client), topic, options.start or "latest", options.filter
        return EventStream.of_topic(*source, retained=options.retained)

    @contextmanager
    def _closing(self) -> Iterator[list[C]]:
        """Yields the consumers, oldest first, and then stops them all. Until then, one can answer another."""
        self._is_closed = True
        consumers = sorted(self._consumers.get().copy(), key=lambda consumer: consumer._serial)
        try:
            yield consumers
        finally:
            for consumer in consumers:
                consumer._feed.stop()


class Broker(_BaseBroker[Consumer]):
    """The result of `connect`. Threads and forked processes can share it. Times are seconds or a timedelta."""

    def publish(
        self,
        topic: str,
        data: object,
        *,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
        qos: int = 1,
        ttl: Duration | None = None,
        retain: bool = False,
        delay: Duration | datetime | None = None,
        dedup_id: str | None = None,
        timeout: Duration | None = None,
    ) -> None:
        """Publishes a string as text, bytes as they are, or any other value as JSON. Waits for the confirmation.

        With `retain`, it also becomes the topic's current value. An empty string clears that value.
        `timeout` limits this call, even if the broker is silent.
        """
        line = _with_qos(with_options(encode_plain(data, headers, key), delay, ttl, dedup_id, retain), qos)
        limit = _limit(timeout)
        self._publisher.publish(topic, line, limit, limit)
        note_publish()

    def subscribe(
        self,
        topic: str,
        group_or_handler: str | OnMessage | None = None,
        *,
        group: str | None = None,
        filter: str | None = None,
        retained: bool = False,
        removals: bool = True,
        start: str | None = None,
        on_gap: OnGap | None = None,
        timeout: Duration | None = None,
        across_forks: bool | None = None,
    ) -> Consumer:
        """Subscribes to a topic or pattern, and returns once the broker has the subscription.

        The consumers of a `group` share its messages. With `retained`, the current values come first, and
        an empty message follows when one expires or leaves the filter; `removals` has no effect. `on_gap`
        is called before the next message if some may be missing. Raises Unavailable after `timeout`.

        A consumer with `retained` or `on_gap` keeps a copy, so each forked child subscribes again and runs
        its handler too. Any other stays with the parent. `across_forks` overrides that choice.
        """
        options = _Options(group_or_handler, group, filter, retained, start, on_gap)
        consumer = self._start(Consumer, topic, options)
        try:
            consumer._wait(consumer._until_subscribed(self._client.timeout if timeout is None else timeout))
        except BaseException:
            consumer.close()
            raise
        follows = bool(retained or on_gap) if across_forks is None else across_forks
        consumer._prepare_for_forks(follows, lambda: self._feed_in_child(consumer, options.with_group()))
        return consumer.on_message(group_or_handler) if callable(group_or_handler) else consumer

    def _feed_in_child(self, consumer: Consumer, options: _Options) -> Feed:
        self._consumers.get().add(consumer)
        if options.group is not None:
            return GroupFeed(self._client, consumer.topic, options.group, options.start, options.filter)
        stream = self._stream(consumer.topic, options._replace(start=None))
        # The current values come again, so only a program that asks for gaps needs to know.
        is_told = options.on_gap or not options.retained
        stream.continue_from(consumer._values, Gap(False, "the process was forked") if is_told else None)
        return ThreadFeed(stream, consumer.topic)

    def request(
        self,
        topic: str,
        data: object,
        timeout: Duration = 30,
        *,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Delivery:
        """Publishes a request that expires with the timeout, and returns the first reply. Raises TimeoutError."""
        with self._requester.get().send(topic, encode_plain(data, headers, key), seconds_of(timeout)) as reply:
            concurrent.futures.wait([reply], seconds_of(timeout))
        return reply.result()

    def reply(self, request: Message, data: object, *, headers: Mapping[str, str] | None = None) -> None:
        """Answers a request from any client. The reply expires with the request."""
        line = encode_plain(data, headers, None)
        self._publisher.publish(address_reply(request, line), line)

    def close(self) -> None:
        """Closes all consumers, and fails the requests that wait for a reply."""
        with self._closing() as consumers:
            for consumer in closing_rounds(consumers):
                consumer._finish_backlog()
        for consumer in consumers:
            consumer.close()
        self._requester.get().close()
        self._client.close()

    def __enter__(self) -> Broker:  # noqa: PYI034 - Self needs Python 3.11
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    async def __aenter__(self) -> AsyncBroker:
        """Makes `async with connect()` the same as `async with aconnect()`."""
        self._async = AsyncBroker(self._client, self._inbox)
        return self._async

    async def __aexit__(self, *error: object) -> None:
        await self._async.close()


class AsyncBroker(_BaseBroker[AsyncConsumer]):
    """The result of `aconnect`. Any event loop can publish and request; a consumer belongs to the one that made it."""

    def __init__(self, client: Client, inbox: str = "replies", *, publication_order: bool = False) -> None:
        super().__init__(client, inbox)
        self._batching = AsyncPublisher(self._publisher)

    async def publish(
        self,
        topic: str,
        data: object,
        *,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
        qos: int = 1,
        ttl: Duration | None = None,
        retain: bool = False,
        delay: Duration | datetime | None = None,
        dedup_id: str | None = None,
        timeout: Duration | None = None,
    ) -> None:
        """Like `Broker.publish`. Concurrent calls share requests, in order. A cancelled call may still publish."""
        line = _with_qos(with_options(encode_plain(data, headers, key), delay, ttl, dedup_id, retain), qos)
        await self._batching.publish(topic, line, _limit(timeout))
        note_publish()

    def subscribe(
        self,
        topic: str,
        group_or_handler: str | OnMessage | None = None,
        *,
        group: str | None = None,
        filter: str | None = None,
        retained: bool = False,
        removals: bool = True,
        start: str | None = None,
        on_gap: OnGap | None = None,
        timeout: Duration | None = None,
    ) -> Subscribing:
        """Like `Broker.subscribe`. Use it with `await`, `async with` or `async for`. Handlers may be async."""
        ticket = self._batching.ticket()

        async def subscribe() -> AsyncConsumer:
            options = _Options(group_or_handler, group, filter, retained, start, on_gap)
            consumer = self._start(AsyncConsumer, topic, options)
            try:
                deadline = time.monotonic() + seconds_of(self._client.timeout if timeout is None else timeout)
                with self._batching.holding(ticket, topic):
                    await consumer._wait(consumer._until_tried(deadline - time.monotonic()))
                await consumer._wait(consumer._until_subscribed(deadline - time.monotonic()))
            except BaseException:
                await consumer.close()
                raise
            return consumer.on_message(group_or_handler) if callable(group_or_handler) else consumer

        return Subscribing(subscribe())

    async def request(
        self,
        topic: str,
        data: object,
        timeout: Duration = 30,
        *,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> Delivery:
        """Like `Broker.request`."""
        with self._requester.get().send(topic, encode_plain(data, headers, key), seconds_of(timeout)) as reply:
            answer = asyncio.wrap_future(reply)
            try:
                await asyncio.wait([answer], timeout=seconds_of(timeout))
            except asyncio.CancelledError:
                answer.cancel()
                raise
        return await answer

    async def reply(self, request: Message, data: object, *, headers: Mapping[str, str] | None = None) -> None:
        """Like `Broker.reply`."""
        line = encode_plain(data, headers, None)
        await self._batching.publish(address_reply(request, line), line, may_overtake=True)

    async def close(self) -> None:
        """Like `Broker.close`. It also waits for the publishes that this event loop has under way."""
        with self._closing() as consumers:
            for consumer in closing_rounds(consumers):
                await consumer._finish_backlog()
        for consumer in consumers:
            await consumer.close()
        self._requester.get().close()
        await self._batching.flush()
        self._client.close()

    def __await__(self) -> Generator[None, None, AsyncBroker]:
        yield from ()
        return self

    async def __aenter__(self) -> AsyncBroker:  # noqa: PYI034 - Self needs Python 3.11
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.close()
