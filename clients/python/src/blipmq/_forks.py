"""Chooses the SIGTERM handler of forked children, which decides whether `terminate()` ends them."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable
from types import FrameType

SignalHandler = Callable[[int, FrameType | None], object] | int | None


def set_sigterm_in_children(own: SignalHandler, handler: SignalHandler) -> None:
    """Gives `handler` to each child that is forked while `own` is installed."""
    if not hasattr(os, "register_at_fork"):
        return
    forking = threading.local()

    # Python discards a signal that reaches a child during the fork, unless it is blocked.
    def block() -> None:
        if signal.getsignal(signal.SIGTERM) is own:
            forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])

    def unblock() -> None:
        if hasattr(forking, "mask"):
            signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)
            del forking.mask

    def restore() -> None:
        if signal.getsignal(signal.SIGTERM) is own:
            signal.signal(signal.SIGTERM, handler or signal.SIG_DFL)
        unblock()

    os.register_at_fork(before=block, after_in_parent=unblock, after_in_child=restore)
