"""Runs a handler for the jobs of a queue, by the rules in docs/workers.md.

A worker has no thread of its own. Each event (an answer, a handler's return, a confirmed settlement
or a tick) takes the worker's lock, notes what has happened, and calls `_advance`.
"""

from __future__ import annotations

import asyncio
import atexit
import functools
import inspect
import os
import threading
import time
from collections import deque
from collections.abc import Hashable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from types import TracebackType
from typing import Literal, get_args

from ._api import member, path
from ._background import PerProcess, Pool, exit_at_once, log, reactor
from ._client import Client, transport_of
from ._django_hooks import close_broken_async_connections, close_broken_connections, keep_logging
from ._errors import BlipError, Reject, RetryLater
from ._held import Held
from ._job import Handler, describe, needs_logging, never_ran, reply_to
from ._leases import TICK_SECONDS, Leases, may_pass
from ._payload import Json

OnStuck = Literal["wait", "replace", "exit"]

# Also bounds how long an idle worker takes to stop.
POLL_SECONDS = 1.0

# A worker with fast jobs fetches this much work ahead, and returns jobs that then wait too long.
PREFETCH_SECONDS = 0.02
MAX_PREFETCH = 200
MAX_WAIT_SECONDS = 1.0

# A worker takes no jobs while this many outcomes wait for the broker.
MAX_UNSETTLED = 2_000

# A handler is stuck if it has not returned this long after its timeout.
STUCK_SECONDS = 2.0
MAX_REPLACED = 32

_workers: PerProcess[set[Worker]] = PerProcess(set)
_in_handlers: PerProcess[dict[Hashable, Held]] = PerProcess(dict)
_exiting = PerProcess(threading.Event)


