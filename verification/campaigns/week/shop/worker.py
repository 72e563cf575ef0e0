"""The Python worker. shop-worker.mjs and Worker.java treat a job in the same way.

A job is the text "NAME NEEDS MILLIS PADDING". It takes MILLIS, and fails while the file down/NEEDS exists.
It is rejected while the file invalid/NEEDS exists.
"""

import os
import time

from blipmq import Job, Queue, Reject
from shop.ledger import announce_ready, record


def work(job: Job) -> str:
    name, needs, millis, _ = job.payload.decode().split(" ", 3)
    record("start", job=name, size=len(job.payload))
    time.sleep(int(millis) / 1000)
    if os.path.exists(f"invalid/{needs}"):
        record("end", job=name, outcome="rejected")
        raise Reject(f"{name} is invalid")
    if os.path.exists(f"down/{needs}"):
        record("end", job=name, outcome="failed")
        raise ConnectionError(f"{name} cannot reach {needs}")
    record("end", job=name, outcome="done")
    return f"receipt for {name}"


for queue in os.environ["SHOP_QUEUES"].split():
    Queue(queue).worker(concurrency=3)(work)
announce_ready()
