"""The slots, threads and event loop of workers without options."""

import asyncio
import threading
from unittest import mock

from blipmq import Queue
from support import PATIENCE, BrokerTest, until


class WorkersTest(BrokerTest):
    def test_a_hung_job_costs_no_slot_and_does_not_run_beside_itself(self):
        self.expect_errors("has exceeded its timeout", "is stuck")
        self.configure(self.name, retry_backoff_ms=1)
        queue, starts, freed = Queue(self.name, self.client), [], threading.Event()
        self.addCleanup(freed.set)

        def handle(job):
            starts.append(job.data)
            return job.data == "fine" or freed.wait()

        with mock.patch("blipmq._worker.STUCK_SECONDS", 0.1), queue.work(handle, timeout=1):
            hung = queue.enqueue("hangs")
            until(lambda: "an earlier attempt is still running" in (hung.last_error() or ""))
            queue.enqueue("fine").wait(PATIENCE)
        self.assertEqual(starts.count("hangs"), 1)

    def test_one_slot_is_one_thread_that_outlasts_a_pause(self):
        queue, threads = Queue(self.name, self.client), set()
        with mock.patch("blipmq._background.IDLE_SECONDS", 0.001):
            with queue.work(lambda job: threads.add(threading.current_thread())):
                queue.enqueue_many(range(300))[-1].wait(PATIENCE)
                queue.enqueue("later", delay=0.05).wait(PATIENCE)
            (thread,) = threads
            until(lambda: not thread.is_alive())

    def test_workers_in_the_background_share_one_event_loop(self):
        loops = []

        async def handle(job):
            loops.append(asyncio.get_running_loop())

        for suffix in "ab":
            queue = Queue(self.name + suffix, self.client)
            with queue.work(handle):
                queue.enqueue(1).wait(PATIENCE)
        self.assertIs(*loops)
