"""The Python consumers of subscribers.py, which describes their output."""

import asyncio
import math
import sys

import blipmq

KIND, PATTERN, START = sys.argv[1:]


def write_line(line: str) -> None:
    """Uses one write, because another thread logs outages to the same file. An unbuffered `print` uses two."""
    sys.stdout.write(line + "\n")
    sys.stdout.flush()


def note_gap(gap: blipmq.Gap) -> None:
    write_line(f"blipmq: {gap}")


def note(message: blipmq.Delivery) -> None:
    write_line(f"{message.topic}: {message.text}")


OPTIONS = {"start": START, "retained": START == "latest", "on_gap": note_gap, "timeout": math.inf}


async def listen() -> None:
    consumer = await blipmq.aconnect().subscribe(PATTERN, note, **OPTIONS)
    await consumer.wait()


write_line("subscribing")
if KIND == "asyncio-handler":
    asyncio.run(listen())
elif KIND == "python-group":
    blipmq.connect().subscribe("run/lines/#", note, group=KIND, timeout=math.inf).wait()
else:
    for each in blipmq.connect().subscribe(PATTERN, **OPTIONS):
        note(each)
