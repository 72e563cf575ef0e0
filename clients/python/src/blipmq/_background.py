"""The few threads that all queues of a process share. No failure of a task ends one."""

from __future__ import annotations

import functools
import heapq
import itertools
import logging
import os
import queue
import selectors
import socket
import sys
import threading
import time
import traceback
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from typing import Generic, NoReturn, TypeVar

log = logging.getLogger("blipmq")

T = TypeVar("T")
Task = Callable[[], object]

IDLE_SECONDS = 10.0

# A failure that keeps coming back is logged this often.
REPORT_SECONDS = 60.0
MAX_REPORTED = 100

# How long the reactor rests after a failure of its own.
PAUSE_SECONDS = 0.05

# For each kind and place of a failure: when to log it again, and how often it has happened meanwhile.
_failures: dict[tuple[object, ...], tuple[float, int]] = {}


@functools.lru_cache(maxsize=100)
def warn_once(text: str) -> None:
    log.warning("%s", text)


class PerProcess(Generic[T]):
    """A value that is created on first use, and again in a forked child, which inherits no threads."""

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[int, T] = {}

    def __reduce__(self) -> tuple[object, ...]:
        """Leaves the value out of a copy, which may go to another process."""
        return PerProcess, (self._create,)

    def get(self) -> T:
        pid = os.getpid()
        return self._values[pid] if pid in self._values else self._values.setdefault(pid, self._create())


def attempt(task: Task) -> bool:
    """Runs a task. Logs whatever it raises, and then returns False."""
    try:
        task()
    except BaseException as error:  # noqa: BLE001 - even SystemExit would only end this thread
        with suppress(BaseException):
            _report(error)
        return False
    return True


def _report(error: BaseException) -> None:
    *_, (frame, line) = traceback.walk_tb(error.__traceback__)
    cause, now = (type(error), frame.f_code, line), time.monotonic()
    due, count = _failures.get(cause, (now, 0))
    if now < due:
        _failures[cause] = due, count + 1
        return
    if len(_failures) >= MAX_REPORTED:
        _failures.clear()
    _failures[cause] = now + REPORT_SECONDS, 0
    repeats = f" {count + 1} times since the last report" if count else ""
    log.error("a background task has failed%s", repeats, exc_info=error)


class Pool:
    """Runs tasks in up to `limit` threads, which never delay an exit."""

    def __init__(self, name: str, limit: int) -> None:
        self._name = name
        self.limit = limit
        #: Whether idle threads stay, and with them their thread-local values.
        self.keeps_threads = False
        self._tasks: queue.SimpleQueue[Task] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._threads = 0
        self._unfinished = 0

    def submit(self, task: Task) -> None:
        with self._lock:
            self._unfinished += 1
            self._tasks.put(task)
            if self._threads < min(self._unfinished, self.limit):
                self._start_thread()

    def _start_thread(self) -> None:
        try:
            threading.Thread(target=self._serve, name=self._name, daemon=True).start()
            self._threads += 1
        except (RuntimeError, MemoryError):
            # Python is exiting, or has no thread left. The last outcomes must still go out.
            if not self._threads:
                self._unfinished -= 1
                reactor.get().later(0, self._tasks.get())

    def call(self, function: Callable[[], T]) -> Future[T]:
        future: Future[T] = Future()

        def complete() -> None:
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(function())
                except BaseException as error:  # noqa: BLE001 - the future raises it
                    future.set_exception(error)

        self.submit(complete)
        return future

    def later(self, seconds: float, task: Task) -> None:
        reactor.get().later(seconds, lambda: self.submit(task))

    def _serve(self) -> None:
        while True:
            try:
                attempt(self._tasks.get(timeout=IDLE_SECONDS))
            except queue.Empty:
                with self._lock:
                    if self._threads > self._unfinished and not self.keeps_threads:
                        self._threads -= 1
                        return
            else:
                with self._lock:
                    self._unfinished -= 1


class Reactor:
    """One thread that waits for all timers and long polls. Its tasks must not block.

    A thread that ends anyway is replaced. While none can start, each call raises the cause.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._inbox: deque[Task] = deque()
        self._timers: list[tuple[float, int, Task]] = []
        self._order = itertools.count()
        self._thread: threading.Thread | None = None
        self._is_open = False
        self._swept = time.monotonic()

    def later(self, seconds: float, task: Task) -> None:
        due = time.monotonic() + seconds
        self._post(lambda: heapq.heappush(self._timers, (due, next(self._order), task)))

    def when_readable(self, sock: socket.socket, seconds: float, task: Task) -> None:
        """Runs a task once the socket has data, or cannot be watched. One silent for `seconds` is shut down."""

        def register() -> None:
            self._selector.register(sock, selectors.EVENT_READ, (time.monotonic() + seconds, task))

        self._post(lambda: attempt(register) or task())

    def _post(self, task: Task) -> None:
        with self._lock:
            self._inbox.append(task)
            if self._thread is None:
                self._start()
        if threading.current_thread() is not self._thread:
            with suppress(BlockingIOError):
                self._waker.send(b"\0")

    def _start(self) -> None:
        if not self._is_open:
            self._selector = selectors.DefaultSelector()
            self._wakeups, self._waker = socket.socketpair()
            self._waker.setblocking(False)
            self._selector.register(self._wakeups, selectors.EVENT_READ)
            self._is_open = True
        thread = threading.Thread(target=self._run, name="blipmq-reactor", daemon=True)
        thread.start()
        self._thread = thread

    def _run(self) -> None:
        attempt(self._serve)
        with self._lock:
            self._thread = None
        attempt(lambda: self._post(lambda: None))

    def _serve(self) -> None:
        while True:
            if not attempt(self._round):
                time.sleep(PAUSE_SECONDS)

    def _round(self) -> None:
        while self._inbox:
            attempt(self._inbox.popleft())
        # The time is read before the sockets, so a blocked process never times out an answered request.
        now = time.monotonic()
        try:
            ready = self._selector.select(max(0, min(1, self._timers[0][0] - now)) if self._timers else 1)
        except Exception:
            # Each task can also wait for its socket in a thread of a pool.
            self._dispatch(self._watched())
            raise
        self._dispatch([key for key, _ in ready])
        if now - self._swept >= 1:
            self._swept = now
            for key in self._watched():
                if key.data[0] < now and isinstance(key.fileobj, socket.socket):
                    shut_down(key.fileobj)

    def _dispatch(self, ready: list[selectors.SelectorKey]) -> None:
        """Runs the tasks of these sockets, and then the timers that are due."""
        for key in ready:
            if key.data is None:
                self._wakeups.recv(4096)
            else:
                attempt(self._selector.unregister(key.fileobj).data[1])
        while self._timers and self._timers[0][0] <= time.monotonic():
            attempt(heapq.heappop(self._timers)[2])

    def _watched(self) -> list[selectors.SelectorKey]:
        return [key for key in self._selector.get_map().values() if key.data is not None]


def shut_down(sock: socket.socket) -> None:
    """Ends a connection, and wakes the thread that reads it. Leaves the state of TLS to that thread."""
    with suppress(OSError):
        socket.socket.shutdown(sock, socket.SHUT_RDWR)


def exit_at_once(code: int) -> NoReturn:
    """Ends the process without waiting for its threads."""
    for stream in (sys.stdout, sys.stderr):
        with suppress(Exception):
            stream.flush()
    os._exit(code)


reactor = PerProcess(Reactor)
