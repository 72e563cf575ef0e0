"""The steps that this package adds to the start of a Celery worker."""

from __future__ import annotations

import logging
import re
import weakref
from typing import Any

from celery import bootsteps, signals

from .._errors import BlipError
from .._leases import log
from .backend import Backend

# The applications that have a worker in this process.
_working: weakref.WeakSet[Any] = weakref.WeakSet()


def is_task_queue(name: str) -> bool:
    """Returns whether a worker of this process knows the queue as one for tasks."""
    return any(name in app.amqp.queues for app in _working)


def _masked(url: str) -> str:
    return re.sub(r"(blipmqs?://).*@", r"\1:**@", url)


class HideKey(bootsteps.StartStopStep):
    """Keeps the API key out of a worker's statistics, where Kombu reports this transport's URLs whole.

    It replaces the statistics of Celery's connection step, which runs before this one.
    """

    requires = ("celery.worker.consumer.connection:Connection",)

    def info(self, consumer: Any) -> dict[str, Any]:
        if not consumer.connection or consumer.connection.transport.driver_type != "blipmq":
            return {}
        broker = consumer.connection.info()
        del broker["password"]
        # After a failover, Kombu has split the URL, and the user name may be the key.
        broker["userid"] = None
        broker["hostname"] = _masked(broker["hostname"] or "")
        broker["alternates"] = [_masked(url) for url in broker["alternates"]]
        return {"broker": broker}


class KeepResults(bootsteps.StartStopStep):
    """Applies `result_expires` to the topics of results."""

    requires = ("celery.worker.consumer.connection:Connection",)

    def start(self, consumer: Any) -> None:
        backend = consumer.app.backend
        if isinstance(backend, Backend) and backend._options.keep_results:
            try:
                backend._results.retain(backend.expires)
            except BlipError as error:
                log.warning("results may be evicted before result_expires, unless they have a retention: %s", error)


class WarnOfSharing(bootsteps.StartStopStep):
    """Reports an unknown task, which suggests that a worker without a namespace shares its queues."""

    requires = ("celery.worker.consumer.connection:Connection",)
    _has_met_unknown_task = False

    def start(self, consumer: Any) -> None:
        transport = consumer.connection.transport
        if transport.driver_type == "blipmq" and not transport.options.namespace:
            signals.task_unknown.connect(self._warn_of_unknown_task, sender=consumer)

    def _warn_of_unknown_task(self, name: str, **_: object) -> None:
        if not self._has_met_unknown_task:
            self._has_met_unknown_task = True
            log.warning(
                "this worker has discarded the unknown task %r. If that belongs to another application, give each"
                " application its own broker_transport_options = {'namespace': 'NAME'}; tasks and results that are"
                " already stored stay outside the namespace.",
                name,
            )


class OptionalMingle(bootsteps.Step):
    """Lets a worker start even if it cannot exchange revocations with the other workers."""

    requires = ("celery.worker.consumer.mingle:Mingle",)

    def create(self, consumer: Any) -> None:
        from celery.worker.consumer.mingle import Mingle

        mingle = consumer.blueprint.steps[Mingle.name]
        sync = mingle.sync

        def try_sync(consumer: Any) -> None:
            try:
                sync(consumer)
            except Exception as error:
                if consumer.connection.transport.driver_type != "blipmq":
                    raise
                log.warning("cannot ask other workers which tasks are revoked: %s", error)

        mingle.sync = try_sync


class DisablePrefetch(bootsteps.StartStopStep):
    """Stops prefetching under a limit, and with `worker_disable_prefetch`, which Celery applies only to Redis."""

    requires = ("celery.worker.consumer.tasks:Tasks",)

    def start(self, consumer: Any) -> None:
        from celery.worker.state import reserved_requests

        def free_slots() -> int:
            # A green pool's num_processes counts only its busy greenlets.
            size = consumer.pool.limit if consumer.pool.is_green else consumer.pool.num_processes
            return int(getattr(consumer.controller, "max_concurrency", None) or size) - len(reserved_requests)

        if consumer.connection.transport.driver_type == "blipmq":
            always = bool(consumer.app.conf.get("worker_disable_prefetch"))
            consumer.task_consumer.channel.limit_to(free_slots, always=always)


def _is_accurate(record: logging.LogRecord) -> bool:
    """Rejects Celery's warning that this transport ignores `worker_disable_prefetch`."""
    return not re.match("worker_disable_prefetch .* blipmq", record.getMessage())


def prepare_worker(sender: Any, **_: object) -> None:
    """Adds the steps to a worker that is starting. Producers never import the worker's modules."""
    from celery.worker.consumer.mingle import Mingle

    _working.add(sender.app)
    # A new worker asks the running ones which tasks are revoked.
    Mingle.compatible_transports.add("blipmq")
    logging.getLogger("celery.worker.consumer.tasks").addFilter(_is_accurate)
    sender.app.steps["consumer"].update((HideKey, KeepResults, WarnOfSharing, OptionalMingle, DisablePrefetch))
