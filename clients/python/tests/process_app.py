"""Workers that report on the process that they share."""

import asyncio
import multiprocessing
import os
import signal
from pathlib import Path

from blipmq import Queue

NAME = os.environ["QUEUE"]


@Queue(NAME).worker
def terminate_a_child(job):
    child = multiprocessing.get_context("fork").Process(target=signal.pause)
    child.start()
    child.terminate()
    child.join()
    return child.exitcode


@Queue(NAME + "a").worker
@Queue(NAME + "b").worker
async def identify_the_loop(job):
    return id(asyncio.get_running_loop())


WAITS = {
    "wait": lambda: os.wait(),
    "waitpid": lambda: os.waitpid(-1, 0),
    "group": lambda: os.waitpid(0, 0),
    "polling": lambda: os.waitpid(-1, os.WNOHANG),
    "wait3": lambda: os.wait3(0),
    "wait4": lambda: os.wait4(-1, 0),
    "waitid": lambda: os.waitid(os.P_ALL, 0, os.WEXITED),
}


@Queue(NAME + "w").worker
def wait_for_all_children(job):
    children = {os.fork() or os._exit(0) for _ in range(2)}
    reaped = set()
    try:
        while True:
            reaped.add(WAITS[job.data]()[0])
    except ChildProcessError:
        keepers = sum(b"_keeper_process" in each.read_bytes() for each in Path("/proc").glob("[0-9]*/cmdline"))
        return {"pid": os.getpid(), "reaped": "all" if reaped - {0} == children else list(reaped), "keepers": keepers}


shared = asyncio.Event()


@Queue(NAME + "e").worker
@Queue(NAME + "f").worker
async def use_a_shared_object(job):
    """Waiting binds the event to the running loop."""
    asyncio.get_running_loop().call_soon(shared.set)
    shared.clear()
    await shared.wait()
