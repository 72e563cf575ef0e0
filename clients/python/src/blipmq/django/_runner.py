"""Runs Django's tasks in a worker's threads."""

from __future__ import annotations

from django.db import close_old_connections, reset_queries
from django.tasks.base import Task, TaskContext, TaskResultStatus
from django.tasks.signals import task_finished, task_started
from django.utils.crypto import get_random_string
from django.utils.json import normalize_json

from .._errors import Refused, Reject, Unavailable
from .._job import Job
from .._leases import log
from .._payload import Json
from ._backend import Backend
from ._records import ID_LENGTH, add_error, now, result_of, task_of


class Runner:
    """The handler of one worker process. Thread-safe."""

    def __init__(self, backend: Backend) -> None:
        self._backend = backend
        self._worker_id = get_random_string(ID_LENGTH)

    def handle(self, job: Job) -> None:
        if not isinstance(job.data, dict) or not {"id", "task", "status"} <= job.data.keys():
            raise Reject("the payload is not a Django task")
        # A first delivery needs no look-up, unless it is a dead letter that was resent.
        repeated = job.attempt > 1 or "blip-only-for" in job.headers
        record = (repeated and self._backend._load(job.data["id"])) or job.data
        if record["status"] == TaskResultStatus.SUCCESSFUL:
            return
        # The broker retries a task that cannot be imported: during a deployment, another worker may have it.
        task = task_of(record, self._backend.alias)
        # Like a request, a task gets no connection that is broken or older than CONN_MAX_AGE.
        reset_queries()
        close_old_connections()
        try:
            self._attempt(job, task, record)
        finally:
            close_old_connections()

    def _attempt(self, job: Job, task: Task, record: Json) -> None:
        sender = type(self._backend)
        record.update(status=TaskResultStatus.RUNNING, last_attempted_at=now(), finished_at=None)
        record.setdefault("started_at", record["last_attempted_at"])
        record["job"] = [job.topic, job.id]
        record["worker_ids"].append(self._worker_id)
        try:
            self._store(job, record)
            result = result_of(record, task)
            task_started.send_robust(sender, task_result=result)
            context = [TaskContext(task_result=result)] if task.takes_context else []
            value = normalize_json(task.call(*context, *result.args, **result.kwargs))
            done = {**record, "status": TaskResultStatus.SUCCESSFUL, "finished_at": now(), "return_value": value}
            self._store(job, done)
        except BaseException as error:
            add_error(record, error)
            if len(record["errors"]) < self._backend._max_attempts and not isinstance(error, Reject):
                self._store(job, {**record, "status": TaskResultStatus.READY})
                raise
            record.update(status=TaskResultStatus.FAILED, finished_at=now())
            self._store(job, record)
            task_finished.send_robust(sender, task_result=result_of(record, task))
            raise Reject(f"{type(error).__name__}: {error}") from error
        task_finished.send_robust(sender, task_result=result_of(done, task))

    def _store(self, job: Job, record: Json) -> None:
        """Waits for a broker that is down. Stores nothing once another worker may have the task."""
        while not job.lost:
            try:
                self._backend._store(record)
                return
            except Unavailable as error:
                log.warning("cannot store the state of task %s yet: %s", record["id"], error)
            except Refused as refusal:
                if refusal.code == 413:
                    raise Reject(f"the task's arguments and result are too large to store: {refusal}") from refusal
                # Workers must go on, because only they can drain a full broker.
                log.error("cannot store the state of task %s: %s", record["id"], refusal)
                return
