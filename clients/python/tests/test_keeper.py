"""The lease keeper alone: no thread of the test extends or returns a lease."""

import socket
from unittest import mock

from blipmq import Queue, _keeper, _starts
from blipmq._background import PerProcess
from blipmq._client import path
from support import BrokerTest, until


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

    def test_a_keeper_that_never_gets_through_warns(self):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            client = f"Client('127.0.0.1:{unused.getsockname()[1]}')"
            keep = f"_keeper.KeptGroup({client}, 'q', 'g', None).keep(['r'])"
            code = f"from blipmq import Client, _keeper; {keep}; input()"
            self.program("-c", code).expect("lease keeper: cannot reach the broker, so a job in q that holds the GIL")
