"""What a worker does in a process that has set Django up, in any version. Elsewhere these calls do nothing."""

from __future__ import annotations

import sys
import threading
from contextlib import suppress
from typing import Any

from ._background import PerProcess, log

_check_is_queued = PerProcess(threading.Lock)


def _settings() -> Any:  # noqa: ANN401 - Django has no type annotations
    settings = getattr(sys.modules.get("django.conf"), "settings", None)
    return settings if settings is not None and settings.configured else None


def keep_logging() -> None:
    """Undoes what `disable_existing_loggers` does to this package if it was imported before Django's setup."""
    config = getattr(_settings(), "LOGGING", None)
    if config and isinstance(config, dict) and config.get("disable_existing_loggers", True):
        log.disabled = False


def close_broken_connections() -> None:
    """Closes this thread's database connections that have stopped working, so that Django opens new ones.

    The others stay open whatever their age, because a handler may keep state in their sessions.
    """
    connections: list[Any] = []
    # A mistake in DATABASES must not fail the jobs that use no database.
    with suppress(Exception):
        connections = _connections()
    for connection in connections:
        if connection.connection is not None and not connection.in_atomic_block and not _works(connection):
            with suppress(Exception):
                connection.close()


def close_broken_async_connections() -> None:
    """Does the same in the thread that runs the queries of async code, ahead of the caller's queries."""
    runner = getattr(sys.modules.get("asgiref.sync"), "SyncToAsync", None)
    queued = _check_is_queued.get()

    def check() -> None:
        queued.release()
        close_broken_connections()

    if runner is not None and _settings() is not None and queued.acquire(blocking=False):
        # The executor refuses work once Python is exiting.
        with suppress(RuntimeError):
            runner.single_thread_executor.submit(check)


def _connections() -> list[Any]:
    connections = getattr(sys.modules.get("django.db"), "connections", None)
    if connections is None or _settings() is None:
        return []
    try:
        return list(connections.all(initialized_only=True))
    except TypeError:
        # Django has that argument from 4.1 on.
        return list(connections.all())


def _works(connection: Any) -> bool:  # noqa: ANN401
    try:
        # Without autocommit, asking the server would open a transaction.
        if not connection.autocommit and not connection.errors_occurred:
            return True
        with connection.cursor():
            return bool(connection.is_usable())
    except Exception:  # noqa: BLE001 - each driver has its own errors
        return False
