"""The order of concurrent publishes, their limits, and their event loops."""

import asyncio
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import blipmq
from blipmq import Refused, Topic, Unavailable
from blipmq._client import path
from http_proxy import HttpProxy
from support import PATIENCE, BrokerTest

MANY = "POST /api/v1/messages "


class OrderTest(BrokerTest):
    def run_async(self, body, proxy=None, **options):
        async def main():
            async with blipmq.aconnect((proxy or self.broker).address, **options) as blip:
                return await body(blip)

        return asyncio.run(asyncio.wait_for(main(), PATIENCE))

    def subscribe(self, level="#", **options):
        blip = blipmq.connect(self.broker.address)
        self.addCleanup(blip.close)
        return blip.subscribe(f"{self.name}/{level}", **options)

    def take(self, consumer, count):
        return [consumer.receive(PATIENCE).data for _ in range(count)]

    def burst(self, blip):
        return asyncio.gather(*(blip.publish(f"{self.name}/{n % 6}", n, qos=n % 2) for n in range(60)))

    def expect_burst(self, consumer):
        """At a subscriber, QoS 0 overtakes the messages that wait for the journal."""
        self.assertEqual(sorted(self.take(consumer, 60), key=lambda n: n % 2), [*range(0, 60, 2), *range(1, 60, 2)])

    def test_many_topics_share_a_request_and_keep_their_order(self):
        news, proxy = self.subscribe(), HttpProxy(self)
        self.run_async(self.burst, proxy)
        self.expect_burst(news)
        self.assertEqual(len(proxy.passed), 1)

    def test_a_batch_that_is_too_large_for_a_proxy_is_split_in_order(self):
        news = self.subscribe()
        self.run_async(self.burst, HttpProxy(self, lambda line, body: len(body) > 2000 and 413))
        self.expect_burst(news)

    def test_a_refused_route_fails_the_publish_and_is_named(self):
        for status in 403, 404, 405:
            proxy = HttpProxy(self, lambda line, body, status=status: MANY in line and status)
            with self.assertRaisesRegex(Refused, "allows POST /api/v1/messages"):
                self.run_async(self.burst, proxy)
            self.assertEqual(proxy.passed, [])

    def test_the_option_for_the_order_is_accepted(self):
        news = self.subscribe()
        self.run_async(self.burst, publication_order=True)
        self.expect_burst(news)

    def test_topic_objects_keep_the_order_of_their_calls(self):
        async def publish():
            topics = [Topic(f"{self.name}/{n % 6}", blipmq.Client(proxy.address)) for n in range(60)]
            await asyncio.gather(*(topic.apublish(n) for n, topic in enumerate(topics)))

        news, proxy = self.subscribe(), HttpProxy(self)
        asyncio.run(publish())
        self.assertEqual((self.take(news, 60), len(proxy.passed)), (list(range(60)), 1))

    def test_a_full_topic_holds_up_no_other_and_keeps_its_order(self):
        async def publish(blip):
            for policy in "block", "fail":
                topic = f"{self.name}/{policy}"
                self.client.request("PUT", path("topics", topic), {"when_full": policy, "retention": {"bytes": 10_000}})
                texts = [str(n).ljust(1 if n % 2 else 6000) for n in range(8)]
                full = asyncio.gather(*(blip.publish(topic, text) for text in texts))
                for _ in range(2):
                    await self.burst(blip)
                self.assertFalse(full.done())
                got = asyncio.Queue()
                await blip.subscribe(topic, got.put, group="g")
                self.assertEqual([(await got.get()).text for _ in texts], texts)
                await full

        self.run_async(publish)

    def test_a_topic_that_stays_full_fails_all_its_waiting_messages(self):
        self.client.request("PUT", path("topics", self.name), {"when_full": "fail", "retention": {"messages": 1}})
        proxy = HttpProxy(self)

        def publish(blip):
            return asyncio.gather(*(blip.publish(self.name, n) for n in range(50)), return_exceptions=True)

        errors = self.run_async(publish, proxy, timeout=0)
        self.assertEqual([each and each.code for each in errors], [None] + [429] * 49)
        self.assertEqual(len(proxy.passed), 3)

    def run_slowly(self, body, rule, **options):
        """Moves the publisher's clock five seconds with each request. Returns the result and the requests."""
        lines = []
        proxy = HttpProxy(self, lambda line, body: lines.append(line) or rule(lines))
        with mock.patch("blipmq._lanes.time", monotonic=lambda: 5 * len(lines)):
            return self.run_async(body, proxy, **options), lines

    def test_a_burst_outlasts_the_timeout_only_while_its_topic_takes_messages(self):
        def publish(blip):
            calls = (blip.publish(self.name, letter * 600_000) for letter in "abcdef")
            return asyncio.gather(*calls, return_exceptions=True)

        errors, _ = self.run_slowly(publish, lambda lines: len(lines) % 3 and 429)
        self.assertEqual(errors, [None] * 6)
        errors, lines = self.run_slowly(publish, lambda lines: 429)
        self.assertEqual(([each.code for each in errors], len(lines)), ([429] * 6, 6))

    def test_the_order_outlasts_a_proxy_whose_broker_is_not_up_yet(self):
        def publish(blip):
            return asyncio.gather(*(blip.publish(f"{self.name}/{n % 6}", n) for n in range(60)))

        news = self.subscribe()
        self.run_slowly(publish, lambda lines: len(lines) <= 3 and 502)
        self.assertEqual(self.take(news, 60), list(range(60)))

    def test_a_full_topic_holds_up_no_other_after_an_error_of_the_proxy(self):
        topic, news = f"{self.name}/full/first", self.subscribe("+")
        self.client.request("PUT", path("topics", topic), {"when_full": "block", "retention": {"messages": 1}})
        with blipmq.connect(self.broker.address) as direct:
            direct.publish(topic, "old")

        async def publish(blip):
            full = asyncio.ensure_future(blip.publish(topic, "new"))
            await asyncio.gather(*(blip.publish(f"{self.name}/{n % 6}", n) for n in range(60)))
            self.assertFalse(full.done())
            await blip.subscribe(topic, asyncio.Queue().put, group="g")
            await full

        statuses = iter([502])
        self.run_async(publish, HttpProxy(self, lambda line, body: next(statuses, 0)))
        self.assertEqual(self.take(news, 60), list(range(60)))

    def test_a_publish_waits_only_for_a_matching_subscription(self):
        may_subscribe = threading.Event()

        async def publish(blip):
            for group in None, "g":
                may_subscribe.clear()
                news = asyncio.create_task(blip.subscribe(f"{self.name}/+", group, start="latest"))
                other, held = (asyncio.create_task(blip.publish(self.name + each, "hello")) for each in ("", "/a"))
                await other
                may_subscribe.set()
                await held
                await blip.publish(f"{self.name}/a", "end")
                self.assertEqual((await anext(await news)).text, "hello")

        self.run_async(publish, HttpProxy(self, lambda line, body: "POST" not in line and not may_subscribe.wait()))

    def test_a_publish_waits_only_for_the_first_attempt(self):
        async def publish(blip):
            for group in None, "g":
                news = asyncio.create_task(blip.subscribe(self.name, group, timeout=3600))
                await blip.publish(self.name, "hello")
                self.assertTrue(news.cancel())

        self.run_async(publish, HttpProxy(self, lambda line, body: "POST" not in line and 502))

    def test_loops_share_a_broker_and_may_have_eager_tasks(self):
        blip, together = blipmq.aconnect(self.broker.address), threading.Barrier(6)
        self.addCleanup(lambda: asyncio.run(blip.close()))

        async def view(number):
            asyncio.get_running_loop().set_task_factory(getattr(asyncio, "eager_task_factory", None))
            together.wait(PATIENCE)
            await blip.publish(self.name, number)
            return (await blip.request(f"{self.name}/ask", number)).data

        with blipmq.connect(self.broker.address) as server, ThreadPoolExecutor(6) as pool:
            server.subscribe(f"{self.name}/ask", lambda request: server.reply(request, request.data))
            answers = pool.map(lambda number: asyncio.run(asyncio.wait_for(view(number), PATIENCE)), range(30))
            self.assertEqual(list(answers), list(range(30)))
        asyncio.run(blip.publish(self.name, ""))
        self.assertEqual(len(blip._batching._loops), 1)

    def test_a_limit_ends_a_call_to_a_silent_broker(self):
        with socket.create_server(("127.0.0.1", 0)) as silent, mock.patch("blipmq._transport.ANSWER_SECONDS", 3600):
            blip = blipmq.connect(f"127.0.0.1:{silent.getsockname()[1]}", timeout=3600)
            self.assertRaises(Unavailable, blip.publish, self.name, "", timeout=0.05)
            self.assertRaises(ValueError, blip.publish, self.name, "", timeout=0)

    def test_a_message_whose_limit_ends_in_the_queue_is_not_sent(self):
        news, arrived, may_pass, topic = self.subscribe(), threading.Event(), threading.Event(), f"{self.name}/a"

        async def publish(blip):
            first = asyncio.create_task(blip.publish(topic, "first"))
            await asyncio.to_thread(arrived.wait)
            with self.assertRaises(Unavailable):
                await blip.publish(topic, "late", timeout=0.01)
            may_pass.set()
            await asyncio.gather(first, blip.publish(topic, "last"))

        self.run_async(publish, HttpProxy(self, lambda line, body: arrived.set() or not may_pass.wait()))
        self.assertEqual(self.take(news, 2), ["first", "last"])

    def test_close_does_not_wait_for_later_publishes(self):
        async def report(blip):
            while True:
                await blip.publish(self.name, "alive")

        async def close(blip):
            reporting = asyncio.create_task(report(blip))
            earlier = asyncio.create_task(blip.publish(self.name, "earlier"))
            await asyncio.sleep(0)
            try:
                await blip.close()
                self.assertTrue(earlier.done())
            finally:
                reporting.cancel()

        self.run_async(close)

    def test_a_reply_does_not_wait_for_other_topics(self):
        may_pass = threading.Event()

        async def ask(blip):
            await blip.subscribe(self.name, lambda request: blip.reply(request, "pong"))
            bulk = asyncio.create_task(blip.publish(f"{self.name}/bulk", ""))
            try:
                self.assertEqual((await blip.request(self.name, "ping", PATIENCE / 2)).text, "pong")
            finally:
                may_pass.set()
            await bulk

        self.run_async(ask, HttpProxy(self, lambda line, body: b"/bulk" in body and not may_pass.wait()))

    def test_a_wrong_address_fails_at_once(self):
        async def fail(blip):
            for call in blip.publish(self.name, ""), blip.subscribe(self.name), blip.subscribe(self.name, "g"):
                with self.assertRaisesRegex(Refused, "404"):
                    await call

        self.run_async(fail, HttpProxy(self, lambda line, body: 404), timeout=3600)
