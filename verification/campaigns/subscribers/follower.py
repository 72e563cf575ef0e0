"""The Python subscribers of subscribers.py, which describes their output."""

import asyncio
import sys

from blipmq import Gap, Message, Topic

START = sys.argv[3]


def note_gap(gap: Gap) -> None:
    print(f"blipmq: {gap}", flush=True)


def note(message: Message) -> None:
    print(f"{message.topic}: {message.payload.decode()}", flush=True)


async def follow_async(topic: Topic) -> None:
    async for message in topic.afollow(START, retained=START == "latest", on_gap=note_gap):
        note(message)


if sys.argv[1] == "async":
    asyncio.run(follow_async(Topic(sys.argv[2])))
else:
    for each in Topic(sys.argv[2]).follow(START, retained=START == "latest", on_gap=note_gap):
        note(each)
