"""A message tells when it was created, and where it is stored."""

import asyncio
from datetime import datetime, timedelta, timezone

import blipmq
from blipmq import Job, JobFailed, Queue, Reject, Topic
from blipmq._client import path
from blipmq._events import _RetainedTopics
from blipmq._payload import Message
from support import PATIENCE, BrokerTest


class PositionsTest(BrokerTest):
    def assert_is_recent(self, time):
        self.assertLess(abs(datetime.now(timezone.utc) - time), timedelta(minutes=10))

    def test_a_message_of_a_pattern_topic_has_its_own_name(self):
        pattern, first, second = (f"{self.name}/{last}" for last in "#12")
        self.client.request("PUT", path("topics", pattern), {})
        with blipmq.connect(self.broker.address) as blip:
            for name in first, second:
                blip.publish(name, name)
            for group in None, "g":
                for read, names in (pattern, [first, second]), (second, [second]):
                    consumer = blip.subscribe(read, group=group, start="earliest")
                    for name in names:
                        message = consumer.receive(PATIENCE)
                        self.assertEqual((message.topic, message.data), (name, name))
                        message.ack()
                    self.assertEqual(message.offset, 1)

    def test_every_reader_gets_the_same_time_partition_and_offset(self):
        self.expect_errors("Reject: no")
        self.client.request("PUT", path("topics", self.name), {"partitions": 4})
        queue = Queue(self.name, self.client)
        handles = [queue.enqueue(n, key="b") for n in range(2)]
        partition = int(handles[1].id.split("-")[0])
        self.assertGreater(partition, 0)
        seen = {}

        def handle(job):
            if job.data == 1:
                seen["worker"] = job
                raise Reject("no")

        async def read():
            async with blipmq.aconnect(self.broker.address) as blip:
                consumer = await blip.subscribe(self.name, start="earliest")
                return [await anext(consumer) for _ in handles][1]

        with queue.work(handle), self.assertRaises(JobFailed):
            handles[1].wait(PATIENCE)
        (seen["dead letter"],) = queue.dead_letters().letters
        seen["asyncio"] = asyncio.run(asyncio.wait_for(read(), PATIENCE))
        with blipmq.connect(self.broker.address) as blip:
            for group in None, "g":
                consumer = blip.subscribe(self.name, group=group, start="earliest")
                consumer.receive(PATIENCE).ack()
                seen[f"group {group}"] = consumer.receive(PATIENCE)
        with Topic(self.name, self.client).follow("earliest") as follower:
            seen["follower"] = [next(follower) for _ in handles][1]

        created = seen["worker"].created
        self.assert_is_recent(created)
        places = {reader: (each.created, each.partition, each.offset) for reader, each in seen.items()}
        self.assertEqual(places, dict.fromkeys(seen, (created, partition, 1)))

    def test_the_time_is_that_of_the_message(self):
        for text, microsecond in ("2023-11-14T22:13:20Z", 0), ("2023-11-14T22:13:20.120Z", 120_000):
            expected = datetime(2023, 11, 14, 22, 13, 20, microsecond, timezone.utc)
            self.assertEqual(Message({"created": text}).created, expected)

    def test_a_value_that_was_cleared_during_a_gap_has_no_offset(self):
        topics = _RetainedTopics()
        topics.saw({"topic": "flag", "retained": True, "payload": "on"})
        topics.syncing()
        (cleared,) = map(Message, topics.synced())
        self.assertEqual((cleared.partition, cleared.offset), (0, -1))
        self.assert_is_recent(cleared.created)

    def test_a_job_for_a_unit_test_is_the_first_of_its_topic(self):
        job = Job.of(1)
        self.assertEqual((job.partition, job.offset), (0, 0))
        self.assert_is_recent(job.created)
