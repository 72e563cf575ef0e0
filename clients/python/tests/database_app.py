"""A task and two plain workers that report the database's server process."""

import logging
import os
import sys

from asgiref.sync import sync_to_async
from blipmq import Queue
from support import until

NAME = os.environ["QUEUE"]
# The logger exists before the import that makes a plain worker set Django up.
log = logging.getLogger(__name__)

from django.contrib.contenttypes.models import ContentType  # noqa: E402
from django.db import connection  # noqa: E402
from django.tasks import task  # noqa: E402


def session():
    ContentType.objects.count()
    with connection.cursor() as cursor:
        cursor.execute("select pg_backend_pid()")
        return cursor.fetchone()[0]


@task(queue_name=NAME)
def in_task():
    return session()


def call_per_line():
    for _ in sys.stdin:
        result = in_task.enqueue()
        until(lambda result=result: result.refresh() or result.is_finished)
        print("ended:", result.status, None if result.errors else result.return_value)


@Queue(f"{NAME}-thread").worker
def in_thread(job):
    log.info("the application logs")
    return [session(), job.attempt]


@Queue(f"{NAME}-loop").worker
async def in_loop(job):
    return [await sync_to_async(session)(), job.attempt]
