"""An ordinary Celery application; only its settings name BlipMQ."""

import json
import os
import threading
import time

from celery import Celery

app = Celery("celery_app")
app.conf.update(
    broker_transport="blipmq.celery:Transport",
    broker_url="blipmq://" + os.environ.get("BLIPMQ_ADDR", ""),
    # An installed package registers the plain form, blipmq://.
    result_backend="blipmq.celery:Backend+blipmq://" + os.environ.get("BLIPMQ_ADDR", ""),
    task_default_queue=os.environ.get("QUEUE", "celery"),
    worker_redirect_stdouts=False,
    beat_schedule={"tick": {"task": "celery_app.say", "schedule": 0.2, "args": ["tick"]}},
)
app.conf.update(json.loads(os.environ.get("SETTINGS", "{}")))


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)


@app.task
def say(text):
    print(text, flush=True)
    return time.time()


@app.task(bind=True, max_retries=2)
def flaky(self, failures):
    if self.request.retries < failures:
        raise self.retry(exc=OSError("not yet"), countdown=0.05)
    return self.request.retries


@app.task(bind=True, acks_late=True)
def hang_once(self):
    print("hanging", flush=True)
    if not self.request.delivery_info["redelivered"]:
        threading.Event().wait()
    return "second time"


@app.task(ignore_result=True)
def quiet(value):
    return value


@app.task(bind=True)
def grow(self, value):
    self.add_to_chord(add.s(value, value))
    return value
