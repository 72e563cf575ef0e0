"""Both kinds of worker under Django, through restarts of a real PostgreSQL. Requires psycopg."""

import glob
import os
import shutil
import signal
import socket
import subprocess
import tempfile

import psycopg
from blipmq import Queue
from support import PATIENCE, BrokerTest, Program, until


class PostgreSQL:
    """A server on the loopback, with Debian's programs or those on the path."""

    def __init__(self):
        initdb = max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default=shutil.which("initdb"))
        assert initdb, "PostgreSQL is missing; verification/scripts/clients.sh installs it"
        self.programs = os.path.dirname(initdb)
        self.folder = tempfile.TemporaryDirectory(dir="/tmp")
        # PostgreSQL refuses to run as root.
        self.user = "nobody" if os.getuid() == 0 else None
        if self.user:
            shutil.chown(self.folder.name, self.user)
        # The socket keeps other programs off the port while the server restarts.
        self.reserved = socket.socket()
        self.reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reserved.bind(("127.0.0.1", 0))
        self.port = str(self.reserved.getsockname()[1])
        assert self.run("initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-A", "trust", "-U", "shop").wait() == 0
        self.start()

    def run(self, program, *arguments):
        command = [f"{self.programs}/{program}", "-D", "data", *arguments]
        return subprocess.Popen(command, cwd=self.folder.name, user=self.user, stdout=subprocess.DEVNULL)

    def start(self):
        listening = "-h", "127.0.0.1", "-p", self.port, "-k", ""
        self.process = self.run("postgres", *listening, "-F", "--log_min_messages=PANIC")
        until(self.answers)

    def answers(self):
        assert self.process.poll() is None, "PostgreSQL has ended"
        try:
            psycopg.connect(host="127.0.0.1", port=self.port, user="shop", dbname="postgres").close()
        except psycopg.OperationalError:
            return False
        return True

    def stop(self):
        self.process.send_signal(signal.SIGINT)
        self.process.wait(PATIENCE)

    def close(self):
        self.stop()
        self.reserved.close()
        self.folder.cleanup()


class DatabaseTest(BrokerTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.database = PostgreSQL()
        cls.addClassCleanup(cls.database.close)
        cls.variables = {"DJANGO_SETTINGS_MODULE": "database_settings", "DATABASE_PORT": cls.database.port}
        migration = Program("-m", "django", "migrate", QUEUE="unused", **cls.variables)
        cls.addClassCleanup(migration.kill)
        assert migration.process.wait(PATIENCE) == 0

    def program(self, *arguments, **variables):
        return super().program(*arguments, **self.variables, **variables)

    def restart(self):
        self.database.stop()
        self.database.start()

    def enqueue(self, kind):
        return Queue(f"{self.name}-{kind}", self.client).enqueue(None, keep_result=True)

    def test_tasks_go_on_with_connections_that_django_keeps(self):
        def session():
            print(file=caller.process.stdin, flush=True)
            status, value = caller.expect("ended:").split()[1:]
            self.assertEqual(status, "SUCCESSFUL")
            return value

        caller = self.program("-c", "import django; django.setup(); import database_app; database_app.call_per_line()")
        self.program("-m", "django", "blipmq_worker", CONN_MAX_AGE="3600")
        before = session()
        self.assertEqual(session(), before)
        self.restart()
        self.assertNotEqual(session(), before)

    def test_plain_workers_keep_a_working_connection_and_replace_a_broken_one(self):
        self.program("-m", "blipmq", "worker", "database_app")
        for kind in ("thread", "loop"):
            before = self.enqueue(kind).result(PATIENCE)
            self.assertEqual(self.enqueue(kind).result(PATIENCE), before)
            self.restart()
            session, attempt = self.enqueue(kind).result(PATIENCE)
            self.assertEqual((session == before[0], attempt), (False, 1))

    def test_a_plain_worker_logs_an_outage_and_outlasts_it(self):
        self.configure(f"{self.name}-thread", retry_backoff_ms=10)
        worker = self.program("-m", "blipmq", "worker", "database_app")
        worker.expect("working on")
        self.enqueue("thread").wait(PATIENCE)
        worker.expect("the application logs")
        self.database.stop()
        try:
            job = self.enqueue("thread")
            worker.expect("OperationalError")
        finally:
            self.database.start()
        self.assertGreater(job.result(PATIENCE)[1], 1)

    def test_a_failed_task_is_logged_although_logging_has_disabled_the_loggers(self):
        self.database.stop()
        self.addCleanup(self.database.start)
        self.program("-m", "django", "shell", "-c", "import database_app; database_app.in_task.enqueue()")
        imports = "import blipmq, django.tasks, django.core.management as management"
        worker = self.program("-c", f"{imports}; management.execute_from_command_line()", "blipmq_worker")
        worker.expect("OperationalError")

    def test_a_program_that_runs_its_own_workers_keeps_their_log(self):
        program = "import blipmq, django; django.setup(); import database_app; blipmq.run()"
        self.database.stop()
        self.addCleanup(self.database.start)
        self.enqueue("thread")
        self.program("-c", program).expect("attempt 1 of job")
