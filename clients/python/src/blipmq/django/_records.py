"""Converts between Django's `TaskResult` and the JSON record that the broker stores."""

from __future__ import annotations

import dataclasses
import traceback
from datetime import datetime

from django.tasks.base import Task, TaskError, TaskResult, TaskResultStatus
from django.tasks.exceptions import InvalidTask
from django.utils import timezone
from django.utils.crypto import get_random_string
from django.utils.json import normalize_json
from django.utils.module_loading import import_string

from .._errors import JobFailed
from .._payload import Json

ID_LENGTH = 32
MAX_TRACEBACK_LENGTH = 16_000
INTERRUPTED = "the attempt has timed out, or lost its worker"
TIMES = ("enqueued_at", "started_at", "last_attempted_at", "finished_at")


def now() -> str:
    return str(timezone.now().isoformat())


def is_task_id(text: str) -> bool:
    return len(text) == ID_LENGTH and text.isalnum()


def new_record(task: Task, args: object, kwargs: object) -> Json:
    return {
        "id": get_random_string(ID_LENGTH),
        "task": task.module_path,
        "queue_name": task.queue_name,
        "priority": task.priority,
        "run_after": task.run_after and task.run_after.isoformat(),
        "args": normalize_json(args),
        "kwargs": normalize_json(kwargs),
        "status": TaskResultStatus.READY,
        "enqueued_at": now(),
        "errors": [],
        "worker_ids": [],
    }


def add_error(record: Json, error: BaseException) -> None:
    name = f"{type(error).__module__}.{type(error).__qualname__}"
    text = "".join(traceback.format_exception(error))[-MAX_TRACEBACK_LENGTH:]
    record["errors"].append({"exception_class_path": name, "traceback": text})


def add_interruption(record: Json, why: str) -> None:
    """Notes that the running attempt has ended without an outcome. That does not count toward MAX_ATTEMPTS."""
    add_error(record, JobFailed(why))
    record["interruptions"] = record.get("interruptions", 0) + 1


def failures(record: Json) -> int:
    """Returns how often the task has raised."""
    return len(record["errors"]) - int(record.get("interruptions", 0))


def task_of(record: Json, alias: str) -> Task:
    """Imports a record's task. A message cannot name any function other than a task."""
    task = import_string(record["task"])
    if not isinstance(task, Task):
        raise InvalidTask(f"{record['task']} is not a task; put @task above it")
    options = {"queue_name": record["queue_name"], "priority": record["priority"]}
    return dataclasses.replace(task, backend=alias, run_after=_time(record["run_after"]), **options)


def result_of(record: Json, task: Task) -> TaskResult:
    result = TaskResult(
        task=task,
        id=record["id"],
        status=TaskResultStatus(record["status"]),
        args=record["args"],
        kwargs=record["kwargs"],
        backend=task.backend,
        errors=[TaskError(**error) for error in record["errors"]],
        worker_ids=list(record["worker_ids"]),
        **{name: _time(record.get(name)) for name in TIMES},
    )
    # The class is frozen, and its constructor does not take this field.
    object.__setattr__(result, "_return_value", record.get("return_value"))
    return result


def _time(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None
