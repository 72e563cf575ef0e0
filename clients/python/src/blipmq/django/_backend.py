"""Enqueues Django's tasks as jobs, and keeps their results.

A queue is the pattern `django/NAMESPACE/QUEUE/+`, with a topic for each priority. Every state of a
task is a message in `results/django/NAMESPACE` whose key is the task's id, and the newest one counts.
The task's id is also its job's key, and a message with the key `ID-job` names the job.
These messages are history. A task that outlasts them is found through its job, which has a record too.
"""

from __future__ import annotations

import functools
import ssl
from urllib.parse import quote

from django.core.exceptions import ImproperlyConfigured
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import DEFAULT_TASK_QUEUE_NAME, Task, TaskResult, TaskResultStatus
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist
from django.tasks.signals import task_enqueued

from .._api import path
from .._background import log
from .._client import NO_GROUP, Client
from .._errors import BlipError, JobFailed
from .._keyed import KeyedReader, Query, optional, publish_state
from .._payload import Json, Message, encode
from .._queue import Queue
from .._results import ENDED
from .._tokens import TokenFunction
from ._deadline import DeadlineClient, within
from ._records import INTERRUPTED, add_error, add_interruption, is_task_id, new_record, result_of, task_of
from ._search import find_job

DEFAULTS: Json = {
    "ADDRESS": None,
    "API_KEY": None,
    "TOKEN": None,
    "TOKEN_FILE": None,
    "TLS": False,
    "CERT": None,
    "NAMESPACE": "default",
    "MAX_ATTEMPTS": 1,
    "TIMEOUT": None,
}

# Repeated requests must stay within the broker's deduplication window.
MAX_TIMEOUT_SECONDS = 100

# A worker names every priority's topic in each request, so large priorities share topics.
PRIORITIES = [str(priority) for priority in range(100, -101, -1) if abs(priority) < 10 or priority % 10 == 0]


# Django creates a backend for each thread and each async request. They share connections.
@functools.cache
def _client(
    address: str | None,
    api_key: str | None,
    token: str | TokenFunction | None,
    token_file: str | None,
    tls: bool | ssl.SSLContext,
    cert: tuple[str, str] | None,
) -> Client:
    return DeadlineClient(address, api_key=api_key, token=token, token_file=token_file, tls=tls, cert=cert)


@functools.lru_cache(maxsize=1024)
def _queue(client: Client, name: str) -> Queue:
    return Queue(name, client, priorities=PRIORITIES)


