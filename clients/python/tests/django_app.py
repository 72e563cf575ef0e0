"""Django tasks, and a plain worker that imports a model."""

import os
import threading

from blipmq import Queue
from django.contrib.auth.models import User
from django.tasks import task


@Queue(os.environ.get("QUEUE", "unused")).worker
def model_name(job):
    return User.__name__


@task
async def add(a, b):
    return a + b


@task(takes_context=True)
def flaky(context, failures):
    if context.attempt <= failures:
        raise OSError("not yet")
    return context.attempt


@task
def odd(kind):
    return {"object": object(), "nan": float("nan"), "large": "x" * 1_100_000}[kind]


@task
def hang():
    print("hanging", flush=True)
    threading.Event().wait()


@task(takes_context=True)
def late(context):
    """The first attempt returns once the test has written a line. The second raises."""
    if context.attempt == 1:
        input()
    if context.attempt == 2:
        raise OSError("not yet")
    return context.attempt
