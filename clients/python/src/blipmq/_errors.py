"""The exceptions of this package."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import timedelta
from typing import Any


class BlipError(Exception):
    """The base of all errors that this package raises."""

    #: After `enqueue_many`: for each item, its `JobHandle`, or None if the broker has not confirmed it.
    jobs: Sequence[Any | None] = ()
    _ids: Sequence[str | None] = ()


class Refused(BlipError):
    """The broker refused a request. `code` is its error code, such as 403 or 413."""

    def __init__(self, code: int, detail: str) -> None:
        super().__init__(code, detail)
        self.code = code
        self.detail = detail
        # True if the response was not in the broker's format.
        self._from_proxy = False

    def __str__(self) -> str:
        return self.detail

    @property
    def _is_missing(self) -> bool:
        """Whether the broker itself says that a topic or a schedule does not exist."""
        return self.code == 404 and not self._from_proxy


class Unavailable(BlipError, ConnectionError):
    """No broker answered in time. A message that was being published may have been stored."""

    # The status of the response, if there was one.
    _status: int | None = None
    _from_proxy = False
    # True if a whole batch went out, and the broker may have acted on it.
    _is_in_doubt = False


class Unconfirmed(Unavailable):
    """A message at QoS 0 may have reached the broker, so it must not be sent again."""


class Closed(BlipError):
    """The consumer or its broker has been closed."""


class NoAnswerInTime(Unavailable, TimeoutError):
    """The wait for a job has ended while no broker answered."""


class WrongAnswer(BlipError):
    """A successful response was not the broker's."""


class JobFailed(BlipError):
    """A job ended without a result. The text has the worker's error if there is one."""


class Reject(Exception):
    """Raise this in a handler to make the job a dead letter without further attempts."""

    # True if a framework has logged the cause, so that the worker need not.
    _is_logged = False


class RetryLater(Exception):
    """Raise this in a handler to put the job back for `delay` seconds, without using up a retry."""

    def __init__(self, delay: float | timedelta) -> None:
        super().__init__(delay)
        self.seconds = delay.total_seconds() if isinstance(delay, timedelta) else delay
        if not 0 <= self.seconds <= 365 * 86400:
            raise ValueError(f"delay is {delay}; use 0 seconds to 365 days")
