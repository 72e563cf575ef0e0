"""Background jobs and topics on a BlipMQ broker."""

from ._client import Client
from ._errors import BlipError, JobFailed, Refused, Reject, Unavailable
from ._payload import Message
from ._queue import JobHandle, Queue, Status, Topic, run
from ._worker import Job, Worker

__all__ = [
    "BlipError",
    "Client",
    "Job",
    "JobFailed",
    "JobHandle",
    "Message",
    "Queue",
    "Refused",
    "Reject",
    "Status",
    "Topic",
    "Unavailable",
    "Worker",
    "run",
]
