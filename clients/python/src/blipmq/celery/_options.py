"""The options in `broker_transport_options`, and the topic names that follow from them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple
from urllib.parse import quote

from celery.exceptions import ImproperlyConfigured

GROUP = "workers"
PRIORITIES = range(10)
NAMESPACE_PUBLISH_SECONDS = 5.0


class Source(NamedTuple):
    """A topic or pattern that holds tasks of one queue."""

    pattern: str
    # The topics of a pattern, most urgent first.
    priority: tuple[str, ...] = ()


class Options:
    """A namespace has no stored tasks and no workers of 1.0.0, so it turns every other option on."""

    def __init__(self, given: Mapping[str, Any] | None) -> None:
        given = given or {}
        self.namespace: str | None = given.get("namespace")
        if self.namespace is not None and not (isinstance(self.namespace, str) and self.namespace):
            raise ImproperlyConfigured(f"the transport option namespace is {self.namespace!r}; use a name like 'shop'")
        self.priorities = self._flag(given, "priorities")
        self.native_chords = self._flag(given, "native_chords")
        self.native_join = self._flag(given, "native_join")
        self.shared_bindings = self._flag(given, "shared_bindings")
        self.keep_results = self._flag({"keep_results": True, **given}, "keep_results")
        self.queue_order: str | None = given.get("queue_order_strategy") if self.priorities else None
        seconds = given.get("publish_timeout", NAMESPACE_PUBLISH_SECONDS if self.namespace else None)
        if seconds is not None and not (isinstance(seconds, (int, float)) and seconds >= 0):
            raise ImproperlyConfigured(f"the transport option publish_timeout is {seconds!r}; use 0 or more seconds")
        self.publish_timeout: float | None = seconds
        self._root = f"celery/apps/{_level(self.namespace)}" if self.namespace else "celery"
        self.results = f"results/{self._root}"
        #: How many hexadecimal digits of a result's key choose its topic.
        self.result_digits = 1 if self.namespace else 2

    def topic(self, kind: str, name: str) -> str:
        return f"{self._root}/{kind}/{_level(name)}"

    def task_topic(self, queue: str, priority: int) -> str:
        """Without a namespace, priority 0 stays in the topic that every release reads."""
        topic = self.topic("queues", queue)
        priority = priority if self.priorities else 0
        return f"{topic}/{priority}" if priority or self.namespace else topic

    def sources(self, queue: str) -> list[Source]:
        """Returns where a queue's tasks are, most urgent first."""
        topic = self.topic("queues", queue)
        ranked = Source(f"{topic}/+", tuple(f"{topic}/{priority}" for priority in PRIORITIES))
        if self.namespace:
            return [ranked]
        return [Source(topic), ranked] if self.priorities else [Source(topic)]

    def _flag(self, given: Mapping[str, Any], name: str) -> bool:
        value = given.get(name, bool(self.namespace))
        if not isinstance(value, bool):
            raise ImproperlyConfigured(f"the transport option {name} is {value!r}; use True or False")
        return value


def _level(name: str) -> str:
    return quote(name, safe="@:")
