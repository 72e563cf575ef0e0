"""Followers resume or are told, and keep copies of retained values."""

import asyncio
import queue
import textwrap

from blipmq import Queue, Topic
from blipmq._client import path
from support import PATIENCE, BrokerTest, until


class FollowTest(BrokerTest):
    def topic(self, name):
        return Topic(f"{self.name}/{name}", self.client)

    def cut(self):
        """Closes the followers' connections. A follower reconnects only when it is asked for a message."""
        self.client.close()
        for each in self.client.request("GET", "/connections")["connections"][:-1]:
            self.client.request("DELETE", f"/connections/{each['id']}")
        until(lambda: len(self.client.request("GET", "/connections")["connections"]) == 1)

    def purge(self, name):
        self.client.request("POST", path("topics", self.topic(name).name, "purge"))

    def readers(self):
        return self.client.request("GET", path("topics", self.topic("a").name))["subscriptions"]

    def test_a_follower_gets_what_is_published_before_its_loop_begins(self):
        async def main():
            messages = self.topic("a").afollow()
            await self.topic("a").apublish("early")
            self.assertEqual((await anext(messages)).payload, b"early")
            await messages.aclose()

        with self.topic("a").follow() as messages:
            self.topic("a").publish("early")
            self.topic("a").publish("next")
            self.assertEqual(next(messages).payload, b"early")
        asyncio.run(asyncio.wait_for(main(), PATIENCE))

    def test_an_async_follower_can_be_made_before_its_loop_or_dropped_unread(self):
        async def main(messages):
            self.assertEqual((await anext(messages)).data, 1)
            await messages.aclose()
            unread = self.topic("a").afollow()
            await self.topic("a").apublish(2)
            await asyncio.to_thread(until, lambda: self.readers() == 1)
            del unread
            await asyncio.to_thread(until, lambda: self.readers() == 0)

        self.topic("a").publish(1)
        asyncio.run(main(self.topic("a").afollow("earliest")))

    def test_a_follower_is_told_when_a_value_leaves_its_filter(self):
        self.topic("a").publish("on", key="eu", retain=True)
        with self.topic("a").follow(retained=True, filter="key == 'eu'") as flags:
            self.assertEqual(next(flags).data, "on")
            self.topic("a").publish("on", key="us", retain=True)
            self.assertEqual(next(flags).data, "")

    def test_a_forked_child_does_not_take_its_parents_messages(self):
        code = """
            import blipmq, os
            topic = blipmq.Topic(os.environ["QUEUE"])
            topic.publish("a")
            messages = topic.follow("earliest")
            next(messages)
            topic.publish("b")
            child = os.fork()
            if child:
                os.wait()
            print("parent" if child else "child", next(messages).data)
        """
        program = self.program("-c", textwrap.dedent(code))
        program.expect("child b")
        program.expect("parent b")

    def test_a_pattern_resumes_after_a_cut_without_a_gap(self):
        self.topic("a").publish(0)
        with self.topic("+").follow("earliest", on_gap=self.fail) as messages:
            self.assertEqual(next(messages).data, 0)
            self.cut()
            for number, name in enumerate("baba", 1):
                self.topic(name).publish(number)
            self.assertEqual([next(messages).data for _ in range(4)], [1, 2, 3, 4])

    def test_a_gap_is_logged_before_the_next_message(self):
        self.topic("a").publish("seen")
        with self.topic("a").follow("earliest") as messages:
            next(messages)
            self.cut()
            self.topic("a").publish("lost")
            self.purge("a")
            self.topic("a").publish("next")
            with self.assertLogs("blipmq", "WARNING") as logs:
                self.assertEqual(next(messages).data, "next")
        self.assertRegex("".join(logs.output), f"following {self.name}/a: messages were missed")

    def test_an_error_of_on_gap_reaches_the_caller(self):
        def fail(gap):
            raise ConnectionError("the cache is down")

        self.topic("a").publish("seen")
        with self.topic("+").follow("earliest", on_gap=fail) as messages:
            next(messages)
            self.cut()
            self.topic("a").publish("lost")
            self.purge("a")
            self.assertRaisesRegex(ConnectionError, "cache", next, messages)

    def test_a_value_that_was_cleared_during_a_gap_arrives_as_an_empty_message(self):
        async def main():
            gaps = []

            async def on_gap(gap):
                gaps.append(gap.certain)

            async def read(count):
                messages = [await anext(flags) for _ in range(count)]
                return [(each.topic[-1], each.payload, each.retained) for each in messages]

            await self.topic("a").apublish(1, retain=True)
            await self.topic("b").apublish(2, retain=True)
            flags = self.topic("+").afollow(retained=True, on_gap=on_gap)
            self.assertEqual(await read(2), [("a", b"1", True), ("b", b"2", True)])
            self.topic("c").publish(3, retain=True)
            self.assertEqual(await read(1), [("c", b"3", False)])
            self.cut()
            for name in "ac":
                self.topic(name).publish(b"", retain=True)
                self.purge(name)
            self.assertEqual(await read(3), [("b", b"2", True), ("a", b"", True), ("c", b"", True)])
            self.assertEqual(gaps, [True])
            await flags.aclose()

        asyncio.run(asyncio.wait_for(main(), PATIENCE))

    def test_a_group_on_a_pattern_can_work_in_publication_order(self):
        for number in range(30):
            self.topic("abc"[number % 3]).publish(number)
        done = queue.Queue()
        with Queue(f"{self.name}/+", self.client, publication_order=True).work(lambda job: done.put(job.data)):
            self.assertEqual([done.get(timeout=PATIENCE) for _ in range(30)], list(range(30)))
