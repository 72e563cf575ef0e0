"""Publish and subscribe, and background jobs, on a BlipMQ broker."""

from ._broker import AsyncBroker, Broker, aconnect, connect
from ._client import Client
from ._consumer import AsyncConsumer, Consumer
from ._dead_letters import DeadLetter, DeadLetterPage
from ._delivery import Delivery
from ._errors import BlipError, Closed, JobFailed, Refused, Reject, RetryLater, Unavailable
from ._events import Follower, Gap
from ._handle import Cancellation, JobHandle, Status
from ._job import Job
from ._listing import JobPage, ListedJob
from ._payload import Message
from ._queue import Queue, Topic, run
from ._worker import Worker

__all__ = [
    "AsyncBroker",
    "AsyncConsumer",
    "BlipError",
    "Broker",
    "Cancellation",
    "Client",
    "Closed",
    "Consumer",
    "DeadLetter",
    "DeadLetterPage",
    "Delivery",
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
    "aconnect",
    "connect",
    "run",
]
