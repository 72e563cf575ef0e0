"""A page of a queue's running, retrying and scheduled jobs."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from ._payload import Json, read_time

ListedStatus = Literal["running", "retrying", "scheduled"]


@dataclass(frozen=True)
class ListedJob:
    """One job of a page. `age` is in seconds, and `queue.job(id)` returns its handle."""

    id: str
    topic: str
    status: ListedStatus
    attempts: int
    age: float
    key: str | None
    worker: str | None
    due: datetime | None
    last_error: str | None


@dataclass(frozen=True)
class JobPage:
    """The first page also counts the retrying jobs by error, and the running jobs by worker."""

    jobs: list[ListedJob]
    next: str | None
    errors: dict[str, int]
    errors_sampled: bool
    workers: dict[str, int]


def read_page(answer: Json) -> JobPage:
    return JobPage(
        jobs=[_read_job(job) for job in answer["jobs"]],
        next=answer.get("next"),
        errors={each["error"]: each["jobs"] for each in answer["errors"]},
        errors_sampled=answer["errors_sampled"],
        workers={each["name"]: each["jobs"] for each in answer["workers"]},
    )


def _read_job(job: Json) -> ListedJob:
    return ListedJob(
        id=job["id"],
        topic=job["topic"],
        status=job["status"],
        attempts=job.get("attempts", 0),
        age=job["age_ms"] / 1000,
        key=job.get("key"),
        worker=job.get("worker"),
        due=read_time(job["due"]) if "due" in job else None,
        last_error=job.get("last_error"),
    )
