"""Django tasks, and a plain worker that imports a model."""

import multiprocessing
import os
import threading

from blipmq import Queue, RetryLater
from blipmq.django import Backend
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


@task(takes_context=True)
def postponed(context, times):
    if context.attempt <= times:
        raise RetryLater(0.01)
    return context.attempt


@task
def enqueue_in_a_hurry(addresses):
    backend = Backend("default", {"QUEUES": [], "OPTIONS": {"ADDRESS": addresses, "TIMEOUT": 1e-9}})
    return backend.enqueue(add, [1, 2], {}).status


@task
def end_child():
    child = multiprocessing.get_context("fork").Process(target=threading.Event().wait)
    child.start()
    child.terminate()
    child.join()
    return child.exitcode


@task
def noise(size):
    """Returns once the test has written a line."""
    print("waiting", flush=True)
    input()
    return os.urandom(size // 2).hex()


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
