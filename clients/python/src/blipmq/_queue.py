"""Queues of jobs, and plain topics."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext
from datetime import datetime, timedelta
from typing import Any, Literal, TypeVar, overload

from ._client import NO_GROUP, Client, path
from ._errors import JobFailed, Refused
from ._payload import Duration, Json, Message, encode, set_times
from ._worker import Handler, Worker, run_until_signal, sharing_loop

Status = Literal["scheduled", "waiting", "running", "retrying", "done", "dead", "dropped", "unknown"]
H = TypeVar("H", bound=Handler)

ENDED = ("done", "dead", "dropped", "unknown")
MAX_POLL_SECONDS = 0.5
NO_RESULT = "it lacked keep_result=True, the result has expired or was evicted, or the worker could not publish it"

# The workers that the decorator has declared.
declared: list[Worker] = []


def run(*, shared_loop: bool = False, child_sigterm: bool = False) -> None:
    """Runs every worker declared with `@queue.worker` until SIGTERM or Ctrl+C. Call it in the main thread.

    With `shared_loop`, the async handlers of all queues run in one event loop. With `child_sigterm`,
    SIGTERM and `terminate()` end the processes that handlers fork.
    """
    if not declared:
        raise ValueError("no worker is declared; put @queue.worker above a function")
    with sharing_loop(declared) if shared_loop else nullcontext():
        run_until_signal(declared, child_sigterm)


class JobHandle:
    """A published job. Store its `id` to ask for it later with `Queue.job`."""

    def __init__(self, client: Client, topic: str, group: str, job_id: str) -> None:
        self._client = client
        self._target = path("topics", topic, "messages", job_id, group=group)
        self.topic = topic
        self.id = job_id

    def __repr__(self) -> str:
        return f"JobHandle({self.id!r} in {self.topic!r})"

    def status(self) -> Status:
        status: Status = self._client.request("GET", self._target)["status"]
        return status

    def wait(self, timeout: float | None = None) -> None:
        """Waits until the job is done. Raises JobFailed with the worker's error, or TimeoutError."""
        self._await_done(timeout)

    def result(self, timeout: float | None = None) -> Any:  # noqa: ANN401 - JSON can hold any value
        """Like `wait`, and returns the handler's value. The job must have `keep_result=True`."""
        report = self._await_done(timeout)
        if "result" not in report:
            why = report.get("detail", NO_RESULT)
            raise JobFailed(f"job {self.id} is done, but has no result: {why}")
        return Message(report["result"]).data

    def _report(self, deadline: float) -> Json:
        """Waits for a broker that is down for as long as the caller waits for the job."""
        return self._client.request("GET", self._target, timeout=max(self._client.timeout, deadline - time.monotonic()))

    def _await_done(self, timeout: float | None) -> Json:
        deadline = float("inf") if timeout is None else time.monotonic() + timeout
        pause = 0.002
        while (report := self._report(deadline))["status"] not in ENDED:
            left = deadline - time.monotonic()
            if left <= 0:
                raise TimeoutError(f"job {self.id} in {self.topic} is still {report['status']} after {timeout} s")
            time.sleep(min(pause, left))
            pause = min(1.5 * pause, MAX_POLL_SECONDS)
        if report["status"] != "done":
            raise JobFailed(f"job {self.id} is {report['status']}: {report.get('detail', 'no reason is known')}")
        return report


