"""A Python publisher or subscriber of pubsub.py. Times are microseconds of the machine's monotonic clock."""

from __future__ import annotations

import asyncio
import functools
import json
import sys
import time

import blipmq
import redis
import redis.asyncio

TOPIC, ROLE, SERVER, ADDRESS, QOS = sys.argv[1:]
IS_ASYNC = TOPIC.startswith("asyncio")
delays: list[int] = []


def now() -> int:
    return time.monotonic_ns() // 1000


def handle(text: str) -> None:
    if text == "end":
        print(json.dumps([delays, now()]))
        delays.clear()
    else:
        delays.append(now() - int(text))


if SERVER == "blipmq":
    client = (blipmq.aconnect if IS_ASYNC else blipmq.connect)(ADDRESS)
    publish = functools.partial(client.publish, TOPIC, qos=int(QOS))
else:
    client = (redis.asyncio if IS_ASYNC else redis).from_url(ADDRESS, decode_responses=True)
    publish = functools.partial(client.publish, TOPIC)


async def send(texts: list[str]) -> None:
    if not IS_ASYNC:
        publish(*texts)
    elif len(texts) == 1:
        await publish(*texts)
    elif SERVER == "blipmq":
        await asyncio.gather(*map(publish, texts))
    else:
        pipeline = client.pipeline(transaction=False)
        for text in texts:
            pipeline.publish(TOPIC, text)
        await pipeline.execute()


async def publish_turns() -> None:
    print("ready")
    for count, pause, seconds, size in map(json.loads, sys.stdin):
        sent, began = 0, now()
        while now() < began + seconds * 1e6:
            await send([str(now()).rjust(size) for _ in range(count)])
            sent += count
            if pause:
                await asyncio.sleep(pause)
        await send(["end"])
        print(json.dumps([sent, began, now()]))


def handle_redis(event: dict[str, str]) -> None:
    if event["type"] == "subscribe":
        print("ready")
    else:
        handle(event["data"])


async def subscribe_async() -> None:
    if SERVER == "blipmq":
        consumer = await client.subscribe(TOPIC, lambda message: handle(message.text))
        print("ready")
        await consumer.wait()
    else:
        await (channel := client.pubsub()).subscribe(TOPIC)
        async for event in channel.listen():
            handle_redis(event)


def subscribe() -> None:
    if SERVER == "blipmq":
        consumer = client.subscribe(TOPIC, lambda message: handle(message.text))
        print("ready")
        consumer.wait()
    else:
        (channel := client.pubsub()).subscribe(TOPIC)
        for event in channel.listen():
            handle_redis(event)


if ROLE == "publisher":
    asyncio.run(publish_turns())
elif IS_ASYNC:
    asyncio.run(subscribe_async())
else:
    subscribe()
