"""Runs a handler for the jobs of a queue."""

from __future__ import annotations

import asyncio
import functools
import inspect
import os
import signal
import threading
import time
import traceback
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from types import TracebackType

from ._client import Client
from ._errors import BlipError, Refused, Reject, Unavailable
from ._forks import restore_sigterm_in_children
from ._leases import MAX_REASON_LENGTH, Leases, log
from ._payload import Json, Message, encode, payload_bytes

# Also bounds how long an idle worker takes to stop.
POLL_SECONDS = 1.0

# A worker with fast jobs fetches this much work ahead, and returns jobs that then wait too long.
PREFETCH_SECONDS = 0.02
MAX_PREFETCH = 200
MAX_WAIT_SECONDS = 1.0

RESULT_TTL_MILLIS = 24 * 3600 * 1000
REPLY_TTL_MILLIS = 60 * 1000

# No broker accepts more. It would cut the upload short, which looks like an outage.
MAX_RESULT_BYTES = 16 << 20


class Job(Message):
    """A job as its handler sees it. `attempt` counts the deliveries from 1."""

    def __init__(self, fields: Json) -> None:
        super().__init__(fields)
        self.id: str = fields.get("id", "")
        self.attempt: int = fields["attempt"]
        #: True once the lease is lost or the job has timed out. Another worker may be running it.
        self.lost = False
        self._receipt: str = fields.get("receipt", "")
        self._since = time.monotonic()
        self._timed_out = False
        # Jobs with the same key that were delivered with this one, and must run after it.
        self._successors: deque[Job] = deque()


Handler = Callable[[Job], object]


