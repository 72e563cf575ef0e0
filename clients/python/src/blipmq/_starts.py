"""Memory in which a worker marks the parked jobs that it starts, for its keeper to read.

A line on the keeper's pipe would cost a system call for each job. Every parked job gets a ticket, and
tickets only grow. The worker starts a job by storing its ticket in the slot `ticket % SLOTS`.
"""

from __future__ import annotations

import mmap
import os

SLOTS = 1 << 16
_BYTES = 8 * SLOTS


def create() -> int | None:
    """Returns the descriptor of a nameless file with empty slots, or None if the system has no such file."""
    try:
        if hasattr(os, "memfd_create"):
            descriptor = os.memfd_create("blipmq-keeper")
        elif os.name == "posix":
            import tempfile

            with tempfile.TemporaryFile() as file:
                descriptor = os.dup(file.fileno())
        else:
            return None
        # Writing reserves the space, so that no later store can fail.
        with open(descriptor, "wb") as writer:
            writer.write(bytes(_BYTES))
            writer.flush()
            return os.dup(descriptor)
    except OSError:
        return None


def slots(descriptor: int) -> memoryview:
    return memoryview(mmap.mmap(descriptor, _BYTES)).cast("q")
