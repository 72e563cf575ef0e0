"""Runs workers as the main work of a process."""

from __future__ import annotations

import mmap
import os
import signal
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ._background import log
from ._errors import BlipError
from ._forks import set_sigterm_in_children
from ._traps import report_ignored_sigterm
from ._worker import Worker, start_loop


@contextmanager
def sharing_loop(workers: Sequence[Worker]) -> Iterator[None]:
    """Gives one event loop to workers that start and stop within the block."""
    loop = start_loop()
    for worker in workers:
        worker._shared_loop = loop
    try:
        yield
    finally:
        for worker in workers:
            worker._shared_loop = None
        loop.call_soon_threadsafe(loop.stop)


def _exit_by_signal(number: int, frame: object) -> None:
    """Stands in for a signal's default action, which the system skips for a container's first process."""
    os._exit(128 + number)


def run_until_signal(workers: Sequence[Worker], child_sigterm: bool = False) -> None:
    """Runs workers until SIGTERM or Ctrl+C, and lets their jobs finish. A second signal ends the process."""
    signals = (signal.SIGTERM, signal.SIGINT)
    pid = os.getpid()
    # Forked children inherit `stop`, and note in this shared byte that they have ignored SIGTERM.
    ignored = mmap.mmap(-1, 1)

    def stop(number: int, frame: object) -> None:
        if number == signal.SIGTERM and os.getpid() != pid:
            ignored[0] = 1
        for each in signals:
            signal.signal(each, _exit_by_signal if os.getpid() == 1 else signal.SIG_DFL)
        # Setting the flag takes no lock, which the interrupted code may hold.
        for worker in workers:
            worker._stopping = True

    previous = [signal.signal(each, stop) for each in signals]
    set_sigterm_in_children(stop, previous[0] if child_sigterm else stop)
    try:
        for worker in workers:
            worker.start()
        was_ignored = 0
        while not any(worker._stopping for worker in workers):
            # A signal for the whole service has stopped this process too before the next round.
            if was_ignored:
                report_ignored_sigterm()
            was_ignored = ignored[0]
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
