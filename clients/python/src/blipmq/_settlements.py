"""Sends the outcomes of jobs to the broker, in batches."""

from __future__ import annotations

import functools
import threading
import time
from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

from ._api import member, path
from ._background import Pool, log
from ._client import transport_of
from ._errors import BlipError, Refused
from ._extender import MAX_RECEIPTS, Extender
from ._payload import Json, encode, payload_bytes
from ._transport import is_outage, is_temporary

# The broker keeps this much of a failure's text.
MAX_REASON_LENGTH = 512

RESULT_TTL_MILLIS = 24 * 3600 * 1000
RETRY_SECONDS = 0.25

# No broker accepts more. It would cut the upload short, which looks like an outage.
MAX_RESULT_BYTES = 16 << 20

# With a job's id, the key of the note that says why the job has no result.
NO_RESULT_KEY = "blip-no-result:"


class Reply(NamedTuple):
    topic: str
    line: Json
    job_id: str = ""
    # Whether the producer will look it up as the job's result.
    kept: bool = False
    # Why the result cannot be encoded. The line is then empty.
    problem: str | None = None


@dataclass
class Outcome:
    receipt: str
    # The members of a nack, or None to acknowledge.
    nack: Json | None = None
    # A message to publish first.
    reply: Reply | None = None
    # When a reachable broker, or a proxy, first failed to accept it.
    refused_at: float | None = None
    # The job's topic and key. Acknowledgements that share them keep their order.
    key: tuple[str, str] | None = None
    # The batch in which it is being sent, until it is settled or passed on.
    batch: object = field(default=None, repr=False, compare=False)


def _pass_on(outcomes: list[Outcome]) -> None:
    for outcome in outcomes:
        outcome.batch = None


class _Lane:
    """Passes outcomes to `send`, one batch at a time. If that raises, those that it has not passed on come again."""

    def __init__(self, pool: Pool, send: Callable[[list[Outcome]], None]) -> None:
        self._pool = pool
        self._send = send
        self._lock = threading.Lock()
        self._outcomes: list[Outcome] = []
        self._is_busy = False

    def add(self, outcomes: list[Outcome]) -> None:
        with self._lock:
            self._outcomes += outcomes
            _pass_on(outcomes)
            if self._outcomes and not self._is_busy:
                self._is_busy = True
                self._pool.submit(self._run)

    def retry(self, outcomes: list[Outcome]) -> None:
        if outcomes:
            _pass_on(outcomes)
            self._pool.later(RETRY_SECONDS, functools.partial(self.add, outcomes))

    def _run(self) -> None:
        with self._lock:
            batch = self._outcomes[:MAX_RECEIPTS]
            del self._outcomes[:MAX_RECEIPTS]
        try:
            for outcome in batch:
                outcome.batch = batch
            self._send(batch)
        except BaseException:
            self.retry([outcome for outcome in batch if outcome.batch is batch])
            raise
        finally:
            self._is_busy = False
            self.add([])


