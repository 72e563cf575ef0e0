"""The order of acknowledgements, against a real broker."""

import threading
from unittest.mock import patch

from blipmq import Client, Queue
from blipmq._leases import Leases
from blipmq._payload import encode
from blipmq._settlements import Reply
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
