"""Hides the lease keeper from a handler that waits for any child.

The keeper is an orphan, and a container's first process adopts every orphan. There, a loop that calls
`os.wait()` until no child is left would never end. No other process is affected by this module.
"""

from __future__ import annotations

import errno
import functools
import os
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

MAX_PAUSE_SECONDS = 0.05

_keepers: set[int] = set()


def hide(keeper: int) -> None:
    """If this process has adopted the keeper, makes the wait functions of `os` pass over it."""
    if not hasattr(os, "waitid") or not _is_child(keeper) or not _has_own_proc():
        return
    if not _keepers:
        _replace_functions()
    _keepers.add(keeper)


def _has_own_proc() -> bool:
    with suppress(OSError):
        return os.readlink("/proc/self") == str(os.getpid())
    return False


def _is_child(pid: int) -> bool:
    try:
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except OSError:
        return False
    return True


def _has_other_child(own_group: bool) -> bool:
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with suppress(ProcessLookupError):
            if pid not in _keepers and _is_child(pid) and (not own_group or os.getpgid(pid) == os.getpgrp()):
                return True
    return False


def _wait(call: Callable[[int], Any], options: int, own_group: bool = False) -> Any:  # noqa: ANN401 - as `call`
    """Polls, because a blocking call would go on waiting if another thread reaped the last child."""
    if not any(map(_is_child, tuple(_keepers))):
        return call(options)
    pause = 0.001
    while True:
        result = call(options | os.WNOHANG)
        if result and result[0]:
            return result
        if not _has_other_child(own_group):
            raise ChildProcessError(errno.ECHILD, os.strerror(errno.ECHILD))
        if options & os.WNOHANG:
            return result
        time.sleep(pause)
        pause = min(2 * pause, MAX_PAUSE_SECONDS)


def _by_pid(original: Callable[[int, int], object]) -> Callable[[int, int], object]:
    @functools.wraps(original)
    def wait(pid: int, options: int) -> object:
        if pid not in (-1, 0):
            return original(pid, options)
        return _wait(functools.partial(original, pid), options, own_group=pid == 0)

    return wait


def _replace_functions() -> None:
    waitid, waitpid, wait4 = os.waitid, _by_pid(os.waitpid), _by_pid(os.wait4)

    def by_type(kind: int, number: int, options: int) -> object:
        call = functools.partial(waitid, kind, number)
        return _wait(call, options) if kind == os.P_ALL else call(options)

    vars(os).update(
        wait=lambda: waitpid(-1, 0),
        wait3=lambda options: wait4(-1, options),
        wait4=wait4,
        waitid=by_type,
        waitpid=waitpid,
    )
