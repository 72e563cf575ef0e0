"""The exceptions of this package."""


class BlipError(Exception):
    """The base of all errors that this package raises."""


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


class Unavailable(BlipError, ConnectionError):
    """No broker answered in time. A message that was being published may have been stored."""


class JobFailed(BlipError):
    """A job ended without a result. The text has the worker's error if there is one."""


class Reject(Exception):
    """Raise this in a handler to make the job a dead letter without further attempts."""
