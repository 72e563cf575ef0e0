"""The Celery application. As a program, it sends chords until the shop closes, and then checks their results."""

import os
import time

from celery import Celery, chord, signals
from kombu.exceptions import OperationalError
from shop.ledger import announce_ready, expect, record

URL = ";".join(f"blipmq://:{os.environ['BLIPMQ_API_KEY']}@{node}" for node in os.environ["BLIPMQ_ADDR"].split(","))
app = Celery("reports")
app.conf.update(
    broker_transport="blipmq.celery:Transport",
    broker_url=URL,
    result_backend=URL,
    broker_transport_options={"namespace": "shop"},
    task_acks_late=True,
)


@signals.worker_ready.connect
def ready(**_: object) -> None:
    announce_ready()


@app.task(name="part")
def part(name: str) -> str:
    record("start", job=name)
    time.sleep(0.7)
    record("end", job=name, outcome="done")
    return name


@app.task(name="total")
def total(parts: list[str], name: str) -> list[str]:
    record("start", job=name)
    record("end", job=name, outcome="done")
    return parts


def main() -> None:
    confirmed = []
    number = 0
    while not os.path.exists("closed"):
        number += 1
        name = f"report-{number}"
        parts = [f"{name}.{index}" for index in range(3)]
        for job in [name, *parts]:
            record("sent", job=job, queue="celery")
        try:
            confirmed.append((chord(part.s(job) for job in parts)(total.s(name)), parts))
        except OperationalError as error:
            record("refused", job=name, error=repr(error))
        else:
            for job in [name, *parts]:
                record("confirmed", job=job)
        time.sleep(4)
    for result, parts in confirmed:
        value = result.get(timeout=90)
        expect("a chord has its parts' results", value == parts, (value, parts))


if __name__ == "__main__":
    main()
