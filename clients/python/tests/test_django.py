"""The backend for django.tasks, its worker and the Django example, against a real broker."""

import asyncio
import contextlib
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import uuid
from datetime import timedelta
from functools import partial
from pathlib import Path
from unittest import mock
from urllib.error import URLError
from urllib.request import ProxyHandler, build_opener

import django
from blipmq import Client, JobFailed, Queue, Reject, Unavailable
from blipmq._client import path
from blipmq.django import Backend
from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError, call_command
from django.tasks import task
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.utils import timezone
from full_journal import fill
from support import HERE, LAUNCHER, PATIENCE, Broker, BrokerTest, until


def finished(result):
    until(lambda: result.refresh() or result.is_finished)
    return result


class DjangoTest(BrokerTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        variables = {"BLIPMQ_ADDR": cls.broker.address, "DJANGO_SETTINGS_MODULE": "django_settings"}
        cls.enterClassContext(mock.patch.dict(os.environ, variables))
        django.setup()
        import django_app

        cls.tasks = django_app

    def task(self, name, **options):
        return getattr(self.tasks, name).using(queue_name=self.name, **options)

    def worker(self, *options, **settings):
        self.configure(f"django/default/{self.name}/+", retry_backoff_ms=10, **settings)
        return self.program("-m", "django", "blipmq_worker", "--queue", self.name, *options)

    def test_tasks_run_by_priority_and_not_before_their_time(self):
        results = [self.task("add", priority=each).enqueue(each, b=0) for each in (-100, 1, 0, 55, 2)]
        later = self.task("add", run_after=timezone.now() + timedelta(hours=1), priority=100).enqueue(0, 0)
        worker = self.worker()
        results.sort(key=lambda result: finished(result).started_at)
        self.assertEqual([result.return_value for result in results], [55, 2, 1, 0, -100])
        self.assertEqual(self.tasks.add.get_result(later.id), later)
        self.assertEqual(finished(asyncio.run(self.task("add").aenqueue("Zo", "ë"))).return_value, "Zoë")
        worker.process.terminate()
        self.assertEqual(worker.process.wait(PATIENCE), 0)

    def test_failures_are_retried_recorded_and_can_be_resent(self):
        self.worker()
        self.assertEqual(finished(self.task("flaky").enqueue(1)).return_value, 2)
        result = finished(self.task("flaky").enqueue(2))
        self.assertEqual((result.status, [each.exception_class for each in result.errors]), ("FAILED", 2 * [OSError]))
        self.assertIn("in flaky", result.errors[0].traceback)
        until(lambda: self.name in str(self.client.request("GET", path("dead-letters"))))
        topic = f"django/default/{self.name}/0"
        self.client.request("POST", path("topics", topic, "groups", "workers", "dead-letters", "resend"), {})
        until(lambda: result.refresh() or result.status == "SUCCESSFUL")
        self.assertEqual(result.return_value, 3)
        for kind, error in {"object": TypeError, "nan": TypeError, "large": Reject}.items():
            self.assertEqual(finished(self.task("odd").enqueue(kind)).errors[0].exception_class, error)

    def test_the_pattern_manages_a_queue(self):
        self.worker()
        name = f"django/default/{self.name}"
        queue = Queue(f"{name}/+", self.client)
        result = finished(self.task("flaky", priority=3).enqueue(9))
        for attempts in (2, 3):
            (letter,) = until(lambda: queue.dead_letters().letters)
            result.refresh()
            self.assertEqual((letter.key, result.status, result.attempts), (result.id, "FAILED", attempts))
            self.assertEqual(queue.resend_dead_letters(), 1)
        for wrong in (name, f"{name}/0"):
            with self.assertRaisesRegex(ValueError, re.escape(f"use Queue('{name}/+')")):
                Queue(wrong, self.client).set_retries(max_retries=0)
        queue.set_retries(max_retries=0)
        result = finished(self.task("flaky").enqueue(1))
        self.assertEqual((result.status, result.attempts), ("FAILED", 1))

    def test_a_task_fails_once_the_broker_gives_up_on_it(self):
        self.worker("--timeout", "1", max_retries=0)
        (error,) = finished(self.task("hang").enqueue()).errors
        self.assertEqual(error.exception_class, JobFailed)
        self.assertIn("timeout", error.traceback)

    def test_a_hung_task_shows_its_timeout_and_a_late_outcome_is_discarded(self):
        worker = self.worker("--timeout", "1")
        result = self.task("late").enqueue()
        until(lambda: result.refresh() or result.errors)
        self.assertEqual((result.status, result.attempts), ("READY", 1))
        self.assertIn("timeout of 1.0 s", result.errors[0].traceback)
        queue = self.tasks.late.get_backend()._queue(self.name)
        until(lambda: "still running in this worker, past its timeout of 1.0 s" in str(queue.jobs()))
        print(file=worker.process.stdin, flush=True)
        worker.expect("its outcome is discarded")
        self.assertNotIn("SUCCESSFUL", "".join(worker.seen))
        # The timeout has not used up one of the two attempts that may raise.
        self.assertEqual(finished(result).return_value, 3)
        self.assertEqual([each.exception_class for each in result.errors], [JobFailed, OSError])

    def test_a_failed_attempt_logs_one_traceback_and_the_broker_no_refusal(self):
        worker = self.worker()
        finished(self.task("flaky").enqueue(2))
        finished(self.task("add").enqueue(1, 2))
        worker.expect("state=SUCCESSFUL")
        self.assertEqual("".join(worker.seen).count("Traceback"), 2, "\n".join(worker.seen))
        self.tasks.add.using(queue_name=f"{self.name}-new").enqueue(1, 2)
        self.assertNotIn("event=refused", Path(self.broker.folder.name, "log").read_text())

    def test_the_command_line_lists_and_cancels_a_task_by_its_id(self):
        def command(*arguments):
            return subprocess.check_output([LAUNCHER, *arguments], text=True)

        waiting = self.task("add").enqueue(1, 2)
        later = self.task("add", run_after=timezone.now() + timedelta(hours=1)).enqueue(1, 2)
        self.assertIn(later.id, command("jobs", f"django/default/{self.name}/+"))
        for result in (waiting, later):
            self.assertIn("had not started", command("job", f"django/default/{self.name}/0", result.id, "--cancel"))
            self.assertEqual(finished(result).status, "FAILED")
            self.assertIn("it was canceled", result.errors[0].traceback)
            self.assertEqual(result.finished_at, result.enqueued_at)

    def test_a_task_fails_however_the_broker_ends_it(self):
        topic = f"django/default/{self.name}/0"

        def remove_delayed():
            (delayed,) = self.client.request("GET", path("topics", topic, "delayed"))["delayed"]
            self.client.request("DELETE", path("delayed", str(delayed["id"])))

        def skip():
            target = path("topics", f"django/default/{self.name}/+", "groups", "workers", "seek")
            self.client.request("POST", target, {"from": "latest"})

        endings = [
            (timezone.now() + timedelta(hours=1), remove_delayed),
            (None, skip),
            (None, lambda: self.client.request("POST", path("topics", topic, "purge"), {})),
            (None, lambda: self.client.request("DELETE", path("topics", topic))),
        ]
        for run_after, end in endings:
            result = self.task("add", run_after=run_after).enqueue(1, 2)
            end()
            result.refresh()
            self.assertEqual((result.status, [each.exception_class for each in result.errors]), ("FAILED", [JobFailed]))
        self.client.request("PUT", path("topics", topic), {"default_ttl_ms": 1})
        self.assertIn("time to live", finished(self.task("add").enqueue(1, 2)).errors[0].traceback)

    def test_a_waiting_task_is_found_without_its_records(self):
        waiting = self.task("add", priority=55).enqueue(1, 2)
        later = self.task("add", run_after=timezone.now() + timedelta(days=30)).enqueue(3, 4)
        canceled = self.task("add").enqueue(5, 6)
        subprocess.check_output([LAUNCHER, "job", f"django/default/{self.name}/0", canceled.id, "--cancel"])
        self.client.request("DELETE", path("topics", "results/django/default"))
        for result in (waiting, later):
            self.assertEqual(self.tasks.add.get_result(result.id), result)
        self.assertEqual(self.tasks.add.get_result(canceled.id).status, "FAILED")
        self.worker()
        self.assertEqual(finished(waiting).return_value, 3)
        until(lambda: not self.tasks.add.get_backend()._queue(self.name).jobs("running").jobs)
        self.client.request("DELETE", path("topics", "results/django/default"))
        with self.assertRaises(TaskResultDoesNotExist):
            waiting.refresh()

    def test_retry_later_uses_up_no_attempt(self):
        self.worker(max_retries=0)
        result = finished(self.task("postponed").enqueue(3))
        self.assertEqual((result.status, result.errors), ("SUCCESSFUL", []))
        self.assertEqual(result.return_value, 4)

    def test_a_task_can_end_its_child(self):
        self.worker()
        self.assertEqual(finished(self.task("end_child").enqueue()).return_value, -15)

    def test_the_manuals_task_and_test_use_the_pytest_fixture(self):
        blocks = re.findall(r"```python\n(.*?)```", (HERE.parents[2] / "docs/django.md").read_text(), re.DOTALL)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "shop").mkdir()
        (folder / "settings.py").write_text("INSTALLED_APPS = []\n" + blocks[0].replace("shop", self.name))
        (folder / "shop/tasks.py").write_text(blocks[1])
        (folder / "test_shop.py").write_text(blocks[-1])
        variables = {"DJANGO_SETTINGS_MODULE": "settings", "BLIPMQ_LAUNCHER": LAUNCHER}
        variables.update(PYTHONPATH=str(HERE.parent / "src"), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
        command = [sys.executable, "-m", "pytest", "--quiet", "-p", "blipmq._pytest_plugin"]
        run = subprocess.run(command, cwd=folder, env=os.environ | variables, stdout=subprocess.PIPE, check=False)
        self.assertEqual(run.returncode, 0, run.stdout.decode())
        self.assertIn(b"1 passed", run.stdout)
        self.assertEqual(self.client.request("GET", path("topics", prefix=f"django/{self.name}/"))["topics"], [])

    def test_a_task_that_the_worker_cannot_import_shows_why(self):
        self.worker()
        self.configure(f"django/default/{self.name}/+", retry_backoff_ms=3_600_000)

        def gone():
            """Exists only in this process."""

        gone.__module__, gone.__qualname__ = "django_app", "gone"
        with mock.patch.object(self.tasks, "gone", task(gone), create=True):
            result = self.task("gone").enqueue()
            until(lambda: result.refresh() or result.errors)
        self.assertEqual(result.attempts, 0)
        self.assertIn("ImportError", result.errors[0].traceback)
        with self.assertRaisesRegex(InvalidTask, "django_app.gone, which cannot be imported"):
            result.refresh()

    def test_a_message_cannot_name_a_function_that_is_not_a_task(self):
        self.worker(max_retries=0)
        queue = Queue(f"django/default/{self.name}", self.client, priorities=["0"])
        with self.assertRaisesRegex(JobFailed, "os.getpid is not a task"):
            queue.enqueue({"id": "x", "task": "os.getpid", "status": "READY"}).wait(PATIENCE)

    def test_mistakes_get_clear_errors(self):
        for result_id in (32 * "a", "it's", "", uuid.uuid4()):
            with self.assertRaises(TaskResultDoesNotExist):
                self.tasks.add.get_result(result_id)
        with self.assertRaisesRegex(ImproperlyConfigured, "URL.*ADDRESS"):
            Backend("default", {"OPTIONS": {"URL": ""}})
        for timeout in (0, "2s", 1000):
            with self.assertRaisesRegex(ImproperlyConfigured, "TIMEOUT"):
                Backend("default", {"OPTIONS": {"TIMEOUT": timeout}})
        with self.assertRaisesRegex(CommandError, "--queue"):
            call_command("blipmq_worker")

    def test_a_plain_worker_can_import_models(self):
        self.program("-m", "blipmq", "worker", "django_app").expect("working on")
        self.assertEqual(Queue(self.name, self.client).enqueue(None, keep_result=True).result(PATIENCE), "User")

    def test_a_task_that_ends_in_a_full_journal_has_its_result(self):
        self.broker = Broker(WAL_MAX_BYTES="8M", WAL_SEGMENT_SIZE_BYTES="1M")
        self.addCleanup(self.broker.close)
        self.client = Client(self.broker.address, timeout=0)
        self.addCleanup(self.client.close)
        backend = Backend("default", {"QUEUES": [], "OPTIONS": {"ADDRESS": self.broker.address}})
        result = backend.enqueue(self.task("noise"), [200_000], {})
        worker = self.worker()
        worker.expect("waiting")
        fill(self.client)
        print(file=worker.process.stdin, flush=True)
        worker.expect("state=SUCCESSFUL")
        self.assertEqual(len(backend.get_result(result.id).return_value), 200_000)

    def test_a_key_that_may_not_watch_finds_the_tasks_of_its_queues(self):
        config = Path(self.enterContext(tempfile.TemporaryDirectory()), "blipmq.toml")
        topics = '["django/default/#", "results/django/default"]'
        config.write_text(
            f'[auth]\nallowed_api_keys = ["operator-key"]\n'
            f'[[auth.key]]\nname = "shop"\nkey = "shop-key"\npublish = {topics}\nsubscribe = {topics}\n'
        )
        broker = Broker(CONFIG=str(config))
        self.addCleanup(broker.close)
        options = {"ADDRESS": broker.address, "API_KEY": "shop-key"}
        backend = Backend("default", {"QUEUES": [self.name], "OPTIONS": options})
        result = backend.enqueue(self.task("add", priority=-3), [1, 2], {})
        operator = Client(broker.address, api_key="operator-key")
        self.addCleanup(operator.close)
        operator.request("DELETE", path("topics", "results/django/default"))
        self.assertEqual(backend.get_result(result.id), result)
        with self.assertRaises(TaskResultDoesNotExist):
            backend.get_result(32 * "a")
        (file := config.with_name("token")).write_text("shop-key\n")
        for login in ({"TOKEN_FILE": file}, {"TOKEN": file.read_text}):
            backend = Backend("default", {"QUEUES": [self.name], "OPTIONS": {"ADDRESS": broker.address, **login}})
            self.assertEqual(backend.get_result(result.id).id, result.id)

    def test_timeout_bounds_a_call_to_a_broker_that_refuses_or_stays_silent(self):
        """The clock moves only by the time that the client asks to wait."""
        clock = [0.0]

        def wait(seconds):
            clock[0] += seconds

        def stay_silent(address, timeout, *_):
            wait(timeout)
            raise TimeoutError

        def seconds_to_fail(call):
            began = clock[0]
            with self.assertRaises(Unavailable):
                call()
            return clock[0] - began

        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{reserved.getsockname()[1]}"
        timer = mock.Mock(monotonic=lambda: clock[0], sleep=wait)
        for module in ("blipmq._transport", "blipmq.django._deadline"):
            self.enterContext(mock.patch(f"{module}.time", timer))
        patient = Backend("default", {"QUEUES": [], "OPTIONS": {"ADDRESS": address}})
        self.assertGreater(seconds_to_fail(lambda: patient.enqueue(self.task("add"), [1, 2], {})), 28)
        for nodes in (1, 3):
            backend = Backend("default", {"QUEUES": [], "OPTIONS": {"ADDRESS": nodes * [address], "TIMEOUT": 1.5}})
            for connect in (socket.create_connection, stay_silent):
                with mock.patch("socket.create_connection", connect):
                    enqueuing = seconds_to_fail(partial(backend.enqueue, self.task("add"), [1, 2], {}))
                    reading = seconds_to_fail(partial(backend.get_result, 32 * "a"))
                self.assertTrue(0.7 < enqueuing < 1.6 and 0.7 < reading < 1.6, (enqueuing, reading))

    def test_timeout_does_not_apply_within_a_task(self):
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        addresses = [f"127.0.0.1:{reserved.getsockname()[1]}", self.broker.address]
        with self.assertRaises(Unavailable):
            self.tasks.enqueue_in_a_hurry.call(addresses)
        self.worker()
        result = finished(self.task("enqueue_in_a_hurry").enqueue(addresses))
        self.assertEqual((result.errors, result.return_value), ([], "READY"))

    def test_the_example(self):
        def manage(*arguments):
            process = subprocess.Popen(
                [sys.executable, HERE.parents[2] / "examples/django/manage.py", *arguments],
                cwd=self.broker.folder.name,
                env={**os.environ, "DJANGO_SETTINGS_MODULE": "shop.settings"},
                stdout=subprocess.DEVNULL,
            )
            self.addCleanup(process.wait)
            self.addCleanup(process.kill)
            return process

        def fetch(target, body=None):
            with contextlib.suppress(URLError), opener.open(f"http://{address}/{target}", body) as response:
                return json.load(response)

        opener = build_opener(ProxyHandler({}))
        reserved = self.enterContext(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{reserved.getsockname()[1]}"
        self.assertEqual(manage("migrate").wait(PATIENCE), 0)
        manage("runserver", "--noreload", address)
        target = "tasks/" + until(lambda: fetch("users/guest", b""))["task"]
        self.assertEqual(fetch(target), {"status": "READY", "value": None})
        manage("blipmq_worker")
        self.assertEqual(until(lambda: fetch(target)["value"]), "Welcome, guest!")
