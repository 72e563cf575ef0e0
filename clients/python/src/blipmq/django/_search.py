"""Finds a task's job by its key, for when the task's records have left the history."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from .._api import path
from .._client import Client
from .._errors import Refused, Reject
from .._keyed import MAX_PAGE, KeyedReader, Query, optional
from .._payload import Json, Message


def find_job(client: Client, reader: KeyedReader, prefix: str, likely: Sequence[str], task_id: str) -> Json | None:
    """Returns the record that a job carries, with the job's position unless it is still delayed.

    Searches the topics with the prefix. An API key that may not watch can neither list those nor
    read delayed messages, so it searches only the `likely` topics.
    """
    try:
        listed = list(_topics(client, prefix))
    except Refused as refusal:
        if refusal.code != 403:
            raise
        listed = [{"topic": topic} for topic in likely]
    # A message leaves the delayed ones only after it has reached its topic.
    for topic in (each["topic"] for each in listed if each.get("delayed")):
        page = optional(client, "GET", path("topics", topic, "delayed", key=task_id), 403, 404)
        for fields in page.get("delayed", []):
            if record := _record(fields, task_id):
                return record
    try:
        newest = reader.newest([Query(each["topic"], task_id) for each in listed])
    except Refused as refusal:
        if refusal.code != 403:
            raise
        return None
    for fields in newest:
        if fields and (record := _record(fields, task_id)):
            return {**record, "job": [fields["topic"], f"{fields['partition']}:{fields['offset']}"]}
    return None


def _topics(client: Client, prefix: str) -> Iterator[Json]:
    page: Json = {"next": None}
    while "next" in page:
        page = client.request("GET", path("topics", prefix=prefix, after=page["next"], limit=MAX_PAGE))
        yield from page["topics"]


def _record(fields: Json, task_id: str) -> Json | None:
    try:
        record = Message(fields).data
    except (Reject, KeyError):
        return None
    return record if isinstance(record, dict) and record.get("id") == task_id else None
