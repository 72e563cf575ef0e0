"""Runs workers as the main work of a process."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Sequence

from ._background import log
from ._errors import BlipError
from ._forks import set_sigterm_in_children
from ._worker import Worker


def _exit_by_signal(number: int, frame: object) -> None:
    """Stands in for a signal's default action, which the system skips for a container's first process."""
    os._exit(128 + number)


def run_until_signal(workers: Sequence[Worker]) -> None:
    """Runs workers until SIGTERM or Ctrl+C, and lets their jobs finish. A second signal ends the process."""
    signals = (signal.SIGTERM, signal.SIGINT)

    def stop(number: int, frame: object) -> None:
        for each in signals:
            signal.signal(each, _exit_by_signal if os.getpid() == 1 else signal.SIG_DFL)
        # Setting the flag takes no lock, which the interrupted code may hold.
        for worker in workers:
            worker._stopping = True

    previous = [signal.signal(each, stop) for each in signals]
    set_sigterm_in_children(stop, previous[0])
    try:
        for worker in workers:
            worker.start()
        while not any(worker._stopping for worker in workers):
            time.sleep(0.1)
        for worker in workers:
            worker._begin_stop()
        log.info("stopping once the running jobs have finished; send the signal again to stop at once")
        errors = []
        for worker in workers:
            try:
                worker.stop()
            except BlipError as error:
                errors.append(error)
        if errors:
            raise errors[0]
    finally:
        for each, handler in zip(signals, previous, strict=True):
            signal.signal(each, handler)
