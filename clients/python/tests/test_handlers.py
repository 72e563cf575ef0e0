"""A consumer's handler retries in order, and gets its backlog before the consumer closes."""

import asyncio
import queue
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import blipmq
from blipmq import Refused, Reject, RetryLater
from blipmq._client import path
from http_proxy import HttpProxy
from support import PATIENCE, BrokerTest, until


class HandlersTest(BrokerTest):
    def setUp(self):
        super().setUp()
        self.blip = self.connect(self.broker)
        self.seen, self.may_run = [], threading.Event()
        self.addCleanup(self.may_run.set)

    def connect(self, server):
        blip = blipmq.connect(server.address)
        self.addCleanup(blip.close)
        return blip

    def held(self, message):
        self.seen.append(message.text.strip())
        self.may_run.wait(PATIENCE)

    def store(self, count, **members):
        """A consumer holds a few of these messages, and its connection a few hundred."""
        lines = [{"payload": f"{number:20000}", "headers": {}, **members} for number in range(count)]
        self.client.publish(f"{self.name}/a", lines)
        return [str(number) for number in range(count)]

    def close_while_held(self, closable, consumer):
        with ThreadPoolExecutor(1) as pool:
            closed = pool.submit(closable.close)
            until(lambda: consumer._feed._stream._is_finishing)
            self.may_run.set()
            closed.result(PATIENCE)

    def test_a_failed_message_is_retried_before_the_next(self):
        def handle(message):
            self.seen.append((message.data.pop(), message.attempt))
            action, attempt = self.seen[-1]
            if action == "broken" or (action == "busy" and attempt == 1):
                raise ConnectionError("the database is busy")
            if action == "later" and attempt < 6:
                raise RetryLater(0)
            if action == "refused":
                raise Reject("the order is invalid")
            if action == "nack" and attempt == 1:
                message.nack()
            if action == "reject":
                message.reject()

        async def main():
            async with blipmq.aconnect(self.broker.address) as blip:
                await blip.subscribe(self.name, handle)
                for action in calls:
                    await blip.publish(self.name, [action])

        self.expect_errors("the database is busy", "the order is invalid")
        calls = {"busy": 2, "broken": 4, "later": 6, "refused": 1, "nack": 2, "reject": 1, "fine": 1}
        expected = [(action, attempt + 1) for action, count in calls.items() for attempt in range(count)]
        asyncio.run(main())
        self.assertEqual(self.seen, expected)
        self.seen.clear()
        with self.blip.subscribe(self.name, handle):
            for action in calls:
                self.blip.publish(self.name, [action])
        self.assertEqual(self.seen, expected)

    def test_a_groups_handler_does_not_acknowledge_what_it_has_settled(self):
        attempts = queue.Queue()
        self.blip.subscribe(self.name, lambda it: attempts.put(it.attempt) or it.attempt > 1 or it.nack(), group="g")
        self.blip.publish(self.name, "a")
        self.assertEqual([attempts.get(timeout=PATIENCE) for _ in range(2)], [1, 2])

    def test_closing_finishes_the_backlog_and_adds_no_retained_value(self):
        self.blip.publish(f"{self.name}/flag", "on", retain=True)
        for qos, count in (1, 500), (0, 50):
            self.seen.clear()
            self.may_run.clear()
            blip = self.connect(self.broker)
            news = blip.subscribe(f"{self.name}/+", self.held, on_gap=self.seen.append)
            texts = self.store(count, qos=qos)
            self.close_while_held(blip if qos else news, news)
            self.assertEqual(self.seen, texts)

    def test_closing_an_async_broker_finishes_the_backlog(self):
        async def handle(message):
            await asyncio.sleep(0)
            self.seen.append(message.text.strip())

        async def main():
            async with blipmq.aconnect(self.broker.address) as blip:
                await blip.subscribe(f"{self.name}/+", handle, retained=True)
                return self.store(500)

        self.assertEqual(asyncio.run(main()), self.seen)

    def test_closing_a_broker_finishes_a_chain_of_handlers_in_any_order(self):
        def forward(message):
            self.may_run.wait(PATIENCE)
            self.blip.publish(f"{self.name}/last", message.text)

        async def main():
            async def forward_later(message):
                while not last._feed._stream._is_finishing:
                    await asyncio.sleep(0.001)
                await blip.publish(f"{self.name}/last", message.text)

            async with blipmq.aconnect(self.broker.address) as blip:
                last = await blip.subscribe(f"{self.name}/last", self.held, retained=True)
                await blip.subscribe(f"{self.name}/a", forward_later)
                return self.store(20)

        self.blip.publish(f"{self.name}/last", "current", retain=True)
        self.blip.subscribe(f"{self.name}/last", lambda message: self.seen.append(message.text.strip()))
        first = self.blip.subscribe(f"{self.name}/a", forward)
        texts = self.store(20)
        self.close_while_held(self.blip, first)
        self.assertEqual(self.seen, texts)
        self.seen.clear()
        asyncio.run(main())
        self.assertEqual([text for text in self.seen if text != "current"], texts)
        self.assertLessEqual(self.seen.count("current"), 1)

    def test_closing_does_not_wait_for_a_handler_that_feeds_itself(self):
        with self.blip.subscribe(self.name, lambda message: self.blip.publish(self.name, "again")):
            self.blip.publish(self.name, "first")

    def test_unsubscribing_and_closing_a_replay_discard_the_backlog(self):
        news = self.blip.subscribe(f"{self.name}/a", self.held)
        self.store(50)
        replay = self.blip.subscribe(f"{self.name}/a", self.held, start="earliest")
        until(lambda: len(self.seen) == 2)
        news.unsubscribe()
        with ThreadPoolExecutor(1) as pool:
            pool.submit(replay.close)
            until(lambda: replay._feed.end)
            self.may_run.set()
        news.wait()
        self.assertEqual(self.seen, ["0", "0"])

    def test_closing_gives_up_on_a_handler_that_makes_no_progress(self):
        def postpone(message):
            raise RetryLater(3600)

        news = self.blip.subscribe(self.name, postpone)
        self.blip.publish(self.name, "a")
        with mock.patch("blipmq._base_consumer.STALL_SECONDS", 0.05), self.assertLogs("blipmq", "WARNING") as logs:
            news.close()
        self.assertIn("discards its backlog", str(logs.output))

    def test_closing_in_an_outage_ends_with_a_gap(self):
        proxy, gaps = HttpProxy(self), []
        news = self.connect(proxy).subscribe(self.name, self.held, on_gap=gaps.append)
        proxy.rule = lambda line, body: 502
        proxy.cut()
        with mock.patch("blipmq._base_consumer.STALL_SECONDS", 3600):
            news.close()
        self.assertEqual([gap.certain for gap in gaps], [False])

    def test_a_consumer_outlasts_errors_of_the_broker_itself(self):
        proxy, texts = HttpProxy(self), queue.Queue()
        self.connect(proxy).subscribe(self.name, lambda message: texts.put(message.text), start="earliest")
        with mock.patch("blipmq._transport.Transport.failure", return_value=Refused(507, "the broker is full")):
            proxy.rule = lambda line, body: 507
            proxy.cut()
            until(lambda: len(proxy.refused) >= 2)
            proxy.rule = lambda line, body: None
        self.blip.publish(self.name, "back")
        self.assertEqual(texts.get(timeout=PATIENCE), "back")

    def test_a_misspelled_option_raises(self):
        self.assertRaisesRegex(TypeError, "retain", self.blip.subscribe, self.name, self.held, retain=True)

    def test_a_request_that_expires_in_the_consumer_is_not_handed_out(self):
        self.client.request("PUT", path("topics", self.name, "groups", "g"), {})
        for text, ttl in ("stale", 3600), ("fresh", None):
            self.blip.publish(self.name, text, ttl=ttl, headers={"response-topic": "replies"})
        gaps = []
        news = self.blip.subscribe(self.name, start="earliest", on_gap=gaps.append)
        group = self.blip.subscribe(self.name, "g")
        until(lambda: news._feed.events)
        with mock.patch("blipmq._feeds.time", monotonic=lambda: time.monotonic() + 7200):
            self.assertEqual((news.receive(PATIENCE).text, [gap.certain for gap in gaps]), ("fresh", [True]))
            with mock.patch.object(group._feed._leases, "release") as release:
                self.assertEqual((group.receive(PATIENCE).text, release.call_count), ("fresh", 1))
