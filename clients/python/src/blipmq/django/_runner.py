"""Runs Django's tasks in a worker's threads."""

from __future__ import annotations

import logging
import math

from django.db import close_old_connections, reset_queries
from django.tasks.base import Task, TaskContext, TaskResultStatus
from django.tasks.signals import task_finished, task_started
from django.utils.crypto import get_random_string
from django.utils.json import normalize_json

from .._errors import Refused, Reject, RetryLater, Unavailable
from .._job import Job, text_of
from .._leases import log
from .._payload import Json
from ._backend import Backend
from ._deadline import within
from ._records import ID_LENGTH, INTERRUPTED, add_error, add_interruption, failures, now, result_of, task_of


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
        if record["status"] == TaskResultStatus.RUNNING:
            add_interruption(record, self._backend._report(job.topic, job.id).get("last_error") or INTERRUPTED)
        # The broker retries a task that cannot be imported: during a deployment, another worker may have it.
        task = task_of(record, self._backend.alias)
        # Like a request, a task gets no connection that is broken or older than CONN_MAX_AGE.
        reset_queries()
        close_old_connections()
        try:
            # With TIMEOUT, a restart of the broker would fail a task that enqueues another.
            with within(math.inf):
                self._attempt(job, task, record)
        finally:
            close_old_connections()

    def _attempt(self, job: Job, task: Task, record: Json) -> None:
        record.update(status=TaskResultStatus.RUNNING, last_attempted_at=now(), finished_at=None)
        record.setdefault("started_at", record["last_attempted_at"])
        record.update(job=[job.topic, job.id], delivery=job.attempt)
        record["worker_ids"].append(self._worker_id)
        try:
            if not self._store(job, record):
                return
            result = result_of(record, task)
            task_started.send_robust(type(self._backend), task_result=result)
            context = [TaskContext(task_result=result)] if task.takes_context else []
            value = normalize_json(task.call(*context, *result.args, **result.kwargs))
            done = {**record, "status": TaskResultStatus.SUCCESSFUL, "finished_at": now(), "return_value": value}
            self._finish(job, task, done)
        except RetryLater:
            self._store(job, {**record, "status": TaskResultStatus.READY})
            raise
        except BaseException as error:
            add_error(record, error)
            if failures(record) < self._backend._max_attempts and not isinstance(error, Reject):
                self._store(job, {**record, "status": TaskResultStatus.READY})
                raise
            record.update(status=TaskResultStatus.FAILED, finished_at=now())
            rejection = Reject(f"{type(error).__name__}: {text_of(error)}")
            # Django logs the traceback when it gets the signal, unless LOGGING has disabled its logger.
            is_signaled = self._finish(job, task, record)
            rejection._is_logged = is_signaled and not logging.getLogger("django.tasks").disabled
            raise rejection from error

    def _finish(self, job: Job, task: Task, record: Json) -> bool:
        """Stores and signals an outcome. Returns False if it is too late to count."""
        if not self._store(job, record):
            log.warning("task %s has ended after its timeout or its lease, so its outcome is discarded", record["id"])
            return False
        task_finished.send_robust(type(self._backend), task_result=result_of(record, task))
        return True

    def _store(self, job: Job, record: Json) -> bool:
        """Waits for a broker that is down. Stores nothing, and returns False, once another worker may have the task."""
        while not job.lost:
            try:
                self._backend._store(record)
                return True
            except Unavailable as error:
                log.warning("cannot store the state of task %s yet: %s", record["id"], error)
            except Refused as refusal:
                if refusal.code == 413:
                    raise Reject(f"the task's arguments and result are too large to store: {refusal}") from refusal
                # Workers must go on, because only they can drain a full broker.
                log.error("cannot store the state of task %s: %s", record["id"], refusal)
                return True
        return False
