"""The Python consumers of subscribers.py, which describes their output."""

import asyncio
import math
import sys

import blipmq

KIND, PATTERN, START = sys.argv[1:]


def note_gap(gap: blipmq.Gap) -> None:
    print(f"blipmq: {gap}", flush=True)


def note(message: blipmq.Delivery) -> None:
    print(f"{message.topic}: {message.text}", flush=True)


OPTIONS = {"start": START, "retained": START == "latest", "on_gap": note_gap, "timeout": math.inf}


async def listen() -> None:
    consumer = await blipmq.aconnect().subscribe(PATTERN, note, **OPTIONS)
    await consumer.wait()


print("subscribing", flush=True)
if KIND == "asyncio-handler":
    asyncio.run(listen())
elif KIND == "python-group":
    blipmq.connect().subscribe("run/lines/#", note, group=KIND, timeout=math.inf).wait()
else:
    for each in blipmq.connect().subscribe(PATTERN, **OPTIONS):
        note(each)
