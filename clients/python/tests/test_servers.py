"""Consumers in servers that fork, and behind proxies."""

import re
import sys
import textwrap
from pathlib import Path

import blipmq
from http_proxy import HttpProxy
from support import HERE, PATIENCE, BrokerTest, Program, until

# Each worker prints its flags when they change.
SITE = """
import os, threading, time

def application(environment, start_response):
    raise NotImplementedError

def report(last=None):
    while True:
        if last != (last := sorted(flags.copy().values())):
            os.write(1, f"{last} in {os.getpid()}\\n".encode())
        time.sleep(0.01)

os.register_at_fork(after_in_child=lambda: threading.Thread(target=report, daemon=True).start())
"""


class ServersTest(BrokerTest):
    def setUp(self):
        super().setUp()
        self.blip = blipmq.connect(self.broker.address)
        self.addCleanup(self.blip.close)

    def script(self, code):
        head = "import asyncio, blipmq, os, threading; broker, name = blipmq.connect(), os.environ['QUEUE']\n"
        return self.program("-c", head + textwrap.dedent(code))

    def test_the_guides_flags_stay_right_in_preloaded_gunicorn_workers_behind_a_proxy(self):
        def set_flags(**flags):
            for name, value in flags.items():
                self.blip.publish(f"flags/{name}", value, retain=True)

        def expect_in_both(values):
            workers = set()
            while len(workers) < 2:
                workers.add(server.expect(f"{values} in "))

        proxy, folder = HttpProxy(self), self.broker.folder.name
        guide = re.search(r"```python flags.py\n(.*?)```", (HERE.parents[2] / "docs/caches.md").read_text(), re.DOTALL)
        Path(folder, "shop.py").write_text(guide[1].replace("localhost:7878", proxy.address) + SITE)
        set_flags(checkout="old", sale="on")
        options = "--preload", "--workers=2", "--bind=127.0.0.1:0", f"--pythonpath={folder}"
        server = Program("-m", "gunicorn", *options, "shop")
        self.addCleanup(server.kill)
        expect_in_both(["old", "on"])
        set_flags(checkout="new")
        expect_in_both(["new", "on"])
        self.broker.kill()
        until(lambda: proxy.refusals("flags") >= 6)
        self.broker.start()
        set_flags(checkout="newer", sale="")
        expect_in_both(["newer"])

    def test_a_child_hears_of_a_gap_and_of_a_value_that_was_cleared_before_it_subscribed(self):
        program = self.script("""
            broker.publish(name, "on", retain=True)
            flags = broker.subscribe(name, retained=True, on_gap=print)
            next(flags)
            broker.publish(name, "", retain=True)
            if os.fork():
                os.wait()
            else:
                print("values", [each.text for each in iter(flags.receive_retained, None)])
        """)
        program.expect("the process was forked")
        program.expect("values ['']")

    def test_a_cache_follows_a_fork_that_comes_while_its_handler_holds_a_lock(self):
        program = self.script("""
            blipmq._inheritance.FORK_WAIT_SECONDS = 60
            lock, parent = threading.Lock(), os.getpid()
            locked, forking, cleared, evicted = (threading.Event() for _ in range(4))
            os.register_at_fork(before=forking.set)

            def evict(change):
                with lock:
                    locked.set()
                    forking.wait()
                if change.text == "later":
                    evicted.set()

            broker.subscribe(name, evict, on_gap=lambda gap: cleared.set())
            broker.publish(name, "first")
            locked.wait()
            if os.fork():
                os.wait()
            else:
                print("locked", lock.locked())
                cleared.wait()
                broker.publish(name, "later")
                print("evicted", evicted.wait())
        """)
        self.assertEqual(program.expect("locked"), "locked False")
        program.expect("evicted True")

    def test_a_handlers_child_follows_the_other_copies_but_not_its_own(self):
        program = self.script("""
            def fork(message):
                if not os.fork():
                    broker.publish(name + "/flag", "on", retain=True)
                    print("flag", next(flags).text, "handlers", [each.name for each in threading.enumerate()])
                    os._exit(0)

            flags = broker.subscribe(name + "/flag", retained=True)
            forking = broker.subscribe(name, fork, retained=True)
            broker.publish(name, "go", retain=True)
            forking.wait()
        """)
        self.assertEqual(program.expect("flag on").count("blipmq-handler"), 1)

    def test_a_child_can_join_its_parents_group(self):
        program = self.script("""
            orders = broker.subscribe(name, "g", across_forks=True)
            broker.publish(name, "hats")
            if os.fork():
                os.wait()
            else:
                next(orders).ack()
                broker.close()
        """)
        self.assertEqual(program.process.wait(PATIENCE), 0)
        self.assertEqual(self.client.request("GET", f"/topics/{self.name}")["lag"], 0)

    def test_a_child_is_told_of_inherited_consumers_and_leaves_them_to_its_parent(self):
        program = self.script("""
            handled, plain = broker.subscribe(name, lambda message: print("handled")), broker.subscribe("plain")
            group = broker.subscribe(name, "g")
            waiting = asyncio.new_event_loop().run_until_complete(blipmq.aconnect().subscribe("async"))
            if not os.fork():
                input()
                group.receive(0)
                assert plain.receive(0) is None and asyncio.run(waiting.receive(0.01)) is None
                threading.Thread(target=handled.wait).start()
                input()
                handled.close(), plain.close(), group.close(), asyncio.run(waiting.close())
                os._exit(0)
            print("exit", os.wait()[1])
            broker.publish(name, "hello")
            handled.wait()
        """)
        print(file=program.process.stdin, flush=True)
        for text in "cannot settle", *["belongs to the parent process"] * 3:
            program.expect(text)
        print(file=program.process.stdin, flush=True)
        program.expect("exit 0")
        program.expect("handled")

    def test_a_child_reads_what_its_parent_had_fetched(self):
        program = self.script("""
            broker.publish(name, "on", retain=True)
            flags = broker.subscribe(name, retained=True, across_forks=False)
            with flags._feed.lock:
                flags._feed.changed.wait_for(lambda: flags._feed.events)
            if os.fork():
                os.wait()
            else:
                print("read", flags.receive(0).text, flags.receive(0))
        """)
        program.expect("read on None")

    def test_consumers_outlast_a_proxys_errors_and_log_each_outage_once(self):
        proxy = HttpProxy(self)
        with blipmq.connect(proxy.address) as far:
            news, group = far.subscribe(self.name, start="earliest", on_gap=id), far.subscribe(self.name, "g")
            for status in 404, 521:
                with self.assertLogs("blipmq", "WARNING") as logs:
                    proxy.refused, proxy.rule = [], lambda line, body, status=status: status
                    proxy.cut()
                    self.assertIsNone(group.receive(0))
                    until(lambda: proxy.refusals("/messages") >= 2)
                    self.blip.publish(self.name, status)
                    proxy.rule = lambda line, body: None
                    self.assertEqual([each.receive(PATIENCE).data for each in (news, group)], [status] * 2)
                self.assertEqual(sum(f"{self.name} is waiting" in line for line in logs.output), 1)
            proxy.rule = lambda line, body: 403
            proxy.cut()
            self.assertRaises(blipmq.Refused, news.receive, PATIENCE)

    def test_a_handler_that_exits_is_logged(self):
        self.blip.publish(self.name, "")
        with self.assertLogs("blipmq", "WARNING") as logs:
            self.blip.subscribe(self.name, lambda message: sys.exit(3), start="earliest").wait()
        self.assertIn("SystemExit(3)", logs.output[0])

    def test_the_wildcards_of_other_brokers_get_one_warning(self):
        with self.assertLogs("blipmq", "WARNING") as logs:
            for ending, group in ("/*", None), ("/*", None), (".*", "g"), (".>", None), ("/+", None), ("/2*3", None):
                self.blip.subscribe(self.name + ending, group)
        self.assertEqual(re.findall(rf"wildcards in {self.name}(\S+);", str(logs.output)), ["/*", ".*", ".>"])
