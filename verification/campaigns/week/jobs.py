"""The shop's producer of jobs, which also asks for their statuses."""

from __future__ import annotations

import itertools
import random
import threading
import time
from dataclasses import dataclass

from blipmq import Queue, Unavailable
from processes import Brokers
from rules import MAX_RUNNING, RATE, SICK_CUSTOMER
from shop.ledger import Entry, record

# What each queue's group changes in the preset for jobs.
SETTINGS: dict[str, Entry] = {
    "orders": {"retry_backoff_max_ms": "8s", "max_retries": 10_000},
    "payments": {"retry_backoff_max_ms": "4s", "max_retries": 10_000},
    "refunds": {"retry_backoff_ms": "24h"},
    "invoices": {},
    "reminders": {},
    "newsletters": {},
    "photos": {},
    "exports": {},
    "texts": {},
    "parcels": {},
}
LIMITS: dict[str, Entry] = {"exports": {"max_running": MAX_RUNNING}, "texts": {"rate_limit": RATE}}


def group(queue: str) -> str:
    return f"/topics/{queue}/groups/workers"


@dataclass(frozen=True)
class Sent:
    name: str
    queue: str
    id: str


@dataclass(frozen=True)
class Work:
    """What a job does; shop/worker.py explains it."""

    queue: str
    needs: str = "nothing"
    millis: int = 0
    padding: int = 0
    key: str | None = None
    delay: float | None = None


class Jobs:
    def __init__(self, brokers: Brokers) -> None:
        self.brokers = brokers
        self.queues = {name: Queue(name) for name in SETTINGS}
        self.numbers = itertools.count()
        self.confirmed: list[Sent] = []

    def add(self, work: Work, count: int = 1) -> list[Sent]:
        """Enqueues jobs, and returns the confirmed ones."""
        jobs = []
        for _ in range(count):
            name = f"{work.queue}-{next(self.numbers)}"
            payload = f"{name} {work.needs} {work.millis} {'x' * work.padding}".encode()
            record("sent", job=name, size=len(payload), **vars(work))
            try:
                handle = self.queues[work.queue].enqueue(payload, key=work.key, delay=work.delay, keep_result=True)
            except Unavailable as error:
                record("refused", job=name, error=repr(error))
                continue
            record("confirmed", job=name, id=handle.id)
            jobs.append(Sent(name, work.queue, handle.id))
        self.confirmed += jobs
        return jobs

    def status(self, job: Sent, final: bool = False) -> str:
        since = time.time()
        answer = self.brokers.api("GET", f"/topics/{job.queue}/messages/{job.id}")
        record("status", job=job.name, since=since, final=final, answer=answer)
        return str(answer["status"])

    def trade(self, dice: random.Random, until: threading.Event) -> None:
        while not until.wait(1):
            customer = f"customer-{dice.randrange(8, 16)}"
            millis = 0 if customer == SICK_CUSTOMER else dice.choice([0, 50, 300, 1500])
            self.add(Work("orders", needs=customer, key=customer, millis=millis))
            self.add(Work("payments", needs="bank"))
            if dice.random() < 0.3:
                self.add(Work("reminders", delay=dice.uniform(1, 30)))

    def upload_photos(self, dice: random.Random, bytes_per_second: float, until: threading.Event) -> None:
        """Keeps its average rate, by catching up after an outage."""
        due = time.monotonic()
        while not until.wait(due - time.monotonic()):
            size = dice.randrange(700_000, 1_000_000)
            self.add(Work("photos", padding=size))
            due += size / bytes_per_second

    def inquire(self, dice: random.Random, until: threading.Event) -> None:
        while not until.wait(1):
            self.status(dice.choice(self.confirmed))
            self.status(dice.choice(self.confirmed[-10:]))