class Worker:
    """Runs a handler for a group's jobs, in threads or, if it is async, in an event loop that all workers share.

    Use it with `with` or `async with`, or call `start` and `stop`.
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
        on_stuck: OnStuck | None = None,
        *,
        publication_order: bool = False,
        filter: str | None = None,
    ) -> None:
        if concurrency < 1:
            raise ValueError(f"concurrency is {concurrency}; use 1 or more")
        if on_stuck not in (None, *get_args(OnStuck)):
            raise ValueError(f"on_stuck is {on_stuck!r}; use 'wait', 'replace' or 'exit'")
        self.pattern = pattern
        self._client = client
        self._group = group
        self._priority = priority
        self._publication_order = publication_order
        self._filter = filter
        self._handler = handler
        self._is_async = inspect.iscoroutinefunction(handler)
        self._concurrency = concurrency
        self._timeout = timeout
        self._on_stuck = on_stuck or "replace"
        self._lock = threading.RLock()
        self._waiting: deque[Held] = deque()
        self._running: set[Held] = set()
        # The running jobs whose handlers ignore their timeout.
        self._stuck: set[Held] = set()
        # Deliveries of jobs whose earlier attempt is still in a handler of this process.
        self._repeats: list[Held] = []
        self._job_seconds = PREFETCH_SECONDS * concurrency * 2
        self._last_finished = 0.0
        self._next_fetch = 0.0
        self._fetching = False
        # Whether the last answer was one job, which has taken the last slot and whose producer wants a reply.
        self._is_lone_call = False
        self._failing = False
        self._has_received = False
        self._stopping = False
        self._drained_at: float | None = None
        self._ended: Future[None] | None = None
        self._error: BaseException | None = None
        self._callers_loop: asyncio.AbstractEventLoop | None = None

    def start(self) -> Worker:
        """Starts working in the background."""
        keep_logging()
        with self._lock:
            if self._ended is None:
                self._stopping, self._drained_at, self._pid = False, None, os.getpid()
                self._ended = Future()
                self._ended.set_running_or_notify_cancel()
                source = self._client, self.pattern, self._group, self._priority
                self._leases = Leases(
                    *source,
                    self._lost,
                    limit=self._timeout,
                    on_settled=self._advance,
                    publication_order=self._publication_order,
                    filter=self._filter,
                )
                self._leases.extender.on_canceled = self._canceled
                self._pool = Pool("blipmq-job", self._concurrency)
                self._pool.keeps_threads = True
                _workers.get().add(self)
                self._tick(self._ended)
        return self

    def stop(self) -> None:
        """Takes no more jobs, and waits for the running ones. Raises the error that ended the worker."""
        if (ended := self._ended) is not None and self._pid == os.getpid():
            self._begin_stop()
            uses_loop = self._is_async or self._callers_loop
            if not ended.done() and uses_loop and (running := asyncio._get_running_loop()) and running is self._loop():
                raise RuntimeError("stop() would block the loop that runs the jobs; use async with, or await astop()")
            ended.result()
        self._ended, error, self._error = None, self._error, None
        if error is not None:
            raise error

    async def astop(self) -> None:
        """Like `stop`, for async code."""
        self._begin_stop()
        if self._ended is not None:
            await asyncio.wrap_future(self._ended)
        self.stop()

    def __enter__(self) -> Worker:  # noqa: PYI034 - Self needs Python 3.11
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()

    async def __aenter__(self) -> Worker:  # noqa: PYI034 - Self needs Python 3.11
        return self.start()

    async def __aexit__(self, *error: object) -> None:
        await self.astop()

    def _begin_stop(self) -> None:
        self._stopping = True
        self._advance()

    def _tick(self, ended: Future[None]) -> None:
        with self._lock:
            if not ended.done():
                reactor.get().later(TICK_SECONDS, lambda: self._tick(ended))
                self._return_overdue()
                self._check_timeouts()
                if _exiting.get().is_set():
                    self._stopping = True
                self._advance()

    def _room_by_now(self, earlier: int) -> int:
        """Fast handlers hold the GIL, so many more jobs may have finished before a request goes out."""
        with self._lock:
            return max(earlier, self._room())

    def _received(self, answer: list[Json] | Exception) -> None:
        with self._lock:
            self._fetching = False
            if isinstance(answer, list):
                if self._failing:
                    log.warning("the broker is back")
                if self._priority and not self._has_received:
                    transport_of(self._client).link.fetching.submit(self._warn_of_stranded_jobs)
                self._failing, self._has_received = False, True
                self._accept(answer)
            elif may_pass(answer):
                if not self._failing:
                    log.warning("waiting for the broker: %s", answer)
                self._failing, self._next_fetch = True, time.monotonic() + TICK_SECONDS
            else:
                self._stop_for(answer)
            self._advance()

    def _lost(self, receipt: str) -> None:
        with self._lock:
            for first in (*self._running, *self._waiting):
                for held in (first, *first.successors):
                    if held.receipt == receipt and not held.job.lost:
                        held.job.lost = True
                        if held in self._running:
                            log.warning("job %s in %s is no longer leased to this worker", held.job.id, held.job.topic)

    def _canceled(self, receipt: str) -> None:
        with self._lock:
            for first in (*self._running, *self._waiting):
                for held in (first, *first.successors):
                    held.job.canceled |= held.receipt == receipt

    def _advance(self) -> None:
        with self._lock:
            if self._ended is None or self._ended.done():
                return
            self._start_jobs()
            if self._stopping:
                self._return_overdue()
                self._end_if_drained(self._ended)
            elif not self._fetching:
                self._fetch()

    # The methods from here to _serve are called with the lock held.

    def _fetch(self) -> None:
        if count := self._room():
            self._fetching = True
            self._leases.receive_later(functools.partial(self._room_by_now, count), POLL_SECONDS, self._received)

    def _stop_for(self, error: Exception) -> None:
        log.error("the worker for %s has stopped: %s", self.pattern, error)
        self._error, self._stopping = error, True

    def _slots(self) -> int:
        return self._concurrency + (min(len(self._stuck), MAX_REPLACED) if self._on_stuck == "replace" else 0)

    def _free_slots(self) -> int:
        return self._slots() - len(self._running)

    def _room(self) -> int:
        """Returns how many jobs to fetch now."""
        ahead = min(MAX_PREFETCH, int(PREFETCH_SECONDS * self._concurrency / self._job_seconds))
        ahead = 0 if self._leases.limited else ahead
        free = self._free_slots()
        room = free + ahead - len(self._waiting)
        if room <= ahead // 2 or (self._is_lone_call and free <= 0):
            return 0
        # A slow job's outcome goes out first, because the next job may block or end the process.
        # So does that of a lone call, because its producer is waiting.
        now, unsettled = time.monotonic(), self._leases.unsettled
        settling = unsettled and (self._is_lone_call or not ahead) and now - self._last_finished < TICK_SECONDS
        return 0 if settling or unsettled >= MAX_UNSETTLED or now < self._next_fetch else room

    def _accept(self, messages: list[Json]) -> None:
        group = transport_of(self._client).identity[0], self.pattern, self._group
        arrived = [Held(fields, group) for fields in messages]
        first_of_key: dict[tuple[str, str], Held] = {}
        free = self._free_slots() - len(self._waiting)
        self._is_lone_call = len(arrived) == free == 1 and "response-topic" in arrived[0].job.headers
        for held in arrived:
            job = held.job
            first = held if job.key is None else first_of_key.setdefault((job.topic, job.key), held)
            (self._waiting if first is held else first.successors).append(held)
            free -= first is held
            # A message at QoS 0 cannot be returned, so it waits for as long as it takes.
            held.parked = bool(held.receipt) and (first is not held or free < 0)
        if parked := [held for held in arrived if held.parked]:
            for ticket, held in enumerate(parked, self._leases.keeper.park([held.receipt for held in parked])):
                held.ticket = ticket

    def _start_jobs(self, *, take_one: bool = False) -> Held | None:
        """Fills the free slots. With `take_one`, returns the first job for the calling thread to run."""
        taken = None
        while self._waiting and self._free_slots() > 0 and not self._stopping:
            held = self._waiting.popleft()
            if held.parked:
                # This comes before the check, so the keeper never returns a job that passes it.
                self._leases.keeper.start(held.receipt, held.ticket)
            if held.job.lost or held.job.canceled or self._is_overdue(held) or (held.parked and held.has_expired):
                self._release(held)
            elif _in_handlers.get().setdefault(held.identity, held) is not held:
                self._release_successors(held)
                self._leases.keeper.drop([held.receipt])
                self._repeats.append(held)
            elif take_one and taken is None:
                taken, held.since = held, time.monotonic()
                self._running.add(held)
            else:
                self._launch(held)
        return taken

    def _launch(self, held: Held) -> None:
        held.since = time.monotonic()
        try:
            if self._is_async:
                self._loop().call_soon_threadsafe(self._create_task, held)
            else:
                self._pool.limit = self._slots()
                self._pool.submit(functools.partial(self._serve, held))
            self._running.add(held)
        except RuntimeError as error:
            # The event loop is closed, or no thread can start.
            _in_handlers.get().pop(held.identity, None)
            self._release(held)
            self._stop_for(error)

    def _loop(self) -> asyncio.AbstractEventLoop:
        return self._callers_loop or _shared_loop.get()

    def _is_overdue(self, held: Held) -> bool:
        limit = min(MAX_WAIT_SECONDS, self._leases.extender.interval)
        return self._stopping or (held.parked and time.monotonic() - held.since > limit)

    def _return_overdue(self) -> None:
        """Returns the jobs that have not started in time, so that the broker decides about them again."""
        for _ in range(len(self._waiting)):
            held = self._waiting.popleft()
            if self._is_overdue(held):
                self._release(held)
                self._job_seconds = max(self._job_seconds, MAX_WAIT_SECONDS * self._concurrency)
            else:
                self._waiting.append(held)
        for held in self._running:
            if held.successors and self._is_overdue(held.successors[0]):
                self._release_successors(held)
        repeats, self._repeats = self._repeats, []
        for held in repeats:
            earlier = _in_handlers.get().get(held.identity)
            if self._stopping or earlier is None:
                self._release(held)
            elif time.monotonic() - held.since > STUCK_SECONDS:
                late = "" if earlier.timed_out_at is None else f", past its timeout of {self._timeout} s"
                self._leases.fail(held.receipt, f"an earlier attempt is still running in this worker{late}")
            else:
                self._repeats.append(held)

    def _check_timeouts(self) -> None:
        now = time.monotonic()
        for held in self._running - self._stuck:
            job = held.job
            if held.timed_out_at is None:
                if self._timeout is not None and now - held.since > self._timeout:
                    job.lost, held.timed_out_at = True, now
                    log.error("job %s in %s has exceeded its timeout of %s s", job.id, job.topic, self._timeout)
                    self._leases.fail(held.receipt, f"the job ran for longer than its timeout of {self._timeout} s")
                    self._release_successors(held)
                    if held.task:
                        with suppress(RuntimeError):
                            self._loop().call_soon_threadsafe(held.task.cancel)
            elif now - held.timed_out_at > STUCK_SECONDS:
                self._stuck.add(held)
                log.error("the handler of job %s in %s is stuck; %s", job.id, job.topic, self._remedy())
                if self._on_stuck == "exit":
                    _exiting.get().set()

    def _remedy(self) -> str:
        if self._on_stuck == "exit":
            return "the process exits once its other jobs have finished"
        if self._on_stuck == "wait":
            return f"{len(self._stuck)} of {self._concurrency} slots are blocked; set on_stuck to 'replace' or 'exit'"
        if len(self._stuck) > MAX_REPLACED:
            return f"{MAX_REPLACED} slots were replaced already; restart the worker, or set on_stuck to 'exit'"
        return "another slot replaces it"

    def _release(self, held: Held) -> None:
        self._leases.release(held.receipt)
        self._release_successors(held)

    def _release_successors(self, held: Held) -> None:
        while held.successors:
            self._leases.release(held.successors.pop(0).receipt)

    def _end_if_drained(self, ended: Future[None]) -> None:
        exiting = _exiting.get().is_set()
        abandoned = len(self._stuck) if exiting or self._on_stuck != "wait" else 0
        if self._fetching or len(self._running) > abandoned:
            return
        self._drained_at = self._drained_at or time.monotonic()
        if self._leases.unsettled and time.monotonic() - self._drained_at < self._leases.patience:
            return
        self._leases.close(timeout=0)
        self._pool.keeps_threads = False
        _workers.get().discard(self)
        if exiting and not _workers.get():
            exit_at_once(1)
        ended.set_result(None)

    def _serve(self, held: Held | None) -> None:
        """Runs a job, and for a moment the next ones."""
        until = time.monotonic() + PREFETCH_SECONDS
        while held is not None:
            held = self._call(held, until)

    def _call(self, held: Held, until: float) -> Held | None:
        try:
            close_broken_connections()
            result = self._handler(held.job)
            if result is not None and inspect.iscoroutine(result):
                close_broken_async_connections()
                result = asyncio.run_coroutine_threadsafe(result, self._loop()).result()
        except BaseException as error:  # noqa: BLE001 - whatever a handler raises fails its job
            return self._finished(held, None, error)
        return self._finished(held, result, None, until)

    def _create_task(self, held: Held) -> None:
        held.task = asyncio.create_task(self._call_async(held))
        # A task that is cancelled before its first step runs none of its code.
        held.task.add_done_callback(
            lambda _: self._finished(held, None, asyncio.CancelledError()) if held in self._running else None
        )

    async def _call_async(self, held: Held) -> None:
        try:
            close_broken_async_connections()
            # The loop may have been blocked since the job was launched.
            result = None if held.job.lost else self._handler(held.job)
            result = await result if inspect.isawaitable(result) else result
        except BaseException as error:  # noqa: BLE001 - whatever a handler raises fails its job
            self._finished(held, None, error)
        else:
            self._finished(held, result, None)

    def _finished(self, held: Held, result: object, error: BaseException | None, until: float = 0) -> Held | None:
        """Settles a job. Before `until`, may return the next one, which the caller must run."""
        if os.getpid() != self._pid:
            # A child that the handler has forked must not go on as a worker.
            code = error.code if isinstance(error, SystemExit) else error
            exit_at_once(code if isinstance(code, int) else int(code is not None))
        job, reply = held.job, None
        if error is None:
            if result is not None and never_ran(self._handler, result):
                error = Reject("the handler did not run, because it is a generator; remove its yield")
            elif not job.canceled:
                reply = reply_to(job, result)
        if error is not None and held.timed_out_at is None and needs_logging(error):
            with suppress(Exception):
                log.error("attempt %d of job %s in %s failed", job.attempt, job.id, job.topic, exc_info=error)
        with self._lock:
            # A handler that has seen `lost` may have returned without doing its work.
            if error is None and not job.lost:
                self._leases.ack(held.receipt, reply, None if job.key is None else (job.topic, job.key))
                if held.successors:
                    following = held.successors.pop(0)
                    following.successors, held.successors = held.successors, []
                    self._waiting.appendleft(following)
            elif isinstance(error, RetryLater) and not job.lost:
                self._leases.postpone(held.receipt, error.seconds)
            elif error is not None and not job.lost:
                self._leases.fail(held.receipt, describe(error), final=isinstance(error, Reject))
            self._release_successors(held)
            self._last_finished = time.monotonic()
            # Rise at once after a slow job, and fall gradually.
            self._job_seconds = max(self._last_finished - held.since, 0.75 * self._job_seconds, 1e-6)
            self._running.discard(held)
            self._stuck.discard(held)
            del _in_handlers.get()[held.identity]
            taken = self._start_jobs(take_one=self._last_finished < until)
            if taken is None:
                self._advance()
            elif not self._fetching and not self._stopping:
                self._fetch()
            return taken

    def _warn_of_stranded_jobs(self) -> None:
        """Looks for the group that this queue had before it was given priorities."""
        name = self.pattern.removesuffix("/+")
        with suppress(BlipError):
            member(self._client.request("GET", path("topics", name, "groups", self._group), timeout=0), "group")
            log.warning(
                "queue %s also exists without priorities, and this worker does not take those jobs;"
                " run the handler on Queue(%r) too until they are done, and then delete that topic",
                name,
                name,
            )


def _start_loop() -> asyncio.AbstractEventLoop:
    """Runs a new event loop in its own thread, for as long as the process lasts."""
    loop = asyncio.new_event_loop()

    def run() -> None:
        while True:
            # asyncio lets these escape from any task that a handler has created.
            with suppress(SystemExit, KeyboardInterrupt):
                loop.run_forever()

    threading.Thread(target=run, name="blipmq-async", daemon=True).start()
    return loop


# A client, pool or lock belongs to the loop that first uses it, and any handlers may share one.
_shared_loop = PerProcess(_start_loop)


@atexit.register
def _finish_jobs() -> None:
    """Lets the jobs in threads finish if a program ends without stopping its workers."""
    workers = [each for each in tuple(_workers.get()) if not (each._is_async or each._callers_loop)]
    for worker in workers:
        worker._begin_stop()
    for worker in workers:
        if (ended := worker._ended) and (worker._running or worker._leases.unsettled):
            ended.result()
