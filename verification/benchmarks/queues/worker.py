"""The Python worker of full_broker.py: worker.py ADDRESS RESULT_CHARACTERS"""

import signal
import sys

from blipmq import Client, Job, Queue


def handle(job: Job) -> str:
    number = job.payload.decode().split()[0]
    print("ran", number, flush=True)
    return number.ljust(int(sys.argv[2]))


with Queue("jobs", Client(sys.argv[1])).work(handle):
    signal.pause()
