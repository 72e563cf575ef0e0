"""A publisher of bursts.py. It publishes numbers to many topics until SIGTERM, and prints how many are confirmed."""

import asyncio
import signal
import sys

import blipmq


async def main(topics: int) -> None:
    broker, stop, sent = blipmq.aconnect(timeout=100), asyncio.Event(), 0
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    while not stop.is_set():
        calls = []
        for _ in range(4):
            calls += [asyncio.create_task(broker.publish(f"asyncio/{each}", sent + each)) for each in range(topics)]
            sent += topics
            await asyncio.sleep(0.005)
        await asyncio.gather(*calls)
        print(sent, flush=True)


asyncio.run(main(int(sys.argv[1])))