class Worker:
    """Runs a handler for a group's jobs, in threads or, if it is async, in one event loop.

    Use it as a context manager, or call `start` and `stop`.
    """

    def __init__(
        self,
        client: Client,
        pattern: str,
        group: str,
        priority: Sequence[str],
        handler: Handler,
        concurrency: int,
        timeout: float | None,
    ) -> None:
        if concurrency < 1:
            raise ValueError(f"concurrency is {concurrency}; use 1 or more")
        self._new_leases = functools.partial(Leases, client, pattern, group, priority, self._lost)
        self.pattern = pattern
        self._handler = handler
        self._concurrency = concurrency
        self._timeout = timeout
        self._changed = threading.Condition()
        self._waiting: deque[Job] = deque()
        self._running: dict[Job, Future[object]] = {}
        self._job_seconds = PREFETCH_SECONDS * concurrency * 2
        self._stopping = False
        self._thread: threading.Thread | None = None
        self._error: BaseException | None = None
        self._shared_loop: asyncio.AbstractEventLoop | None = None

    def start(self) -> Worker:
        """Starts working in the background."""
        if self._thread is None:
            self._stopping = False
            self._thread = threading.Thread(target=self._work, name="blipmq-worker", daemon=True)
            self._thread.start()
        return self

    def stop(self) -> None:
        """Takes no more jobs, and waits for the running ones. Raises the error that ended the worker."""
        self._begin_stop()
        if self._thread is not None:
            self._thread.join()
        self._thread, error, self._error = None, self._error, None
        if error is not None:
            raise error

    def __enter__(self) -> Worker:  # noqa: PYI034 - Self needs Python 3.11
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()

    def _begin_stop(self) -> None:
        with self._changed:
            self._stopping = True
            self._changed.notify_all()

    def _work(self) -> None:
        with nullcontext(self._shared_loop) if self._shared_loop else _event_loop() as loop:
            self._work_on(loop)

    def _work_on(self, loop: asyncio.AbstractEventLoop) -> None:
        self._leases = self._new_leases()
        self._pool = ThreadPoolExecutor(self._concurrency, "blipmq-job")
        self._loop = loop
        try:
            self._fetch_until_stopped()
        except Exception as error:  # noqa: BLE001 - stop raises it
            log.error("the worker for %s has stopped: %s", self.pattern, error)
            self._error = error
        with self._changed:
            self._stopping = True
            self._check_times()
            while self._running:
                self._changed.wait(MAX_WAIT_SECONDS)
                self._check_times()
        self._leases.close()
        self._pool.shutdown()

    def _fetch_until_stopped(self) -> None:
        failing = False
        while count := self._await_room():
            try:
                messages = self._leases.receive(count, POLL_SECONDS)
            except BlipError as error:
                if not isinstance(error, Unavailable) and not (isinstance(error, Refused) and error.code > 404):
                    raise
                if not failing:
                    log.warning("waiting for the broker: %s", error)
                failing = True
                with self._changed:
                    self._changed.wait_for(lambda: self._stopping, POLL_SECONDS / 2)
                continue
            if failing:
                log.warning("the broker is back")
            failing = False
            with self._changed:
                self._accept(messages)
                self._start_jobs()

    def _await_room(self) -> int:
        """Returns how many jobs to fetch, or 0 once the worker is stopping."""
        with self._changed:
            while not self._stopping:
                self._check_times()
                ahead = min(MAX_PREFETCH, int(PREFETCH_SECONDS * self._concurrency / self._job_seconds))
                room = self._concurrency + ahead - len(self._running) - len(self._waiting)
                if room > ahead // 2:
                    return room
                self._changed.wait(MAX_WAIT_SECONDS / 4)
            return 0

    # The methods from here to _finished are called with the lock held.

    def _accept(self, messages: list[Json]) -> None:
        first_of_key: dict[tuple[str, str], Job] = {}
        for job in map(Job, messages):
            first = job if job.key is None else first_of_key.setdefault((job.topic, job.key), job)
            (self._waiting if first is job else first._successors).append(job)

    def _start_jobs(self) -> None:
        while self._waiting and len(self._running) < self._concurrency and not self._stopping:
            job = self._waiting.popleft()
            if job.lost:
                self._release(job)
                continue
            job._since = time.monotonic()
            if inspect.iscoroutinefunction(self._handler):
                future = asyncio.run_coroutine_threadsafe(self._call_async(job), self._loop)
            else:
                future = self._pool.submit(self._call, job)
            self._running[job] = future

    def _check_times(self) -> None:
        """Returns jobs that have waited too long, and fails those that have run too long."""
        now = time.monotonic()
        while self._waiting and (self._stopping or now - self._waiting[-1]._since > MAX_WAIT_SECONDS):
            self._release(self._waiting.pop())
            self._job_seconds = max(self._job_seconds, MAX_WAIT_SECONDS * self._concurrency)
        for job, future in list(self._running.items()):
            if self._timeout is not None and now - job._since > self._timeout and not job._timed_out:
                job.lost = job._timed_out = True
                log.error("job %s in %s has exceeded its timeout of %s s", job.id, job.topic, self._timeout)
                self._leases.fail(job._receipt, f"the job ran for longer than its timeout of {self._timeout} s")
                self._release_successors(job)
                if inspect.iscoroutinefunction(self._handler):
                    future.cancel()

    def _release(self, job: Job) -> None:
        self._leases.release(job._receipt)
        self._release_successors(job)

    def _release_successors(self, job: Job) -> None:
        while job._successors:
            self._leases.release(job._successors.popleft()._receipt)

    def _finished(self, job: Job, result: object, error: BaseException | None) -> None:
        reply = None
        if _never_ran(self._handler, result):
            error = Reject("the handler did not run, because it is a generator; remove its yield")
        if error is None:
            try:
                reply = _reply(job, result)
            except Exception as unfit:  # noqa: BLE001 - encoding can run the result's own code
                error = Reject(f"the job ran, but its result cannot be sent: {_text(unfit)}")
        if error is not None and not job._timed_out:
            log.error("attempt %d of job %s in %s failed", job.attempt, job.id, job.topic, exc_info=error)
        with self._changed:
            # A handler that has seen `lost` may have returned without doing its work.
            if error is None and not job.lost:
                self._leases.ack(job._receipt, reply)
            elif error is not None and not job.lost:
                self._leases.fail(job._receipt, describe(error), final=isinstance(error, Reject))
            now = time.monotonic()
            # Rise at once after a slow job, and fall gradually.
            self._job_seconds = max(now - job._since, 0.75 * self._job_seconds, 1e-6)
            if error is None and not job.lost and job._successors:
                following = job._successors.popleft()
                following._successors, following._since = job._successors, now
                self._waiting.appendleft(following)
            else:
                self._release_successors(job)
            del self._running[job]
            self._start_jobs()
            self._changed.notify_all()

    def _call(self, job: Job) -> object:
        try:
            result = self._handler(job)
            if inspect.iscoroutine(result):
                result = asyncio.run_coroutine_threadsafe(result, self._loop).result()
        except BaseException as error:  # noqa: BLE001 - whatever a handler raises fails its job
            self._finished(job, None, error)
        else:
            self._finished(job, result, None)
        return None

    async def _call_async(self, job: Job) -> object:
        try:
            result = self._handler(job)
            result = await result if inspect.isawaitable(result) else result
        except BaseException as error:  # noqa: BLE001 - whatever a handler raises fails its job
            self._finished(job, None, error)
        else:
            self._finished(job, result, None)
        return None

    def _lost(self, receipt: str) -> None:
        with self._changed:
            for first in (*self._running, *self._waiting):
                for job in (first, *first._successors):
                    if job._receipt == receipt and not job.lost:
                        job.lost = True
                        log.warning("job %s in %s is no longer leased to this worker", job.id, job.topic)


