"""Workers as processes: as the first process of a container, and with the traps that options cure."""

import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from blipmq import JobFailed, Queue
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

    def stop(self, worker):
        """Returns all that a worker has written."""
        worker.process.terminate()
        worker.expect("send the signal again")
        return "\n".join(worker.seen)

    def test_a_child_that_ignores_sigterm_names_the_flag_once(self):
        worker = self.program("-m", "blipmq", "worker", "process_app")
        Queue(self.name, self.client).enqueue("terminates a child just after the fork, and hangs")
        worker.expect("ignored SIGTERM, so terminate() does not end it; use --child-sigterm")
        self.assertEqual(self.call("c"), 0)
        self.assertEqual(self.stop(worker).count("--child-sigterm"), 1)

    def test_an_object_of_another_loop_names_the_flag_once(self):
        worker = self.program("-m", "blipmq", "worker", "process_app")
        self.call("e")
        for _ in range(2):
            with self.assertRaisesRegex(JobFailed, "wrapped"):
                self.call("f")
        self.assertEqual(self.stop(worker).count("use --shared-loop"), 1)

    def test_the_flags_cure_both(self):
        worker = self.program("-m", "blipmq", "worker", "--shared-loop", "--child-sigterm", "process_app")
        self.assertEqual([self.call(suffix) for suffix in ("e", "f", "")], [None, None, -signal.SIGTERM])
        self.assertNotIn("WARNING", self.stop(worker))
