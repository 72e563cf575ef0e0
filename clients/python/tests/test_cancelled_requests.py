"""Async requests that are still waiting when their program ends."""

import asyncio
import gc
import socket
import unittest

import blipmq


class CancelledRequestTest(unittest.TestCase):
    def test_a_request_that_is_cancelled_while_its_broker_closes_logs_nothing(self):
        async def main(address):
            async with blipmq.aconnect(address) as blip:
                request = asyncio.create_task(blip.request("stock", "hats"))
                await asyncio.sleep(0)
                request.cancel()
            await asyncio.wait([request])
            self.assertTrue(request.cancelled())

        gc.collect()
        with socket.create_server(("127.0.0.1", 0)) as silent, self.assertNoLogs("asyncio", "ERROR"):
            asyncio.run(main(f"127.0.0.1:{silent.getsockname()[1]}"))
            gc.collect()
