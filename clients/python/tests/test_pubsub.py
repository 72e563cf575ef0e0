"""Publish, subscribe, request and reply through `connect` and `aconnect`."""

import asyncio
import queue
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from unittest import mock

import blipmq
from blipmq import Closed, Queue, Refused, Topic, Unavailable
from blipmq._background import shut_down
from blipmq._client import path
from blipmq._leases import Leases
from support import PATIENCE, BrokerTest, until

CRITICAL = "header.severity == 'critical'"


class Proxy:
    """Refuses some connections, and loses some answers, before it passes everything on."""

    def __init__(self, address, refusals=0, losses=0):
        self.port, self.refusals, self.losses = int(address.split(":")[1]), refusals, losses
        self.sockets = []
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with self.listener, suppress(OSError):
            while near := self.listener.accept()[0]:
                if self.refusals:
                    self.refusals -= 1
                    near.close()
                    continue
                far = socket.create_connection(("127.0.0.1", self.port))
                self.sockets.append(near)
                for direction in (near, far, False), (far, near, True):
                    threading.Thread(target=self.forward, args=direction, daemon=True).start()

    def forward(self, source, target, is_answer):
        with source, suppress(OSError):
            while data := source.recv(1 << 16):
                if is_answer and self.losses:
                    self.losses -= 1
                    break
                target.sendall(data)
        shut_down(target)

    def cut(self):
        for each in list(self.sockets):
            shut_down(each)