class Queue:
    """A topic and the group whose workers share its jobs. Creating one performs no I/O.

    With `priorities`, most urgent first, each has its own topic, `name/priority`.
    """

    def __init__(
        self, name: str, client: Client | None = None, *, group: str = "workers", priorities: Sequence[str] = ()
    ) -> None:
        self.name = name
        self.group = group
        self.client = client or Client()
        self._topics = {priority: f"{name}/{priority}" for priority in priorities}
        self._pattern = f"{name}/+" if priorities else name
        self._has_group = False

    def enqueue(
        self,
        data: object,
        *,
        key: str | None = None,
        delay: Duration | datetime | None = None,
        ttl: Duration | None = None,
        keep_result: bool = False,
        priority: str | None = None,
        dedup_id: str | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> JobHandle:
        """Publishes bytes or a JSON value, and returns once the broker has stored it.

        Jobs with the same `key` run one at a time, in order. Times are in seconds; `delay` can also
        be the time to run at. A `dedup_id` that was used in the last two minutes adds no second job.
        """
        line = encode(data, headers, key)
        set_times(line, delay, ttl)
        if dedup_id is not None:
            line["headers"]["blip-dedup-id"] = dedup_id
        return self._publish([line], keep_result, priority)[0]

    def enqueue_many(
        self, items: Iterable[object], *, keep_result: bool = False, priority: str | None = None
    ) -> list[JobHandle]:
        """Publishes a job for each item, with few requests."""
        return self._publish([encode(data) for data in items], keep_result, priority)

    def job(self, job_id: str, *, priority: str | None = None) -> JobHandle:
        """Returns the handle of a job that was published earlier, in any language."""
        return JobHandle(self.client, self._topic(priority), self.group, job_id)

    def schedule(
        self, name: str, cron: str, data: object = None, *, zone: str = "UTC", priority: str | None = None
    ) -> None:
        """Declares a recurring job. Declaring it again changes nothing, so call this at every start."""
        self._create_group()
        body = {"cron": cron, "zone": zone, "topic": self._topic(priority), "message": encode(data)}
        self.client.request("PUT", path("schedules", name), body)

    @overload
    def worker(self, handler: H, /) -> H: ...

    @overload
    def worker(self, /, *, concurrency: int = 1, timeout: Duration | None = 3600) -> Callable[[H], H]: ...

    def worker(
        self, handler: H | None = None, /, *, concurrency: int = 1, timeout: Duration | None = 3600
    ) -> H | Callable[[H], H]:
        """Declares a function as this queue's handler, for `python -m blipmq worker` or `run`.

        Returning finishes the job, and raising retries it. An attempt fails after `timeout` seconds.
        """

        def declare(function: H) -> H:
            declared.append(self._worker(function, concurrency, timeout))
            return function

        return declare if handler is None else declare(handler)

    def work(self, handler: Handler, *, concurrency: int = 1, timeout: Duration | None = 3600) -> Worker:
        """Starts a worker in the background, for programs that do other things as well."""
        return self._worker(handler, concurrency, timeout).start()

    def _worker(self, handler: Handler, concurrency: int, timeout: Duration | None) -> Worker:
        seconds = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
        priority = list(self._topics.values())
        return Worker(self.client, self._pattern, self.group, priority, handler, concurrency, seconds)

    def _topic(self, priority: str | None) -> str:
        if priority is None:
            return next(reversed(self._topics.values()), self.name)
        if priority not in self._topics:
            raise ValueError(f"queue {self.name} has no priority {priority!r}; list it in Queue(priorities=...)")
        return self._topics[priority]

    def _publish(self, lines: list[Json], keep_result: bool, priority: str | None) -> list[JobHandle]:
        topic = self._topic(priority)
        self._create_group()
        if keep_result:
            for line in lines:
                line["headers"]["blip-keep-result"] = "true"
        return [JobHandle(self.client, topic, self.group, each) for each in self.client.publish(topic, lines)]

    def _create_group(self) -> None:
        if not self._has_group:
            create_group(self.client, self._pattern, self.group)
            self._has_group = True


def create_group(client: Client, pattern: str, group: str) -> None:
    """Creates a missing group, so that jobs are kept however long the first worker takes to start."""
    target = path("topics", pattern, "groups", group)
    try:
        try:
            client.request("GET", target)
        except Refused as refusal:
            if refusal.code != NO_GROUP:
                raise
            client.request("PUT", target, {"preset": "jobs"})
    except Refused as refusal:
        # An API key that may only publish leaves this to the workers.
        if refusal.code != 403:
            raise


class Topic:
    """A plain topic, or a pattern to follow. Creating one performs no I/O."""

    def __init__(self, name: str, client: Client | None = None) -> None:
        self.name = name
        self.client = client or Client()

    def publish(
        self,
        data: object,
        *,
        key: str | None = None,
        delay: Duration | datetime | None = None,
        ttl: Duration | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> None:
        """Publishes bytes or a JSON value, and returns once the broker has stored it."""
        line = encode(data, headers, key)
        set_times(line, delay, ttl)
        self.client.publish(self.name, [line])

    def follow(self, start: str = "latest") -> Iterator[Message]:
        """Yields messages from `latest`, `earliest`, `offset:N` or `time:T` on, and acknowledges nothing.

        After a reconnect, a topic with one partition resumes without a gap; anything else begins at
        `start` again.
        """
        return map(Message, self.client.events(path("topics", self.name, "messages", **{"from": start})))
