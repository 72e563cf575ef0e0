"""Queues, workers and topics against a real broker."""

import asyncio
import http.client
import os
import signal
import socket
import threading
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer

from blipmq import Client, JobFailed, Queue, Refused, Reject, RetryLater, Topic, Unavailable
from blipmq._client import path
from support import PATIENCE, BrokerTest, until


class JobsTest(BrokerTest):
    api_key = "secret"

    def setUp(self):
        super().setUp()
        self.queue = Queue(self.name, self.client)

    def work(self, handler, **options):
        worker = self.queue.work(handler, **options)
        # Stopping waits for the current poll, which the next test need not do.
        self.addCleanup(worker._begin_stop)
        return worker

    def worker_process(self, **variables):
        return self.program("-m", "blipmq", "worker", "worker_app", BLIPMQ_API_KEY="secret", **variables)

    def test_values_and_bytes_make_the_round_trip(self):
        values = [{"größe": [1, 2.5, None]}, "text", "7", b"\xff\x00", b"[]", None]
        jobs = [self.queue.enqueue(value, keep_result=True) for value in values]
        self.assertEqual(jobs[0].status(), "waiting")
        ids = []
        self.work(lambda job: ids.append(job.id) or job.data)
        self.assertEqual([self.queue.job(job.id).result(PATIENCE) for job in jobs], values)
        self.assertEqual(ids, [job.id for job in jobs])

    def test_the_ids_of_two_queues_have_different_fingerprints(self):
        ids = [Queue(self.name + each, self.client).enqueue(1).id for each in "ab"]
        self.assertEqual(len({each.split("-")[3] for each in ids}), 2)

    def test_a_job_is_postponed_retried_and_canceled(self):
        self.configure(self.name, max_retries=0, ack_deadline_ms=3000)
        self.queue.set_limits(max_running=1)
        started, told = threading.Event(), []

        def handle(job):
            if job.attempt == 1:
                raise RetryLater(timedelta(hours=1))
            started.set()
            told.append(until(lambda: job.canceled))

        self.work(handle, concurrency=2)
        job = self.queue.enqueue("long")
        until(job.retry_now)
        self.assertTrue(started.wait(PATIENCE))
        self.assertEqual(self.queue.enqueue("held back").cancel(), "not_started")
        self.assertEqual(job.cancel(), "running")
        with self.assertRaisesRegex(JobFailed, "dropped: it was canceled"):
            job.wait(PATIENCE)
        self.assertEqual(told, [True])
        with self.assertRaisesRegex(Refused, "max_running is -1; use 0 to 2147483647"):
            self.queue.set_limits(max_running=-1)
        with self.assertRaisesRegex(ValueError, "rate_limit is missing"):
            self.queue.set_limits(per=5)
        with self.assertRaisesRegex(ValueError, "per is -1; use more than 0"):
            self.queue.set_limits(rate_limit=5, per=-1)

    def test_jobs_are_listed_with_their_worker(self):
        later = self.queue.enqueue(1, delay=3600)
        job = self.queue.enqueue(2, key="k", keep_result=True)
        pages = []
        self.work(lambda _: pages.append(self.queue.jobs(limit=1)), concurrency=3)
        job.result(PATIENCE)
        name = f"{socket.gethostname()}:{os.getpid()}"
        self.assertEqual([(each.id, each.key, each.worker) for each in pages[0].jobs], [(job.id, "k", name)])
        self.assertEqual(pages[0].workers, {name: 1})
        (scheduled,) = asyncio.run(self.queue.ajobs(after=pages[0].next)).jobs
        self.assertEqual((scheduled.id, scheduled.status), (later.id, "scheduled"))
        self.assertGreater(scheduled.due, datetime.now(timezone.utc))

    def test_async_handlers_run_concurrently(self):
        arrived, all_there = [], asyncio.Event()

        async def meet(job):
            arrived.append(job.data)
            if len(arrived) == 20:
                all_there.set()
            await all_there.wait()
            return job.data * 2

        self.work(meet, concurrency=20)
        jobs = self.queue.enqueue_many(range(20), keep_result=True)
        self.assertEqual([job.result(PATIENCE) for job in jobs], list(range(0, 40, 2)))

    def test_an_error_is_retried_and_reaches_the_producer(self):
        self.expect_errors("KeyError", "Reject: never")
        self.configure(self.name, max_retries=2, retry_backoff_ms=1)
        attempts = []

        def failing(job):
            attempts.append(job.attempt)
            raise Reject("never") if job.data == "rejected" else KeyError("customer")

        self.work(failing)
        with self.assertRaisesRegex(JobFailed, r"dead: KeyError: 'customer'\n  in failing \(test_jobs.py:\d+\)"):
            self.queue.enqueue("failed").wait(PATIENCE)
        with self.assertRaisesRegex(JobFailed, "dead: Reject: never"):
            self.queue.enqueue("rejected").wait(PATIENCE)
        self.assertEqual(attempts, [1, 2, 3, 1])

    def test_jobs_with_one_key_stay_in_order_through_failures(self):
        self.expect_errors("OSError: once")
        self.configure(self.name, retry_backoff_ms=1)
        done, failed = {key: [] for key in "abc"}, set()

        def handle(job):
            if job.data % 7 == 3 and job.data not in failed:
                failed.add(job.data)
                raise OSError("once")
            done[job.key].append(job.data)

        jobs = [self.queue.enqueue(number, key="abc"[number % 3]) for number in range(90)]
        self.work(handle, concurrency=8)
        for job in jobs[-3:]:
            job.wait(PATIENCE)
        self.assertEqual(done, {key: list(range(first, 90, 3)) for first, key in enumerate("abc")})

    def test_urgent_jobs_go_first(self):
        self.queue = Queue(self.name, self.client, priorities=["urgent", "normal"])
        normal = self.queue.enqueue("normal")
        self.queue.enqueue("urgent", priority="urgent")
        order = []
        self.work(lambda job: order.append(job.data))
        normal.wait(PATIENCE)
        self.assertEqual(order, ["urgent", "normal"])

    def test_delayed_and_repeated_jobs_have_a_status(self):
        later = self.queue.enqueue(1, delay=datetime.now(timezone.utc) + timedelta(hours=1))
        self.assertEqual(later.status(), "scheduled")
        with self.assertRaisesRegex(TimeoutError, "still scheduled"):
            later.wait(0)
        first, again = (self.queue.enqueue(2, dedup_id="once", keep_result=True) for _ in range(2))
        runs = []
        self.work(lambda job: runs.append(job.data) or len(runs))
        self.assertEqual([first.result(PATIENCE), again.result(PATIENCE)], [1, 1])
        self.assertEqual(self.queue.enqueue(3, delay=0.01, keep_result=True).result(PATIENCE), 2)

    def test_a_job_that_exceeds_its_timeout_fails(self):
        self.expect_errors("has exceeded its timeout")
        self.configure(self.name, max_retries=0)

        async def hang(job):
            await asyncio.Event().wait()

        self.work(hang, timeout=0.01)
        with self.assertRaisesRegex(JobFailed, "longer than its timeout"):
            self.queue.enqueue(1).wait(PATIENCE)

    def test_a_job_outlasts_its_deadline(self):
        self.configure(self.name, ack_deadline_ms=2100, max_retries=0)
        later = threading.Event()
        self.work(
            lambda job: later.set() if job.data == "later" else [later.wait(PATIENCE), job.lost, job.attempt],
            concurrency=2,
        )
        job = self.queue.enqueue("long", keep_result=True)
        self.queue.enqueue("later", delay=2.5)
        self.assertEqual(job.result(PATIENCE), [True, False, 1])

    def test_a_worker_learns_that_it_has_lost_a_job(self):
        self.configure(self.name, ack_deadline_ms=900)
        started, lost = threading.Event(), threading.Event()

        def handle(job):
            started.set()
            until(lambda: job.lost)
            lost.set()

        self.work(handle)
        self.queue.enqueue(1)
        self.assertTrue(started.wait(PATIENCE))
        self.client.request("POST", path("topics", self.name, "groups", "workers", "seek"), {"from": "latest"})
        self.assertTrue(lost.wait(PATIENCE))

    def test_a_running_job_outlasts_a_kill_of_the_broker(self):
        job = self.queue.enqueue("held", keep_result=True)
        worker = self.worker_process(CONCURRENCY="2")
        worker.expect("started held")
        self.broker.kill()
        self.broker.start()
        self.assertEqual(self.queue.enqueue("next", keep_result=True).result(PATIENCE), "next")
        self.assertEqual(job.status(), "running")
        print(file=worker.process.stdin, flush=True)
        self.assertEqual(job.result(PATIENCE), "held")
        worker.expect("started next")
        self.assertEqual(worker.seen.count("started held"), 1)

    def test_sigterm_finishes_the_running_job_and_leaves_the_rest_untouched(self):
        jobs = self.queue.enqueue_many([*range(50), "held", *range(50)])
        worker = self.worker_process()
        worker.expect("started held")
        worker.process.send_signal(signal.SIGTERM)
        worker.expect("stopping")
        print(file=worker.process.stdin, flush=True)
        self.assertEqual(worker.process.wait(PATIENCE), 0)
        self.assertEqual([job.status() for job in jobs], ["done"] * 51 + ["waiting"] * 50)

    def test_a_job_that_kills_its_workers_is_buried_alone(self):
        self.configure(self.name, ack_deadline_ms=300, retry_backoff_ms=1)
        before, fatal, after = self.queue.enqueue_many(["before", "fatal", "after"])
        workers = [self.worker_process(CONCURRENCY="3")]

        def ended():
            if workers[-1].process.poll() is not None:
                workers.append(self.worker_process(CONCURRENCY="3"))
            return [job.status() for job in (before, fatal, after)] == ["done", "dead", "done"]

        until(ended)
        letters = self.client.request("GET", path("topics", f"$dlq/{self.name}/workers", "messages", after=""))
        self.assertEqual([each["headers"]["blip-dead-reason"] for each in letters["messages"]], ["worker-lost"])

    def test_forwarded_headers_make_separate_jobs(self):
        self.work(lambda job: job.headers if job.key else job.data)
        values = [1, {"n": 2}, b"\xff"]
        for parent in (b"bytes", "JSON"):
            headers = self.queue.enqueue(parent, key="k", headers={"trace": "7"}, keep_result=True).result(PATIENCE)
            jobs = [self.queue.enqueue(value, headers=headers) for value in values]
            self.assertEqual([job.result(PATIENCE) for job in jobs], values)
        self.assertEqual(self.queue.enqueue(b"[3]", headers=headers).result(PATIENCE), [3])
        self.assertEqual(self.queue.enqueue(0, key="k", headers=headers).result(PATIENCE)["trace"], "7")
        own = {**headers, "blip-dedup-id": "own"}
        self.assertEqual([self.queue.enqueue(n, headers=own).result(PATIENCE) for n in (4, 5)], [4, 4])

    def test_a_generator_does_not_finish_its_job(self):
        self.expect_errors("it is a generator")
        def plain(job):
            yield

        async def asynchronous(job):
            yield

        for handler in (plain, asynchronous):
            self.queue = Queue(self.name + handler.__name__, self.client)
            self.work(handler)
            with self.assertRaisesRegex(JobFailed, "it is a generator"):
                self.queue.enqueue(1).wait(PATIENCE)

    def test_awkward_errors_and_results_end_their_jobs(self):
        class Unprintable(Reject):
            __str__ = None

        class Unreadable(dict):
            def items(self):
                raise OSError("closed")

        outcomes = {
            "no printable text": Unprintable(),
            r"caf\\udce9": Reject("caf\udce9"),
            "cannot be sent: closed": Unreadable(a=1),
            "done, but has no result": bytes(17 << 20),
        }

        def handle(job):
            if isinstance(outcomes[job.data], Exception):
                raise outcomes[job.data]
            return outcomes[job.data]

        self.work(handle)
        with self.assertLogs("blipmq") as logs:
            for text in outcomes:
                with self.assertRaisesRegex(JobFailed, text):
                    self.queue.enqueue(text, keep_result=True).result(PATIENCE)
        self.assertIn("too large to store", "".join(logs.output))

    def test_a_job_whose_result_is_no_json_is_done_without_it(self):
        self.work(lambda job: {"mean": float("nan")})
        with self.assertLogs("blipmq") as logs:
            handle = self.queue.enqueue(1, keep_result=True)
            with self.assertRaisesRegex(JobFailed, "done, but has no result: .*json.dumps"):
                handle.result(PATIENCE)
        self.assertEqual(handle.status(), "done")
        self.assertIn("cannot store the result", "".join(logs.output))

    def test_a_forked_child_can_be_terminated(self):
        self.program("-m", "blipmq", "worker", "process_app", BLIPMQ_API_KEY="secret")
        self.assertEqual(self.queue.enqueue(1, keep_result=True).result(PATIENCE), -signal.SIGTERM)

    def test_queues_can_share_an_event_loop(self):
        worker = self.program("-m", "blipmq", "worker", "process_app", BLIPMQ_API_KEY="secret")
        first, second = (Queue(self.name + each, self.client).enqueue(1, keep_result=True) for each in "ab")
        self.assertEqual(first.result(PATIENCE), second.result(PATIENCE))
        worker.process.send_signal(signal.SIGTERM)
        self.assertEqual(worker.process.wait(PATIENCE), 0)

    def test_a_worker_outlasts_the_errors_of_a_proxy(self):
        address = self.broker.address
        errors = {"receive": [None, 404], "messages": [500], "ack": [500, 404]}

        class Proxy(BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                planned = errors.get(self.path.partition("?")[0].rpartition("/")[2])
                status, answer = planned and planned.pop(0), b""
                if not status:
                    broker = http.client.HTTPConnection(address)
                    broker.request(self.command, self.path, body, dict(self.headers))
                    response = broker.getresponse()
                    status, answer = response.status, response.read()
                    broker.close()
                self.send_response_only(status)
                self.end_headers()
                self.wfile.write(answer)

            def do_GET(self):
                self.do_POST()

        with ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            client = Client(f"127.0.0.1:{proxy.server_port}", api_key="secret")
            try:
                with Queue(self.name, client).work(lambda job: job.attempt):
                    attempts = [self.queue.enqueue(n, keep_result=True).result(PATIENCE) for n in range(2)]
            finally:
                proxy.shutdown()
        self.assertEqual(attempts, [1, 1])
        self.assertEqual(errors, {"receive": [], "messages": [], "ack": []})

    def test_topics_and_schedules(self):
        topic = Topic(self.name, self.client)
        topic.publish({"n": 1}, key="k")
        self.queue.schedule(self.name, "0 6 * * MON, WED", "report", zone="europe/berlin")
        self.client.request("POST", path("schedules", f"{self.name}+{self.name}", "run"))
        messages = topic.follow("earliest")
        self.assertEqual(
            [(each.key, each.data) for each in (next(messages), next(messages))], [("k", {"n": 1}), (None, "report")]
        )

    def test_a_redirect_leads_to_the_leader(self):
        leader = self.broker.address

        class Follower(BaseHTTPRequestHandler):
            def do_GET(self):
                # A follower's Location has no scheme.
                self.send_response_only(307)
                self.send_header("Location", f"//{leader}{self.path}")
                self.end_headers()

        with HTTPServer(("127.0.0.1", 0), Follower) as follower:
            threading.Thread(target=follower.handle_request, daemon=True).start()
            client = Client(f"127.0.0.1:{follower.server_port}", api_key="secret")
            self.addCleanup(client.close)
            self.assertEqual(Queue(self.name, client).enqueue(1).status(), "waiting")
            # No load balancer closes this connection if the leader's machine vanishes.
            sent = client._transport.send("GET", "/stats")
            self.addCleanup(sent.sock.close)
            self.assertTrue(sent.sock.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE))
            self.assertEqual(sent.sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL), 1)

    def test_a_node_that_is_down_is_skipped_and_errors_say_what_to_do(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            down = f"127.0.0.1:{unused.getsockname()[1]}"
            cluster = Client(f"{down}, {self.broker.address}", api_key="secret", timeout=0)
            self.addCleanup(cluster.close)
            self.assertEqual(Queue(self.name, cluster).enqueue(1).status(), "waiting")
            with self.assertRaisesRegex(Unavailable, "start it, or set BLIPMQ_ADDR"):
                Queue(self.name, Client(down, timeout=0)).enqueue(1)
        keyless = Client(self.broker.address)
        self.addCleanup(keyless.close)
        with self.assertRaisesRegex(Refused, "set BLIPMQ_API_KEY"):
            Queue(self.name, keyless).enqueue(1)
        with self.assertRaisesRegex(TypeError, "values that json.dumps accepts"):
            self.queue.enqueue({1})
        worker = self.program("-m", "blipmq", "worker", "worker_app.py")
        worker.expect("set BLIPMQ_API_KEY")
        self.assertEqual(worker.process.wait(PATIENCE), 1)
