"""The Python clients of ClientTable, which describes their steps. One blocks, and one uses asyncio."""

import asyncio
import inspect
import sys

import blipmq

NAME, ADDRESS, *RESPONDERS = sys.argv[1:]


async def done(result):
    return await result if inspect.isawaitable(result) else result


def show(message):
    kind = message.topic.rpartition("/")[2]
    assert message.data == {"json": {"name": "Zoë"}, "bytes": b"\xff\x00\n"}.get(kind, message.text), message
    print("got", message.topic, message.payload.hex(), message.key or "-", message.headers.get("Kind", "-"))


async def main():
    broker = (blipmq.aconnect if NAME == "asyncio" else blipmq.connect)(ADDRESS)
    steps = await done(broker.subscribe("step"))
    await done(broker.subscribe(f"ask/{NAME}", lambda request: broker.reply(request, f"{NAME}: {request.text}")))
    await done(broker.publish(f"table/{NAME}/value", "né", retain=True))
    print("ready")
    await done(steps.receive())
    table = await done(broker.subscribe("table/#", show, retained=True))
    await done(table.await_retained())
    await done(steps.receive())
    await done(broker.publish(f"table/{NAME}/text", 'café "☕"\n😀', key="eu", headers={"Kind": "order"}))
    await done(broker.publish(f"table/{NAME}/bytes", b"\xff\x00\n"))
    await done(broker.publish(f"table/{NAME}/json", {"name": "Zoë"}))
    await done(steps.receive())
    for other in RESPONDERS:
        print("answer", (await done(broker.request(f"ask/{other}", NAME, 60))).text)
    await done(table.wait())


asyncio.run(main())
