"""Names the option that cures a symptom. The options are off by default, for the sake of existing programs."""

from __future__ import annotations

import re
from collections.abc import Iterable

from ._background import warn_once
from ._held import Held
from ._job import text_of

MAX_CAUSES = 10

# What asyncio says of a lock, a queue or a future that another loop has used.
_OTHER_LOOP = re.compile(r"(?:bound|attached|belongs) to a different (?:event )?loop")


def check_slots(held: Held, running: Iterable[Held]) -> None:
    """Call this before a retry starts in a worker without `on_stuck`."""
    if any(each.job.lost and each.identity == held.identity for each in running):
        warn_once("a job takes a second slot while its earlier attempt is still running; set on_stuck to prevent that")


def check_loops(error: BaseException) -> None:
    """Call this with a handler's error if the process has several event loops for its queues."""
    causes = [error]
    for _ in range(MAX_CAUSES):
        if not causes:
            return
        cause = causes.pop(0)
        if _OTHER_LOOP.search(text_of(cause)):
            warn_once(
                "each queue has its own event loop, but their handlers share an async object;"
                " use --shared-loop or run(shared_loop=True), or start the workers with awork"
            )
            return
        grouped = getattr(cause, "exceptions", ())
        related = cause.__cause__ or cause.__context__, *(grouped if isinstance(grouped, tuple) else ())
        causes += [each for each in related if isinstance(each, BaseException)]


def report_ignored_sigterm() -> None:
    warn_once(
        "a process that a handler has forked ignored SIGTERM, so terminate() does not end it;"
        " use --child-sigterm or run(child_sigterm=True)"
    )
