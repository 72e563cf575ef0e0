"""The lease keeper alone: no thread of the test extends or returns a lease."""

import json
import socket
from unittest import mock

from blipmq import Queue, _keeper, _starts
from blipmq._background import PerProcess
from blipmq._client import path, transport_of
from support import PATIENCE, BrokerTest, until


class KeeperTest(BrokerTest):
    def returns_only_the_unstarted(self, before_start=lambda pipe: None):
        self.configure(self.name, ack_deadline_ms=3_600_000)
        jobs = Queue(self.name, self.client).enqueue_many(range(3))
        answer = self.client.request("POST", path("topics", self.name, "receive", group="workers"))
        receipts = [each["receipt"] for each in answer["messages"]]
        with mock.patch.object(_keeper, "_pipe", PerProcess(_keeper._Pipe)) as pipes:
            self.addCleanup(pipes.get()._close)
            keeper = _keeper.KeptGroup(self.client, self.name, "workers", None)
            keeper.keep(receipts)
            ticket = keeper.park(receipts)
            before_start(pipes.get())
            with mock.patch.object(keeper, "keep", wraps=keeper.keep) as lines:
                keeper.start(receipts[1], ticket + 1)
            until(lambda: jobs[0].status() == jobs[2].status() == "waiting")
            self.assertEqual(jobs[1].status(), "running")
            return lines.call_count

    def test_a_start_is_marked_in_shared_memory(self):
        self.assertEqual(self.returns_only_the_unstarted(), 0)

    def test_the_pipe_serves_a_system_without_shared_memory(self):
        with mock.patch.object(_starts, "create", lambda: None):
            self.assertEqual(self.returns_only_the_unstarted(), 1)

    def test_the_pipe_serves_a_ticket_whose_slot_may_be_in_use_again(self):
        def park_many(pipe):
            pipe.next_ticket += _starts.SLOTS

        self.assertEqual(self.returns_only_the_unstarted(park_many), 1)

    def keeper(self, change=""):
        """Runs a keeper's process with a change to its code, and returns it with a way to write to it."""
        code = f"import os, time\nfrom blipmq._keeper_process import main\n{change}\n"
        program = self.program("-c", code + "main(os.getppid(), False)")
        return program, lambda *message: print(json.dumps(message), file=program.process.stdin, flush=True)

    def settings(self, **changes):
        client = _keeper._describe(transport_of(self.client))
        return {"pattern": self.name, "group": "workers", "limit": None, "client": client, **changes}

    def assert_returns_a_parked_job(self, tell):
        self.configure(self.name, ack_deadline_ms=3_600_000)
        job = Queue(self.name, self.client).enqueue(1)
        answer = self.client.request("POST", path("topics", self.name, "receive", group="workers"))
        receipts = [each["receipt"] for each in answer["messages"]]
        self.assertEqual(job.status(), "running")
        tell("group", "sound", self.settings())
        tell("keep", "sound", receipts)
        tell("park", "sound", [1, receipts])
        until(lambda: job.status() == "waiting")

    def test_a_group_that_keeps_failing_is_reported_once_and_holds_up_no_other(self):
        program, tell = self.keeper()
        tell("group", "faulty", self.settings(limit="no number"))
        tell("keep", "faulty", ["receipt"])
        program.expect("TypeError")
        self.assert_returns_a_parked_job(tell)
        tell("group", "last", {})
        program.expect("KeyError")
        self.assertEqual(sum("lease keeper: a background task has failed" in line for line in program.seen), 2)

    def test_a_line_that_fails_does_not_end_the_keeper(self):
        program, tell = self.keeper()
        tell("group", "faulty", {})
        program.expect("KeyError")
        self.assert_returns_a_parked_job(tell)

    def test_a_request_that_could_not_be_started_is_tried_again(self):
        fail_once = """
from blipmq._background import Pool
submit = Pool.submit
def fail(pool, task):
    if task.args[2]:
        Pool.submit = submit
        raise MemoryError
    submit(pool, task)
Pool.submit = fail"""
        program, tell = self.keeper(fail_once)
        self.assert_returns_a_parked_job(tell)
        program.expect("MemoryError")

    def test_a_keeper_whose_timer_ends_exits_so_that_its_worker_starts_another(self):
        program, _ = self.keeper("time.sleep = None")
        program.expect("TypeError")
        self.assertEqual(program.process.wait(PATIENCE), 1)

    def test_a_keeper_that_never_gets_through_warns(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            client = f"Client('127.0.0.1:{unused.getsockname()[1]}')"
            keep = f"_keeper.KeptGroup({client}, 'q', 'g', None).keep(['r'])"
            code = f"from blipmq import Client, _keeper; {keep}; input()"
            self.program("-c", code).expect("lease keeper: cannot reach the broker, so a job in q that holds the GIL")