class Backend(BaseTaskBackend):
    """The `BACKEND` for Django's `TASKS` setting. Creating one performs no I/O."""

    supports_defer = supports_async_task = supports_get_result = supports_priority = True

    def __init__(self, alias: str, params: Json) -> None:
        super().__init__(alias, params)
        if unknown := self.options.keys() - DEFAULTS.keys():
            raise ImproperlyConfigured(f"TASKS[{alias!r}] has the options {sorted(unknown)}; use {list(DEFAULTS)}")
        options = {**DEFAULTS, **self.options}
        attempts = options["MAX_ATTEMPTS"]
        if not isinstance(attempts, int) or attempts < 1:
            raise ImproperlyConfigured(f"TASKS[{alias!r}] has MAX_ATTEMPTS {attempts!r}; use a whole number from 1")
        timeout = options["TIMEOUT"]
        if timeout is not None and not (isinstance(timeout, (int, float)) and 0 < timeout <= MAX_TIMEOUT_SECONDS):
            raise ImproperlyConfigured(
                f"TASKS[{alias!r}] has TIMEOUT {timeout!r}; use more than 0 and at most {MAX_TIMEOUT_SECONDS} seconds"
            )
        address = options["ADDRESS"]
        address = ",".join(address) if isinstance(address, (list, tuple)) else address
        self._client = _client(address, *(options[name] for name in ("API_KEY", "TOKEN", "TOKEN_FILE", "TLS", "CERT")))
        self._reader = KeyedReader(self._client)
        self._root = f"django/{quote(options['NAMESPACE'], safe='')}"
        self._results = f"results/{self._root}"
        self._max_attempts = attempts
        self._timeout = timeout

    def enqueue(self, task: Task, args: object, kwargs: object) -> TaskResult:
        self.validate_task(task)
        record = new_record(task, args, kwargs)
        priority = int(task.priority) if abs(task.priority) < 10 else int(task.priority / 10) * 10
        with within(self._timeout):
            # The record goes first, so that it cannot replace a state that a worker has stored.
            self._client.publish(self._results, [encode(record, None, record["id"])])
            queue = self._queue(task.queue_name)
            job = queue.enqueue(record, key=record["id"], delay=task.run_after, priority=str(priority))
            try:
                self._publish(f"{record['id']}-job", [job.topic, job.id], timeout=0)
            except BlipError as error:
                # The task will run, so raising would invite a duplicate.
                log.warning("task %s may stay READY if it is canceled before it starts: %s", record["id"], error)
        result = result_of(record, task)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        result_id, record = str(result_id), None
        if is_task_id(result_id):
            with within(self._timeout):
                # A task can end during the search.
                record = self._load(result_id) or self._search(result_id) or self._load(result_id)
                record = record and self._reconciled(record)
        if record is None:
            raise TaskResultDoesNotExist(result_id)
        try:
            return result_of(record, task_of(record, self.alias))
        except ImportError as error:
            raise InvalidTask(f"task {result_id} is {record['task']}, which cannot be imported: {error}") from error

    def _search(self, task_id: str) -> Json | None:
        queues = [self._queue(name).name for name in self.queues or [DEFAULT_TASK_QUEUE_NAME]]
        likely = [f"{queue}/{priority}" for queue in queues for priority in PRIORITIES]
        return find_job(self._client, self._reader, f"{self._root}/", likely, task_id)

    def _reconciled(self, record: Json) -> Json | None:
        """Adds what only the broker knows: a worker that hangs or dies stores nothing, and neither does a cancel.

        Returns None for a task that has succeeded, but whose result is gone.
        """
        if record.get("finished_at"):
            return record
        job = self._job_of(record)
        has_ended = job.get("status") in ENDED
        is_back = job.get("status") in ("waiting", "retrying")
        has_unrecorded_attempts = job.get("attempts", 0) > record.get("delivery", 0)
        if record["status"] == TaskResultStatus.RUNNING:
            is_interrupted = is_back or has_unrecorded_attempts
        else:
            # A worker that cannot import the task stores nothing.
            is_interrupted = is_back and has_unrecorded_attempts and "last_error" in job
        if not (has_ended or is_interrupted):
            return record
        # A worker stores its outcome before it settles the job, so it may have done both meanwhile.
        if (newer := self._load(record["id"]) or record) != record:
            return self._reconciled(newer)
        if job["status"] == "done":
            return None
        if has_ended:
            # The broker keeps no time of the end, and the last one that is known is the same for every caller.
            ended = record.get("last_attempted_at") or record["enqueued_at"]
            record.update(status=TaskResultStatus.FAILED, finished_at=ended)
            add_error(record, JobFailed(job.get("detail", job["status"])))
        else:
            record["status"] = TaskResultStatus.READY
            add_interruption(record, job.get("last_error") or INTERRUPTED)
        return record

    def _job_of(self, record: Json) -> Json:
        """Returns the broker's status of a task's job. Only a job that its key does not find either is unknown."""
        job = self._report(*record["job"]) if "job" in record else {}
        if ("job" not in record or job.get("status") == "unknown") and (found := self._search(record["id"])):
            return self._report(*found["job"]) if "job" in found else {}
        return job

    def _report(self, topic: str, job_id: str) -> Json:
        """Returns the broker's status of a job, or nothing if the API key may not see it."""
        target = path("topics", topic, "messages", job_id, group="workers")
        return optional(self._client, "GET", target, 403, 404, NO_GROUP)

    def _queue(self, name: str) -> Queue:
        return _queue(self._client, f"{self._root}/{quote(name, safe='')}")

    def _store(self, record: Json) -> None:
        self._publish(record["id"], record)

    def _publish(self, key: str, value: object, timeout: float | None = None) -> None:
        # Records have no TTL: once the last state expired, an earlier one could count again.
        publish_state(self._client, self._results, encode(value, None, key), timeout)

    def _load(self, result_id: str) -> Json | None:
        if not is_task_id(result_id):
            return None
        keys = result_id, f"{result_id}-job"
        state, job = self._reader.newest([Query(self._results, key) for key in keys])
        if state is None:
            return None
        return {**({"job": Message(job).data} if job else {}), **Message(state).data}
