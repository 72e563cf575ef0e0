"""`manage.py blipmq_worker` runs tasks until SIGTERM or Ctrl+C."""

from __future__ import annotations

import logging
from argparse import SUPPRESS, ArgumentParser
from typing import get_args

from django.core.management.base import BaseCommand, CommandError
from django.tasks import task_backends

from ...._errors import BlipError
from ...._queue import run
from ...._worker import OnStuck
from ..._backend import Backend
from ..._runner import Runner


def _is_printed_by_django(record: logging.LogRecord) -> bool:
    """With DEBUG, Django's logger has a console handler of its own."""
    return record.name.partition(".")[0] == "django" and any(
        type(handler) is logging.StreamHandler and record.levelno >= handler.level and handler.filter(record)
        for handler in logging.getLogger("django").handlers
    )


class Command(BaseCommand):
    help = "Runs the tasks of a BlipMQ backend. After SIGTERM or Ctrl+C, it finishes the running ones."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("--backend", default="default", help="the alias in TASKS (default: default)")
        parser.add_argument("--queue", action="append", help="a queue to work on; repeatable (default: all QUEUES)")
        parser.add_argument("--concurrency", type=int, default=1, help="threads for each queue (default: 1)")
        parser.add_argument("--timeout", type=float, default=3600, help="seconds for an attempt (default: 3600)")
        parser.add_argument(
            "--on-stuck",
            choices=get_args(OnStuck),
            default="replace",
            help="what to do about a thread that outlasts its timeout (default: replace)",
        )
        # Accepted, and without effect: every worker behaves this way.
        parser.add_argument("--child-sigterm", action="store_true", help=SUPPRESS)

    def handle(
        self,
        *,
        backend: str,
        queue: list[str] | None,
        concurrency: int,
        timeout: float,
        on_stuck: OnStuck,
        **_: object,
    ) -> None:
        tasks = task_backends[backend] if backend in task_backends.settings else None
        if not isinstance(tasks, Backend):
            raise CommandError(f"set TASKS[{backend!r}]['BACKEND'] to 'blipmq.django.Backend', or pass --backend")
        names = sorted(set(queue or tasks.queues))
        if not names:
            raise CommandError(f"TASKS[{backend!r}]['QUEUES'] is empty; name the queues with --queue")
        if tasks.queues and (unknown := set(names) - tasks.queues):
            raise CommandError(f"there is no queue {min(unknown)!r}; add it to TASKS[{backend!r}]['QUEUES']")
        if concurrency < 1 or timeout <= 0:
            raise CommandError(f"--concurrency is {concurrency} and --timeout is {timeout}; both must be positive")
        runner = Runner(tasks)
        for name in names:
            tasks._queue(name).worker(concurrency=concurrency, timeout=timeout, on_stuck=on_stuck)(runner.handle)
        console = logging.StreamHandler()
        console.addFilter(lambda record: not _is_printed_by_django(record))
        logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s", handlers=[console])
        self.stdout.write(f"working on {', '.join(names)}")
        try:
            run()
        except BlipError as error:
            raise CommandError(str(error)) from error
