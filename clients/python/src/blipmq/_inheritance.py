"""What becomes of consumers when their process forks. A child inherits their sockets, but none of their threads."""

from __future__ import annotations

import os
import threading
import time
import weakref
from typing import Protocol

from ._background import warn_once
from ._feeds import Feed, GroupFeed

ADVICE = "subscribe after the fork, or pass across_forks=True to connect().subscribe"

# A handler may be waiting for the thread that forks, so a fork waits for handlers only this long.
FORK_WAIT_SECONDS = 5.0


class InheritedFeed(Feed):
    """Has the events that the parent had fetched, unless they are a group's, and gets no more."""

    def __init__(self, parents: Feed, topic: str) -> None:
        super().__init__()
        self._topic = topic
        self.end = parents.end
        if not isinstance(parents, GroupFeed):
            self.events = parents.events.copy()

    def ask(self, seconds: float) -> None:
        self.warn()

    def warn(self) -> None:
        warn_once(f"the consumer of {self._topic} belongs to the parent process, and gets no new messages; {ADVICE}")


class CallGuard:
    """Keeps a fork from happening during a handler's call, whose locks would stay held in the child."""

    def __init__(self) -> None:
        #: A waiting fork holds the first lock, so that a busy handler cannot keep taking the second.
        self.locks = threading.RLock(), threading.RLock()

    def __enter__(self) -> None:
        with self.locks[0]:
            self.locks[1].acquire()

    def __exit__(self, *error: object) -> None:
        self.locks[1].release()


class Heritable(Protocol):
    #: None unless the consumer subscribes again in children.
    _guard: CallGuard | None

    def _forked_in_child(self) -> None: ...


_forking = threading.local()
_consumers: set[weakref.ref[Heritable]] = set()


def watch_forks(consumer: Heritable) -> None:
    _consumers.add(weakref.ref(consumer, _consumers.discard))


def _alive() -> list[Heritable]:
    return [consumer for reference in _consumers.copy() if (consumer := reference())]


def _before() -> None:
    deadline = time.monotonic() + FORK_WAIT_SECONDS
    locks = [lock for consumer in _alive() if (guard := consumer._guard) for lock in guard.locks]
    _forking.held = []
    for lock in locks:
        if lock.acquire(timeout=max(0, deadline - time.monotonic())):
            _forking.held.append(lock)


def _in_parent() -> None:
    for lock in _forking.held:
        lock.release()


def _in_child() -> None:
    for consumer in _alive():
        consumer._forked_in_child()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before, after_in_parent=_in_parent, after_in_child=_in_child)