class PubSubTest(BrokerTest):
    def setUp(self):
        super().setUp()
        self.blip = self.connect(self.broker.address)

    def connect(self, address):
        blip = blipmq.connect(address)
        self.addCleanup(blip.close)
        return blip

    def proxy(self, **faults):
        proxy = Proxy(self.broker.address, **faults)
        self.addCleanup(shut_down, proxy.listener)
        return proxy

    def texts(self, consumer, count):
        return [consumer.receive(PATIENCE).text for _ in range(count)]

    def group(self, **settings):
        self.client.request("PUT", path("topics", self.name, "groups", "g"), {"retry_backoff_ms": 1, **settings})

    def lag(self):
        return self.client.request("GET", path("topics", self.name))["lag"]

    def store(self, payloads, **members):
        self.client.publish(self.name, [{"payload": str(each), "headers": {}, **members} for each in payloads])

    def alert(self, *severities):
        for each in severities:
            self.blip.publish(self.name, each, headers={"severity": each})

    def run_async(self, body):
        async def main():
            async with blipmq.aconnect(self.broker.address) as blip:
                await body(blip)

        asyncio.run(asyncio.wait_for(main(), PATIENCE))

    def test_each_kind_of_value_keeps_its_kind_with_the_headers_of_another_message(self):
        news, headers = self.blip.subscribe(self.name), {}
        for data, payload in ("7", b"7"), ([1], b"[1]"), ("é\u2028", "é\u2028".encode()), (b"\xff", b"\xff"), ("", b""):
            self.blip.publish(self.name, data, headers=headers)
            message = next(news)
            self.assertEqual((message.data, message.payload), (data, payload))
            headers = message.headers
        self.assertIsNone(news.receive(0))

    def test_a_payload_may_reach_the_limit_and_the_error_beyond_it_names_the_setting(self):
        news = self.blip.subscribe(self.name)
        self.blip.publish(self.name, "\0" * (1 << 20))
        self.assertEqual(len(next(news).text), 1 << 20)
        for size in (1 << 20) + 1, 15 << 20, 17 << 20:
            self.assertRaisesRegex(Refused, "max_message_size_bytes", self.blip.publish, self.name, bytes(size))

    def test_a_lost_confirmation_causes_no_duplicate(self):
        news, proxy = self.blip.subscribe(self.name), self.proxy(losses=2)
        far = self.connect(proxy.address)
        self.assertRaises(Unavailable, far.publish, self.name, "a", qos=0)
        far.publish(self.name, "b")
        proxy.cut()
        far.publish(self.name, "c", qos=0)
        self.assertEqual(self.texts(news, 3), ["a", "b", "c"])

    def test_subscribe_fails_for_a_bad_filter_or_a_broker_that_stays_down(self):
        far = self.connect(self.proxy(refusals=-1).address)
        for group in None, "g":
            self.assertRaises(Refused, self.blip.subscribe, self.name, group, filter="nonsense")
            self.assertRaises(Unavailable, far.subscribe, self.name, group, timeout=0.05)
        self.assertRaises(TimeoutError, far.request, self.name, "", 0.05)

    def test_a_late_start_is_a_possible_gap(self):
        gaps = []

        def on_gap(gap):
            gaps.append(gap.certain)
            self.blip.publish(self.name, "next")

        news = self.connect(self.proxy(refusals=1).address).subscribe(self.name, on_gap=on_gap)
        self.assertEqual(self.texts(news, 1), ["next"])
        topic = Topic(self.name, blipmq.Client(self.proxy(refusals=1).address))
        self.run_async(lambda _: anext(topic.afollow(on_gap=on_gap)))
        self.assertEqual(gaps, [False, False])

    def test_a_node_that_is_down_causes_a_gap_only_if_it_delays_the_start(self):
        self.blip.publish(self.name, "value", retain=True)
        for refusals, prompt_seconds, expected in (0, PATIENCE, 0), (1, PATIENCE, 1), (0, 0, 1):
            gaps = []
            client = blipmq.Client([self.proxy(refusals=-1).address, self.proxy(refusals=refusals).address])
            with mock.patch("blipmq._events.PROMPT_SECONDS", prompt_seconds):
                follower = Topic(self.name, client).follow(retained=True, on_gap=gaps.append)
                self.addCleanup(follower.close)
                next(follower)
            self.assertEqual(len(gaps), expected)

    def test_a_wildcard_import_hides_none_of_these_names(self):
        names = {"connect", "aconnect", "Broker", "AsyncBroker", "Consumer", "AsyncConsumer", "Delivery", "Closed"}
        self.assertLessEqual(names, set(dir(blipmq)))
        self.assertEqual(names & set(blipmq.__all__), set())

    def test_a_subclass_of_queue_keeps_its_own_filter_method(self):
        class Mail(Queue):
            def _filter(self):
                return "own"

        self.assertEqual(Mail(self.name, self.client)._filter(), "own")

    def test_a_follower_waits_longer_than_a_consumer_for_its_first_answer(self):
        self.store("a")
        with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
            address = self.broker.address.replace("127.0.0.1", "localhost")
            self.connect(address).subscribe(self.name)
            with Topic(self.name, blipmq.Client(address)).follow("earliest") as follower:
                next(follower)
        timeouts = [call.args[1] for call in connect.call_args_list if call.args[0][0] == "localhost"]
        self.assertEqual((timeouts[0], timeouts[-1]), (10, 60))

    def test_a_stalled_loop_holds_little_and_then_gets_everything(self):
        async def stall(blip):
            blocking, waiting = self.blip.subscribe(self.name), await blip.subscribe(self.name)
            reading = await blip.subscribe(self.name)
            texts = [f"{number:10000}" for number in range(500)]
            self.store(texts)
            self.assertEqual([(await anext(reading)).text for _ in texts], texts)
            for stalled in blocking, waiting:
                self.assertLess(len(stalled._feed.events), 10)
            self.assertEqual(self.texts(blocking, 500), texts)
            self.assertEqual([(await anext(waiting)).text for _ in texts], texts)

        self.run_async(stall)

    def test_closing_from_another_thread_ends_loops_and_requests(self):
        news = self.blip.subscribe(self.name)
        with ThreadPoolExecutor() as pool:
            loops = [pool.submit(list, self.blip.subscribe(f"{self.name}/quiet", group)) for group in (None, "g")]
            request = pool.submit(self.blip.request, self.name, "")
            next(news)
            self.blip.close()
            self.assertEqual([loop.result(PATIENCE) for loop in loops], [[], []])
            self.assertRaises(Closed, request.result, PATIENCE)
        self.assertRaises(Closed, news.receive)
        self.assertRaises(Closed, self.blip.subscribe, self.name)

    def test_a_handler_outlasts_its_errors_and_can_close_its_broker(self):
        with self.assertLogs("blipmq", "ERROR") as logs:
            news = self.blip.subscribe(self.name, lambda message: 1 / int(message.text) and self.blip.close())
            self.store([0, 1])
            news.wait()
        self.assertIn("ZeroDivisionError", logs.output[0])

    def test_a_group_acknowledges_retries_and_rejects(self):
        self.group()
        orders = self.blip.subscribe(self.name, "g")
        self.store("a")
        next(orders).nack("later")
        again = next(orders)
        self.assertEqual((again.text, again.attempt), ("a", 2))
        again.reject("no such customer")
        again.ack()
        self.store("b")
        next(orders).ack()
        orders.close()
        until(lambda: self.lag() == 0)
        letters = self.blip.subscribe("$dlq/#", start="earliest", filter="header.blip-dead-detail ^= 'no such'")
        self.assertEqual(self.texts(letters, 1), ["a"])

    def test_a_loop_gets_an_unsettled_message_again(self):
        self.group(ack_deadline_ms=300)
        self.store("a")
        self.assertEqual(self.texts(self.blip.subscribe(self.name, "g"), 2), ["a", "a"])

    def test_only_a_consumer_that_never_settles_is_warned_of_its_repeats(self):
        self.configure(self.name, ack_deadline_ms=300, retry_backoff_ms=1, max_retries=100, max_lost_workers=100)
        self.store("a")
        settling, forgetful = (self.blip.subscribe(self.name, "workers") for _ in range(2))
        with self.assertNoLogs("blipmq", "WARNING"):
            settling.receive(PATIENCE).nack()
            self.assertEqual([each.receive(PATIENCE).text for each in (settling, settling, forgetful)], ["a"] * 3)
        with self.assertLogs("blipmq", "WARNING") as logs:
            self.assertEqual([forgetful.receive(PATIENCE).text for _ in range(2)], ["a"] * 2)
        self.assertEqual(str(logs.output).count("call ack()"), 1)

    def test_a_handlers_error_keeps_the_order_of_a_key(self):
        done, failures = queue.Queue(), [30]

        def handle(message):
            if int(message.text) in failures:
                raise ValueError(failures.pop())
            done.put(int(message.text))

        self.group()
        self.store(range(60), key="k")
        with self.assertLogs("blipmq", "ERROR"), self.blip.subscribe(self.name, handle, group="g"):
            self.assertEqual([done.get(timeout=PATIENCE) for _ in range(60)], list(range(60)))
        self.assertEqual(self.lag(), 0)

    def test_a_stalled_consumer_leaves_its_messages_to_the_group(self):
        self.group(ack_deadline_ms=3_600_000)
        self.store(range(60))
        stalled, other = (self.blip.subscribe(self.name, "g") for _ in range(2))
        self.assertCountEqual(self.texts(stalled, 10) + self.texts(other, 50), map(str, range(60)))

    def test_a_program_exits_by_itself_and_its_acknowledgements_arrive(self):
        self.store("a")
        code = (
            "import blipmq, os; broker = blipmq.connect(); name = os.environ['QUEUE'];"
            "broker.subscribe(name + '/ask', lambda request: broker.reply(request, ''));"
            "broker.request(name + '/ask', ''); next(broker.subscribe(name, 'g')).ack()"
        )
        self.assertEqual(self.program("-c", code).process.wait(PATIENCE), 0)
        self.assertEqual(self.lag(), 0)

    def test_consumers_followers_and_workers_can_filter(self):
        self.group(filter=CRITICAL)
        consumers = [self.blip.subscribe(self.name, "g")]
        consumers += [self.blip.subscribe(self.name, group, filter=CRITICAL) for group in (None, "other")]
        self.alert("info", "critical")
        self.assertEqual([next(each).text for each in consumers], ["critical"] * 3)
        with Topic(self.name, self.client).follow("earliest", filter=CRITICAL) as follower:
            self.assertEqual(next(follower).data, "critical")
        jobs = queue.Queue()
        with Queue(self.name, self.client, filter=CRITICAL).work(jobs.put):
            self.assertEqual(jobs.get(timeout=PATIENCE).data, "critical")

    def test_a_group_keeps_the_filter_that_it_was_created_with(self):
        Queue(self.name, self.client, group="g", filter=CRITICAL).enqueue("info")
        with self.assertRaisesRegex(Refused, "use one group for each filter"):
            next(self.blip.subscribe(self.name, "g", filter="key == 'eu'"))
        self.alert("critical")
        self.assertEqual(next(self.blip.subscribe(self.name, "g", filter=CRITICAL)).text, "critical")

    def test_a_consumer_without_a_filter_follows_a_change_of_its_groups(self):
        self.group(filter=CRITICAL)
        alerts = self.blip.subscribe(self.name, "g")
        self.group(filter="header.severity == 'info'")
        self.alert("critical", "info")
        self.assertEqual(self.texts(alerts, 1), ["info"])

    def test_without_a_content_type_only_an_object_or_an_array_is_json(self):
        news = self.blip.subscribe(self.name)
        texts = ["1.10", "12e3456", "9007199254740993", "true", "null", '"a"', "{a", "[" * 100_000]
        self.store([*texts, ' {"a": 1}', "[1]"])
        self.assertEqual([next(news).data for _ in range(10)], [*texts, {"a": 1}, [1]])

    def test_a_received_messages_headers_make_no_duplicate_and_no_delay(self):
        news = self.blip.subscribe(self.name)
        soon = datetime.now(timezone.utc) + timedelta(seconds=0.05)
        self.blip.publish(self.name, "order", headers={"trace": "7"}, delay=soon)
        headers = next(news).headers
        for line in "a", "b", "b":
            self.blip.publish(self.name, line, headers=headers)
        self.assertEqual(self.texts(news, 3), ["a", "b", "b"])
        self.assertEqual(set(headers), {"trace", "content-type", "blip-dedup-id"})

    def test_a_running_consumer_logs_that_its_group_had_vanished(self):
        leases = Leases(self.client, self.name, "g")
        self.addCleanup(leases.close)
        with mock.patch("blipmq._leases.log") as log:
            leases.receive(1, 0)
            log.warning.assert_not_called()
            self.client.request("DELETE", path("topics", self.name, "groups", "g"))
            leases.receive(1, 0)
            self.assertIn("had vanished", log.warning.call_args.args[0])

    def test_the_wait_for_current_values_includes_the_handler_and_its_retries(self):
        flags, failures, may_run = {}, [ValueError()], threading.Event()

        def update(flag):
            may_run.wait(PATIENCE)
            if failures:
                raise failures.pop()
            flags[flag.topic[-1]] = flag.text

        self.assertIsNone(self.blip.subscribe(self.name, retained=True).receive_retained())
        for name in "ab":
            self.blip.publish(f"{self.name}/{name}", name, retain=True)
        changes = self.blip.subscribe(f"{self.name}/+", update, retained=True)
        self.assertRaises(TimeoutError, changes.await_retained, 0.01)
        with self.assertLogs("blipmq", "ERROR"):
            may_run.set()
            changes.await_retained()
        self.assertEqual(flags, {"a": "a", "b": "b"})

    def test_a_value_that_leaves_the_filter_or_expires_is_removed(self):
        self.blip.publish(self.name, "on", key="eu", retain=True)
        flags = self.blip.subscribe(self.name, retained=True, filter="key == 'eu'")
        self.assertEqual([each.text for each in iter(flags.receive_retained, None)], ["on"])
        self.blip.publish(self.name, "on", key="us", retain=True)
        self.assertEqual(self.texts(flags, 1), [""])
        self.blip.publish(self.name, "on", key="eu", retain=True)
        self.assertEqual(self.texts(flags, 1), ["on"])
        self.blip.publish(self.name, "brief", key="eu", retain=True, ttl=0.1)
        until(lambda: self.texts(flags, 1) == [""])

    def test_concurrent_async_publishes_keep_their_order_and_fail_alone(self):
        async def publish(blip):
            news = await asyncio.create_task(blip.subscribe(self.name))
            values = [*range(20), bytes(2 << 20), *range(20, 40)]
            calls = (blip.publish(self.name, each, qos=int(each != 30)) for each in values)
            results = await asyncio.gather(*calls, return_exceptions=True)
            self.assertEqual([each and each.code for each in results], [None] * 20 + [413] + [None] * 20)
            self.assertEqual([(await anext(news)).data for _ in range(40)], list(range(40)))

        self.run_async(publish)

    def test_async_requests_get_their_own_replies(self):
        async def ask(blip):
            await blip.subscribe(self.name, lambda request: blip.reply(request, request.data * 2))
            replies = await asyncio.gather(*(blip.request(self.name, number) for number in range(30)))
            self.assertEqual([each.data for each in replies], list(range(0, 60, 2)))
            with self.assertRaises(TimeoutError):
                await blip.request(f"{self.name}/nobody", "", timeout=0.05)

        self.run_async(ask)

    def test_a_handler_outlasts_the_cancellation_of_a_future_that_it_awaits(self):
        async def listen(blip):
            seen, cancelled = [], asyncio.Future()
            cancelled.cancel()

            async def handle(message):
                seen.append(message.text)
                if message.text == "a":
                    await cancelled
                asyncio.current_task().cancel()
                await asyncio.Future()

            news = await blip.subscribe(self.name, handle)
            self.store("abc")
            await news.wait()
            self.assertEqual(seen, [*"aaaab"] if hasattr(asyncio.Task, "cancelling") else ["a"])

        with self.assertLogs("blipmq"):
            self.run_async(listen)

    def test_a_cancelled_receive_loses_no_message(self):
        async def cancel(blip):
            for group in "g", None:
                async with blip.subscribe(self.name, group) as news:
                    with self.assertRaises(asyncio.TimeoutError):
                        await asyncio.wait_for(news.receive(), 0.01)
                    await blip.publish(self.name, "a")
                    await (await news.receive()).ack()
            self.assertEqual(blip._consumers.get(), set())

        self.run_async(cancel)