class Settlements:
    """Publishes each result, and then settles its job. Thread-safe.

    An outcome that fails steps aside and is sent again later, so it holds up no other. That goes on
    for as long as the broker is down, but only for the client's timeout if it alone is refused.
    """

    def __init__(self, extender: Extender, on_settled: Callable[[list[str]], None]) -> None:
        self._extender = extender
        self._client = extender.client
        self._pattern = extender.pattern
        self._on_settled = on_settled
        self._replies = _Lane(transport_of(self._client).link.replying, self._publish_all)
        self._receipts = _Lane(transport_of(self._client).link.settling, self._settle_all)
        self._is_failing = False
        self._lock = threading.Lock()
        # For each key, the acknowledgements from the first whose reply is not stored yet.
        self._ordered: dict[tuple[str, str], deque[Outcome]] = {}

    def add(self, outcome: Outcome) -> None:
        if outcome.key:
            with self._lock:
                self._ordered.setdefault(outcome.key, deque()).append(outcome)
        elif outcome.reply is None:
            self._receipts.add([outcome])
            return
        if outcome.reply is None:
            self._acknowledge([outcome])
        elif outcome.reply.problem:
            self._drop_reply(outcome, outcome.reply.problem)
        elif (size := payload_bytes(outcome.reply.line)) > MAX_RESULT_BYTES:
            self._drop_reply(outcome, f"it has {size} bytes, which is too large to store")
        else:
            self._replies.add([outcome])

    def _acknowledge(self, outcomes: list[Outcome]) -> None:
        """Passes on outcomes that have no reply left to publish, each after the earlier ones of its key."""
        ready = []
        with self._lock:
            for outcome in outcomes:
                outcome.reply = outcome.refused_at = outcome.batch = None
                if outcome.key is None:
                    ready.append(outcome)
                elif waiting := self._ordered.get(outcome.key):
                    while waiting and waiting[0].reply is None:
                        ready.append(waiting.popleft())
                    if not waiting:
                        del self._ordered[outcome.key]
            self._receipts.add(ready)

    def _publish_all(self, batch: list[Outcome]) -> None:
        by_topic = defaultdict(list)
        for outcome in batch:
            assert outcome.reply
            by_topic[outcome.reply.topic].append(outcome)
        for topic, outcomes in by_topic.items():
            self._publish(topic, outcomes)

    def _publish(self, topic: str, outcomes: list[Outcome]) -> None:
        try:
            self._client.publish(topic, [each.reply.line for each in outcomes if each.reply], timeout=0)
        except BlipError as error:
            if self._others_fail(error):
                for outcome in outcomes:
                    outcome.refused_at = None
                self._replies.retry(outcomes)
            elif len(outcomes) > 1 and not (isinstance(error, Refused) and error.code == 429):
                # One refused reply must not take the others with it; their ids prevent duplicates.
                for outcome in outcomes:
                    self._publish(topic, [outcome])
            else:
                again, hopeless = self._sort(outcomes, error)
                self._replies.retry(again)
                for outcome in hopeless:
                    self._give_up(outcome, error)
        else:
            self._acknowledge(outcomes)

    def _give_up(self, outcome: Outcome, error: BlipError) -> None:
        """Drops a reply, or sends a result again at QoS 0 if the journal is full. The broker stores that later."""
        reply = outcome.reply
        assert reply
        if reply.kept and isinstance(error, Refused) and error.code == 507 and "qos" not in reply.line:
            reply.line["qos"] = 0
            self._replies.add([outcome])
        else:
            self._drop_reply(outcome, str(error))

    def _drop_reply(self, outcome: Outcome, why: str) -> None:
        """Finishes a job without its result, and leaves a note for the producer if it can."""
        assert outcome.reply
        topic, line, job_id, kept, _ = outcome.reply
        if not line.get("key", "").startswith(NO_RESULT_KEY):
            log.error("cannot store the result of job %s in %s: %s", job_id, self._pattern, why)
        note = encode(f"the worker could not store it: {why}"[:MAX_REASON_LENGTH], key=NO_RESULT_KEY + job_id)
        note["ttl_ms"] = RESULT_TTL_MILLIS
        if kept:
            outcome.reply = Reply(topic, note)
            self._replies.add([outcome])
        else:
            self._acknowledge([outcome])

    def _settle_all(self, batch: list[Outcome]) -> None:
        by_verdict = defaultdict(list)
        for outcome in batch:
            by_verdict[tuple((outcome.nack or {}).items())].append(outcome)
        # Acknowledgements go first: a nack also takes back later messages with the same key.
        for members, outcomes in sorted(by_verdict.items(), key=lambda entry: bool(entry[0])):
            try:
                # A message at QoS 0 has no receipt.
                if receipts := [each.receipt for each in outcomes if each.receipt]:
                    target = path("topics", self._pattern, "nack" if members else "ack")
                    member(self._client.request("POST", target, dict(members, receipts=receipts), timeout=0), "settled")
                    self._is_failing = False
            except BlipError as error:
                again, outcomes = (outcomes, []) if self._others_fail(error) else self._sort(outcomes, error)
                self._receipts.retry(again)
                if outcomes:
                    log.error("cannot settle jobs of %s: %s", self._pattern, error)
            if outcomes:
                _pass_on(outcomes)
                self._on_settled([each.receipt for each in outcomes])

    def _others_fail(self, error: BlipError) -> bool:
        """Tells whether other requests fail too."""
        if not is_outage(error):
            return False
        try:
            self._extender.read_settings(max_age=0)
        except BlipError as other:
            if is_outage(other):
                if not self._is_failing:
                    log.warning("cannot settle jobs of %s yet: %s", self._pattern, error)
                self._is_failing = True
                return True
        return False

    def _sort(self, outcomes: list[Outcome], error: BlipError) -> tuple[list[Outcome], list[Outcome]]:
        """Returns the outcomes to send again, and those to give up."""
        now = time.monotonic()
        may_pass = is_temporary(error) or is_outage(error)
        again: list[Outcome] = []
        hopeless: list[Outcome] = []
        for outcome in outcomes:
            outcome.refused_at = outcome.refused_at or now
            (again if may_pass and now - outcome.refused_at <= self._client.timeout else hopeless).append(outcome)
        return again, hopeless
