"""The order and the repeats of acknowledgements, against a real broker."""

import threading
from unittest.mock import patch

from blipmq import Client, Queue
from blipmq._leases import Leases
from blipmq._payload import encode
from blipmq._settlements import Reply
from blipmq._transport import Transport
from support import PATIENCE, BrokerTest, until


class SettlementsTest(BrokerTest):
    def test_an_acknowledgement_waits_for_the_result_of_an_earlier_job_with_its_key(self):
        jobs = [Queue(self.name, self.client).enqueue(None, key=key) for key in "aab"]
        resume, publish = threading.Event(), Client.publish
        leases = Leases(self.client, self.name, "workers")
        self.addCleanup(leases.close)
        self.addCleanup(resume.set)
        with patch.object(Client, "publish", lambda *args, **named: resume.wait(PATIENCE) and publish(*args, **named)):
            for fields in sorted(leases.receive(3, 1), key=lambda fields: fields["offset"]):
                reply = Reply(self.name + "-replies", encode(1)) if fields["id"] == jobs[0].id else None
                leases.ack(fields["receipt"], reply, (self.name, fields["key"]))
            until(lambda: jobs[2].status() == "done")
            self.assertEqual(jobs[1].status(), "running")
            resume.set()
            until(lambda: all(job.status() == "done" for job in jobs))

    def test_a_batch_that_meets_an_unexpected_error_is_sent_again_without_its_settled_part(self):
        self.expect_errors("a background task has failed")
        jobs = Queue(self.name, self.client).enqueue_many(range(3))
        leases, send = Leases(self.client, self.name, "workers"), Transport.send
        self.addCleanup(leases.close)
        receipts = {fields["id"]: fields["receipt"] for fields in leases.receive(3, 1)}
        failures = ["/nack", "-replies/messages"]

        def fail_once(transport, method, target, *more):
            for each in failures.copy():
                if each in target:
                    failures.remove(each)
                    raise MemoryError
            return send(transport, method, target, *more)

        with patch.object(Transport, "send", fail_once):
            # Both outcomes join one batch, which waits for the lane.
            lane = leases._settlements._receipts
            lane._is_busy = True
            leases.ack(receipts[jobs[0].id])
            leases.fail(receipts[jobs[1].id], "no", final=True)
            lane._is_busy = False
            lane.add([])
            leases.ack(receipts[jobs[2].id], Reply(self.name + "-replies", encode(1)))
            until(lambda: [job.status() for job in jobs] == ["done", "dead", "done"])
            leases.close()
        self.assertEqual((failures, leases.unsettled), ([], 0))
