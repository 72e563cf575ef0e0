"""What a restricted API key can ask of a queue."""

import unittest

from blipmq import Client, JobFailed, Queue, Refused, Reject
from support import PATIENCE, Broker


def reject(job):
    raise Reject("on purpose")


class QueuePermissionsTest(unittest.TestCase):
    def test_a_key_that_may_not_watch_lists_dead_letters_by_priority_but_not_by_pattern(self):
        broker = Broker(AUTH_KEYS="name=app;key=secret;publish=#;subscribe=#;subscribe=$dlq/#")
        self.addCleanup(broker.close)
        client = Client(broker.address, api_key="secret")
        self.addCleanup(client.close)
        queue = Queue("mail", client, priorities=["urgent"])
        with queue.work(reject), self.assertRaises(JobFailed):
            queue.enqueue(1).wait(PATIENCE)
        self.assertEqual([each.data for each in queue.dead_letters().letters], [1])
        with self.assertRaisesRegex(Refused, "watch"):
            Queue("mail/+", client).dead_letters()