@contextmanager
def _event_loop() -> Iterator[asyncio.AbstractEventLoop]:
    """Runs a new event loop in its own thread."""
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, name="blipmq-async", daemon=True)
    thread.start()
    try:
        yield loop
    finally:
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.close()


@contextmanager
def sharing_loop(workers: Sequence[Worker]) -> Iterator[None]:
    """Gives one event loop to workers that start and stop within the block."""
    with _event_loop() as loop:
        for worker in workers:
            worker._shared_loop = loop
        try:
            yield
        finally:
            for worker in workers:
                worker._shared_loop = None


def _never_ran(handler: Handler, result: object) -> bool:
    """Tells a handler with `yield` from one that has run and happens to return a generator."""
    if inspect.isgenerator(result):
        return inspect.isgeneratorfunction(inspect.unwrap(handler))
    return inspect.isasyncgen(result) and inspect.isasyncgenfunction(inspect.unwrap(handler))


def _text(error: BaseException) -> str:
    try:
        return str(error)
    except Exception:  # noqa: BLE001 - the job must fail even if its error has a broken __str__
        return "(no printable text)"


def _reply(job: Job, result: object) -> tuple[str, Json] | None:
    topic = job.headers.get("response-topic")
    if topic is None:
        return None
    correlation = job.headers.get("correlation-data")
    line = encode(result, {"correlation-data": correlation} if correlation else {})
    if (size := payload_bytes(line)) > MAX_RESULT_BYTES:
        log.error("the result of job %s in %s has %d bytes, which is too large to store", job.id, job.topic, size)
        return None
    line["ttl_ms"] = RESULT_TTL_MILLIS if "blip-keep-result" in job.headers else REPLY_TTL_MILLIS
    return topic, line


def describe(error: BaseException) -> str:
    """Returns an error's text and the end of its traceback, short enough for a dead letter."""
    text = f"{type(error).__name__}: {_text(error)}"[: MAX_REASON_LENGTH * 2 // 3]
    own = os.path.dirname(__file__)
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        place = f"\n  in {frame.name} ({os.path.basename(frame.filename)}:{frame.lineno})"
        if not frame.filename.startswith(own) and len(text + place) <= MAX_REASON_LENGTH:
            text += place
    return text


def run_until_signal(workers: Sequence[Worker], child_sigterm: bool = False) -> None:
    """Runs workers until SIGTERM or Ctrl+C, and lets their jobs finish. A second signal ends the process."""
    signals = (signal.SIGTERM, signal.SIGINT)

    def stop(number: int, frame: object) -> None:
        for each in signals:
            signal.signal(each, signal.SIG_DFL)
        # Setting the flag takes no lock, which the interrupted code may hold.
        for worker in workers:
            worker._stopping = True

    previous = [signal.signal(each, stop) for each in signals]
    if child_sigterm:
        restore_sigterm_in_children(stop, previous[0])
    try:
        for worker in workers:
            worker.start()
        while not any(worker._stopping for worker in workers):
            time.sleep(0.1)
        for worker in workers:
            worker._begin_stop()
        log.info("stopping once the running jobs have finished; send the signal again to stop at once")
        errors = []
        for worker in workers:
            try:
                worker.stop()
            except BlipError as error:
                errors.append(error)
        if errors:
            raise errors[0]
    finally:
        for each, handler in zip(signals, previous, strict=True):
            signal.signal(each, handler)
