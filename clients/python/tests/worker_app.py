"""A worker that the tests run as a process."""

import os
import sys

from blipmq import Queue

jobs = Queue(os.environ["QUEUE"])


@jobs.worker(concurrency=int(os.environ.get("CONCURRENCY", "1")))
def work(job):
    print("started", job.data)
    if job.data == "fatal":
        os._exit(9)
    if job.data == "held":
        sys.stdin.readline()
    return job.data
