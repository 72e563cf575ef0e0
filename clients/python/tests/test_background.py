"""The shared threads outlive whatever fails in them."""

import logging
import socket
import threading
import unittest
from unittest import mock

from blipmq import _background
from blipmq._background import Pool, Reactor
from support import PATIENCE, until

FAILURES = (ValueError, MemoryError, SystemExit, KeyboardInterrupt)


def raising(error):
    def task(*arguments):
        raise error

    return task


class Records(logging.Handler):
    def __init__(self):
        super().__init__()
        self.all = []

    def emit(self, record):
        self.all.append(record)


class BackgroundTest(unittest.TestCase):
    def setUp(self):
        self.records = Records()
        log = logging.getLogger(self.id())
        log.propagate = False
        log.addHandler(self.records)
        for name, value in (("log", log), ("_failures", {})):
            patch = mock.patch.object(_background, name, value)
            patch.start()
            self.addCleanup(patch.stop)
        self.reactor = Reactor()

    def logged(self):
        return [record.exc_info[0] for record in self.records.all]

    def assert_runs(self, submit):
        done = threading.Event()
        submit(done.set)
        self.assertTrue(done.wait(PATIENCE))

    def soon(self, task):
        self.reactor.later(0, task)

    def sockets(self):
        pair = socket.socketpair()
        for each in pair:
            self.addCleanup(each.close)
        return pair

    def test_a_failed_timer_is_logged_and_the_next_one_runs(self):
        for kind in FAILURES:
            self.soon(raising(kind()))
        self.assert_runs(self.soon)
        self.assertEqual(self.logged(), list(FAILURES))

    def test_a_pool_keeps_its_only_thread(self):
        pool = Pool("test", 1)
        for kind in FAILURES:
            pool.submit(raising(kind()))
        self.assert_runs(pool.submit)
        self.assertEqual(self.logged(), list(FAILURES))

    def test_a_log_that_fails_ends_no_thread(self):
        self.records.emit = raising(MemoryError())
        self.soon(raising(ValueError()))
        self.assert_runs(self.soon)

    def test_a_repeated_failure_is_logged_once_a_minute_with_its_count(self):
        clock = mock.Mock()
        with mock.patch.object(_background, "time", clock):
            for second in range(130):
                clock.monotonic.return_value = second
                self.assertFalse(_background.attempt(raising(ValueError(second))))
        self.assertEqual([record.exc_info[1].args[0] for record in self.records.all], [0, 60, 120])
        self.assertIn("60 times", self.records.all[1].getMessage())

    def test_a_socket_that_cannot_be_watched_goes_to_its_task(self):
        closed, _ = self.sockets()
        closed.close()
        self.assert_runs(lambda task: self.reactor.when_readable(closed, PATIENCE, task))
        self.assertEqual(self.logged(), [ValueError])

    def test_timers_and_sockets_are_served_with_pauses_while_waiting_fails(self):
        self.assert_runs(self.soon)
        silent, _ = self.sockets()
        with (
            mock.patch.object(_background.time, "sleep", wraps=_background.time.sleep) as sleep,
            mock.patch.object(self.reactor._selector, "select", side_effect=OSError()) as select,
        ):
            self.assert_runs(lambda task: self.reactor.when_readable(silent, PATIENCE, task))
            self.assert_runs(self.soon)
            until(lambda: select.call_count >= 3)
            rounds = select.call_count
            self.assertGreaterEqual(sleep.call_args_list.count(mock.call(_background.PAUSE_SECONDS)), rounds - 1)
        self.assertEqual(self.logged(), [OSError])

    def test_a_reactor_that_ends_anyway_is_replaced_and_keeps_its_timers(self):
        done = threading.Event()

        def end_the_thread():
            self.soon(done.set)
            self.reactor._round = mock.Mock(side_effect=OSError())
            pause.start()

        def interrupt(seconds):
            pause.stop()
            del self.reactor._round
            raise SystemExit

        pause = mock.patch.object(_background, "time", mock.Mock(wraps=_background.time, sleep=interrupt))
        self.soon(end_the_thread)
        self.assertTrue(done.wait(PATIENCE))
        self.assertEqual(self.logged(), [OSError, SystemExit])

    def test_calls_fail_with_the_cause_for_as_long_as_no_thread_can_start(self):
        with mock.patch.object(threading.Thread, "start", raising(RuntimeError("can't start new thread"))):
            for _ in range(2):
                with self.assertRaisesRegex(RuntimeError, "can't start new thread"):
                    self.soon(lambda: None)
        self.assert_runs(self.soon)
