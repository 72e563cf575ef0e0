"""The Celery application of python_jobs.py."""

import os
import time

import blipmq.celery  # noqa: F401 - registers blipmq:// URLs
from celery import Celery

app = Celery(broker=os.environ["BENCH_URL"])
app.conf.update(task_default_queue=os.environ["BENCH_QUEUE"], worker_redirect_stdouts=False)


@app.task
def job(report: bool) -> None:
    if report:
        print(time.monotonic(), flush=True)
