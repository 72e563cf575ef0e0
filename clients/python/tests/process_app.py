"""Workers that report on the process that they share."""

import asyncio
import multiprocessing
import os
import signal

from blipmq import Queue

NAME = os.environ["QUEUE"]


@Queue(NAME).worker
def terminate_a_child(job):
    child = multiprocessing.get_context("fork").Process(target=signal.pause)
    child.start()
    child.terminate()
    child.join()
    return child.exitcode


@Queue(NAME + "c").worker
def signal_a_child(job):
    child = os.fork()
    if child == 0:
        signal.raise_signal(signal.SIGTERM)
        os._exit(0)
    return os.waitpid(child, 0)[1]


@Queue(NAME + "a").worker
@Queue(NAME + "b").worker
async def identify_the_loop(job):
    return id(asyncio.get_running_loop())
