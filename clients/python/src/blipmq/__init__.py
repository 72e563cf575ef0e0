"""Background jobs and topics on a BlipMQ broker."""

from ._client import Client
from ._dead_letters import DeadLetter, DeadLetterPage
from ._errors import BlipError, JobFailed, Refused, Reject, RetryLater, Unavailable
from ._events import Follower, Gap
from ._handle import Cancellation, JobHandle, Status
from ._job import Job
from ._listing import JobPage, ListedJob
from ._payload import Message
from ._queue import Queue, Topic, run
from ._worker import Worker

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
