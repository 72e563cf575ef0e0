"""A real broker for the tests, and programs that run beside it."""

import logging
import os
import queue
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from pathlib import Path
from typing import ClassVar

from blipmq import Client, Unavailable
from blipmq._client import path

HERE = Path(__file__).resolve().parent
LAUNCHER = os.environ.get("BLIPMQ_LAUNCHER", str(HERE.parents[2] / "blipmq"))
PATIENCE = 60
# A warning without an event is Netty's, about an exception that nothing has handled.
BROKER_ERROR = re.compile(r"(?m)^(?:\S+ (?:ERROR|WARN (?!event=))|Exception in thread |Terminating due to ).*\n?.*")


def until(condition):
    """Polls until the condition returns something true."""
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError("the condition did not come true in time")
        time.sleep(0.02)
    return value


class Broker:
    def __init__(self, **settings):
        self.folder = tempfile.TemporaryDirectory()
        # The socket keeps other programs off the port while the broker restarts.
        self.reserved = socket.socket()
        self.reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reserved.bind(("127.0.0.1", 0))
        port = self.reserved.getsockname()[1]
        self.address = f"127.0.0.1:{port}"
        self.settings = {"PORT": str(port), "METRICS_ENABLED": "false", **settings}
        self.start()

    def start(self):
        env = {**os.environ, **{f"BLIPMQ_{name}": value for name, value in self.settings.items()}}
        env.setdefault("BLIPMQ_JAVA_OPTS", "-XX:TieredStopAtLevel=1")
        with open(Path(self.folder.name, "log"), "ab") as log:
            self.process = subprocess.Popen([LAUNCHER, "start"], cwd=self.folder.name, env=env, stdout=log, stderr=log)
        until(self.answers)

    def answers(self):
        assert self.process.poll() is None, Path(self.folder.name, "log").read_text()
        client = Client(self.address)
        try:
            return client.request("GET", "/openapi.json", timeout=0)
        except Unavailable:
            return False
        finally:
            client.close()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def close(self):
        self.kill()
        self.reserved.close()
        log = Path(self.folder.name, "log").read_text(errors="replace")
        self.folder.cleanup()
        errors = BROKER_ERROR.findall(log)
        assert not errors, "the broker has logged errors:\n" + "\n".join(errors[:5])


class LoggedErrors(logging.Handler):
    """Collects the errors that this process logs, and the exceptions that end its threads."""

    # A test does not wait for its workers to stop, so they may report later that their broker is gone.
    ended_topics: ClassVar[list[str]] = []

    def __init__(self, topic):
        super().__init__(logging.ERROR)
        self.topic = topic
        self.errors = []
        self.expected = list(self.ended_topics)

    def __enter__(self):
        self.previous_hook, threading.excepthook = threading.excepthook, self.uncaught
        for name in ("blipmq", "asyncio"):
            logging.getLogger(name).addHandler(self)
        return self

    def __exit__(self, *_):
        threading.excepthook = self.previous_hook
        self.ended_topics.append(self.topic)
        for name in ("blipmq", "asyncio"):
            logging.getLogger(name).removeHandler(self)
        errors = [error for error in self.errors if not any(text in error for text in self.expected)]
        assert not errors, "undeclared errors; see expect_errors:\n" + "\n".join(errors[:5])

    def emit(self, record):
        self.errors.append(self.format(record))

    def uncaught(self, failure):
        self.errors.append(f"uncaught in {failure.thread}: {failure.exc_value!r}")
        self.previous_hook(failure)


class Program:
    """A Python process whose output lines can be awaited."""

    def __init__(self, *arguments, python=(sys.executable,), **variables):
        self.process = subprocess.Popen(
            [*python, "-u", *arguments],
            cwd=HERE,
            env={**os.environ, **variables},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        self.seen = []
        self.lines = queue.Queue()
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        with self.process.stdout as output:
            for line in output:
                self.lines.put(line.rstrip())
        self.lines.put(None)

    def expect(self, text):
        while True:
            line = self.lines.get(timeout=PATIENCE)
            assert line is not None, f"no {text!r} in:\n" + "\n".join(self.seen)
            self.seen.append(line)
            if text in line:
                return line

    def kill(self):
        """Kills the process and its children."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, 9)
        self.process.wait()
        self.process.stdin.close()


class BrokerTest(unittest.TestCase):
    """Shares one broker among a class's tests, which each have a name of their own for topics."""

    api_key = None

    @classmethod
    def setUpClass(cls):
        cls.broker = Broker(ALLOWED_API_KEYS=cls.api_key) if cls.api_key else Broker()
        cls.addClassCleanup(cls.broker.close)

    def setUp(self):
        self.name = uuid.uuid4().hex[:8]
        self.logged = LoggedErrors(self.name).__enter__()
        self.addCleanup(self.logged.__exit__)
        self.client = Client(self.broker.address, api_key=self.api_key)
        self.addCleanup(self.client.close)

    def expect_errors(self, *texts):
        """Declares errors that the test provokes on purpose, by their exception or a part of their message."""
        self.logged.expected += texts

    def configure(self, topic, **settings):
        self.client.request("PUT", path("topics", topic, "groups", "workers"), {"preset": "jobs", **settings})

    def program(self, *arguments, **variables):
        program = Program(*arguments, BLIPMQ_ADDR=self.broker.address, QUEUE=self.name, **variables)
        self.addCleanup(program.kill)
        return program
