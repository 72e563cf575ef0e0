"""The options in `broker_transport_options`, and the topic names that follow from them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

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
    """Raises ImproperlyConfigured for an invalid value. Like Kombu, it ignores the options that it does not know."""

    def __init__(self, given: Mapping[str, Any] | None) -> None:
        given = given or {}
        self.namespace: str | None = given.get("namespace")
        if self.namespace is not None and not (isinstance(self.namespace, str) and self.namespace):
            raise ImproperlyConfigured(f"the transport option namespace is {self.namespace!r}; use a name like 'shop'")
        self.keep_results = given.get("keep_results", True)
        if not isinstance(self.keep_results, bool):
            raise ImproperlyConfigured(f"the transport option keep_results is {self.keep_results!r}; use True or False")
        self.token, self.token_file = given.get("token"), given.get("token_file")
        self.queue_order: str | None = given.get("queue_order_strategy")
        seconds = given.get("publish_timeout", NAMESPACE_PUBLISH_SECONDS if self.namespace else None)
        if seconds is not None and not (isinstance(seconds, (int, float)) and seconds >= 0):
            raise ImproperlyConfigured(f"the transport option publish_timeout is {seconds!r}; use 0 or more seconds")
        self.publish_timeout: float | None = seconds
        self._root = f"celery/apps/{_level(self.namespace)}" if self.namespace else "celery"
        self.results = f"results/{self._root}"
        #: How many hexadecimal digits of a result's key choose its topic.
        self.result_digits = 1 if self.namespace else 2

    def check_separation(self, setting: str, urls: Sequence[str], key_prefix: object = None) -> None:
        """Refuses the settings that separate applications on Redis, unless a namespace does that here."""
        paths = [name for url in urls if (name := urlsplit(url.strip()).path.strip("/")) not in ("", "0")]
        if (paths or key_prefix) and not self.namespace:
            found = f"the path /{paths[0]} of {setting}" if paths else "global_keyprefix"
            raise ImproperlyConfigured(
                f"{found} does not separate applications in BlipMQ; give each application its own"
                " broker_transport_options = {'namespace': 'NAME'}, which starts empty, or remove that setting to keep"
                " the tasks and results that are stored without a namespace"
            )

    def topic(self, kind: str, name: str) -> str:
        return f"{self._root}/{kind}/{_level(name)}"

    def task_topic(self, queue: str, priority: int) -> str:
        """Without a namespace, priority 0 has the queue's own topic."""
        topic = self.topic("queues", queue)
        return f"{topic}/{priority}" if priority or self.namespace else topic

    def sources(self, queue: str) -> list[Source]:
        """Returns where a queue's tasks are, most urgent first."""
        topic = self.topic("queues", queue)
        ranked = Source(f"{topic}/+", tuple(f"{topic}/{priority}" for priority in PRIORITIES))
        return [ranked] if self.namespace else [Source(topic), ranked]


def _level(name: str) -> str:
    return quote(name, safe="@:")
