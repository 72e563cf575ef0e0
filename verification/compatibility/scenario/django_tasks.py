"""Stores Django's tasks and results with a release, and continues them with a later one.

django_tasks.py store | check
"""

import json
import subprocess
import sys
import time
from datetime import datetime, timezone
from pathlib import Path

import django
from blipmq import Client
from django.conf import settings
from django.core.management import call_command
from django.tasks import TaskResult, task

settings.configure(
    INSTALLED_APPS=["blipmq.django"],
    TASKS={"default": {"BACKEND": "blipmq.django.Backend", "QUEUES": [], "OPTIONS": {"NAMESPACE": "shop"}}},
)
django.setup()

PATIENCE = 60
SAVED = Path("django.json")
FAR = datetime(2099, 1, 31, tzinfo=timezone.utc)


@task
def add(a: int, b: int) -> int:
    return a + b


def finish(queue: str, *results: TaskResult) -> None:
    worker = subprocess.Popen([sys.executable, __file__, "work", queue])
    try:
        deadline = time.monotonic() + PATIENCE
        while not all(result.refresh() or result.is_finished for result in results):
            assert time.monotonic() < deadline, results
            time.sleep(0.02)
    finally:
        worker.terminate()
        worker.wait()


def store() -> dict[str, str]:
    early, late = add.using(queue_name="early"), add.using(queue_name="late")
    results = {
        "done": early.enqueue(1, b=2),
        "failed": early.enqueue(1, "x"),
        "waiting": late.enqueue(2, 3),
        "urgent": late.using(priority=55).enqueue(3, 4),
        "scheduled": late.using(run_after=FAR).enqueue(4, 5),
        "canceled": late.enqueue(5, 6),
    }
    finish("early", results["done"], results["failed"])
    Client().request("POST", "/topics/django%2Fshop%2Flate%2F0/messages/0:1/cancel")
    return {name: result.id for name, result in results.items()}


def check(ids: dict[str, str]) -> None:
    done, failed, waiting, urgent, scheduled, canceled = (add.get_result(each) for each in ids.values())
    assert (done.return_value, done.args, done.kwargs, done.attempts) == (3, [1], {"b": 2}, 1), done
    assert done.enqueued_at <= done.started_at <= done.finished_at, done
    assert (failed.status, [error.exception_class for error in failed.errors]) == ("FAILED", [TypeError]), failed
    assert canceled.status == "FAILED" and "it was canceled" in canceled.errors[0].traceback, canceled
    assert [each.status for each in (waiting, urgent, scheduled)] == 3 * ["READY"]
    assert (scheduled.task.run_after, urgent.task.priority) == (FAR, 55)
    finish("late", waiting, urgent)
    assert (waiting.return_value, urgent.return_value) == (5, 7)
    assert urgent.started_at < waiting.started_at


if __name__ == "__main__":
    if sys.argv[1] == "store":
        SAVED.write_text(json.dumps(store()))
    elif sys.argv[1] == "check":
        check(json.loads(SAVED.read_text()))
    else:
        call_command("blipmq_worker", "--queue", sys.argv[2])
