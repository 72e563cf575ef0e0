"""Keeps the API key out of a worker's statistics.

Celery removes the password from them, but Kombu reports this transport's URLs whole.
"""

from __future__ import annotations

import re
from typing import Any

from celery import bootsteps


def _masked(url: str) -> str:
    return re.sub(r"(blipmqs?://).*@", r"\1:**@", url)


class HideKey(bootsteps.StartStopStep):
    """Replaces the statistics of Celery's connection step, which runs before this one."""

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


def hide_key(sender: Any, **_: object) -> None:
    """Adds the step to a worker that is starting."""
    sender.app.steps["consumer"].add(HideKey)
