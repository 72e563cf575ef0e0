"""Lists and resends the jobs that a queue has given up on."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from ._client import Client, member, path, transport_of
from ._errors import Refused
from ._payload import Json, Message, read_time

MAX_LISTED = 200
MAX_SELECTED = 10_000
MAX_TOPIC_BYTES = 1_024
RESEND_SECONDS = 600.0


class DeadLetter(Message):
    """A job that the queue has given up on. `queue.job(id)` returns its handle."""

    def __init__(self, fields: Json, topic: str) -> None:
        super().__init__(fields)
        headers = self.headers
        self.topic = topic
        position = f"{headers.get('blip-dead-partition')}:{headers.get('blip-dead-offset')}"
        self.id: str = fields.get("job_id") or headers.get("blip-job-id", position)
        #: How the last attempt ended: "failed", "deadline", "rejected" or "worker-lost".
        self.cause = headers.get("blip-dead-cause", headers.get("blip-dead-reason"))
        self.error = headers.get("blip-dead-detail")
        self.attempts = int(headers.get("blip-dead-attempts", 0))
        self.time = read_time(headers.get("blip-dead-time") or fields["created"])

    def __repr__(self) -> str:
        return f"DeadLetter({self.id!r} in {self.topic!r}: {self.error or self.cause!r})"


@dataclass(frozen=True)
class DeadLetterPage:
    """Only the last page has no `next`."""

    letters: list[DeadLetter]
    next: str | None


def list_letters(client: Client, topics: Sequence[str], group: str, after: str | None, limit: int) -> DeadLetterPage:
    """A page's `next` is the index of a topic, and an offset in its dead-letter topic."""
    if not 1 <= limit <= MAX_LISTED:
        raise ValueError(f"limit is {limit}; use 1 to {MAX_LISTED}")
    if not (start := re.fullmatch(r"([0-9]+):([0-9]+)", "0:0" if after is None else after)):
        raise ValueError(f"after is {after!r}; use the previous page's next")
    index, offset = int(start[1]), start[2]
    letters: list[DeadLetter] = []
    while index < len(topics) and len(letters) < limit:
        found, reached = _browse(client, topics[index], group, offset, limit - len(letters))
        letters += [DeadLetter(each, topics[index]) for each in found]
        # The broker's page is also empty if it has only skipped letters that were resent.
        index, offset = (index + 1, "0") if reached == offset else (index, reached)
    return DeadLetterPage(letters, f"{index}:{offset}" if index < len(topics) else None)


def _browse(client: Client, topic: str, group: str, offset: str, count: int) -> tuple[list[Json], str]:
    if name := _letters_topic(client, topic, group):
        try:
            page = client.request("GET", path("topics", name, "messages", after=offset, max=count))
            return member(page, "messages"), page["after"]
        except Refused as refusal:
            if not refusal._is_missing:
                raise
    return [], offset


def _letters_topic(client: Client, topic: str, group: str) -> str | None:
    """Looks the name up only if the usual one is too long, because that needs another permission."""
    usual = f"$dlq/{topic}/{group}"
    if len(usual.encode()) <= MAX_TOPIC_BYTES:
        return usual
    after = "$dlq/long/"
    while after:
        page = client.request("GET", path("dead-letters", after=after))
        for each in member(page, "dead_letters"):
            if (each["topic"], each["group"]) == (topic, group):
                return str(each["letters"])
        after = page.get("next", "")
    return None


def resend(client: Client, topics: Sequence[str], group: str, letters: Iterable[DeadLetter] | None) -> int:
    if letters is None:
        return sum(_resend(client, topic, group, {}) for topic in topics)
    places: dict[str, list[str]] = {topic: [] for topic in topics}
    for letter in letters:
        if not isinstance(letter, DeadLetter) or letter.topic not in places:
            raise ValueError(f"{letter!r} is not a dead letter of this queue; use those of dead_letters()")
        if letter.headers.get("blip-dead-subscription", group) != group:
            raise ValueError(f"{letter!r} is not a dead letter of the group {group}; use those of dead_letters()")
        places[letter.topic].append(f"0:{letter._fields['offset']}")
    return sum(
        _resend(client, topic, group, {"letters": selected[first : first + MAX_SELECTED]})
        for topic, selected in places.items()
        for first in range(0, len(selected), MAX_SELECTED)
    )


def _resend(client: Client, topic: str, group: str, selection: Json) -> int:
    """Only the dry run is repeated. A repeated resend would miscount, and take jobs that have died again."""
    target = path("topics", topic, "groups", group, "dead-letters", "resend")
    try:
        if not member(client.request("POST", target + "?dry_run=true", selection), "count"):
            return 0
    except Refused as refusal:
        if refusal._is_missing:
            return 0
        raise
    transport = transport_of(client)
    return int(member(transport.read(transport.send("POST", target, selection, RESEND_SECONDS)), "count"))
