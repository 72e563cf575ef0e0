"""Publish and subscribe, and background jobs, on a BlipMQ broker."""

from ._broker import AsyncBroker as AsyncBroker
from ._broker import Broker as Broker
from ._broker import aconnect as aconnect
from ._broker import connect as connect
from ._client import Client
from ._consumer import AsyncConsumer as AsyncConsumer
from ._consumer import Consumer as Consumer
from ._dead_letters import DeadLetter, DeadLetterPage
from ._delivery import Delivery as Delivery
from ._errors import BlipError, JobFailed, Refused, Reject, RetryLater, Unavailable
from ._errors import Closed as Closed
from ._events import Follower, Gap
from ._handle import Cancellation, JobHandle, Status
from ._job import Job
from ._listing import JobPage, ListedJob
from ._payload import Message
from ._queue import Queue, run
from ._topic import Topic
from ._worker import Worker

# Export new names with `as`, and leave them out here: `import *` would hide a program's own `connect`.
__all__ = [
    "BlipError",
    "Cancellation",
    "Client",
    "DeadLetter",
    "DeadLetterPage",
    "Follower",
    "Gap",
    "Job",
    "JobFailed",
    "JobHandle",
    "JobPage",
    "ListedJob",
    "Message",
    "Queue",
    "Refused",
    "Reject",
    "RetryLater",
    "Status",
    "Topic",
    "Unavailable",
    "Worker",
    "run",
]
