"""Workers as processes: as the first process of a container, with forked children, and at exit."""

import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from blipmq import Queue
from support import PATIENCE, BrokerTest

CONTAINER = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")
HAS_CONTAINERS = subprocess.getstatusoutput(" ".join((*CONTAINER, "true")))[0] == 0


class ProcessTest(BrokerTest):
    def call(self, suffix, data=None):
        return Queue(self.name + suffix, self.client).enqueue(data, keep_result=True).result(PATIENCE)

    @unittest.skipUnless(HAS_CONTAINERS, "needs a PID namespace")
    def test_process_1_waits_for_its_own_children_and_keeps_its_keeper(self):
        self.program("-m", "blipmq", "worker", "process_app", python=(*CONTAINER, sys.executable))
        for way in ("wait", "waitpid", "group", "polling", "wait3", "wait4", "waitid"):
            self.assertEqual(self.call("w", way), {"pid": 1, "reaped": "all", "keepers": 1}, way)

    @unittest.skipUnless(HAS_CONTAINERS, "needs a PID namespace")
    def test_a_second_signal_ends_process_1(self):
        container = self.program("-m", "blipmq", "worker", "worker_app", python=(*CONTAINER, sys.executable))
        Queue(self.name, self.client).enqueue("held")
        container.expect("started held")
        pid = container.process.pid
        worker = int(Path(f"/proc/{pid}/task/{pid}/children").read_text())
        os.kill(worker, signal.SIGTERM)
        container.expect("send the signal again")
        os.kill(worker, signal.SIGINT)
        self.assertEqual(container.process.wait(PATIENCE), 130)

    def test_queues_share_async_objects_and_children_can_be_terminated(self):
        for flags in ((), ("--shared-loop", "--child-sigterm")):
            worker = self.program("-m", "blipmq", "worker", *flags, "process_app")
            self.assertEqual([self.call(suffix) for suffix in ("e", "f", "")], [None, None, -signal.SIGTERM])
            worker.process.terminate()
            self.assertEqual(worker.process.wait(PATIENCE), 0)

    def test_a_program_that_ends_finishes_its_running_job(self):
        program = """if True:
            import os, threading, time
            from blipmq import Queue
            assigned, started = threading.Event(), threading.Event()

            def handle(job):
                assigned.wait()
                started.set()
                while not worker._stopping:
                    time.sleep(0.01)
                return job.attempt

            worker = Queue(os.environ["QUEUE"]).work(handle)
            assigned.set()
            started.wait()
        """
        worker = self.program("-c", program)
        self.assertEqual(self.call(""), 1)
        self.assertEqual(worker.process.wait(PATIENCE), 0)

    def test_a_stuck_handler_does_not_keep_a_program_from_ending(self):
        program = """if True:
            import os, threading
            from blipmq import Queue
            started = threading.Event()
            Queue(os.environ["QUEUE"]).work(lambda job: started.set() or threading.Event().wait(), timeout=0.01)
            started.wait()
        """
        Queue(self.name, self.client).enqueue(1)
        self.assertEqual(self.program("-c", program).process.wait(PATIENCE), 0)
