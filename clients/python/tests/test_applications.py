"""What web applications and large programs need: async calls, bounded resources and exact errors."""

import asyncio
import json
import os
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock
from urllib.request import ProxyHandler, Request, build_opener

from blipmq import Client, Job, JobFailed, Queue, Refused, Topic, Unavailable
from blipmq._transport import Transport
from blipmq.testing import start_broker
from support import LAUNCHER, PATIENCE, BrokerTest, until


class ApplicationsTest(BrokerTest):
    api_key = "secret"

    def setUp(self):
        super().setUp()
        self.queue = Queue(self.name, self.client)

    def work(self, handler):
        self.addCleanup(self.queue.work(handler)._begin_stop)

    def readers(self):
        return len(self.client.request("GET", f"/topics/{self.name}/subscriptions")["subscriptions"])

    def test_many_results_are_awaited_on_the_applications_loop_without_polling(self):
        async def main():
            loop = asyncio.get_running_loop()

            async def handle(job):
                return job.data if asyncio.get_running_loop() is loop else "another loop"

            jobs = await self.queue.aenqueue_many(range(1200), keep_result=True)
            jobs.append(await self.queue.aenqueue(1200, keep_result=True))
            with self.assertRaisesRegex(TimeoutError, "still waiting"):
                await jobs[0].await_done(0)
            with mock.patch.object(Transport, "send", autospec=True, side_effect=Transport.send) as sent:
                async with self.queue.awork(handle, concurrency=4):
                    results = await asyncio.gather(*(job.aresult(PATIENCE) for job in jobs))
            self.assertEqual(results, list(range(1201)))
            self.assertEqual(await jobs[0].astatus(), "done")
            self.assertEqual([call.args[2] for call in sent.call_args_list if "/messages/" in call.args[2]], [])

        asyncio.run(main())

    def test_waiting_threads_outlast_a_kill_of_the_broker(self):
        jobs = self.queue.enqueue_many(range(20), keep_result=True)
        with ThreadPoolExecutor(20) as threads:
            results = threads.map(lambda job: job.result(PATIENCE), jobs)
            self.broker.kill()
            self.broker.start()
            self.work(lambda job: job.data)
            self.assertEqual(list(results), list(range(20)))

    def test_idle_queues_share_a_few_threads(self):
        before = threading.active_count()
        queues = [Queue(f"{self.name}-{n}", Client(self.broker.address, api_key="secret")) for n in range(60)]
        for queue in queues:
            self.addCleanup(queue.work(lambda job: job.data)._begin_stop)
        self.assertEqual(queues[-1].enqueue(7, keep_result=True).result(PATIENCE), 7)
        self.assertLess(threading.active_count() - before, 20)

    def test_following_a_quiet_topic_can_be_stopped(self):
        topic = Topic(self.name, self.client)
        topic.publish("first")
        with ThreadPoolExecutor(1) as thread, topic.follow() as messages:
            seen = thread.submit(list, messages)
            until(self.readers)
        self.assertEqual(seen.result(), [])
        until(lambda: not self.readers())

        async def main():
            messages = topic.afollow("earliest")
            await topic.apublish("é" * 100_000)
            self.assertEqual([(await anext(messages)).data for _ in range(2)], ["first", "é" * 100_000])
            with self.assertRaises(asyncio.TimeoutError):
                await asyncio.wait_for(anext(messages), 0.01)
            await asyncio.to_thread(until, lambda: not self.readers())
            with self.assertRaisesRegex(Refused, "set BLIPMQ_API_KEY"):
                await anext(Topic(self.name, Client(self.broker.address)).afollow())

        asyncio.run(main())

    def test_a_wait_ends_on_time_in_an_outage(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            job = Queue(self.name, Client(f"127.0.0.1:{unused.getsockname()[1]}", timeout=3600)).job("0:0")
            for wait in (lambda: job.result(0.01), lambda: asyncio.run(job.aresult(0.01))):
                with self.assertRaises(TimeoutError) as raised:
                    wait()
                self.assertIsInstance(raised.exception, Unavailable)

    def test_a_refused_batch_names_its_item_and_the_stored_jobs(self):
        with self.assertRaisesRegex(Refused, r"index 1002\b.*of 1004 items") as raised:
            self.queue.enqueue_many([*range(1002), "x" * 2_000_000, 0])
        jobs = raised.exception.jobs
        self.assertEqual((len(jobs), jobs[999].status(), jobs[1002]), (1004, "waiting", None))
        self.assertEqual(len(jobs) - jobs.count(None), self.client.request("GET", f"/topics/{self.name}")["published"])
        with self.assertRaisesRegex(TypeError, "index 1:"):
            self.queue.enqueue_many([0, {1}])

    def test_the_producer_learns_why_a_result_is_missing(self):
        self.expect_errors("cannot store the result")
        self.work(lambda job: "x" * 2_000_000)
        with self.assertRaisesRegex(JobFailed, r"could not store it: .*2,?000,?002"):
            self.queue.enqueue(1, keep_result=True).result(PATIENCE)

    def test_priorities_find_stored_ids_and_report_stranded_jobs(self):
        self.queue.enqueue("stranded")
        levels = ["urgent", "normal"]
        self.queue = Queue(self.name, self.client, priorities=levels)
        ids = [self.queue.enqueue(level, priority=level, keep_result=True).id for level in levels]
        with self.assertLogs("blipmq") as logs:
            self.work(lambda job: job.data)
            until(lambda: "also exists without priorities" in "".join(logs.output))
        self.assertEqual([self.queue.job(each).result(PATIENCE) for each in ids], levels)
        self.assertEqual(asyncio.run(self.queue.job(ids[0]).aresult(PATIENCE)), "urgent")

    def test_a_unit_test_builds_a_job(self):
        job = Job.of({"at": (1, 2)}, key="k", attempt=3)
        self.assertEqual((job.data, job.key, job.attempt, job.lost), ({"at": [1, 2]}, "k", 3, False))
        self.assertEqual([job.failures, Job.of(1, attempt=4, failures=1).failures], [2, 1])
        self.assertEqual(Job.of(b"\xff").data, b"\xff")

    def test_a_token_reads_its_topic(self):
        Topic(self.name, self.client).publish(7)
        token = asyncio.run(self.client.atoken(self.name, ttl=600))
        url = f"http://{self.broker.address}/api/v1/topics/{self.name}/messages?from=earliest&access_token={token}"
        with build_opener(ProxyHandler({})).open(Request(url, headers={"Accept": "text/event-stream"})) as stream:
            event = next(line for line in stream if line.startswith(b"data: "))
        self.assertEqual(json.loads(event[6:])["payload"], "7")

    def test_a_brokers_header_with_capitals_gets_a_warning_and_stays_an_ordinary_header(self):
        topic = Topic(self.name, self.client)
        with self.assertLogs("blipmq", "WARNING") as logged:
            topic.publish("on", headers={"Blip-Retain": "true"})
        self.assertIn("the broker ignores the header Blip-Retain; write it as blip-retain", "".join(logged.output))
        self.assertNotIn(self.name, str(self.client.request("GET", "/retained")))
        topic.publish("on", headers={"blip-retain": "true"})
        self.assertIn(self.name, str(self.client.request("GET", "/retained")))
        self.queue = Queue(f"{self.name}-jobs", self.client)
        headers = {"BLIP-DEDUP-ID": "once"}
        jobs = [self.queue.enqueue(n, headers=headers, keep_result=True) for n in range(2)]
        self.work(lambda job: [job.data, job.headers["BLIP-DEDUP-ID"]])
        self.assertEqual([job.result(PATIENCE) for job in jobs], [[0, "once"], [1, "once"]])

    def test_a_default_test_broker_serves_the_queues_that_exist_already(self):
        variables = {"BLIPMQ_ADDR": self.broker.address, "BLIPMQ_API_KEY": "secret", "BLIPMQ_LAUNCHER": LAUNCHER}
        with mock.patch.dict(os.environ, variables):
            early = Queue(self.name)
            early.enqueue("before")
            with start_broker(as_default=True) as address:
                self.queue.enqueue("with an address")
                job = early.enqueue("during", keep_result=True)
                other = Client(address)
                self.assertTrue(other.request("GET", f"/topics/{self.name}/groups/workers")["keep_leases"])
                with Queue(self.name, other).work(lambda job: job.data):
                    self.assertEqual(job.result(PATIENCE), "during")
            early.enqueue("after")
        self.assertEqual(self.client.request("GET", f"/topics/{self.name}")["published"], 3)
