"""The few threads that all queues of a process share."""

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
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from typing import Generic, NoReturn, TypeVar

log = logging.getLogger("blipmq")

T = TypeVar("T")
Task = Callable[[], object]

IDLE_SECONDS = 10.0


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


def _run(task: Task) -> None:
    try:
        task()
    except Exception:
        log.exception("a background task has failed")


class Pool:
    """Runs tasks in up to `limit` threads, which end when they are idle and never delay an exit."""

    def __init__(self, name: str, limit: int) -> None:
        self._name = name
        self._limit = limit
        self._tasks: queue.SimpleQueue[Task] = queue.SimpleQueue()
        self._lock = threading.Lock()
        self._threads = 0
        self._unfinished = 0

    def submit(self, task: Task) -> None:
        with self._lock:
            self._unfinished += 1
            self._tasks.put(task)
            if self._threads < min(self._unfinished, self._limit):
                self._start_thread()

    def _start_thread(self) -> None:
        try:
            threading.Thread(target=self._serve, name=self._name, daemon=True).start()
            self._threads += 1
        except RuntimeError:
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
                _run(self._tasks.get(timeout=IDLE_SECONDS))
            except queue.Empty:
                with self._lock:
                    if self._threads > self._unfinished:
                        self._threads -= 1
                        return
            else:
                with self._lock:
                    self._unfinished -= 1


class Reactor:
    """One thread that waits for all timers and long polls. Its tasks must not block."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._inbox: deque[Task] = deque()
        self._timers: list[tuple[float, int, Task]] = []
        self._order = itertools.count()
        self._thread: threading.Thread | None = None

    def later(self, seconds: float, task: Task) -> None:
        due = time.monotonic() + seconds
        self._post(lambda: heapq.heappush(self._timers, (due, next(self._order), task)))

    def when_readable(self, sock: socket.socket, seconds: float, task: Task) -> None:
        """Runs a task once the socket has data. A socket that stays silent for `seconds` is shut down."""
        self._post(lambda: self._selector.register(sock, selectors.EVENT_READ, (time.monotonic() + seconds, task)))

    def _post(self, task: Task) -> None:
        with self._lock:
            self._inbox.append(task)
            if self._thread is None:
                self._selector = selectors.DefaultSelector()
                self._wakeups, self._waker = socket.socketpair()
                self._waker.setblocking(False)
                self._selector.register(self._wakeups, selectors.EVENT_READ)
                self._thread = threading.Thread(target=self._serve, name="blipmq-reactor", daemon=True)
                self._thread.start()
        if threading.current_thread() is not self._thread:
            with suppress(BlockingIOError):
                self._waker.send(b"\0")

    def _serve(self) -> None:
        swept = time.monotonic()
        while True:
            while self._inbox:
                _run(self._inbox.popleft())
            # The time is read before the sockets, so a blocked process never times out an answered request.
            now = time.monotonic()
            for key, _ in self._selector.select(max(0, min(1, self._timers[0][0] - now)) if self._timers else 1):
                if key.data is None:
                    self._wakeups.recv(4096)
                else:
                    _run(self._selector.unregister(key.fileobj).data[1])
            while self._timers and self._timers[0][0] <= time.monotonic():
                _run(heapq.heappop(self._timers)[2])
            if now - swept >= 1:
                swept = now
                for key in list(self._selector.get_map().values()):
                    if key.data is not None and key.data[0] < now and isinstance(key.fileobj, socket.socket):
                        shut_down(key.fileobj)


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
